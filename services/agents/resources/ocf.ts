/** Calls a resource agent by the OCF resource agent API 1.1. */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Resource } from "../../port.ts";
import { footprintOf, isEngineAgent, PHRASES, ResourceError } from "../../resources.ts";
import {
  type Health,
  type Operation,
  type Ran,
  type ResourceAgent,
  type RunProgram,
  succeed,
  works,
} from "./agent.ts";
import { removeStalePidFiles } from "./stalepids.ts";

const ocfRoot = (): string => process.env.OCF_ROOT ?? "/usr/lib/ocf";

export const ocfProgram = (subject: string): string => join(ocfRoot(), "resource.d", ...subject.split(":"));

const STATES: Readonly<Record<number, Health["state"]>> = {
  0: "running",
  7: "stopped",
  8: "running",
  190: "degraded",
  191: "degraded",
};
/** A parameter that does not fit here, no such action, no permission, missing software, a wrong parameter. */
const LASTING: Readonly<Record<number, "wrong-here" | "wrong-everywhere">> = {
  2: "wrong-here",
  3: "wrong-here",
  4: "wrong-here",
  5: "wrong-here",
  6: "wrong-everywhere",
};
/** Agents keep their state here. Pacemaker makes it, and otherwise only systemd does. */
const STATE_FOLDER = "/run/resource-agents";
const UNIMPLEMENTED = 3;
const SECRET = /pass|secret|token|key$/i;

export function ocfEnvironment(subject: string, instance: string): Record<string, string> {
  const [provider = "", type = ""] = subject.split(":");
  return {
    OCF_ROOT: ocfRoot(),
    OCF_RA_VERSION_MAJOR: "1",
    OCF_RA_VERSION_MINOR: "1",
    OCF_RESOURCE_INSTANCE: instance,
    OCF_RESOURCE_PROVIDER: provider,
    OCF_RESOURCE_TYPE: type,
    OCF_OUTPUT_FORMAT: "text",
  };
}

function makeStateFolder(): void {
  try {
    mkdirSync(STATE_FOLDER, { mode: 0o1755 });
  } catch {
    // It is there, or an agent that needs it will say so.
  }
}

async function callAgent(
  { subject, parameters, monitor }: Resource,
  run: RunProgram,
  action: string,
  { name, timeout, recurs }: Operation,
): Promise<Ran> {
  const entries = Object.entries(parameters);
  const secrets = entries.flatMap(([name, value]) => (SECRET.test(name) && value !== "" ? [value] : []));
  const environment = {
    ...ocfEnvironment(subject, name),
    OCF_CHECK_LEVEL: String(recurs ? monitor.depth : 0),
    // Not part of the API. Agents plan their stop by the first, and know a probe by the second.
    OCF_RESKEY_CRM_meta_timeout: String(timeout),
    OCF_RESKEY_CRM_meta_interval: String(recurs ? monitor.every : 0),
    ...Object.fromEntries(entries.map(([key, value]) => [`OCF_RESKEY_${key}`, value])),
  };
  const ran = await run([ocfProgram(subject), action], environment);
  const said = secrets.reduce((text, secret) => text.replaceAll(secret, "***"), ran.summary);
  // Those say 6 of an image that only this node lacks.
  const cause = ran.status === 6 && isEngineAgent(subject) ? "wrong-here" : LASTING[ran.status ?? 1];
  return { ...ran, summary: `${action} ${said}${cause === undefined ? "" : `; ${PHRASES[cause]}`}`, cause };
}

const isRejection = ({ status }: Ran): boolean => status !== 0 && status !== UNIMPLEMENTED;

/** Whether the agent misses a file or a program, or finds fault with its parameters. */
export const rejectsSetup = async (resource: Resource, operation: Operation): Promise<boolean> =>
  isRejection(await callAgent(resource, operation.run, "validate-all", operation));

export function ocfAgent(resource: Resource): ResourceAgent {
  const { subject } = resource;
  const call = (run: RunProgram, action: string, operation: Operation) =>
    callAgent(resource, run, action, operation);
  async function ask(operation: Operation): Promise<Health> {
    const { status, summary, cause } = await call(operation.run, "monitor", operation);
    return { state: STATES[status ?? 1] ?? "failed", why: `${subject} ${summary}`, cause };
  }
  async function examine(operation: Operation): Promise<Health> {
    const health = await ask(operation);
    const mayBeStale =
      health.state === "failed" && !operation.recurs && footprintOf({ kind: "ocf", subject }) === "processes";
    // The agent's own words report a file that cannot be removed.
    const wasStale = mayBeStale && (await removeStalePidFiles(subject.split(":")[1]!).catch(() => false));
    return wasStale ? ask(operation) : health;
  }
  return {
    async start(operation) {
      const { run, launch } = operation;
      makeStateFolder();
      const health = await examine(operation);
      // What runs already has no guard, and the agent's start would leave it so.
      if (works(health)) await succeed(subject, call(launch, "stop", operation));
      const started = await call(launch, "start", operation);
      if (started.status === 0) return;
      if (health.state === "failed") operation.warn(`before this start, ${health.why}`);
      // This only explains. Some agents, nginx among them, reject parameters with which they start well.
      const valid = await call(run, "validate-all", operation).catch(() => null);
      if (valid?.status && isRejection(valid)) operation.warn(`${subject} ${valid.summary}`);
      throw new ResourceError(`${subject} ${started.summary}`, started.cause);
    },
    monitor: examine,
    stop: async (operation) => void (await succeed(subject, call(operation.run, "stop", operation))),
  };
}
