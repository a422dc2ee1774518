/** A unit that a member starts and stops is its service, so the boot must not start it (R15). */
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { wrongHere } from "../../resources.ts";
import { hasOwnGuard } from "../reserved.ts";
import { hasBootedBy, systemctl } from "../systemctl.ts";
import { unitStates } from "../unit.ts";
import { isOfBoot, listProperty, paragraphsIn, property } from "../unitstate.ts";
import { unitsStartedBy } from "./askedunits.ts";
import type { BegunUnit } from "./begununits.ts";
import type { Trial } from "./resource.ts";
import { shellStepsIn, stopStepsIn } from "./texts.ts";

type Commands = readonly (readonly string[])[];

const PULLED_BY = ["WantedBy", "RequiredBy", "UpheldBy"];
/** A link that the start has made itself is gone by then (G14). */
const UNDONE_MS: Millis = 1000;

/** What to disable so that the boot does not start the unit, however indirectly. Empty if it does not. */
export async function bootStartersOf(name: string, below: readonly string[] = []): Promise<string[]> {
  const [text = ""] = paragraphsIn(await systemctl(["show", `--property=Id,${PULLED_BY}`, "--", name]));
  const [unit, above] = [property("Id", text), listProperty(text, ...PULLED_BY)];
  if (hasOwnGuard(unit)) return [];
  if (above.some(isOfBoot)) return [unit];
  for (const each of above.filter((other) => !below.includes(other))) {
    const starters = await bootStartersOf(each, [...below, unit]);
    if (starters.length > 0) return each.endsWith(".target") ? [unit] : starters;
  }
  return [];
}

const startersOf = async (units: readonly string[]): Promise<string[]> => [
  ...new Set((await Promise.all(units.map((unit) => bootStartersOf(unit)))).flat()),
];

export const describeStarters = (starters: readonly string[]): string =>
  `its service would also start at boot, without a lease; on each node, run: systemctl disable ${starters.join(" ")}`;

/** Fills in the variables that the steps set to plain words, also by a loop. */
function spelt(steps: readonly string[]): string[] {
  const settings = steps.flatMap((step) => [
    ...step.matchAll(/^\s*(?:\w+ +)?(\w+)(?:=| in )([\w@.:/ -]+|\$1)$/g),
  ]);
  const values = new Map(settings.map(([, name, value]) => [name, value]));
  return steps.map((step) => step.replace(/\$\{?(\w+)\}?/g, (whole, name) => values.get(name) ?? whole));
}

const asStart = (step: string): string =>
  step.replace(/ (stop|\$[1@*])(?= |$)/, " start").replace(" disable ", " enable ");

/** A stop that starts the unit again only reconfigures it. Pure. */
function wrappedBy(startSteps: readonly string[], stopSteps: readonly string[]): string[] {
  const started = unitsStartedBy(spelt(startSteps).map((step) => step.replace(/ \$[1@*](?= |$)/, " start")));
  const restarted = unitsStartedBy(spelt(stopSteps));
  return unitsStartedBy(spelt(stopSteps).map(asStart)).filter(
    (unit) => started.includes(unit) && !restarted.includes(unit),
  );
}

/** By the text of these commands, and of the shell scripts that they name. */
export const unitsWrappedBy = async (starts: Commands, stops: Commands): Promise<string[]> =>
  wrappedBy(await shellStepsIn(starts), await stopStepsIn(starts, stops));

export const enabledUnitsOf = async (starts: Commands, stops: Commands): Promise<string[]> =>
  startersOf(await unitsWrappedBy(starts, stops));

/**
 * For what no text shows. Throws, with the resource stopped, if a unit of the boot has begun with its start and ends
 * with its stop. Otherwise the resource runs. `startedAt` is by systemd's clock.
 */
export async function tryEnabledUnits(
  trial: Trial,
  begun: readonly BegunUnit[],
  startedAt: Millis,
): Promise<void> {
  const isTask = ({ state }: BegunUnit): boolean => state?.type === "oneshot" && !state.exited;
  const units = begun.flatMap((each) =>
    each.isRestart || each.isTransient || isTask(each) ? [] : each.unit,
  );
  // With hard proofs, a start does not depend on systemd's answers.
  const isSuspect = async () => (await startersOf(units).catch(() => [])).length > 0;
  if (!(await isSuspect()) || !(await hasBootedBy(startedAt))) return;
  await wait(UNDONE_MS);
  if (!(await isSuspect())) return;
  await trial.stop();
  const ended = [...(await unitStates(units))].flatMap(([unit, { active }]) =>
    /^activ/.test(active) ? [] : unit,
  );
  const starters = await startersOf(ended);
  if (starters.length > 0) throw wrongHere(describeStarters(starters));
  await trial.start();
}
