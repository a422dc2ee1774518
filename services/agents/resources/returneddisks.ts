/** A group has stopped only when its disks are reserved or found unused, because no probe may follow (X11). */
import { mountedNameOf } from "../../disknames.ts";
import type { ResourceSpec } from "../../port.ts";
import { groupOf } from "../files.ts";
import type { ReservedDisks } from "../storage/reserveddisks.ts";
import type { ProbeFinding } from "./probe.ts";

export class ReturnedDisks {
  readonly #disks: ReservedDisks;
  readonly #probe: (spec: ResourceSpec) => Promise<ProbeFinding | null>;
  #known: readonly ResourceSpec[] = [];
  /** By group: the members whose disks have been free here. Null if a start has reported one as in use. */
  readonly #freed = new Map<string, readonly ResourceSpec[] | null>();

  constructor(disks: ReservedDisks, probe: (spec: ResourceSpec) => Promise<ProbeFinding | null>) {
    this.#disks = disks;
    this.#probe = probe;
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
    if (all.length > 0) this.#freed.set(group, all);
  }

  /** For the stop of what an earlier daemon has started. */
  inherited(group: string): void {
    if (!this.#freed.has(group)) this.freed(group);
  }

  foundInUse(group: string): void {
    this.#freed.set(group, null);
  }

  /** Call it after each stop or kill of a member. Throws after the last, while something else has a disk. */
  async require(member: string): Promise<void> {
    const group = groupOf(member);
    for (const spec of this.#freed.get(group) ?? []) {
      const state = await this.#disks.takeBack(group, mountedNameOf(spec));
      if (state === "in-use") return;
      // A member's own stop has just looked.
      if (state === "safe" || (state === "uncovered" && spec.name === member)) continue;
      const found = await this.#probe(spec);
      if (found?.type === "active" && !found.isDoubt)
        throw new Error(`the disk of ${spec.name} is in use without the group: ${found.why}`);
    }
    if (this.#freed.get(group) !== null) this.#freed.delete(group);
  }
}
