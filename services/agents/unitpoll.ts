/**
 * systemd runs jobs only while no question is pending. Polls about units that wait for their jobs would therefore keep
 * each other going, and many starts would wait for each other's questions. So one question serves all who ask
 * meanwhile.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../consensus/core/types.ts";
import type { UnitState } from "./unitstate.ts";

/** The answer may have more units than were asked for. */
export type AskUnits = (units: readonly string[]) => Promise<ReadonlyMap<string, UnitState>>;

/** Each answer is newer than its question. The next question waits for `pause` after it. */
export function sharedPoll(ask: AskUnits, pause: Millis): AskUnits {
  let free: Promise<unknown> = Promise.resolve();
  let next: { readonly units: Set<string>; readonly answer: ReturnType<AskUnits> } | null = null;
  return (asked) => {
    if (next === null) {
      const units = new Set<string>();
      const answer = free.then(() => {
        next = null;
        return ask([...units]);
      });
      free = answer.catch(() => {}).then(() => (pause > 0 ? sleep(pause) : null));
      next = { units, answer };
    }
    for (const unit of asked) next.units.add(unit);
    return next.answer;
  };
}
