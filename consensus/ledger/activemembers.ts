/**
 * Members that a node has found active without a lease. The finding outlasts the node's daemon, as they do (X3).
 * Below level 4 each node keeps these records by itself, so the nodes may differ. No command may depend on them.
 */
import type { LogIndex, NodeId } from "../core/types.ts";
import { CAUSES_FROM, hasCause, memberFoundActive } from "./causes.ts";
import { currentSession, groupSpecOf, isProvenStopped, isWitness, nodeSpecOf } from "./query.ts";
import { shapeOf } from "./resources.ts";
import { knownTies } from "./ties.ts";
import {
  type ClusterDocument,
  type GroupName,
  type GroupSpec,
  type Incarnation,
  type Ledger,
  type MemberSpec,
  type ProbeRound,
  type SessionId,
  type SessionRecord,
  sameSession,
  type Unfit,
} from "./types.ts";

export interface ActiveRecord {
  readonly group: GroupName;
  readonly node: NodeId;
  /** The newest that has reported it. A proof that this one has stopped ends the record. */
  readonly incarnation: Incarnation;
  /** Only below level 4, for the daemon that follows one of 0.5.0 on that node. */
  readonly member?: string;
  /** The entry since which the group's disks are free on that node, so that one may be in use (X11). */
  readonly freedAt?: LogIndex;
  /** Nothing was found, but the node has fallen silent while a disk or a service was new (X3, X11). */
  readonly isUncleared?: true;
}

type FreeRecord = ActiveRecord & { readonly freedAt: LogIndex };

export const freeRecordOf = ({ active }: Pick<Ledger, "active">, name: GroupName): FreeRecord | undefined =>
  active.find((each): each is FreeRecord => each.group === name && each.freedAt !== undefined);

/** The id of the round that its node answers once it has reserved the disks again. */
export const returnOf = ({ freedAt }: Pick<FreeRecord, "freedAt">): string => `free ${freedAt}`;

/** What every node probes before a start (X3). With hard proofs, a unit may be what activates the storage. */
export const isProbed = (
  member: MemberSpec | null,
  { proofs }: Pick<GroupSpec, "proofs">,
): member is ProbedMember => member?.type === "resource" || (member?.type === "unit" && proofs === "hard");

type ProbedMember = Extract<MemberSpec, { readonly type: "resource" | "unit" }>;

export const probedShapeOf = (member: ProbedMember): string =>
  member.type === "unit" ? member.unit : shapeOf(member);

/** Follows a Ready. A group that the node has not probed yet keeps its record. */
export function recordActive(
  ledger: Ledger,
  { node, incarnation }: SessionId,
  unfit: readonly Unfit[],
  answered: readonly ProbeRound[] = [],
): void {
  const isUnprobed = (group: GroupName) =>
    unfit.some((each) => each.group === group && hasCause(each, "not-probed"));
  const isOver = ({ group, freedAt }: ActiveRecord): boolean =>
    freedAt === undefined ||
    (answered.some((each) => each.group === group && each.id === returnOf({ freedAt })) &&
      !unfit.some((each) => each.group === group && each.cause === "not-clear"));
  forgetActive(ledger, (record) => record.node === node && !isUnprobed(record.group) && isOver(record));
  const found = unfit.filter((each) => hasCause(each, "found-active"));
  const recordOf = ({ group, reason }: Unfit): ActiveRecord => {
    const member = ledger.level < CAUSES_FROM ? memberFoundActive(reason) : undefined;
    return member === undefined ? { group, node, incarnation } : { group, node, incarnation, member };
  };
  if (found.length > 0) ledger.active = [...ledger.active, ...found.map(recordOf)];
}

/** Follows the Release of a start that has found a member active. The node's next Ready replaces the record. */
export function recordStart(ledger: Ledger, group: GroupName, { node, incarnation }: SessionId): void {
  const isKnown = ledger.active.some(
    (each) => each.node === node && each.group === group && each.freedAt === undefined,
  );
  if (!isKnown && groupSpecOf(ledger, group)?.proofs === "hard")
    ledger.active = [...ledger.active, { group, node, incarnation }];
}

/** Keeps only what the sessions tell, on which all nodes agree at any level. */
export function recallActive(ledger: Ledger): void {
  forgetActive(ledger, () => true);
  for (const { id, ready } of ledger.sessions.values())
    if (ready !== null) recordActive(ledger, id, ready.unfit ?? []);
}

/** The nodes with a record that `recallActive` would drop, or might when the raise of the level is applied. */
export function onlyRemembered(ledger: Ledger): NodeId[] {
  if (ledger.level >= CAUSES_FROM) return [];
  const isTold = ({ node, group }: ActiveRecord): boolean => {
    const { suspect, ready } = currentSession(ledger, node) ?? {};
    const unfit = ready?.unfit?.find((each) => each.group === group);
    return suspect === null && hasCause(unfit, "found-active");
  };
  return ledger.active.flatMap((record) => (isTold(record) ? [] : record.node));
}

/** A record of a node without a session, with the last session that its keeper has seen end. */
export interface LeftActive extends ActiveRecord {
  readonly ended: SessionId;
}

/** What a node that did not apply these reports, or ran 0.5.0 then, cannot find in its ledger. */
export function leftActive(ledger: Ledger): LeftActive[] {
  if (ledger.level >= CAUSES_FROM) return [];
  return ledger.active.flatMap((record) => {
    const ended = ledger.ended.get(record.node);
    return ended === undefined || currentSession(ledger, record.node) !== null ? [] : { ...record, ended };
  });
}

