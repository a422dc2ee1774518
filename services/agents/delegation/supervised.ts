/** Follows an order to a supervisor by its service's name, because that may begin only at a later try (G14). */

import { readFile, readlink, stat } from "node:fs/promises";
import { basename } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { groupOf } from "../files.ts";
import { allProcesses, begunSince, type Launcher, type Placed, stillRuns } from "./launchers.ts";
import { textWithin } from "./texts.ts";

/** Longer than runit's pause between two tries. */
const LASTS_MS: Millis = 1200;
/** The dates of files lag by this much. */
const TICK_MS: Millis = 10;
const AIM_AT = 17;
const KEEP_UP = /^(start|(force-)?restart|up?|-[dtkhc]*[uU][dtkhc]*)$/;
const NAME_VARIABLES = /(?<=(?:^|\0)(?:SUPERVISOR_(?:PROCESS|GROUP)_NAME|MONIT_SERVICE)=)[^\0]+/g;

/** The services that a call tells its supervisor to keep running. Pure. */
export function servicesOrderedBy(call: readonly string[]): string[] {
  const verb = call.findIndex(
    (word) => KEEP_UP.test(word) && word.startsWith("-") === call[0]!.endsWith("svc"),
  );
  const names = verb < 0 ? [] : call.slice(verb + 1).map((word) => basename(word).split(":")[0]!);
  return names.filter((name) => !/^(-.*|\d+|\.+|all)$/.test(name));
}

const folderOf = async (pid: number): Promise<string> =>
  basename(await readlink(`/proc/${pid}/cwd`).catch(() => ""));

/** runit and its kin have a server for each service, which may also run a logger. The others set a variable. */
async function servicesOf({ pid, parent }: Placed, servers: readonly Placed[]): Promise<string[]> {
  const isChild = servers.some((server) => server.pid === parent);
  if (!isChild && parent !== 1) return [];
  const named = (await textWithin(readFile(`/proc/${pid}/environ`, "utf8"))).match(NAME_VARIABLES) ?? [];
  if (!isChild || (await folderOf(pid)) === "log") return named;
  const [, argument = ""] = (await textWithin(readFile(`/proc/${parent}/cmdline`, "utf8"))).split("\0");
  return [...named, basename(argument), await folderOf(parent)];
}

/** For a call that was not read. An order dates the pipe of its server, and runit and daemontools note their aim. */
async function servicesOrderedSince(servers: readonly Placed[], since: Millis): Promise<string[]> {
  const ordered = async ({ pid }: Placed): Promise<string> => {
    const folder = `/proc/${pid}/cwd/supervise`;
    const isRecent = (await stat(`${folder}/control`)).mtimeMs > Date.now() - (bootNow() - since) - TICK_MS;
    return isRecent && (await readFile(`${folder}/status`, "latin1"))[AIM_AT] === "u" ? folderOf(pid) : "";
  };
  return (await Promise.all(servers.map((each) => textWithin(ordered(each))))).filter(Boolean);
}

export interface Order {
  readonly launcher: Launcher;
  /** Null if the call was not read. */
  readonly services: readonly string[] | null;
  readonly member: string;
  readonly runtimeDirectory: string;
  readonly since: Millis;
}

/**
 * The lasting processes of those services, or none if they are yet to come after so many `looks`. Null if the order
 * has started nothing outside the member's group.
 */
export async function workOfOrder(order: Order, looks: number): Promise<Placed[] | null> {
  const { launcher, member, runtimeDirectory, since } = order;
  if (!launcher.isSupervisor || order.services?.length === 0) return null;
  const all = await allProcesses(runtimeDirectory);
  const servers = all.filter(({ program }) => launcher.server?.test(program));
  if (
    servers.length === 0 ||
    servers.some((each) => each.member !== null && groupOf(each.member) === groupOf(member))
  )
    return null;
  const services = order.services ?? (await servicesOrderedSince(servers, since));
  const names = await Promise.all(all.map((each) => servicesOf(each, servers)));
  const processesOf = (service: string): Placed[] => all.filter((_, i) => names[i]!.includes(service));
  const begun = new Set(begunSince(all, since));
  const started = services.map(processesOf).filter((processes) => processes.every((each) => begun.has(each)));
  if (started.length === 0) return null;
  await wait(LASTS_MS);
  const lasting = started.flat().filter(stillRuns);
  return lasting.length === 0 && looks > 1 ? workOfOrder(order, looks - 1) : lasting;
}
