/** A unit that a member starts and stops is its service, so the boot must not start it (R15). */
import { hasOwnGuard } from "../reserved.ts";
import { systemctl } from "../systemctl.ts";
import { isOfBoot, listProperty, paragraphsIn, property } from "../unitstate.ts";
import { unitsStartedBy } from "./askedunits.ts";
import { headOf, shellStepsIn, stepsOf, stopStepsIn, textWithin } from "./texts.ts";

export type Commands = readonly (readonly string[])[];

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
  `its service would also start at boot, without a lease; on each node, run: systemctl disable ${starters.join(" ")}`;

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

/** Debian's own controls may run the server of these units without systemd. */
const asCall = (step: string): string =>
  step
    .replace(
      /\bpg_ctlcluster (?:--?\S+ (?:fast )?)*(\d[\d.]*)[ /-](\w+) (\S+).*/,
      "systemctl $3 postgresql@$1-$2",
    )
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

/** By the text of these commands, and of the shell scripts that they name. */
async function unitsIn(starts: Commands, stops: Commands, member?: string) {
  const steps = await shellStepsIn(starts);
  const settings = await settingsOf(member, steps);
  const ofStart = (await spelt([...settings, ...steps])).map(asCall);
  const ofStop = (await spelt([...settings, ...(await stopStepsIn(starts, stops))])).map(asCall);
  // A stop that starts the unit again only reconfigures it.
  const restarted = unitsStartedBy(ofStop);
  return {
    started: unitsStartedBy(ofStart.map((step) => step.replace(/ \$[1@*](?= |$)/, " start"))),
    stopsAny: ofStop.some((step) =>
      /\b(systemctl|service|invoke-rc\.d)\b.* (stop|disable|kill|\$)|\$\S+ stop /.test(step),
    ),
    stopped: unitsStartedBy(ofStop.map(asStart)).filter((unit) => !restarted.includes(unit)),
  };
}

export async function unitsWrappedBy(starts: Commands, stops: Commands, member?: string): Promise<string[]> {
  const { started, stopped } = await unitsIn(starts, stops, member);
  return stopped.filter((unit) => started.includes(unit));
}

/** Those that the text starts, if it stops no unit at all. */
export async function unitsNeededBy(starts: Commands, stops: Commands): Promise<string[]> {
  const { started, stopsAny } = await unitsIn(starts, stops);
  return stopsAny ? [] : started;
}

export const enabledUnitsOf = async (starts: Commands, stops: Commands, member?: string): Promise<string[]> =>
  startersOf(await unitsWrappedBy(starts, stops, member));
