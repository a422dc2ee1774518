/** Proposes a client's request until a leader accepts it, then follows its progress in the ledger. */

import type { RefusalReason } from "../../consensus/core/types.ts";
import { refusalForDisplay } from "../../consensus/ledger/display.ts";
import { REQUESTER_FROM_LEVEL, REVOCATION_FROM_LEVEL } from "../../consensus/ledger/keys.ts";
import type { Command, Ledger, LedgerEvent } from "../../consensus/ledger/types.ts";

/** What the API's services need of a node. */
export interface Proposer {
  /** The replica's own object: read at once, never kept. */
  readonly ledger: () => Ledger;
  propose(
    commands: readonly Command[],
    done: (
      outcome:
        | { readonly ok: true; readonly index: number; readonly events: readonly LedgerEvent[] }
        | { readonly ok: false; readonly reason: string },
    ) => void,
  ): void;
  onChange(listener: () => void): () => void;
}

export type Verdict =
  | { readonly ok: true; readonly events: readonly LedgerEvent[] }
  /** No leader confirmed the proposal in time. It may still be committed. */
  | { readonly ok: false; readonly reason: string };

const REASONS = new Map(
  Object.entries({
    "not-leader": "the leader changed before it accepted the request",
    // The wire has no other code for a request that the leader defers (consensus/requests.ts).
    "term-changed":
      "the leader has changed, or cannot safely accept the request yet (see `leasehold status` on it)",
    transferring: "the leader is transferring its leadership",
    "too-much-uncommitted":
      "the leader has too many uncommitted entries (check the voters' disks and network)",
    "there is no leader now":
      "there is no leader now (a majority of the voters must be up; see `leasehold status`)",
  } satisfies Record<RefusalReason | "there is no leader now", string>),
);

/** Turns the replica's reason for a failed proposal, which may be a code, into a sentence for the client. */
export const describeReason = (reason: string): string => REASONS.get(reason) ?? reason;

const RETRY_MS = 200;
/** Long enough for an election or two. */
const TIMEOUT_MS = 10_000;
/** The longest wait without progress. */
export const STANDSTILL_MS = 60_000;
const UNCOMMITTED =
  "no majority has confirmed the request, which may still take effect; see `leasehold status`";

/**
 * Proposes until it succeeds or `timeoutMs` milliseconds have passed. Retries are safe, because every command
 * is a compare-and-swap or idempotent. Calls back once. Returns a function that cancels.
 */
export function propose(
  proposer: Proposer,
  commands: readonly Command[],
  done: (verdict: Verdict) => void,
  timeoutMs = TIMEOUT_MS,
): () => void {
  const since = performance.now();
  let timer: NodeJS.Timeout | null = null;
  let givenUp = false;
  const giveUp = (): void => {
    givenUp = true;
    clearInterval(standstill);
    if (timer !== null) clearTimeout(timer);
  };
  const end = (verdict: Verdict): void => {
    giveUp();
    done(verdict);
  };
  // An entry that the leader has appended has no outcome for as long as there is no majority.
  let waited = 0;
  const standstill = setInterval(() => {
    waited += STANDSTILL_MS;
    if (waited >= timeoutMs) end({ ok: false, reason: UNCOMMITTED });
  }, STANDSTILL_MS).unref();
  const attempt = (): void => {
    timer = null;
    proposer.propose(commands, (outcome) => {
      if (givenUp) return;
      if (outcome.ok) end({ ok: true, events: outcome.events });
      else if (performance.now() - since >= timeoutMs)
        end({ ok: false, reason: describeReason(outcome.reason) });
      else timer = setTimeout(attempt, RETRY_MS);
    });
  };
  attempt();
  return giveUp;
}

export const proposeAndWait = (
  proposer: Proposer,
  commands: readonly Command[],
  timeoutMs = TIMEOUT_MS,
): Promise<Verdict> =>
  new Promise((resolve) => {
    propose(proposer, commands, resolve, timeoutMs);
  });

/** The `by` of a Move or an Acquire, if the level in force has that field. */
export const requesterOf = (proposer: Proposer, { by }: { readonly by?: string }): { by?: string } =>
  by && proposer.ledger().level >= REQUESTER_FROM_LEVEL ? { by } : {};

