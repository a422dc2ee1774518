/**
 * Carries the keep-alives of all leases of one client on one stream. If the node fails to answer or confirm,
 * the stream moves to the next node and resends the unanswered keep-alives. The API calls one keep-alive a
 * `beat`.
 */
import type { KeepAliveReply } from "../api/messages.ts";
import { LeaseholdError } from "../errors.ts";
import { earliestNow, latestNow } from "./clock.ts";
import type { Endpoints, KeepAlives } from "./endpoints.ts";

export interface Beat {
  readonly name: string;
  readonly owner: string;
  readonly token: string;
}
/**
 * Validity counts from `sentAt`, when the keep-alive was sent (T3). `by` identifies the stream for `doubt`.
 */
export interface Answer {
  readonly held: boolean;
  readonly ttlMs: number;
  readonly reason: string;
  readonly sentAt: number;
  readonly by: number;
}
/** A keep-alive that awaits its answer. */
export interface Sent {
  /**
   * Leaves the node if this keep-alive has been unanswered for `timeoutMs`. Resending resets its age. Returns
   * the milliseconds until the next check.
   */
  doubtAfter(timeoutMs: number): number;
  /** Discards the keep-alive and its answer. */
  forget(): void;
}

/** A lease on the line. */
export interface User {
  /** Sends a keep-alive now. */
  renew(): void;
  revoked(reason: string): void;
}

interface Waiting {
  readonly beat: Beat;
  readonly answered: (answer: Answer) => void;
  sentAt: number;
  on: number | null;
}
interface Stream extends KeepAlives {
  readonly number: number;
}

/** Unanswered keep-alives at once. A node accepts 1024 on a stream. */
const UNDERWAY_MAX = 256;
/** The pause before trying the next node. It doubles each time that all nodes have failed. */
const RETRY_MS = 50;
/** Well below the shortest TTL, which is one second. */
const RETRY_MAX_MS = 250;

export class BeatLine {
  readonly #endpoints: Endpoints;
  readonly #queue = new Set<Waiting>();
  /** Keyed by sequence number, in sending order. */
  readonly #underway = new Map<number, Waiting>();
  #index: number;
  #stream: Stream | null = null;
  #streams = 0;
  #beats = 0;
  /** Streams that have failed since the last renewal. */
  #failures = 0;
  #lastFailure: string | undefined;
  #retry: NodeJS.Timeout | null = null;
  readonly #users = new Set<User>();

  constructor(endpoints: Endpoints) {
    this.#endpoints = endpoints;
    this.#index = endpoints.first;
  }

  /** Why the last keep-alive has failed, until a renewal succeeds. */
  get lastFailure(): string | undefined {
    return this.#lastFailure;
  }

  /** Registers a lease and returns a function that unregisters it. */
  join(user: User = { renew: () => {}, revoked: () => {} }): () => void {
    if (this.#users.size === 0) this.#index = this.#endpoints.first;
    this.#users.add(user);
    return () => {
      if (this.#users.delete(user) && this.#users.size === 0) this.#close();
    };
  }

  /** Calls back at most once, with the answer of whichever node gives one. */
  send(beat: Beat, answered: (answer: Answer) => void): Sent {
    const waiting: Waiting = { beat, answered, sentAt: Number.NEGATIVE_INFINITY, on: null };
    this.#queue.add(waiting);
    this.#flush();
    return {
      doubtAfter: (timeoutMs) => {
        if (waiting.on === null || !this.#endpoints.hasAlternative) return timeoutMs;
        const age = latestNow() - waiting.sentAt;
        if (age < timeoutMs) return timeoutMs - age;
        this.doubt(waiting.on);
        return timeoutMs;
      },
      forget: () => {
        this.#queue.delete(waiting);
        for (const [number, each] of this.#underway) if (each === waiting) this.#underway.delete(number);
      },
    };
  }

  /** Abandons that stream for the next node. Does nothing if the stream was already replaced. */
  doubt(stream: number): void {
    // A node that answers is only left. Its connection works, and waits for leases may use it.
    this.#failed(stream, this.#underway.size > 0);
  }

  #flush(): void {
    if (this.#queue.size === 0 || this.#retry !== null) return;
    this.#stream ??= this.#connect();
    for (const waiting of this.#queue) {
      if (this.#underway.size >= UNDERWAY_MAX || this.#stream === null) return;
      this.#queue.delete(waiting);
      const beat = ++this.#beats;
      this.#underway.set(beat, waiting);
      waiting.on = this.#stream.number;
      waiting.sentAt = earliestNow();
      this.#stream.send({ ...waiting.beat, beat });
    }
  }

  #connect(): Stream {
    const number = ++this.#streams;
    const onReply = (reply: KeepAliveReply): void => {
      if (this.#stream?.number === number) this.#take(reply);
    };
    const onFailed = (why: unknown): void => {
      if (why instanceof LeaseholdError && this.#stream?.number === number) this.#lastFailure = why.message;
      if (why instanceof LeaseholdError && why.code === "forbidden")
        for (const user of [...this.#users]) user.revoked(why.message);
      else this.#failed(number, false);
    };
    return { number, ...this.#endpoints.keepAlives(this.#index, onReply, onFailed) };
  }

  #take(reply: KeepAliveReply): void {
    const waiting = this.#underway.get(reply.beat);
    if (waiting === undefined) return;
    this.#underway.delete(reply.beat);
    const { held, ttlMs, reason } = reply;
    if (held && ttlMs > 0) {
      this.#failures = 0;
      this.#lastFailure = undefined;
      this.#endpoints.answered(this.#index);
    } else if (held) this.#lastFailure = reason;
    waiting.answered({ held, ttlMs, reason, sentAt: waiting.sentAt, by: waiting.on ?? 0 });
    this.#flush();
  }

  /** Queues the unanswered keep-alives for the next node. */
  #failed(stream: number, silent: boolean): void {
    if (this.#stream?.number !== stream) return;
    const { cancel } = this.#stream;
    this.#stream = null;
    cancel(silent);
    this.#index += 1;
    const again = [...this.#underway.values(), ...this.#queue];
    this.#underway.clear();
    this.#queue.clear();
    for (const waiting of again) {
      waiting.on = null;
      this.#queue.add(waiting);
    }
    const rounds = Math.floor(this.#failures / this.#endpoints.count);
    this.#failures += 1;
    const pause = Math.min(RETRY_MAX_MS, RETRY_MS * 2 ** Math.min(rounds, 10));
    this.#retry ??= setTimeout(() => {
      this.#retry = null;
      // The next keep-alive may be hours away. One now shows whether the key still counts (K5).
      const [user] = this.#users;
      if (this.#queue.size === 0) user?.renew();
      this.#flush();
    }, pause);
  }

  #close(): void {
    if (this.#retry !== null) clearTimeout(this.#retry);
    this.#retry = null;
    const stream = this.#stream;
    this.#stream = null;
    stream?.cancel(false);
    this.#queue.clear();
    this.#underway.clear();
  }
}
