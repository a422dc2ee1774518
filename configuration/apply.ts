/** Checks whether a document may replace the one in force, and lists the changes. */

import type { NodeId } from "../consensus/core/types.ts";
import { macOf } from "../consensus/ledger/addressoptions.ts";
import { whyCopied } from "../consensus/ledger/copiedoutlets.ts";
import { shapeOf } from "../consensus/ledger/resources.ts";
import {
  addressesOf,
  type ClusterDocument,
  type GroupSpec,
  type InterfaceFact,
  type ServiceMember,
  servicesOf,
  type Timing,
} from "../consensus/ledger/types.ts";
import { LeaseholdError } from "../errors.ts";
import { formatCidr, inSubnet, parseAddress } from "./addresses.ts";
import { fencingWarnings } from "./arbitration.ts";
import { DEFAULT_PORTS, type Ports, readDocument, type Written } from "./cluster.ts";
import { diff } from "./diff.ts";
import { fencePolicyWarnings } from "./fencepolicy.ts";
import { checkFenceValues } from "./fencevalues.ts";
import { isGiven } from "./fieldreader.ts";
import { slipIn } from "./lookalikes.ts";
import type { Reach } from "./reach.ts";
import { describeProblem, invalid, type Problem, quoted, readYaml, type Source } from "./yaml.ts";

export interface ApplyContext {
  /** The document in force; null: none yet. */
  readonly current: ClusterDocument | null;
  /** The interfaces that the nodes have reported. A node that is down may be missing. */
  readonly cards: ReadonlyMap<NodeId, readonly InterfaceFact[]>;
  /** The ports that the nodes use; when left out, the usual ones. */
  readonly ports?: Ports;
}

export type ApplyVerdict =
  | {
      readonly ok: true;
      readonly document: ClusterDocument;
      /** One line for each change. Empty if the document is already in force. */
      readonly changes: readonly string[];
      /** Warnings do not prevent the document from being applied. */
      readonly warnings: readonly string[];
    }
  | { readonly ok: false; readonly problems: readonly Problem[] };

/** Returns all problems, sorted by line. Invalid input never makes it throw. */
export function checkApply(source: Source, context: ApplyContext): ApplyVerdict {
  const written = readDocument(source, context.cards);
  const { reading, file, reach } = written;
  checkPorts(written, context.ports ?? DEFAULT_PORTS);
  if (context.current !== null) checkIdentity(written, context.current);
  const document = file && checkFenceValues(written, file.document, context.current);
  if (document === null || !reading.ok) return { ok: false, problems: reading.problems };
  const doubts = reading.doubts.map((doubt) => describeProblem(source.file, doubt));
  return {
    ok: true,
    document,
    changes: diff(context.current, document),
    warnings: [...doubts, ...warningsOf(document, context, reach)],
  };
}

/** Reads the document of a new cluster, which passes no `apply`. Throws `config-invalid`. */
export function readFirstDocument(path: string): {
  document: ClusterDocument;
  warnings: string[];
  source: Source;
} {
  const source = readYaml(path);
  const written = readDocument(source, null);
  const { reading, file } = written;
  const document = file && checkFenceValues(written, file.document, null);
  if (document === null || !reading.ok) throw invalid(path, reading.problems);
  for (const { name } of document.devices ?? []) {
    const why = whyCopied(document, name);
    if (why !== null) throw new LeaseholdError("config-invalid", `${path}: fence device ${name} ${why}`);
  }
  return { document, source, warnings: reading.doubts.map((doubt) => describeProblem(path, doubt)) };
}

/** Ports come from each node's bootstrap document. Nodes would lose each other during a live change. */
function checkPorts({ reading, fields }: Written, running: Ports): void {
  const at = fields?.("ports");
  if (at === undefined || !(at.value instanceof Map)) return;
  for (const name of ["peer", "heartbeat", "api"] as const) {
    const value: unknown = at.value.get(name);
    if (typeof value !== "number" || value === running[name]) continue;
    reading.complain(
      { value, key: name, up: at },
      `cannot be changed in a running cluster, which uses ${running[name]}; leave it out, ` +
        "or change it in each node's own bootstrap document with all nodes stopped",
    );
  }
}

