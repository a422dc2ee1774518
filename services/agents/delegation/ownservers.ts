/** Says whether a call of tmux or screen goes to a server of the member's own (G14). */
import { readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { attempt } from "../tags.ts";

const unixSockets = (): string => attempt(() => readFileSync("/proc/net/unix", "utf8"), "");

const socketNamedBy = (request: string): string | undefined =>
  /tmux\s+(?:-\w+\s+|-f\s+\S+\s+)*?-[a-z\d]*[LS]\s*(\S+)/.exec(request)?.[1];

/** The words after those are the program's that screen runs. Pure. */
function optionsOfScreen(words: readonly string[]): string[] {
  const hasValue = /^-(Logfile|[a-zA-Z]*[cehpStT]|[a-km-zA-Z]*s)$/;
  const end = words.findIndex((word, i) => !word.startsWith("-") && !hasValue.test(words[i - 1] ?? ""));
  return words.slice(0, end < 0 ? undefined : end);
}

/** The call as it would be without `variable`, its TMUX or STY, which names a server where no option does. Pure. */
export function withServerOf(variable: string, [program = "", ...words]: readonly string[]): string[] {
  const has = (option: RegExp): boolean => optionsOfScreen(words).some((word) => option.test(word));
  if (basename(program) === "tmux" && socketNamedBy(["tmux", ...words].join(" ")) === undefined)
    return [program, "-S", variable.split(",")[0]!, ...words];
  if (basename(program) !== "screen" || has(/^-(l(s|ist)|wipe|v|[a-zA-Z]*[mSrxQ][a-zA-Z]*)$/))
    return [program, ...words];
  return [program, "-S", variable, ...(has(/^-[a-zA-Z]*X/) ? [] : ["-X", "screen"]), ...words];
}

/** Call it before a member starts. A tmux server with a name is the member's own, unless it runs already. */
export function ownServerTest(): (request: string) => boolean {
  const sockets = unixSockets();
  return (request) => {
    const name = socketNamedBy(request);
    return name !== undefined && !sockets.includes(`/${basename(name)}\n`);
  };
}

/** The names and ids of the users whose default tmux server runs. */
export function usersOfTmux(): string[] {
  const ids = [...unixSockets().matchAll(/\/tmux-(\d+)\/default$/gm)].map(([, id]) => id!);
  const accounts = attempt(() => readFileSync("/etc/passwd", "utf8"), "").split("\n");
  return [
    ...ids,
    ...accounts.flatMap((line) => (ids.includes(line.split(":")[2]!) ? line.split(":", 1) : [])),
  ];
}

function socketsOf(pid: number, table: string): string[] {
  return attempt(() => readdirSync(`/proc/${pid}/fd`), []).flatMap((fd) => {
    const inode = /^socket:\[(\d+)/.exec(attempt(() => readlinkSync(`/proc/${pid}/fd/${fd}`), ""))?.[1];
    const path = inode && new RegExp(` ${inode} (/.*)`).exec(table)?.[1];
    return path || [];
  });
}

/** A call, or a step that stands for one. */
export interface Asking {
  readonly text: string;
  /** The caller's id, if the watcher has seen it. */
  readonly user?: number | undefined;
  /** The call was made, and not by a stop. */
  readonly isSeen?: boolean;
}

interface Servers {
  readonly own: readonly number[];
  readonly others: readonly number[];
}

const inodeAt = (path: string): string => attempt(() => `${statSync(path).dev} ${statSync(path).ino}`, path);

/** The sockets of those servers that the call may mean. Each user has a folder of them. */
function socketsMeant(pids: readonly number[], { text, user }: Asking): string[] {
  const [table, named] = [unixSockets(), socketNamedBy(text) ?? "default"];
  const fits = (path: string): boolean =>
    named.startsWith("/")
      ? inodeAt(path) === inodeAt(named)
      : basename(path) === basename(named) &&
        `${user}` === (/\/tmux-(\d+)\/[^/]+$/.exec(path)?.[1] ?? `${user}`);
  return pids.flatMap((pid) => socketsOf(pid, table)).filter(fits);
}

/** With PrivateTmp=, another server may have the very same path. */
function allGoToTmux({ own, others }: Servers, askings: readonly Asking[]): boolean {
  return askings.every((asking) => {
    const [table, named] = [unixSockets(), socketNamedBy(asking.text) ?? "default"];
    // The call that a step stands for is judged too.
    if (asking.user === undefined)
      return own.some((pid) => socketsOf(pid, table).some((path) => basename(path) === basename(named)));
    const meant = socketsMeant(own, asking);
    return meant.length > 0 && socketsMeant(others, asking).every((path) => meant.includes(path));
  });
}

const sessionIn = (text: string) => /(?:^|\s)-[a-zA-Z]*[Srx][a-zA-Z]*\s+([^\s-]\S*)/.exec(text)?.[1];

/** screen also takes `OWNER/NAME` and `PID.NAME`. */
function sessionAskedBy({ text }: Asking): string | undefined {
  const session = sessionIn(text.slice(text.indexOf("screen")))?.replace(/.*\//, "");
  return /^(\d+)\./.exec(session ?? "")?.[1] ?? session;
}

const SCREENS = "/run/screen";
const namesIn = (folder: string): string[] => attempt(() => readdirSync(folder), []);

/** A server keeps the arguments that have named its session, and its socket follows a new name. */
function namesOfScreens(servers: readonly number[]): string[] {
  const sockets = namesIn(SCREENS).flatMap((folder) => namesIn(join(SCREENS, folder)));
  return servers.flatMap((pid) => {
    const words = attempt(() => readFileSync(`/proc/${pid}/cmdline`, "utf8"), "");
    const current = sockets.flatMap((name) => (name.startsWith(`${pid}.`) ? name.replace(/^\d+\./, "") : []));
    return [`${pid}`, sessionIn(words.replaceAll("\0", " ")) ?? "", ...current];
  });
}

const allGoToScreen = (servers: readonly number[], askings: readonly Asking[]): boolean =>
  askings.every((asking) => namesOfScreens(servers).includes(sessionAskedBy(asking) ?? "-"));

const userOf = (pid: number): number =>
  Number(/^Uid:\s+(\d+)/m.exec(attempt(() => readFileSync(`/proc/${pid}/status`, "utf8"), ""))?.[1]);

/** Whether the call is known to reach one of the `others`. Never for any other launcher. */
export function goesToOthers(launcher: string, { own, others }: Servers, asking: Asking): boolean {
  const { user, text } = asking;
  // Without its caller, a socket's name may also be that of another user's server.
  if (launcher === "tmux")
    return user === undefined
      ? own.length === 0 && allGoToTmux({ own: others, others: [] }, [asking])
      : socketsMeant(own, asking).length === 0 && socketsMeant(others, asking).length > 0;
  if (launcher !== "screen") return false;
  const isOfAnyUser = user === undefined || sessionIn(text)?.includes("/") === true;
  const reached = others.filter((pid) => isOfAnyUser || userOf(pid) === user);
  // screen takes the beginning of a name, or the only session there is.
  const session = sessionAskedBy(asking);
  if (!session) return own.length === 0 && reached.length > 0;
  return !allGoToScreen(own, [asking]) && namesOfScreens(reached).some((name) => name.startsWith(session));
}

/** Undefined for any other launcher. */
export function allGoTo(launcher: string, servers: Servers, askings: readonly Asking[]) {
  if (launcher === "tmux") return allGoToTmux(servers, askings);
  return launcher === "screen" ? allGoToScreen(servers.own, askings) : undefined;
}
