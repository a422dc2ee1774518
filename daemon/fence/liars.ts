/** Finds an agent that is in no table, and takes a device that it cannot reach for "off" (R8). */

import { stat } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import type { RemoteDeviceSpec } from "../../consensus/ledger/devices.ts";
import type { ClusterDocument, Outlet } from "../../consensus/ledger/types.ts";
import { messageOf } from "../../errors.ts";
import { describeAgent } from "../../fencing/devices/agent/known.ts";
import { type Outage, patienceIn, QUICK_OUTAGES, type Trial } from "../../fencing/devices/agent/outages.ts";
import { presetOf } from "../../fencing/devices/agent/parameters.ts";
import { findAgent } from "../../fencing/devices/agent/run.ts";
import {
  digestOfAgent,
  filesForTrials,
  hasLogin,
  NoTrials,
  nameOfAgent,
  presentDigestOf,
  readingIn,
  untrustedAgentOf,
  wordsOfLogin,
} from "../../fencing/devices/agent.ts";
import type { NodeParts } from "../parts.ts";

export const deviceOf = (document: ClusterDocument | null, { device }: Outlet) =>
  document?.devices?.flatMap((spec) => (spec.name === device && spec.type !== "lab" ? spec : []))[0];

/** The trials that an agent has passed, by its file's version and its settings, each with its time. */
const passed = new Map<string, Millis>();
/** No version covers the files that an agent loads. */
const REPEAT_MS: Millis = 3_600_000;

type Answer = Awaited<ReturnType<typeof readingIn>>;

/** By `loginOf`. Many wrong logins could lock this node out, so only a test or a missing proof causes one. */
const withWrongLogin = new Map<string, Answer>();
const loginOf = (spec: RemoteDeviceSpec, state: "on" | "off"): string =>
  JSON.stringify([digestOfAgent(spec), spec, state]);

/** For each version of an agent, the devices and outlets that it has read as on without a network. */
const local = new Map<string | undefined, Set<string>>();
const isLocal = (spec: RemoteDeviceSpec, outlet?: string): boolean =>
  local.get(digestOfAgent(spec))?.has(JSON.stringify([spec, outlet ?? null])) === true;
/** About any other device, such an answer may come from a cache. */
const mayBeLocal = (spec: RemoteDeviceSpec): boolean => spec.address === undefined && !hasLogin(spec);

export async function tryIn(trial: Trial, spec: RemoteDeviceSpec, outlet: string): Promise<Answer> {
  const read = await readingIn(trial, spec, outlet);
  const digest = digestOfAgent(spec);
  if (read === "on" && trial.outage === "unplugged" && mayBeLocal(spec))
    local.set(
      digest,
      new Set(local.get(digest)).add(JSON.stringify([spec, null])).add(JSON.stringify([spec, outlet])),
    );
  return read;
}

const BUSY = { tries: 3, pause: 500 } as const;

/** Null only if each wrong login fails, and the right one reads `state` in between with the same files. */
async function tryLogin(
  files: Trial["files"],
  spec: RemoteDeviceSpec,
  outlet: string,
  state: "on" | "off",
): Promise<Answer> {
  const wrongly = (word: number) => readingIn({ outage: "unauthorised", files, word }, spec, outlet);
  const words = Math.max(2, await wordsOfLogin(spec));
  for (let word = 0; ; word++) {
    const read = await wrongly(word);
    if (read !== null || word === words - 1) return read;
    for (let tries = 1; (await readingIn({ outage: null, files }, spec, outlet)) !== state; tries++) {
      if (tries === BUSY.tries) return state;
      await sleep(BUSY.pause * tries);
    }
  }
}

export interface Trials {
  readonly outages: readonly Outage[];
  isOn(): Promise<boolean>;
  /** Called before each trial, with the time that it may take. It throws to end them. */
  announce?(outage: Outage, patience: Millis): void;
}

/** One at a time and seldom, because a trial takes none of the agent's locks, and its device may be a local one. */
async function readsAsOffInAny(
  { outages, announce }: Omit<Trials, "isOn">,
  spec: RemoteDeviceSpec,
  outlet: string,
): Promise<boolean> {
  const { ctimeMs } = await stat(await findAgent(presetOf(spec).agent));
  const key = JSON.stringify([ctimeMs, digestOfAgent(spec), spec, outlet]);
  if (outages === QUICK_OUTAGES && performance.now() < (passed.get(key) ?? -Infinity) + REPEAT_MS)
    return false;
  // The repeated trials ask no device, because a shot may need its only session.
  const files = outages === QUICK_OUTAGES ? "own" : await filesForTrials(spec, outlet);
  for (const outage of outages) {
    announce?.(outage, patienceIn({ outage, files }, spec));
    const read = await (outage === "unauthorised"
      ? tryLogin(files, spec, outlet, "on")
      : tryIn({ outage, files }, spec, outlet));
    if (read === "off") return true;
    if (outage === "unauthorised") withWrongLogin.set(loginOf(spec, "on"), read);
  }
  passed.set(key, performance.now());
  return false;
}

/** A device may only have been busy. */
const LOGIN_AGAIN_MS: Millis = 300_000;

/** The answer with a wrong login about an outlet that reads as off. That of a test says more. */
async function readWrongly(spec: RemoteDeviceSpec, outlet: string): Promise<Answer> {
  if (!hasLogin(spec)) return "off";
  if (withWrongLogin.get(loginOf(spec, "on")) === null) return null;
  const key = loginOf(spec, "off");
  if (!withWrongLogin.has(key)) {
    const read = await tryLogin("own", spec, outlet, "off");
    withWrongLogin.set(key, read);
    // `doctor` tells of it until a later trial says otherwise.
    if (read === null) withWrongLogin.delete(loginOf(spec, "on"));
    else withWrongLogin.set(loginOf(spec, "on"), "on");
    setTimeout(() => withWrongLogin.delete(key), LOGIN_AGAIN_MS).unref();
  }
  return withWrongLogin.get(key) ?? null;
}

