/** Judges whether a member's name means the group's disk on this node (X10). Pure. */
import type { NodeId } from "../../consensus/core/types.ts";
import {
  differInMounts,
  hasOtherPart,
  identityIn,
  isIdentical,
  isWrongFor,
  knownDiskOf,
  lacksMount,
  mayBeSame,
  mayChoose,
} from "../../consensus/ledger/knowndisks.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import type { DiskIdentity, FoundDisk, GroupName, KnownDisk, Ledger } from "../../consensus/ledger/types.ts";
import type { ProbeFinding } from "../../services/agents/resources/probe.ts";
import { describeTaken } from "../../services/agents/storage/samedisk.ts";
import type { Survey } from "../../services/agents/storage/survey.ts";
import { describeDisk, describeOldCopy, describeOtherDisk, mountedNameOf } from "../../services/disknames.ts";
import type { ResourceSpec } from "../../services/port.ts";
import { disksTakenFrom } from "./takendisks.ts";

/** What the cluster says of one name. A change calls for a new probe. */
export interface Expected {
  /** The disk that the group has mounted by it. */
  readonly known?: DiskIdentity;
  /** Until then: what it means on the other live nodes. */
  readonly elsewhere: readonly (DiskIdentity & { readonly node: NodeId })[];
  /** The last mount that each other node reads in place of the recorded one. Empty if it agrees, or is silent. */
  readonly dissent?: readonly string[];
  /** The group runs here, so this node can tell its disk. */
  readonly isDue?: true;
}

export interface DiskSurroundings extends Expected {
  /** The disks of the other held and orphaned groups. */
  readonly taken: readonly (KnownDisk & { readonly group: string })[];
  readonly mayChoose: boolean;
  readonly isHolder: boolean;
  /** A holder has not brought the group up yet, and may give it back. */
  readonly isStarting: boolean;
}

export function expectedOf(ledger: Ledger, self: NodeId, group: GroupName, name: string): Expected {
  const lease = ledger.leases.get(group);
  const known = knownDiskOf(lease, name);
  const isDue = lease?.state === "held" && lease.holder?.node === self && lease.report?.state === "running";
  const others = (ledger.document?.nodes ?? []).filter(({ name: node }) => node !== self);
  const foundOn = (node: NodeId): FoundDisk | undefined => {
    const ready = currentSession(ledger, node)?.ready;
    return ready?.leaving
      ? undefined
      : ready?.disks?.find((each) => each.group === group && each.name === name);
  };
  if (known !== undefined) {
    const dissent = others
      .filter(({ role }) => role !== "witness")
      .map((node) => foundOn(node.name)?.mounts ?? "");
    return { known, elsewhere: [], ...(known.mounts && { dissent, ...(isDue && { isDue }) }) };
  }
  // What is mounted changes between any two readings. The holder makes the last comparison, before its mount.
  const isInUse =
    ledger.active.some((each) => each.group === group) ||
    (lease?.state === "held" && lease.holder?.node !== self);
  const elsewhere = others.flatMap(({ name: node }) => {
    const found = foundOn(node);
    return found === undefined ? [] : { node, ...identityIn(isInUse ? { ...found, mounts: "" } : found) };
  });
  return { elsewhere, ...(isDue && { isDue }) };
}

export function surroundingsOf(
  ledger: Ledger,
  self: NodeId,
  group: GroupName,
  name: string,
): DiskSurroundings {
  const taken = (disksTakenFrom(ledger, group) ?? []).flatMap(({ group, disk }) => {
    const lease = ledger.leases.get(group);
    // Before its first mount, a holder's own finding stands for the group's disk.
    const found = lease?.holder && currentSession(ledger, lease.holder.node)?.ready?.disks;
    const known =
      knownDiskOf(lease, disk) ?? found?.find((each) => each.group === group && each.name === disk);
    return known === undefined ? [] : { ...known, group };
  });
  const lease = ledger.leases.get(group);
  const isStarting = lease?.state === "held" && (lease.report?.state ?? "starting") === "starting";
  return {
    ...expectedOf(ledger, self, group, name),
    taken,
    mayChoose: !!lease && mayChoose(lease, self),
    isHolder: lease?.state !== "vacant" && lease?.holder?.node === self,
    isStarting,
  };
}

export interface DiskVerdict {
  readonly finding: ProbeFinding | null;
  /** For this node's Ready. A node that agrees with the ledger says nothing. */
  readonly report: Omit<FoundDisk, "group"> | null;
  /** What an operator may declare to be the group's disk. Undefined: the last offer stands. */
  readonly offer: KnownDisk | null | undefined;
  /** The operator's word has not taken effect yet, and still can. */
  readonly keepsChoice: boolean;
}

