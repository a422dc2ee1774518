/** Reports the agents whose server has an enabled unit too (R15). */

import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import {
  enabledUnitOf,
  mayBeAnotherInstance,
  startedAtBoot,
} from "../../services/agents/resources/packageunit.ts";
import { resourcesIn } from "../../services/resources.ts";
import type { Foreign } from "../machine/foreign.ts";

export function enabledPackageUnits(document: ClusterDocument, enabled = startedAtBoot): Foreign[] {
  const agents = resourcesIn(document).flatMap(({ group, specs }) =>
    specs.filter(({ kind }) => kind === "ocf").map((spec) => ({ group, spec })),
  );
  const atBoot = agents.length === 0 ? [] : enabled();
  return agents.flatMap(({ group, spec }) => {
    const unit = enabledUnitOf(spec, atBoot);
    if (unit === undefined) return [];
    const { name } = spec;
    const mayDiffer = mayBeAnotherInstance(spec);
    const text =
      `${unit}.service is enabled, and ${mayDiffer ? "may" : "would"} start the server of ${name} at boot ` +
      `without a lease; ${mayDiffer ? "unless that is another instance, " : ""}run: systemctl disable --now ${unit}`;
    return { group, address: null, text, ...(mayDiffer && { advice: true }) };
  });
}
