/**
 * Records in a file which addresses Leasehold has added. A restarted daemon uses it to clean up after a crash
 * without touching the addresses of other programs (R15).
 */
import { closeSync, openSync, readFileSync, renameSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { textOf } from "../../services/agents/storage/kernelfiles.ts";

export interface OwnAddresses {
  /** Call before adding the address. A crash in between leaves only a harmless extra record. May throw. */
  adding(...ips: string[]): void;
  removed(...ips: string[]): void;
  has(ip: string): boolean;
  /** Includes the addresses that were withdrawn when a daemon exited. */
  all?(): Iterable<string>;
}

/** Ignores a record with another `bootId`, because addresses do not survive a reboot. */
export function openOwnAddresses(file: string, bootId: string): OwnAddresses {
  const ours = new Set(readRecord(file, bootId));
  let lines = 0;
  const begin = (): number => {
    writeFileSync(`${file}.new`, [bootId, ...ours, ""].join("\n"), { mode: 0o600 });
    renameSync(`${file}.new`, file);
    lines = ours.size;
    return openSync(file, "a");
  };
  /** Null after a failure. The file may then lack a change or end in half a line, so it is written anew. */
  let record: number | null = begin();
  // Append a line for each change. Rewriting a thousand addresses each time would stall the loop.
  const write = (changes: readonly string[]): void => {
    if (changes.length === 0) return;
    lines += changes.length;
    if (record !== null) {
      if (lines < LINES_MAX + 2 * ours.size && append(record, changes)) return;
      closeSync(record);
      record = null;
    }
    record = begin();
  };
  return {
    adding(...ips) {
      const news = ips.filter((ip) => !ours.has(ip));
      for (const ip of news) ours.add(ip);
      try {
        write(news);
      } catch (error) {
        // The next try must not take them for recorded (M5).
        for (const ip of news) ours.delete(ip);
        throw error;
      }
    },
    removed: (...ips) => write(ips.filter((ip) => ours.delete(ip)).map((ip) => `${GONE}${ip}`)),
    has: (ip) => ours.has(ip),
    all: () => ours,
  };
}

/** Returns whether all lines were written. A full disk may take a part without an error. */
function append(record: number, lines: readonly string[]): boolean {
  const text = `${lines.join("\n")}\n`;
  try {
    return writeSync(record, text) === text.length;
  } catch {
    return false; // writing the file anew reports the cause
  }
}

/** The file is compacted after this many extra lines: a group may come and go for years in one boot. */
export const LINES_MAX = 4096;
/** The prefix of a line that records a removal. */
const GONE = "-";

/** Where the record lies in the runtime folder. */
export const recordIn = (runtime: string): string => join(runtime, "addresses");

/** Every release begins the record at its start. Ask before this daemon has opened it. */
export const hasDaemonRun = (runtime: string, bootId: string): boolean =>
  textOf(recordIn(runtime)).split("\n")[0] === bootId;

/** The addresses that were put on an interface in this boot, and not taken away since. Never throws. */
export function readRecord(file: string, bootId: string): string[] {
  try {
    // Half a line may read as another address, even a stationary one.
    const [boot, ...ips] = readFileSync(file, "utf8").split("\n").slice(0, -1);
    if (boot !== bootId) return [];
    const ours = new Set<string>();
    for (const line of ips) {
      if (line.startsWith(GONE)) ours.delete(line.slice(GONE.length));
      else if (line !== "") ours.add(line);
    }
    return [...ours];
  } catch {
    return []; // none yet
  }
}
