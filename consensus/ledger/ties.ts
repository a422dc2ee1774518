/**
 * A mounted disk that no member names ties groups to its node: they start on no other that can reach the disk (X12).
 * The record outlasts the node's daemon, as the mount does.
 */
import type { NodeId } from "../core/types.ts";
import { mountOf } from "./disks.ts";
import { currentSession, groupSpecOf, maintainedBy, unwantedOn } from "./query.ts";
import { liveOr, refuse } from "./refuse.ts";
import { shapeOf } from "./resources.ts";
import type {
  ClusterDocument,
  GroupName,
  GroupSpec,
  Incarnation,
  Ledger,
  LedgerEvent,
  SessionId,
} from "./types.ts";

export const TIES_FROM = 4;

/** The id of a disk that any node may attach. */
export const ANYWHERE = "";

export interface UnnamedDisk {
  /** What other nodes look for. Only they read it. */
  readonly id: string;
  /** Completes "beta has ...". */
  readonly text: string;
  /** Those that it ties. */
  readonly groups: readonly GroupName[];
  /** Those that were starting when it appeared, so that their stop may unmount it. */
  readonly owners: readonly GroupName[];
}

export interface Mounts {
  readonly disks: readonly UnnamedDisk[];
  /** Of the other nodes' disks, the ids that this node has looked for. */
  readonly seen: readonly string[];
  readonly unseen: readonly string[];
}

export interface RecordedDisk extends UnnamedDisk {
  /** The groups that no node held when it came. Somebody may have mounted it to work on their data. */
  readonly idle: readonly GroupName[];
}

export interface MountsRecord extends Mounts {
  readonly session: SessionId;
  readonly bootId: string;
  readonly disks: readonly RecordedDisk[];
}

export type MountsCommand = { readonly type: "mounts"; readonly session: SessionId } & Mounts;

export type MountsEvent = {
  readonly type: "mounts";
  readonly node: NodeId;
  readonly texts: readonly string[];
  /** The node has the same disks as before, so the history gets no line. */
  readonly repeated?: true;
};

export const isEmpty = ({ disks, seen, unseen }: Mounts): boolean =>
  disks.length + seen.length + unseen.length === 0;

export const mountsOn = (records: readonly MountsRecord[], node: NodeId): MountsRecord | undefined =>
  records.find(({ session }) => session.node === node);

export function recordMounts(ledger: Ledger, command: MountsCommand): LedgerEvent[] {
  const { session, disks, seen, unseen } = command;
  const { node } = session;
  const live = liveOr(ledger, command, session);
  if ("refusal" in live) return live.refusal;
  if (currentSession(ledger, node) !== live.record)
    return refuse(command, "session-not-current", `${node} has a newer session.`);
  const before = mountsOn(ledger.mounts, node);
  const others = ledger.mounts.filter((record) => record !== before);
  const { bootId } = live.record;
  const unheld = [...ledger.leases.values()].flatMap(({ group, state }) => (state === "held" ? [] : group));
  const recorded = disks.map((disk) => {
    const known = before?.disks.find(({ id }) => id === disk.id);
    // Another boot has mounted the disk anew.
    if (known === undefined || before?.bootId !== bootId) return { ...disk, idle: unheld };
    // A later daemon may have lost its notes, with the runtime folder.
    const isLater = before.session.incarnation !== session.incarnation;
    const forgotten = isLater ? known.groups.filter((group) => !disk.groups.includes(group)) : [];
    return { ...disk, idle: [...new Set([...known.idle, ...forgotten])] };
  });
  ledger.mounts = isEmpty(command) ? others : [...others, { session, bootId, disks: recorded, seen, unseen }];
  const texts = disks.map(({ text }) => text);
  const isSame = texts.join("\n") === (before?.disks ?? []).map(({ text }) => text).join("\n");
  return [{ type: "mounts", node, texts, ...(isSame && { repeated: true }) }];
}

export const describeMounts = ({ node, texts }: MountsEvent): string =>
  texts.length === 0
    ? `${node} no longer has a disk that no member names.`
    : `${node} has ${texts.join(" and ")}, which no member names.`;

export function forgetMounts(ledger: Ledger, isOver: (session: SessionId) => boolean): void {
  if (ledger.mounts.some(({ session }) => isOver(session)))
    ledger.mounts = ledger.mounts.filter(({ session }) => !isOver(session));
}

/** An earlier daemon's answer does not count, because the machine may have booted with other disks. */
export function mayReach(
  records: readonly MountsRecord[],
  { node, incarnation }: { readonly node: NodeId; readonly incarnation: Incarnation },
  { id }: UnnamedDisk,
): boolean {
  const record = mountsOn(records, node);
  return record?.session.incarnation !== incarnation || !record.unseen.includes(id);
}

/** Whether another node's disk keeps the group from this session, whatever the group's stop does. */
export const isTiedElsewhere = (records: readonly MountsRecord[], group: GroupName, to: SessionId): boolean =>
  records.some(
    ({ session, disks }) =>
      session.node !== to.node &&
      disks.some(
        (disk) => disk.groups.includes(group) && !disk.owners.includes(group) && mayReach(records, to, disk),
      ),
  );

