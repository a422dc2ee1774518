/** Leases for applications: see docs/leases.md. */
import { randomUUID } from "node:crypto";
import type { AcquireRequest, LeaseState } from "../api/messages.ts";
import { LEASES } from "../api/methods.ts";
import { LeaseholdError } from "../errors.ts";
import { BeatLine } from "./beatline.ts";
import { earliestNow, latestNow } from "./clock.ts";
import { Endpoints } from "./endpoints.ts";
import { iterate, type WatchOptions } from "./iterate.ts";
import { HeldLease, type Lease } from "./lease.ts";
import type { Credentials } from "./wire.ts";

export type { Lease } from "./lease.ts";
export type { Credentials } from "./wire.ts";

export interface LeasesOptions {
  /** `unix:/path/of/api.sock` or `address:port`; another is tried when one does not answer. At least one. */
  readonly endpoints: readonly string[];
  /** For `address:port`. */
  readonly credentials?: Credentials;
}
export interface AcquireOptions {
  /** Time to live, milliseconds, at least 1,000: how long after the owner's death the lease stays taken. */
  readonly ttl?: number;
  /** How long to wait for the current holder, in milliseconds. May be Infinity. */
  readonly wait?: number;
  /** Describes the holder. `leasehold leases` shows it. */
  readonly note?: string;
  /** Called once when the lease is lost, some time before its end. */
  readonly onLost?: (reason: string) => void;
  /** Gives up waiting. */
  readonly signal?: AbortSignal;
  /**
   * Called from time to time during the wait. `why` names the holder, or says why no node could answer.
   * `failures` counts consecutive failed calls.
   */
  readonly onWaiting?: (why: string, failures: number) => void;
}
export interface Leases {
  /**
   * Acquires the lease and renews it until it is released or lost. Rejects with `lease-held` if another
   * client held it for the whole wait, with `unreachable` or `unavailable` if no node could answer, with `busy`
   * if the key has its share of leases, or with `forbidden` or `invalid-argument`.
   */
  acquire(name: string, options?: AcquireOptions): Promise<Lease>;
  /** The lease (empty name: all) as it is now, then each change, until the loop is left or the signal aborts. */
  watch(name: string, options?: WatchOptions | AbortSignal): AsyncIterableIterator<LeaseState>;
  /** The same with a listener. If the listener throws, the watch ends and rejects with that exception. */
  watch(name: string, listener: (state: LeaseState) => void, signal: AbortSignal): Promise<void>;
}

const TTL_MS = 10_000;
/** One call waits no longer than this; then the same owner asks again, perhaps another node. */
const WAIT_CHUNK_MS = 30_000;
const ANSWER_MS = 5_000;
const RETRY_MS = 200;
/** The shortest time to live. A program that has given up waits no longer for an answer. */
const ABANDON_MS = 1_000;

export function connectLeases({ endpoints: targets, credentials }: LeasesOptions): Leases {
  if (!Array.isArray(targets) || targets.length === 0)
    throw new LeaseholdError("invalid-argument", "expected a list of at least one endpoint");
  const endpoints = new Endpoints(targets, credentials ?? null);
  const line = new BeatLine(endpoints);
  const needsLeader = endpoints.count > 1;

  const acquire = async (name: string, options: AcquireOptions = {}): Promise<Lease> => {
    const { note = "", onLost = () => {}, onWaiting = () => {}, signal } = options;
    const ttl = milliseconds("ttl", options.ttl ?? TTL_MS);
    const wait = milliseconds("wait", options.wait ?? 0);
    const owner = randomUUID();
    const askedAt = earliestNow();
    const giveUpAt = askedAt + wait;
    let index = endpoints.first;
    for (let failures = 0, left = wait; ; left = giveUpAt - latestNow()) {
      signal?.throwIfAborted();
      const waitMs = Math.min(WAIT_CHUNK_MS, Math.max(0, left));
      const request = { name, owner, ttlMs: ttl, waitMs: Math.floor(waitMs), note, needsLeader };
      try {
        const timeoutMs = waitMs + ANSWER_MS;
        const call = signal === undefined ? { timeoutMs } : { timeoutMs, signal };
        const reply = await endpoints.call(index, "acquire", request, call);
        if (reply.acquired) {
          const holding = {
            name,
            owner,
            token: reply.token,
            ttl: reply.ttlMs,
            askedAt,
            endpoints,
            line,
            onLost,
          };
          const lease = new HeldLease(holding);
          if (await lease.begin()) return lease;
          throw new LeaseholdError("lease-lost", `${name} was taken and lost at once; try again`);
        }
        failures = 0;
        const held = `${name} is held by ${reply.heldBy || "another client"}`;
        if (latestNow() >= giveUpAt) throw new LeaseholdError("lease-held", held);
        onWaiting(held, failures);
      } catch (error) {
        if (signal?.aborted) void abandon(endpoints, index, request);
        signal?.throwIfAborted();
        if (!isTransient(error)) throw error;
        failures += 1;
        if (failures >= 2 * targets.length && latestNow() >= giveUpAt) throw error;
        onWaiting(error.message, failures);
        index += 1;
        await pause(RETRY_MS);
      }
    }
  };

  function watch(name: string, options?: WatchOptions | AbortSignal): AsyncIterableIterator<LeaseState>;
  function watch(name: string, listener: Listener, signal: AbortSignal): Promise<void>;
  function watch(name: string, second?: Listener | WatchOptions | AbortSignal, signal?: AbortSignal) {
    if (typeof second === "function")
      return follow(endpoints, name, second, signal ?? new AbortController().signal);
    return iterate<LeaseState>((listener, left) => follow(endpoints, name, listener, left), second, "all");
  }
  return { acquire, watch };
}

