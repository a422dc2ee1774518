/**
 * Notes which of a member's units end only by their stop commands. systemd drops those when a unit is masked, removed
 * or rewritten, and its stop then succeeds without having done anything (G8).
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { LeaseholdError } from "../../../errors.ts";
import { filesOf } from "../files.ts";
import type { Runs } from "../processless.ts";
import { Sightings, sightingsIn } from "../resources/sightings.ts";
import { bootId } from "../storage/kernelfiles.ts";
import { lastReload } from "../systemctl.ts";
import { attempt } from "../tags.ts";
import { runs, type UnitState, unitStates } from "../unit.ts";
import { onlyTidies } from "../unitstate.ts";

interface Need {
  /** Of a unit without a process, all stop commands count. Of a server, only its ExecStopPost= do. */
  readonly of: "stops" | "cleanups";
  /** A command that takes the place of another is believed, as after an upgrade. */
  readonly count: number;
  readonly startedAt: number;
  /** The reload of systemd after which it was seen with them all. */
  readonly reload?: number | undefined;
  /** `lacking`: it runs without some. `skipped`: it has ended so. */
  readonly phase: "whole" | "lacking" | "skipped";
}

/** By unit. */
type Needs = Readonly<Record<string, Need>>;

function countIn(state: UnitState, of: Need["of"]): number {
  const commands = state[of] ?? [];
  const ending = new Set(commands.filter((words) => !onlyTidies(words)).map(String));
  // A unit without a process may have nothing else.
  return ending.size + (of === "stops" && commands.length > 0 ? 1 : 0);
}

function needOf(state: UnitState, run: Runs[string] | undefined, hasHardProofs: boolean): Need | undefined {
  // A start that fails is followed only by ExecStopPost=.
  const isStarting = run === undefined && state.remainsAfterExit === true;
  const of = run?.isProcessless || (isStarting && countIn(state, "cleanups") === 0) ? "stops" : "cleanups";
  const count = of === "stops" || isStarting || hasHardProofs ? countIn(state, of) : 0;
  return count > 0 ? { of, count, startedAt: state.startedAt, phase: "whole" } : undefined;
}

/** What a new state makes of a need. Undefined once the unit has ended by its commands. */
function judged(need: Need, state: UnitState, reload: number): Need | undefined {
  const isWhole = countIn(state, need.of) >= need.count;
  const wasWhole = need.phase === "whole";
  if (need.phase === "skipped") return need;
  if (!runs(state) && state.active !== "deactivating" && !state.busy) {
    // systemd reads the files of a unit that has ended anew, but those of one that runs only at a reload.
    if (!(isWhole || reload === need.reload) || !wasWhole) return { ...need, phase: "skipped" };
    return state.active === "failed" && (state.hasBrokenStop || state.cleanup === "undone")
      ? need
      : undefined;
  }
  if (!isWhole && !wasWhole && state.startedAt !== need.startedAt) return { ...need, phase: "skipped" };
  // Commands that come back in the middle of a stop may be too late.
  const phase = isWhole && (wasWhole || runs(state)) ? "whole" : "lacking";
  return { ...need, startedAt: state.startedAt, phase };
}

export class StopCommands {
  readonly #runtimeDirectory: string;
  readonly #sightings: Sightings;
  readonly #warn: (name: string, text: string) => void;

