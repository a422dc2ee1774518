/** Operator requests. Their progress is read from the ledger, so any node can follow them. */

import type { MoveProgress, MoveRequest, Progress } from "../../api/messages.ts";
import type { OperatorRequest } from "../../api/port.ts";
import { type NodeId, nodeId } from "../../consensus/core/types.ts";
import { describeLeftActive, freeRecordOf } from "../../consensus/ledger/activemembers.ts";
import { nodeForFreeDisks, nodeMeantForDisks } from "../../consensus/ledger/freedisks.ts";
import { currentSession, groupSpecOf, isWitness } from "../../consensus/ledger/query.ts";
import { longestStartAndStopOf } from "../../consensus/ledger/spec.ts";
import { knownTies, tieAgainst } from "../../consensus/ledger/ties.ts";
import { type GroupName, groupName, type Lease, type Ledger, token } from "../../consensus/ledger/types.ts";
import { describeFailure, describeFailureHistory } from "../../services/placement/failures.ts";
import { failedOn } from "../../services/placement/place.ts";
import {
  describeHoldBack,
  isWrongEverywhere,
  whyHeldBack,
  whyHeldByRefusal,
} from "../../services/placement/verdicts.ts";
import { wholeGroupOf, whyNotAlone } from "./includedgroups.ts";
import { list } from "./names.ts";
import {
  follow,
  type OperationPlan,
  type Proposer,
  requesterOf,
  STANDSTILL_MS,
  type Step,
} from "./proposal.ts";

export type Stage = Exclude<Progress["stage"], "wanted" | "refused">;
type MoveStage = Exclude<MoveProgress["stage"], "wanted" | "refused">;

/** One sentence on why no node can take a group. May be empty. */
export type WhyNowhere = (group: GroupName) => string;

type PlainRequest = Exclude<OperatorRequest, { type: "restart" }>;

/** Runs any request but a move or a restart. Returns a function that stops listening. The request stays in force. */
export function operate(
  proposer: Proposer,
  request: PlainRequest,
  why: WhyNowhere,
  report: (progress: Progress) => void,
): () => void {
  const { requestId } = request;
  const refusal =
    "group" in request
      ? whyNotAlone(proposer.ledger(), request.group ?? "", request.type)
      : request.type === "standby"
        ? whyTied(proposer.ledger(), nodeId(request.node))
        : null;
  if (refusal !== null) {
    report({ requestId, ...undone(refusal) });
    return () => {};
  }
  return follow(proposer, planOf(request, why, proposer.ledger()), (step) => report({ requestId, ...step }));
}

/** A group that no stop can free from its node would only go down (X12). */
function whyTied(ledger: Ledger, node: NodeId): string | null {
  const others = [...ledger.sessions.values()].filter(
    ({ id }) => id.node !== node && !isWitness(ledger, id.node),
  );
  const stays = knownTies(ledger).some((tie) => tie.node === node && tie.disk.owners.length === 0);
  for (const group of stays ? heldOn(ledger, node) : []) {
    const ties = others.map(({ id }) => tieAgainst(ledger, group, id));
    if (ties.length > 0 && ties.every(Boolean) && !isMaintained(ledger, group))
      return (
        `${node} is not put on standby: every other node ${ties[0]}. ` +
        `Unmount that disk, or first run: leasehold stop ${group}`
      );
  }
  return null;
}

function planOf(request: PlainRequest, why: WhyNowhere, ledger: Ledger): OperationPlan<Stage> {
  switch (request.type) {
    case "standby":
      return standby(nodeId(request.node), request.by);
    case "online":
      return online(nodeId(request.node), request.by);
    case "stop":
      return stop(groupName(request.group), request.by);
    case "start":
      return start(request, why, ledger);
    case "maintain":
      return maintain(request.group === null ? null : groupName(request.group), request.on, request.by);
  }
}