/** A program in plain JavaScript may pass text, such as the "1m" of the command line. */
function milliseconds(option: string, given: unknown): number {
  const value = Number(given);
  if (!Number.isNaN(value)) return value;
  throw new LeaseholdError("invalid-argument", `${option} is "${given}"; expected a number of milliseconds`);
}

/** A grant may cross the cancellation. Repeating the request returns its token, which a release needs. */
async function abandon(endpoints: Endpoints, index: number, request: AcquireRequest): Promise<void> {
  const { name, owner } = request;
  const call = { timeoutMs: ABANDON_MS };
  try {
    const again = { ...request, ttlMs: ABANDON_MS, waitMs: 0 };
    const { acquired, token } = await endpoints.call(index, "acquire", again, call);
    if (acquired) await endpoints.call(index, "release", { name, owner, token }, call);
  } catch {
    // The lease then lapses.
  }
}

type Listener = (state: LeaseState) => void;

/** A burst of calls may fill a share for a moment. */
const REFUSED_MS = 5000;

/** Continues at the next node when one fails. */
async function follow(
  endpoints: Endpoints,
  name: string,
  listener: Listener,
  signal: AbortSignal,
): Promise<void> {
  const thrown: unknown[] = [];
  let [hasBegun, refusals] = [false, 0];
  const patientUntil = performance.now() + REFUSED_MS;
  const guarded: Listener = (state) => {
    hasBegun = true;
    try {
      if (thrown.length === 0) listener(state);
    } catch (error) {
      thrown.push(error);
      throw error;
    }
  };
  const request = { name, needsLeader: endpoints.count > 1 };
  for (let index = endpoints.first; !signal.aborted; index += 1) {
    try {
      await endpoints.share(index, (wire) => wire.stream(LEASES.watch, request, guarded, { signal }));
    } catch (error) {
      if (thrown.length > 0) throw thrown[0];
      if (!isTransient(error)) throw error;
      if (error.code === "busy") refusals += 1;
      const isRefused =
        error.code === "busy" && refusals > endpoints.count && performance.now() > patientUntil;
      if (isRefused && !hasBegun) throw error;
    }
    // Pause after a clean end too: a node that is shutting down ends every watch at once.
    if (!signal.aborted) await pauseWithOthers(endpoints);
  }
}

/** How many watches of each client wait for their next try. */
const pausing = new Map<Endpoints, number>();
const CLIENTS_AT_FULL_RATE = 4;

/** A program with more clients than its key may connect must not use up the handshakes of its address (K6). */
async function pauseWithOthers(endpoints: Endpoints): Promise<void> {
  pausing.set(endpoints, (pausing.get(endpoints) ?? 0) + 1);
  await pause(RETRY_MS * Math.max(1, pausing.size / CLIENTS_AT_FULL_RATE));
  const left = pausing.get(endpoints)! - 1;
  if (left === 0) pausing.delete(endpoints);
  else pausing.set(endpoints, left);
}

const isTransient = (error: unknown): error is LeaseholdError =>
  error instanceof LeaseholdError && ["unreachable", "unavailable", "busy"].includes(error.code);

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
