/** Runs the main process of a command, and says how it ended. */
import type { ChildProcess } from "node:child_process";
import type { Millis } from "../../../consensus/core/types.ts";
import { endOf, identify, recordMain } from "../exec.ts";
import type { ServiceFiles } from "../files.ts";
import { closeQuietly, type Output } from "../output.ts";
import { type Start, startCommand } from "../start-command.ts";

const IN_BACKGROUND =
  "went into the background, where Leasehold cannot follow it: " +
  "have it stay in the foreground, as by nginx -g 'daemon off;'";
/** How long to wait for a command's last output after its exit. */
const READ_MS: Millis = 10;

export interface Launch extends Pick<Start, "command" | "environment" | "cgroup" | "tag"> {
  readonly files: ServiceFiles;
  readonly output: Output;
  /** Whether the guard's deadline has passed. */
  isDue(): boolean;
  hasProcesses(): boolean;
  explain(exit: string): string;
  onEnd(why: string, byGuard: boolean): void;
}

export async function launchCommand({
  files,
  output,
  isDue,
  hasProcesses,
  explain,
  onEnd,
  ...start
}: Launch): Promise<ChildProcess> {
  const writer = output.openWriter();
  try {
    const child = await startCommand({ ...start, permit: files.permit, output: writer });
    const ended = (code: number | null, signal: NodeJS.Signals | null): void => {
      if (signal === "SIGKILL" && isDue()) onEnd("its guard killed it at the deadline", true);
      else if (code === 0 && hasProcesses()) onEnd(IN_BACKGROUND, false);
      // After a stall, timers run before the pipes are read.
      else setTimeout(() => setImmediate(() => onEnd(explain(endOf(code, signal)), false)), READ_MS);
    };
    if (child.exitCode !== null || child.signalCode !== null) ended(child.exitCode, child.signalCode);
    else child.once("exit", ended);
    const main = identify(child.pid!);
    if (main !== null) recordMain(files.main, main);
    return child;
  } finally {
    closeQuietly(writer);
  }
}