  constructor(runtimeDirectory: string, warn: (name: string, text: string) => void) {
    [this.#runtimeDirectory, this.#warn] = [runtimeDirectory, warn];
    // With ProcSubset=pid, the daemon sees no boot id.
    this.#sightings = new Sightings(runtimeDirectory, attempt(bootId, ""));
  }

  /** Call it with each state of a member. `record` is null before its start. */
  note(name: string, unit: string, state: UnitState, record: Runs | null, hasHardProofs: boolean): void {
    const states = new Map([[unit, state], ...state.parts]);
    const needs = { ...this.#judged(name, states) };
    for (const [each, own] of states) {
      if ((needs[each]?.phase ?? "whole") !== "whole" || (record !== null && !runs(own))) continue;
      const need = needOf(own, record?.[each], hasHardProofs);
      if (need === undefined) delete needs[each];
      else needs[each] = { ...need, reload: state.reload };
    }
    this.#keep(name, needs);
  }

  /** Asks systemd, which no longer lists a masked part with its unit. Call it after a reload. */
  async review(name: string): Promise<void> {
    const units = Object.keys(this.#needsOf(name));
    if (units.length > 0) this.#keep(name, this.#judged(name, await unitStates(units)));
  }

  /** Before a stop: the commands may have come back since the last look. */
  async reviewIfLacking(name: string): Promise<void> {
    if (Object.values(this.#needsOf(name)).some(({ phase }) => phase === "lacking")) await this.review(name);
  }

  /** Those that run, or whose stop has failed. The member's stop misses a part that has lost its PartOf=. */
  async unended(name: string): Promise<string[]> {
    await this.review(name);
    return Object.keys(this.#needsOf(name));
  }

  /** Of a member that is down. */
  async mayHaveLeftWork(name: string): Promise<boolean> {
    return (await this.#wereSkipped(name)) || Object.keys(this.#needsOf(name)).length > 0;
  }

  /** That lasts until an operator's `forget`. */
  async #wereSkipped(name: string): Promise<boolean> {
    await this.review(name);
    const ended = Object.entries(this.#needsOf(name)).map(([unit, need]): [string, Need] => [
      unit,
      need.phase === "whole" ? need : { ...need, phase: "skipped" },
    ]);
    this.#keep(name, Object.fromEntries(ended));
    return this.#sightings.has(memberOf(name));
  }

  /** Throws LeaseholdError "service". */
  async verify(name: string, unit: string): Promise<void> {
    if (await this.#wereSkipped(name))
      throw new LeaseholdError(
        "service",
        `${unit} or a part of it was masked, removed or rewritten, and has lost its stop command. What it has set ` +
          `up may remain; clean up, and run on that machine: leasehold forget ${name}`,
      );
  }

  #judged(name: string, states: ReadonlyMap<string, UnitState>): Needs {
    const entries = Object.entries(this.#needsOf(name)).flatMap(([unit, before]) => {
      const state = states.get(unit);
      const need = state === undefined ? before : judged(before, state, lastReload());
      if (need?.phase === "lacking" && before.phase === "whole")
        this.#warn(name, `${unit} has lost a stop command; put that back before it stops, or its stop fails`);
      if (need?.phase === "skipped")
        this.#warn(
          name,
          `${unit} has ended without a stop command; clean up, and run: leasehold forget ${name}`,
        );
      return need === undefined ? [] : [[unit, need] as const];
    });
    return Object.fromEntries(entries);
  }

  #keep(name: string, needs: Needs): void {
    let kept = Object.entries(needs);
    if (kept.some(([, { phase }]) => phase === "skipped")) {
      this.#sightings.add(memberOf(name));
      // In a full folder, only the former list would tell the next daemon.
      if (!sightingsIn(this.#runtimeDirectory).some((each) => each.name === name)) return;
      kept = kept.filter(([, { phase }]) => phase !== "skipped");
    }
    const [file, next] = [filesOf(this.#runtimeDirectory, name).stopCommands, Object.fromEntries(kept)];
    if (isDeepStrictEqual(next, this.#needsOf(name))) return;
    if (kept.length === 0) rmSync(file, { force: true });
    else {
      writeFileSync(`${file}.new`, JSON.stringify(next), { mode: 0o600 });
      renameSync(`${file}.new`, file);
    }
  }

  #needsOf(name: string): Needs {
    try {
      return JSON.parse(readFileSync(filesOf(this.#runtimeDirectory, name).stopCommands, "utf8"));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return {};
      throw error;
    }
  }
}

const memberOf = (name: string) => ({ name, shape: "stop commands" });
