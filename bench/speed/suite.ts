/** `--suite speed`: the promised rates, times and costs. Each part says whether it has met its target. */

import { measureAddresses, measureMoves, measureSwift } from "./failover.ts";
import { measureLoad } from "./load.ts";
import { measureLocks } from "./locks.ts";
import type { Note, SpeedOptions } from "./options.ts";
import { measurePowerCuts } from "./powercut.ts";
import { measureRest } from "./rest.ts";

export type Speed = Record<string, { readonly good: boolean }>;

const PARTS: Readonly<Record<string, (options: SpeedOptions, note: Note) => Promise<Speed[string]>>> = {
  locks: measureLocks,
  load: measureLoad,
  move: measureMoves,
  addresses: measureAddresses,
  swift: measureSwift,
  "power-cut": measurePowerCuts,
  idle: measureRest,
};
export const SPEED_PARTS = Object.keys(PARTS);

/** `only` names parts, with commas between them. */
export async function measureSpeed(
  only: string | undefined,
  options: SpeedOptions,
  note: Note,
): Promise<Speed> {
  const names = only?.split(",") ?? SPEED_PARTS;
  const unknown = names.find((name) => !SPEED_PARTS.includes(name));
  if (unknown !== undefined) throw new Error(`--only ${unknown}: expected some of ${SPEED_PARTS.join(",")}`);
  if (!(options.seconds > 0)) throw new Error("--seconds must be more than 0");
  const speed: Speed = {};
  for (const name of names) {
    const result = await PARTS[name]!(options, note);
    if (!result.good) note(`${name}: the target is missed`);
    speed[name] = result;
  }
  return speed;
}
