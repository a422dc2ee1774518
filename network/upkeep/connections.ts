/**
 * Closes the TCP connections of addresses that have left. They can neither send nor receive, so their
 * processes would wait for a quarter of an hour, or for ever.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { messageOf } from "../../errors.ts";
import { tolerating } from "../kernel/routefields.ts";
import { abortConnection, listConnections, openSocketTable } from "../kernel/sockdiag.ts";

/** An address may return after a short pause of the daemon. Its connections then go on. */
const GRACE_MS = 2000;

/** Yields the number of closed connections after each part of the kernel's list. Throws KernelError. */
export function* closeConnections(isLost: (ip: string) => boolean): Generator<number> {
  const [listing, closing] = [openSocketTable(), openSocketTable()];
  try {
    for (const some of listConnections(listing)) {
      const lost = some.filter(({ local }) => isLost(local));
      yield lost.filter((each) => tolerating(["ENOENT", "ESTALE"], () => abortConnection(closing, each)))
        .length;
    }
  } finally {
    listing.close();
    closing.close();
  }
}

export class LostAddresses {
  readonly #note: (level: "info" | "warn", text: string) => void;
  /** When each address was removed. */
  readonly #lost = new Map<string, number>();
  #timer: NodeJS.Timeout | null = null;
  #warned = false;

  constructor(note: (level: "info" | "warn", text: string) => void) {
    this.#note = note;
  }

  lost(ip: string): void {
    this.#lost.set(ip, performance.now());
    this.#sweepLater();
  }

  returned(ip: string): void {
    this.#lost.delete(ip);
  }

  /** Closes the connections at once. */
  close(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    if (this.#lost.size > 0) Array.from(this.#sweep(Number.POSITIVE_INFINITY));
  }

  #sweepLater(): void {
    this.#timer ??= setTimeout(async () => {
      // Addresses that left a little later share this listing.
      for (const _ of this.#sweep(performance.now() - GRACE_MS / 2)) await nextTurn();
      this.#timer = null;
      if (this.#lost.size > 0) this.#sweepLater();
    }, GRACE_MS).unref();
  }

  *#sweep(lostBefore: number): Generator<void> {
    const isDue = (ip: string): boolean => (this.#lost.get(ip) ?? lostBefore) < lostBefore;
    let closed = 0;
    try {
      for (const count of closeConnections(isDue)) {
        closed += count;
        yield;
      }
    } catch (error) {
      const text = "connections of a lost address stay open; closing them needs CONFIG_INET_DIAG_DESTROY";
      if (!this.#warned) this.#note("warn", `${text}: ${messageOf(error)}`);
      this.#warned = true;
    }
    for (const ip of this.#lost.keys()) if (isDue(ip)) this.#lost.delete(ip);
    if (closed > 0) this.#note("info", `closed the TCP connections of addresses that have left: ${closed}`);
  }
}
