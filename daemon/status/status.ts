/** Builds the status of the cluster as this node sees it. */

import type { StatusReply } from "../../api/messages.ts";
import { isVoter } from "../../consensus/core/config.ts";
import type { NodeId } from "../../consensus/core/types.ts";
import { hasCause } from "../../consensus/ledger/causes.ts";
import { copyLedger } from "../../consensus/ledger/copy.ts";
import { describeProof } from "../../consensus/ledger/describe.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import { describeResource } from "../../consensus/ledger/resources.ts";
import { atOnce, eachGroup, type Steps } from "../../consensus/ledger/steps.ts";
import {
  addressesOf,
  type GroupName,
  type GroupSpec,
  type Lease,
  type Ledger,
  type MemberSpec,
  NO_TOKEN,
  type Readiness,
} from "../../consensus/ledger/types.ts";
import type { Replica } from "../../consensus/replica.ts";
import { type HolderStatus, holderStatus, localStatus } from "../../services/groupstatus.ts";
import { describeFailure } from "../../services/placement/failures.ts";
import { failedOn } from "../../services/placement/place.ts";
import { describeHoldBack } from "../../services/placement/verdicts.ts";
import { untriedWarnings } from "../fence/outlets.ts";
import { keptOffWarnings, requestWarnings, unansweredWarnings } from "../fence/unanswered.ts";
import { tooOldWarnings, upgradeNow } from "../operations/upgrade.ts";
import type { NodeParts } from "../parts.ts";
import { describeRemoval, isRemoved } from "../removal.ts";
import { diskOf, diskWarnings } from "./disk.ts";
import { droppedOf, intrusionsAt, nonMembers } from "./droppedtraffic.ts";
import { reportedInterfaceFaults } from "./interfacefaults.ts";
import { showInterfaces } from "./interfaces.ts";
import { type PackedStatus, type Part, unpackStatus } from "./packed.ts";
import { isHeard } from "./paths.ts";
import { streamFailureOf } from "./peerstreams.ts";
import { fencingTroubles, pairNow, readinessSteps } from "./readiness.ts";

type Seen = HolderStatus["groups"][number];

/** The state of each member of a group, from its holder. Null without an answer. */
export type PartsOf = (holder: NodeId, group: GroupName) => ReadonlyMap<string, Part> | null;

/** `warnings` are the permanent warnings of this daemon. The result is not cached. */
export const statusOf = (parts: NodeParts, warnings: readonly string[]): StatusReply =>
  unpackStatus(atOnce(statusSteps(parts, warnings, () => null)));

/** Shows the cluster as it is at the first step. Only the local states of groups and members may be newer. */
export function* statusSteps(
  parts: NodeParts,
  warnings: readonly string[],
  partsOf: PartsOf,
): Steps<PackedStatus> {
  const { self, holder, now } = parts;
  const at = now();
  const ledger = copyLedger({ ...parts.replica.ledger, appLeases: new Map() }, []);
  const { gate, foreign } = holderStatus(holder, at, []);
  const head = headOf(parts, warnings, gate);
  const outlook = yield* readinessSteps(parts, ledger, foreign);
  const groups: string[] = [];
  yield* eachGroup(ledger.document?.groups ?? [], (spec) => {
    const lease = ledger.leases.get(spec.name);
    const own = localStatus(holder, spec.name, at);
    groups.push(JSON.stringify(groupStatus(spec, ledger, lease, own, statesOf(self, lease, own, partsOf))));
  });
  return { ...head, groups, outlook };
}

