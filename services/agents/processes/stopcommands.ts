/**
 * Notes which of a member's units end only by a stop command. systemd drops that command when a unit is masked, removed
 * or rewritten, and its stop then succeeds without having done anything (G8).
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { LeaseholdError } from "../../../errors.ts";
import { filesOf } from "../files.ts";
import type { Runs } from "../processless.ts";
import { Sightings, sightingsIn } from "../resources/sightings.ts";
import { bootId } from "../storage/kernelfiles.ts";
import { attempt } from "../tags.ts";
import { type UnitState, unitStates } from "../unit.ts";

const hasStopCommand = (state: UnitState | undefined): boolean =>
  state?.loaded === true &&
  (state.endsBy !== undefined || state.cleanup !== undefined || (state.stops ?? []).length > 0);

export class StopCommands {
  readonly #runtimeDirectory: string;
  readonly #sightings: Sightings;

  constructor(runtimeDirectory: string) {
    this.#runtimeDirectory = runtimeDirectory;
    // With ProcSubset=pid, the daemon sees no boot id.
    this.#sightings = new Sightings(runtimeDirectory, attempt(bootId, ""));
  }

  /** Call it with each state of a running member. A unit stays noted until the member's end. */
  note(name: string, unit: string, state: UnitState, runs: Runs, hasHardProofs: boolean): void {
    const noted = this.#notedFor(name);
    const added = [[unit, state] as const, ...state.parts].flatMap(([each, own]) => {
      const needsIt = runs[each]?.isProcessless || (hasHardProofs && own.cleanup !== undefined);
      return needsIt && hasStopCommand(own) && !noted.includes(each) ? each : [];
    });
    if (added.length === 0) return;
    const file = this.#fileOf(name);
    writeFileSync(`${file}.new`, [...noted, ...added].join("\n"), { mode: 0o600 });
    renameSync(`${file}.new`, file);
  }

  /** Whether a stop of the member cannot have run them all. That lasts until an operator's `forget`. */
  async wereSkipped(name: string): Promise<boolean> {
    const [noted, member] = [this.#notedFor(name), { name, shape: "stop commands" }];
    const states = noted.length === 0 ? undefined : await unitStates(noted);
    if (noted.some((unit) => !hasStopCommand(states?.get(unit)))) {
      this.#sightings.add(member);
      // In a full folder, only this list would tell the next daemon.
      if (sightingsIn(this.#runtimeDirectory).some((each) => each.name === name))
        rmSync(this.#fileOf(name), { force: true });
    }
    return this.#sightings.has(member);
  }

  /** Throws LeaseholdError "service". */
  async verify(name: string, unit: string): Promise<void> {
    if (await this.wereSkipped(name))
      throw new LeaseholdError(
        "service",
        `${unit} or a part of it was masked, removed or rewritten, and has lost its stop command. What it has set ` +
          `up may remain; clean up, and run on that machine: leasehold forget ${name}`,
      );
  }

  #fileOf(name: string): string {
    return filesOf(this.#runtimeDirectory, name).stopCommands;
  }

  #notedFor(name: string): string[] {
    try {
      return readFileSync(this.#fileOf(name), "utf8").split("\n");
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
      throw error;
    }
  }
}
