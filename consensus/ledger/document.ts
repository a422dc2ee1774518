/** The ledger's own validation of a document. configuration/ checks the YAML earlier, with line numbers. */
import { exclusiveTo, macsOf, optionsFault } from "./addressoptions.ts";
import { checkFault } from "./checks.ts";
import { disksOf } from "./disks.ts";
import { atOnce, eachGroup, type Steps } from "./steps.ts";
import { isAddress, sameAddressKey } from "./subnet.ts";
import {
  addressesOf,
  type ClusterDocument,
  type GroupName,
  type GroupSpec,
  type MemberSpec,
  servicesOf,
  type Timing,
} from "./types.ts";

/** A cache: the same immutable document is validated when it is proposed, applied and replayed. */
const faults = new WeakMap<ClusterDocument, { readonly fault: string | null }>();

/** Returns the first fault as a sentence, or null. Takes linear time, once for each document. */
export function documentFault(document: ClusterDocument): string | null {
  const known = faults.get(document);
  if (known !== undefined) return known.fault;
  const fault = faultOf(document);
  faults.set(document, { fault });
  return fault;
}

/** What follows from a group's members alone. */
interface GroupFacts {
  readonly fault: string | null;
  /** By `sameAddressKey`. */
  readonly addresses: readonly string[];
  readonly macs: readonly string[];
  readonly units: readonly string[];
  readonly disks: readonly string[];
  /** The addresses and disks that only its holder may use. */
  readonly exclusive: readonly string[];
}

/** A cache: the revisions of a large document share their unchanged groups. */
const facts = new WeakMap<GroupSpec, GroupFacts>();

export function factsOf(group: GroupSpec): GroupFacts {
  let known = facts.get(group);
  if (known === undefined) {
    const { name, members } = group;
    const disks = disksOf(group);
    known = {
      fault:
        firstOf(members, (member) => memberFault(name, member)) ??
        twice(`member of ${name}`, members, (member) => member.name),
      addresses: addressesOf(group).map(({ ip }) => sameAddressKey(ip)),
      macs: macsOf(group),
      units: units(group),
      disks,
      exclusive: [...exclusiveTo(group), ...disks],
    };
    facts.set(group, known);
  }
  return known;
}

function faultOf(document: ClusterDocument): string | null {
  if (!document.nodes.some((n) => n.voter)) return "A cluster needs at least one voter.";
  const nodes = new Set<string>(document.nodes.map((n) => n.name));
  const witnesses = new Set<string>(
    document.nodes.filter(({ role }) => role === "witness").map(({ name }) => name),
  );
  return (
    timingFault(document.timing) ??
    firstOf(document.groups, (group) => groupFault(group, nodes, witnesses)) ??
    twice("node", document.nodes, (n) => n.name) ??
    atOnce(overlapOf(document.groups))
  );
}

const overlaps = new WeakMap<readonly GroupSpec[], string | null>();

/** The first thing that two groups have in common and must not. Cached, so that it can be found ahead in steps. */
export function* overlapOf(groups: readonly GroupSpec[]): Steps<string | null> {
  const known = overlaps.get(groups);
  if (known !== undefined) return known;
  const fault =
    twice("group", groups, (g) => g.name) ??
    (yield* repeated("address", groups, "addresses")) ??
    (yield* repeated("MAC address", groups, "macs")) ??
    (yield* repeated("unit", groups, "units")) ??
    sharedDisk(groups);
  overlaps.set(groups, fault);
  return fault;
}

function* repeated(
  what: string,
  groups: readonly GroupSpec[],
  list: "addresses" | "macs" | "units",
): Steps<string | null> {
  const seen = new Set<string>();
  let fault: string | null = null;
  yield* eachGroup(groups, (group) => {
    fault ??= twice(what, factsOf(group)[list], (key) => key, seen);
  });
  return fault;
}

/** Two groups may run on two nodes (X8). */
function sharedDisk(groups: readonly GroupSpec[]): string | null {
  const users = new Map<string, GroupName>();
  for (const group of groups) {
    for (const disk of factsOf(group).disks) {
      const first = users.get(disk) ?? group.name;
      if (first !== group.name)
        return `The ${disk} is used by ${first} and ${group.name}; keep it in one group.`;
      users.set(disk, first);
    }
  }
  return null;
}

