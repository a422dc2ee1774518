/**
 * Lets one node restart at a time (H4), also when a tool reloads all of them at once. The turn is an application
 * lease, so it lapses if its node dies.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { RESTART_TURN, turnOwner } from "../../consensus/ledger/query.ts";
import type { AppLease, Command } from "../../consensus/ledger/types.ts";
import { RETURN_GRACE_MS } from "../../fencing/policy.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import type { KeepAlive } from "../operations/appleases.ts";
import { type Proposer, propose, refusalIn, type Verdict } from "../operations/proposal.ts";

export const turnOf = (node: NodeId) => ({
  name: RESTART_TURN,
  owner: turnOwner(node),
  note: `${node} restarts`,
});

const TTL_MS: Millis = 10_000;
const KEEP_ALIVE_MS: Millis = 1_000;
const LOOK_MS: Millis = 50;
/** Long enough for an election. A node without a majority must be able to restart too. */
export const LEADER_MS: Millis = 3_000;

/** A leader that has lost its majority never answers for an entry that it has appended. */
export const commitSoon = (proposer: Proposer, command: Command): Promise<Verdict> =>
  new Promise((resolve) => {
    const timer = setTimeout(() => {
      giveUp();
      resolve({ ok: false, reason: "no majority has answered" });
    }, LEADER_MS);
    const giveUp = propose(proposer, [command], (verdict) => {
      clearTimeout(timer);
      resolve(verdict);
    });
  });

export class Turn {
  readonly #own: ReturnType<typeof turnOf>;
  readonly #proposer: Proposer;
  readonly #keepAlive: KeepAlive;
  #timer: NodeJS.Timeout | undefined;

  constructor(self: NodeId, proposer: Proposer, keepAlive: KeepAlive) {
    this.#own = turnOf(self);
    this.#proposer = proposer;
    this.#keepAlive = keepAlive;
  }

  /**
   * Waits for the turn, and gives `waitsFor` its note. Resolves with the time that the commit took, or with null
   * if the cluster commits nothing. Taking the turn again is harmless.
   */
  async take(waitsFor: (note: string) => void, ending: AbortSignal): Promise<Millis | null> {
    const acquire = { type: "acquire", ...this.#own, ttl: TTL_MS } as const;
    let failingSince: Millis | null = null;
    while (!ending.aborted) {
      const askedAt = bootNow();
      const verdict = await commitSoon(this.#proposer, acquire);
      failingSince = verdict.ok ? null : (failingSince ?? askedAt);
      if (failingSince !== null) {
        // The majority may lack only the node that has the turn. Without it, this restart could not be announced (H5).
        const other = this.#lease();
        const isAnothers = other !== undefined && other.owner !== this.#own.owner;
        if (!isAnothers || bootNow() - failingSince > RETURN_GRACE_MS) return null;
        waitsFor(other.note);
        await sleep(LOOK_MS);
      }
      if (!verdict.ok) continue;
      if (refusalIn(verdict.events)?.code !== "held-by-another") {
        this.keep();
        return bootNow() - askedAt;
      }
      const other = this.#lease();
      if (other !== undefined) waitsFor(other.note);
      // Ask again in time to notice that the leader is gone, and with it the lapse.
      const until = bootNow() + TTL_MS;
      while (this.#lease() === other && other !== undefined && bootNow() < until) await sleep(LOOK_MS);
    }
    return null;
  }

  /** Keeps the turn that this process or the previous one has taken. */
  keep(): void {
    this.#timer ??= setInterval(() => {
      const lease = this.#lease();
      if (lease?.owner === this.#own.owner)
        this.#keepAlive({ name: RESTART_TURN, owner: lease.owner, token: lease.token }, () => {});
    }, KEEP_ALIVE_MS).unref();
  }

  async end(): Promise<void> {
    clearInterval(this.#timer);
    this.#timer = undefined;
    const lease = this.#lease();
    if (lease?.owner !== this.#own.owner) return;
    const { name, owner, token } = lease;
    await commitSoon(this.#proposer, { type: "yield", name, owner, token });
  }

  #lease(): AppLease | undefined {
    return this.#proposer.ledger().appLeases.get(RESTART_TURN);
  }
}
