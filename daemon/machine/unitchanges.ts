/**
 * Tells without a question to systemd when the members need another look: after a reload, a new pid file (R15), or an
 * edit of a script (G8).
 */
import { lstatSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import {
  filesNamedBy,
  isShellProgram,
  scriptOf,
  shellTextOf,
  textWithin,
} from "../../services/agents/delegation/texts.ts";
import { readablePidFile, strayNoteOf } from "../../services/agents/pidfiles.ts";
import { listMounts, mountsToward } from "../../services/agents/storage/mounts.ts";
import { hasSystemd, lastReload } from "../../services/agents/systemctl.ts";
import { checkCommandOf, pathOf, startsOf } from "../outliving/calls.ts";
import type { UnitStates } from "../outliving/units.ts";

function writtenAt(file: string): number {
  try {
    return lstatSync(readablePidFile(file) ?? "", { throwIfNoEntry: false })?.mtimeMs ?? 0;
  } catch {
    return 0;
  }
}

export class UnitChanges {
  #written = new Map<string, number>();
  #writes = 0;
  #states: UnitStates = new Map();
  #scripts = new Map<string, string>();
  #reading: Promise<void> | null = null;

  readonly #pause: number;

  /** `pause` lies between two looks at the scripts. */
  constructor(pause = 8000) {
    this.#pause = pause;
  }

  /** Call it with the result of each look. */
  follow(states: UnitStates): void {
    this.#states = states;
    const all = [...states].flatMap((unit) => [unit, ...unit[1].parts]);
    // A start may find a server whose pid file has gone before the next look.
    const files = all.flatMap(([unit, { pidFiles = [] }]) => [...pidFiles, strayNoteOf(unit)]);
    this.#written = new Map(files.map((file) => [file, this.#written.get(file) ?? writtenAt(file)]));
  }

  async #readScripts({ groups }: ClusterDocument): Promise<void> {
    const guarded = groups.flatMap(({ members, guarded }) =>
      guarded ? members.filter(({ name }) => guarded.includes(name)) : [],
    );
    const texts = guarded
      .map((member) => [...startsOf(member, [this.#states]), checkCommandOf(member) ?? [], ...pathOf(member)])
      .map((lines) => lines.filter(({ length }) => length > 0));
    const scripts = new Map<string, string>();
    const follow = async (key: string, read: () => Promise<string>): Promise<void> => {
      if (scripts.has(key)) return;
      scripts.set(key, await textWithin(read()));
      if (scripts.get(key) !== (this.#scripts.get(key) ?? "")) this.#writes++;
    };
    const mounts = texts.length === 0 ? [] : listMounts();
    // A regular look would keep it mounted on each standby.
    const isAutomatic = (file: string) => mountsToward(file, mounts).some(({ type }) => type === "autofs");
    for (const command of texts.flat()) {
      const run = command.slice(0, isShellProgram(command[0] ?? "") ? 2 : 1);
      if (!run.some(isAutomatic)) await follow(`run ${run}`, () => scriptOf(run, process.env.PATH ?? ""));
    }
    for (const named of texts.flatMap((lines) => filesNamedBy(lines, process.env.PATH ?? "")))
      if (!isAutomatic(named.file)) await follow(`${named.isRun} ${named.file}`, () => shellTextOf(named));
    this.#scripts = scripts;
    await sleep(this.#pause, undefined, { ref: false });
  }

  /** Differs after each change. That of a script shows at the next call. */
  version(document?: ClusterDocument): number {
    if (document !== undefined)
      this.#reading ??= this.#readScripts(document)
        .catch(() => {})
        .finally(() => {
          this.#reading = null;
        });
    for (const [file, before] of this.#written) {
      const now = writtenAt(file);
      if (now !== before && now !== 0) this.#writes++;
      this.#written.set(file, now);
    }
    return (hasSystemd() ? lastReload() : 0) + this.#writes;
  }
}
