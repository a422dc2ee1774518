/** A device that a program of `fence-agents` drives. Each request is a new process, and so a new session. */

import { existsSync } from "node:fs";
import { basename } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import {
  type FenceDeviceSpec,
  ONLY_OUTLET,
  type RemoteDeviceSpec,
  reachOfDevice,
} from "../../consensus/ledger/devices.ts";
import type { OutletState } from "../port.ts";
import { KNOWN_AGENTS } from "./agent/known.ts";
import { type Metadata, metadataOf } from "./agent/metadata.ts";
import {
  falsified,
  launchIn,
  patienceIn,
  placesToFalsify,
  SET_UP,
  specIn,
  TIDY_MS,
  type Trial,
} from "./agent/outages.ts";
import { isYes, objectionsTo, plugOf, presetOf, settingsOf } from "./agent/parameters.ts";
import { markOf } from "./agent/parent.ts";
import { siteProgramsOf, versionOf } from "./agent/programs.ts";
import { findAgent, type Launch, OWN_FOLDER, type Ran, runAgent } from "./agent/run.ts";
import { launchOf } from "./agent/strict.ts";
import { checkNames, type Deadline, type Driver, type Expected, UnconfirmedOff } from "./driver.ts";
import { readSecret, withoutSecrets } from "./secret.ts";

/** Programs that `fence-agents` only recommends. */
const PACKAGES = [
  ["/usr/bin/snmpget", "snmp (net-snmp-utils on RHEL)"],
  ["/usr/bin/snmpwalk", "snmp (net-snmp-utils on RHEL)"],
  ["/usr/bin/telnet", "telnet"],
] as const;

const IPMITOOL = fileURLToPath(new URL("./agent/ipmitool.sh", import.meta.url));
const SSH = `${OWN_FOLDER}/ssh`;

const CRASHED = "the agent itself has crashed; it may not support this device, or this version of Python";

const EXIT_DONE = 0;
const EXIT_OFF = 2;
/** Of strict.py: the device has closed the connection before the login, or has said that it is busy. */
const EXIT_BUSY = 75;
const BUSY_PAUSE_MS = 500;
const SAID_MAX = 300;
/** Of strict.py: the number of an outlet that was asked for by its name. */
const PLUG = /^Named plug: (\S+)$/m;

const asked = new Map<string, Pick<Metadata, "name" | "isInTable">>();

/** The name in the agent's metadata, which the table goes by. Until its first request, that of its file. */
export const nameOfAgent = (agent: string): string => asked.get(agent)?.name ?? basename(agent);

const versions = new Map<string, string | undefined>();
const filesOf = (spec: RemoteDeviceSpec): string =>
  [presetOf(spec).agent, ...siteProgramsOf(spec)].join("\n");

/** Of the device's agent and the site's programs below it, as of its last request. */
export const digestOfAgent = (spec: FenceDeviceSpec): string | undefined =>
  spec.type === "lab" ? undefined : versions.get(filesOf(spec));

/** The same, as the files are now. */
export async function presentDigestOf(spec: RemoteDeviceSpec): Promise<string | undefined> {
  const deadline = { signal: AbortSignal.timeout(spec.timeout), left: () => spec.timeout };
  return versionOf(spec, await metadataOf(await findAgent(presetOf(spec).agent), deadline));
}

/** The agent of a device, if the table does not answer for it (R8). Until its first request, its name decides. */
export function untrustedAgentOf(spec: FenceDeviceSpec | undefined): string | null {
  if (spec === undefined || spec.type === "lab" || spec.type === "wti") return null;
  const { agent } = presetOf(spec);
  const isInTable = asked.get(agent)?.isInTable ?? KNOWN_AGENTS.has(basename(agent));
  return isInTable && siteProgramsOf(spec).length === 0 ? null : agent;
}

export function agentDriver(spec: RemoteDeviceSpec): Driver {
  /** The outlets whose last command was an "off" that has succeeded, with the time by which that must have acted. */
  const switchedOff = new Map<string, number>();
  const read = async (outlet: string, deadline: Deadline): Promise<OutletState> => {
    const { code, stdout, stderr, failure } = await askInTurn(spec, outlet, "status", deadline);
    const plug = PLUG.exec(stdout)?.[1];
    if (code === EXIT_DONE) {
      if (performance.now() > (switchedOff.get(outlet) ?? 0)) switchedOff.delete(outlet);
      return { status: "on", ...(plug && { plug }) };
    }
    if (code !== EXIT_OFF) throw new Error(failure);
    // Shells and Python also exit with 2 when a script is broken, and its errors may go to a log (R8).
    if (/^Status: OFF\b/im.test(stdout) || (stderr.trim() === "" && switchedOff.has(outlet)))
      return { status: "off", ...(plug && { plug }) };
    if (stderr.trim() !== "") throw new Error(failure);
    throw new UnconfirmedOff(`${failure}; if that means off, let it print "Status: OFF"`);
  };
  return {
    async switch(outlet, action, deadline, expected) {
      switchedOff.delete(outlet);
      const { plug } = expected;
      const { code, stdout, failure } = await askInTurn(spec, outlet, action, deadline, undefined, expected);
      const found = PLUG.exec(stdout)?.[1];
      if (plug !== undefined && found !== undefined) checkNames({ plug: found }, expected);
      if (code !== EXIT_DONE) throw new Error(failure);
      if (action === "off") switchedOff.set(outlet, performance.now() + Math.max(spec.bound, spec.timeout));
    },
    read,
    settle: spec.settle,
  };
}

