/**
 * Fetches and encodes the status once for all clients. A slow watcher skips to the newest status. A watcher
 * that stops reading is dropped.
 */
import { LeaseholdError } from "../errors.ts";
import { Cached } from "./cached.ts";
import type { Outflow } from "./calls.ts";
import { CLUSTER } from "./methods.ts";
import type { ClusterView, Remote } from "./port.ts";

/** Changes within one period are sent as one status. */
const PERIOD_MS = 100;
/** How long a status is reused if nothing changes. */
const FRESH_MS = 20;

const atOnce = (job: () => void): boolean => {
  job();
  return true;
};

interface Watcher {
  readonly out: Outflow<Buffer>;
  /** When the watcher fell behind. Null if it has read everything. */
  behindSince: number | null;
}

export class StatusFeed {
  readonly #view: Remote<ClusterView>;
  readonly #unreadMs: number;
  readonly #run: (job: () => void) => boolean;
  readonly #watchers = new Set<Watcher>();
  readonly #status: Cached<{ readonly bytes: Buffer; readonly groups: readonly string[] }>;
  readonly #inquiry: Cached<void>;
  #timer: NodeJS.Timeout | null = null;
  #stop = (): void => {};

  /**
   * `unreadMs` is how long a watcher may stop reading. `run` queues a job, or returns false if the queue is
   * full. Each send is a job, because a change may go to hundreds of watchers.
   */
  constructor(view: Remote<ClusterView>, unreadMs = 10_000, run = atOnce) {
    this.#view = view;
    this.#unreadMs = unreadMs;
    this.#run = run;
    const fetch = async () => {
      const status = await view.status();
      return {
        bytes: CLUSTER.status.responseSerialize(status),
        groups: status.groups.map(({ name }) => name),
      };
    };
    this.#status = new Cached(view, fetch, FRESH_MS);
    this.#inquiry = new Cached(view, async () => view.inquire?.(), FRESH_MS);
  }

  /** The encoded status, after the peers were asked for their parts. */
  async inquire(): Promise<Buffer> {
    await this.#inquiry.get();
    return (await this.#status.get()).bytes;
  }

  async groups(): Promise<readonly string[]> {
    return (await this.#status.get()).groups;
  }

  /** Sends a status at once and after changes. Returns a function that unsubscribes. */
  join(out: Outflow<Buffer>): () => void {
    const watcher: Watcher = { out, behindSince: null };
    if (this.#watchers.size === 0) this.#stop = this.#view.onChange(() => this.#scheduleBroadcast());
    this.#watchers.add(watcher);
    this.#send(watcher);
    return () => {
      if (this.#watchers.delete(watcher) && this.#watchers.size === 0) this.#stop();
    };
  }

  close(): void {
    this.#stop();
    this.#status.forget();
    this.#inquiry.forget();
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
  }

  #scheduleBroadcast(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = null;
      for (const watcher of [...this.#watchers]) {
        const taken = this.#run(() => {
          if (this.#watchers.has(watcher)) this.#send(watcher);
        });
        if (taken) continue;
        this.#scheduleBroadcast();
        return;
      }
    }, PERIOD_MS);
  }

  /** Sends the newest status, or retries later if the watcher has not read the previous one. */
  #send(watcher: Watcher): void {
    if (watcher.out.unread === 0) {
      watcher.behindSince = null;
      this.#status.get().then(({ bytes }) => watcher.out.send(bytes), watcher.out.fail);
      return;
    }
    const at = performance.now();
    watcher.behindSince ??= at;
    if (at - watcher.behindSince < this.#unreadMs) {
      this.#scheduleBroadcast();
      return;
    }
    const text = `nothing was read for ${this.#unreadMs} ms, so the watch was dropped; call again and keep reading`;
    watcher.out.fail(new LeaseholdError("busy", text));
  }
}