export const going = (stage: Stage | "wanted", text: string): Step<Stage> => ({
  stage,
  text,
  done: false,
  ok: true,
});
export const done = (stage: Stage, text: string): Step<Stage> => ({ stage, text, done: true, ok: true });
export const undone = (text: string): Step<never> => ({ stage: "refused", text, done: true, ok: false });

function standby(node: NodeId, by: string): OperationPlan<Stage> {
  return {
    commands: [{ type: "standby", node, on: true, by }],
    wanted: `${node} is on standby; its groups move to other nodes`,
    look: (ledger) => {
      if (!ledger.standby.has(node)) return undone(`${node} was put online again meanwhile`);
      const held = heldOn(ledger, node);
      const kept = held.filter((group) => isMaintained(ledger, group));
      const leaving = held.filter((group) => !isMaintained(ledger, group));
      if (leaving.length > 0) return going("moving", `${list(leaving)} still on ${node}`);
      const tie = knownTies(ledger).find((each) => each.node === node);
      const down = tie?.groups.find(
        (group) => ledger.leases.get(group)?.state === "vacant" && !ledger.stopped.has(group),
      );
      if (down !== undefined)
        return undone(`${node} is on standby, but ${down} runs nowhere, because ${tie?.text}`);
      const orphans = [...ledger.leases.values()].flatMap(({ group, state, holder }) =>
        state === "orphaned" && holder?.node === node ? group : [],
      );
      if (orphans.length > 0)
        return done(
          "done",
          `${node} is on standby, but ${list(orphans)} may still run there; see leasehold status`,
        );
      if (kept.length === 0) return done("done", `${node} is on standby and holds nothing`);
      return done("done", `${node} is on standby; it keeps ${list(kept)}, under maintenance`);
    },
  };
}

function online(node: NodeId, by: string): OperationPlan<Stage> {
  return {
    commands: [{ type: "standby", node, on: false, by }],
    wanted: `${node} may hold groups again`,
    look: (ledger) =>
      ledger.standby.has(node)
        ? undone(`${node} was put on standby again meanwhile`)
        : done("done", `${node} is online`),
  };
}

function stop(group: GroupName, by: string): OperationPlan<Stage> {
  return {
    commands: [{ type: "want", group, running: false, by }],
    wanted: `${group} should not run`,
    look: (ledger) => {
      const lease = ledger.leases.get(group);
      if (lease === undefined) return undone(`${group} is not a group of the cluster any more`);
      if (!ledger.stopped.has(group)) return undone(`${group} was started again meanwhile`);
      const holder = lease.holder?.node ?? "nobody";
      switch (lease.state) {
        case "vacant": {
          const [free, next] = [freeRecordOf(ledger, group), nodeForFreeDisks(ledger, lease)];
          const refusal = whyHeldByRefusal(lease);
          if (refusal !== null) return undone(`${group} is stopped, but ${refusal}`);
          const stopped = `${group} is stopped`;
          if (free !== undefined && currentSession(ledger, free.node) === null)
            return done("stopped", `${stopped}; ${describeLeftActive(free.node, [free])}`);
          if (next === null) {
            const away = describeHoldBack(ledger, group) === null ? nodeMeantForDisks(ledger, lease) : null;
            const advice = `; to work on its disks, start the daemon of ${away}, or run: leasehold standby ${away}`;
            return done("stopped", stopped + (away === null ? "" : advice));
          }
          if (free?.node === next) return done("stopped", `${stopped}; to work on its disks, use ${next}`);
          // A node with a doubt keeps its record.
          if (free !== undefined && describeHoldBack(ledger, group) !== null) return done("stopped", stopped);
          return going("wanted", `${stopped}; waiting until its disks are free on ${next}`);
        }
        case "orphaned":
          return going("wanted", `${group} may still run on ${holder}, whose session ended without a proof`);
        case "held": {
          const state = lease.report?.state ?? "granted";
          const because = lease.report?.reason ? `: ${lease.report.reason}` : "";
          const waits = isMaintained(ledger, group) ? ", under maintenance: nothing touches it" : "";
          return going("wanted", `${group} is ${state} on ${holder}${because}${waits}`);
        }
      }
    },
  };
}

