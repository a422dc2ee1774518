/**
 * Keeps a command from having systemd run its service (G14). `systemctl.sh` refuses the call. A call by a full path,
 * or from a script that replaces PATH, shows afterwards: a unit has begun that the command names beside a start.
 */
import { open, stat } from "node:fs/promises";
import { basename } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Millis } from "../../../consensus/core/types.ts";
import type { ServiceSpec } from "../../port.ts";
import { findProgram } from "../exec.ts";
import { standIns, suFolder } from "../resources/path.ts";
import { hasSystemd } from "../systemctl.ts";
import { type BegunUnit, refuseUnits, unitRuns, unitsBegunSince } from "./begununits.ts";

const SYSTEMCTL = fileURLToPath(new URL("./systemctl.sh", import.meta.url));
const SCRIPT_MAX = 1 << 16;
const READ_MS: Millis = 5000;
const FIRST_LOOK_MS: Millis = 100;
const LOOK_MS: Millis = 1000;
const STOP_MS: Millis = 30_000;
/** A step that starts something, such as `/bin/systemctl start nginx` or `apache2ctl start`. */
const STARTS = /\bsystemd-run\s|\s(re)?start(\s|$)|\s--now\b/;

const ownPath = (): string => process.env.PATH ?? "/usr/bin:/bin";

/** Puts `systemctl.sh` into a command's PATH, and the `su` that opens no login session (X4). */
export function refusingPath(runtimeDirectory: string, path = ownPath()): { PATH?: string } {
  if (!hasSystemd()) return {};
  const folder = standIns(runtimeDirectory, "@commands", SYSTEMCTL, ["systemctl", "systemd-run"]);
  return { PATH: `${folder}:${suFolder(runtimeDirectory)}:${path}` };
}

/** The steps of a command line or shell script that start something. Pure. */
export const startingSteps = (text: string): string[] =>
  text
    .replace(/(^|\s)#.*/g, "")
    .replaceAll("\\\n", " ")
    .replace(/["']/g, "")
    .split(/[\n;&|()]/)
    .filter((step) => STARTS.test(step));

/** Whether the step asks for the unit. A unit of `systemd-run` is known by its program. Pure. */
export function asksFor(step: string, { unit, isTransient, state }: BegunUnit): boolean {
  const words = step.split(/[\s=]+/).map((word) => basename(word).replace(/\.service$/, ""));
  const name = unit.replace(/\.service$/, "");
  if (!isTransient) return words.some((word) => [name, `${name}ctl`, name.split("@")[0]].includes(word));
  const program = /path=(\S+)/.exec(state?.command ?? "")?.[1];
  return (
    words.includes("systemd-run") && words.includes(program === undefined ? "--scope" : basename(program))
  );
}

/** The text of the script that the command runs, or nothing. */
async function scriptOf([program = "", first = ""]: readonly string[], path: string): Promise<string> {
  const script = /^(ba|da)?sh$/.test(basename(program)) ? first : findProgram(program, path);
  if (!script.startsWith("/") || !(await stat(script)).isFile()) return "";
  const file = await open(script);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(SCRIPT_MAX)).finally(() => file.close());
  const text = buffer.toString("utf8", 0, bytesRead);
  return text.includes("\0") ? "" : text;
}

/** A task that is at work will leave nothing running, or show as exited later. */
const isTask = ({ state }: BegunUnit): boolean => state?.type === "oneshot" && !state.exited;

export interface DelegationWatch {
  /** Ends the watch with a last look. Resolves with the reason for a refusal, once its units are stopped. */
  end(): Promise<string | null>;
}

/** Call it just before the command starts. It looks for `startTimeout`, and calls `refused` at most once. */
export function watchDelegation(
  { command, environment, startTimeout }: Extract<ServiceSpec, { type: "command" }>,
  refused: (why: string) => void,
): DelegationWatch {
  if (!hasSystemd()) return { end: async () => null };
  const before = unitRuns();
  const over = new AbortController();
  async function watch(): Promise<string | null> {
    const script = scriptOf(command, environment.PATH ?? ownPath()).catch(() => "");
    // A stop waits for this watch, and the script's disk may be dead.
    const text = await Promise.race([script, wait(READ_MS, "", { ref: false })]);
    const steps = [command.join(" "), text].flatMap(startingSteps);
    const isOwn = (each: BegunUnit): boolean =>
      !each.isRestart && !isTask(each) && steps.some((step) => asksFor(step, each));
    const until = performance.now() + startTimeout;
    for (let pause = FIRST_LOOK_MS; steps.length > 0; pause = Math.min(2 * pause, LOOK_MS)) {
      await wait(pause, null, { signal: over.signal, ref: false }).catch(() => {});
      const isLast = over.signal.aborted || performance.now() > until;
      const own = (await unitsBegunSince(before)).filter(isOwn);
      if (own.length > 0) return refuseUnits(own, STOP_MS);
      if (isLast) break;
    }
    return null;
  }
  const verdict = watch().catch(() => null);
  void verdict.then((why) => why !== null && refused(why));
  return {
    end() {
      over.abort();
      return verdict;
    },
  };
}
