/** Turns a watch with a listener into an async iterator. */
import { LeaseholdError } from "../errors.ts";

export interface WatchOptions {
  /** Ends the loop without an error. */
  readonly signal?: AbortSignal;
}

/** Well above the number of leases that a cluster may have. */
const UNREAD_MAX = 65_536;

/**
 * The watch begins with the first `next`, and ends when the loop is left. With `keep` "newest", a slow reader
 * skips values. With "all", it gets `busy` when it is too far behind.
 */
export function iterate<Value>(
  watch: (listener: (value: Value) => void, signal: AbortSignal) => Promise<void>,
  options: WatchOptions | AbortSignal | undefined,
  keep: "all" | "newest",
): AsyncIterableIterator<Value> {
  const signal = options instanceof AbortSignal ? options : options?.signal;
  const left = new AbortController();
  const leave = (): void => left.abort();
  const unread: Value[] = [];
  let wake = (): void => {};
  let ended = false;
  const take = (value: Value): void => {
    if (keep === "newest") unread.length = 0;
    if (unread.length >= UNREAD_MAX)
      throw new LeaseholdError("busy", `${UNREAD_MAX} changes wait to be read; read faster and watch again`);
    unread.push(value);
    wake();
  };
  const end = (): void => {
    ended = true;
    wake();
  };
  async function* read(): AsyncGenerator<Value, undefined> {
    if (signal?.aborted) return;
    signal?.addEventListener("abort", leave);
    const watching = watch(take, left.signal);
    watching.then(end, end);
    try {
      while (!left.signal.aborted) {
        if (unread.length > 0) yield unread.shift()!;
        else if (ended) return void (await watching);
        else await new Promise<void>((resolve) => (wake = resolve));
      }
    } finally {
      signal?.removeEventListener("abort", leave);
      leave();
    }
  }
  const values = read();
  const iterator: AsyncIterableIterator<Value> = {
    [Symbol.asyncIterator]: () => iterator,
    next: () => values.next(),
    // A generator's own `return` would wait for a pending `next`, and so for the next change.
    return: () => {
      leave();
      return values.return(undefined);
    },
  };
  return iterator;
}
