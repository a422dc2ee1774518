/** Queues log lines until the end of a turn, so that no address change waits for a file. */

/** A takeover of a thousand groups logs five thousand lines, which must not compete with it. */
const LINES_AT_ONCE = 40;
const PAUSE_MS = 20;
/** Bounds the memory and the delay of the queue. */
const WAITING_MAX = 10_000;

export class Lines {
  private readonly waiting: (() => void)[] = [];
  private later: NodeJS.Timeout | null = null;

  add(line: () => void): void {
    this.waiting.push(line);
  }

  /** Writes one batch, and schedules the rest for later turns. */
  write(): void {
    if (this.waiting.length === 0) return;
    const count = Math.max(this.later === null ? LINES_AT_ONCE : 0, this.waiting.length - WAITING_MAX);
    for (const line of this.waiting.splice(0, count)) line();
    if (this.waiting.length === 0) return;
    this.later ??= setTimeout(() => {
      this.later = null;
      this.write();
    }, PAUSE_MS);
  }

  writeAll(): void {
    for (const line of this.waiting.splice(0)) line();
  }
}
