/** Records a refusal and the work that it has left in a launcher or in systemd, also for the next daemon (G14). */

import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { ResourceError } from "../../resources.ts";
import { bootId } from "../storage/kernelfiles.ts";
import { runs } from "../unit.ts";
import { refuseUnits, unitsAtWork } from "./begununits.ts";
import { stillRuns } from "./launchers.ts";
import { type OrderedWork, wantsUp } from "./supervised.ts";
import { atWorkAmong, userUnitAt } from "./userunits.ts";

const SUFFIX = ".launched";
const STOP_MS: Millis = 30_000;

export interface Work extends OrderedWork {
  readonly refusal: string;
  readonly systemUnits?: readonly string[];
}

export class LeftWork {
  readonly #folder: string;
  readonly #byMember = new Map<string, Work>();

  constructor(runtimeDirectory: string) {
    this.#folder = runtimeDirectory;
    for (const file of readdirSync(runtimeDirectory).filter((each) => each.endsWith(SUFFIX))) {
      try {
        const { boot, ...work } = JSON.parse(readFileSync(join(runtimeDirectory, file), "utf8"));
        if (boot === bootId()) this.#byMember.set(file.slice(0, -SUFFIX.length), work);
      } catch {
        // The daemon that could not write it has warned.
      }
    }
  }

  /** Throws errors of the disk. This daemon knows of the work all the same. */
  record(name: string, more: Work): void {
    const earlier = this.#byMember.get(name);
    const work = {
      refusal: (earlier ?? more).refusal,
      processes: [...(earlier?.processes ?? []), ...more.processes],
      servers: [...(earlier?.servers ?? []), ...(more.servers ?? [])],
      units: [...(earlier?.units ?? []), ...(more.units ?? [])],
      systemUnits: [...(earlier?.systemUnits ?? []), ...(more.systemUnits ?? [])],
    };
    this.#byMember.set(name, work);
    writeFileSync(join(this.#folder, name + SUFFIX), JSON.stringify({ boot: bootId(), ...work }), {
      mode: 0o600,
    });
  }

  members(): string[] {
    return [...this.#byMember.keys()];
  }

  refusalOf(name: string): string | undefined {
    return this.#byMember.get(name)?.refusal;
  }

  /** Throws a ResourceError while one of the processes runs or would begin again, and otherwise forgets them. */
  async verifyEnded(name: string): Promise<void> {
    const work = this.#byMember.get(name);
    if (work === undefined) return;
    const wanted = (work.servers ?? [])
      .filter((each) => stillRuns(each) && wantsUp(each))
      .map(({ folder }) => folder);
    if (wanted.length > 0)
      throw new ResourceError(
        `${work.refusal}. Have its supervisor take ${[...new Set(wanted)].join(", ")} down`,
        "found-active",
      );
    const units = [...(work.units ?? []), ...work.processes.flatMap(({ cgroup }) => userUnitAt(cgroup))];
    const ofSystem = () => unitsAtWork(work.systemUnits ?? [], new Map());
    // The last daemon may have ended before it had stopped them.
    const unstopped = await ofSystem();
    if (unstopped.length > 0) await refuseUnits(unstopped, STOP_MS);
    const stops = [
      ...(await atWorkAmong(units)).map(({ uid, unit }) => `systemctl --user -M ${uid}@ stop ${unit}`),
      ...(unstopped.length === 0 ? [] : await ofSystem()).map(
        ({ unit, state }) => `systemctl ${runs(state!) || state!.busy ? "stop" : "kill"} ${unit}`,
      ),
    ];
    if (stops.length > 0)
      throw new ResourceError(
        `${work.refusal}. End that work: ${[...new Set(stops)].join("; ")}`,
        "found-active",
      );
    const left = [
      ...new Set(work.processes.filter(stillRuns).map(({ program, pid }) => `${program} (pid ${pid})`)),
    ];
    if (left.length > 0) {
      const text = `${work.refusal}. Leasehold cannot prove that these processes are its own, so end them yourself`;
      throw new ResourceError(`${text}: ${left.join(", ")}`, "found-active");
    }
    rmSync(join(this.#folder, name + SUFFIX), { force: true });
    this.#byMember.delete(name);
  }
}
