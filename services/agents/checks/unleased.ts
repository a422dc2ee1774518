/** Finds the work that a check's text hands to another server. No watcher follows a check's calls (G14). */
import { unitsStartedBy, waitsForItsUnit } from "../delegation/askedunits.ts";
import { isOfSystem } from "../delegation/begununits.ts";
import { launcherAskedBy } from "../delegation/launchers.ts";
import { type Commands, shellStepsIn } from "../delegation/texts.ts";
import { handOvers, MAY_RUN_TWICE, type Unleased } from "../delegation/unleased.ts";
import { callsOfStart } from "../delegation/wrappedunits.ts";
import { hasOwnGuard } from "../reserved.ts";
import { plainStates } from "../unit.ts";
import { startsAtBoot } from "../unitstate.ts";
import { enginesOrderedBy, launchersOrderedBy } from "./questions.ts";

interface Options {
  /** The units of its group, which may not be reserved yet. */
  readonly members?: readonly string[];
  /** systemd has not answered, so the result may lack units. */
  onSilence?(): undefined;
}

const startOf = (name: string, unless = MAY_RUN_TWICE): Unleased => ({
  name,
  fault: `it starts ${name}, which needs no lease. Let the check only fail`,
  unless,
});

async function unitsIn(calls: readonly string[], { members = [], onSilence }: Options): Promise<Unleased[]> {
  const units = unitsStartedBy(calls).filter((unit) => !members.includes(unit) && !hasOwnGuard(unit));
  const called = units.length === 0 ? [] : await plainStates(units).catch(() => onSilence?.() ?? []);
  return [...called].flatMap(([unit, state]) => {
    if (!state.loaded || isOfSystem(unit, state)) return [];
    if (state.type === "oneshot") return startOf(unit);
    // Its `systemctl` refuses a server also after --force.
    return startsAtBoot(state) ? [] : startOf(unit, "that call never runs");
  });
}

/** `handOvers` has at and systemd. */
function serversIn(steps: readonly string[], calls: readonly string[]): Unleased[] {
  const launchers = calls
    .flatMap((step) => launcherAskedBy(step)?.name ?? [])
    .filter((name) => !/^(at|system)/.test(name));
  return [...new Set([...launchers, ...launchersOrderedBy(calls), ...enginesOrderedBy(steps)])].map(
    (name) => ({
      name: `work by ${name}`,
      fault: `its call of ${name} may start work that needs no lease. Let the check only ask, and fail`,
      unless: "that call starts nothing that lasts",
    }),
  );
}

/** `commands` are its command line, and its PATH if it has one of its own. */
export async function unleasedCallsOfCheck(commands: Commands, options: Options = {}): Promise<Unleased[]> {
  const [calls, steps] = await Promise.all([callsOfStart(commands).catch(() => []), shellStepsIn(commands)]);
  const lasting = calls.filter(
    (call) => !waitsForItsUnit(/systemd-run .*/.exec(call)?.[0].split(/\s+/) ?? []),
  );
  const found = [
    ...(await unitsIn(calls, options)),
    ...handOvers(lasting, MAY_RUN_TWICE),
    ...serversIn(steps, calls),
  ];
  return found.map((work) => ({
    ...work,
    name: `${work.name} in its check`,
    fault: `in its check, ${work.fault}`,
  }));
}

const verdicts = new Map<string, Promise<Unleased[]>>();
const VERDICTS_MAX = 4096;

/** Before each run, because only the holder reads a script on the group's disk. systemd is asked only after an edit. */
export async function unallowedWorkOf(
  commands: Commands,
  allowed: readonly string[],
): Promise<Unleased | undefined> {
  const text = (await shellStepsIn(commands)).join("\n");
  if (verdicts.size >= VERDICTS_MAX) verdicts.clear();
  const onSilence = () => void verdicts.delete(text);
  if (!verdicts.has(text)) verdicts.set(text, unleasedCallsOfCheck(commands, { onSilence }));
  const work = (await verdicts.get(text)!).find(({ name }) => !allowed.includes(name));
  // Its remedy may be a change to a unit.
  if (work !== undefined) verdicts.delete(text);
  return work;
}
