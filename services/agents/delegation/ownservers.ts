/** Says whether a call of tmux or screen goes to a server of the member's own (G14). */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { basename } from "node:path";
import { attempt } from "../tags.ts";

const unixSockets = (): string => attempt(() => readFileSync("/proc/net/unix", "utf8"), "");

function socketNamedBy(request: string): string | undefined {
  const path = /tmux\s+(?:-\w+\s+|-f\s+\S+\s+)*?-[a-z\d]*[LS]\s*(\S+)/.exec(request)?.[1];
  return path && basename(path);
}

/** Call it before a member starts. A tmux server with a name is the member's own, unless it runs already. */
export function ownServerTest(): (request: string) => boolean {
  const sockets = unixSockets();
  return (request) => {
    const name = socketNamedBy(request);
    return name !== undefined && !sockets.includes(`/${name}\n`);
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
}

/** Whether one of these servers has the socket that each of them names. Each user has a folder of sockets. */
function allGoToTmux(servers: readonly number[], askings: readonly Asking[]): boolean {
  const table = unixSockets();
  const sockets = servers.flatMap((pid) => socketsOf(pid, table));
  return askings.every(({ text, user }) =>
    sockets.some((path) => {
      const owner = Number(/\/tmux-(\d+)\/[^/]+$/.exec(path)?.[1] ?? user);
      return basename(path) === (socketNamedBy(text) ?? "default") && (user === undefined || user === owner);
    }),
  );
}

/** A server keeps the arguments that have named its session. */
function allGoToScreen(servers: readonly number[], askings: readonly Asking[]): boolean {
  const sessionIn = (text: string) => /(?:^|\s)-[a-zA-Z]*S[a-zA-Z]*\s+(\S+)/.exec(text)?.[1];
  const own = servers.flatMap((pid) => {
    const name = sessionIn(
      attempt(() => readFileSync(`/proc/${pid}/cmdline`, "utf8"), "").replaceAll("\0", " "),
    );
    return [`${pid}`, `${pid}.${name}`, name ?? ""];
  });
  return askings.every(({ text }) => own.includes(sessionIn(text.slice(text.indexOf("screen"))) ?? "-"));
}

/** Undefined for any other launcher. */
export function allGoTo(launcher: string, servers: readonly number[], askings: readonly Asking[]) {
  if (launcher === "tmux") return allGoToTmux(servers, askings);
  return launcher === "screen" ? allGoToScreen(servers, askings) : undefined;
}
