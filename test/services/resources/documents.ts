import assert from "node:assert/strict";
import { checkApply } from "../../../configuration/apply.ts";
import { parseYaml } from "../../../configuration/yaml.ts";

/** A document whose group `web` has these members. */
export const yamlWith = (members: string, more = ""): string => `cluster: shop
nodes: [{name: alpha, addresses: [10.0.0.1]}, {name: beta, addresses: [10.0.0.2]}, {name: gamma, addresses: [10.0.0.3]}]
groups:
  - {name: web, members: [${members}], ${more}}
`;

export const verdictOf = (yaml: string) =>
  checkApply(parseYaml("c.yaml", yaml), { current: null, cards: new Map() });

export function documentOf(yaml: string) {
  const verdict = verdictOf(yaml);
  assert.ok(verdict.ok, JSON.stringify(verdict));
  return verdict.document;
}

export const groupWith = (members: string, more = "") => documentOf(yamlWith(members, more)).groups[0]!;
