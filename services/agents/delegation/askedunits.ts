/** The units that a call of systemd starts (G14). */
import { basename } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { systemctl } from "../systemctl.ts";
import {
  commandsIn,
  isInstanceFor,
  listProperty,
  paragraphsIn,
  property,
  startsAtBoot,
} from "../unitstate.ts";
import { SYSTEMD_CLIENTS } from "./callcount.ts";
import { optionsOfRun, WAITS } from "./runneroptions.ts";
import { shellStepsIn } from "./texts.ts";

const VERBS = /^(start|restart|reload-or-restart|isolate|enable|reenable)$/;
const METHODS = /(^|\.)(Start|StartTransient|Restart|ReloadOrRestart|Enqueue)Unit(Job|Replace|WithFlags)?$/;
const OBJECT = /\/org\/freedesktop\/systemd1\/unit\/(\w+)$/;
const OWN_METHODS = /(^|\.)(Start|Restart|ReloadOrRestart|EnqueueJob)$/;
const PULLS_IN = /^(?:-p|--property=)?(?:Wants|Requires|BindsTo|Upholds|OnSuccess)=(.*)/;
const THIS_MACHINE = / (-M ?|--machine[= ])(\S*@|(\S*@)?\.host)(?= )/;
const OTHER_MANAGER = /^(--user|--session|--host.*|--machine.*|-[HM].*)$/;

/** The words of a call that may name a unit to start, in whichever manager. Pure. */
export function namesInOrder([program = "", ...words]: readonly string[]): string[] {
  if (basename(program) === "systemd-run")
    return words.flatMap((word) => PULLS_IN.exec(word)?.[1]?.match(/\S+/g) ?? []);
  if (basename(program) !== "systemctl") {
    const own = words.flatMap((word) => OBJECT.exec(word)?.[1] ?? []);
    if (own.length > 0 && words.some((word) => OWN_METHODS.test(word)))
      return own.map((name) =>
        name.replace(/_(..)/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16))),
      );
    if (!words.some((word) => METHODS.test(word))) return [];
    return words.flatMap(
      (word) => /^(?:string:)?['"]?(\S+\.(?:service|target|timer|path|socket))['"]?$/.exec(word)?.[1] ?? [],
    );
  }
  if (words.filter((word) => !word.startsWith("-")).join() === "default") return ["default.target"];
  const verb = words.findIndex((word) => VERBS.test(word));
  if (verb < 0 || (words[verb]!.endsWith("enable") && !words.includes("--now"))) return [];
  // A template starts nothing, and would make systemd refuse the question about the others.
  const names = words.slice(verb + 1).filter((word) => !/^-|^$|@(\.\w+)?$/.test(word));
  if (words[verb] === "isolate") return names.map((name) => (name.includes(".") ? name : `${name}.target`));
  // `enable` also takes the path of a unit's file.
  return words[verb]!.endsWith("enable") ? names.map((name) => basename(name)) : names;
}

/** Those of the system's manager. Pure. */
export function namesToStart(call: readonly string[]): string[] {
  const isHere = THIS_MACHINE.test(`${call.join(" ")} `);
  const isOthers = (word: string): boolean =>
    OTHER_MANAGER.test(word) && !(isHere && /^(-M|--machine)/.test(word));
  return call.slice(1).some(isOthers) ? [] : namesInOrder(call).filter((name) => !/(^|@)\.host$/.test(name));
}

const RESTARTS = /^((try-|cond)restart|force-reload|try-reload-or-restart|reload-or-try-restart|kill)$/;

/** The units that a call would start if it had a start in place of that verb or method. Pure. */
function namesOfOther(call: readonly string[], verb: RegExp, method: string): string[] {
  if (namesToStart(call).length > 0) return [];
  const asMethod = new RegExp(`(^|\\.)(?:${method})(Unit)?$`);
  const at = call.findIndex((word) => verb.test(word) || asMethod.test(word));
  return at < 0
    ? []
    : namesToStart(call.with(at, call[at]!.replace(verb, "start").replace(asMethod, "$1Start$2")));
}

/** Those that it restarts only if they run, as a kill does by `Restart=`. That pulls in what they want. Pure. */
export const namesToRestart = (call: readonly string[]): string[] =>
  namesOfOther(call, RESTARTS, "(?:ReloadOr)?TryRestart|Kill");

export const namesToStop = (call: readonly string[]): string[] =>
  namesOfOther(call, /^(stop|disable|mask)$/, "Stop");

export const ENABLES = /^((re)?enable|preset|add-(wants|requires))$/;

/** Those that it links to another unit, whose next start then pulls them in. Pure. */
export function namesToLink(call: readonly string[]): string[] {
  const names = namesOfOther(call, ENABLES, "EnableUnitFiles").map((name) => basename(name));
  return call.some((word) => word.startsWith("add-")) ? names.slice(1) : names;
}

