/**
 * The disk keeper is a small process that holds a disk open exclusively. The kernel then refuses to mount, check or
 * format it, as it does on the holder (X11).
 */
import { spawn } from "node:child_process";
import { statSync } from "node:fs";
import type { Socket } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { keepDescriptorsFromChildren } from "../../../network/kernel/syscalls.ts";
import type { DiskReservation } from "../../port.ts";
import { createCgroup, killAll, processesIn, removeCgroup } from "../cgroup.ts";
import { CLOCK_CALL } from "../perl.ts";
import { KEEPER, TITLE } from "./keeperscript.ts";
import { namesIn, realPathOf, textOf } from "./kernelfiles.ts";

const END_MS: Millis = 5000;

/** Has a cgroup for each keeper. No service can have this name. */
export const keepersIn = (home: string): string => join(home, "@keepers");

export interface Keeper {
  /** Also true before it has entered its cgroup. */
  isAlive(): boolean;
  /** It runs, and has not been told to begin. */
  isWaiting(): boolean;
  /** Makes it begin at this time of the boot-time clock, unless it gets another. Never blocks. */
  waitUntil(deadline: Millis): void;
  /** Resolves after its first attempt, or after `patience` if a disk hangs. */
  begin(patience: Millis): Promise<void>;
  /** Also works before it has entered its cgroup. */
  kill(): void;
}

export interface DiskPlaces {
  readonly path: string;
  /** Such as `LABEL=data`, or empty. */
  readonly tag: string;
  /** Whether all devices that this node sees are its own. */
  readonly maySearch: boolean;
}

/** Throws if the cgroup cannot be made. */
export function startKeeper(
  cgroup: string,
  disk: DiskReservation,
  { path, tag, maySearch }: DiskPlaces,
): Keeper {
  const [type = "", uuid = ""] = disk.fileSystem.split(" ");
  const wwid = /^wwid ([^,]+)/.exec(disk.medium)?.[1] ?? "";
  const args = [CLOCK_CALL, cgroup, disk.group, path, tag, type, uuid, wwid, maySearch ? "1" : ""];
  createCgroup(cgroup);
  keepDescriptorsFromChildren();
  const child = spawn("perl", ["-e", KEEPER, TITLE, ...args], {
    detached: true,
    stdio: ["pipe", "pipe", "ignore"],
    env: { PATH: `${process.env.PATH ?? ""}:/usr/sbin:/usr/bin:/sbin:/bin`, LC_ALL: "C" },
    cwd: "/",
  });
  let isWaiting = true;
  const attempted = new Promise<void>((resolve) => {
    child.once("error", () => resolve()).once("exit", () => resolve());
    child.stdout.once("data", () => resolve());
  }).then(() => {
    isWaiting = false;
    child.stdout.destroy();
  });
  child.unref();
  for (const pipe of [child.stdin, child.stdout]) (pipe as Socket).on("error", () => {}).unref();
  return {
    isAlive: () => child.pid !== undefined && child.exitCode === null && child.signalCode === null,
    isWaiting: () => isWaiting,
    kill: () => void child.kill("SIGKILL"),
    waitUntil(deadline) {
      if (child.stdin.writableLength === 0)
        child.stdin.write(`${Math.floor(Math.min(deadline / 10, 9e15))}\n`);
    },
    begin(patience) {
      isWaiting = false;
      child.stdin.end();
      return new Promise((resolve) => {
        const timer = setTimeout(resolve, patience);
        void attempted.then(resolve).then(() => clearTimeout(timer));
      });
    },
  };
}

/** Leaves out the programs by which they read a disk. One that waits for a dead disk outlives its keeper. */
export const keeperProcesses = (cgroup: string): number[] =>
  processesIn(cgroup).filter((pid) => textOf(`/proc/${pid}/comm`).replace(/^@/, "") === TITLE);

/** Resolves once the kernel has closed their disks, or after five seconds. */
export async function endKeepers(cgroup: string): Promise<void> {
  const end = performance.now() + END_MS;
  // Before Linux 5.14, a spare may have started the next one meanwhile.
  for (killAll(cgroup); keeperProcesses(cgroup).length > 0 && performance.now() < end; killAll(cgroup))
    await sleep(1);
  removeCgroup(cgroup);
}

function deviceAt(path: string): number | null {
  try {
    const found = statSync(path);
    return found.isBlockDevice() ? found.rdev : null;
  } catch {
    return null; // The keeper has ended, or closed it.
  }
}

const devicesIn = (cgroup: string): string[] =>
  keeperProcesses(cgroup)
    .flatMap((pid) => namesIn(`/proc/${pid}/fd`).map((file) => `/proc/${pid}/fd/${file}`))
    .filter((file) => deviceAt(file) !== null);

export const keptDevices = (cgroup: string): string[] =>
  devicesIn(cgroup).flatMap((file) => realPathOf(file) ?? []);

/** Whether a keeper has claimed the device, so that nothing else has. */
export function isKept(device: string, home: string): boolean {
  const sought = deviceAt(device);
  return sought !== null && devicesIn(keepersIn(home)).some((file) => deviceAt(file) === sought);
}
