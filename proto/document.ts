/** The cluster document: wire <-> core types. */

import { nodeId } from "../consensus/core/types.ts";
import { RESOURCE_KINDS, type Resource } from "../consensus/ledger/resources.ts";
import { atOnce } from "../consensus/ledger/steps.ts";
import type { Check, CheckMethod, CodeRange } from "../consensus/ledger/types.ts";
import {
  type ClusterDocument,
  type GroupSpec,
  groupName,
  type HeartbeatSpec,
  type MemberSpec,
  type NodeSpec,
  type Preference,
  type ProofKind,
  type ServiceMember,
  type Timing,
} from "../consensus/ledger/types.ts";
import { optionsFromWire, optionsToWire } from "./addressoptions.ts";
import { fencePolicyFromWire, watchdogSpec } from "./fencepolicy.ts";
import { arbitrationFromWire, arbitrationToWire, nodeRole, outletFromWire, outletToWire } from "./fencing.ts";
import { leasehold } from "./generated/leasehold.js";
import { GroupCodec } from "./groupcodec.ts";
import {
  decodePart,
  duration,
  enumeration,
  finite,
  fromUint64,
  name,
  refuse,
  required,
  toUint32,
  toUint64,
  Utf8Writer,
} from "./wire.ts";

/** Used by documents and by recorded proofs. */
export const proofKind = enumeration<ProofKind>("proof kind", {
  "never-held": 1,
  released: 2,
  guard: 3,
  fenced: 4,
  watchdog: 5,
  rebooted: 6,
  operator: 7,
});

const { LedgerGroupSpec } = leasehold.v1;

export const groupCodec = new GroupCodec(
  (group) => LedgerGroupSpec.encode(groupToWire(group), new Utf8Writer()).finish(),
  (bytes) => groupFromWire(decodePart(bytes, "a group", (reader) => LedgerGroupSpec.decode(reader))),
);

export function documentToWire(document: ClusterDocument): leasehold.v1.LedgerDocument.$Properties {
  return {
    cluster: name(document.cluster, "the cluster's name"),
    timing: timing(document.timing),
    nodes: document.nodes.map(nodeToWire),
    groups: document.groups.map((group) => groupCodec.encode(group)),
    ...arbitrationToWire(document),
    ...(document.heartbeats && { heartbeats: heartbeatsToWire(document.heartbeats) }),
    ...(document.fencePolicy ? { fencePolicy: document.fencePolicy } : {}),
  };
}

export function documentFromWire(wire: leasehold.v1.LedgerDocument): ClusterDocument {
  return {
    cluster: name(wire.cluster, "the cluster's name"),
    timing: timing(required(wire.timing, "timing")),
    nodes: wire.nodes.map(nodeFromWire),
    groups: atOnce(groupCodec.decode(wire.groups)),
    ...arbitrationFromWire(wire),
    ...(wire.heartbeats && { heartbeats: heartbeatsFromWire(wire.heartbeats) }),
    ...(wire.fencePolicy ? { fencePolicy: fencePolicyFromWire(wire.fencePolicy) } : {}),
  };
}

/** Works in both directions, because the wire type has the same fields. */
function timing(from: Timing): Timing {
  return {
    ttl: duration(from.ttl, "timing.ttl"),
    rho: finite(from.rho, "timing.rho"),
    heartbeat: duration(from.heartbeat, "timing.heartbeat"),
    suspectAfter: duration(from.suspectAfter, "timing.suspectAfter"),
    raftHeartbeat: duration(from.raftHeartbeat, "timing.raftHeartbeat"),
    electionMin: duration(from.electionMin, "timing.electionMin"),
    electionMax: duration(from.electionMax, "timing.electionMax"),
  };
}

const heartbeatsToWire = (spec: HeartbeatSpec): leasehold.v1.LedgerHeartbeats.$Properties => ({
  warnAfter: spec.warnAfter === null ? null : duration(spec.warnAfter, "warnAfter"),
  encrypt: spec.encrypt,
  multicast: spec.multicast.map(({ subnet, group }) => ({ subnet: cidrToWire(subnet), group })),
});