/** Whether a trial can give the agent a wrong one. With a wrong user alone, its own search for a password fails. */
export const hasLogin = (spec: RemoteDeviceSpec): boolean =>
  (spec.passwordFile ?? spec.secretFiles) !== undefined;

/** How many wrong logins it takes to change each word of each secret. */
export async function wordsOfLogin({ passwordFile, secretFiles = {} }: RemoteDeviceSpec): Promise<number> {
  const files = [passwordFile ?? [], Object.values(secretFiles)].flat();
  const secrets = await Promise.all(files.map((file) => readSecret(file)));
  return Math.max(0, ...secrets.map((secret) => placesToFalsify(secret).length));
}

/** This node lacks a right or a program that every trial needs. */
export class NoTrials extends Error {}

/** A switching cannot show that an agent takes a lost device for "off" (R8). Throws if this node cannot ask so. */
export async function readingIn(
  trial: Trial,
  spec: RemoteDeviceSpec,
  outlet: string,
  failed: (why: string) => void = () => {},
): Promise<"on" | "off" | null> {
  const patience = patienceIn(trial, spec) + TIDY_MS;
  const deadline = { signal: AbortSignal.timeout(patience), left: () => patience };
  const { code, stdout, stderr, failure } = await ask(specIn(trial, spec), outlet, "status", deadline, trial);
  const [before, said] = stderr.split(SET_UP);
  if (said === undefined && code === null) throw new Error(`the trial of ${spec.name} did not begin in time`);
  if (said === undefined)
    throw new NoTrials(
      `this node cannot try ${spec.name} without a network (${before?.trim()}). Nothing was switched; ` +
        "run the test on a node that has `ip`, and may run `unshare --net --mount`",
    );
  if (code === 0) return "on";
  failed(failure.replace(SET_UP.trim(), "").trim());
  return code === EXIT_OFF && (/^Status: OFF\b/im.test(stdout) || said.trim() === "") ? "off" : null;
}

/** An agent that cannot even read its password would pass every trial. The outlet must be on. */
export async function filesForTrials(spec: RemoteDeviceSpec, outlet: string): Promise<Trial["files"]> {
  const failures: string[] = [];
  for (const files of ["own", "shared"] as const)
    if ((await readingIn({ outage: null, files }, spec, outlet, (why) => failures.push(why))) === "on")
      return files;
  throw new Error(
    `${spec.name} did not read as on before its trials (${failures.at(-1)}). Nothing was switched`,
  );
}

/** Many switches admit one session. The last try begins in the first half of the time, so that no shot is late (F8). */
async function askInTurn(...request: Parameters<typeof ask>): ReturnType<typeof ask> {
  const [, , , deadline] = request;
  for (const half = deadline.left() / 2; ;) {
    const ran = await ask(...request);
    const pause = BUSY_PAUSE_MS * Math.random();
    if (ran.code !== EXIT_BUSY || deadline.left() - pause < half) return ran;
    await sleep(pause, undefined, { signal: deadline.signal });
  }
}

/** `failure` describes the run for the case that it has failed. Only that text is free of secrets. */
async function ask(
  spec: RemoteDeviceSpec,
  outlet: string,
  action: string,
  deadline: Deadline,
  trial?: Trial,
  { plug: testedPlug, target }: Pick<Expected, "plug" | "target"> = {},
): Promise<Ran & { readonly failure: string }> {
  const { agent } = presetOf(spec);
  const program = await findAgent(agent);
  const metadata = await metadataOf(program, deadline);
  versions.set(filesOf(spec), await versionOf(spec, metadata));
  asked.set(agent, metadata);
  // An agent ignores an option that it does not know, and a cluster's first document passes no `apply`.
  const [objection] = objectionsTo(spec, metadata, [outlet]);
  if (objection !== undefined) throw new Error(`${objection.field.join(".") || "power"}: ${objection.text}`);
  const { options, variables, secrets } = await inputOf(spec, metadata, trial);
  if (testedPlug !== undefined) variables.LEASEHOLD_PLUG = testedPlug;
  if (action === "off" && target !== undefined)
    variables.LEASEHOLD_ORDER = markOf({ target, reach: reachOfDevice(spec) });
  const plug = plugOf(spec, metadata);
  if (plug !== undefined && outlet !== ONLY_OUTLET) options[plug.name] = outlet;
  const own: Launch = (await launchOf(program, metadata.name, spec.settle)) ?? {
    program,
    input: (text) => text,
  };
  const launch = trial ? launchIn(trial, own, spec) : own;
  const purpose = usesOnlyUdp(spec, metadata)
    ? "unconnected"
    : action === "off" || action === "on"
      ? "order"
      : "query";
  const ran = await runAgent(program, { ...options, action }, deadline, variables, launch, purpose);
  const output = withoutTraceback(ran.stderr).trim() || ran.stdout;
  const said = withoutSecrets(output, secrets)
    .replace(/^[\d :,-]+ERROR: |Please use '-h' for usage/gm, "")
    .replace(/[\s\p{Cc}]+/gu, " ")
    .trim()
    .slice(-SAID_MAX);
  const lacking = PACKAGES.find(([program]) => ran.stderr.includes(program) && !existsSync(program));
  if (lacking !== undefined)
    return { ...ran, failure: `${metadata.name} needs ${lacking[0]}; install the package ${lacking[1]}` };
  const end = ran.code === null ? "did not finish" : `exited with ${ran.code}`;
  if (metadata.name === "fence_redfish" && ran.code === 1 && said === "")
    return {
      ...ran,
      failure: `fence_redfish ${end}: it finds no system there; check the address, the port and the login`,
    };
  const isWrapped = own.program === program && variables.IPMI_PASSWORD !== undefined && !metadata.isInTable;
  const hint = isWrapped
    ? `; ${program} must pass its environment on, and may need options: {cipher: 3}`
    : "";
  return { ...ran, failure: `${metadata.name} ${end}${said === "" ? "" : `: ${said}`}${hint}` };
}

