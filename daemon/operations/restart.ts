/** A client's request to restart a node. That node's daemon carries it out, and this one passes on its steps. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Progress } from "../../api/messages.ts";
import type { OperatorRequest } from "../../api/port.ts";
import { type Millis, type NodeId, nodeId } from "../../consensus/core/types.ts";
import { currentSession, nodeSpecOf } from "../../consensus/ledger/query.ts";
import type { Lease, Ledger, SessionId } from "../../consensus/ledger/types.ts";
import type { PeerCalls } from "../../consensus/transport/calls.ts";
import { LeaseholdError } from "../../errors.ts";
import { list } from "./names.ts";
import { follow, keyOf, type OperationPlan, type Proposer, type Step } from "./proposal.ts";
import { done, going, type Stage, undone, whereNow } from "./requests.ts";

/** The question starts the restart, or repeats it. The answer is every step so far. */
export const RESTART_TOPIC = "restart";

export interface RestartRequest {
  readonly requestId: string;
  readonly by: string;
  /** The restart waits for an operator rather than interrupt a group. */
  readonly unattended?: boolean;
  /** The client's certificate, because the node that was asked may have missed its revocation (K5). */
  readonly askedWith?: string | undefined;
}

export type RestartStep = Step<Stage>;

/** The stage tells a terminal to ask. */
export function waitsForOperator(node: NodeId, cost: string): RestartStep {
  const text = `the restart of ${node} waits for an operator: ${cost}. To go on, run \`leasehold restart ${node}\``;
  return { stage: "wanted", text, done: true, ok: false };
}

const COST_UNKNOWN =
  "it may interrupt groups, because that node cannot be asked beforehand until the upgrade is finished";
const ASK_EVERY_MS: Millis = 50;
/** A question that arrives between the two processes is lost. */
const ANSWER_MS: Millis = 500;
const FIRST_ANSWER_TRIES = 10;
const LATER_ANSWER_TRIES = 120;

/** Returns a function that stops listening. The restart goes on. */
export function restart(
  proposer: Proposer,
  calls: Pick<PeerCalls, "ask"> | undefined,
  request: Extract<OperatorRequest, { type: "restart" }>,
  report: (progress: Progress) => void,
): () => void {
  const { requestId, by, unattended = false } = request;
  const node = nodeId(request.node);
  const say = (step: RestartStep): void => report({ requestId, ...step });
  let listens = true;
  let stopFollowing = (): void => {};
  const relay = async (): Promise<void> => {
    const said = new Set<string>();
    for (let unanswered = 0; listens; await sleep(ASK_EVERY_MS)) {
      const answer = await stepsOf(calls, node, { requestId, by, unattended, askedWith: keyOf(request) });
      if (!listens) return;
      if (answer === "older") {
        // In a downgrade, the next process gives that answer.
        const isUnderWay = said.size > 0 || proposer.ledger().restarts.get(node)?.requestId === requestId;
        if (unattended && !isUnderWay) return say(waitsForOperator(node, COST_UNKNOWN));
        stopFollowing = follow(proposer, restartByLog(node, requestId, by), say);
        return;
      }
      unanswered = answer === "silent" ? unanswered + 1 : 0;
      if (answer === "silent" && currentSession(proposer.ledger(), node)?.ready?.leaving)
        return say(undone(`the daemon of ${node} was told to stop`));
      if (unanswered >= (said.size === 0 ? FIRST_ANSWER_TRIES : LATER_ANSWER_TRIES))
        return say(undone(`${node} does not answer. On ${node}, see \`systemctl status leaseholdd\``));
      for (const step of answer === "silent" ? [] : answer) {
        if (!said.has(step.text)) say(step);
        said.add(step.text);
        if (step.done) return;
      }
    }
  };
  const ledger = proposer.ledger();
  if (ledger.document === null || nodeSpecOf(ledger, node) !== null) void relay();
  else say(undone(`${node} is not a node of revision ${ledger.revision}.`));
  return () => {
    listens = false;
    stopFollowing();
  };
}

async function stepsOf(
  calls: Pick<PeerCalls, "ask"> | undefined,
  node: NodeId,
  request: RestartRequest,
): Promise<readonly RestartStep[] | "silent" | "older"> {
  if (calls === undefined) return "older";
  try {
    return (await calls.ask(node, RESTART_TOPIC, request, ANSWER_MS)) as readonly RestartStep[];
  } catch (error) {
    return error instanceof LeaseholdError && error.code === "refused" ? "older" : "silent";
  }
}

/** A daemon of 0.5.0 or before, and any other node's below level 3, learns of the request from the log. */
export function restartByLog(node: NodeId, requestId: string, by: string): OperationPlan<Stage> {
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
