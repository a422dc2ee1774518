/** Tells the units that other programs ask for from those that come with a member's order (G14). */
import { basename } from "node:path";
import { hasOwnGuard } from "../reserved.ts";
import { isOrder, reachOf } from "./askedunits.ts";
import { asksFor, type BegunUnit, type UnitRuns } from "./begununits.ts";
import { ANYWHERE, type Call, watchCalls } from "./calls.ts";
import { isOpenedByProgram } from "./launchers.ts";

export class OtherCallers {
  readonly #before: UnitRuns;
  readonly #calls = new Map<string, Call>();
  readonly #reach = new Map<string, readonly string[]>();

  /** `before`: the units that are older than the member's start. */
  constructor(before: UnitRuns, over: AbortSignal) {
    this.#before = before;
    const listener = (call: Call): void => {
      const { words, cgroup } = call;
      if (isOrder(words)) this.#calls.set(`${cgroup} ${words.join(" ")}`, call);
    };
    void watchCalls(ANYWHERE, { tag: 0, youth: 0, until: Number.POSITIVE_INFINITY, listener }, over);
  }

  /** A later unit, or a session of `su`, may have come with the order. */
  #isKnown(cgroup: string): boolean {
    const unit = basename(cgroup);
    if (unit.endsWith(".service")) return this.#before.has(unit) || hasOwnGuard(unit);
    return cgroup !== "" && !/\.service\/(?!leasehold\/)/.test(cgroup) && !isOpenedByProgram(cgroup);
  }

  /** Those of the units that others have asked for, also by way of `theirs`. Throws if systemd does not answer. */
  async among(
    units: readonly BegunUnit[],
    theirs: ReadonlySet<string>,
    isOwn: (call: Call) => boolean,
  ): Promise<ReadonlySet<string>> {
    const found = new Set(theirs);
    for (const call of this.#calls.values()) {
      if (isOwn(call) || !(this.#isKnown(call.cgroup) || found.has(basename(call.cgroup)))) continue;
      const text = call.words.join(" ");
      if (!this.#reach.has(text)) this.#reach.set(text, await reachOf(call.words, 0));
      const made = units.flatMap((each) => (each.isTransient && asksFor(text, each) ? each.unit : []));
      for (const unit of [...this.#reach.get(text)!, ...made]) found.add(unit);
    }
    return found;
  }
}
