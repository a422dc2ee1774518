/** Runs the programs of one operation, and kills them with their children when its time is up. */
import { once } from "node:events";
import { closeSync, fstatSync, readSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { openMemoryFile } from "../../../network/kernel/syscalls.ts";
import { createCgroup, emptyCgroup, killAll, processesIn, removeCgroup } from "../cgroup.ts";
import { endOf } from "../exec.ts";
import { filesOf } from "../files.ts";
import { lastWords, type ServiceOutputs, withReason } from "../output.ts";
import { ownTurn } from "../spawnqueue.ts";
import { type Start, startCommand } from "../start-command.ts";
import { scopesOf, tagOf } from "../tags.ts";
import type { Ran, StartOperation } from "./agent.ts";
import { agentPath } from "./path.ts";

export interface OperationDeps {
  /** The cgroup above those of the services. */
  readonly home: string;
  readonly runtimeDirectory: string;
  readonly outputs: ServiceOutputs;
  readonly onTrouble: (name: string, text: string) => void;
}

export interface OperationRequest {
  readonly name: string;
  readonly action: "start" | "monitor" | "probe" | "stop" | "announcement";
  readonly timeout: Millis;
  readonly marks: Readonly<Record<string, string>>;
  readonly cancel?: AbortSignal;
}

const KILL_MS: Millis = 1000;
/** How long the last output of a failed program may take through the pipe. */
const READ_MS: Millis = 10;
const OUTPUT_MAX = 1 << 20;

export async function operate<T>(
  deps: OperationDeps,
  { name, action, timeout, marks, cancel }: OperationRequest,
  work: (operation: StartOperation) => Promise<T>,
): Promise<T> {
  const files = filesOf(deps.runtimeDirectory, name);
  const guarded = join(deps.home, name);
  // A stop must work after the deadline, so it runs where the service guard does not kill.
  const free = operationsCgroup(deps, name);
  // An earlier operation, also one of an earlier daemon, must be gone before the next begins.
  await emptyCgroup(free, KILL_MS);
  if (cancel?.aborted) throw new Error(`its ${action} was cancelled`);
  createCgroup(free);
  const PATH = agentPath(deps.runtimeDirectory);
  const over = new AbortController();
  const timer = setTimeout(() => over.abort(`did not end within ${timeout} ms and was killed`), timeout);
  const cancelled = (): void => over.abort("was cancelled");
  cancel?.addEventListener("abort", cancelled);
  try {
    return await work({
      name,
      cgroup: guarded,
      runtimeDirectory: deps.runtimeDirectory,
      timeout,
      recurs: action === "monitor",
      warn: (text) => deps.onTrouble(name, text),
      run: (command, own) =>
        captured(
          { command, environment: { PATH, ...own, ...marks }, cgroup: free, permit: free },
          over.signal,
        ),
      launch: async (command, own) => {
        const output = (await deps.outputs.open(name)).openWriter();
        deps.outputs.forgetLastLine(name);
        const start = {
          command,
          environment: { PATH, ...own, ...marks },
          cgroup: guarded,
          permit: files.permit,
          tag: tagOf(deps.runtimeDirectory, name),
          output,
        };
        const { status, summary } = await finished(start, over.signal).finally(() => closeSync(output));
        if (status !== 0) await wait(READ_MS);
        return { status, output: "", summary: deps.outputs.explainExit(name, summary) };
      },
    });
  } catch (error) {
    if (action === "start") killAll([guarded, ...scopesOf(deps.runtimeDirectory, name)]);
    throw over.signal.aborted ? new Error(`its ${action} ${over.signal.reason}`) : error;
  } finally {
    clearTimeout(timer);
    cancel?.removeEventListener("abort", cancelled);
    // If a process does not die, the next operation reports it.
    await emptyCgroup(free, KILL_MS).catch(() => {});
    removeCgroup(free);
  }
}

export const operationsCgroup = ({ home }: OperationDeps, name: string): string =>
  join(home, `@operation.${name}`);

/** Whether a program of an earlier operation has not died. */
export const hasLeftovers = (deps: OperationDeps, name: string): boolean =>
  processesIn(operationsCgroup(deps, name)).length > 0;

/** Does not wait for a program once the operation is over: one that waits for a dead disk cannot be killed. */
async function finished(start: Start, signal: AbortSignal): Promise<Omit<Ran, "output">> {
  await ownTurn();
  signal.throwIfAborted();
  const child = await startCommand(start);
  child.unref();
  if (child.exitCode === null && child.signalCode === null) await once(child, "exit", { signal });
  return { status: child.exitCode, summary: endOf(child.exitCode, child.signalCode) };
}

/**
 * Collects the output in memory. A pipe would not end while a forgotten child holds it, and a full folder would fail a
 * sound service's monitor.
 */
async function captured(start: Omit<Start, "output">, signal: AbortSignal): Promise<Ran> {
  const file = openMemoryFile("leasehold-operation");
  try {
    const { status, summary } = await finished({ ...start, output: file }, signal);
    const { size } = fstatSync(file);
    const tail = Buffer.alloc(Math.min(size, OUTPUT_MAX));
    readSync(file, tail, 0, tail.length, size - tail.length);
    const output = tail.toString();
    return { status, output, summary: withReason(summary, output.split("\n").reduce(lastWords, "")) };
  } finally {
    closeSync(file);
  }
}
