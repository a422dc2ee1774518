/**
 * The units that a holder has seen its member start. Each node keeps their names, so that its probes find such a unit
 * whatever the member's text says (G14).
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { ServiceSpec } from "../../port.ts";
import { filesOf } from "../files.ts";
import { hasSystemd } from "../systemctl.ts";
import { attempt } from "../tags.ts";
import { plainStates, type UnitState } from "../unit.ts";
import { unitRuns } from "./begununits.ts";
import { usersOf } from "./requests.ts";
import { isLasting, startedUnitsIn, straysAmong } from "./startedunits.ts";
import { startersOf, withParts } from "./wrappedunits.ts";

type Member = { readonly name: string } & ({ readonly unit: string } | { readonly shape: string });

interface Note {
  readonly units: readonly string[];
  /** The ids of the runs that have outlasted the member's stop here. It only needs those units. */
  readonly left: readonly string[];
}

/** Tools start these on any machine, as `mount.nfs` and `mdadm` do, and none serves a group's clients by itself. */
const HELPER =
  /^(rpc-|nfs-(idmapd|mountd|utils)|nfsdcld|mdmon@|mdadm-|lvm2?-|dm-event|systemd-(?!nspawn)|user(-runtime-dir)?@)/;

const NO_NOTE: Note = { units: [], left: [] };

export class ToldUnits {
  readonly #runtimeDirectory: string;
  readonly #folder: string;
  /** By member. */
  readonly #files = new Map<string, string>();
  /** The members with hard proofs that run here. */
  readonly #up = new Set<string>();

  /** The notes outlast a boot, because no holder repeats them while the group is stopped. */
  constructor(runtimeDirectory: string, dataDirectory = runtimeDirectory) {
    this.#runtimeDirectory = runtimeDirectory;
    this.#folder = join(dataDirectory, "told-units");
  }

  /** Takes the document's members. A note goes by the script or unit, because an operator may rename its member. */
  follow(members: readonly Member[]): void {
    for (const member of members) {
      const subject = "unit" in member ? member.unit : member.shape;
      this.#files.set(member.name, join(this.#folder, createHash("sha256").update(subject).digest("hex")));
    }
  }

  /** Call it when a start or an adoption has succeeded. */
  started(spec: ServiceSpec): void {
    if (spec.type === "command" || (spec.type === "resource" && !/^(lsb|ocf)$/.test(spec.kind))) return;
    this.follow([spec]);
    if (spec.type === "unit" ? spec.isHard : !spec.reliesOnGuard) this.#up.add(spec.name);
  }

  /**
   * What this node has to tell of its members. Only one that is up withdraws what an earlier script has started, and
   * it repeats that for the nodes that were away.
   */
  toTell(): [string, string[]][] {
    const told = new Map([...this.#up].map((member): [string, string[]] => [member, []]));
    for (const [member, seen] of startedUnitsIn(this.#runtimeDirectory))
      told.set(member, this.#up.has(member) ? seen : [...new Set([...this.kept(member), ...seen])]);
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

  /** The machine has a use of its own for a known helper, and for a unit that the boot starts or another needs. */
  async #straysIn({ units, left }: Note): Promise<string[]> {
    const running = await straysAmong(this.#runtimeDirectory, await withParts(units));
    if (running.length === 0) return [];
    const [runs, strays] = [unitRuns(), [] as string[]];
    for (const [unit, { names }] of await plainStates(running)) {
      if (!unit.endsWith(".service") || left.includes(runs.get(names[0] ?? unit) ?? "")) continue;
      const isNeeded = (await usersOf(unit)).some((user) => !running.includes(user));
      if (isNeeded || HELPER.test(unit) || (await startersOf([unit])).length > 0) continue;
      if (await isLasting(unit)) strays.push(unit);
    }
    return strays;
  }

  #runsHere(member: string): boolean {
    const { permit, startedUnits } = filesOf(this.#runtimeDirectory, member);
    return existsSync(permit) || existsSync(startedUnits);
  }

  #read(member: string): Note {
    const file = this.#files.get(member);
    return file === undefined
      ? NO_NOTE
      : attempt(() => JSON.parse(readFileSync(file, "utf8")) as Note, NO_NOTE);
  }

  #write(member: string, note: Note): void {
    const file = this.#files.get(member);
    if (file === undefined) return;
    if (note.units.length === 0) rmSync(file, { force: true });
    else if (!isDeepStrictEqual(note, this.#read(member))) {
      mkdirSync(this.#folder, { recursive: true });
      writeFileSync(`${file}~`, JSON.stringify(note), { mode: 0o600 });
      renameSync(`${file}~`, file);
    }
  }
}
