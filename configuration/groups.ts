/** Reads one group of the document: members, preferred nodes and failback. */

import { nodeId } from "../consensus/core/types.ts";
import {
  type ClusterDocument,
  type GroupSpec,
  groupName,
  type Preference,
  type ProofKind,
} from "../consensus/ledger/types.ts";
import { parseDuration } from "./duration.ts";
import { readHardProofs } from "./fencepolicy.ts";
import { type FieldLocation, type FieldReader, isGiven, readName } from "./fieldreader.ts";
import { type MemberReadContext, readMembers, SHORTHAND } from "./members.ts";
import { MEMBERS_MAX } from "./sharing.ts";
import { readNeeds } from "./subnets.ts";

const ACCEPTS: readonly ProofKind[] = ["released", "guard", "fenced", "watchdog", "rebooted", "operator"];
/** The hard proofs, which cannot exist while the previous holder serves. */
export const HARD: readonly ProofKind[] = ["never-held", "released", "fenced", "rebooted", "operator"];

/** What `proofs: hard` accepts. A watchdog's reset also ends queued writes, so it counts where there is one. */
export const hardAccepts = (nodes: ClusterDocument["nodes"]): readonly ProofKind[] =>
  nodes.some(({ watchdog }) => watchdog !== undefined) ? [...HARD, "watchdog"] : HARD;

/**
 * The proofs that the document's groups accept. A pair with arbitration whose voters can both be fenced
 * accepts only hard proofs, so that an isolated holder may keep serving. With `acceptNonTransitiveRisk` it
 * accepts all.
 */
export function defaultAccepts({
  nodes,
  arbitration,
}: Pick<ClusterDocument, "nodes" | "arbitration">): readonly ProofKind[] {
  const voters = nodes.filter(({ voter }) => voter);
  if (voters.length !== 2 || arbitration === undefined) return ACCEPTS;
  const hard = voters.every(({ power = [] }) => power.length > 0);
  return hard && !arbitration.acceptNonTransitiveRisk ? hardAccepts(nodes) : ACCEPTS;
}

/** The weight of the first node of a plain list; each one after it weighs one less. */
export const FIRST_WEIGHT = 100;
const WEIGHT_MAX = 1_000_000;

export interface GroupReadContext extends MemberReadContext {
  /** Null if the nodes could not be read. Node names are then not checked. */
  readonly nodes: ReadonlySet<string> | null;
  /** The proofs that are enough for a group. */
  readonly accepts: readonly ProofKind[];
  /** The same for a group with `proofs: hard`. */
  readonly hardAccepts: readonly ProofKind[];
}

export function readGroup(
  reading: FieldReader,
  at: FieldLocation,
  context: GroupReadContext,
): GroupSpec | null {
  const known = [
    "name",
    "members",
    "prefers",
    "failback",
    "needs",
    "includes",
    "proofs",
    "replicaOf",
    ...SHORTHAND,
  ];
  const fields = reading.fields(at, "a group: a map with name and members", known);
  if (fields === null) return null;
  const name = readName(reading, fields("name"));
  const owner = name === null ? `groups[${at.key}]` : `group ${name}`;
  if (name !== null) context.claims.take("group", name, owner, fields("name"));
  const members = readMembers(reading, fields, owner, context);
  const prefers = readPreferences(reading, fields("prefers"), context.nodes);
  const failback = readFailback(reading, fields("failback"));
  const proofs = readHardProofs(reading, fields("proofs"), members ?? [])
    ? { accepts: context.hardAccepts, proofs: "hard" as const }
    : { accepts: context.accepts };
  const needs = readNeeds(reading, fields("needs"));
  const includes = readIncludes(reading, fields("includes"), owner, context);
  const replicaOf = isGiven(fields("replicaOf")) ? readName(reading, fields("replicaOf")) : null;
  if (name === null || members === null || prefers === null || failback === undefined) return null;
  return {
    name: groupName(name),
    members,
    prefers,
    failback,
    ...(needs.length === 0 ? {} : { needs }),
    ...(includes.length === 0 ? {} : { includes }),
    ...proofs,
    ...(replicaOf === null ? {} : { replicaOf: groupName(replicaOf) }),
  };
}

