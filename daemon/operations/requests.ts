/** Operator requests. Their progress is read from the ledger, so any node can follow them. */

import type { MoveProgress, MoveRequest, Progress } from "../../api/messages.ts";
import type { OperatorRequest } from "../../api/port.ts";
import { type NodeId, nodeId } from "../../consensus/core/types.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import {
  type GroupName,
  groupName,
  type Lease,
  type Ledger,
  type SessionId,
} from "../../consensus/ledger/types.ts";
import { describeFailure, describeFailureHistory } from "../../services/placement/failures.ts";
import { failedOn } from "../../services/placement/place.ts";
import { isWrongEverywhere } from "../../services/placement/verdicts.ts";
import { wholeGroupOf, whyNotAlone } from "./includedgroups.ts";
import { follow, type OperationPlan, type Proposer, requesterOf, type Step } from "./proposal.ts";

type Stage = Exclude<Progress["stage"], "wanted" | "refused">;
type MoveStage = Exclude<MoveProgress["stage"], "wanted" | "refused">;

const LISTED_MAX = 5;

/** One sentence on why no node can take a group. May be empty. */
export type WhyNowhere = (group: GroupName) => string;

/** Why a node did not hand over; null: not known. Only its own daemon knows. */
type RefusalOf = (node: NodeId) => string | null;

/** Runs any request but a move. Returns a function that stops listening. The request stays in force. */
export function operate(
  proposer: Proposer,
  request: OperatorRequest,
  why: WhyNowhere,
  report: (progress: Progress) => void,
  refusalOf: RefusalOf = () => null,
): () => void {
  const { requestId } = request;
  const refusal =
    "group" in request ? whyNotAlone(proposer.ledger(), request.group ?? "", request.type) : null;
  if (refusal !== null) {
    report({ requestId, ...undone(refusal) });
    return () => {};
  }
  return follow(proposer, planOf(request, why, refusalOf, proposer.ledger()), (step) =>
    report({ requestId, ...step }),
  );
}

function planOf(
  request: OperatorRequest,
  why: WhyNowhere,
  refusalOf: RefusalOf,
  ledger: Ledger,
): OperationPlan<Stage> {
  switch (request.type) {
    case "standby":
      return standby(nodeId(request.node), request.by);
    case "online":
      return online(nodeId(request.node), request.by);
    case "stop":
      return stop(groupName(request.group), request.by);
    case "start":
      return start(groupName(request.group), request.by, why, ledger);
    case "maintain":
      return maintain(request.group === null ? null : groupName(request.group), request.on, request.by);
    case "restart":
      return restart(nodeId(request.node), request.requestId, request.by, refusalOf);
  }
}

