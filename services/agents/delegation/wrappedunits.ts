/** A unit that a member starts and stops is its service, so the boot must not start it (R15). */

import { basename } from "node:path";
import { hasOwnGuard } from "../reserved.ts";
import { hasSystemd, systemctl } from "../systemctl.ts";
import { plainStates } from "../unit.ts";
import { isOfBoot, listProperty, paragraphsIn, property, type UnitState } from "../unitstate.ts";
import { needsOf, unitsStartedBy } from "./askedunits.ts";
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
const LOOKS_UP = /^\s*(?:which|command +-v|type +-[pP]) +([\w.-]+)/;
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
      const [, found] = /(\w+)=\$$/.exec(step) ?? [];
      const [, program] = LOOKS_UP.exec(steps[i + 1] ?? "") ?? [];
      if (found !== undefined && program !== undefined) values.set(found, program);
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

/** Turns a stop into the start of the same units. Some signals only ask for a reload. */
const asStart = (step: string): string =>
  /\b(SIG)?(HUP|USR\d)\b/.test(step)
    ? step
    : step.replace(/ (stop|kill|\$[1@*])(?= |$)/, " start").replace(" disable ", " enable ");

/** A unit's variables, as steps. systemd is asked only if a call may need them. */
async function settingsOf(unit: string | undefined, steps: readonly string[]): Promise<string[]> {
  const text = steps.join("\n");
  if (unit === undefined || !/ctl|service/.test(text) || !/\$|apache/.test(text)) return [];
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

/** Such a call is for another systemd. */
const ELSEWHERE = /(^|[\s/])(ssh|docker|podman|lxc\S*|incus|nsenter) (.*[ /])?(service |init\.d\/|\w+ctl)/;
const OTHER_APACHE = /\bAPACHE_(CONFDIR|ENVVARS)=(?!\/etc\/apache2(\/|\/envvars)?(\s|$))\/[^\s$]*(\s|$)/;

async function callsIn(steps: readonly string[]): Promise<string[]> {
  const all = (await spelt(steps)).filter((step) => !ELSEWHERE.test(step));
  // With settings of its own, the same control runs a second instance.
  const isOtherApache = all.some((step) => OTHER_APACHE.test(step));
  return all.map(asCall).filter((call) => !isOtherApache || !/\bsystemctl \S+ apache2(\s|$)/.test(call));
}

/** An instance such as postfix@out may call the same control as the plain unit. */
const plainOf = (unit: string): string => unit.replace(/@.*\./, ".");

/** The steps of these start commands and of their shell scripts, with variables and arguments filled in. */
export async function callsOfStart(starts: Commands, unit?: string): Promise<string[]> {
  const steps = await shellStepsIn(starts);
  const calls = (await callsIn([...(await settingsOf(unit, steps)), ...steps]))
    .map((call) => call.replace(/ \$[1@*](?= |$)/, " start"))
    .filter((call) => unit === undefined || unitsStartedBy([call]).join() !== plainOf(unit));
  // What the start pulls in counts as called, if the same text stops it.
  const started = unitsStartedBy(calls);
  const stopped = unitsStartedBy(calls.map(asStart)).filter((each) => !started.includes(each));
  if (stopped.length === 0 || !hasSystemd()) return calls;
  const { services } = await needsOf(["systemctl", "start", ...started], 0);
  return [...calls, ...stopped.flatMap((each) => (services.includes(each) ? `systemctl start ${each}` : []))];
}

/** The patterns by which the calls stop units. Pure. */
const stopPatternsIn = (calls: readonly string[]): RegExp[] =>
  calls
    .flatMap((call) => /\bsystemctl .*\b(?:stop|kill) (.*)/.exec(call)?.[1]?.split(" ") ?? [])
    .filter((word) => /^[\w@.*-]+$/.test(word) && word.includes("*"))
    .map((word) => new RegExp(`^${word.replaceAll(".", "\\.").replace(/\*+/g, ".*")}$`));

/** Whether the calls stop some of these units in favour of others, as a change of roles does. Pure. */
function swaps(calls: readonly string[], units: readonly string[]): boolean {
  const firsts = units.map(
    (unit) => calls.find((call) => unitsStartedBy([asStart(call)]).includes(unit)) ?? "",
  );
  return new Set(firsts.map((call) => asStart(call) === call)).size > 1;
}

/** The boot starts one of `all`, or the unit is a package's helper that cannot be enabled, as that of a login. */
async function isMachinesUnit(unit: string, all: readonly string[]): Promise<boolean> {
  if ((await startersOf(all)).length > 0) return true;
  const { file, isSites } = (await plainStates([unit])).get(unit) ?? {};
  return file === "static" && !isSites;
}

/** What these commands and their shell scripts stop as their service. `names` are those of the member's unit. */
async function unitsWrappedBy(
  starts: Commands,
  stops: Commands,
  names: readonly string[] = [],
): Promise<string[]> {
  const steps = stops.length === 0 ? [] : await stopStepsIn(starts, stops);
  const ofStop = await callsIn([...(await settingsOf(names[0], steps)), ...steps]);
  const stopped = unitsStartedBy(ofStop.filter((call) => asStart(call) !== call).map(asStart));
  const patterns = stopPatternsIn(ofStop);
  if (stopped.length + patterns.length === 0) return [];
  const called = unitsStartedBy(await callsOfStart(starts, names[0]));
  const started = [...called, ...(await needsOf(["systemctl", "start", ...called], 0)).services];
  const matching = started.filter((unit) => patterns.some((pattern) => pattern.test(unit)));
  const own = [...names, ...names.map(plainOf)];
  const ended = [...stopped, ...matching].filter((unit) => !own.includes(unit));
  const again = unitsStartedBy(ofStop);
  const isSwap = swaps(
    ofStop,
    stopped.filter((unit) => again.includes(unit)),
  );
  const wrapped: string[] = [];
  for (const unit of ended.filter((each) => !isSwap || !again.includes(each))) {
    const all = await withParts([unit]);
    const isSure = all.some((each) => started.includes(each)) && !again.includes(unit);
    // Otherwise the text may only reconfigure or uninstall a unit of the machine.
    if (isSure || !(await isMachinesUnit(unit, all))) wrapped.push(...all);
  }
  return [...new Set(wrapped)];
}

export function unitsOfScript(program: string): Promise<string[]> {
  const own = program.startsWith("/etc/init.d/") ? [`${basename(program, ".sh")}.service`] : [];
  return unitsWrappedBy([[program, "start"]], [[program, "stop"]], own);
}

/** Also by the parts that start with it. */
export async function unitsWrappedByUnit(unit: string, state: UnitState): Promise<string[]> {
  const all = [[unit, state] as const, ...[...state.parts].filter(([, { isOnDemand }]) => !isOnDemand)];
  const wrapped = await Promise.all(
    all.map(([name, { starts = [], stops = [], names }]) => unitsWrappedBy(starts, stops, [name, ...names])),
  );
  return [...new Set(wrapped.flat())];
}
