/** One connection between an inviter and a guest. Each message is a line of JSON. */
import type { Socket } from "node:net";
import { LeaseholdError } from "../../errors.ts";
import type { Message } from "./messages.ts";

/** Until the secret is verified. */
const UNTRUSTED_LENGTH_MAX = 1024;
/** A bundle contains the document. */
const TRUSTED_LENGTH_MAX = 16 * 1024 * 1024;
const KEEPALIVE_MS = 10_000;

export const refused = (text: string): LeaseholdError => new LeaseholdError("refused", text);

export class Conversation {
  readonly remote: string;
  readonly local: string;
  readonly closed: Promise<void>;
  readonly #socket: Socket;
  #unread = "";
  #unreadMax = UNTRUSTED_LENGTH_MAX;
  #wake = (): void => {};

  constructor(socket: Socket) {
    this.#socket = socket;
    this.remote = socket.remoteAddress ?? "an unknown address";
    this.local = socket.localAddress ?? "";
    this.closed = new Promise((resolve) => socket.once("close", () => resolve()));
    void this.closed.then(() => this.#wake());
    socket.setKeepAlive(true, KEEPALIVE_MS).setNoDelay(true);
    socket.on("error", () => socket.destroy());
    socket.setEncoding("utf8").on("data", (text: string) => {
      this.#unread += text;
      if (this.#unread.length > this.#unreadMax) socket.destroy();
      this.#wake();
    });
  }

  get isOpen(): boolean {
    return this.#socket.writable;
  }

  /** The other side has proved who it is. */
  trust(): void {
    this.#unreadMax = TRUSTED_LENGTH_MAX;
  }

  send(message: Message): void {
    if (this.isOpen) this.#socket.write(`${JSON.stringify(message)}\n`);
  }

  /**
   * The next message, which must have one of these types. Rejects with the other side's refusal, and with
   * `unreachable` if the connection ends or stays silent for `timeoutMs`.
   */
  async expect<Type extends Message["type"]>(
    types: readonly Type[],
    timeoutMs: number,
  ): Promise<Extract<Message, { type: Type }>> {
    const timer = setTimeout(() => this.#socket.destroy(), timeoutMs);
    const message = parse(await this.#line().finally(() => clearTimeout(timer)));
    if (message?.type === "refusal" && this.#unreadMax === TRUSTED_LENGTH_MAX) throw refused(message.text);
    if (types.some((type) => type === message?.type)) return message as Extract<Message, { type: Type }>;
    throw refused("an unexpected message arrived; install the same version of Leasehold on both machines");
  }

  /** Sends what is pending, and then closes. */
  close(refusal?: string): void {
    if (refusal !== undefined) this.send({ type: "refusal", text: refusal });
    this.#socket.destroySoon();
  }

  async #line(): Promise<string> {
    while (!this.#unread.includes("\n")) {
      if (this.#socket.destroyed)
        throw new LeaseholdError("unreachable", `the connection to ${this.remote} has ended`);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    const line = this.#unread.slice(0, this.#unread.indexOf("\n"));
    this.#unread = this.#unread.slice(line.length + 1);
    return line;
  }
}

/** The parser's own error would quote the line, which may hold a key. */
function parse(line: string): Message | null {
  try {
    return JSON.parse(line) as Message | null;
  } catch {
    return null;
  }
}