function headOf(
  parts: NodeParts,
  warnings: readonly string[],
  gate: HolderStatus["gate"],
): Omit<StatusReply, "groups" | "outlook"> {
  const { replica, now } = parts;
  const { ledger } = replica;
  const dropped = droppedOf(parts);
  const levels = replica.levelState(now());
  return {
    cluster: ledger.document?.cluster ?? "",
    node: parts.self,
    role: replica.role,
    term: replica.term,
    leader: replica.leader ?? "",
    commit: replica.commit,
    applied: ledger.applied,
    revision: ledger.revision,
    disk: replica.vouched.type,
    warnings: [
      ...ownWarnings(parts),
      ...(isRemoved(ledger, parts.self) ? [describeRemoval(parts.self)] : []),
      ...diskWarnings(parts),
      ...warnings,
      ...warningsOf(parts),
      ...tooOldWarnings(levels),
      ...replica.arbitration.warnings,
      ...fencingTroubles(parts),
      ...unansweredWarnings(parts),
      ...keptOffWarnings(parts),
      ...requestWarnings(parts),
      ...untriedWarnings(parts),
      ...intrusionsAt(parts),
      ...nonMembers(dropped, ledger),
    ],
    members: membersOf(parts),
    session: {
      incarnation: replica.session.incarnation,
      number: replica.session.number,
      validForMs: Math.max(0, Math.min(1e9, replica.validUntil - now())),
      gate,
    },
    dropped,
    pair: pairNow(parts),
    upgrade: upgradeNow(levels, now()),
  };
}

/** Warnings about this machine. They come first, because they explain why a node is cut off. */
function ownWarnings({ condition }: NodeParts): string[] {
  const cutOff = condition?.cutOff() ?? null;
  return [...(cutOff === null ? [] : [cutOff]), ...(condition?.troubles() ?? [])];
}

function warningsOf(parts: NodeParts): string[] {
  const { replica, self } = parts;
  const { ledger } = replica;
  const found: string[] = [];
  if (replica.leader === null) {
    const others = (ledger.document?.nodes ?? []).filter(({ name }) => name !== self);
    const alone = others.length > 0 && others.every(({ name }) => !isHeard(parts, name));
    const why = alone ? ", and no other node is heard: they are down or unreachable" : "";
    found.push(
      `no leader is known${why}: nothing can be granted or released now, and the groups' states may be out of date`,
    );
  }
  for (const lease of ledger.leases.values()) {
    if (lease.state === "held" && lease.report !== null && hasCause(lease.report, "address-conflict"))
      found.push(`${lease.group}: ${lease.report.reason}`);
    if (lease.state === "orphaned") {
      found.push(`${lease.group} is orphaned: no accepted proof shows that its last holder has stopped`);
    }
  }
  found.push(...reportedInterfaceFaults(parts));
  const all = ledger.maintained.get(null);
  if (all !== undefined)
    found.push(`every group is under maintenance, by ${all}: nothing is moved or restarted`);
  return found;
}

function membersOf(parts: NodeParts): StatusReply["members"] {
  const { replica, heartbeats, now, self, condition } = parts;
  const { ledger } = replica;
  const at = now();
  const silence = heartbeats.silence(at);
  const inForce = replica.configurations.at(-1); // The newest one applies, committed or not (Raft rule 30).
  return (ledger.document?.nodes ?? []).map(({ name, role }) => {
    const record = currentSession(ledger, name);
    const ready = record?.ready ?? null;
    return {
      name,
      voter: inForce !== undefined && isVoter(inForce, name),
      alive: isHeard(parts, name),
      silenceMs: (silence.get(name) ?? []).map((ms) => (Number.isFinite(ms) ? ms : -1)),
      paths: heartbeats.pathsTo?.(name) ?? [],
      noStream: streamFailureOf(parts, name) !== null,
      session: record === null ? "none" : record.suspect === null ? "open" : "suspected",
      ready: ready !== null && ready.revision === ledger.revision && !ready.leaving,
      reason: ready === null ? "" : ready.guard && !ready.leaving ? describeUnfit(ready) : ready.reason,
      standby: ledger.standby.get(name) ?? "",
      disk: diskOf(parts, name),
      role: role ?? "full",
      cards:
        name === self && condition !== undefined
          ? condition.cards()
          : showInterfaces(ledger.cards.get(name) ?? []),
    };
  });
}

function describeLocal(seen: Seen | undefined): string {
  if (seen === undefined) return "";
  return seen.why === "" ? seen.phase : `${seen.phase}: ${seen.why}`;
}

