/**
 * Questions and answers between daemons, outside the log. They travel only over the TLS peer streams, so they
 * may carry secrets. A question whose answer is lost has still been served: serving must be idempotent.
 */
import { randomInt } from "node:crypto";
import { LeaseholdError, messageOf } from "../../errors.ts";
import type { NodeId } from "../core/types.ts";
import type { Envelope } from "../types.ts";

export type CallEnvelope = Extract<Envelope, { type: "call" }>;
/** Returns a JSON value, or a promise of one. The message of what it throws goes to the caller. */
export type Answerer = (from: NodeId, body: unknown) => unknown;

/** An older daemon breaks the stream on which a call arrives. */
export const CALLS_FROM = 3;
const TIMEOUT_MS = 3_000;

export interface CallOptions {
  readonly self: NodeId;
  readonly send: (to: NodeId, envelope: CallEnvelope) => void;
  /** The level in force. */
  readonly level: () => number;
}

export class PeerCalls {
  readonly #options: CallOptions;
  readonly #answerers = new Map<string, Answerer>();
  readonly #waiting = new Map<string, (answer: CallEnvelope) => void>();
  /** Starts at random, so that an answer to the previous process matches no question. */
  #lastId = randomInt(2 ** 47);

  constructor(options: CallOptions) {
    this.#options = options;
  }

  get isAllowed(): boolean {
    return this.#options.level() >= CALLS_FROM;
  }

  /** Throws `refused` while the level in force has no calls. */
  checkLevel(): void {
    if (this.isAllowed) return;
    const advice = "once every node runs the newer version, `leasehold upgrade finish` raises it";
    throw new LeaseholdError("refused", `this needs level ${CALLS_FROM} of the protocol; ${advice}`);
  }

  /** Asks and ignores the answer. The caller must know that the level has been in force. */
  tell(to: NodeId, topic: string, body: unknown): void {
    this.#send(to, { type: "call", kind: "question", id: 0, topic, body: JSON.stringify(body) });
  }

  serve(topic: string, answerer: Answerer): void {
    this.#answerers.set(topic, answerer);
  }

  /** Asks a node, which may be this one. Throws `unavailable` without an answer, and otherwise `refused`. */
  async ask(to: NodeId, topic: string, body: unknown = null, timeoutMs = TIMEOUT_MS): Promise<unknown> {
    if (to !== this.#options.self) this.checkLevel();
    const id = ++this.#lastId;
    const key = `${to} ${id}`;
    const answer = await new Promise<CallEnvelope | null>((resolve) => {
      const settle = (envelope: CallEnvelope | null): void => {
        clearTimeout(timer);
        this.#waiting.delete(key);
        resolve(envelope);
      };
      const timer = setTimeout(settle, timeoutMs, null);
      this.#waiting.set(key, settle);
      this.#send(to, { type: "call", kind: "question", id, topic, body: JSON.stringify(body) });
    });
    if (answer === null) throw new LeaseholdError("unavailable", `${to} does not answer`);
    if (answer.kind === "failure") throw new LeaseholdError("refused", answer.body);
    return parse(answer.body);
  }

  receive(from: NodeId, envelope: CallEnvelope): void {
    if (envelope.kind === "question") void this.#answer(from, envelope);
    else this.#waiting.get(`${from} ${envelope.id}`)?.(envelope);
  }

  async #answer(from: NodeId, question: CallEnvelope): Promise<void> {
    try {
      const answerer = this.#answerers.get(question.topic);
      if (answerer === undefined) throw new Error(`${this.#options.self} cannot answer that now; ask again`);
      const body = JSON.stringify((await answerer(from, parse(question.body))) ?? null);
      this.#send(from, { ...question, kind: "answer", body });
    } catch (error) {
      this.#send(from, { ...question, kind: "failure", body: messageOf(error) });
    }
  }

  #send(to: NodeId, envelope: CallEnvelope): void {
    if (to === this.#options.self) this.receive(to, envelope);
    else this.#options.send(to, envelope);
  }
}

/** The parser's own message quotes the text, which may be a secret. */
function parse(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    throw new LeaseholdError("refused", "a call between two nodes is not JSON");
  }
}