/** `choice`: the disk that an operator has chosen on this node. */
export function judgeDisk(
  spec: ResourceSpec,
  survey: Survey,
  around: DiskSurroundings,
  choice: KnownDisk | null,
): DiskVerdict {
  const name = mountedNameOf(spec);
  const { found, isMounted, use, doubt, hangs, isUnrelated, activeLayer, ambiguity } = survey;
  const { known } = around;
  const isOpen = around.mayChoose || around.isStarting;
  const isChosen = (disk: DiskIdentity | undefined): boolean =>
    !!choice && !!disk && isIdentical(disk, choice) && !hasOtherPart(disk, choice);
  const isRecorded = isChosen(known) && !lacksMount(choice!, known!);
  const keepsChoice = choice?.name === name && isOpen && !isRecorded && isChosen(found ?? choice);
  // As after `btrfs replace`, or a new mount.
  const { parts = known?.parts ?? [], mounts = known?.mounts ?? "" } = survey;
  const hasChanged =
    known && around.isHolder && (`${parts}` !== `${known.parts ?? ""}` || mounts !== (known.mounts ?? ""));
  const changed = hasChanged && { name, ...identityIn({ ...known, parts, mounts }), chosen: true as const };
  // A look from before the record may lack that mount too.
  const isOldCopy = survey.isOldCopy && found && known && lacksMount(found, known);
  const other: ProbeFinding | null | undefined = isOldCopy
    ? { type: "unfit", why: describeOldCopy(spec.name, name, found, known) }
    : found && whyAnother(spec.name, name, found, around);
  // A repair shows on every node. Otherwise this one may have been given a snapshot.
  const isRepaired = isOldCopy && survey.isSetBack && around.dissent?.every((each) => each === found.mounts);
  const chosen = keepsChoice ? choice : isRepaired && { name, ...found };
  const report =
    chosen && around.mayChoose
      ? { ...chosen, chosen: true as const }
      : found &&
        (known === undefined || other) && {
          name,
          ...found,
          ...(isMounted && !known && { chosen: isMounted }),
        };
  // An earlier member may have activated it (X5).
  const mayOwnLayer = around.isHolder && spec.position > 0;
  // No operator's word settles that: the record would let the copy pass if its counts are ahead.
  const twin = found && around.elsewhere.find((each) => differInMounts(each, found));
  const findings: (ProbeFinding | false | null | undefined)[] = [
    use !== undefined && { type: "active", why: use },
    doubt !== undefined && { type: "unclear", why: doubt, isDoubt: true },
    !isMounted && other && { ...other, ...(isUnrelated && { isUnrelated }) },
    !isMounted && !!twin && { type: "unclear", why: describeTwin(name, twin.node) },
    !isMounted && whyTaken(name, known ?? found, around),
    // A node that has the grant already must object in its own round.
    activeLayer !== undefined &&
      !mayOwnLayer && { type: around.isHolder ? "unclear" : "unfit", why: activeLayer },
    ambiguity !== undefined && { type: "unfit", why: ambiguity },
    hangs !== undefined && {
      type: "unfit",
      why: `${name} cannot be read: ${hangs}; check the path to the disk`,
    },
  ];
  // An offer of a start outlasts the stop of the member that has brought the disk up, until the group runs again.
  const isSettled = found !== undefined || !isOpen;
  const offer = found && other && !isMounted ? { name, ...found } : isSettled ? null : undefined;
  return { finding: findings.find(Boolean) || null, report: report || changed || null, offer, keepsChoice };
}

function whyAnother(
  member: string,
  name: string,
  found: DiskIdentity,
  around: Expected,
): ProbeFinding | null {
  const { known, elsewhere } = around;
  if (known !== undefined)
    return isWrongFor(known, found)
      ? { type: "unfit", why: describeOtherDisk(member, name, found, known) }
      : null;
  const there = elsewhere.find((each) => isWrongFor(each, found));
  if (there === undefined) return null;
  // Nothing tells which of the two is meant.
  const why =
    `${name} is ${describeDisk(found)} here, and ${describeDisk(there)} on ${there.node}; name the disk by ` +
    `UUID= or /dev/disk/by-id, or run on a node that has the right one: leasehold forget ${member}`;
  return { type: "unclear", why };
}

const describeTwin = (name: string, node: NodeId): string =>
  `${name} shows another last mount here than on ${node}. If that lasts, one is a copy: ` +
  "detach it, and attach the shared disk itself";

function whyTaken(
  name: string,
  own: DiskIdentity | undefined,
  { taken }: DiskSurroundings,
): ProbeFinding | null {
  const other = own?.fileSystem ? taken.find((each) => mayBeSame(each, own)) : undefined;
  if (other === undefined) return null;
  return { type: "unclear", why: describeTaken(name, other.name, other.group) };
}