const going = (stage: Stage | "wanted", text: string): Step<Stage> => ({
  stage,
  text,
  done: false,
  ok: true,
});
const done = (stage: Stage, text: string): Step<Stage> => ({ stage, text, done: true, ok: true });
const undone = (text: string): Step<never> => ({ stage: "refused", text, done: true, ok: false });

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
        case "vacant":
          return done("stopped", `${group} is stopped`);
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
function start(group: GroupName, by: string, why: WhyNowhere, { leases }: Ledger): OperationPlan<Stage> {
  const failed = [...(leases.get(group)?.failures.keys() ?? [])];
  return {
    commands: [
      { type: "want", group, running: true, by },
      ...failed.map((node) => ({ type: "forgive", group, node }) as const),
    ],
    wanted: `${group} should run`,
    look: (ledger) => {
      const lease = ledger.leases.get(group);
      if (lease === undefined) return undone(`${group} is not a group of the cluster any more`);
      const refuser = isWrongEverywhere(ledger, lease) ? failedOn(lease) : null;
      if (refuser !== null) return undone(`${group} failed on ${refuser}${describeFailure(lease, refuser)}`);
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

function restart(node: NodeId, requestId: string, by: string, refusalOf: RefusalOf): OperationPlan<Stage> {
  // The ledger takes one restart for each incarnation, so a second `leasehold restart` tries nothing.
  const again = `To try again, run \`systemctl reload leaseholdd\` on ${node}`;
  const isBack = (ledger: Ledger): boolean =>
    (currentSession(ledger, node)?.id.incarnation ?? 0) >
    (ledger.restarts.get(node)?.session.incarnation ?? 0);
  return {
    commands: [{ type: "restart", node, requestId, by }],
    wanted: `${node} should hand over to its next incarnation`,
    advice: (ledger) =>
      isBack(ledger) ? null : `The log on ${node} says why: \`journalctl -u leaseholdd\`. ${again}`,
    look: (ledger) => {
      const known = ledger.restarts.get(node);
      if (known === undefined) return undone(`${node} is not a node of the cluster any more`);
      const before = known.session.incarnation;
      const held = [...ledger.leases.values()].filter((l) => l.state === "held" && l.holder?.node === node);
      const behind = held.filter((lease) => (lease.holder?.incarnation ?? 0) <= before);
      if (!isBack(ledger)) {
        const reason = refusalOf(node);
        if (reason !== null) return undone(`${node} did not hand over: ${reason}. ${again}`);
        const what = held.length === 0 ? "" : `, with ${list(held.map((l) => l.group))}`;
        return going("handing-over", `${node} is handing over${what}`);
      }
      if (behind.length > 0) {
        return going(
          "handing-over",
          `${node} is back; it has yet to adopt ${list(behind.map((l) => l.group))}`,
        );
      }
      const lost = [...ledger.leases.values()].filter((lease) => wasLost(lease, known.session));
      if (lost.length > 0) {
        const where = lost.map((lease) => `${lease.group} ${whereNow(lease)}`);
        return undone(
          `${node} has restarted, but too late: its lease on ${list(lost.map((l) => l.group))} had run out; ` +
            `now ${list(where)}`,
        );
      }
      const keeps = held.length === 0 ? "holds nothing" : `keeps ${list(held.map((l) => l.group))}`;
      return done("done", `${node} has restarted and ${keeps}`);
    },
  };
}

/** Whether the lease ended with that session, instead of being adopted by the next incarnation. */
function wasLost({ state, holder, stopped, grantedOn }: Lease, { node, incarnation }: SessionId): boolean {
  const isThat = (ended: SessionId | null): boolean =>
    ended?.node === node && ended.incarnation === incarnation;
  if (state === "orphaned") return isThat(holder);
  const proof = state === "vacant" ? stopped : grantedOn;
  if (proof === null || proof.kind === "never-held" || proof.kind === "released") return false;
  return isThat(proof.session);
}

const whereNow = ({ state, holder }: Lease): string =>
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
  const failedBefore = proposer.ledger().leases.get(group)?.failures.get(to);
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
        return undone(`${group} stays on ${lease.holder?.node ?? "nobody"}: the move was taken back`);
      }
      if (lease.state === "vacant") return step("released", `${group} was stopped and released`);
      const delay = slowStopOf(lease);
      return delay === null ? null : { stage: "wanted", text: delay, done: false, ok: true };
    },
  };
  return follow(proposer, plan, (step) => report({ requestId, ...step }));
}

/** A holder reports a stop only if it is slow. */
function slowStopOf({ state, group, holder, report }: Lease): string | null {
  if (state !== "held") return null;
  if (report?.state === "stop-failed") return `${holder?.node} cannot stop ${group}: ${report.reason}`;
  if (report?.state !== "stopping") return null;
  return `${holder?.node} is still stopping ${group}; if that lasts, see \`journalctl -u leaseholdd\` there`;
}

const heldOn = (ledger: Ledger, node: NodeId): GroupName[] =>
  [...ledger.leases.values()]
    .filter((l) => l.state === "held" && l.holder?.node === node)
    .map((l) => l.group);

const isMaintained = (ledger: Ledger, group: GroupName): boolean =>
  ledger.maintained.has(group) || ledger.maintained.has(null);

function list(names: readonly string[]): string {
  if (names.length <= LISTED_MAX) return names.join(", ");
  return `${names.slice(0, LISTED_MAX).join(", ")} and ${names.length - LISTED_MAX} more`;
}
