/** The engine's side of the API thread. A thread that ends is started again, which only clients notice. */
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import type { Remote } from "../../api/port.ts";
import { Bridge } from "../../api/thread/bridge.ts";
import { version } from "../../configuration/version.ts";
import { LeaseholdError, messageOf } from "../../errors.ts";
import type { ApiObjects, ApiSettings, EngineObjects } from "./port.ts";

const HEAP_MB = 256;
/** Events that the thread has not taken. More would fill the engine's heap. */
const BACKLOG_MAX = 50_000;
const PAUSE_MIN_MS = 100;
const PAUSE_MAX_MS = 10_000;
/** How long the thread has to tell its clients that the daemon ends. */
const CLOSE_MS = 1_000;

interface Running {
  readonly worker: Worker;
  readonly bridge: Bridge<ApiObjects>;
  /** Ends the thread for a reason that the log will show. */
  readonly end: (why: string) => void;
}

interface Service {
  readonly objects: EngineObjects;
  readonly settings: () => ApiSettings;
}

export class ApiThread {
  readonly #entry: URL;
  #running: Running;
  /** Null until the API has opened, and after it has closed. */
  #service: Service | null = null;
  #pause = PAUSE_MIN_MS;

  /** Starts to load the thread's code. Nothing listens before `open`. */
  constructor(entry = new URL("./main.js", import.meta.url)) {
    this.#entry = entry;
    this.#running = this.#start();
  }

  /** The thread's methods. They reject with `unavailable` while it is down. */
  get calls(): Remote<ApiObjects["api"]> {
    return this.#running.bridge.remote("api");
  }

  /** `settings` is read at each start of the thread. Throws `unavailable` when a socket is taken. */
  async open(objects: EngineObjects, settings: () => ApiSettings): Promise<void> {
    await this.#serve({ objects, settings });
    this.#service = { objects, settings };
  }

  /** The sockets are free afterwards, even if the thread hangs. */
  async close(): Promise<void> {
    this.#service = null;
    const closed = Promise.allSettled([this.calls.close()]);
    await Promise.race([closed, sleep(CLOSE_MS, null, { ref: false })]);
    await this.#running.worker.terminate();
  }

  async #serve({ objects, settings }: Service): Promise<void> {
    this.#running.bridge.offer(objects);
    await this.calls.open(settings());
  }

  #start(): Running {
    const worker = new Worker(this.#entry, {
      workerData: version(),
      resourceLimits: { maxOldGenerationSizeMb: HEAP_MB },
    });
    const startedAt = performance.now();
    let reason: string | null = null;
    const end = (why: string): void => {
      if (reason === null) void worker.terminate();
      reason ??= why;
    };
    const bridge = new Bridge<ApiObjects>(worker, (items) => {
      if (items > BACKLOG_MAX) end("it no longer took the engine's events");
    });
    worker.on("error", (error: unknown) => end((error instanceof Error && error.stack) || String(error)));
    worker.once("exit", (code) => {
      const why = reason ?? `exit code ${code}`;
      bridge.close(new LeaseholdError("unavailable", `the API thread has ended: ${why}`));
      if (performance.now() - startedAt > PAUSE_MAX_MS) this.#pause = PAUSE_MIN_MS;
      this.#startAgain(why);
    });
    return { worker, bridge, end };
  }

  #startAgain(why: string): void {
    if (this.#service === null) return;
    this.#service.objects.daemon.note(
      `the API thread has ended and starts again in ${this.#pause} ms; the groups are not affected: ${why}`,
    );
    setTimeout(() => {
      if (this.#service === null) return;
      try {
        this.#running = this.#start();
      } catch (error) {
        this.#startAgain(messageOf(error));
        return;
      }
      const { end } = this.#running;
      this.#serve(this.#service).catch((error: unknown) => end(messageOf(error)));
    }, this.#pause);
    this.#pause = Math.min(2 * this.#pause, PAUSE_MAX_MS);
  }
}
