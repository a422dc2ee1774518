/** Finds the work in a member's texts that needs no lease. Only its author knows whether that is harmless (G14). */
import { hasOwnGuard } from "../reserved.ts";
import { plainStates, type UnitState } from "../unit.ts";
import { unitsStartedBy } from "./askedunits.ts";
import { isOfSystem } from "./begununits.ts";
import { launcherAskedBy } from "./launchers.ts";
import { ONLY_NAMES, usesOf } from "./programs.ts";

export interface Unleased {
  /** A unit or a program. Revisions keep it, so it is never a script's text, which may hold a secret. */
  readonly name: string;
  /** What the member does, and what to write instead. */
  readonly fault: string;
  /** What `--force` vouches for. */
  readonly unless: string;
  /** One word allows all such work of a member (orders.ts). */
  readonly isOrder?: boolean;
}

export const describeLaterUnleased = ({ fault, unless }: Unleased): string =>
  `${fault}, or apply the document with --force on this node if ${unless}`;

export const MAY_RUN_TWICE = "it may run on two nodes";

/** Only a part is reserved before it runs. Without an answer, the holder still ends the task as an aid. */
export async function calledTasks(calls: readonly string[], caller?: UnitState): Promise<Unleased[]> {
  const units = unitsStartedBy(calls).filter((unit) => !caller?.parts.has(unit) && !hasOwnGuard(unit));
  const called = units.length === 0 ? [] : await plainStates(units).catch(() => []);
  const isTask = (each: UnitState) => each.type === "oneshot" && (each.isSites || !each.remainsAfterExit);
  const remedy =
    caller === undefined
      ? "Run its program in place of the call"
      : `Give it PartOf=${caller.names[0]}, and that unit Requires= and After= in place of the call`;
  return [...called]
    .filter(([unit, each]) => isTask(each) && !isOfSystem(unit, each))
    .map(([name]) => ({
      name,
      fault: `it starts the task ${name}, which needs no lease. ${remedy}`,
      unless: MAY_RUN_TWICE,
    }));
}

/** A real-time policy erases one form of the tag, and a login may reset the other. */
export function untaggedLogins(calls: readonly string[], caller?: UnitState): Unleased[] {
  const isRealTime =
    caller?.isRealTime || calls.some((call) => /(^|[\s/])chrt +(-[frd]|--[frd]|[1-9])/.test(call));
  const logsIn = caller?.hasPamName || calls.some((call) => /(^|[\s/])(su|sudo|runuser)\s/.test(call));
  const fault =
    "it has a real-time policy, so its guard may miss its login session. Change the user by setpriv, or by " +
    "User= without PAMName=";
  return isRealTime && logsIn ? [{ name: "a login", fault, unless: "that session leaves no process" }] : [];
}

/** No sentence has this after "at": an option that does not list or remove jobs, or "now". */
const ONLY_OF_AT = /^(-(?![lcdrVh]\b)[a-zA-Z-]|now\b|NOW\b)/;
const DAY = String.raw`\w+day|(sun|mon|tue|wed|thu|fri|sat)\b|(jan|feb|ma[ry]|apr|ju[nl]|aug|sep|oct|nov|dec)\w* \d`;
/** All that the grammar of at lets a time begin with, and what a shell computes. */
const TIME_OF_AT = new RegExp(String.raw`^([\d$<+\x60]|now|noon|midnight|teatime|tomorrow|next|${DAY})`, "i");

/** What these start is no unit that a node could reserve, and may begin at any later time. */
const HANDS_OVER: Readonly<Record<string, (step: string) => boolean>> = {
  "systemd-run": (step) => /(^|[\s/])systemd-run\s(?!.*--(scope|help|version))/.test(step),
  "systemctl --user": (step) =>
    /(^|[\s/])systemctl\s(?=.*--user)(.*\s)?(start|(reload-or-)?restart|enable)\s/.test(step),
  at: (step) =>
    usesOf("at", step).some(
      ({ isProgram, rest }) => ONLY_OF_AT.test(rest) || (isProgram && TIME_OF_AT.test(rest)),
    ),
  batch: (step) =>
    usesOf("batch", step).some(({ isProgram, rest }) => isProgram && /^($|\d?[<>]|-[fmM]\b)/.test(rest)),
};

/** The line itself may hold a secret, and this goes to the log. */
export const handOver = (name: string, unless: string): Unleased => ({
  name,
  fault: `it calls "${name}", whose work needs no lease. Run that work directly`,
  unless,
});

/** The node refuses such a call whenever it counts, also after `--force`. */
export const handOvers = (
  calls: readonly string[],
  unless = "that call is no part of its start, and its work may run on two nodes",
): Unleased[] =>
  Object.entries(HANDS_OVER).flatMap(([name, isCall]) =>
    calls.some((each) => !ONLY_NAMES.test(each) && isCall(each)) ? handOver(name, unless) : [],
  );

/** For a member that answers by its own stop (X1). No stop takes back a job of atd, and no trial waits for it. */
export const queuedJobs = (calls: readonly string[]): Unleased[] =>
  handOvers(calls, "that job may run on two nodes").filter(({ name }) => name === "at" || name === "batch");

/** Any mention counts, because a variable or a function may supply the verb. The short names are also other words. */
const NAMES_SUPERVISOR =
  /(?<=^|[\s/=.-])(supervisorctl|circusctl|s6-svc)(?= |}|$)|(?<=bin\/|^\s*)(monit|pm2|sv)(?= |$)/;
/** With -I, monit is the server. */
const STARTS_NOTHING =
  / (status|summary|pid|tail|logs|list|ls|check|stop|down|shutdown|unmonitor|-v*Iv*)( |$)/;
function supervisorIn(step: string): string | undefined {
  const asked = launcherAskedBy(step);
  if (asked?.isSupervisor) return asked.name;
  return STARTS_NOTHING.test(step) || /\b(pgrep|pidof) /.test(step)
    ? undefined
    : NAMES_SUPERVISOR.exec(step)?.[0];
}

/** A supervisor that runs already starts its program outside the member's cgroup, and without its tag. */
export const supervisedWork = (steps: readonly string[]): Unleased[] =>
  [...new Set(steps.flatMap((step) => supervisorIn(step) ?? []))].map((name) => ({
    name,
    fault: `what ${name} starts does not end with the lease; run the program itself`,
    unless: "that supervisor is a part of this group",
  }));
