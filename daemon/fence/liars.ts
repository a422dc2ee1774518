/** Finds an agent that is in no table, and takes a device that it cannot reach for "off" (R8). */

import { stat } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import type { RemoteDeviceSpec } from "../../consensus/ledger/devices.ts";
import type { ClusterDocument, Outlet } from "../../consensus/ledger/types.ts";
import { messageOf } from "../../errors.ts";
import { describeAgent } from "../../fencing/devices/agent/known.ts";
import { type Outage, patienceIn, QUICK_OUTAGES } from "../../fencing/devices/agent/outages.ts";
import { presetOf } from "../../fencing/devices/agent/parameters.ts";
import { findAgent } from "../../fencing/devices/agent/run.ts";
import {
  digestOfAgent,
  filesForTrials,
  hasLogin,
  NoTrials,
  nameOfAgent,
  readingIn,
  untrustedAgentOf,
} from "../../fencing/devices/agent.ts";
import type { NodeParts } from "../parts.ts";

const deviceOf = (document: ClusterDocument | null, { device }: Outlet) =>
  document?.devices?.flatMap((spec) => (spec.name === device && spec.type !== "lab" ? spec : []))[0];

/** The trials that an agent has passed, by its file's version and its settings, each with its time. */
const passed = new Map<string, Millis>();
/** No version covers the files that an agent loads. */
const REPEAT_MS: Millis = 3_600_000;

/** Likewise the devices that have passed a wrong login. Many such logins could lock this node out. */
const askedWrongly = new Set<string>();

export interface Trials {
  readonly outages: readonly Outage[];
  isOn(): Promise<boolean>;
  /** Called before each trial, with the time that it may take. It throws to end them. */
  announce?(outage: Outage, patience: Millis): void;
  /** The agent has read "on" with the wrong login. */
  hasOwnLogin?(): void;
}

/** One at a time and seldom, because a trial takes none of the agent's locks, and its device may be a local one. */
async function readsAsOffInAny(
  { outages, announce, hasOwnLogin }: Omit<Trials, "isOn">,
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
    const read = await readingIn({ outage, files }, spec, outlet);
    if (read === "off") return true;
    if (read === "on" && outage === "unauthorised") hasOwnLogin?.();
  }
  passed.set(key, performance.now());
  return false;
}

async function readsFailedLoginAsOff(spec: RemoteDeviceSpec, outlet: string): Promise<boolean> {
  const key = JSON.stringify([digestOfAgent(spec), spec]);
  if (askedWrongly.has(key) || !hasLogin(spec)) return false;
  if ((await readingIn({ outage: "unauthorised", files: "own" }, spec, outlet)) === "off") return true;
  askedWrongly.add(key);
  return false;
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
    if (lies) return `its agent also says so without a network, and ${unproven}`;
    return (await readsFailedLoginAsOff(spec, outlet.outlet))
      ? `its agent also says so with a wrong login, and ${unproven}`
      : null;
  } catch (error) {
    // Such a node could never use the agent otherwise. The warning about it stands, and `--really` names the cause.
    if (error instanceof NoTrials) return null;
    return `its agent could not be tried without a network (${messageOf(error)}), and ${unproven}`;
  }
}

export const ALL_OFF = "it reads the outlets of the nodes that run as off too";
const SLACK_MS: Millis = 3000;

/**
 * Why an "off" that `took` so long counts for nothing, by what the same agent says of `running` nodes; or null. The
 * agent may have changed since its test, by a file that it loads. That test stands unless this disproves it, because a
 * node often cannot reach its own BMC.
 */
export async function whyLying(
  document: ClusterDocument | null,
  { others, own }: Readonly<Record<"others" | "own", readonly Outlet[]>>,
  took: Millis,
): Promise<string | null> {
  // A false "off" comes about as fast the next time.
  const late = () => sleep(2 * took + SLACK_MS, null, { ref: false });
  const read = (outlet: Outlet, outage: Outage | null) => {
    const spec = deviceOf(document, outlet);
    return (
      spec &&
      Promise.race([readingIn({ outage, files: "own" }, spec, outlet.outlet).catch(() => null), late()])
    );
  };
  // The agent may hold a lock while it tries to reach this node's own BMC.
  const running = others.length > 0 ? others : own;
  const [unplugged, ...readings] = await Promise.all([
    read(running[0]!, "unplugged"),
    ...running.map((outlet) => read(outlet, null)),
  ]);
  if (unplugged === "off") return "its agent also says so without a network";
  if (readings.includes("off") && !readings.includes("on")) {
    const further = await Promise.all((running === own ? [] : own).map((outlet) => read(outlet, null)));
    if (!further.includes("on"))
      return `${ALL_OFF}; correct the agent, or ${running.map(({ device }) => device).join(" and ")}`;
  }
  return null;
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
  const isUntested =
    trials.outages === QUICK_OUTAGES &&
    fencing.findings.untried().some((each) => each.outlet.device === outlet.device);
  const saysOff =
    (await readsAsOffInAny(trials, spec, outlet.outlet)) ||
    (isUntested && (await readsFailedLoginAsOff(spec, outlet.outlet)));
  if (!saysOff || !(await trials.isOn())) return null;
  fencing.findings.lies.set(
    agent,
    `${describeAgent(nameOfAgent(agent))} has read a machine as off when it could not reach its device, ` +
      "or was turned away; let it exit with 1 then",
  );
  await Promise.all(
    (document?.nodes ?? []).map(({ name, power = [] }) => {
      const outlets = power.flat().filter((each) => untrustedAgentOf(deviceOf(document, each)) === agent);
      return fencing.findings.note(name, outlets, "wrong", document);
    }),
  );
  return fencing.findings.describe(node, outlet, "wrong");
}