/** Also clears the group's failures: an operator who starts it is assumed to have fixed their cause. */
function start(
  { group: name, by, endsRefusalOf }: Extract<PlainRequest, { type: "stop" | "start" }>,
  why: WhyNowhere,
  { leases }: Ledger,
): OperationPlan<Stage> {
  const group = groupName(name);
  const { failures, refusedOn = [] } = leases.get(group) ?? {};
  // A script may start a group unseen, so that says nothing of a refused member's work (G14).
  const failed = [...(failures?.keys() ?? [])].filter((node) => endsRefusalOf || !refusedOn.includes(node));
  const upTo = token(refusedOn.length > 0 ? BigInt(endsRefusalOf ?? 0) : 0n);
  const word = upTo > 0n ? `, by your word that no refused work is left on ${list(refusedOn)}` : "";
  return {
    commands: [
      { type: "want", group, running: true, by },
      ...failed.map((node) => ({ type: "forgive", group, node, ...(upTo > 0n && { token: upTo }) }) as const),
    ],
    wanted: `${group} should run${word}`,
    look: (ledger) => {
      const lease = ledger.leases.get(group);
      if (lease === undefined) return undone(`${group} is not a group of the cluster any more`);
      const refuser = isWrongEverywhere(ledger, lease) ? failedOn(lease) : null;
      if (refuser !== null) return undone(`${group} failed on ${refuser}${describeFailure(lease, refuser)}`);
      const refusal = whyHeldByRefusal(lease);
      if (refusal !== null) return undone(`${group} is down: ${refusal}`);
      if (ledger.stopped.has(group)) return undone(`${group} was stopped again meanwhile`);
      if (lease.state !== "held") {
        const reason = why(group);
        return going("wanted", `no node holds ${group} yet${reason === "" ? "" : `: ${reason}`}`);
      }
      const holder = lease.holder?.node ?? "nobody";
      const state = lease.report?.state ?? "granted";
      // The next check may succeed, or a node whose failure was just forgiven may take the group.
      if (lease.report?.failing) return going("moving", doesNotWork(lease));
      if (state === "running") return done("started", `${group} runs on ${holder} with token ${lease.token}`);
      const because = lease.report?.reason ? `: ${lease.report.reason}` : "";
      return going("moving", `${group} is ${state} on ${holder}${because}`);
    },
  };
}

const doesNotWork = ({ group, holder, report }: Lease): string =>
  `${group} runs on ${holder?.node} and does not work: ${report?.reason}`;

function maintain(group: GroupName | null, on: boolean, by: string): OperationPlan<Stage> {
  const what = group ?? "every group";
  return {
    commands: [{ type: "maintain", group, on, by }],
    wanted: on ? `${what} goes under maintenance` : `the maintenance of ${what} ends`,
    look: (ledger) => {
      if (ledger.maintained.has(group) !== on)
        return undone("another request has changed the maintenance meanwhile");
      if (on)
        return done(
          "done",
          `${what} is under maintenance: it is watched, and not touched; ` +
            "stopping a daemon still stops its groups, and no other node takes them over",
        );
      const still = group !== null && isMaintained(ledger, group);
      return done(
        "done",
        `${what} is no longer under maintenance${still ? " of its own; the cluster-wide maintenance continues" : ""}`,
      );
    },
  };
}

export const whereNow = ({ state, holder }: Lease): string =>
  state === "held" ? `is on ${holder?.node}` : "is on no node";

