/**
 * A held application lease. Its validity counts from when the last confirmed keep-alive was sent (T3). If
 * renewals fail, it signals the loss before the lease ends.
 */
import { LeaseholdError } from "../errors.ts";
import type { Answer, BeatLine, Sent } from "./beatline.ts";
import { latestNow } from "./clock.ts";
import type { Endpoints } from "./endpoints.ts";

export interface Lease {
  readonly name: string;
  /**
   * Greater than every earlier token of this lease. Send it with writes, so the receiver can refuse older
   * ones.
   */
  readonly token: bigint;
  /** Milliseconds for which the owner may still act; 0 when it may not. */
  remaining(): number;
  /** Whether the owner may act now. Ask again after each wait, immediately before each act (T4). */
  readonly held: boolean;
  /** Aborts when the lease is lost: some time *before* its end, so that there is time to stop. Not at `release`. */
  readonly signal: AbortSignal;
  /** Milliseconds until another client may get the lease. After `signal` aborts, this is the time to stop. */
  timeToStop(): number;
  /**
   * Releases the lease. Stop all work that depends on it first. Resolves with true if the cluster confirmed
   * the release. Otherwise the lease lapses by itself.
   */
  release(): Promise<boolean>;
}

export interface Holding {
  readonly name: string;
  readonly owner: string;
  readonly token: string;
  /** Milliseconds. */
  readonly ttl: number;
  /** When the first Acquire of this owner was sent, by the clock of clock.ts. */
  readonly askedAt: number;
  readonly endpoints: Endpoints;
  readonly line: BeatLine;
  readonly onLost: (reason: string) => void;
}

/** Divisors of the TTL: the keep-alive interval, and the timeout after which another node is tried. */
const KEEPALIVES_PER_TTL = 3;
const ANSWERS_PER_TTL = 6;
/** Counted from the request. A lease that is released sooner needs no keep-alive. */
const FIRST_KEEPALIVE_MS = 100;
/** The share of the time to live that is kept for stopping. */
const MARGIN_SHARE = 1 / 10;
/** The pause before repeating an unconfirmed keep-alive. It doubles each time. */
const RETRY_MS = 50;
const RETRY_MAX_MS = 1_000;
const RELEASE_TIMEOUT_MS = 5_000;

export class HeldLease implements Lease {
  readonly name: string;
  readonly token: bigint;
  readonly #holding: Holding;
  /** Made on demand, because it is costly and most locks need none. */
  #lost: AbortController | null = null;
  readonly #leave: () => void;
  #validUntil: number;
  #sent: Sent | null = null;
  #unconfirmed = 0;
  #over = false;
  /** The key is revoked. The name stays taken until the deadline, unless the owner releases it. */
  #isRevoked = false;
  #timer: NodeJS.Timeout | null = null;
  #end: NodeJS.Timeout | null = null;
  #answered: (() => void) | null = null;