const heartbeatsFromWire = (wire: leasehold.v1.LedgerHeartbeats): HeartbeatSpec => ({
  warnAfter: wire.warnAfter == null ? null : duration(wire.warnAfter, "warnAfter"),
  encrypt: wire.encrypt,
  multicast: wire.multicast.map(({ subnet, group }) => ({
    subnet: cidrFromWire(required(subnet, "a subnet")),
    group,
  })),
});

function nodeToWire(node: NodeSpec): leasehold.v1.LedgerNodeSpec.$Properties {
  const { role, power } = node;
  return {
    name: name(node.name, "a node's name"),
    addresses: [...node.addresses],
    voter: node.voter,
    ...(role === undefined ? {} : { role: nodeRole.toWire(role) }),
    ...(power === undefined ? {} : { power: power.map((level) => ({ outlets: level.map(outletToWire) })) }),
    ...(node.watchdog ? { watchdog: watchdogSpec(node.watchdog) } : {}),
  };
}

function nodeFromWire(wire: leasehold.v1.LedgerNodeSpec): NodeSpec {
  const { addresses, voter, role, power } = wire;
  return {
    name: nodeId(name(wire.name, "a node's name")),
    addresses,
    voter,
    ...(role === 0 ? {} : { role: nodeRole.fromWire(role) }),
    ...(power.length === 0 ? {} : { power: power.map((level) => level.outlets.map(outletFromWire)) }),
    ...(wire.watchdog ? { watchdog: watchdogSpec(wire.watchdog) } : {}),
  };
}

function groupToWire(group: GroupSpec): leasehold.v1.LedgerGroupSpec.$Properties {
  return {
    name: name(group.name, "a group's name"),
    members: group.members.map(memberToWire),
    prefers: group.prefers.map(preferenceToWire),
    failbackAfter: group.failback === null ? null : duration(group.failback.after, "failback.after"),
    accepts: group.accepts.map(proofKind.toWire),
    ...(group.replicaOf && { replicaOf: group.replicaOf }),
    needs: (group.needs ?? []).map(cidrToWire),
    includes: [...(group.includes ?? [])],
    ...(group.proofs === "hard" ? { hardProofs: true } : {}),
    ...(group.guarded && { guarded: [...group.guarded] }),
    ...(group.allowed && { allowed: [...group.allowed] }),
  };
}

function groupFromWire(wire: leasehold.v1.LedgerGroupSpec): GroupSpec {
  const after = wire.failbackAfter ?? null;
  return {
    name: groupName(name(wire.name, "a group's name")),
    members: wire.members.map(memberFromWire),
    prefers: wire.prefers.map(preferenceFromWire),
    failback: after === null ? null : { after: duration(after, "failback.after") },
    accepts: wire.accepts.map(proofKind.fromWire),
    ...(wire.replicaOf === "" ? {} : { replicaOf: groupName(wire.replicaOf) }),
    ...(wire.needs.length === 0 ? {} : { needs: wire.needs.map(cidrFromWire) }),
    ...(wire.includes.length === 0
      ? {}
      : { includes: wire.includes.map((each) => groupName(name(each, "a group's name"))) }),
    ...(wire.hardProofs ? { proofs: "hard" } : {}),
    ...(wire.allowed.length === 0 ? {} : { allowed: [...wire.allowed] }),
    ...(wire.guarded.length === 0
      ? {}
      : { guarded: wire.guarded.map((each) => name(each, "a member's name")) }),
  };
}

const preferenceToWire = ({ node, weight }: Preference): leasehold.v1.LedgerPreference.$Properties => ({
  node: name(node, "a preferred node's name"),
  weight: finite(weight, "a preferred node's weight"),
});
const preferenceFromWire = (wire: leasehold.v1.LedgerPreference): Preference => ({
  node: nodeId(name(wire.node, "a preferred node's name")),
  weight: finite(wire.weight, "a preferred node's weight"),
});

