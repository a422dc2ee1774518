/**
 * Finds work that a member has asked of a launcher: a server that starts programs for its clients, such as tmux or
 * atd (G14). Such work does not descend from the member. Nothing proves whose it is, so Leasehold never kills it.
 */

import { readdirSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { launchersOrderedBy } from "../checks/questions.ts";
import { cgroupOf, type Process, processOf } from "../resources/strays.ts";
import { hasSystemd } from "../systemctl.ts";
import { memberOf } from "../tags.ts";
import { usersOfTmux } from "./ownservers.ts";

export interface Launcher {
  readonly name: string;
  /** Matches a call, or a step of a script, that asks it to start something. */
  readonly request: RegExp;
  /** Matches the program of its server. */
  readonly server?: RegExp;
  /** Whether it has made this cgroup for a client. */
  hasMade?(cgroup: string): boolean;
  readonly instead: string;
  /** It may be a member of the same group, and then ends its programs with the lease. */
  readonly isSupervisor?: true;
}

function textOf(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}

/** What logind has noted of the cgroup's login session, or nothing. SERVICE is that of PAM. */
export function loginFactOf(
  cgroup: string,
  fact: "SERVICE" | "USER" | "LEADER" | "REMOTE" | "MONOTONIC",
): string {
  const session = /\/session-(\w+)\.scope$/.exec(cgroup)?.[1];
  if (session === undefined) return "";
  return new RegExp(`^${fact}=(.*)`, "m").exec(textOf(`/run/systemd/sessions/${session}`))?.[1] ?? "";
}

/** A person's `sudo` stays in that person's session, and cron's sessions bear its name. */
export const isOpenedByProgram = (scope: string): boolean =>
  /^(su|sudo|runuser)(-[li])?$/.test(loginFactOf(scope, "SERVICE"));

/** The cgroup of the parent of the session's opener, while both live. The root for one outside this container. */
export function originOf(scope: string): string | undefined {
  const leader = Number(loginFactOf(scope, "LEADER"));
  const parent = basename(cgroupOf(leader)) === basename(scope) ? processOf(leader)?.parent : undefined;
  if (parent === undefined || parent === 1) return undefined;
  return parent === 0 ? "/" : cgroupOf(parent);
}

export const ITSELF = "the program itself as a command or a unit";
/** The commands of tmux that are known to run a program, or to type into one. */
const OF_TMUX = [
  String.raw`new|neww|new-[sw]\w*|split\S*|respawn\S*|send|send-keys|paste-buffer|pasteb`,
  "source|source-file|run|run-shell|if|if-shell|pipe-pane|pipep|popup|display-popup",
];
const TMUX: Launcher = {
  name: "tmux",
  request: new RegExp(String.raw`(^|[\s/])tmux\s(.*\s)?(${OF_TMUX.join("|")})(\s|$)`, "s"),
  server: /^tmux: server$/,
  hasMade: (cgroup) => cgroup.includes("/tmux-spawn-"),
  instead: `tmux -L NAME with a name of its own, or ${ITSELF},`,
};
/** Any command of screen may start a program, except those that are known to ask or to end one. */
const OF_SCREEN =
  String.raw`((?=.*\s(screen|stuff|exec|eval|source|at)\s)|` +
  String.raw`(?!.*\s(quit|kill|info|windows|version|detach|select|hardcopy)(\s|$)))`;
/** Each client with the program of its server. */
const SUPERVISORS = {
  supervisorctl: /^supervisord$/,
  monit: /^monit$/,
  pm2: /^PM2 /,
  sv: /^runsv$/,
  svc: /^supervise$/,
  "s6-svc": /^s6-supervise$/,
  circusctl: /^circusd$/,
};
/** They only write a letter to a pipe. What they start is a child of their server. */
export const BRIEF_CLIENTS = ["sv", "svc", "s6-svc"];
/** These may end before a search finds them. */
export const HELD_CLIENTS = [...BRIEF_CLIENTS, "tmux", "screen"];
const ORDER = "(start|(force-)?restart|reload|update|add|up?|o|once|resurrect)";
const ORDER_AS_OPTION = "-[dtkhc]*[uUo][dtkhcuUoOx]*";

/** runit starts what is linked into a folder that it scans. */
const SCANNED = /^((\/etc|\/var|\/run|\/run\/runit)\/service|\S*\/runsvdir\/\w+)(\/[^/]*)?\/?$/;
/** That of daemontools, and also a common home of an application. */
const MAY_BE_SCANNED = /^\/service(\/[^/]*)?\/?$/;
const SCANS_IT = /(svscan|runsvdir)\0(-\w+\0)*\/service\b/;

function addsService(step: string): boolean {
  if (/\bupdate-service +(-a|--add) /.test(step)) return true;
  const call = /\bln\s.*/.exec(step)?.[0].replace(/\s(#|\d?[<>]).*/, "") ?? "";
  const target =
    /\s(?:-[a-z]*t\s*|--target-directory[=\s])(\S+)/.exec(call)?.[1] ??
    call.split(/\s+/).findLast((word) => /^[^-]/.test(word)) ??
    "";
  if (!MAY_BE_SCANNED.test(target)) return SCANNED.test(target);
  if (/^\/service\/?\.?$/.test(target) || /\/(sv|supervise)\//.test(call)) return true;
  return readdirSync("/proc").some(
    (pid) =>
      /svscan|runsvdir/.test(textOf(`/proc/${pid}/comm`)) && SCANS_IT.test(textOf(`/proc/${pid}/cmdline`)),
  );
}

/** Such a short name may also be that of a user or a folder. */
function requestOf(client: string): RegExp {
  const before = BRIEF_CLIENTS.includes(client)
    ? String.raw`(^\s*|\b(exec|sudo)\s+|/)`
    : String.raw`(^|[\s/])`;
  const order = client.endsWith("svc")
    ? String.raw`(-\w+\s+|\d+\s+)*${ORDER_AS_OPTION}`
    : String.raw`(.*\s)?${ORDER}`;
  return new RegExp(String.raw`${before}${client}\s+${order}(\s|$)`);
}

/** The clients of a user's own systemd. A scope keeps its caller's tag. */
export const OF_USERS = {
  systemctl: /(^|[\s/])systemctl\s(?=.*--user)(.*\s)?(start|(reload-or-)?restart|isolate|--now)(\s|$)/,
  "systemd-run":
    /(^|[\s/])systemd-run\s(?!((-[upE]|--(unit|slice|property|setenv)) [^-]\S* |-\S+ )*--scope\s)(.*\s)?--user\s/,
  busctl: /(^|[\s/])busctl\s(?=.*--user).*\s(Start|(ReloadOr)?Restart|StartTransient)Unit\s/,
  "dbus-send": /(^|[\s/])dbus-send\s(?!.*--(system|bus|peer)\b).*\.(Start|(ReloadOr)?Restart)Unit\s/,
  gdbus: /(^|[\s/])gdbus\s(?=.*(--session|-e)\s).*\.(Start|(ReloadOr)?Restart|StartTransient)Unit\s/,
};

export const LAUNCHERS: readonly Launcher[] = [
  TMUX,
  {
    name: "screen",
    request: new RegExp(String.raw`(^|[\s/])screen(?=\s(.*\s)?-[a-zA-Z]*X)${OF_SCREEN}`, "s"),
    server: /^screen$/i,
    instead: `screen -DmS NAME PROGRAM, or ${ITSELF},`,
  },
  {
    name: "at",
    request: /^\s*(\S*\/)?at(\s+-\S+(\s+[^-\s]\S*)?)*\s+now\b(?!\s*\+)/,
    server: /^atd$/,
    instead: ITSELF,
  },
  {
    name: "run0",
    request: /^\s*(exec\s+)?(\S*\/)?run0\s/,
    hasMade: (cgroup) =>
      loginFactOf(cgroup, "SERVICE") === "systemd-run0" || /\/user\.slice\/run-/.test(cgroup),
    instead: "setpriv or sudo",
  },
  ...Object.entries(OF_USERS).map(
    ([name, request]): Launcher => ({
      name,
      request,
      hasMade: (cgroup) => /\/user@\d+\.service\/(?!session\.slice).*\.service(\/|$)/.test(cgroup),
      instead: "a system unit with User=",
    }),
  ),
  ...Object.entries(SUPERVISORS).map(
    ([name, server]): Launcher => ({
      name,
      request: requestOf(name),
      server,
      instead: ITSELF,
      isSupervisor: true,
    }),
  ),
];

export const launcherAskedBy = (text: string): Launcher | undefined =>
  /^\s*(echo|printf)\s/.test(text)
    ? undefined
    : LAUNCHERS.find(({ name, request }) => request.test(text) || (name === "sv" && addsService(text)));

/** For a call that the watcher has seen. A server has many ways to start a program, so only its questions are free. */
export function launcherCalledBy(words: readonly string[]): Launcher | undefined {
  const client = basename(words[0] ?? "");
  // A client that could not be read has no arguments.
  if (HELD_CLIENTS.includes(client) && words.length === 1) return undefined;
  const commands = words
    .slice(1)
    .join(" ")
    .split(/;(?: |$)/);
  // A format of tmux may run a command.
  const isOrder =
    launchersOrderedBy(commands.map((each) => `${client} ${each}`)).includes(client) ||
    (client === "tmux" && words.some((word) => word.includes("#(")));
  return isOrder ? LAUNCHERS.find(({ name }) => name === client) : launcherAskedBy(words.join(" "));
}

/** The launcher of a call whose words the watcher could not read. */
export const launcherOfUnread = (text: string): Launcher | undefined =>
  HELD_CLIENTS.includes(text) ? LAUNCHERS.find(({ name }) => name === text) : undefined;

export const refusalOf = ({ name, instead }: Pick<Launcher, "name" | "instead">, what: string): string =>
  `it has ${name} run ${what}, where no guard ends it with the lease; write ${instead} in its place`;

/** The words of a step that changes the user, one of which names that user. */
function usersIn(step: string): string[] | null {
  const words = step.split(/[\s=]+/);
  return words.some((word) => /^(su|sudo|runuser|setpriv)$/.test(basename(word))) ? words : null;
}

/** Why a member with these steps must not start now, or null. A tmux server that it starts itself is guarded. */
export async function objectionTo(
  steps: readonly string[],
  certain: readonly string[],
  user: () => Promise<string>,
): Promise<string | null> {
  for (const step of steps) {
    const launcher = launcherAskedBy(step);
    // Only the run shows whether a supervisor or a session of screen is the member's own, or a user's unit lasts.
    if (
      launcher === undefined ||
      launcher.isSupervisor ||
      launcher.name === "screen" ||
      launcher.name in OF_USERS
    )
      continue;
    if (launcher === TMUX) {
      if (/tmux\s+(-\w+\s+|-f\s+\S+\s+)*-\w*[LS]/.test(step)) continue;
      const users = usersIn(step.slice(0, step.indexOf("tmux"))) ?? usersIn(steps[0]!) ?? [await user()];
      if (!usersOfTmux().some((each) => users.includes(each))) continue;
    } else if (!certain.some((each) => launcherAskedBy(each) === launcher)) continue;
    return refusalOf(launcher, "a program");
  }
  return null;
}

export interface Placed extends Process {
  readonly pid: number;
  readonly cgroup: string;
  /** The member from which it descends. */
  readonly member: string | null;
}

const PER_TURN = 32;

export async function allProcesses(runtimeDirectory: string): Promise<Placed[]> {
  const all: Placed[] = [];
  for (const [i, pid] of readdirSync("/proc").map(Number).filter(Boolean).entries()) {
    if (i % PER_TURN === 0) await nextTurn();
    const found = processOf(pid);
    if (found !== null)
      all.push({ ...found, pid, cgroup: cgroupOf(pid), member: memberOf(runtimeDirectory, pid) });
  }
  return all;
}

export const stillRuns = ({ pid, startedAt }: Placed): boolean => processOf(pid)?.startedAt === startedAt;

/** Those that have begun since a time of the boot-time clock, except in this daemon's unit. */
export function begunSince(all: readonly Placed[], since: Millis): Placed[] {
  const own = hasSystemd() ? cgroupOf("self") : null;
  return all.filter(({ startedAt, cgroup }) => startedAt >= Math.floor(since / 10) && cgroup !== own);
}

/** Those of `begun` that run where the launcher starts programs. */
export function launchedBy(launcher: Launcher, begun: readonly Placed[], all: readonly Placed[]): Placed[] {
  const servers = all.filter(({ program }) => launcher.server?.test(program));
  const isItsPlace = (cgroup: string): boolean =>
    servers.some((server) => server.cgroup === cgroup) || launcher.hasMade?.(cgroup) === true;
  // An `su` there moves on to a login session.
  const there = begun.filter(({ cgroup, parent }) => isItsPlace(cgroup) || isItsPlace(cgroupOf(parent)));
  const isBrief = BRIEF_CLIENTS.includes(launcher.name);
  if (hasSystemd() && !isBrief) return there;
  // Without systemd, most of the machine shares one cgroup. An older service of a supervisor may start workers.
  const between = isBrief ? begun : all;
  const descends = ({ pid, parent }: Placed): boolean =>
    pid !== process.pid &&
    (servers.some((server) => server.pid === parent) ||
      between.some((each) => each.pid === parent && descends(each)));
  return there.filter((each) => descends(each) || (!isBrief && each.parent === 1 && each.member === null));
}