/** Whether it may lead systemd to a start that it does not ask for. Pure. */
export const mayLeadToStart = (call: readonly string[]): boolean =>
  [namesToRestart, namesToStop, namesToLink].some((namesOf) => namesOf(call).length > 0);

const QUESTION = /^(show(-environment)?|status|cat|help|--help|--version|(is|list|get)-[a-z-]+)$/;
const QUESTION_ON_BUS = /^(get-property|introspect|tree|monitor|wait)$|(^|\.)(Get|List|Introspect|Ping)\w*$/;

/** Whether it is a call of any systemd, and no known question. Pure. */
export function mayChangeUnits(call: readonly string[]): boolean {
  const [client, words] = [basename(call[0] ?? ""), call.slice(1)];
  if (client === "run0" || makesUnit(call) || namesInOrder(call).length > 0 || mayLeadToStart(call))
    return true;
  if (client === "systemctl") return words.includes("reload") || !words.some((word) => QUESTION.test(word));
  return (
    SYSTEMD_CLIENTS.includes(client) &&
    words.some((word) => word.includes("systemd1")) &&
    !words.some((word) => QUESTION_ON_BUS.test(word))
  );
}

export const makesUnit = ([program = ""]: readonly string[]): boolean => basename(program) === "systemd-run";

/** Whether it may have the system's manager start a unit. Pure. */
export const isOrder = (call: readonly string[]): boolean =>
  makesUnit(call) ? !optionsOfRun(call).includes("--user") : namesToStart(call).length > 0;

/** Whether this call of `systemd-run` lasts as long as its program. Pure. */
export const waitsForItsUnit = (call: readonly string[]): boolean =>
  optionsOfRun(call).some((each) => each === "--scope" || WAITS.test(each));

/** Podman has systemd run a container's health checks and name server. `systemctl.sh` lets them pass too. */
export const OF_PODMAN = / healthcheck run |\/aardvark-dns /;

/**
 * Whether this call makes a unit that its caller's guard does not reach. A scope keeps its tag, and the bridge only
 * carries a call with `--machine`. Pure.
 */
export const makesLastingUnit = (call: readonly string[]): boolean =>
  makesUnit(call) &&
  !optionsOfRun(call).some((each) => /^(--(scope|help|version)|-h)$/.test(each)) &&
  !OF_PODMAN.test(call.join(" ")) &&
  !call.some((word) => basename(word) === "systemd-stdio-bridge");

/** Neither a variable nor a template, which would make systemd refuse the whole question. */
const SPELT_OUT = /^[\w:.\\-]+(@[\w:\\-][\w:.\\-]*)?$/;

const BY_SERVICE = /(?:^|[\s/])(?:service|invoke-rc\.d) +(\S+) +(?:re)?start\b/;

/** The units that these steps of a script have systemd start. Pure. */
export function unitsStartedBy(steps: readonly string[]): string[] {
  const wordsOf = (step: string) =>
    step
      .replace(/\d?[<>]+ *\S*/g, "")
      .match(/\bsystemctl\s.*\S/)?.[0]
      .split(/\s+/);
  const names = steps
    .flatMap((step) => BY_SERVICE.exec(step)?.[1] ?? namesToStart(wordsOf(step) ?? []))
    .filter((name) => SPELT_OUT.test(name));
  const isWhole = (name: string): boolean => /\.(service|target|socket|path|timer|mount)$/.test(name);
  return [...new Set(names.map((name) => (isWhole(name) ? name : `${name}.service`)))];
}

/** The services that the call asks for, also by an alias or a target. Throws if systemd does not answer. */
export async function servicesAskedBy(call: readonly string[]): Promise<string[]> {
  const names = namesToStart(call);
  if (names.length === 0) return [];
  const output = await systemctl(["show", "--property=Id,Wants,Requires", "--", ...names]);
  const units = output.split("\n\n").flatMap((text) => {
    const unit = property("Id", text);
    return unit.endsWith(".target") ? listProperty(text, "Wants", "Requires") : unit;
  });
  return units.filter((unit) => unit.endsWith(".service"));
}

/** Each unit needs these, and they need most of the machine. */
const OF_BOOT = ["sysinit.target", "basic.target"];
const NEEDS = ["Wants", "Requires", "BindsTo", "Upholds", "OnSuccess"];
const OF_TRIGGER = [
  "Triggers",
  "Accept",
  "WantedBy",
  "ActiveState",
  "ActiveEnterTimestampMonotonic",
  "ActiveExitTimestampMonotonic",
];
const TRIGGER = /\.(timer|path|socket)$/;

/** systemd says nothing of a template itself. Any other unit stands for itself. Pure. */
export const instanceOf = (unit: string): string => unit.replace(/@\*?\./, "@0.");

