/** Records the containers of a member, also for the next daemon, and ends them with it (G14). */
import { readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { LeaseholdError, messageOf } from "../../../errors.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { CONTAINERS } from "../files.ts";
import { textOf } from "../storage/kernelfiles.ts";
import { type Container, nameOf } from "./containers.ts";
import { ask, containersAfter } from "./engines.ts";

/** The member has had its own `stopTimeout` by then. */
const GRACE_SECONDS = 3;
const KILL_MS: Millis = 5000;
const KILL_PAUSE_MS: Millis = 50;

export interface Started {
  readonly id: string;
  readonly name: string;
  /** As of the last answer, because a container may outlive its engine. 0 if it has ended. */
  readonly pid: number;
  /** Otherwise it may be another member's. */
  readonly isSure: boolean;
  /** The engine has made its name up, so a later container with that name is a stranger. */
  readonly isNameless: boolean;
}

export interface OfEngine {
  /** Of the containers that the member's calls have named. Anybody may make those anew. */
  readonly identities: readonly string[];
  /** Those that have begun with such a call. One that ran before is the machine's. */
  readonly started: readonly Started[];
}

/** By the engine's program. */
export type OwnContainers = Record<string, OfEngine>;

/** The containers as they are now, or those that have taken their names. Pure. */
export const followed = (started: readonly Started[], all: readonly Container[]): Started[] =>
  started.flatMap((each) => {
    const same = all.find(({ Id }) => Id === each.id);
    if (same === undefined && each.isNameless) return [];
    const now = same ?? all.find((other) => nameOf(other) === each.name);
    return now === undefined
      ? { ...each, pid: 0 }
      : { ...each, id: now.Id, name: nameOf(now), pid: now.State.Pid ?? 0 };
  });

export const hasId = (started: readonly Started[], wanted: string): boolean =>
  started.some(({ id }) => id === wanted);

export function recallContainers(record: string): OwnContainers {
  try {
    return JSON.parse(readFileSync(record, "utf8"));
  } catch {
    // The member has started no container, or the daemon that could not write this has warned.
    return {};
  }
}

export function recordContainers(record: string, own: OwnContainers, warn: (text: string) => void): void {
  try {
    writeFileSync(`${record}.new`, JSON.stringify(own), { mode: 0o600 });
    renameSync(`${record}.new`, record);
  } catch (error) {
    warn(`the next daemon would not know its containers: ${messageOf(error)}`);
  }
}

export const membersWithContainers = (runtimeDirectory: string): string[] =>
  readdirSync(runtimeDirectory).flatMap((file) =>
    file.endsWith(CONTAINERS) ? basename(file, CONTAINERS) : [],
  );

/** By the members other than that of this record. */
export const startedByOthers = (record: string): Started[] =>
  membersWithContainers(dirname(record))
    .map((member) => join(dirname(record), member + CONTAINERS))
    .flatMap((other) => (other === record ? [] : Object.values(recallContainers(other))))
    .flatMap(({ started }) => started);

/** Each engine names a container's cgroup after its id. */
const stillRuns = ({ id, pid }: Started): boolean => textOf(`/proc/${pid}/cgroup`).includes(id);

/** The end of its first process ends all others. */
async function kill(container: Started): Promise<void> {
  for (const end = bootNow() + KILL_MS; stillRuns(container); await wait(KILL_PAUSE_MS)) {
    if (bootNow() > end) throw new LeaseholdError("service", `its container ${container.name} does not die`);
    try {
      process.kill(container.pid, "SIGKILL");
    } catch {
      // It has just ended.
    }
  }
}

/** Call it when the member's processes have ended. Throws while one of its containers runs. */
export async function endContainers(
  record: string,
  own: OwnContainers,
  warn: (text: string) => void,
): Promise<void> {
  for (const [engine, { identities, started }] of Object.entries(own)) {
    // Two members may share a project of Compose. What either may have started ends with the last.
    const others = startedByOthers(record);
    const alone = started.filter(({ name, isSure }) => isSure || !others.some((each) => each.name === name));
    if (alone.length < started.length)
      recordContainers(record, Object.assign(own, { [engine]: { identities, started: alone } }), warn);
    if (alone.length === 0) continue;
    const all = await containersAfter(engine, bootNow());
    const left = all === null ? alone.filter(stillRuns) : followed(alone, all).filter(({ pid }) => pid > 0);
    if (left.length === 0) continue;
    warn(
      `its containers have outlasted its stop, and are stopped: ${left.map(({ name }) => name).join(", ")}`,
    );
    const order = ["stop", "-t", String(GRACE_SECONDS), ...left.map(({ id }) => id)];
    if (all !== null) await ask(engine, order).catch(() => {}); // the kill follows
    await Promise.all(left.map(kill));
  }
}
