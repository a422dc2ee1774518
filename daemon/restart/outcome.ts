/** Finds out, in the next process, what a restart has cost. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Logger } from "pino";
import type { Millis } from "../../consensus/core/types.ts";
import { hasCause } from "../../consensus/ledger/causes.ts";
import { currentSession, maintainedBy } from "../../consensus/ledger/query.ts";
import { groupName, type Lease, sameSession } from "../../consensus/ledger/types.ts";
import type { Replica } from "../../consensus/replica.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import type { Holder } from "../../services/holder.ts";
import { isService, type LocalMember } from "../../services/member.ts";
import type { EventLoop } from "../loop.ts";
import { list } from "../operations/names.ts";
import { done, undone, whereNow } from "../operations/requests.ts";
import type { RestartStep } from "../operations/restart.ts";
import { changed, hasAdopted } from "./handover.ts";
import { type Inheritance, UNPLANNED, type Unfinished } from "./nextprocess.ts";
import { LEADER_MS } from "./turn.ts";

/** The restart that has started this process. */
export interface Arrival {
  readonly unfinished: Unfinished;
  /** Resolves when this node takes part in the cluster again, or has waited long enough for that. */
  outcome(): Promise<RestartStep>;
}

interface ArrivalDeps {
  readonly loop: Pick<EventLoop, "onChange">;
  readonly replica: Replica;
  readonly holder: Holder;
  readonly log: Pick<Logger, "info">;
}

/** How long the last step waits for stopped or interrupted groups to run again. */
const START_MS = 30_000;

/** Call it before the loop starts. */
export function watchArrival(deps: ArrivalDeps, inherited: Inheritance): Arrival {
  const { loop, replica, holder, log } = deps;
  const { holding, restart: unfinished = UNPLANNED, letGoAt = bootNow() } = inherited;
  const patience =
    holding.session === null ? LEADER_MS : 2 * LEADER_MS + replica.timing.ttl + 2 * unfinished.expected;
  const inTime = changed(loop, patience, () => hasAdopted(replica)).then((adopted) => {
    const [gap, expected] = [bootNow() - letGoAt, unfinished.expected].map(Math.round);
    if (adopted) log.info({ gap, expected }, `the handover took ${gap} ms; ${expected} ms were expected`);
    // The service guards are up to a tenth of the TTL behind V. A gate that was opened had closed.
    const deadline = holding.validUntil - replica.timing.ttl / 10;
    const keptOpen =
      holding.gateDies === null || !holding.groups.some(hasAddressUp) || holder.gating.openings === 0;
    return adopted && bootNow() < deadline && keptOpen;
  });
  const lateServices = awaitGuards(
    holder,
    inherited.guardedUntil ?? holding.validUntil - replica.timing.ttl / 10,
  );
  return {
    unfinished,
    outcome: async () => {
      const isInTime = await inTime;
      const late = isInTime ? await lateServices : holding.groups.map(({ spec }) => spec.name);
      const interrupted = [...new Set([...unfinished.lapsed, ...late])];
      const awaited = [...interrupted, ...unfinished.stopped];
      const isSettled = (): boolean =>
        currentSession(replica.ledger, replica.self)?.ready != null &&
        !awaitsWatchdog(replica) &&
        (replica.arbitration.phase !== "together" || replica.arbitration.eligible.ok) &&
        awaited.every((group) => runsOrRests(deps, group));
      if (hasAdopted(replica)) await changed(loop, awaited.length > 0 ? START_MS : LEADER_MS, isSettled);
      await changed(loop, START_MS, () => !hasAdopted(replica) || !awaitsProbe(replica));
      // A late echo on a busy machine is no loss of the majority.
      if (sameSession(currentSession(replica.ledger, replica.self)?.id ?? null, replica.session))
        await changed(loop, LEADER_MS, () => replica.validUntil > bootNow());
      const step = describeOutcome(deps, interrupted, unfinished);
      const anew = startedAnew(holder, letGoAt);
      if (step.ok && anew.length > 0)
        return undone(`${step.text}, but a service of ${list(anew)} was started anew; the log says why`);
      const { dependent = [] } = unfinished;
      if (isInTime || dependent.length === 0) return step;
      const risk = `${list(dependent)} needed the echoes of ${replica.self}, and may have been interrupted`;
      return undone(`${step.text}; the gap outlasted the lease, and ${risk}`);
    },
  };
}

const hasAddressUp = ({ spec, members }: Inheritance["holding"]["groups"][number]): boolean =>
  members.some(({ up }, i) => up && spec.members[i]?.type === "address");

/** The groups with a service that has ended since the handover, as it does if its new guard cannot be started. */
const startedAnew = ({ localGroups }: Holder, since: Millis): string[] =>
  [...localGroups.values()].flatMap(({ name, members }) =>
    members.some(({ handed, exits }) => handed && exits.some((at) => at >= since)) ? [name] : [],
  );

