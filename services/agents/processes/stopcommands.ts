/**
 * Notes which of a member's units end only by their stop commands. systemd drops those when a unit is masked, removed
 * or rewritten, and its stop then succeeds without having done anything. A setting can hide their failure too (G8).
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { LeaseholdError, messageOf } from "../../../errors.ts";
import { filesOf } from "../files.ts";
import type { Runs } from "../processless.ts";
import { Sightings, sightingsIn } from "../resources/sightings.ts";
import { bootId } from "../storage/kernelfiles.ts";
import { attempt } from "../tags.ts";
import { runs, type UnitState, unitStates } from "../unit.ts";
import { onlyTidies } from "../unitstate.ts";
import { LoadedUnits } from "./loadedunits.ts";

interface Need {
  /** Of a unit without a process, all stop commands count. Of a server, only its ExecStopPost= do. */
  readonly of: "stops" | "cleanups";
  /** A command that takes the place of another is believed, as after an upgrade. */
  readonly count: number;
  readonly startedAt: number;
  /** It was noted before its start. Until that, systemd shows how its last run has ended. */
  readonly isEarly?: boolean;
  /** Without hard proofs, a status that the unit excuses is a success. */
  readonly hasHardProofs?: boolean;
  /** `lacking`: it runs without some. `skipped`: it has ended so. `hidden`: one has failed, and the unit has not. */
  readonly phase: "whole" | "lacking" | Fault;
}

/** These last until an operator's `forget`. */
const FAULTS = {
  skipped: {
    shape: "stop commands",
    what: "was masked, removed or rewritten, and has lost its stop command",
  },
  hidden: {
    shape: "hidden failure",
    what:
      "has a stop command that did not show a success, which its SuccessExitStatus= or CollectMode= hides " +
      "(write a - before a command whose failure does not matter)",
  },
};
type Fault = keyof typeof FAULTS;
const isFault = (phase: string): phase is Fault => phase in FAULTS;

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
  const { startedAt } = state;
  return count > 0
    ? { of, count, startedAt, isEarly: !runs(state), hasHardProofs, phase: "whole" }
    : undefined;
}

/** What a new state makes of a need. Undefined once the unit has ended by its commands. */
function judged(need: Need, state: UnitState): Need | undefined {
  const isWhole = countIn(state, need.of) >= need.count;
  const wasWhole = need.phase === "whole";
  if (isFault(need.phase)) return need;
  if (!runs(state) && state.active !== "deactivating" && !state.busy) {
    if (!isWhole || !wasWhole) return { ...need, phase: "skipped" };
    const isHidden = state.hiddenFailures?.some((kind) => kind === "ExecStopPost" || need.of === "stops");
    const hasRun = !need.isEarly || state.startedAt !== need.startedAt;
    if (hasRun && need.hasHardProofs && isHidden && state.active !== "failed")
      return { ...need, phase: "hidden" };
    return state.active === "failed" && (state.hasBrokenStop || state.cleanup === "undone")
      ? need
      : undefined;
  }
  if (!isWhole && !wasWhole && state.startedAt !== need.startedAt) return { ...need, phase: "skipped" };
  // Commands that come back in the middle of a stop may be too late.
  const phase = isWhole && (wasWhole || runs(state)) ? "whole" : "lacking";
  const isEarly = need.isEarly === true && state.startedAt === need.startedAt;
  return { ...need, startedAt: state.startedAt, isEarly, phase };
}

export class StopCommands {
  readonly #runtimeDirectory: string;
  readonly #sightings: Sightings;
  readonly #loaded = new LoadedUnits();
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
      else needs[each] = need;
    }
    this.#keep(name, needs);
  }

  /** Whether the unit has yet to end by its commands, as of the last look. */
  awaits(name: string, unit: string): boolean {
    return unit in this.#needsOf(name);
  }

  /** Resolves once systemd keeps the results of the units that were noted. */
  settled(): Promise<void> {
    return this.#loaded.settled();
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
    return (await this.#faultOf(name)) !== undefined || Object.keys(this.#needsOf(name)).length > 0;
  }

  async #faultOf(name: string): Promise<string | undefined> {
    await this.review(name);
    const ended = Object.entries(this.#needsOf(name)).map(([unit, need]): [string, Need] => [
      unit,
      need.phase === "lacking" ? { ...need, phase: "skipped" } : need,
    ]);
    this.#keep(name, Object.fromEntries(ended));
    return Object.values(FAULTS).find(({ shape }) => this.#sightings.has({ name, shape }))?.what;
  }

  /** Throws LeaseholdError "service". */
  async verify(name: string, unit: string): Promise<void> {
    const fault = await this.#faultOf(name);
    if (fault !== undefined)
      throw new LeaseholdError(
        "service",
        `${unit} or a part of it ${fault}. What it has set up may remain; ` +
          `clean up, and run on that machine: leasehold forget ${name}`,
      );
  }

  #judged(name: string, states: ReadonlyMap<string, UnitState>): Needs {
    const entries = Object.entries(this.#needsOf(name)).flatMap(([unit, before]) => {
      const state = states.get(unit);
      const need = state === undefined ? before : judged(before, state);
      if (need?.phase === "lacking" && before.phase === "whole")
        this.#warn(name, `${unit} has lost a stop command; put that back before it stops, or its stop fails`);
      if (need !== undefined && isFault(need.phase))
        this.#warn(name, `${unit} ${FAULTS[need.phase].what}; clean up, and run: leasehold forget ${name}`);
      return need === undefined ? [] : [[unit, need] as const];
    });
    return Object.fromEntries(entries);
  }

  #keep(name: string, needs: Needs): void {
    const faults = Object.values(needs).flatMap(({ phase }) => (isFault(phase) ? FAULTS[phase] : []));
    for (const { shape } of faults) this.#sightings.add({ name, shape });
    // In a full folder, only the former list would tell the next daemon.
    if (faults.length > 0 && !sightingsIn(this.#runtimeDirectory).some((each) => each.name === name)) return;
    const kept = Object.entries(needs).filter(([, { phase }]) => !isFault(phase));
    const [file, next] = [filesOf(this.#runtimeDirectory, name).stopCommands, Object.fromEntries(kept)];
    const before = this.#needsOf(name);
    const ended = Object.keys(before).filter((unit) => !(unit in next));
    this.#loaded.set(ended, false).catch(() => {}); // a unit that stays in memory does no harm
    this.#loaded
      .set(Object.keys(next), true)
      .catch((error) => this.#warn(name, `systemd may forget how its stop ends: ${messageOf(error)}`));
    if (isDeepStrictEqual(next, before)) return;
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
