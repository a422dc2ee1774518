/**
 * Gives memory back after heavy load. V8 shrinks its heaps within two minutes of rest, but the C library keeps
 * what the store and the compiler have freed. An idle daemon has no timer for this.
 */
import { trimMemory } from "../../network/kernel/syscalls.ts";

const PERIOD_MS = 15_000;
/** More changes than this in a period are load. */
const CHANGES_AT_REST = 100;
/** Periods after the load, in which V8 frees more. */
const PERIODS = 12;

export function trimAfterLoad(loop: { onChange(listener: () => void, eachLock: boolean): unknown }): void {
  let changes = 0;
  let periodsLeft = 0;
  const look = (): void => {
    if (changes > CHANGES_AT_REST) periodsLeft = PERIODS;
    else {
      periodsLeft -= 1;
      trimMemory();
    }
    changes = 0;
    if (periodsLeft > 0) setTimeout(look, PERIOD_MS).unref();
  };
  loop.onChange(() => {
    changes += 1;
    if (periodsLeft === 0 && changes > CHANGES_AT_REST) look();
  }, true);
}