/** An address with its prefix length. */
export const cidrToWire = (cidr: {
  readonly ip: string;
  readonly prefix: number;
}): leasehold.v1.LedgerCidr.$Properties => ({
  ip: cidr.ip,
  prefix: toUint32(cidr.prefix, "a prefix length"),
});
export const cidrFromWire = ({ ip, prefix }: leasehold.v1.LedgerCidr): { ip: string; prefix: number } => ({
  ip,
  prefix,
});

function memberToWire(member: MemberSpec): leasehold.v1.LedgerMember.$Properties {
  const body = bodyToWire(member);
  return member.check === undefined ? body : { ...body, check: checkToWire(member.check) };
}

function bodyToWire(member: MemberSpec): leasehold.v1.LedgerMember.$Properties {
  const own = name(member.name, "a member's name");
  switch (member.type) {
    case "address":
      return {
        name: own,
        address: cidrToWire(member),
        ...(member.options && { options: optionsToWire(member.options) }),
      };
    case "command": {
      const environment = Object.entries(member.environment).map(([key, value]) => ({ name: key, value }));
      return { name: own, command: { words: [...member.command], environment, timing: service(member) } };
    }
    case "resource":
      return { name: own, resource: { ...resourceToWire(member), timing: service(member) } };
    case "unit":
      return { name: own, unit: { unit: member.unit, timing: service(member) } };
    default:
      return refuse(`a member of type "${(member as { type?: unknown }).type}" is unknown`);
  }
}

function memberFromWire(wire: leasehold.v1.LedgerMember): MemberSpec {
  const member = bodyFromWire(wire);
  return wire.check ? { ...member, check: checkFromWire(wire.check) } : member;
}

function bodyFromWire(wire: leasehold.v1.LedgerMember): MemberSpec {
  const own = name(wire.name, "a member's name");
  switch (wire.body) {
    case "address":
      return {
        type: "address",
        name: own,
        ...cidrFromWire(required(wire.address, "an address")),
        ...(wire.options && { options: optionsFromWire(wire.options) }),
      };
    case "command": {
      const { words, environment, timing } = required(wire.command, "a command");
      return {
        type: "command",
        name: own,
        command: words,
        environment: environmentFromWire(environment),
        ...serviceFromWire(timing),
      };
    }
    case "resource": {
      const resource = required(wire.resource, "a resource");
      return {
        type: "resource",
        name: own,
        ...resourceFromWire(resource),
        ...serviceFromWire(resource.timing),
      };
    }
    case "unit": {
      const { unit, timing } = required(wire.unit, "a unit");
      return { type: "unit", name: own, unit, ...serviceFromWire(timing) };
    }
    default:
      return refuse(`the member ${own} is of no kind that this version knows`);
  }
}

const resourceToWire = (resource: Resource): leasehold.v1.LedgerResource.$Properties => ({
  kind: resource.kind,
  subject: resource.subject,
  parameters: Object.entries(resource.parameters).map(([key, value]) => ({ name: key, value })),
  args: [...resource.args],
  monitorEvery: duration(resource.monitor.every, "monitor.every"),
  monitorTimeout: duration(resource.monitor.timeout, "monitor.timeout"),
  monitorDepth: resource.monitor.depth,
});

const resourceFromWire = (wire: leasehold.v1.LedgerResource): Resource => ({
  kind:
    RESOURCE_KINDS.find((kind) => kind === wire.kind) ??
    refuse("a resource is of no kind that this version knows"),
  subject: wire.subject,
  parameters: environmentFromWire(wire.parameters),
  args: wire.args,
  monitor: {
    every: duration(wire.monitorEvery, "monitor.every"),
    timeout: duration(wire.monitorTimeout, "monitor.timeout"),
    depth: wire.monitorDepth,
  },
});