export const needsFirstQuery = (spec: RemoteDeviceSpec): boolean =>
  untrustedAgentOf(spec) !== null && !isLocal(spec);

/** False if the agent of an outlet that reads as off is known to fail with a wrong login, or needs no network. */
export async function mayHideFailedLogin(document: ClusterDocument | null, outlet: Outlet): Promise<boolean> {
  const spec = deviceOf(document, outlet);
  if (spec === undefined || isLocal(spec, outlet.outlet)) return false;
  // One agent may serve a relay and a BMC.
  if (mayBeLocal(spec) && local.has(digestOfAgent(spec)))
    return (
      (await readingIn({ outage: "unplugged", files: "own" }, spec, outlet.outlet).catch(() => null)) !==
      "off"
    );
  return readWrongly(spec, outlet.outlet).then(
    (read) => read !== null,
    () => true,
  );
}

/** For `doctor` and the test: the devices that give no proof of an outlet that was off. */
export function ownLoginAdvice(document: ClusterDocument | null): string[] {
  const named = (document?.devices ?? []).flatMap((spec) => {
    if (spec.type === "lab" || !needsFirstQuery(spec)) return [];
    return !hasLogin(spec) || withWrongLogin.get(loginOf(spec, "on")) === "on" ? spec.name : [];
  });
  if (named.length === 0) return [];
  return [
    `no trial has shown how the agent of ${named.join(", ")} reads a failed login, or it says "off" then. ` +
      "An outlet that is off before the shot therefore needs `leasehold fence confirm`. " +
      "To avoid that, let the agent log in at each call, " +
      "with a password-file that has only the password, and exit with 1 if refused",
  ];
}

/**
 * Why an "off" of an agent that no test has proven counts for nothing; or null. The trials follow the first query that
 * reads "on", and a shot may come before that.
 */
export async function whyUntried(document: ClusterDocument | null, outlet: Outlet): Promise<string | null> {
  const spec = deviceOf(document, outlet);
  if (spec === undefined) return null;
  const unproven = "has passed no leasehold fence test --really";
  try {
    const lies = await readsAsOffInAny({ outages: QUICK_OUTAGES }, spec, outlet.outlet);
    return lies ? `its agent also says so without a network, and ${unproven}` : null;
  } catch (error) {
    // Such a node could never use the agent otherwise. The warning about it stands, and `--really` names the cause.
    if (error instanceof NoTrials) return null;
    return `its agent could not be tried without a network (${messageOf(error)}), and ${unproven}`;
  }
}

/** The versions of agents that this node has exposed. */
const liars = new Set<string | undefined>();
export const LYING_VERSION = "fence-lying-version";

/** The version of this node's agent for the outlet, if that has lied; or null. */
export async function lyingVersionOf(
  document: ClusterDocument | null,
  outlet: Outlet,
): Promise<string | null> {
  const spec = deviceOf(document, outlet);
  if (spec === undefined || liars.size === 0) return null;
  const version = await presentDigestOf(spec);
  return version !== undefined && liars.has(version) ? version : null;
}

/** Throws if the agent is mended only here. Those nodes would void the test's result at their next trial. */
export async function requireMendedOn(
  peers: readonly NodeId[],
  { replica, calls }: NodeParts,
  outlet: Outlet,
): Promise<void> {
  const spec = deviceOf(replica.ledger.document, outlet);
  const agent = untrustedAgentOf(spec);
  if (spec === undefined || agent === null) return;
  const versions = await Promise.all(
    peers.map((peer) => calls?.ask(peer, LYING_VERSION, outlet).catch(() => null)),
  );
  const behind = peers.filter((_, i) => versions[i] && versions[i] !== digestOfAgent(spec));
  if (behind.length > 0)
    throw new Error(
      `on ${behind.join(" and ")}, ${agent} is still the version that has read a running machine as off; ` +
        "correct it there too. Nothing was switched",
    );
}

/**
 * Puts every outlet of such an agent in doubt, and returns why; or null. An agent of a local device needs no network,
 * so its "off" is a lie only if the outlet `isOn` afterwards. Throws if this node cannot ask.
 */
export async function exposeLiar(
  { replica, fencing }: NodeParts,
  node: NodeId,
  outlet: Outlet,
  trials: Trials,
): Promise<string | null> {
  const { document } = replica.ledger;
  const spec = deviceOf(document, outlet);
  const agent = untrustedAgentOf(spec);
  if (spec === undefined || agent === null) return null;
  const isExposed = liars.has(digestOfAgent(spec)) && fencing.findings.of(node, outlet) === "wrong";
  if (isExposed && trials.outages === QUICK_OUTAGES) return fencing.findings.describe(node, outlet, "wrong");
  if (!(await readsAsOffInAny(trials, spec, outlet.outlet))) return null;
  withWrongLogin.delete(loginOf(spec, "on"));
  if (!(await trials.isOn())) return null;
  liars.add(digestOfAgent(spec));
  fencing.findings.lies.set(
    agent,
    `${describeAgent(nameOfAgent(agent))} has read a machine as off when it could not reach its device, ` +
      "was turned away, or got an unknown answer; let it exit with 1 then, on every node",
  );
  await Promise.all(
    (document?.nodes ?? []).map(({ name, power = [] }) => {
      const outlets = power.flat().filter((each) => untrustedAgentOf(deviceOf(document, each)) === agent);
      return fencing.findings.note(name, outlets, "wrong", document);
    }),
  );
  return fencing.findings.describe(node, outlet, "wrong");
}
