/** A holder starts a resource only after every live node has probed since the holder decided to (X9). Pure. */
import { isIdentical, isWrongFor, knownDiskOf, lacksMount } from "../consensus/ledger/knowndisks.ts";
import { ROUNDS_FROM } from "../consensus/ledger/levels.ts";
import { type Answer, answerOf } from "../consensus/ledger/rounds.ts";
import type { MemberSpec, ResourceMember } from "../consensus/ledger/spec.ts";
import {
  type FoundDisk,
  type GroupName,
  type KnownDisk,
  type ProbeRound,
  type ProbeRounds,
  sameSession,
  sessionKey,
} from "../consensus/ledger/types.ts";
import { mountedNameOf, mountsDisk } from "./disknames.ts";
import { enter, type GroupContext, type GroupGoal, isStopped, type LocalGroup } from "./localgroup.ts";
import { isAddress } from "./member.ts";
import type { ResourceSpec } from "./port.ts";
import { resourcesIn } from "./resources.ts";
import { isGone } from "./resourcestate.ts";
import { openRecord } from "./view.ts";

type Round = NonNullable<LocalGroup["round"]>;
type Basis = Pick<GroupContext, "view" | "session">;

/**
 * Whether the next start is the group's first, and needs a round even if it is no resource's. It ends the reservation
 * of the disks here (X11), and a unit may wrap one that is not reserved (G14).
 */
export const beginsWithRound = ({ spec, members }: LocalGroup): boolean =>
  (mountsDisk(spec) || members.some((member) => member.spec?.type === "unit")) &&
  members.every((member) => isAddress(member) || isGone(member.resource));

/** Whether `member` may start now. Asks for a round if none covers that start. */
export function isCleared(local: LocalGroup, member: MemberSpec, context: GroupContext): boolean {
  const { view, session, now } = context;
  if (local.spec?.proofs !== "hard" || view.level < ROUNDS_FROM) return true;
  if (session === null) return false;
  const disks = disksOf(local.name, context);
  const ask = () => {
    const id = `${sessionKey(session)} ${context.nextId()}`;
    return { asked: { group: local.name, id }, disks, started: new Set<string>(), isStale: false };
  };
  if (local.round === null || !covers(local.round, member, disks)) local.round = ask();
  const answers = answersTo(local.round, context);
  if (answers.includes("objects")) local.round.isStale = true;
  // An objection may last for hours, and the other answers grow old meanwhile.
  else if (local.round.isStale) local.round = ask();
  else if (!answers.includes("awaited")) return true;
  if (local.phase !== "restarting" && local.phase !== "running")
    enter(local, "starting", "waiting until every live node has found its resources stopped", now);
  return false;
}

const foundHere = (group: GroupName, { view, session }: Basis): FoundDisk[] =>
  (openRecord(view, session)?.ready?.disks ?? []).filter((each) => each.group === group);

/** Until the group has mounted a disk, this node's finding stands for it. The other nodes read both in the ledger. */
const disksOf = (group: GroupName, basis: Basis): KnownDisk[] => [
  ...(basis.view.leases.get(group)?.of.disks ?? []),
  ...foundHere(group, basis),
];

const diskIn = (disks: readonly KnownDisk[], name: string) => disks.find((each) => each.name === name);

function covers(round: Round, member: MemberSpec, disks: readonly KnownDisk[]): boolean {
  if (round.started.has(member.name)) return false;
  const name = member.type === "resource" ? mountedNameOf(member) : "";
  if (name === "") return true;
  const [disk, asked] = [diskIn(disks, name), diskIn(round.disks, name)];
  // The record has followed a repair, and the start would refuse the disk by the former one.
  if (disk && asked && lacksMount(disk, asked)) return false;
  // A member that has started since the probes may have brought the disk up.
  return isIdentical(asked, disk) && (disk !== undefined || round.started.size === 0);
}

/** What the start of `member` may mount (X10). */
export function clearedDiskOf(
  { round }: LocalGroup,
  member: ResourceMember,
): Pick<ResourceSpec, "clearedDisk"> {
  const name = mountedNameOf(member);
  return round === null || name === "" ? {} : { clearedDisk: diskIn(round.disks, name) ?? null };
}

function answersTo(round: Round, { view, session }: Basis): Answer["type"][] {
  const { asked, started } = round;
  const answers = view.peers.map(({ record }) => answerOf(record, asked, false).type);
  const own = openRecord(view, session);
  if (started.size === 0) answers.push(own === null ? "awaited" : answerOf(own, asked, true).type);
  const lease = view.leases.get(asked.group)?.of;
  const isWrong = (found: FoundDisk): boolean => {
    const known = knownDiskOf(lease, found.name) ?? found;
    return isWrongFor(known, found) || lacksMount(found, known);
  };
  // The finding must be of this round, because an operator may have mended the name.
  if (
    started.size === 0 &&
    answers.at(-1) === "clear" &&
    foundHere(asked.group, { view, session }).some(isWrong)
  )
    answers.push("objects");
  if (view.expected !== null) answers.push("awaited");
  if (view.active.some(({ group, node }) => group === asked.group && node !== session?.node))
    answers.push("objects");
  return answers;
}

/** A holder that has started no resource gives the lease back. It would keep its disks from other groups (X8). */
export function isTurnedDown(basis: Basis, { round, members }: LocalGroup): boolean {
  if (round === null || round.started.size > 0) return false;
  const hasNone = members.every(({ spec, resource }) => spec?.type !== "resource" || isGone(resource));
  return hasNone && answersTo(round, basis).includes("objects");
}

/** The answers of a round count only while the holder pursues the start that it has asked for. */
export function followGoal(local: LocalGroup, goal: GroupGoal): void {
  if (local.round === null) return;
  if (goal.type === "stop" && local.round.started.size === 0) local.round.isStale = true;
  else if (goal.type !== "serve" || goal.token !== local.token) local.round = null;
}

/** The rounds for this node's Ready. */
export function roundsHere(
  basis: Basis,
  localGroups: ReadonlyMap<GroupName, LocalGroup>,
  probed: readonly ProbeRound[],
  disks: readonly FoundDisk[],
): ProbeRounds {
  const { document, level, leases } = basis.view;
  if (document === null || level < ROUNDS_FROM || resourcesIn(document).length === 0) return {};
  const isHeld = (group: GroupName) => sameSession(leases.get(group)?.holder ?? null, basis.session);
  const asked = resourcesIn(document).flatMap(
    ({ group }) => (isHeld(group) && localGroups.get(group)?.round?.asked) || [],
  );
  // A probe passes over what this node has started, so a former holder answers after its stop.
  const answered = probed.filter(({ group }) => {
    const local = localGroups.get(group);
    return local === undefined || isStopped(local) || isHeld(group);
  });
  return {
    ...(asked.length > 0 && { asked }),
    ...(answered.length > 0 && { answered }),
    ...(disks.length > 0 && { disks }),
  };
}
