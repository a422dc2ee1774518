/** Says which server of tmux a call goes to, by the name of its socket (G14). */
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
    return path ? basename(path) : [];
  });
}

/** All of them, if a request fits none: a variable or a link may hide its socket. */
export function serversAskedBy<Server extends { readonly pid: number }>(
  requests: readonly string[],
  servers: readonly Server[],
): readonly Server[] {
  const table = unixSockets();
  const asked = requests.map((request) =>
    servers.filter(({ pid }) => socketsOf(pid, table).includes(socketNamedBy(request) ?? "default")),
  );
  return asked.some((each) => each.length === 0) ? servers : [...new Set(asked.flat())];
}