const units = (group: GroupSpec): string[] =>
  servicesOf(group).flatMap((service) => (service.type === "unit" ? [service.unit] : []));

function firstOf<T>(values: readonly T[], fault: (value: T) => string | null): string | null {
  for (const value of values) {
    const found = fault(value);
    if (found !== null) return found;
  }
  return null;
}

function twice<T>(
  what: string,
  values: readonly T[],
  keyOf: (value: T) => string,
  seen = new Set<string>(),
): string | null {
  for (const value of values) {
    const key = keyOf(value);
    if (seen.has(key)) return `The ${what} ${key} appears twice.`;
    seen.add(key);
  }
  return null;
}

const isSpan = (value: number): boolean => Number.isFinite(value) && value >= 0;

function timingFault(timing: Timing): string | null {
  const { rho, electionMin, electionMax } = timing;
  if (!(rho >= 0 && rho < 1)) return `timing.rho must be at least 0 and below 1, not ${rho}.`;
  for (const field of [
    "ttl",
    "heartbeat",
    "suspectAfter",
    "raftHeartbeat",
    "electionMin",
    "electionMax",
  ] as const) {
    const value = timing[field];
    if (!(value > 0 && Number.isFinite(value))) {
      return `timing.${field} must be a positive number of milliseconds, not ${value}.`;
    }
  }
  if (electionMax < electionMin) {
    return `timing.electionMax (${electionMax}) must not be below timing.electionMin (${electionMin}).`;
  }
  return null;
}

/** Names become "GROUP.MEMBER" on the node, so a dot in one of them could make two services one. */
const dotted = (what: string, name: string): string | null =>
  name === "" || name.includes(".") ? `The ${what} "${name}" must have a name without a dot.` : null;

function groupFault(
  group: GroupSpec,
  nodes: ReadonlySet<string>,
  witnesses: ReadonlySet<string>,
): string | null {
  const { name, members, prefers, failback } = group;
  if (members.length === 0) return `The group ${name} has no members; it needs at least one.`;
  const unknown = prefers.find(({ node }) => !nodes.has(node));
  if (unknown !== undefined) {
    return `The group ${name} prefers ${unknown.node}, which is no node of the cluster.`;
  }
  const witness = prefers.find(({ node }) => witnesses.has(node));
  if (witness !== undefined)
    return `The group ${name} prefers ${witness.node}, which is a witness and holds nothing.`;
  const odd = prefers.find(({ weight }) => !Number.isFinite(weight));
  if (odd !== undefined) return `The group ${name} prefers ${odd.node} with a weight that is no number.`;
  if (failback !== null && !isSpan(failback.after)) {
    return `The failback of ${name} must be after a number of milliseconds, not ${failback.after}.`;
  }
  return (
    dotted("group", name) ??
    factsOf(group).fault ??
    twice(`preferred node of ${name}`, prefers, ({ node }) => node)
  );
}

function memberFault(group: GroupName, member: MemberSpec): string | null {
  const where = `The member ${member.name} of ${group}`;
  const wrong = dotted(`member of ${group}`, member.name);
  if (wrong !== null) return wrong;
  const unchecked = member.check === undefined ? null : checkFault(member.check);
  if (unchecked !== null) return `${where} ${unchecked}.`;
  if (member.type === "address") {
    const unusable = member.options === undefined ? null : optionsFault(member.options);
    if (unusable !== null) return `${where} ${unusable}.`;
    return isAddress(member) ? null : `${where} is no address: ${member.ip}/${member.prefix}.`;
  }
  if (member.type === "command" && (member.command[0] ?? "") === "") return `${where} has no program.`;
  if (member.type === "unit" && member.unit === "") return `${where} names no unit.`;
  const { startTimeout, stopTimeout, restarts } = member;
  const times = [startTimeout, stopTimeout, restarts.limit, restarts.window];
  return times.every(isSpan) ? null : `${where} has a timeout or a limit that is negative or no number.`;
}
