/** Gives an escaped process the tag back that it has lost in both forms, as by `chrt` and `runuser` (G14). */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { Millis } from "../../consensus/core/types.ts";
import { messageOf } from "../../errors.ts";
import { cgroupMount } from "./cgroup.ts";
import { ownerOf, unmanagedProcesses } from "./escapees.ts";
import { recallMain } from "./exec.ts";
import { filesOf } from "./files.ts";
import { cgroupOf, processOf } from "./resources/strays.ts";
import { tagOf } from "./tags.ts";

const LOOK_MS: Millis = 1000;

export interface EscapeOwner {
  readonly name: string;
  cgroups(): readonly string[];
  isOver(): boolean;
  warn(text: string): void;
}

export class EscapeWatch {
  readonly #runtimeDirectory: string;
  readonly #owners = new Map<string, EscapeOwner>();
  /** The processes of the last look, each with its member. Null for a stranger's. */
  #known = new Map<number, EscapeOwner | null>();
  #isLooking = false;

  constructor(runtimeDirectory: string) {
    this.#runtimeDirectory = runtimeDirectory;
  }

  /** Watches the member until it is over. */
  add(owner: EscapeOwner): void {
    this.#owners.set(owner.name, owner);
    if (!this.#isLooking) this.#lookLater();
  }

  #lookLater(): void {
    this.#isLooking = this.#owners.size > 0;
    const again = (): void => this.#lookLater();
    if (this.#isLooking) setTimeout(() => this.look().then(again, again), LOOK_MS).unref();
    else this.#known.clear();
  }

  /** Call it also before a stop, which ends the parents. It has read the descent when it returns its promise. */
  async look(): Promise<void> {
    for (const [name, owner] of this.#owners) if (owner.isOver()) this.#owners.delete(name);
    if (this.#owners.size === 0) return;
    const before = this.#known;
    this.#known = new Map(
      unmanagedProcesses().map((pid) => [
        pid,
        before.has(pid) ? (before.get(pid) ?? null) : this.#ownerByDescent(pid),
      ]),
    );
    for (const [pid, owner] of this.#known) {
      if (owner === null || ownerOf(this.#runtimeDirectory, pid) !== null) continue;
      const limit = `--locks=${tagOf(this.#runtimeDirectory, owner.name)}:`;
      await promisify(execFile)("prlimit", [`--pid=${pid}`, limit]).catch((error) => {
        if (processOf(pid) === null) return;
        this.#known.set(pid, null);
        owner.warn(`no guard ends its process ${pid}, which has left its cgroup: ${messageOf(error)}`);
      });
    }
  }

  #ownerByDescent(first: number): EscapeOwner | null {
    const owners = [...this.#owners.values()];
    for (let pid = first, child = first; pid > 1; [child, pid] = [pid, processOf(pid)?.parent ?? 0]) {
      // Of this daemon's children, only a command is a member's.
      if (pid === process.pid)
        return (
          owners.find(({ name }) => recallMain(filesOf(this.#runtimeDirectory, name).main)?.pid === child) ??
          null
        );
      const [tagged, place] = [ownerOf(this.#runtimeDirectory, pid), `${cgroupMount()}${cgroupOf(pid)}/`];
      const owner =
        this.#known.get(pid) ??
        owners.find(
          (each) => each.name === tagged || each.cgroups().some((own) => place.startsWith(`${own}/`)),
        );
      if (owner !== undefined) return owner;
    }
    return null;
  }
}
