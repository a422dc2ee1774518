/**
 * Keeps units in systemd's memory. It unloads a unit that has ended, and with it how each of its commands has ended
 * (G8). A unit stays while an active one names it, so each gets an empty target.
 */
import { chmodSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { RUNTIME_UNITS, systemctl } from "../systemctl.ts";

const TEMPLATE = `# Written by Leasehold.
[Unit]
Description=Leasehold waits to see how %i stops
DefaultDependencies=no
IgnoreOnIsolate=yes
After=%i
`;

/** Not "leasehold-…", which `systemctl stop 'leasehold*'` would match. */
const targetOf = (unit: string): string => `kept-by-leasehold@${unit}.target`;

export class LoadedUnits {
  /** By unit: whether it is to stay, as systemd has been told or is about to be. */
  readonly #stays = new Map<string, boolean>();
  readonly #untold = new Set<string>();
  #told: Promise<void> = Promise.resolve();
  /** The order that has not begun yet. All share it. */
  #queued: Promise<void> | null = null;

  /** Throws LeaseholdError "service", or an error of the disk. A later call then tries again. */
  set(units: readonly string[], stays: boolean): Promise<void> {
    const changed = units.filter((unit) => this.#stays.get(unit) !== stays);
    for (const unit of changed) {
      this.#stays.set(unit, stays);
      this.#untold.add(unit);
    }
    if (changed.length === 0) return Promise.resolve();
    this.#queued ??= this.#told.then(() => this.#tell());
    this.#told = this.#queued.catch(() => {});
    return this.#queued;
  }

  /** Resolves once systemd has answered all earlier calls. */
  settled(): Promise<void> {
    return this.#told;
  }

  async #tell(): Promise<void> {
    const [units, stay] = [[...this.#untold], [...this.#untold].filter((unit) => this.#stays.get(unit))];
    this.#queued = null;
    this.#untold.clear();
    try {
      if (stay.length > 0) writeTemplate();
      await order("start", stay);
      await order(
        "stop",
        units.filter((unit) => !stay.includes(unit)),
      );
    } catch (error) {
      for (const unit of units) if (!this.#untold.has(unit)) this.#stays.delete(unit);
      throw error;
    }
  }
}

function writeTemplate(): void {
  const file = join(RUNTIME_UNITS, targetOf(""));
  if (existsSync(file)) return;
  writeFileSync(file, TEMPLATE);
  chmodSync(file, 0o644);
}

/** The target would otherwise wait for a start of its unit. */
async function order(verb: "start" | "stop", units: readonly string[]): Promise<void> {
  if (units.length > 0)
    await systemctl([verb, "--job-mode=ignore-dependencies", "--", ...units.map(targetOf)]);
}
