/** Shows the protocol level (consensus/levels.ts) in status, and raises it for `leasehold upgrade finish`. */
import type { FinishUpgradeRequest, Progress, StatusReply } from "../../api/messages.ts";
import type { NodeId } from "../../consensus/core/types.ts";
import { describeLeftActive, onlyRemembered } from "../../consensus/ledger/activemembers.ts";
import { levelNeeded, levelOf } from "../../consensus/ledger/levels.ts";
import type { Command, Ledger } from "../../consensus/ledger/types.ts";
import { type HeldBack, type LevelState, TRIAL_MS } from "../../consensus/levels.ts";
import { follow, type Proposer } from "./proposal.ts";

export function upgradeNow(state: LevelState, now: number): NonNullable<StatusReply["upgrade"]> {
  const { inForce, next, heldBackBy, readySince } = state;
  return {
    level: inForce,
    next: next ?? 0,
    heldBackBy: heldBackBy.map(({ node, speaks, since }) => ({
      node,
      speaks: speaks ?? 0,
      forMs: Math.max(0, now - since),
    })),
    dueInMs: readySince === null ? -1 : Math.max(0, readySince + TRIAL_MS - now),
  };
}

export const tooOldWarnings = ({ inForce, tooOld }: LevelState): string[] =>
  tooOld.map(
    ({ node, speaks }) =>
      `${node} cannot take part: it speaks level ${speaks} of the protocol, ` +
      `and level ${inForce} is in force; install the newer version on it and restart its daemon`,
  );

const why = (ledger: Ledger, { node, speaks }: HeldBack, away: boolean): string => {
  if (onlyRemembered(ledger).includes(node))
    return `the next level would forget that ${describeLeftActive(node)}`;
  if (away)
    return (
      `${node} is away, and has not said that it speaks a newer level: ` +
      `bring it back with the newer version, or give it up: leasehold node remove ${node}`
    );
  return speaks === null
    ? `${node} has not reported its level yet: it must be up and reachable`
    : `${node} speaks level ${speaks} only: install the newer version on it and restart its daemon`;
};

/**
 * Raises the level now, instead of a day after every node speaks the next one. Refuses while a node does not
 * speak it. `isAway` tells whether a node's heartbeats have stopped.
 */
export function finishUpgrade(
  proposer: Proposer,
  state: () => LevelState,
  isAway: (node: NodeId) => boolean,
  { requestId, by }: FinishUpgradeRequest,
  report: (progress: Progress) => void,
): () => void {
  const { inForce, next, heldBackBy } = state();
  const whyNot = (held: readonly HeldBack[]): string =>
    held.map((each) => why(proposer.ledger(), each, isAway(each.node))).join("; ");
  const end = (stage: Progress["stage"], text: string, ok: boolean): (() => void) => {
    report({ requestId, stage, text, done: true, ok });
    return () => {};
  };
  if (next === null)
    return end("done", `level ${inForce} is in force, the newest that this node speaks`, true);
  if (heldBackBy.length > 0) return end("refused", whyNot(heldBackBy), false);
  // The leader refuses if an older node has joined or a node was downgraded meanwhile. Name that node.
  const propose: Proposer["propose"] = (commands, done) =>
    proposer.propose(commands, (outcome) => {
      const held = outcome.ok ? [] : state().heldBackBy;
      done(held.length === 0 ? outcome : { ok: false, reason: whyNot(held) });
    });
  return follow<"done">(
    { ledger: () => proposer.ledger(), onChange: (listener) => proposer.onChange(listener), propose },
    {
      commands: [{ type: "raise-level", to: next, by }],
      wanted: `level ${next} should be in force`,
      look: (ledger) =>
        levelOf(ledger) < next
          ? null
          : {
              stage: "done",
              text: `level ${next} is in force; no node can go back to a version that does not speak it`,
              done: true,
              ok: true,
            },
    },
    (step) => report({ requestId, ...step }),
  );
}

/** Why the level in force does not allow the command. Null if it does. */
export function tooNewFor(ledger: Ledger, command: Command): string | null {
  const needed = levelNeeded(command);
  if (needed <= levelOf(ledger)) return null;
  return (
    `needs level ${needed} of the protocol, and level ${levelOf(ledger)} is in force; ` +
    "once every node runs the newer version, `leasehold upgrade finish` raises it"
  );
}
