/**
 * The audit file keeps the decisions that this node has applied, one JSON object a line, beyond the log's
 * compaction. No decision depends on it. It is flushed before a snapshot replaces log entries.
 */
import { appendFile, open, rename, stat } from "node:fs/promises";
import type { LedgerEvent } from "../../consensus/ledger/types.ts";

export interface AuditLine {
  readonly index: number;
  readonly term: number;
  /** The proposer's wall clock. */
  readonly at: number;
  readonly text: string;
  /** Null if the decision came with a snapshot. */
  readonly event: LedgerEvent | null;
}

/** At `bytes` the file is rotated to `FILE.1`, `FILE.2` and so on. `kept` rotated files remain. */
export interface AuditBounds {
  readonly bytes: number;
  readonly kept: number;
}
const BOUNDS: AuditBounds = { bytes: 32 * 1024 * 1024, kept: 4 };
/** The most lines buffered in memory. Their entries stay in the Raft log until they are written. */
const LINES_MAX = 2000;

/** How much of the file's end is searched for the last complete line. */
const TAIL_BYTES = 256 * 1024;

/** Continues or begins the file. `failed` is called when a write fails and lines are lost. */
export async function openAudit(
  path: string,
  failed: (error: unknown) => void,
  bounds: AuditBounds = BOUNDS,
): Promise<Audit> {
  const last = Math.max(await lastIndex(path), await lastIndex(`${path}.1`));
  return new Audit(path, last, failed, bounds);
}

/** The index in the last complete line, or 0. */
async function lastIndex(path: string): Promise<number> {
  const file = await open(path, "r").catch(() => null);
  if (file === null) return 0;
  try {
    const { size } = await file.stat();
    const from = Math.max(0, size - TAIL_BYTES);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(size - from), 0, size - from, from);
    const lines = buffer.subarray(0, bytesRead).toString("utf8").split("\n");
    for (const line of lines.reverse()) {
      try {
        const { index } = JSON.parse(line) as { index?: unknown };
        if (Number.isSafeInteger(index)) return index as number;
      } catch {
        // A crash or the start of the read has cut this line.
      }
    }
    return 0;
  } finally {
    await file.close();
  }
}

/** Leaves out frequent events: refusals, reports of nodes, and application leases. */
const worthKeeping = (event: LedgerEvent): boolean =>
  !FREQUENT.has(event.type) && !(event.type === "mounts" && event.repeated);
const FREQUENT = new Set<LedgerEvent["type"]>(["refused", "reported", "acquired", "yielded", "cards"]);

export class Audit {
  readonly #path: string;
  readonly #failed: (error: unknown) => void;
  #waiting: string[] = [];
  /** The last index in the file. Entries replayed at a start are not written again. */
  #last: number;
  readonly #lastAtStart: number;
  #newest: number;
  #writing: Promise<void> = Promise.resolve();
  readonly #bounds: AuditBounds;

  constructor(path: string, last: number, failed: (error: unknown) => void, bounds: AuditBounds) {
    this.#path = path;
    this.#bounds = bounds;
    this.#last = last;
    this.#lastAtStart = last;
    this.#newest = last;
    this.#failed = failed;
  }

  /** Buffers one decision. */
  note(line: AuditLine): void {
    // A flush may fall between two decisions of one entry.
    const isKnown = line.index <= (line.event === null ? this.#last : this.#lastAtStart);
    if (isKnown || (line.event !== null && !worthKeeping(line.event))) return;
    this.#newest = line.index;
    this.#waiting.push(
      `${JSON.stringify(line, (_key, value) => (typeof value === "bigint" ? `${value}` : value))}\n`,
    );
    // A forced recovery must be on disk before the next failure.
    if (this.#waiting.length >= LINES_MAX || line.event?.type === "recovered") void this.flush();
  }

  /** Resolves when all buffered lines are on disk, or their loss was reported to `failed`. */
  flush(): Promise<void> {
    this.#writing = this.#writing.then(() => this.#write()).catch(this.#failed);
    return this.#writing;
  }

  async #write(): Promise<void> {
    if (this.#waiting.length === 0) return;
    const lines = this.#waiting.join("");
    this.#waiting = [];
    this.#last = this.#newest;
    await appendFile(this.#path, lines, { mode: 0o600 });
    const file = await open(this.#path, "r+");
    try {
      await file.sync();
    } finally {
      await file.close();
    }
    if ((await stat(this.#path)).size >= this.#bounds.bytes) await this.#rotate();
  }

  async #rotate(): Promise<void> {
    for (let i = this.#bounds.kept - 1; i >= 1; i--) {
      await rename(`${this.#path}.${i}`, `${this.#path}.${i + 1}`).catch(() => {});
    }
    await rename(this.#path, `${this.#path}.1`);
  }
}
