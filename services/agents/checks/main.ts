/**
 * The process that runs the checks, started by `../checkrunner.ts`. It keeps slow, large or CPU-heavy
 * responses from delaying the daemon's heartbeats.
 */
import { rmdirSync, writeFileSync } from "node:fs";
import { setPriority } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import type { CheckAnswer, CheckRequest } from "../../port.ts";
import { removeCgroup } from "../cgroup.ts";
import { pathAsCommands } from "../delegation/texts.ts";
import { describeLaterUnleased } from "../delegation/unleased.ts";
import { monotonicNow, pollUnits, type UnitState } from "../unit.ts";
import { plain } from "./answers.ts";
import { checkByCommand, killChecksIn, killEarlierChecks } from "./command.ts";
import { checkByHttp } from "./http.ts";
import { checkByTcp } from "./tcp.ts";
import { unallowedWorkOf } from "./unleased.ts";

/** `standIns` has the PATH with which the command runs. The scripts that it adds are no part of the check's text. */
type Asked = CheckRequest & { readonly standIns?: { readonly PATH?: string } };
export type Order = ({ readonly id: number } & Asked) | { readonly end: number };
export type Report = { readonly id: number } & CheckAnswer;

/** The time allowed for killing a check. Shorter than `MARGIN_MS` in `../checkrunner.ts`. */
const GIVEN_UP_MS: Millis = 12_000;

const running = new Map<number, AbortController>();

/** `home` is the parent of the command checks' cgroups. */
export async function answerTo(
  { name, check, environment, allowed, standIns }: Asked,
  home: string,
  signal: AbortSignal,
): Promise<CheckAnswer> {
  const { question } = check;
  switch (question.type) {
    case "http":
      return checkByHttp(question, signal);
    case "tcp":
      return checkByTcp(question, signal);
    case "grpc":
      return (await import("./grpc.ts")).checkByGrpc(question, signal);
    case "command": {
      const work =
        allowed && (await unallowedWorkOf([question.command, ...pathAsCommands(environment)], allowed));
      if (work) return { ok: false, summary: `not run: ${describeLaterUnleased(work)}` };
      return checkByCommand(question, { ...environment, ...standIns }, join(home, name), signal);
    }
  }
}

/** Runs a check, which fails if it has no result within its timeout. */
export async function ask(request: Asked, home: string, control: AbortController): Promise<CheckAnswer> {
  const { timeout, question } = request.check;
  const isCommand = question.type === "command";
  const killed = isCommand ? ", and was killed" : "";
  const tooLate = { ok: false, summary: `no answer within ${inSeconds(timeout)}${killed}` };
  let late = false;
  const timer = setTimeout(() => {
    late = true;
    control.abort(tooLate.summary);
  }, timeout);
  try {
    // A backstop: if one check never ended, the daemon would kill this process with all other checks.
    const lost = wait(timeout + GIVEN_UP_MS, tooLate, { ref: false });
    const answer = await Promise.race([answerTo(request, home, control.signal), lost]);
    // A killed command keeps its own result, because its output may show what it waited for.
    return !late || answer.ok || isCommand ? answer : tooLate;
  } catch (error) {
    return { ok: false, summary: plain(error instanceof Error ? error.message : String(error)) };
  } finally {
    clearTimeout(timer);
  }
}

const inSeconds = (ms: Millis): string => (ms % 1000 === 0 ? `${ms / 1000} s` : `${ms} ms`);

/** Fits between the end of the slowest check and the daemon's timeout (`../checkrunner.ts`). */
const ASK_MS: Millis = 2_500;

/**
 * Whether a unit or one of its parts is stopping, is starting, or started after `since`. False if systemd
 * does not answer.
 */
function wasRestarted(units: readonly string[], since: Millis): Promise<boolean> {
  const restarted = ({ active, startedAt, parts }: UnitState): boolean =>
    active === "deactivating" ||
    active === "activating" ||
    startedAt > since ||
    [...parts.values()].some(restarted);
  const answer = pollUnits(units).then(
    (states) => [...states].some(([unit, state]) => units.includes(unit) && restarted(state)),
    () => false,
  );
  return Promise.race([answer, wait(ASK_MS, false, { ref: false })]);
}

function handleOrder(order: Order, home: string): void {
  if ("end" in order) {
    running.get(order.end)?.abort();
    return;
  }
  const { id, ...request } = order;
  const control = new AbortController();
  running.set(id, control);
  const began = monotonicNow();
  void ask(request, home, control).then(async (answer) => {
    const { restartOf } = request;
    const restarted =
      !answer.ok &&
      restartOf !== undefined &&
      (await wasRestarted(restartOf.units, began - restartOf.within));
    running.delete(id);
    process.send?.({ id, ...answer, ...(restarted && { restarted }) } satisfies Report);
  });
}

// Without a listener, Node.js opens a debugger that lets every local user run code in this process.
process.on("SIGUSR1", () => {});

const [, , sharedFolder] = process.argv;
if (process.send !== undefined && sharedFolder !== undefined) {
  process.title = "leasehold-checks";
  process.umask(0o022);
  try {
    setPriority(0);
    writeFileSync("/proc/self/oom_score_adj", "0");
  } catch {
    // Checks also work with the inherited settings.
  }
  // Kill an earlier daemon's checks. Each check process has its own folder, since two may overlap.
  killEarlierChecks(sharedFolder);
  const home = join(sharedFolder, String(process.pid));
  process.on("message", (order) => handleOrder(order as Order, home));
  process.on("disconnect", () => {
    killChecksIn(home);
    removeCgroup(home);
    try {
      rmdirSync(sharedFolder);
    } catch {
      // Another check process, or an unkillable check, still uses it.
    }
    process.exit(0);
  });
}
