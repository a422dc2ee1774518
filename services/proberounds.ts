/** A holder starts a resource only after every live node has probed since the holder decided to (X9). Pure. */
import { ROUNDS_FROM } from "../consensus/ledger/levels.ts";
import { type Answer, answerOf } from "../consensus/ledger/rounds.ts";
import {
  type GroupName,
  type ProbeRound,
  type ProbeRounds,
  sameSession,
  sessionKey,
} from "../consensus/ledger/types.ts";
import { enter, type GroupContext, type GroupGoal, isStopped, type LocalGroup } from "./localgroup.ts";
import { resourcesIn } from "./resources.ts";
import { isGone } from "./resourcestate.ts";
import { openRecord } from "./view.ts";

type Round = NonNullable<LocalGroup["round"]>;
type Basis = Pick<GroupContext, "view" | "session">;

/** Whether the resource `member` may start now. Asks for a round if none covers that start. */
export function isCleared(local: LocalGroup, member: string, context: GroupContext): boolean {
  const { view, session, now } = context;
  if (local.spec?.proofs !== "hard" || view.level < ROUNDS_FROM) return true;
  if (session === null) return false;
  const ask = () => {
    const id = `${sessionKey(session)} ${context.nextId()}`;
    return { asked: { group: local.name, id }, started: new Set<string>(), isStale: false };
  };
  if (local.round === null || local.round.started.has(member)) local.round = ask();
  const answers = answersTo(local.round, context);
  if (answers.includes("objects")) local.round.isStale = true;
  // An objection may last for hours, and the other answers grow old meanwhile.
  else if (local.round.isStale) local.round = ask();
  else if (!answers.includes("awaited")) return true;
  if (local.phase !== "restarting" && local.phase !== "running")
    enter(local, "starting", "waiting until every live node has found its resources stopped", now);
  return false;
}

function answersTo(round: Round, { view, session }: Basis): Answer["type"][] {
  const { asked, started } = round;
  const holds = (node: string) => view.document?.nodes.find(({ name }) => name === node)?.role !== "witness";
  const answers = view.peers
    .filter(({ node }) => holds(node))
    .map(({ record }) => answerOf(record, asked, false).type);
  const own = openRecord(view, session);
  if (started.size === 0) answers.push(own === null ? "awaited" : answerOf(own, asked, true).type);
  if (view.expected !== null) answers.push("awaited");
  if (view.active.some(({ group, node }) => group === asked.group && node !== session?.node && holds(node)))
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
  return { ...(asked.length > 0 && { asked }), ...(answered.length > 0 && { answered }) };
}
