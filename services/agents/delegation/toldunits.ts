/**
 * The units that a holder has seen its member start. Each node keeps their names, so that its probes find such a unit
 * whatever the member's text says (G14).
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { ServiceSpec } from "../../port.ts";
import { filesOf } from "../files.ts";
import { hasOwnGuard } from "../reserved.ts";
import { hasSystemd } from "../systemctl.ts";
import { attempt } from "../tags.ts";
import { plainStates, type UnitState } from "../unit.ts";
import { isHelper, unitRuns } from "./begununits.ts";
import { ask } from "./engines.ts";
import { usersOf } from "./leftunits.ts";
import { isLasting, startedUnitsIn, straysAmong } from "./startedunits.ts";
import { startersOf, withParts } from "./wrappedunits.ts";

type Member = { readonly name: string } & ({ readonly unit: string } | { readonly subject: string });

interface Note {
  readonly units: readonly string[];
  /** The ids of the runs that have outlasted the member's stop here. It only needs those units. */
  readonly left: readonly string[];
}

/** A note as it is stored, with the script or unit that it is about. */
type Stored = Note & { readonly subject: string };

const NO_NOTE: Note = { units: [], left: [] };

const subjectOf = (member: Member): string => ("unit" in member ? member.unit : member.subject);

/** Whether the unit is a user's manager that logind starts at boot. Any other may be the service itself. */
async function lingers(unit: string): Promise<boolean> {
  const uid = /^user@(\d+)\.service$/.exec(unit)?.[1];
  const [name] = uid === undefined ? [] : (await ask("getent", ["passwd", uid]).catch(() => "")).split(":");
  return !!name && existsSync(join("/var/lib/systemd/linger", name));
}

export class ToldUnits {
  readonly #runtimeDirectory: string;
  readonly #folder: string;
  /** The script or unit of each member. */
  #subjects = new Map<string, string>();
  /** The members with hard proofs that run here. Only a start that this process has seen shows all their units. */
  readonly #up = new Map<string, "started" | "adopted">();
  /** Stands in for the files while the disk takes none. */
  readonly #unwritten = new Map<string, Stored>();

  /** The notes outlast a boot, because no holder repeats them while the group is stopped. */
  constructor(runtimeDirectory: string, dataDirectory = runtimeDirectory) {
    this.#runtimeDirectory = runtimeDirectory;
    this.#folder = join(dataDirectory, "told-units");
  }

  /** Takes the document's members. */
  follow(members: readonly Member[]): void {
    this.#subjects = new Map(members.map((member) => [member.name, subjectOf(member)]));
  }

  /** Call it when a start or an adoption has succeeded. */
  started(spec: ServiceSpec, isAdoption: boolean): void {
    if (spec.type === "command" || (spec.type === "resource" && !/^(lsb|ocf)$/.test(spec.kind))) return;
    this.#subjects.set(spec.name, subjectOf(spec));
    if (spec.type === "unit" ? spec.isHard : !spec.reliesOnGuard)
      this.#up.set(spec.name, isAdoption ? "adopted" : "started");
  }

  /**
   * What this node has to tell of its members. Only one that is up withdraws what an earlier script has started, and
   * it repeats that for the nodes that were away.
   */
  toTell(): [string, string[]][] {
    const seen = new Map(startedUnitsIn(this.#runtimeDirectory));
    return [...new Set([...this.#up.keys(), ...seen.keys()])].map((member) => {
      const earlier = this.#up.get(member) === "started" ? [] : this.kept(member);
      return [member, [...new Set([...earlier, ...(seen.get(member) ?? [])])]];
    });
  }

  /** Call it before a member's stop, which erases what it was seen to start. That may not have been told yet. */
  ending(member: string): void {
    if (!this.#up.delete(member)) return;
    attempt(() => {
      const seen = new Map(startedUnitsIn(this.#runtimeDirectory)).get(member) ?? [];
      this.keep(member, [...new Set([...this.kept(member), ...seen])]);
    }, undefined);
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

  /** The machine has a use of its own for a known helper, and for a unit that the boot starts or a member needs. */
  async #straysIn({ units, left }: Note): Promise<string[]> {
    const running = await straysAmong(this.#runtimeDirectory, await withParts(units));
    if (running.length === 0) return [];
    const [runs, strays] = [unitRuns(), [] as string[]];
    for (const [unit, { names, isSites }] of await plainStates(running)) {
      if (!unit.endsWith(".service") || left.includes(runs.get(names[0] ?? unit) ?? "")) continue;
      // Any other user may run only because of this unit, as its socket does.
      const isNeeded = (await usersOf(unit)).some(hasOwnGuard);
      if (isNeeded || (isHelper(unit) && !isSites) || (await startersOf([unit])).length > 0) continue;
      if (!(await lingers(unit)) && (await isLasting(unit))) strays.push(unit);
    }
    return strays;
  }

  #runsHere(member: string): boolean {
    const { permit, startedUnits } = filesOf(this.#runtimeDirectory, member);
    return existsSync(permit) || existsSync(startedUnits);
  }

  #stored(member: string): Stored | null {
    return attempt(() => JSON.parse(readFileSync(join(this.#folder, member), "utf8")) as Stored, null);
  }

  /** The names under which the script or unit has a note, and is no member any more. */
  #formerNamesOf(subject: string): string[] {
    return attempt(() => readdirSync(this.#folder), []).filter(
      (name) => this.#subjects.get(name) !== subject && this.#stored(name)?.subject === subject,
    );
  }

  /** An operator may rename a member, or move its script. Until it has a new note, those of both count. */
  #read(member: string): Note {
    const subject = this.#subjects.get(member);
    if (subject === undefined) return NO_NOTE;
    const own = this.#unwritten.get(member) ?? this.#stored(member);
    if (own?.subject === subject) return own;
    const notes = [member, ...this.#formerNamesOf(subject)].flatMap((name) => this.#stored(name) ?? []);
    return {
      units: [...new Set(notes.flatMap(({ units }) => units))],
      left: notes.flatMap(({ left }) => left),
    };
  }

  #write(member: string, { units, left }: Note): void {
    const subject = this.#subjects.get(member);
    this.#unwritten.delete(member);
    if (subject === undefined || isDeepStrictEqual({ subject, units, left }, this.#stored(member))) return;
    const file = join(this.#folder, member);
    this.#unwritten.set(member, { subject, units, left });
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(`${file}~`, JSON.stringify({ subject, units, left }), { mode: 0o600 });
    renameSync(`${file}~`, file);
    this.#unwritten.delete(member);
    const heirs = [...this.#subjects].flatMap(([name, each]) => (each === subject ? name : []));
    if (heirs.some((name) => this.#stored(name)?.subject !== subject)) return;
    for (const name of this.#formerNamesOf(subject))
      if (!this.#subjects.has(name)) rmSync(join(this.#folder, name), { force: true });
  }
}
