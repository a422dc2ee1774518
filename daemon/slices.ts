/** Runs long work in the engine so that heartbeats pass in between. */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Steps } from "../consensus/ledger/steps.ts";

const SLICE_MS = 3;

/** The first slice runs before this returns. */
export async function inSlices<Result>(steps: Steps<Result>): Promise<Result> {
  let until = performance.now() + SLICE_MS;
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
    if (performance.now() < until) continue;
    await nextTurn();
    until = performance.now() + SLICE_MS;
  }
}
