/**
 * Tells without a question to systemd when the members need another look: after a reload, a new pid file (R15), or an
 * edit of a script (G8).
 */
import { lstatSync } from "node:fs";
import { stat } from "node:fs/promises";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { readablePidFile, strayNoteOf } from "../../services/agents/pidfiles.ts";
import { hasSystemd, lastReload } from "../../services/agents/systemctl.ts";
import { startsOf } from "../outliving/guardedmembers.ts";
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
  #scripts = new Map<string, number>();
  #reading: Promise<void> | null = null;

  /** Call it with the result of each look. */
  follow(states: UnitStates): void {
    this.#states = states;
    const all = [...states].flatMap((unit) => [unit, ...unit[1].parts]);
    // A start may find a server whose pid file has gone before the next look.
    const files = all.flatMap(([unit, { pidFiles = [] }]) => [...pidFiles, strayNoteOf(unit)]);
    this.#written = new Map(files.map((file) => [file, this.#written.get(file) ?? writtenAt(file)]));
  }

  /** One file at a time, because its disk may hang. */
  async #readScripts({ groups }: ClusterDocument): Promise<void> {
    const guarded = groups.flatMap(({ members, guarded }) =>
      guarded ? members.filter(({ name }) => guarded.includes(name)) : [],
    );
    const commands = guarded.flatMap((member) => {
      const state = member.type === "unit" ? this.#states.get(member.unit) : undefined;
      return member.type === "command" ? [member.command] : state ? startsOf(state) : [];
    });
    const scripts = new Map<string, number>();
    for (const [program = "", ...words] of commands) {
      const programs = program.includes("/")
        ? [program]
        : (process.env.PATH ?? "").split(":").map((at) => `${at}/${program}`);
      for (const file of [...programs, ...words.join(" ").split(/[\s"';&|]/)]) {
        if (!file.startsWith("/") || scripts.has(file)) continue;
        const found = await stat(file).catch(() => null);
        const mayRun =
          found?.isFile() && (found.mode & 0o111 || (program.endsWith("sh") && file === words[0]));
        scripts.set(file, mayRun ? found!.ctimeMs : 0);
        if (scripts.get(file) !== (this.#scripts.get(file) ?? 0)) this.#writes++;
      }
    }
    this.#scripts = scripts;
  }

  /** Differs after each change. That of a script shows at the next call. */
  version(document?: ClusterDocument): number {
    if (document !== undefined)
      this.#reading ??= this.#readScripts(document).finally(() => {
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
