/**
 * Switches a node at an operator's request. The cluster loses the node as it would in a power cut, and obtains
 * the proof for its leases by the usual rules.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { holdsBack } from "../../consensus/ledger/activemembers.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import type { Command, Outlet } from "../../consensus/ledger/types.ts";
import { NEVER_SEEN } from "../../fencing/types.ts";
import { type Proposer, propose } from "../operations/proposal.ts";
import type { NodeParts } from "../parts.ts";
import { describeAttempts } from "./journal.ts";
import { describeOutlet, inspectHere, isHeard, keepsRunning, namesOf } from "./outlets.ts";
import { isAwaited } from "./unanswered.ts";

export const KEEP_OFF = "fence-keep-off";
const POLL_MS = 100;
/** An off command that could not be journalled within this time is not sent. */
const JOURNAL_MS = 10_000;
const TAKEOVER_MS = 15_000;
const TURN_TRIES = 3;
const ON_TRIES = 3;
const ON_PAUSE_MS = 2000;

/** One request on its way. A function that takes it throws what the operator is told. */
export interface Switching {
  readonly parts: NodeParts;
  readonly node: NodeId;
  readonly levels: readonly (readonly Outlet[])[];
  readonly cause: { readonly by: string; readonly reason: string };
  readonly report: (stage: "wanted" | "stopped" | "started", text: string) => void;
}

export async function within({ now }: NodeParts, ms: Millis, holds: () => boolean): Promise<boolean> {
  for (const end = now() + ms; !holds() && now() < end; ) await sleep(POLL_MS);
  return holds();
}

/** Whichever node fences `node` next would switch it on again, so each is told not to. */
async function keepOff({ parts, node }: Switching, keep: boolean): Promise<void> {
  const others = namesOf(parts).filter((name) => name !== node && isHeard(parts, name));
  await Promise.allSettled(others.map((name) => parts.calls?.ask(name, KEEP_OFF, { node, keep })));
}

const order = ({ parts, node, cause }: Switching, action: "off" | "on", outlets: readonly Outlet[]) =>
  parts.fencing.power({ node, action, outlets, until: parts.now() + JOURNAL_MS }, cause);

/** In a split pair the peer fires too, so an operator's shot also waits for this node's turn (R11). */
async function offInTurn(switching: Switching, outlets: readonly Outlet[]): ReturnType<typeof order> {
  const { parts, node, cause, report } = switching;
  const look = () => parts.replica.turnAgainst(node, parts.now());
  for (let tries = 1; ; tries++) {
    let turn = look();
    if (turn?.mine === false) report("wanted", `${node} may be firing too; waiting for this node's turn`);
    for (; turn?.mine === false; turn = look()) await sleep(Math.min(POLL_MS, turn.at - parts.now()));
    if (turn === null) return order(switching, "off", outlets);
    const outcome = await parts.fencing.power({ node, action: "off", outlets, until: turn.at }, cause);
    // The window may have closed while the journal was written.
    if (outcome.attempts.length > 0 || tries === TURN_TRIES) return outcome;
  }
}

/**
 * Tries the levels in order, until one reads as off and the node has fallen silent. Resolves with the proof that
 * this amounts to. It is about an incarnation from before the order (F3).
 */
export async function switchOff(switching: Switching, levels = switching.levels): Promise<Command> {
  const { parts, node, report } = switching;
  const { ledger } = parts.replica;
  const known = currentSession(ledger, node)?.id ?? ledger.ended.get(node);
  const stop = {
    type: "prove-stop",
    node,
    incarnation: known?.incarnation ?? NEVER_SEEN,
    by: parts.self,
  } as const;
  await keepOff(switching, true);
  for (const outlets of levels) {
    const where = outlets.map(describeOutlet).join(" and ");
    report("wanted", `switching ${node} off by ${where}`);
    const { attempts, askedAt, trouble } = await offInTurn(switching, outlets);
    const result = describeAttempts(attempts) || "the journal of shots cannot be written";
    if (askedAt === null) {
      report("wanted", trouble === "" ? result : `${result} (${trouble})`);
      continue;
    }
    if (!(await keepsRunning(parts, node))) {
      report("stopped", `${result}, and ${node} is silent`);
      const evidence = `${where}: ${node} was read as off after an operator's order`;
      return { ...stop, kind: "fenced", evidence, attempts };
    }
    await switchOn({ ...switching, levels: [outlets] }).catch(({ message }: Error) =>
      report("wanted", message),
    );
    throw new Error(
      `${node} kept running while ${where} was off: that is another machine's outlet, or ${node} has ` +
        "another supply. Correct its power in the document now, because a proof by this outlet is false",
    );
  }
  await keepOff(switching, false);
  throw new Error(
    `no device has shown ${node} to be off. If you have seen that it is, run: leasehold fence confirm ${node}`,
  );
}

/** A machine that boots before the cluster has its proof would be switched off again. */
export async function awaitTakeover({ parts, node, report }: Switching): Promise<void> {
  const { ledger, timing } = parts.replica;
  const shot = Math.max(0, ...(ledger.document?.devices ?? []).map(({ bound }) => bound));
  // The survivor of a pair may have the last of four turns (R11).
  const ms = TAKEOVER_MS + 4 * (shot + 2 * timing.ttl);
  if (!(await within(parts, ms, () => !isAwaited(parts, node))))
    report("wanted", `the cluster has not taken over from ${node} yet; \`leasehold status\` says why`);
}

/** Nothing else obtains a proof about a node that has left a member active without a lease (X3). */
export async function endHoldBack(
  { parts, node, report }: Switching,
  proposer: Proposer,
  proof: Command,
): Promise<void> {
  const { ledger } = parts.replica;
  const heldBack = () => ledger.document?.groups.find((spec) => holdsBack(ledger, spec, node));
  if (heldBack() === undefined) return;
  await new Promise((resolve) => propose(proposer, [proof], resolve));
  const left = heldBack();
  if (left !== undefined)
    report("wanted", `${left.name} still waits for ${node}; \`leasehold status\` says why`);
}

/** Switches all levels on, since the cluster's own shot may have used another one. */
export async function switchOn(switching: Switching): Promise<void> {
  const { parts, node, levels, report } = switching;
  await keepOff(switching, false);
  let left = levels.flat();
  let trouble = "";
  for (let tries = 0; tries < ON_TRIES && left.length > 0; tries++) {
    if (tries > 0) await sleep(ON_PAUSE_MS);
    ({ trouble } = await order(switching, "on", left));
    const read = await Promise.all(left.map((outlet) => inspectHere(parts, outlet)));
    left = left.filter((_, i) => read[i]?.status !== "on");
  }
  if (left.length > 0)
    throw new Error(
      `${left.map(describeOutlet).join(" and ")} did not read as on${trouble && ` (${trouble})`}; ` +
        `try again with: leasehold fence ${node} --on`,
    );
  report("started", `${levels.flat().map(describeOutlet).join(" and ")} read as on`);
}