  constructor(holding: Holding) {
    this.#holding = holding;
    this.name = holding.name;
    this.token = BigInt(holding.token);
    this.#validUntil = holding.askedAt + holding.ttl;
    this.#leave = holding.line.join({
      renew: () => this.#after(0, () => this.#send()),
      revoked: (reason) => {
        this.#isRevoked = true;
        this.#lose(reason);
      },
    });
  }

  get held(): boolean {
    return this.remaining() > 0;
  }
  /** Checks for expiry first, as `remaining` does. */
  get signal(): AbortSignal {
    this.remaining();
    this.#lost ??= new AbortController();
    return this.#lost.signal;
  }
  /**
   * After a process pause, the caller may run before the expiry timer. Expiry is therefore detected here too,
   * so that `signal` has the reason when this returns 0.
   */
  remaining(): number {
    if (this.#over) return 0;
    const left = this.timeToStop();
    if (left <= 0 && this.#answered === null)
      this.#lose("it ended while this program or its machine was paused");
    return left;
  }
  timeToStop(): number {
    return Math.max(0, this.#validUntil - latestNow());
  }

  /**
   * Starts the keep-alives and resolves once more than half of the TTL is left. After a long wait for the
   * lease, that needs a renewal. Resolves with false if the lease is lost first.
   */
  async begin(): Promise<boolean> {
    const { ttl } = this.#holding;
    const left = this.timeToStop();
    const age = ttl - left;
    if (age < Math.min(FIRST_KEEPALIVE_MS, ttl / 2)) {
      this.#after(FIRST_KEEPALIVE_MS - age, () => {
        this.#scheduleLoss(this.timeToStop());
        this.#send();
      });
      return true;
    }
    const enough = (): boolean => this.#validUntil - latestNow() > ttl / 2;
    const first = new Promise<void>((resolve) => {
      this.#answered = () => {
        if (enough() || this.#over) resolve();
      };
    });
    this.#scheduleLoss(enough() ? this.timeToStop() : ttl);
    this.#send();
    if (!enough()) await first;
    this.#answered = null;
    return !this.#over;
  }

  async release(): Promise<boolean> {
    const wasOver = this.#over && !this.#isRevoked;
    this.#isRevoked = false;
    this.#finish();
    if (wasOver) return false;
    const { name, owner, token } = this.#holding;
    const until = performance.now() + Math.min(this.#holding.ttl, 2 * RELEASE_TIMEOUT_MS);
    const { endpoints } = this.#holding;
    const timeoutMs = RELEASE_TIMEOUT_MS;
    let index = endpoints.first;
    do {
      try {
        const { released } = await endpoints.call(index, "release", { name, owner, token }, { timeoutMs });
        return released;
      } catch (error) {
        if (error instanceof LeaseholdError && error.code === "invalid-argument") throw error;
        if (error instanceof LeaseholdError && error.code === "forbidden") return false;
        index += 1;
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      }
    } while (performance.now() < until);
    return false;
  }

  #send(): void {
    if (this.#over) return;
    const { name, owner, token, line } = this.#holding;
    this.#sent?.forget();
    this.#sent = line.send({ name, owner, token }, (answer) => this.#take(answer));
    this.#await(this.#holding.ttl / ANSWERS_PER_TTL);
  }

  /** Moves to another node if no answer comes in time. That node may reach the leader. */
  #await(ms: number): void {
    const timeoutMs = this.#holding.ttl / ANSWERS_PER_TTL;
    this.#after(ms, () => this.#await(this.#sent?.doubtAfter(timeoutMs) ?? timeoutMs));
  }

  #take({ held, ttlMs, reason, sentAt, by }: Answer): void {
    if (this.#over) return;
    this.#sent = null;
    if (!held) {
      this.#validUntil = Number.NEGATIVE_INFINITY;
      this.#lose(reason === "" ? "the cluster says that another client may have it" : reason);
      return;
    }
    const { ttl, line } = this.#holding;
    if (ttlMs === 0) {
      // The node could neither confirm nor deny the lease.
      const pause = Math.min(
        RETRY_MS * 2 ** Math.min(this.#unconfirmed, 10),
        RETRY_MAX_MS,
        ttl / ANSWERS_PER_TTL,
      );
      this.#unconfirmed += 1;
      this.#after(pause, () => {
        line.doubt(by);
        this.#send();
      });
      return;
    }
    this.#unconfirmed = 0;
    this.#validUntil = Math.max(this.#validUntil, sentAt + ttlMs);
    this.#scheduleLoss(this.timeToStop());
    this.#answered?.();
    this.#after(ttl / KEEPALIVES_PER_TTL, () => this.#send());
  }

  /** Schedules the loss signal a margin before the lease ends. */
  #scheduleLoss(remaining: number): void {
    if (this.#end !== null) clearTimeout(this.#end);
    const timeoutMs = Math.max(0, remaining - this.#holding.ttl * MARGIN_SHARE);
    this.#end = setTimeout(() => {
      const { lastFailure } = this.#holding.line;
      this.#lose(`no node of the cluster confirmed it in time${lastFailure ? `: ${lastFailure}` : ""}`);
    }, timeoutMs);
  }

  #after(ms: number, what: () => void): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#timer = null;
      // A lease that expired during a process pause is not renewed.
      if (this.#answered !== null || this.remaining() > 0) what();
    }, ms);
  }

  #lose(reason: string): void {
    if (this.#over) return;
    this.#finish();
    // Deferred, so that an exception from `onLost` does not reach the code that read `held`.
    queueMicrotask(() => this.#holding.onLost(reason));
    this.#lost ??= new AbortController();
    this.#lost.abort(new LeaseholdError("lease-lost", `${this.name}: ${reason}`));
  }

  #finish(): void {
    if (this.#over) return;
    this.#over = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    if (this.#end !== null) clearTimeout(this.#end);
    this.#sent?.forget();
    this.#leave();
    this.#answered?.();
  }
}
