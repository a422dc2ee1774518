/** A group has stopped only when its disks are reserved or found unused, because no probe may follow (X11). */
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../../../errors.ts";
import { mountedNameOf } from "../../disknames.ts";
import type { ResourceSpec } from "../../port.ts";
import { groupOf } from "../files.ts";
import type { ReservedDisks } from "../storage/reserveddisks.ts";
import type { ProbeFinding } from "./probe.ts";

export interface ReturnedDisksDeps {
  readonly disks: ReservedDisks;
  readonly probe: (spec: ResourceSpec) => Promise<ProbeFinding | null>;
  /** Has a file for each group, because the next daemon must repeat a stop that has failed. */
  readonly runtimeDirectory: string;
  readonly onTrouble: (name: string, text: string) => void;
}

const SUFFIX = ".free-disks";

export class ReturnedDisks {
  readonly #deps: ReturnedDisksDeps;
  #known: readonly ResourceSpec[] = [];
  /** By group: the members whose disks have been free here. Null if a start has reported one as in use. */
  readonly #freed = new Map<string, readonly ResourceSpec[] | null>();

  constructor(deps: ReturnedDisksDeps) {
    this.#deps = deps;
    for (const file of readdirSync(deps.runtimeDirectory).filter((name) => name.endsWith(SUFFIX))) {
      const specs = JSON.parse(readFileSync(join(deps.runtimeDirectory, file), "utf8"));
      this.#freed.set(file.slice(0, -SUFFIX.length), specs);
    }
  }

  /** Takes the document's resources. */
  follow(specs: readonly ResourceSpec[]): void {
    this.#known = specs.filter((spec) => mountedNameOf(spec) !== "");
  }

  /** Call it at each start of a member. */
  freed(group: string, started: ResourceSpec | null = null): void {
    const specs = this.#freed.get(group) ?? this.#known.filter(({ name }) => groupOf(name) === group);
    const own = started !== null && mountedNameOf(started) !== "" ? [started] : [];
    const all = [...specs.filter(({ name }) => name !== started?.name), ...own];
    if (all.length > 0) this.#set(group, all);
  }

  /** For the stop of what an earlier release has started. */
  inherited(group: string): void {
    if (!this.#freed.has(group)) this.freed(group);
  }

  foundInUse(group: string): void {
    this.#set(group, null);
  }

  /** A member of each group whose stop has not ended, although it has none of these `running`. */
  unreturned(running: readonly string[]): string[] {
    const groups = new Set(running.map(groupOf));
    return [...this.#freed].flatMap(([group, specs]) => (groups.has(group) ? [] : (specs?.[0]?.name ?? [])));
  }

  /**
   * Call it after each stop or kill of a member. Throws after the last, while something else has a disk. `hasLooked`:
   * that stop has asked the member's agent.
   */
  async require(member: string, hasLooked: boolean): Promise<void> {
    const group = groupOf(member);
    const specs = this.#freed.get(group);
    for (const spec of specs ?? []) {
      const state = await this.#deps.disks.takeBack(group, mountedNameOf(spec));
      if (state === "in-use") return;
      if (state === "safe" || (state === "uncovered" && spec.name === member && hasLooked)) continue;
      const found = await this.#deps.probe(spec);
      if (found?.type === "active" && !found.isDoubt)
        throw new Error(`the disk of ${spec.name} is in use without the group: ${found.why}`);
    }
    // A start may have come meanwhile.
    if (specs && this.#freed.get(group) === specs) this.#set(group, undefined);
  }

  #set(group: string, specs: readonly ResourceSpec[] | null | undefined): void {
    if (specs === undefined) this.#freed.delete(group);
    else this.#freed.set(group, specs);
    const file = join(this.#deps.runtimeDirectory, group + SUFFIX);
    try {
      if (specs) {
        writeFileSync(`${file}.new`, JSON.stringify(specs), { mode: 0o600 });
        renameSync(`${file}.new`, file);
      } else rmSync(file, { force: true });
    } catch (error) {
      this.#deps.onTrouble(
        group,
        `the next daemon would not know that its disk is free: ${messageOf(error)}`,
      );
    }
  }
}
