/** Tells without a question to systemd when the units need another look: after a reload, or a new pid file (R15). */
import { lstatSync } from "node:fs";
import { readablePidFile, strayNoteOf } from "../../services/agents/pidfiles.ts";
import { lastReload } from "../../services/agents/systemctl.ts";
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

  /** Call it with the result of each look. */
  follow(states: UnitStates): void {
    const all = [...states].flatMap((unit) => [unit, ...unit[1].parts]);
    // A start may find a server whose pid file has gone before the next look.
    const files = all.flatMap(([unit, { pidFiles = [] }]) => [...pidFiles, strayNoteOf(unit)]);
    this.#written = new Map(files.map((file) => [file, this.#written.get(file) ?? writtenAt(file)]));
  }

  /** Differs after each change. */
  version(): number {
    for (const [file, before] of this.#written) {
      const now = writtenAt(file);
      if (now !== before && now !== 0) this.#writes++;
      this.#written.set(file, now);
    }
    return lastReload() + this.#writes;
  }
}
