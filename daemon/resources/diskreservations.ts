/** Decides which disks this node keeps from being mounted (X11). */
import { isDeepStrictEqual } from "node:util";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { isDisk, nameOfDisk } from "../../consensus/ledger/disks.ts";
import { currentSession, groupSpecOf, sessionOf } from "../../consensus/ledger/query.ts";
import type { MemberSpec } from "../../consensus/ledger/spec.ts";
import type {
  ClusterDocument,
  FoundDisk,
  GroupName,
  KnownDisk,
  Lease,
  Ledger,
} from "../../consensus/ledger/types.ts";
import { isAnother, isStorage, isWorldwide, mountedNameOf, mountOf } from "../../services/disknames.ts";
import type { DiskReservation } from "../../services/port.ts";
import { resourcesIn } from "../../services/resources.ts";

/** These offer storage or use it, and make no device. */
const SERVES =
  /(^|[:/])(exportfs|nfs[\w-]*|ctdb|[\w-]*target|iscsilogicalunit|nvmet-\w+|tgtd?|scst|virtualdomain|xen)$/i;
const LOCKS = /(^|[:/])(sg_persist|mpathpersist|scsi2reservation)$/i;
const LAYERS = /(^|[:/])(lvm|clvm|crypt|drbd|raid1|md|vdo|zfs)[\w-]*$/i;
const PLAIN_DISK = /^\/dev\/((sd|x?vd|nvme)\w*$|disk\/by-id\/(wwn|scsi|nvme|virtio|dm-uuid-mpath)-)/;

/** It may be active on a standby by mistake, and could not be stopped while a keeper has its disk open. */
function mayBring(member: MemberSpec, disk: string): boolean {
  if (member.type !== "resource" || mountOf(member) !== null || !isStorage(member)) return false;
  if (member.kind === "nfs" || SERVES.test(member.subject) || LOCKS.test(member.subject)) return false;
  return !(LAYERS.test(member.subject) && PLAIN_DISK.test(disk));
}

const candidates = new WeakMap<ClusterDocument, readonly GroupName[]>();

/** Cached, because the engine asks at each change of the ledger. Only a group with resources gets a first disk. */
export function groupsWithDisks({ document, leases }: Ledger): readonly GroupName[] {
  if (document === null) return [];
  const groups = candidates.get(document) ?? [
    ...new Set(
      [...resourcesIn(document), ...[...leases.values()].filter(({ disks }) => disks)].map(
        ({ group }) => group,
      ),
    ),
  ];
  candidates.set(document, groups);
  return groups;
}

/** One for each member, and empty if that mounts no disk. */
const mountedNamesOf = (ledger: Ledger, group: GroupName): string[] =>
  (groupSpecOf(ledger, group)?.members ?? []).map((member) =>
    member.type === "resource" ? mountedNameOf(member) : "",
  );

/** A disk that the document has dropped may still be mounted (X8), or have a new name that has no record yet. */
function namesOf(ledger: Ledger, { group, state, mayAnswer, disks = [] }: Lease): string[] {
  const members = groupSpecOf(ledger, group)?.members ?? [];
  const names = mountedNamesOf(ledger, group);
  const recorded = disks.map(({ name }) => name);
  const used = [
    ...(state === "vacant" ? [] : mayAnswer.filter(isDisk).map(nameOfDisk)),
    ...(names.some((name) => name !== "" && !recorded.includes(name)) ? recorded : []),
  ];
  const present = names.filter((name, i) => !members.slice(0, i).some((each) => mayBring(each, name)));
  return [...present, ...used.filter((name) => !names.includes(name))];
}

/** Before the first mount, the holder's finding stands for the record (X10). */
function disksOf(ledger: Ledger, { group, state, holder, disks = [] }: Lease): KnownDisk[] {
  const found = state === "held" && holder !== null ? sessionOf(ledger, holder)?.ready?.disks : undefined;
  const isNew = (disk: FoundDisk) => disk.group === group && !disks.some(({ name }) => name === disk.name);
  return [...disks, ...(found ?? []).filter(isNew)];
}

/** This node may have been off during a `mkfs`. It sees the file system that another node has in use by that name. */
function withNewFileSystem(ledger: Ledger, self: NodeId, disk: DiskReservation): DiskReservation[] {
  const foundOn = (node: NodeId) =>
    currentSession(ledger, node)?.ready?.disks?.find(
      ({ group, name }) => group === disk.group && name === disk.name,
    )?.fileSystem;
  const users = ledger.active.filter(
    ({ group, node, freedAt }) => group === disk.group && node !== self && freedAt === undefined,
  );
  const fileSystem = users.length === 0 ? undefined : foundOn(self);
  const isNew =
    fileSystem && fileSystem !== disk.fileSystem && users.some(({ node }) => foundOn(node) === fileSystem);
  return isNew ? [disk, { ...disk, fileSystem, follows: disk.fileSystem }] : [disk];
}

/** `freeUntilOf`: the session's deadline if an operator may work on the group's disks here, and otherwise 0. */
export function diskReservationsOf(
  ledger: Ledger,
  self: NodeId,
  freeUntilOf: (group: GroupName) => Millis,
): DiskReservation[] {
  const all = groupsWithDisks(ledger).flatMap((group) => {
    const lease = ledger.leases.get(group);
    if (lease === undefined) return [];
    const isWitness = ledger.document?.nodes.some(({ name, role }) => name === self && role === "witness");
    const freeUntil = freeUntilOf(group);
    const names = namesOf(ledger, lease);
    return disksOf(ledger, lease).flatMap(({ name, fileSystem, medium }) => {
      // On a witness, the name means nothing.
      if (!names.includes(name) || fileSystem === "" || (isWitness && !isWorldwide(medium))) return [];
      const isLeft = lease.state === "vacant" && !mountedNamesOf(ledger, group).includes(name);
      return { disk: { group, name: isWitness ? "" : name, fileSystem, medium, freeUntil }, isLeft };
    });
  });
  // A disk that has passed to another group follows that one.
  const hasPassed = (disk: DiskReservation): boolean =>
    all.some((other) => !other.isLeft && other.disk.group !== disk.group && !isAnother(other.disk, disk));
  return all.flatMap(({ disk, isLeft }) =>
    isLeft && hasPassed(disk) ? [] : withNewFileSystem(ledger, self, disk),
  );
}

type Reservations = readonly DiskReservation[] | null;

const IDLE_MS: Millis = 1000;

/**
 * Passes on each change, also of a deadline. `wanted` is null while this node has no valid session. That can begin
 * without any change of the ledger.
 */
export function followReservations(
  wanted: () => Reservations,
  send: (disks: Reservations) => Promise<void>,
  ttl: () => Millis,
) {
  let sent: Reservations | undefined;
  let timer: NodeJS.Timeout | undefined;
  const look = (): void => {
    const disks = wanted();
    if (isDeepStrictEqual(disks, sent)) return;
    sent = disks;
    // The call fails only while the machine thread restarts or ends.
    send(disks).catch(() => {});
    lookAgain();
  };
  const lookAgain = (): void => {
    const hasDeadline = sent?.some(({ freeUntil = 0 }) => freeUntil > 0);
    clearTimeout(timer);
    timer = setTimeout(
      () => {
        look();
        lookAgain();
      },
      hasDeadline ? ttl() / 5 : IDLE_MS,
    ).unref();
  };
  const repeat = (): void => {
    sent = undefined;
    look();
  };
  lookAgain();
  return { look, repeat, close: () => clearTimeout(timer) };
}