/** IPMI and SNMP do, and the kernel repeats none of that. A program of the site in their place may do anything. */
const usesOnlyUdp = (spec: RemoteDeviceSpec, { isInTable, parameters }: Metadata): boolean =>
  isInTable === true &&
  ["ipmitool_path", "snmp_version"].some((name) => parameters.has(name)) &&
  siteProgramsOf(spec).length === 0 &&
  !Object.values(spec.options ?? {}).some((value) => /^tcp(v?6|ipv6)?:/i.test(value));

/** An agent may trip over the error of a program that it calls, which has then named the cause. */
function withoutTraceback(stderr: string): string {
  const crash = /^Traceback \(most recent call last\):\n(?: .*\n)+(.*)/m.exec(stderr);
  if (crash === null) return stderr;
  const before = stderr
    .slice(0, crash.index)
    .replace(/^.*Warning: .*\n(?: .*\n)*/gm, "")
    .trim();
  return before === "" ? `${CRASHED} (${crash[1]})` : `${before}; then the agent has crashed (${crash[1]})`;
}

/**
 * By these, an agent would give up before the document's timeout. A run has several prompts, and some agents go on
 * after one that stays away, so each gets a part.
 */
const OWN_TIMEOUTS = { power_timeout: 1, login_timeout: 2, shell_timeout: 3 };

async function inputOf(spec: RemoteDeviceSpec, metadata: Metadata, trial?: Trial) {
  const options: Record<string, string> = {};
  const variables: Record<string, string> = {};
  const secrets: string[] = [];
  // Every agent on the library of `fence-agents` has this parameter.
  const isOfLibrary = metadata.parameters.has("power_timeout");
  for (const { name, value, secret } of settingsOf(spec, metadata)) {
    const parameter = metadata.parameters.get(name);
    // Many agents only look whether a flag is there: ssl_insecure=0 would switch verification off.
    if (parameter?.type === "boolean" && !isYes(value) && !isYes(parameter.default ?? "")) continue;
    const right = secret ? await readSecret(value) : value;
    const text = secret && trial?.outage === "unauthorised" ? falsified(right, trial.word) : right;
    if (secret) secrets.push(text);
    if (parameter?.current === "password" && metadata.parameters.has("ipmitool_path"))
      variables.IPMI_PASSWORD = text;
    // The agents' library strips blanks, and then one pair of quotes.
    else options[name] = isOfLibrary && /\s$|^".*"$/.test(text) ? `"${text}"` : text;
  }
  for (const [name, share] of Object.entries(OWN_TIMEOUTS)) {
    const seconds = share === 1 ? Math.ceil(spec.timeout / 1000) : Math.floor(spec.timeout / 1000 / share);
    if (Number(metadata.parameters.get(name)?.default) < seconds) options[name] ??= String(seconds);
  }
  // Leasehold decides which node fires first.
  if (Number(metadata.parameters.get("delay")?.default) > 0) options.delay = "0";
  if (variables.IPMI_PASSWORD !== undefined) {
    variables.LEASEHOLD_IPMITOOL =
      options.ipmitool_path ?? ["/usr/bin/ipmitool"].find(existsSync) ?? "ipmitool";
    // The agent splits the path at blanks. It begins in that folder, which a script around it may leave.
    options.ipmitool_path = /[\s'"\\]/.test(IPMITOOL) ? "./ipmitool.sh" : IPMITOOL;
  }
  const ssh = metadata.parameters.get("ssh_path");
  // A downgrade removes that file while this daemon may still have to fire.
  if (ssh !== undefined && existsSync(SSH)) {
    variables.LEASEHOLD_SSH = options.ssh_path ?? ssh.default ?? "ssh";
    options.ssh_path = /[\s'"\\]/.test(SSH) ? "./path/ssh" : SSH;
  }
  return { options, variables, secrets };
}