/** Applying a document cannot change the cluster's name, its nodes, their addresses or their votes. */
function checkIdentity({ reading, fields, cluster, nodes }: Written, current: ClusterDocument): void {
  if (fields === null) return;
  if (cluster !== null && cluster !== current.cluster) {
    reading.complain(
      fields("cluster"),
      `is ${cluster}; this cluster is ${current.cluster}, and keeps its name`,
    );
  }
  if (nodes === null) return;
  const known = new Map(current.nodes.map((node) => [String(node.name), node]));
  const inForce = [...known.keys()].join(", ");
  const keep = "cannot be changed by applying a document";
  for (const { name, addresses, voter, fields: node } of nodes) {
    const before = name === null ? undefined : known.get(name);
    if (name === null) continue;
    if (before === undefined) {
      reading.complain(node("name"), `${name} is a new node; the set of nodes ${keep}: expected ${inForce}`);
      continue;
    }
    if (!addresses.includes(null) && addresses.join() !== before.addresses.join()) {
      const expected = before.addresses.join(", ");
      reading.complain(node("addresses"), `the addresses of ${name} ${keep}: expected ${expected}`);
    }
    if (voter !== null && voter !== before.voter)
      reading.complain(node("voter"), `whether ${name} votes ${keep}: expected ${before.voter}`);
  }
  const written = new Set(nodes.map(({ name }) => name));
  const missing = [...known.keys()].filter((name) => !written.has(name));
  // A node whose name could not be read may be the missing one.
  if (missing.length > 0 && !written.has(null) && isGiven(fields("nodes")))
    reading.complain(
      fields("nodes"),
      `${missing.join(", ")} is missing; the set of nodes ${keep}. ` +
        "Begin with the one in force: leasehold config",
    );
}

function warningsOf(document: ClusterDocument, context: ApplyContext, reach: Reach): string[] {
  const { current, cards } = context;
  return [
    ...(current === null ? [] : timingWarnings(current.timing, document.timing)),
    ...(current === null ? [] : groupWarnings(current, document)),
    ...sizeWarnings(document),
    ...fencingWarnings(document),
    ...fencePolicyWarnings(document),
    ...awayWarnings(document, cards),
    ...document.groups.flatMap((group) => [...sharingWarnings(group), ...needsWarnings(group, cards)]),
    ...new Set(document.groups.flatMap((group) => [...doubtsOf(group, reach), ...slipsOf(group)])),
  ];
}

const sharingWarnings = ({ name, includes = [] }: GroupSpec): string[] =>
  includes.map(
    (other) =>
      `group ${other} shares an address with ${name}: they start, stop and move together, as ${name}`,
  );

function needsWarnings({ name, needs = [] }: GroupSpec, interfaces: ApplyContext["cards"]): string[] {
  return needs.flatMap((subnet) =>
    [...interfaces]
      .filter(
        ([, facts]) => !facts.some(({ addresses }) => addresses.some((own) => inSubnet(subnet.ip, own))),
      )
      .map(
        ([node]) => `group ${name} is not placed on ${node}, which has no interface in ${formatCidr(subnet)}`,
      ),
  );
}

/** Warns about invisible or typographic characters, which the program would receive unchanged. */
function slipsOf(group: GroupSpec): string[] {
  return servicesOf(group).flatMap((member) => {
    if (member.type !== "command") return [];
    return member.command.flatMap((argument) => {
      const slip = slipIn(argument);
      return slip === null
        ? []
        : [`group ${group.name}: ${member.name}: ${quoted(argument)} has ${slip}; is that intended?`];
    });
  });
}

function doubtsOf(group: GroupSpec, reach: Reach): string[] {
  return addressesOf(group).flatMap((member) => {
    const address = parseAddress(member.ip);
    if (address === null) return [];
    return reach
      .doubts(formatCidr(member), address, member.prefix)
      .map((text) => `group ${group.name}: ${text}`);
  });
}

function awayWarnings(document: ClusterDocument, interfaces: ApplyContext["cards"]): string[] {
  if (!document.groups.some((group) => addressesOf(group).length > 0)) return [];
  return document.nodes
    .filter(({ name }) => !interfaces.has(name))
    .map(
      ({ name }) =>
        `node ${name} has not reported its interfaces, so the addresses are not checked against them`,
    );
}

