/**
 * Tells the next daemon which members were starting, and since when their calls have no verdict (G14). No watcher runs
 * between two daemons, so that one judges by the units that have begun.
 */
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { bootId } from "../storage/kernelfiles.ts";
import { attempt } from "../tags.ts";
import { monotonicNow } from "../unit.ts";
import { afterRecentCalls, type Call, settleCalls } from "./calls.ts";
import type { LeftWork } from "./leftwork.ts";
import { startedUnitsIn } from "./startedunits.ts";
import { BY_TIME, callsSince, mayOutlast, unitsWithoutCause } from "./uncausedunits.ts";

const SUFFIX = ".unjudged";
/** By then, the guard has ended a member whose daemon has not come back. */
const GAP_MS: Millis = 60_000;

/** How long the verdict on a call that was read may take. */
const VERDICT_MS: Millis = 2000;
const RENEW_MS: Millis = 1000;
/** The calls of other programs meanwhile. No member can have this name. */
const STRANGERS = "@strangers";

/** The times are by the boot-time clock. */
export interface Start {
  readonly name: string;
  readonly runtimeDirectory: string;
  readonly beganAt: Millis;
  /** Since when its calls have no verdict, if those before `judgedUntil` have one. Null once the start is over. */
  openSince(judgedUntil: Millis): Millis | null;
}

const fileOf = ({ runtimeDirectory, name }: Pick<Start, "runtimeDirectory" | "name">): string =>
  join(runtimeDirectory, name + SUFFIX);

/** Never throws: a start must not fail for a full /run. */
function write(file: string, fields: object): void {
  attempt(() => {
    writeFileSync(`${file}.new`, JSON.stringify({ boot: bootId(), ...fields }), { mode: 0o600 });
    renameSync(`${file}.new`, file);
  }, undefined);
}

/** Nothing if it is of another boot. */
function read(file: string): { readonly since?: Millis; readonly calls?: readonly Call[] } {
  const { boot, ...fields } = attempt(() => JSON.parse(readFileSync(file, "utf8")), {});
  return boot === bootId() ? fields : {};
}

const noted = new Set<Start>();
let isRenewing = false;

function noteStrangers(): void {
  const calls = callsSince(bootNow() - VERDICT_MS - 2 * RENEW_MS).filter(({ isWatched }) => !isWatched);
  for (const folder of new Set([...noted].map(({ runtimeDirectory }) => runtimeDirectory)))
    write(join(folder, STRANGERS), { calls });
}

/** A unit has one for each part, and they share a file. */
export function dropNote(start: Start): void {
  if (noted.delete(start) && ![...noted].some((other) => fileOf(other) === fileOf(start)))
    rmSync(fileOf(start), { force: true });
}

async function renewNotes(): Promise<void> {
  isRenewing = true;
  while (noted.size > 0) {
    await wait(RENEW_MS, null, { ref: false });
    const judgedUntil = bootNow() - VERDICT_MS;
    const isSettled = await settleCalls();
    for (const start of noted) {
      const since = start.openSince(judgedUntil);
      if (since === null) dropNote(start);
      else if (isSettled)
        write(fileOf(start), { since: Math.max(start.beganAt, Math.min(since, judgedUntil)) });
    }
  }
  isRenewing = false;
}

/** Until the start is over, or `dropNote`. */
export function keepNoted(start: Start): void {
  if (start.openSince(start.beganAt) === null) return;
  noted.add(start);
  write(fileOf(start), { since: start.beganAt });
  afterRecentCalls.add(noteStrangers);
  if (!isRenewing) void renewNotes();
}

/** Those that an earlier daemon has left. */
export class OpenStarts {
  readonly #folder: string;
  readonly #leftWork: LeftWork;
  readonly #strangers: readonly Call[];
  readonly #since = new Map<string, Millis>();

  constructor(runtimeDirectory: string, leftWork: LeftWork) {
    [this.#folder, this.#leftWork] = [runtimeDirectory, leftWork];
    this.#strangers = read(join(runtimeDirectory, STRANGERS)).calls ?? [];
    for (const file of readdirSync(runtimeDirectory).filter((each) => each.endsWith(SUFFIX))) {
      const { since } = read(join(runtimeDirectory, file));
      if (since !== undefined) this.#since.set(file.slice(0, -SUFFIX.length), since);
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
    const systemUnits = [...(await unitsWithoutCause(since, { earlier: this.#strangers }))].flatMap(
      ([unit, state]) =>
        mayOutlast(state) &&
        state.startedAt + bootNow() - monotonicNow() <= since + GAP_MS &&
        (own!.includes(unit) || !ofOthers!.includes(unit))
          ? unit
          : [],
    );
    if (!this.#since.delete(member)) return;
    const refusal = `it has systemd run ${systemUnits.join(", ")}, where no guard ends it with the lease${BY_TIME}`;
    if (systemUnits.length > 0) this.#leftWork.record(member, { refusal, processes: [], systemUnits });
    rmSync(fileOf({ runtimeDirectory: this.#folder, name: member }), { force: true });
  }
}