type ServiceTiming = Pick<ServiceMember, "startTimeout" | "stopTimeout" | "restarts">;

const service = (timing: ServiceTiming): leasehold.v1.LedgerServiceTiming.$Properties => ({
  startTimeout: duration(timing.startTimeout, "startTimeout"),
  stopTimeout: duration(timing.stopTimeout, "stopTimeout"),
  restartLimit: toUint64(timing.restarts.limit, "restarts.limit"),
  restartWindow: duration(timing.restarts.window, "restarts.window"),
});

function serviceFromWire(wire: leasehold.v1.LedgerServiceTiming | null | undefined): ServiceTiming {
  const timing = required(wire, "a service's timing");
  return {
    startTimeout: duration(timing.startTimeout, "startTimeout"),
    stopTimeout: duration(timing.stopTimeout, "stopTimeout"),
    restarts: {
      limit: fromUint64(timing.restartLimit, "restarts.limit"),
      window: duration(timing.restartWindow, "restarts.window"),
    },
  };
}

function environmentFromWire(wire: readonly leasehold.v1.LedgerVariable[]): Record<string, string> {
  const variables = new Map<string, string>();
  for (const variable of wire) {
    if (variables.has(variable.name)) refuse(`environment variable "${variable.name}" is given twice`);
    variables.set(variable.name, variable.value);
  }
  // fromEntries defines, never assigns: a variable named __proto__ is only a name.
  return Object.fromEntries(variables);
}

function checkToWire({ question, every, timeout, failures }: Check): leasehold.v1.LedgerCheck.$Properties {
  const timing = {
    every: duration(every, "check.every"),
    timeout: duration(timeout, "check.timeout"),
    failures: toUint64(failures, "check.failures"),
  };
  switch (question.type) {
    case "http": {
      const { url, host, ca, codes, text } = question;
      return { ...timing, http: { url: name(url, "a check's URL"), host, ca, codes: rangesOf(codes), text } };
    }
    case "tcp":
      return { ...timing, tcp: { to: name(question.to, "a check's address"), text: question.text } };
    case "grpc": {
      const { to, service, tls, host, ca } = question;
      return { ...timing, grpc: { to: name(to, "a check's address"), service, tls, host, ca } };
    }
    case "command": {
      const { command, codes, text } = question;
      return { ...timing, command: { words: [...command], codes: rangesOf(codes), text } };
    }
    default:
      return refuse(`a check of type "${(question as { type?: unknown }).type}" is unknown`);
  }
}

const checkFromWire = (wire: leasehold.v1.LedgerCheck): Check => ({
  question: questionFromWire(wire),
  every: duration(wire.every, "check.every"),
  timeout: duration(wire.timeout, "check.timeout"),
  failures: fromUint64(wire.failures, "check.failures"),
});

function questionFromWire(wire: leasehold.v1.LedgerCheck): CheckMethod {
  switch (wire.question) {
    case "http": {
      const { url, host, ca, codes, text } = required(wire.http, "an HTTP check");
      return { type: "http", url: name(url, "a check's URL"), host, ca, codes: rangesOf(codes), text };
    }
    case "tcp": {
      const { to, text } = required(wire.tcp, "a TCP check");
      return { type: "tcp", to: name(to, "a check's address"), text };
    }
    case "grpc": {
      const { to, service, tls, host, ca } = required(wire.grpc, "a gRPC check");
      return { type: "grpc", to: name(to, "a check's address"), service, tls, host, ca };
    }
    case "command": {
      const { words, codes, text } = required(wire.command, "a check's command");
      return { type: "command", command: words, codes: rangesOf(codes), text };
    }
    default:
      return refuse("a check is of no kind that this version knows");
  }
}

/** Works in both directions, because the wire type has the same fields. */
const rangesOf = (ranges: readonly CodeRange[]): CodeRange[] =>
  ranges.map(({ from, to }) => ({ from: toUint32(from, "a code"), to: toUint32(to, "a code") }));
