/** The first document of a cluster, from what its founders have said. No I/O. */
import { formatCidr } from "../../configuration/addresses.ts";
import { readDocument } from "../../configuration/cluster.ts";
import { checkFenceValues } from "../../configuration/fencevalues.ts";
import { parseYaml } from "../../configuration/yaml.ts";
import { refused } from "./conversation.ts";
import { toYaml } from "./files.ts";
import type { Cidr } from "./interfaces.ts";
import type { Applicant } from "./messages.ts";
import { wiringOf } from "./power.ts";

export interface Plan {
  readonly cluster: string;
  readonly size: number;
  readonly group: string;
  readonly floating: readonly Cidr[];
  readonly profile: string | undefined;
  /** Null unless the cluster is a pair. */
  readonly targets: readonly string[] | null;
  /** The directory of the devices' password files. */
  readonly secrets: string;
}

export const VOTERS_MAX = 7;
const PATHS_MAX = 4;

/** The indexes of the paths on which every founder has an address. */
export const sharedPaths = (founders: readonly Applicant[]): number[] =>
  [...(founders[0]?.addresses.keys() ?? [])]
    .filter((path) => founders.every(({ addresses }) => typeof addresses[path] === "string"))
    .slice(0, PATHS_MAX);

export const addressesAmong = (founders: readonly Applicant[], { addresses }: Applicant): string[] =>
  sharedPaths(founders).map((path) => addresses[path]!);

/** Throws `refused` if the document would be invalid. */
export function documentOf(plan: Plan, founders: readonly Applicant[]): string {
  const { devices, outlets } = wiringOf(founders, plan.secrets);
  const members = plan.floating.map((address) => ({ address: formatCidr(address) }));
  const text = toYaml({
    cluster: plan.cluster,
    profile: plan.profile,
    nodes: founders.map((founder, at) => ({
      name: founder.name,
      addresses: addressesAmong(founders, founder),
      role: founder.witness ? "witness" : undefined,
      voter: at < VOTERS_MAX ? undefined : false,
      power: outlets[at],
    })),
    arbitration: plan.targets === null ? undefined : { targets: plan.targets },
    fencing: devices.length === 0 ? undefined : { devices },
    groups: members.length === 0 ? [] : [{ name: plan.group, members }],
  });
  checkDocument(text, { isNew: true });
  return text;
}

/** Problems have no line numbers here, because the text is in no file yet. */
export function checkDocument(text: string, { isNew = false } = {}) {
  const written = readDocument(parseYaml("cluster.yaml", text), new Map());
  const { file, reading } = written;
  // A new cluster's document passes no `apply`.
  if (file !== null && isNew) checkFenceValues(written, file.document, null);
  if (file !== null && reading.ok) return file.document;
  const problems = reading.problems.map((each) => `${each.field}: ${each.text.replace(/ \(line \d+\)/, "")}`);
  throw refused(`the cluster's document would be invalid: ${problems.join("; ")}`);
}