const isShared = ({ mounts }: Ledger, { id }: UnnamedDisk): boolean =>
  id === ANYWHERE || mounts.some(({ seen }) => seen.includes(id));

/** The members that could mount a disk which they do not name. */
const programsOf = (spec: GroupSpec | null): string[] =>
  (spec?.members ?? []).flatMap((member) => {
    if (member.type === "address") return [];
    if (member.type === "resource") return mountOf(member) === null ? shapeOf(member) : [];
    return member.type === "unit" ? member.unit : member.command.join(" ");
  });

const isOfAgent = ({ groups, owners }: UnnamedDisk): boolean => groups.length === 0 && owners.length > 0;

/** A group that has not run since the disk came may be the service that somebody has tried or repaired by hand. */
function ties(ledger: Ledger, disk: RecordedDisk, group: GroupName): boolean {
  if (disk.groups.includes(group)) return true;
  const isIdle = disk.idle.includes(group) || ledger.leases.get(group)?.stopped?.kind === "never-held";
  return isIdle && !isOfAgent(disk) && programsOf(groupSpecOf(ledger, group)).length > 0;
}

/** Whether the end of the node's session would leave a disk mounted that another node could mount for the group. */
export const leavesDisk = (ledger: Ledger, node: NodeId, group: GroupName): boolean =>
  mountsOn(ledger.mounts, node)?.disks.some(
    (disk) => disk.groups.includes(group) && isShared(ledger, disk),
  ) === true;

const describeTie = (ledger: Ledger, node: NodeId, { text }: UnnamedDisk): string =>
  currentSession(ledger, node) === null
    ? `${node} had ${text}, which no member names, when it was last heard ` +
      `(start its daemon; if it is off: leasehold fence confirm ${node})`
    : `${node} has ${text}, which no member names`;

/** Why the session may not get the group, as a phrase after its node's name; or null. */
export function tieAgainst(ledger: Ledger, group: GroupName, to: SessionId): string | null {
  for (const { session, disks } of ledger.mounts) {
    if (session.node === to.node) continue;
    const lease = ledger.leases.get(group);
    // The proof that an orphaned group waits for ends this record too, and a successor must be named to obtain it.
    if (lease?.state === "orphaned" && lease.holder?.node === session.node) continue;
    // The holder's stop shows whether such a disk stays. Its Release waits for the record of that.
    const mayUnmount = ({ owners }: UnnamedDisk): boolean =>
      lease?.state === "held" && lease.holder?.node === session.node && owners.includes(group);
    const disk = disks.find(
      (each) => ties(ledger, each, group) && !mayUnmount(each) && mayReach(ledger.mounts, to, each),
    );
    if (disk !== undefined) return `must wait, because ${describeTie(ledger, session.node, disk)}`;
  }
  return null;
}

/** The disks that another node is known to reach, with the groups that they tie. */
export const knownTies = (ledger: Ledger) =>
  ledger.mounts.flatMap((record) =>
    record.disks.flatMap((disk) => {
      const { node } = record.session;
      const groups = isShared(ledger, disk) ? [...ledger.leases.keys()] : [];
      const tied = groups.filter((group) => ties(ledger, disk, group));
      return tied.length === 0 ? [] : { node, disk, groups: tied, text: describeTie(ledger, node, disk) };
    }),
  );

/** Why `next` could have a program mount a disk that another node has, in a group that is not tied there; or null. */
export function newProgramFault(ledger: Ledger, next: ClusterDocument): string | null {
  for (const record of ledger.mounts)
    for (const disk of record.disks.filter((each) => isShared(ledger, each) && !isOfAgent(each))) {
      const { session } = record;
      const grown = next.groups.find((spec) => {
        const before = groupSpecOf(ledger, spec.name);
        const lease = ledger.leases.get(spec.name);
        // The new program then starts there at once, which ties the group.
        const isHeldThere =
          lease?.state === "held" &&
          lease.holder?.node === session.node &&
          lease.move === null &&
          maintainedBy(ledger, spec.name) === null &&
          unwantedOn(ledger, spec.name, session.node) === null;
        const isSafe =
          before === null || isHeldThere || (lease?.state !== "held" && ties(ledger, disk, spec.name));
        return !isSafe && programsOf(spec).some((each) => !programsOf(before).includes(each));
      });
      if (grown !== undefined)
        return (
          `a new member of ${grown.name} could mount a disk on a second node: ` +
          `${describeTie(ledger, session.node, disk)}. Unmount it first. If no group uses it, ` +
          "give it a line in /etc/fstab with the option x-leasehold.ignore"
        );
    }
  return null;
}

export const tieWarnings = (ledger: Ledger): string[] =>
  knownTies(ledger).map(
    ({ node, groups, text }) =>
      `${text}. Another node could mount that disk too, so ${groups.slice(0, 3).join(", ")}` +
      `${groups.length > 3 ? " and more" : ""} cannot leave ${node} until it is unmounted. ` +
      "If a group uses it, give that group a filesystem member. " +
      "If none does, give it a line in /etc/fstab with the option x-leasehold.ignore",
  );
