/**
 * The lasting stream to one node. It carries the calls of all leases of this program, and those of one turn in
 * one message. While no call is under way, it does not keep the program from exiting.
 */
import type { LeaseAnswer, LeaseCall } from "../api/messages.ts";
import { LEASES } from "../api/methods.ts";
import { LeaseholdError } from "../errors.ts";
import { errorOf } from "./status.ts";
import type { CallOptions, Wire } from "./wire.ts";

export type CallKind = "acquire" | "release" | "keepAlive";
export type RequestOf<Kind extends CallKind> = NonNullable<LeaseCall[Kind]>;
export type ReplyOf<Kind extends CallKind> = NonNullable<LeaseAnswer[Kind]>;

/** A node accepts 64 KiB and 1024 calls in a message. */
const MESSAGE_BYTES_MAX = 60_000;
const CALL_BYTES = 96;
/** A node has room for a few hundred connections, so an unused one is closed. */
const IDLE_MS = 30_000;

/** An upper bound on the encoded size. */
function bytesOf(request: object): number {
  let bytes = CALL_BYTES;
  for (const value of Object.values(request)) if (typeof value === "string") bytes += 3 * value.length;
  return bytes;
}

export const fitsStream = (request: object): boolean => bytesOf(request) <= MESSAGE_BYTES_MAX;

const refusalIn = ({ code = 0, details = "" }: LeaseAnswer, target: string): LeaseholdError =>
  errorOf(target, code, encodeURI(details)) ?? new LeaseholdError("unreachable", `${target} sent no reply`);

export class CallStream {
  readonly #wire: Wire;
  readonly #stream: { send(request: { readonly calls: readonly LeaseCall[] }): void };
  readonly #onRetired: () => void;
  readonly #underway = new Map<number, (outcome: LeaseAnswer | LeaseholdError) => void>();
  readonly #unsent: LeaseCall[] = [];
  readonly #followers = new Set<(why: LeaseholdError) => void>();
  readonly #idle: NodeJS.Timeout;
  #unsentBytes = 0;
  #nextId = 1;
  #retired = false;

  /** `onRetired` is called once, when new calls need another stream. */
  constructor(wire: Wire, onRetired: () => void) {
    this.#wire = wire;
    this.#onRetired = onRetired;
    this.#stream = wire.converse(
      LEASES.calls,
      ({ answers }) => {
        for (const answer of answers) this.#underway.get(answer.id)?.(answer);
      },
      (error) => {
        this.retire();
        const why = error ?? new LeaseholdError("unavailable", `${wire.target} ended the stream`);
        for (const settle of this.#underway.values()) settle(why);
        for (const follower of this.#followers) follower(why);
      },
    );
    this.#idle = setTimeout(() => {
      if (this.#underway.size === 0 && this.#followers.size === 0) this.retire();
    }, IDLE_MS).unref();
  }

  /** Keeps the stream open and reports its end, until the returned function is called. */
  follow(onEnd: (why: LeaseholdError) => void): () => void {
    this.#followers.add(onEnd);
    return () => {
      if (this.#followers.delete(onEnd) && !this.#retired) this.#idle.refresh();
    };
  }

  /** Rejects as `Wire.unary` does. */
  call<Kind extends CallKind>(
    kind: Kind,
    request: RequestOf<Kind>,
    { timeoutMs, signal }: CallOptions,
  ): Promise<ReplyOf<Kind>> {
    return new Promise((resolve, reject) => {
      const { target } = this.#wire;
      const id = this.#nextId++;
      const settle = (outcome: LeaseAnswer | LeaseholdError): void => {
        clearTimeout(timer);
        signal?.removeEventListener("abort", abort);
        this.#underway.delete(id);
        this.#rest();
        if (outcome instanceof LeaseholdError) reject(outcome);
        else if (outcome[kind]) resolve(outcome[kind]);
        else reject(refusalIn(outcome, target));
      };
      const cancel = (error: LeaseholdError): void => {
        this.#send({ id, cancel: true }, CALL_BYTES);
        settle(error);
      };
      const abort = (): void =>
        cancel(new LeaseholdError("unavailable", `${target}: the call was cancelled`));
      const late = (): void => {
        this.retire();
        cancel(
          new LeaseholdError(
            "unreachable",
            `${target} did not answer within ${timeoutMs} ms; is the daemon there alive?`,
          ),
        );
      };
      // The connection holds the program. Node.js keeps the list of an unreferenced timer for the next call.
      const timer = timeoutMs === undefined ? undefined : setTimeout(late, timeoutMs).unref();
      if (this.#underway.size === 0) this.#wire.holdProgram(true);
      this.#underway.set(id, settle);
      if (signal?.aborted) return abort();
      signal?.addEventListener("abort", abort);
      this.#send({ id, [kind]: request }, bytesOf(request));
    });
  }

  /** The connection may be dead without either side knowing. It closes after the calls that are under way. */
  retire(): void {
    if (this.#retired) return;
    this.#retired = true;
    clearTimeout(this.#idle);
    this.#onRetired();
    this.#rest();
  }

  #rest(): void {
    if (this.#underway.size > 0) return;
    if (this.#retired) this.#wire.close();
    else {
      this.#wire.holdProgram(false);
      this.#idle.refresh();
    }
  }

  #send(call: LeaseCall, bytes: number): void {
    if (this.#unsentBytes + bytes > MESSAGE_BYTES_MAX) this.#flush();
    this.#unsentBytes += bytes;
    if (this.#unsent.push(call) === 1) process.nextTick(() => this.#flush());
  }

  #flush(): void {
    this.#unsentBytes = 0;
    if (this.#unsent.length > 0) this.#stream.send({ calls: this.#unsent.splice(0) });
  }
}