/** W: how long the cluster waits before a silent holder's session may expire (N1). */
const waitOf = ({ ttl, rho }: Timing): number => Math.ceil((ttl * (1 + rho)) / (1 - rho));

/** A revision with more than this can stall a slow node for longer than its lease (docs/performance.md). */
const ADDRESSES_PER_TTL_MS = 10;

function sizeWarnings({ groups, timing: { ttl } }: ClusterDocument): string[] {
  const count = groups.reduce((sum, group) => sum + addressesOf(group).length, 0);
  const needed = Math.ceil(count / ADDRESSES_PER_TTL_MS);
  if (ttl >= needed) return [];
  return [
    `timing: with ${count} addresses, each apply may briefly interrupt the groups on a slow machine; ` +
      `to avoid that, raise the ttl from ${ttl} to ${needed} ms`,
  ];
}

function timingWarnings(before: Timing, after: Timing): string[] {
  const warnings: string[] = [];
  const [old, now] = [waitOf(before), waitOf(after)];
  if (old !== now)
    warnings.push(`timing: a lost holder is replaced after ${now} ms of silence instead of ${old} ms`);
  if (after.ttl < before.ttl)
    warnings.push(
      `timing: a node that stalls for ${after.ttl} ms loses its leases; the previous value was ${before.ttl} ms`,
    );
  if (after.rho < before.rho)
    warnings.push(
      `timing: clocks must now run within ${after.rho * 100} % of real time; ` +
        `the previous value was ${before.rho * 100} %`,
    );
  if (after.electionMax !== before.electionMax || after.electionMin !== before.electionMin)
    warnings.push(
      `timing: a lost leader is replaced after ${after.electionMin} to ${after.electionMax} ms; ` +
        `the previous value was ${before.electionMin} to ${before.electionMax} ms`,
    );
  return warnings;
}

function groupWarnings(before: ClusterDocument, after: ClusterDocument): string[] {
  const wanted = new Map(after.groups.map((group) => [group.name, group]));
  return before.groups.flatMap((old) => {
    const now = wanted.get(old.name);
    if (now === undefined)
      return [
        `group ${old.name} is removed: no node may hold it by then; if one does, first: leasehold stop ${old.name}`,
      ];
    const reasons = [...addressReasons(old, now), ...serviceReasons(old, now), ...orderReasons(old, now)];
    return reasons.length === 0 ? [] : [`group ${old.name} stops and starts: ${reasons.join(", ")}`];
  });
}

const macsOfEach = (group: GroupSpec): string => addressesOf(group).map(macOf).join();

function addressReasons(before: GroupSpec, after: GroupSpec): string[] {
  const list = (group: GroupSpec): string[] => addressesOf(group).map(formatCidr).sort();
  const [old, now] = [list(before), list(after)];
  if (old.join() === now.join())
    return macsOfEach(before) === macsOfEach(after) ? [] : ["a MAC address changes"];
  return [Math.max(old.length, now.length) > 1 ? "its addresses change" : "its address changes"];
}

function serviceReasons(before: GroupSpec, after: GroupSpec): string[] {
  const now = new Map(servicesOf(after).map((member) => [member.name, member]));
  const old = new Map(servicesOf(before).map((member) => [member.name, member]));
  return [...new Set([...old.keys(), ...now.keys()])]
    .filter((name) => contentOf(old.get(name)) !== contentOf(now.get(name)))
    .map((name) => `its service ${name} ${now.has(name) ? (old.has(name) ? "changes" : "is new") : "goes"}`);
}

function orderReasons(before: GroupSpec, after: GroupSpec): string[] {
  const kept = (group: GroupSpec, other: GroupSpec): string => {
    const names = new Set(other.members.map(({ name }) => name));
    return group.members.flatMap(({ name }) => (names.has(name) ? name : [])).join();
  };
  return kept(before, after) === kept(after, before) ? [] : ["the order of its members changes"];
}

/** The settings whose change needs a restart of the service. Timeouts and limits apply without one. */
function contentOf(member: ServiceMember | undefined): string {
  if (member === undefined) return "";
  if (member.type === "resource") return shapeOf(member);
  if (member.type === "unit") return JSON.stringify(member.unit);
  return JSON.stringify([member.command, Object.entries(member.environment).sort()]);
}
