/**
 * Reads a service's output through a named pipe. The pipe outlives the daemon, so a restart does not kill the
 * service with SIGPIPE. If the pipe fills up meanwhile, the service blocks until the next daemon reads.
 */
import { execFile } from "node:child_process";
import { closeSync, constants, lstatSync, openSync, rmSync } from "node:fs";
import { Socket } from "node:net";
import { promisify } from "node:util";
import { LeaseholdError } from "../../errors.ts";
import { plain } from "./checks/answers.ts";
import { filesOf } from "./files.ts";
import { ownTurn } from "./spawnqueue.ts";

const run = promisify(execFile);
const LONGEST_LINE = 4096;
const LINES_PER_SECOND = 200;

export interface Output {
  /** A descriptor for a child's stdout and stderr; close it after the spawn. */
  openWriter(): number;
  close(): void;
}

const EXIT_REASON = "ocf-exit-reason:";
const POINTS_TO_HELP = /^(See|Run|Try) .* --help/;

/** Keeps the last line that says something, unless a resource agent has marked an earlier one as its reason. */
export function lastWords(before: string, line: string): string {
  const isLess =
    line.trim() === "" ||
    (before !== "" && POINTS_TO_HELP.test(line)) ||
    (before.startsWith(EXIT_REASON) && !line.startsWith(EXIT_REASON));
  return isLess ? before : line;
}

export function withReason(exit: string, words: string): string {
  const line = plain(words.replace(EXIT_REASON, ""));
  return line === "" ? exit : `${exit}: ${line}`;
}

/** The output pipes of all services, by service name. */
export class ServiceOutputs {
  readonly #runtimeDirectory: string;
  readonly #onLine: (service: string, line: string) => void;
  readonly #outputs = new Map<string, Promise<Output>>();
  /** Each service's last line of output since its start. */
  readonly #lastLines = new Map<string, string>();

  constructor(runtimeDirectory: string, onLine: (service: string, line: string) => void) {
    this.#runtimeDirectory = runtimeDirectory;
    this.#onLine = onLine;
  }

  /** The pipe stays open across restarts of the service. */
  open(name: string): Promise<Output> {
    let output = this.#outputs.get(name);
    if (output === undefined) {
      output = openOutput(filesOf(this.#runtimeDirectory, name).output, (line) => {
        this.#lastLines.set(name, lastWords(this.#lastLines.get(name) ?? "", line));
        this.#onLine(name, line);
      });
      this.#outputs.set(name, output);
      output.catch(() => this.#outputs.delete(name));
    }
    return output;
  }

  forgetLastLine(name: string): void {
    this.#lastLines.delete(name);
  }

  /** Appends the service's last line of output, which usually gives the reason for its exit. */
  explainExit(name: string, exit: string): string {
    return withReason(exit, this.#lastLines.get(name) ?? "");
  }

  close(): void {
    for (const output of this.#outputs.values()) output.then((open) => open.close()).catch(() => {});
    this.#outputs.clear();
  }
}

/** Opens the named pipe at `path`, made when missing, and hands each line to `onLine`. */
async function openOutput(path: string, onLine: (line: string) => void): Promise<Output> {
  await makePipe(path);
  // Read and write: without a writer of our own, the end of the last one would end the stream.
  const fd = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  const socket = new Socket({ fd, readable: true, writable: false });
  const feed = lineReader(onLine);
  socket.setEncoding("utf8");
  socket.on("data", (text: string) => feed(text, performance.now()));
  socket.on("error", () => socket.destroy());
  socket.unref();
  return {
    openWriter: () => openSync(path, constants.O_RDWR),
    close: () => {
      socket.destroy();
    },
  };
}

async function makePipe(path: string): Promise<void> {
  const state = lstatSync(path, { throwIfNoEntry: false });
  if (state?.isFIFO() === true) return;
  if (state !== undefined) rmSync(path);
  await ownTurn();
  try {
    await run("mkfifo", ["-m", "600", path]);
  } catch (cause) {
    throw new LeaseholdError("service", `cannot make the pipe ${path} for a service's output`, { cause });
  }
}

/**
 * Splits text into log lines. It truncates long lines, limits the lines per second and counts those it drops.
 * `now` is any monotonic clock, in milliseconds.
 */
export function lineReader(onLine: (line: string) => void): (text: string, now: number) => void {
  let rest = "";
  let cutting = false;
  let second = Number.NEGATIVE_INFINITY;
  let count = 0;
  let dropped = 0;
  const emit = (line: string, now: number): void => {
    if (now - second >= 1000) {
      if (dropped > 0) onLine(`(${dropped} more lines left out)`);
      second = now;
      count = 0;
      dropped = 0;
    }
    count += 1;
    if (count > LINES_PER_SECOND) dropped += 1;
    else onLine(line);
  };
  return (text, now) => {
    const pieces = text.split("\n");
    for (const [i, piece] of pieces.entries()) {
      const whole = i < pieces.length - 1;
      if (!cutting) rest += piece;
      if (rest.length > LONGEST_LINE) {
        emit(`${rest.slice(0, LONGEST_LINE)} (line cut)`, now);
        rest = "";
        cutting = true; // skip to the end of this line
      }
      if (!whole) continue;
      if (!cutting) emit(rest.endsWith("\r") ? rest.slice(0, -1) : rest, now);
      rest = "";
      cutting = false;
    }
  };
}

/** Closes a descriptor that may be closed already. */
export function closeQuietly(fd: number): void {
  try {
    closeSync(fd);
  } catch {
    // Closed already.
  }
}