/** Whether the machine has this trigger without a call at `since`. The call may have enabled it. Pure. */
function isMachines(text: string, since: Millis): boolean {
  const isSince = (name: string): boolean =>
    Number(property(`${name}TimestampMonotonic`, text)) >= 1000 * since;
  const isEnabled = startsAtBoot({ wantedBy: listProperty(text, "WantedBy") });
  if (property("ActiveState", text) !== "active") return isEnabled;
  return !isSince("ActiveEnter") || (isEnabled && isSince("ActiveExit"));
}

/** What the unit of this paragraph brings up for a call at `since`. Pure. */
function broughtUpBy(text: string, since: Millis): string[] {
  return [
    // Anybody may connect to a socket that the machine has anyway.
    ...listProperty(text, ...NEEDS, ...(isMachines(text, since) ? [] : ["Triggers"])),
    // Such an instance reports on the task.
    ...listProperty(text, "OnFailure").filter((each) => !isInstanceFor(property("Id", text), each)),
  ];
}

export interface Trigger {
  readonly unit: string;
  /** Services or targets. */
  readonly starts: readonly string[];
}

/**
 * Those of these timers, paths and sockets that a call at `since` has started, or `mayYet`, unless the machine has them
 * anyway.
 */
export async function armedAmong(
  triggers: readonly string[],
  since: Millis,
  { mayYet = false } = {},
): Promise<Trigger[]> {
  if (triggers.length === 0) return [];
  return paragraphsIn(await systemctl(["show", `--property=Id,${OF_TRIGGER}`, "--", ...triggers]))
    .filter((text) => (mayYet || property("ActiveState", text) === "active") && !isMachines(text, since))
    .map((text) => ({
      unit: property("Id", text),
      starts: listProperty(text, "Triggers"),
    }));
}

export interface Needs {
  readonly services: readonly string[];
  /** Those of the call, its targets and its tasks. A server's own count only if it counts as a task. */
  readonly triggers: readonly string[];
  /** Those that get an instance for each connection to one of those sockets. */
  readonly templates: readonly string[];
  /** The steps of the tasks among them. */
  readonly steps: readonly string[];
}

/** The services that the units of a call need or start, however indirectly. Servers may count as tasks. */
export async function needsOf(
  call: readonly string[],
  since: Millis,
  { readsServers = false } = {},
): Promise<Needs> {
  const [all, steps, armed] = [[...OF_BOOT], [] as string[], namesToStart(call)];
  const connections: string[] = [];
  const properties = `--property=Id,Type,ExecStartPre,ExecStart,ExecStartPost,${NEEDS},OnFailure,${OF_TRIGGER}`;
  for (let next = namesToStart(call); next.length > 0; all.push(...next)) {
    const texts = paragraphsIn(await systemctl(["show", properties, "--", ...next]));
    const tasks = texts.filter(
      (text) =>
        (readsServers || property("Type", text) === "oneshot") &&
        !startsAtBoot({ wantedBy: listProperty(text, "WantedBy") }),
    );
    steps.push(...(await shellStepsIn(tasks.flatMap((text) => commandsIn(text, "ExecStart")))));
    const noServers = texts.filter(
      (text) => tasks.includes(text) || /^(oneshot)?$/.test(property("Type", text)),
    );
    armed.push(...noServers.flatMap((text) => broughtUpBy(text, since)), ...unitsStartedBy(steps));
    const accepting = texts.filter((text) => property("Accept", text) === "yes" && !isMachines(text, since));
    connections.push(
      ...accepting.map((text) => property("Id", text).replace(/(@.*)?\.socket$/, "@0.service")),
    );
    const named = [
      ...connections,
      ...texts.flatMap((text) => broughtUpBy(text, since)),
      ...unitsStartedBy(steps),
    ];
    next = [...new Set(named)].filter(
      (unit) => /\.(service|target|socket|path|timer)$/.test(unit) && !all.includes(unit),
    );
  }
  const triggers = [...new Set(armed)].filter((unit) => TRIGGER.test(unit));
  const services = all.filter((unit) => unit.endsWith(".service") && !connections.includes(unit));
  const templates = all.flatMap((unit) =>
    connections.length > 0 && unit.endsWith("@0.service") ? unit.replace("@0.", "@.") : [],
  );
  return { services, triggers, templates, steps };
}

/** The services and triggers that a call at `since` leads to, by their settings and by those texts. */
export async function reachOf(call: readonly string[], since: Millis) {
  const [asked, { services, triggers, steps }] = await Promise.all([
    servicesAskedBy(call),
    needsOf(call, since, { readsServers: true }),
  ]);
  return { units: [...new Set([...asked, ...services, ...triggers])], steps };
}
