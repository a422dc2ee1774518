/** A unit that a member starts and stops is its service, so the boot must not start it (R15). */
import { basename, dirname } from "node:path";
import { enabledUnits } from "../storage/kernelfiles.ts";
import { isOfBoot } from "../unitstate.ts";
import { unitsStartedBy } from "./askedunits.ts";
import { shellStepsIn, stopStepsIn } from "./texts.ts";

type Commands = readonly (readonly string[])[];

/** Fills in the variables that the steps set to a plain word. */
function spelt(steps: readonly string[]): string[] {
  const settings = steps.flatMap((step) => [...step.matchAll(/^\s*(?:\w+ +)?(\w+)=([\w@.: -]+)$/g)]);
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

/** Those of these commands, and of the shell scripts that they name, that start at boot. */
export async function enabledUnitsOf(starts: Commands, stops: Commands): Promise<string[]> {
  const wrapped = wrappedBy(await shellStepsIn(starts), await stopStepsIn(starts, stops));
  const links = wrapped.length === 0 ? [] : enabledUnits();
  return wrapped.filter((unit) =>
    links.some((link) => basename(link) === unit && isOfBoot(basename(dirname(link)).replace(/\.\w+$/, ""))),
  );
}
