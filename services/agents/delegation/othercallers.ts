/** Tells the services that other programs ask for from those of a task whose text names none (G14). */
import { basename } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { namesToStart, needsOf, servicesAskedBy } from "./askedunits.ts";
import type { UnitRuns } from "./begununits.ts";
import { ANYWHERE, type Call, watchCalls } from "./calls.ts";

/**
 * Watches for `duration`, and returns a function that lists those services. Only a caller counts whose unit or session
 * is in `before`, because one of the `tasks` may have opened a later one.
 */
export function watchOtherCallers(
  tasks: readonly string[],
  before: UnitRuns,
  duration: Millis,
): () => Promise<string[]> {
  const asked = new Map<string, Promise<string[]>>();
  const listener = ({ words, cgroup }: Call): void => {
    const [unit, text] = [basename(cgroup), words.join(" ")];
    const isOthers = before.has(unit) && !tasks.includes(unit);
    if (!isOthers || asked.has(text) || namesToStart(words).length === 0) return;
    const services = Promise.all([servicesAskedBy(words), needsOf(words, 0)]).then(
      ([named, needs]) => [...named, ...needs.services],
      () => [], // they count as the task's then
    );
    asked.set(text, services);
  };
  const watch = { tag: 0, youth: 0, until: Number.POSITIVE_INFINITY, listener };
  void watchCalls(ANYWHERE, watch, AbortSignal.timeout(duration));
  return async () => (await Promise.all(asked.values())).flat();
}