/** A move, with stages of its own. */
export function move(
  proposer: Proposer,
  request: MoveRequest,
  report: (progress: MoveProgress) => void,
): () => void {
  const { requestId } = request;
  const group = groupName(wholeGroupOf(proposer.ledger(), request.group));
  const to = nodeId(request.to);
  const before = proposer.ledger().leases.get(group);
  const wouldStop = before?.state === "held" && before.holder?.node !== to;
  const refusal = before === undefined ? null : whyHeldByRefusal(before);
  const obstacle = wouldStop ? whyHeldBack(proposer.ledger(), group) : refusal;
  if (obstacle !== null) {
    const text = `${group} is not moved, because it could start nowhere: ${obstacle}; see \`leasehold status\``;
    report({ requestId, ...undone(text) });
    return () => {};
  }
  const failedBefore = before?.failures.get(to);
  let arrived = false;
  const plan: OperationPlan<MoveStage> = {
    commands: [{ type: "move", group, to, requestId, ...requesterOf(proposer, request) }],
    wanted: `${group} should go to ${to}`,
    look: (ledger) => {
      const lease = ledger.leases.get(group);
      const step = (stage: MoveStage, text: string, over = false): Step<MoveStage> => ({
        stage,
        text,
        done: over,
        ok: true,
      });
      if (lease === undefined) return undone(`${group} is not a group of the cluster any more`);
      if (lease.state === "held" && lease.holder?.node === to) {
        arrived = true;
        if (lease.report?.failing) return undone(doesNotWork(lease));
        if (lease.report?.state === "running") {
          return step("running", `${group} runs on ${to} with token ${lease.token}`, true);
        }
        return step("granted", `${group} is granted to ${to} with token ${lease.token}`);
      }
      if (lease.move?.requestId !== requestId && lease.state !== "vacant") {
        const now = `now it ${whereNow(lease)}`;
        if (lease.failures.has(to) && lease.failures.get(to) !== failedBefore)
          return undone(`${group} failed on ${to}${describeFailureHistory(ledger, lease, to)}; ${now}`);
        if (arrived) return undone(`${to} lost ${group} before it ran there; ${now}`);
        const tie = knownTies(ledger).find(({ groups }) => groups.includes(group));
        const wasStopped = wouldStop && lease.state === "held" && lease.token !== before.token;
        const holder = lease.holder?.node;
        if (wasStopped && holder !== before.holder?.node)
          return undone(`${group} went to ${holder}, and not to ${to}: ${tie?.text ?? lease.reason}`);
        const why = wasStopped
          ? `it was stopped, and starts there again: ${lease.reason}`
          : "the move was taken back";
        return undone(`${group} stays on ${holder ?? "nobody"}: ${tie?.text ?? why}`);
      }
      if (lease.state === "vacant") {
        const refusal = whyHeldByRefusal(lease);
        if (refusal !== null) return undone(`${group} is down: ${refusal}`);
        const why = whyHeldBack(ledger, group);
        const waits = why === null ? "" : `; it waits, because ${why}`;
        return step("released", `${group} was stopped and released${waits}`);
      }
      const delay = slowStopOf(lease);
      return delay === null ? null : { stage: "wanted", text: delay, done: false, ok: true };
    },
  };
  // A slow stop or start shows no progress in the ledger.
  const standstill = Math.max(STANDSTILL_MS, longestStartAndStopOf(groupSpecOf(proposer.ledger(), group)));
  return follow(proposer, plan, (step) => report({ requestId, ...step }), standstill);
}

/** A holder reports a stop only if it is slow. */
function slowStopOf({ state, group, holder, report }: Lease): string | null {
  if (state !== "held") return null;
  if (report?.state === "stop-failed") return `${holder?.node} cannot stop ${group}: ${report.reason}`;
  if (report?.state !== "stopping") return null;
  return `${holder?.node} is still stopping ${group}; if that lasts, see \`journalctl -u leaseholdd\` there`;
}

export const heldOn = (ledger: Ledger, node: NodeId): GroupName[] =>
  [...ledger.leases.values()]
    .filter((l) => l.state === "held" && l.holder?.node === node)
    .map((l) => l.group);

const isMaintained = (ledger: Ledger, group: GroupName): boolean =>
  ledger.maintained.has(group) || ledger.maintained.has(null);
