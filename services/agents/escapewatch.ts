/** Gives an escaped process the tag back that it has lost in both forms, as by `chrt` and `runuser` (G14). */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import type { Millis } from "../../consensus/core/types.ts";
import { messageOf } from "../../errors.ts";
import { cgroupMount } from "./cgroup.ts";
import { unmanagedProcesses } from "./escapees.ts";
import { cgroupOf, processOf } from "./resources/strays.ts";
import { attempt, hasDefaultSlack, ownerOf, tagOf } from "./tags.ts";
import { unguardedOf } from "./unguarded.ts";

const LOOK_MS: Millis = 1000;

export interface EscapeOwner {
  readonly name: string;
  cgroups(): readonly string[];
  /** Its main processes, which may be anywhere and have no tag. */
  mainPids(): readonly number[];
  refused(why: string): void;
}

export class EscapeWatch {
  readonly #node: string;
  readonly #runtimeDirectory: string;
  readonly #owners = new Map<string, EscapeOwner>();
  /** The processes of the last look, each with its member. Null for a stranger's. */
  #known = new Map<number, EscapeOwner | null>();
  #mains = new Map<number, EscapeOwner>();
  #tagging: Promise<void> = Promise.resolve();
  #isLooking = false;

  constructor({ node, runtimeDirectory }: { readonly node: string; readonly runtimeDirectory: string }) {
    this.#node = node;
    this.#runtimeDirectory = runtimeDirectory;
  }

  /** Watches the member until `remove`. A start script ends before its daemon is found. */
  add(owner: EscapeOwner): void {
    this.#owners.set(owner.name, owner);
    if (!this.#isLooking) this.#lookLater();
  }

  has(name: string): boolean {
    return this.#owners.has(name);
  }

  remove(name: string): void {
    this.#owners.delete(name);
  }

  #lookLater(): void {
    this.#isLooking = this.#owners.size > 0;
    const again = (): void => this.#lookLater();
    if (this.#isLooking) setTimeout(() => this.look().then(again, again), LOOK_MS).unref();
    else this.#known.clear();
  }

  /** Call it also before a stop, which ends the parents. It has read the descent when it returns its promise. */
  async look(): Promise<void> {
    if (this.#owners.size === 0) return;
    const [before, mainsBefore] = [this.#known, this.#mains];
    this.#mains = new Map(
      [...this.#owners.values()].flatMap((owner) => owner.mainPids().map((pid) => [pid, owner] as const)),
    );
    // systemd names a main process only after it has begun.
    if ([...this.#mains.keys()].some((pid) => !mainsBefore.has(pid)))
      for (const [pid, owner] of before) if (owner === null) before.delete(pid);
    this.#known = new Map(
      unmanagedProcesses().map((pid) => [
        pid,
        before.has(pid) ? (before.get(pid) ?? null) : this.#ownerByDescent(pid),
      ]),
    );
    const known = this.#known;
    const orphans = [...known.keys()].filter(
      (pid) => !before.has(pid) && !known.get(pid) && !hasDefaultSlack(pid),
    );
    // A stop must also wait for what an earlier look is still tagging.
    const again = (): Promise<void> => this.#tagAll(orphans);
    this.#tagging = this.#tagging.then(again, again);
    await this.#tagging;
  }

  async #tagAll(orphans: readonly number[]): Promise<void> {
    if (orphans.length > 0)
      for (const [pid, owner] of await this.#ownersByMarks(orphans)) this.#known.set(pid, owner);
    for (const [pid, owner] of this.#known)
      if (owner !== null && this.has(owner.name) && ownerOf(this.#runtimeDirectory, pid) === null)
        await this.#tag(pid, owner);
  }

  /** A daemon has lost its parent too. Its environment may still name its member. */
  async #ownersByMarks(pids: readonly number[]): Promise<[number, EscapeOwner][]> {
    const owners = new Map(this.#owners);
    return (await unguardedOf(this.#node, [])).flatMap(({ pid, member }) => {
      const owner = owners.get(member);
      return owner !== undefined && pids.includes(pid) ? [[pid, owner]] : [];
    });
  }

  async #tag(pid: number, owner: EscapeOwner): Promise<void> {
    const words = [`--pid=${pid}`, `--locks=${tagOf(this.#runtimeDirectory, owner.name)}:`];
    const run = promisify(execFile);
    try {
      // The limit of another user's process needs CAP_SYS_RESOURCE, which a container may lack.
      await run("prlimit", words).catch(() => run("prlimit", words, idsOf(pid)));
    } catch (error) {
      const program = processOf(pid)?.program;
      if (program === undefined) return;
      attempt(() => process.kill(pid, "SIGKILL"), false);
      const cause = messageOf(error).trim().split("\n").at(-1);
      owner.refused(
        `no guard ends its process ${program}, which has left its cgroup and lost its tag (${cause}); ` +
          "change the user by setpriv or User=",
      );
    }
  }

  #ownerByDescent(first: number): EscapeOwner | null {
    const owners = [...this.#owners.values()];
    // Of this daemon's children, only a main process is a member's.
    for (let pid = first; pid > 1 && pid !== process.pid; pid = processOf(pid)?.parent ?? 0) {
      const [tagged, place] = [ownerOf(this.#runtimeDirectory, pid), `${cgroupMount()}${cgroupOf(pid)}/`];
      const owner =
        this.#mains.get(pid) ??
        this.#known.get(pid) ??
        owners.find(
          (each) => each.name === tagged || each.cgroups().some((own) => place.startsWith(`${own}/`)),
        );
      if (owner !== undefined) return owner;
    }
    return null;
  }
}

function idsOf(pid: number): { uid: number; gid: number } {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return { uid: Number(/^Uid:\s+(\d+)/m.exec(status)?.[1]), gid: Number(/^Gid:\s+(\d+)/m.exec(status)?.[1]) };
}
