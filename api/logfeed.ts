/** Fetches the log from the engine once for each change, however many clients ask for parts of it. */
import { Cached } from "./cached.ts";
import type { LogReply } from "./messages.ts";
import { CLUSTER } from "./methods.ts";
import type { ClusterView, Remote } from "./port.ts";

export class LogFeed {
  readonly #log: Cached<LogReply>;
  #last: { readonly log: LogReply; readonly count: number; readonly bytes: Buffer } | null = null;

  constructor(view: Remote<ClusterView>) {
    this.#log = new Cached(view, async () => view.log(0), Number.POSITIVE_INFINITY);
  }

  /** Encodes the newest `count` decisions, or all for 0. */
  async newest(count: number): Promise<Buffer> {
    const log = await this.#log.get();
    if (this.#last?.log !== log || this.#last.count !== count) {
      const bytes = CLUSTER.log.responseSerialize({ decisions: log.decisions.slice(-count) });
      this.#last = { log, count, bytes };
    }
    return this.#last.bytes;
  }

  close(): void {
    this.#log.forget();
  }
}