/** The certificate of a request. It is not on the wire: the API adds it. */
export const keyOf = (request: object): string | undefined =>
  (request as Pick<Command, "askedWith">).askedWith;

/** The `askedWith` of a command, if the level in force has that field. */
export function askedWithOf(proposer: Proposer, request: object): Pick<Command, "askedWith"> {
  const askedWith = keyOf(request);
  return askedWith === undefined || proposer.ledger().level < REVOCATION_FROM_LEVEL ? {} : { askedWith };
}

/** Names the request's key in each command, because this node may not know yet that it is revoked (K5). */
export function onBehalfOf(proposer: Proposer, request: object): Proposer {
  const { askedWith } = askedWithOf(proposer, request);
  if (askedWith === undefined) return proposer;
  return {
    ledger: () => proposer.ledger(),
    onChange: (listener) => proposer.onChange(listener),
    propose: (commands, done) =>
      proposer.propose(
        commands.map((command) => ({ ...command, askedWith })),
        done,
      ),
  };
}

type Refused = Extract<LedgerEvent, { type: "refused" }>;

/** The refusal among the events of an entry, worded for the client; a duplicate last. Null if it was accepted. */
export function refusalIn(events: readonly LedgerEvent[]): Refused | null {
  const all = events.flatMap((event) => (event.type === "refused" ? event : []));
  const refused = all.find(({ code }) => code !== "duplicate") ?? all[0];
  return refused === undefined ? null : { ...refused, detail: refusalForDisplay(refused.detail) };
}

export interface Step<Stage extends string> {
  readonly stage: Stage | "wanted" | "refused";
  readonly text: string;
  readonly done: boolean;
  readonly ok: boolean;
}

export interface OperationPlan<Stage extends string> {
  readonly commands: readonly Command[];
  /** Reported once the ledger has the request. */
  readonly wanted: string;
  /** The current step, or null if there is nothing to report. */
  readonly look: (ledger: Ledger) => Step<Stage> | null;
  /** Advice for a stalled operation. Null refers to `explain`. */
  readonly advice?: (ledger: Ledger) => string | null;
}

const ASK_EXPLAIN = "The request stays in force; `leasehold explain` says what it waits for";

/**
 * Proposes a request and reports each step once. Ends with the plan's last step, with a refusal, or after
 * `standstillMs` milliseconds without progress. A stalled request stays in force. Returns a function that stops
 * listening.
 */
export function follow<Stage extends string>(
  proposer: Proposer,
  { commands, wanted, look, advice }: OperationPlan<Stage>,
  report: (step: Step<Stage>) => void,
  standstillMs = STANDSTILL_MS,
): () => void {
  let over = false;
  let last: Step<Stage> | null = null;
  let deadline: NodeJS.Timeout | null = null;
  let unlisten = (): void => {};
  let giveUp = (): void => {};
  const stop = (): void => {
    over = true;
    unlisten();
    giveUp();
    if (deadline !== null) clearTimeout(deadline);
  };
  const say = (step: Step<Stage>): void => {
    if (over || (last?.stage === step.stage && last.text === step.text)) return;
    last = step;
    if (step.done) stop();
    else {
      if (deadline !== null) clearTimeout(deadline);
      deadline = setTimeout(() => say(stalled()), standstillMs);
    }
    report(step);
  };
  const stalled = (): Step<Stage> => ({
    stage: "refused",
    text:
      `nothing has changed for ${standstillMs / 1000} s: ${last?.text ?? "no progress was reported"}. ` +
      `${advice?.(proposer.ledger()) ?? ASK_EXPLAIN}`,
    done: true,
    ok: false,
  });
  const refuse = (text: string): void => say({ stage: "refused", text, done: true, ok: false });
  const advance = (): void => {
    if (over) return;
    const step = look(proposer.ledger());
    if (step !== null) say(step);
  };
  giveUp = propose(proposer, commands, (verdict) => {
    if (!verdict.ok) {
      refuse(`${verdict.reason}; ask again, a repeat does no harm`);
      return;
    }
    const refused = refusalIn(verdict.events);
    if (refused !== null && refused.code !== "duplicate") {
      refuse(refused.detail);
      return;
    }
    say({ stage: "wanted", text: wanted, done: false, ok: true });
    unlisten = proposer.onChange(advance);
    advance();
  });
  return stop;
}
