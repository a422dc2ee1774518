/** Runs one test file or one tool in a process of its own. */
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "./files.ts";
import { END, type Verdict } from "./reporter.ts";

export interface Job {
  readonly name: string;
  /** The arguments of Node.js. */
  readonly argv: readonly string[];
  /** A test file reports each of its tests. A tool counts as one test, judged by its exit status. */
  readonly type: "file" | "tool";
  /** From 0 to 19: how much it gives way to other processes. */
  readonly nice: number;
}

export interface Outcome {
  readonly name: string;
  readonly passed: number;
  /** The names of the tests that failed. */
  readonly failed: readonly string[];
  /** By those names. A service that shows only the end of a log must still show why. */
  readonly reasons?: ReadonlyMap<string, string | undefined>;
  readonly seconds: number;
  readonly output: string;
}

/** A job that hangs has failed. The limit is long enough for a heavily loaded machine. */
const HANGS_MS = 1_800_000;

const reporters = (verdictFile: string): string[] => [
  "--test-reporter=spec",
  "--test-reporter-destination=stdout",
  `--test-reporter=${new URL("./reporter.js", import.meta.url)}`,
  `--test-reporter-destination=${verdictFile}`,
];

/** With these, a test file would report to a parent's test runner, or programs would print in other ways. */
const OF_THE_CALLER = /^(NODE_TEST_CONTEXT|NODE_DEBUG|FORCE_COLOR|CLICOLOR_FORCE|GRPC_(TRACE|VERBOSITY))$/;

/** Each Node.js would read all those certificates, at five times the cost of its start. Only npm needs them. */
function environment(): NodeJS.ProcessEnv {
  const { NODE_EXTRA_CA_CERTS: certificates, ...rest } = process.env;
  const kept = Object.entries(rest).filter(([name]) => !OF_THE_CALLER.test(name));
  return { ...(certificates && { npm_config_cafile: certificates }), ...Object.fromEntries(kept) };
}

const running = new Set<ChildProcess>();

/** Passes a signal on to every job that runs, so that its labs close. */
export function signalJobs(signal: NodeJS.Signals): void {
  for (const child of running) child.kill(signal);
}

export async function runJob(job: Job, limitMs = HANGS_MS): Promise<Outcome> {
  const began = performance.now();
  const folder = mkdtempSync(join(tmpdir(), "job-"));
  const [outputFile, verdictFile] = [join(folder, "output"), join(folder, "verdicts")];
  writeFileSync(verdictFile, "");
  const node = [process.execPath, ...(job.type === "file" ? reporters(verdictFile) : []), ...job.argv];
  const trouble = await execute(["nice", "-n", `${job.nice}`, ...node], outputFile, limitMs);
  const output = readFileSync(outputFile, "utf8");
  // A killed process may have written half of its last line.
  const lines = readFileSync(verdictFile, "utf8").split("\n").slice(0, -1);
  rmSync(folder, { recursive: true });
  const verdicts = lines.filter((line) => line !== END).map((line) => JSON.parse(line) as Verdict);
  if (job.type === "tool" && trouble === null) verdicts.push({ name: job.name, passed: true });
  const failed = verdicts.filter(({ passed }) => !passed).map(({ name }) => name);
  const passed = verdicts.length - failed.length;
  if (failed.length === 0 && trouble !== null) failed.push(trouble);
  else if (verdicts.length === 0) failed.push("it ran no test");
  else if (job.type === "file" && lines.at(-1) !== END) failed.push("it exited before its tests had ended");
  const reasons = new Map(verdicts.map(({ name, reason }) => [name, reason]));
  return { name: job.name, passed, failed, reasons, seconds: (performance.now() - began) / 1000, output };
}

/**
 * Resolves with null if the program ends with 0, and otherwise with what happened. The output goes to a file,
 * because a pipe would stay open as long as any orphan of the program lives.
 */
function execute(command: readonly string[], outputFile: string, limitMs: number): Promise<string | null> {
  const output = openSync(outputFile, "a");
  // Tests check the modes of files.
  process.umask(0o022);
  const child = spawn(command[0]!, command.slice(1), {
    cwd: ROOT,
    env: environment(),
    stdio: ["ignore", output, output],
    timeout: limitMs,
    killSignal: "SIGKILL",
  });
  closeSync(output);
  running.add(child);
  return new Promise((resolve) => {
    child.on("error", (error) => resolve(`it did not start: ${error.message}`));
    child.on("exit", (status, signal) => {
      running.delete(child);
      if (child.killed && signal === "SIGKILL") resolve(`it did not end within ${limitMs / 1000} s`);
      else resolve(status === 0 ? null : `it ended with ${signal ?? `status ${status}`}`);
    });
  });
}

/** Works on the items in their order, `width` at a time. */
export async function inTurns<T>(
  items: readonly T[],
  width: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const waiting = items.values();
  const worker = async (): Promise<void> => {
    for (const item of waiting) await work(item);
  };
  await Promise.all(Array.from({ length: width }, worker));
}
