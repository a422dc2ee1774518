/**
 * Gives memory back after heavy load. V8 shrinks its heaps within two minutes of rest, but the C library keeps
 * what the store and the compiler have freed. An idle daemon has no timer for this.
 */
import { trimMemory } from "../../network/kernel/syscalls.ts";
import type { EventLoop } from "../loop.ts";
import { tuneV8 } from "./v8flags.ts";

const PERIOD_MS = 15_000;
/** More changes than this in a period are load. */
const CHANGES_AT_REST = 100;
/** Periods after the load, in which V8 frees more. */
const PERIODS = 12;

export function trimAfterLoad(loop: { onChange(listener: () => void, eachLock: boolean): unknown }): void {
  let changes = 0;
  let periodsLeft = 0;
  const look = (): void => {
    tuneV8({ loaded: changes > CHANGES_AT_REST });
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
    if (changes === CHANGES_AT_REST + 1) tuneV8({ loaded: true });
    if (periodsLeft === 0 && changes > CHANGES_AT_REST) look();
  }, true);
}

const MANY_MEMBERS = 150;

/** Trades memory for speed while the document is large. */
export function followDocumentSize(loop: Pick<EventLoop, "onChange" | "ledger">): void {
  let seen = 0;
  const look = (): void => {
    const { revision, document } = loop.ledger();
    if (revision === seen || document === null) return;
    seen = revision;
    tuneV8({ bulky: document.groups.reduce((sum, { members }) => sum + members.length, 0) >= MANY_MEMBERS });
  };
  look();
  loop.onChange(look);
}
