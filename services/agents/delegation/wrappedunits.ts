/** A unit that a member starts and stops is its service, so the boot must not start it (R15). */

import { basename } from "node:path";
import { hasOwnGuard } from "../reserved.ts";
import { systemctl } from "../systemctl.ts";
import { isOfBoot, listProperty, paragraphsIn, property } from "../unitstate.ts";
import { unitsStartedBy } from "./askedunits.ts";
import { headOf, shellStepsIn, stepsOf, stopStepsIn, textWithin } from "./texts.ts";

type Commands = readonly (readonly string[])[];

const PULLED_BY = ["WantedBy", "RequiredBy", "UpheldBy", "BoundBy", "TriggeredBy", "OnSuccessOf"];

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

export const startersOf = async (units: readonly string[]): Promise<string[]> => [
  ...new Set((await Promise.all(units.map((unit) => bootStartersOf(unit)))).flat()),
];

export const describeStarters = (starters: readonly string[]): string =>
  "its service would also start at boot, without a lease; on each node, run: " +
  `systemctl disable --now ${starters.join(" ")}`;

const SETTING = /^\s*(?:\w+ +)?(\w+)(?:=| in )([\w@.:/ -]+|\$1)$/;
const SOURCED = /(?:^|\s)(?:\.|source) +(\/etc\/[\w./-]+)\s*$/;

/** Fills in the variables that the steps set to plain words, also by a loop or in a file of settings. */
async function spelt(steps: readonly string[]): Promise<string[]> {
  const files = await Promise.all(
    steps.map((step) => SOURCED.exec(step)?.[1]).map((file) => file && textWithin(headOf(file))),
  );
  const values = new Map<string, string>();
  const fill = (step: string) =>
    step.replace(/\$\{?(\w+(?:\[@\])?)\}?/g, (whole, name) => values.get(name) ?? whole);
  const inOrder = () =>
    steps.map((step, i) => {
      for (const each of [step, ...stepsOf(files[i] ?? "")]) {
        const [, name, value] = SETTING.exec(fill(each)) ?? [];
        if (name !== undefined) values.set(name, value!);
      }
      // The words of an array are a step of their own.
      const array = /(\w+)=$/.exec(step)?.[1];
      if (array !== undefined) values.set(`${array}[@]`, steps[i + 1] ?? "");
      return fill(step);
    });
  // A function may stand before the settings that it uses.
  inOrder();
  return inOrder();
}

/** Init scripts and Debian's own controls may run the server of these units without systemd. */
const asCall = (step: string): string =>
  step
    .replace(
      /\bpg_ctlcluster (?:--?\S+ (?:fast )?)*(\d[\d.]*)[ /-](\w+) (\S+).*/,
      "systemctl $3 postgresql@$1-$2",
    )
    .replace(/\/etc\/init\.d\/([\w.-]+?)(?:\.sh)? +(\S+).*/, "systemctl $2 $1")
    .replace(/\bapache2?ctl (?:-k )?(?:graceful-)?(\S+)\s*$/, "systemctl $1 apache2");

const asStart = (step: string): string =>
  step.replace(/ (stop|\$[1@*])(?= |$)/, " start").replace(" disable ", " enable ");

/** A unit's variables, as steps. systemd is asked only if a call may need them. */
async function settingsOf(unit: string | undefined, steps: readonly string[]): Promise<string[]> {
  const text = steps.join("\n");
  if (unit === undefined || !/systemctl|service|ctlcluster/.test(text) || !text.includes("$")) return [];
  const shown = await systemctl(["show", "--property=Environment,EnvironmentFiles", "--", unit]);
  return [
    ...(property("Environment", shown).match(/"[^"]*"|\S+/g) ?? []).map((each) => each.replaceAll('"', "")),
    ...[...shown.matchAll(/^EnvironmentFiles=(\S+)/gm)].map(([, file]) => `. ${file}`),
  ].filter((step) => SETTING.test(step) || SOURCED.test(step));
}

/** A target or an umbrella stands for the units that start and stop with it. */
export async function withParts(units: readonly string[]): Promise<string[]> {
  const all = new Set(units);
  for (const unit of all) {
    const text = await systemctl([
      "show",
      "--property=Wants,Requires,ConsistsOf,BoundBy,PropagatesStopTo",
      "--",
      unit,
    ]);
    const stopped = listProperty(text, "ConsistsOf", "BoundBy", "PropagatesStopTo");
    for (const part of listProperty(text, "Wants", "Requires")) if (stopped.includes(part)) all.add(part);
  }
  return [...all];
}

const callsIn = async (steps: readonly string[]): Promise<string[]> => (await spelt(steps)).map(asCall);

/** Such a call is for another systemd. */
const ELSEWHERE = /(^|[\s/])(ssh|docker|podman|lxc\S*|incus|nsenter|machinectl) .*\b(systemctl|service) /;

/** The steps of these start commands and of their shell scripts, with variables and arguments filled in. */
export async function callsOfStart(starts: Commands, unit?: string): Promise<string[]> {
  const steps = await shellStepsIn(starts);
  const calls = await callsIn([...(await settingsOf(unit, steps)), ...steps]);
  // An instance such as apache2@shop calls the same control as the plain unit.
  const plain = unit?.replace(/@.*\./, ".");
  return calls
    .map((call) => call.replace(/ \$[1@*](?= |$)/, " start"))
    .filter((call) => !ELSEWHERE.test(call) && unitsStartedBy([call]).join() !== plain);
}

/** By the text of these commands, and of the shell scripts that they name. `names` are those of the member's unit. */
export async function unitsWrappedBy(
  starts: Commands,
  stops: Commands,
  names: readonly string[] = [],
): Promise<string[]> {
  if (stops.length === 0) return [];
  const started = unitsStartedBy(await callsOfStart(starts, names[0]));
  if (started.length === 0) return [];
  const steps = await stopStepsIn(starts, stops);
  const ofStop = await callsIn([...(await settingsOf(names[0], steps)), ...steps]);
  // A stop that starts the unit again only reconfigures it.
  const others = [...names, ...unitsStartedBy(ofStop)];
  return withParts(
    unitsStartedBy(ofStop.map(asStart)).filter((unit) => started.includes(unit) && !others.includes(unit)),
  );
}

export function unitsOfScript(program: string): Promise<string[]> {
  const own = program.startsWith("/etc/init.d/") ? [`${basename(program, ".sh")}.service`] : [];
  return unitsWrappedBy([[program, "start"]], [[program, "stop"]], own);
}
