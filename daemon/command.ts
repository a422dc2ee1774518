/** The command `leaseholdd`: parses the options, then checks, recovers or starts the node. */

import { mkdirSync, writeFileSync } from "node:fs";
import { clearExitReason, writeExitReason } from "../configuration/exitreason.ts";
import { type NodeFile, type NodeSettings, readNode, readSettings } from "../configuration/node.ts";
import { noteVersion } from "../configuration/running.ts";
import { version } from "../configuration/version.ts";
import { LeaseholdError, messageOf } from "../errors.ts";
import { rankSession } from "../network/kernel/priority.ts";
import { setAside } from "../network/mac/setaside.ts";
import { ApiThread } from "./api/thread.ts";
import { renewIfDue } from "./keys/renewal.ts";
import { preloadMachineThread } from "./machine/thread/handle.ts";
import { pidFile, runningDaemon, runtimeFilesIn, withdraw } from "./machine/withdraw.ts";
import { openLog } from "./process/log.ts";
import { LogSink } from "./process/logsink.ts";
import { daemonProgram, type Options } from "./process/options.ts";
import { connectServiceManager } from "./process/servicemanager.ts";
import { listenToSignals } from "./process/signals.ts";
import {
  isNextProcess,
  leaveWithPrevious,
  previousSettings,
  reportFailedStart,
} from "./restart/nextprocess.ts";
import { noteOutcome } from "./restart/older-releases.ts";
import {
  checkFolders,
  checkInterfaces,
  checkPerl,
  checkRoom,
  closeInheritedFiles,
} from "./restart/preconditions.ts";
import { checkSettings } from "./restart/settings.ts";
import { takeOver } from "./restart/takeover.ts";
import { assemble } from "./start/assemble.ts";
import { forgetFailedStarts, managersFolder, noteFailedStart, standStill } from "./start/backoff.ts";
import { putFirst } from "./start/open.ts";
import { ownIdentity, type Preflight, preflight, rootProblem } from "./start/preflight.ts";

/** In a restart in place the previous process still serves, so its addresses are not leftovers. */
const takesOver = isNextProcess();
/** The service manager's folder. Null if a person or the previous process started this one: no backoff. */
const managerFolder = takesOver ? null : managersFolder(process.env);
let withdrawAddresses = (): void => {};
let noteFailedRestart = (_: string): void => {};
if (takesOver) leaveWithPrevious();

async function main(): Promise<void> {
  const options = daemonProgram().parse().opts<Options>();
  if (options.setAside) {
    const problems = setAside(readSettings(options.config).macTakeover ?? []);
    printFindings({ problems, warnings: [] });
    process.exitCode = problems.length === 0 ? 0 : 1;
    return;
  }
  const runtimeFiles = runtimeFilesIn(options.config);
  if (takesOver)
    noteFailedRestart = (text) => noteOutcome(runtimeFiles.runtime, `the restart failed: ${text}`);
  const starts = !(options.survey === true || options.recover === true || options.check === true);
  if (starts) {
    withdrawAddresses = () => void withdraw(runtimeFiles);
    if (!takesOver) {
      // Withdraw before any step that can fail, and again at every exit that no signal causes.
      withdrawAddresses();
      process.on("exit", withdrawAddresses);
    }
  }
  if (options.check) {
    process.exitCode = await check(options.config);
    return;
  }
  const file = readNode(options.config);
  if (options.survey === true || options.recover === true) {
    const { recoverWithout, survey } = await import("./storage/recover.ts");
    const survivor =
      options.recover === true
        ? await recoverWithout(file, options.lost ?? [], options.by, Date.now())
        : await survey(file);
    process.stdout.write(`${JSON.stringify(survivor)}\n`);
    return;
  }
  await run(file);
}

/** Prints all problems at once. Returns 1 if this node could not start, or could hold nothing. */
async function check(config: string): Promise<number> {
  let file: NodeFile;
  try {
    file = readNode(config);
  } catch (error) {
    const settings = settingsDespite(error, config);
    process.stderr.write(`leaseholdd (config-invalid): ${messageOf(error)}\n`);
    printFindings(await preflight(settings));
    return 1;
  }
  const fitness = await preflight(file);
  const { problems } = fitness;
  const warnings = [...(file.doubts ?? []), ...fitness.warnings];
  printFindings({ problems, warnings });
  if (problems.length > 0) return 1;
  const caveat = warnings.length === 0 ? "" : ", apart from the warnings";
  process.stdout.write(`${file.node}: the configuration and this machine are fit${caveat}\n`);
  return 0;
}

