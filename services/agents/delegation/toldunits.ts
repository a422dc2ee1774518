/**
 * The units that a holder has seen its member start. Each node keeps their names, so that its probes find such a unit
 * whatever the member's text says (G14).
 */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { checkedName, filesOf } from "../files.ts";
import { namesIn } from "../storage/kernelfiles.ts";
import { hasSystemd } from "../systemctl.ts";
import { attempt } from "../tags.ts";
import { plainStates, type UnitState } from "../unit.ts";
import { unitRuns } from "./begununits.ts";
import { usersOf } from "./requests.ts";
import { isLasting, startedUnitsIn, straysAmong } from "./startedunits.ts";
import { isMachinesUnit, withParts } from "./wrappedunits.ts";

interface Note {
  readonly units: readonly string[];
  /** The ids of the runs that have outlasted the member's stop here. It only needs those units. */
  readonly left: readonly string[];
}

const NO_NOTE: Note = { units: [], left: [] };
const UNFINISHED = "~";

export class ToldUnits {
  readonly #runtimeDirectory: string;
  readonly #folder: string;
  readonly #up = new Set<string>();

  /** The notes outlast a boot, because no holder repeats them while the group is stopped. */
  constructor(runtimeDirectory: string, dataDirectory = runtimeDirectory) {
    this.#runtimeDirectory = runtimeDirectory;
    this.#folder = join(dataDirectory, "told-units");
  }

  /** Call it when a start or an adoption has succeeded. */
  started(member: string): void {
    this.#up.add(member);
  }

  /** What this node has to tell of its members. Only one that is up withdraws what an earlier script has started. */
  toTell(): [string, string[]][] {
    const told = new Map(startedUnitsIn(this.#runtimeDirectory));
    for (const member of namesIn(this.#folder).filter((name) => !name.endsWith(UNFINISHED))) {
      const seen = told.get(member);
      if (this.#up.has(member)) told.set(member, seen ?? []);
      else if (seen !== undefined) told.set(member, [...new Set([...this.kept(member), ...seen])]);
    }
    return [...told];
  }

  kept(member: string): readonly string[] {
    return this.#read(member).units;
  }

  /** Throws errors of the disk. The holder tells it again. */
  keep(member: string, units: readonly string[]): void {
    this.#write(member, { ...this.#read(member), units });
  }

  /** Call it when the member has stopped here. Never throws: without its note, a probe names the unit. */
  async stopped(member: string): Promise<void> {
    this.#up.delete(member);
    const { units } = this.#read(member);
    if (units.length === 0) return;
    const states = await withParts(units)
      .then(plainStates)
      .catch(() => new Map<string, UnitState>());
    const runs = unitRuns();
    const left = [...states.values()].flatMap(({ names: [name = ""] }) => runs.get(name) ?? []);
    attempt(() => this.#write(member, { units, left }), undefined);
  }

  /** For each of these members: its units that run here without it. Throws if systemd does not answer. */
  async straysOf(members: readonly string[]): Promise<Record<string, string[]>> {
    const found: Record<string, string[]> = {};
    for (const member of hasSystemd() ? members : []) {
      const strays = this.#runsHere(member) ? [] : await this.#straysIn(this.#read(member));
      if (strays.length > 0 && !this.#runsHere(member)) found[member] = strays;
    }
    return found;
  }

  /** The machine has a use of its own for a package's helper, and for a unit that the boot starts or another needs. */
  async #straysIn({ units, left }: Note): Promise<string[]> {
    const running = await straysAmong(this.#runtimeDirectory, await withParts(units));
    if (running.length === 0) return [];
    const [runs, strays] = [unitRuns(), [] as string[]];
    for (const [unit, { names }] of await plainStates(running)) {
      if (!unit.endsWith(".service") || left.includes(runs.get(names[0] ?? unit) ?? "")) continue;
      const isNeeded = (await usersOf(unit)).some((user) => !running.includes(user));
      if (!isNeeded && !(await isMachinesUnit(unit)) && (await isLasting(unit))) strays.push(unit);
    }
    return strays;
  }

  #runsHere(member: string): boolean {
    const { permit, startedUnits } = filesOf(this.#runtimeDirectory, member);
    return existsSync(permit) || existsSync(startedUnits);
  }

  #read(member: string): Note {
    return attempt(
      () => JSON.parse(readFileSync(join(this.#folder, checkedName(member)), "utf8")) as Note,
      NO_NOTE,
    );
  }

  #write(member: string, note: Note): void {
    const file = join(this.#folder, checkedName(member));
    if (note.units.length === 0) rmSync(file, { force: true });
    else if (!isDeepStrictEqual(note, this.#read(member))) {
      mkdirSync(this.#folder, { recursive: true });
      writeFileSync(file + UNFINISHED, JSON.stringify(note), { mode: 0o600 });
      renameSync(file + UNFINISHED, file);
    }
  }
}
