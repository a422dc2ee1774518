/**
 * What a resource with hard proofs asks of other servers (G14). That is no fault, but its stop may forget a unit, and
 * its group may lose those proofs.
 */
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { hasSystemd, systemctl } from "../systemctl.ts";
import { tagOf } from "../tags.ts";
import { startsAtBoot } from "../unitstate.ts";
import { namesToStart, servicesAskedBy } from "./askedunits.ts";
import { type UnitRuns, unitRuns, unitsAtWork, unitsBegunSince } from "./begununits.ts";
import { type Call, watchCalls } from "./calls.ts";
import { asksFor } from "./command.ts";
import { guestServerAskedBy } from "./guests.ts";
import { LAUNCH_MS } from "./launchedwork.ts";
import { launcherAskedBy } from "./launchers.ts";
import type { Trial } from "./resource.ts";

const makesUnit = ([program = ""]: readonly string[]): boolean => program.endsWith("systemd-run");

async function newUnitsOf(call: readonly string[], before: UnitRuns): Promise<string[]> {
  if (!hasSystemd()) return [];
  if (!makesUnit(call)) return (await servicesAskedBy(call)).filter((unit) => !before.has(unit));
  await wait(LAUNCH_MS);
  const begun = await unitsBegunSince(before);
  return begun.filter((each) => each.isTransient && asksFor(call.join(" "), each)).map(({ unit }) => unit);
}

/** `seen` gets each request, with the units that it starts. One may come after the start has ended. */
export function watchRequests(
  trial: Trial,
  startTimeout: Millis,
  over: AbortSignal,
  seen: (units: readonly string[]) => void,
): void {
  const [before, until] = [unitRuns(), bootNow() + 2 * startTimeout];
  const listener = ({ words }: Call): void => {
    const isRequest =
      namesToStart(words).length > 0 ||
      makesUnit(words) ||
      launcherAskedBy(words.join(" ")) ||
      guestServerAskedBy(words);
    if (!isRequest || bootNow() > until) return;
    newUnitsOf(words, before)
      .then(seen)
      .catch((error) => trial.warn(`what it has asked of ${words[0]} was not noted: ${messageOf(error)}`));
  };
  const tag = tagOf(trial.runtimeDirectory, trial.name);
  if (!over.aborted) void watchCalls(trial.cgroup, { tag, youth: 0, until, listener }, over);
}

/** Stops those that still run, unless each node would run them anyway. Returns their names. */
export async function stopLeftUnits(asked: readonly string[], timeout: Millis): Promise<string[]> {
  const left = (await unitsAtWork(asked, new Map()))
    .filter(({ state }) => state !== undefined && !startsAtBoot(state))
    .map(({ unit }) => unit);
  if (left.length > 0) await systemctl(["stop", "--", ...left], timeout);
  return left;
}