/** Rethrows `error` if not even the keys and interfaces can be read from the node file. */
function settingsDespite(error: unknown, config: string): NodeSettings {
  if (!(error instanceof LeaseholdError) || error.code !== "config-invalid") throw error;
  try {
    return readSettings(config);
  } catch {
    throw error;
  }
}

function printFindings({ problems, warnings }: Preflight): void {
  for (const warning of warnings) process.stderr.write(`leaseholdd: warning: ${warning}\n`);
  for (const problem of problems) process.stderr.write(`leaseholdd: ${problem}\n`);
}

async function run(file: NodeFile): Promise<void> {
  const problem = rootProblem();
  if (problem !== null) throw new LeaseholdError("not-root", problem);
  printFindings({ problems: [], warnings: file.doubts ?? [] });
  // A machine that was off for years needs a new certificate before any peer accepts it.
  const note = (_: string, text: string): void => void process.stderr.write(`leaseholdd: ${text}\n`);
  await renewIfDue({ secrets: file.secrets, wallClock: Date.now, note });
  const identity = ownIdentity(file);
  if (takesOver) {
    closeInheritedFiles();
    checkFolders(file, process.ppid);
    await checkRoom(file);
    checkInterfaces(file, previousSettings());
    checkPerl(previousSettings());
    await checkSettings(file, identity, previousSettings());
  }
  mkdirSync(file.data, { recursive: true, mode: 0o700 });
  mkdirSync(file.runtime, { recursive: true, mode: 0o700 });
  const manager = connectServiceManager(process.env, process.pid);
  const logSink = new LogSink(file.log.file);
  const log = openLog(file.node, file.log.file, file.log.level, file.log.format, logSink);
  const followSignals = listenToSignals({ log, takesOver, reopenLog: () => logSink.reopen() });
  const apiThread = new ApiThread();
  if (takesOver) await apiThread.calls.ready();
  await preloadMachineThread();
  // All checks without side effects have passed, so the previous process may hand over.
  const inheritance = takesOver ? await takeOver(file, identity, log) : null;
  if (inheritance === null) putFirst(file, log, "first");
  else if (file.urgent) rankSession("first");
  if (inheritance !== null) {
    process.on("exit", withdrawAddresses);
    // The first release does not reset the watchdog at a handover, so it may be about to expire.
    manager.alive();
  }
  // If another daemon runs, the store's lock will refuse this one. The pid file must keep naming the other.
  if (inheritance !== null || runningDaemon(file.runtime) === null)
    writeFileSync(pidFile(file.runtime), `${process.pid}\n`);
  const started = await assemble({ file, identity, log, logSink, manager, apiThread }, inheritance).catch(
    (error: unknown) => {
      // Another daemon of this node runs, and the exit reason would be mistaken for its own.
      const twice = error instanceof LeaseholdError && error.code === "store-locked";
      if (!twice) writeExitReason(file.runtime, messageOf(error), new Date());
      throw error;
    },
  );
  followSignals(started);
  clearExitReason(file.runtime);
  noteVersion(file.runtime, version());
  forgetFailedStarts(managerFolder);
  inheritance?.taken();
}

main().catch((error: unknown) => {
  const code = error instanceof LeaseholdError ? error.code : "unexpected";
  const text =
    error instanceof LeaseholdError
      ? error.message
      : error instanceof Error
        ? (error.stack ?? "")
        : String(error);
  process.stderr.write(`leaseholdd (${code}): ${text}\n`);
  // First, because the previous process kills this one when it has the report.
  noteFailedRestart(text);
  if (error instanceof LeaseholdError) reportFailedStart(text);
  const pause = noteFailedStart(managerFolder, text);
  if (pause > 0) {
    withdrawAddresses();
    process.stderr.write(`leaseholdd: the start failed as before; the next try comes in ${pause / 1000} s\n`);
    standStill(pause);
  }
  process.exit(1);
});