const LOOK_MS = 10;

/** Resolves with the groups that have a service whose old guard has fired before a new one replaced it. */
async function awaitGuards({ localGroups }: Holder, guardedUntil: Millis): Promise<string[]> {
  const isWaiting = (member: LocalMember): boolean =>
    isService(member) && member.handed && member.resource.presence !== "present";
  const waiting = new Set([...localGroups.values()].flatMap((local) => local.members.filter(isWaiting)));
  while (waiting.size > 0 && bootNow() < guardedUntil) {
    for (const member of waiting) if (member.resource.presence === "present") waiting.delete(member);
    if (waiting.size > 0) await sleep(LOOK_MS);
  }
  // An adoption replaces the guard well before it ends, and fails if that has fired.
  const isAdopting = ({ resource }: LocalMember): boolean =>
    resource.presence === "left" && resource.making.size > 0;
  while ([...waiting].some(isAdopting) && bootNow() < guardedUntil + START_MS) await sleep(LOOK_MS);
  return [...localGroups.values()].flatMap(({ name, members }) =>
    members.some((each) => waiting.has(each) && (each.isStartedHere || isWaiting(each))) ? [name] : [],
  );
}

/** The record of the previous process proves nothing about this one (F6). */
function awaitsWatchdog({ ledger, self, session }: Replica): boolean {
  const record = ledger.watchdogs.get(self);
  return record?.armed != null && record.incarnation !== session.incarnation;
}

/** A leader of 0.5.0 would start such a group elsewhere, although a member may be active here (X3). */
function awaitsProbe({ ledger, self }: Replica): boolean {
  const { unfit = [] } = currentSession(ledger, self)?.ready ?? {};
  return unfit.some(
    (each) => hasCause(each, "not-probed") && ledger.leases.get(each.group)?.state === "vacant",
  );
}

/** The ledger keeps the previous process's report until this one has made its own. */
function runs({ replica, holder }: ArrivalDeps, name: string): boolean {
  const lease = replica.ledger.leases.get(groupName(name));
  if (lease?.report?.state !== "running") return false;
  return lease.holder?.node !== replica.self || holder.localGroups.get(lease.group)?.phase === "running";
}

const runsOrRests = (deps: ArrivalDeps, name: string): boolean => {
  const { ledger } = deps.replica;
  const group = groupName(name);
  const rests = ledger.maintained.has(group) || ledger.maintained.has(null) || ledger.stopped.has(group);
  return rests || runs(deps, name) || ledger.leases.get(group)?.report?.state === "stop-failed";
};

const whyDown = ({ report }: Lease): string =>
  report?.state === "stop-failed" ? " (down: its stop has failed)" : "";

function describeOutcome(
  deps: ArrivalDeps,
  interrupted: readonly string[],
  unfinished: Unfinished,
): RestartStep {
  const { replica } = deps;
  const { ledger, self, session } = replica;
  const whereAre = (names: readonly string[]): string =>
    list(
      names.flatMap((name) => {
        const lease = ledger.leases.get(groupName(name));
        if (lease === undefined) return [];
        const isKeptDown = maintainedBy(ledger, lease.group) !== null && !runs(deps, name);
        if (lease.state === "held" && lease.holder?.node === self && !sameSession(lease.holder, session))
          return `${name} waits for its old lease to end`;
        return isKeptDown
          ? `${name} stays down until \`leasehold maintain ${name} off\``
          : `${name} ${whereNow(lease)}${whyDown(lease)}`;
      }),
    );
  const { stopped, away } = unfinished;
  // The ledger may be stale then.
  if (replica.validUntil <= bootNow()) {
    const down = [...interrupted, ...stopped];
    const text = `${self} has restarted, and has no majority`;
    if (down.length === 0) return done("done", `${text}; see \`leasehold status\``);
    return undone(
      `${text}, so ${list([...new Set(down)])} no longer runs here; \`leasehold status\` says what to do`,
    );
  }
  if (interrupted.length > 0)
    return undone(
      `${self} has restarted, but too late to serve ${list(interrupted)} without a break; ` +
        `now ${whereAre(interrupted)}`,
    );
  if (stopped.length > 0) {
    const text = `${self} has restarted, and stopped ${list(stopped)} for that; now ${whereAre(stopped)}`;
    return stopped.every((name) => runs(deps, name)) ? done("done", text) : undone(text);
  }
  const held = [...ledger.leases.values()]
    .filter(({ state, holder }) => state === "held" && sameSession(holder, session))
    .map((lease) => `${lease.group}${whyDown(lease)}`);
  if (held.length > 0) return done("done", `${self} has restarted and keeps ${list(held)}`);
  return done("done", `${self} has restarted${away.length > 0 ? "" : " and holds nothing"}`);
}