/** Two groups that are replicas of each other would chase each other. `at` is the group. */
export function checkReplica(
  reading: FieldReader,
  at: FieldLocation,
  { replicaOf }: GroupSpec,
  groups: readonly GroupSpec[],
): void {
  if (replicaOf === undefined || groups.some((other) => other.name === replicaOf && !other.replicaOf)) return;
  reading.wrong({ value: replicaOf, key: "replicaOf", up: at }, "another group that is no replica itself");
}

/** `leasehold config` prints groups that share an address as one, with the other names in this field. */
function readIncludes(reading: FieldReader, at: FieldLocation, owner: string, { claims }: GroupReadContext) {
  const items = isGiven(at) ? reading.items(at, "a list of names", 0, MEMBERS_MAX) : null;
  return (items ?? []).flatMap((item) => {
    const name = readName(reading, item);
    return name !== null && claims.take("group", name, owner, item) ? [groupName(name)] : [];
  });
}

/** A list, best first; or a map of weights. */
function readPreferences(
  reading: FieldReader,
  at: FieldLocation,
  nodes: ReadonlySet<string> | null,
): Preference[] | null {
  if (!isGiven(at)) return [];
  const seen = new Set<string>();
  const accept = (place: FieldLocation, name: string): void => {
    if (seen.has(name)) reading.complain(place, `${name} is named twice`);
    else if (nodes !== null && !nodes.has(name))
      reading.complain(place, `${name} is not a node; nodes are ${[...nodes].join(", ")}`);
    seen.add(name);
  };
  if (at.value instanceof Map) {
    const read = (reading.entries(at, "a map of weights") ?? []).map((place): Preference | null => {
      const name = String(place.key);
      accept(place, name);
      if (!isGiven(place)) return reading.wrong(place, `a weight from 0 to ${WEIGHT_MAX}`);
      const weight = reading.whole(place, 0, WEIGHT_MAX, 0);
      return weight === null ? null : { node: nodeId(name), weight };
    });
    const preferences = read.filter((preference) => preference !== null);
    // Stable: among equal weights the order of the document stays.
    return preferences.length === read.length ? preferences.sort((a, b) => b.weight - a.weight) : null;
  }
  const items = reading.items(at, "a list of nodes, best first, or a map such as {a: 100, b: 50}", 0, 16);
  if (items === null) return null;
  return items.flatMap((place, i) => {
    const name = readName(reading, place);
    if (name === null) return [];
    accept(place, name);
    return [{ node: nodeId(name), weight: FIRST_WEIGHT - i }];
  });
}

/** Returns null for "never", and undefined if the value is invalid. */
export function readFailback(reading: FieldReader, at: FieldLocation): GroupSpec["failback"] | undefined {
  if (!isGiven(at) || at.value === "never") return null;
  if (at.value === "immediate") return { after: 0 };
  // A number without a unit is refused: it is unlikely to mean milliseconds.
  if (typeof at.value === "string" && parseDuration(at.value) !== null) {
    const after = reading.duration(at, 0, 0);
    return after === null ? undefined : { after };
  }
  const expected = "never, immediate or a time such as 5m";
  if (!(at.value instanceof Map)) {
    reading.wrong(at, expected);
    return undefined;
  }
  const fields = reading.fields(at, expected, ["after"]);
  if (fields === null) return undefined;
  if (!isGiven(fields("after"))) {
    reading.wrong(fields("after"), "a time such as 30s");
    return undefined;
  }
  const after = reading.duration(fields("after"), 0, 0);
  return after === null ? undefined : { after };
}