/** Only the holder knows the state of a group's members. For a vacant group the local state is shown. */
function statesOf(
  self: NodeId,
  lease: Lease | undefined,
  seen: Seen | undefined,
  partsOf: PartsOf,
): ReadonlyMap<string, Part> {
  const holder = lease?.state === "held" ? (lease.holder?.node ?? null) : null;
  if (lease !== undefined && holder !== null && holder !== self)
    return partsOf(holder, lease.group) ?? new Map();
  if (lease?.state === "orphaned") return new Map();
  return new Map(seen?.members.map((member) => [member.name, member]));
}

function groupStatus(
  spec: GroupSpec,
  ledger: Ledger,
  lease: Lease | undefined,
  seen: Seen | undefined,
  states: ReadonlyMap<string, Part>,
): StatusReply["groups"][number] {
  const held = lease?.state === "held";
  const maintained = ledger.maintained.get(spec.name) ?? ledger.maintained.get(null) ?? "";
  const state = lease === undefined ? "vacant" : held ? (lease.report?.state ?? "granted") : lease.state;
  return {
    name: spec.name,
    address: addressesOf(spec)
      .map(({ ip, prefix }) => `${ip}/${prefix}`)
      .join(", "),
    holder: held ? (lease?.holder?.node ?? "") : "",
    state,
    token: (lease?.token ?? NO_TOKEN).toString(),
    reason:
      !held && maintained !== ""
        ? "down under maintenance: no node takes it until the maintenance ends"
        : (lease?.reason ?? ""),
    proof: lease?.grantedOn == null ? "" : describeProof(lease.grantedOn),
    movingTo: lease?.move?.to ?? "",
    local: describeLocal(seen),
    parts: spec.members.map((member) => ({
      name: member.name,
      type: member.type === "resource" ? member.kind : member.type,
      what: whatOf(member),
      state: states.get(member.name)?.state ?? "",
      check: states.get(member.name)?.check ?? "",
    })),
    stopped: ledger.stopped.get(spec.name) ?? "",
    maintained,
    includes: spec.includes ?? [],
    trouble: lease === undefined ? "" : troubleOf(ledger, lease),
  };
}

function troubleOf(ledger: Ledger, lease: Lease): string {
  const { state, report } = lease;
  if (state !== "held") {
    const heldBack =
      state === "vacant" && !ledger.stopped.has(lease.group) && describeHoldBack(ledger, lease.group);
    if (heldBack) return heldBack;
    const node = failedOn(lease);
    return node === null ? "" : `it failed on ${node}${describeFailure(lease, node)}`;
  }
  return report === null || (report.state === "running" && report.failing !== true) ? "" : report.reason;
}

function whatOf(member: MemberSpec): string {
  switch (member.type) {
    case "address":
      return `${member.ip}/${member.prefix}`;
    case "command":
      return member.command.join(" ");
    case "resource":
      return describeResource(member);
    case "unit":
      return member.unit;
  }
}

/** Lists the groups that an otherwise ready node cannot hold (R15). */
const describeUnfit = ({ unfit = [] }: Readiness): string =>
  unfit.length === 0 ? "" : `not for ${unfit.map(({ group, reason }) => `${group} (${reason})`).join(", ")}`;

const NAMED_MAX = 5;

/** The one-line status that the service manager shows. */
export function summaryOf(replica: Pick<Replica, "ledger" | "role" | "leader">, self: NodeId): string {
  if (isRemoved(replica.ledger, self)) return "was removed from the cluster; holds nothing";
  const held = [...replica.ledger.leases.values()].filter(
    (lease) => lease.state === "held" && lease.holder?.node === self,
  );
  const names = held.map((lease) => lease.group);
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  const leads = replica.role === "leader" ? "leads" : `follows ${replica.leader ?? "nobody"}`;
  return `${leads}; holds ${names.slice(0, NAMED_MAX).join(", ") || "nothing"}${more}`;
}