/** Takes another node's record, unless only one of the two ledgers has seen a later session or a proof. */
export function learnActive(ledger: Ledger, { ended, ...record }: LeftActive): void {
  const { node, group, incarnation } = record;
  if (ledger.level >= CAUSES_FROM || nodeSpecOf(ledger, node) === null || !ledger.leases.has(group)) return;
  if (currentSession(ledger, node) !== null || !sameSession(ledger.ended.get(node) ?? null, ended)) return;
  if (isProvenStopped(ledger, { ...ended, incarnation })) return;
  if (!ledger.active.some((each) => each.node === node && each.group === group))
    ledger.active = [...ledger.active, record];
}

/** Whether the group's last start found a member active on `node`, and nothing has replaced that finding. */
function startFoundActive(ledger: Ledger, group: GroupName, node: NodeId): boolean {
  const stopped = ledger.leases.get(group)?.stopped;
  if (stopped?.kind !== "released" || stopped.session.node !== node) return false;
  if (!hasCause(stopped, "found-active") || ledger.standby.has(node)) return false;
  const record = currentSession(ledger, node);
  // Without a session, the record of that start counts.
  if (record === null) return false;
  if (sameSession(record.id, stopped.session)) return true;
  return !isProvenStopped(ledger, stopped.session) && !hasProbed(ledger, group, record);
}

const unfitFor = (record: SessionRecord | null, name: GroupName) =>
  record?.ready?.unfit?.find(({ group }) => group === name);

export const hasProbed = ({ revision }: Ledger, group: GroupName, record: SessionRecord): boolean =>
  record.ready?.revision === revision && !hasCause(unfitFor(record, group), "not-probed");

/** Whether `node` keeps a group with hard proofs from the other nodes, because a member is active on its own. */
export function holdsBack(ledger: Ledger, { name, proofs }: GroupSpec, node: NodeId): boolean {
  if (proofs !== "hard") return false;
  // A node that is heard gives free disks back by itself, and the proof about a lost holder ends its record.
  const counts = ({ freedAt }: ActiveRecord) =>
    freedAt === undefined ||
    (currentSession(ledger, node) === null && ledger.leases.get(name)?.state === "vacant");
  if (ledger.active.some((each) => each.group === name && each.node === node && counts(each))) return true;
  const unfit = unfitFor(currentSession(ledger, node), name);
  if (unfit !== undefined && !hasCause(unfit, "not-probed")) return hasCause(unfit, "found-active");
  return startFoundActive(ledger, name, node);
}

export function describeLeftActive(node: NodeId, records: readonly ActiveRecord[] = []): string {
  const own = records.filter((each) => each.node === node);
  const isOnlyFree = own.length > 0 && own.every(({ freedAt }) => freedAt !== undefined);
  const isOnlyNew = own.length > 0 && own.every(({ isUncleared }) => isUncleared);
  const what = isOnlyNew ? "a new disk or service of it may have been in use" : "a member was active";
  return (
    `${isOnlyFree ? "its disks were free for work by hand" : what} on ${node} ` +
    `when it was last heard (start its daemon${isOnlyNew ? `, or run: leasehold fence ${node} --reboot` : ""}; ` +
    `if it is off: leasehold fence confirm ${node})`
  );
}

/** As a node notes what it has found. The name counts, because an agent may know its resource by that. */
const resourcesOf = (spec: GroupSpec | undefined): string[] =>
  (spec?.proofs === "hard" ? spec.members : []).flatMap((member) =>
    isProbed(member, { proofs: "hard" }) ? `${member.name} ${probedShapeOf(member)}` : [],
  );

/**
 * Why `next` would get round a report; or null. A removal proves no stop, and a record names only the group. `force`
 * lets an operator correct a resource while its node is heard. The ledger does not learn of that flag.
 */
export function activeFault(ledger: Ledger, next: ClusterDocument, { force = true } = {}): string | null {
  const tie = knownTies(ledger).find(({ node }) => !next.nodes.some(({ name }) => name === node));
  if (tie !== undefined)
    return `without ${tie.node}, another node would start ${tie.groups[0]}, but ${tie.text}`;

  for (const record of ledger.active) {
    const { node, group } = record;
    const resources = resourcesOf(groupSpecOf(ledger, group) ?? undefined);
    if (resources.length === 0) continue;
    const isSilent = currentSession(ledger, node)?.suspect !== null;
    const stays = next.nodes.some(
      ({ name, role }) => name === node && (role !== "witness" || isWitness(ledger, node)),
    );
    if (record.freedAt !== undefined && !isSilent) {
      if (stays) continue;
      const first = ledger.standby.has(node)
        ? "finish the work there, and have another node online"
        : `leasehold standby ${node}`;
      return `the disks of ${group} are free on ${node}, and may be in use; first: ${first}`;
    }
    const found = isSilent
      ? describeLeftActive(node, [record])
      : `a member is active on ${node} (stop it there; \`leasehold explain ${group}\` names it)`;
    if (!stays) return `without ${node}, another node would start ${group}, but ${found}`;
    const kept = resourcesOf(next.groups.find(({ name }) => name === group));
    if (resources.every((resource) => kept.includes(resource)) || (force && !isSilent)) continue;
    const fault = `${group} must keep its name, its resources with their names and its hard proofs, because ${found}`;
    if (isSilent) return fault;
    return `${fault}. If the document names the wrong thing, add --force: Leasehold then forgets that member`;
  }
  return null;
}

/** Replaces the list only if it changes, so that a reader notices that by identity. */
export function forgetActive(ledger: Ledger, isOver: (record: ActiveRecord) => boolean): void {
  if (ledger.active.some(isOver)) ledger.active = ledger.active.filter((record) => !isOver(record));
}
