/**
 * Tells the next daemon which members were starting, and since when their calls have no verdict (G14). No watcher runs
 * between two daemons, so that one judges by the units that have begun.
 */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { bootId } from "../storage/kernelfiles.ts";
import { attempt } from "../tags.ts";
import { monotonicNow } from "../unit.ts";
import type { LeftWork } from "./leftwork.ts";
import { startedUnitsIn } from "./startedunits.ts";
import { BY_TIME, mayOutlast, unitsWithoutCause } from "./uncausedunits.ts";

const SUFFIX = ".unjudged";
/** By then, the guard has ended a member whose daemon has not come back. */
const GAP_MS: Millis = 60_000;

export const fileOfOpenStart = (folder: string, member: string): string => join(folder, member + SUFFIX);

/** `since` is by the boot-time clock. Never throws: a start must not fail for a full /run. */
export function noteOpenStart(file: string, since: Millis): void {
  // In place, because a crash after a truncation would lose the note.
  const text = JSON.stringify({ boot: bootId(), since: Math.floor(since) }).padEnd(100);
  attempt(() => writeFileSync(file, text, { mode: 0o600, flag: existsSync(file) ? "r+" : "w" }), undefined);
}

/** Those that an earlier daemon has left. */
export class OpenStarts {
  readonly #folder: string;
  readonly #leftWork: LeftWork;
  readonly #since = new Map<string, Millis>();

  constructor(runtimeDirectory: string, leftWork: LeftWork) {
    [this.#folder, this.#leftWork] = [runtimeDirectory, leftWork];
    for (const file of readdirSync(runtimeDirectory).filter((each) => each.endsWith(SUFFIX))) {
      const { boot, since } = attempt(
        () => JSON.parse(readFileSync(join(runtimeDirectory, file), "utf8")),
        {},
      );
      if (boot === bootId()) this.#since.set(file.slice(0, -SUFFIX.length), since);
      else rmSync(join(runtimeDirectory, file), { force: true });
    }
  }

  members(): string[] {
    return [...this.#since.keys()];
  }

  /** Records what has begun without a cause as the member's work. Throws if systemd does not answer. */
  async judge(member: string): Promise<void> {
    const since = this.#since.get(member);
    if (since === undefined) return;
    const [own, ofOthers] = [true, false].map((isOwn) =>
      startedUnitsIn(this.#folder).flatMap(([name, units]) => ((name === member) === isOwn ? units : [])),
    );
    const systemUnits = [...(await unitsWithoutCause(since))].flatMap(([unit, state]) =>
      mayOutlast(state) &&
      state.startedAt + bootNow() - monotonicNow() <= since + GAP_MS &&
      (own!.includes(unit) || !ofOthers!.includes(unit))
        ? unit
        : [],
    );
    if (!this.#since.delete(member)) return;
    const refusal = `it has systemd run ${systemUnits.join(", ")}, where no guard ends it with the lease${BY_TIME}`;
    if (systemUnits.length > 0) this.#leftWork.record(member, { refusal, processes: [], systemUnits });
    rmSync(fileOfOpenStart(this.#folder, member), { force: true });
  }
}
