/** Looks for a resource on a node that has not started it (X3). */

import { statfsSync } from "node:fs";
import { messageOf } from "../../../errors.ts";
import { diskNameOf, isStorage, mountOf } from "../../disknames.ts";
import type { ResourceSpec } from "../../port.ts";
import { isLasting } from "../../resources.ts";
import { whyUnblocked } from "../blockedunits.ts";
import { mountOfDisk } from "../storage/disks.ts";
import { takenBy } from "../storage/samedisk.ts";
import { type Health, type StartOperation, works } from "./agent.ts";
import { agentOf, missingAgent, whyWrappedRuns } from "./kinds.ts";
import { operate } from "./operations.ts";
import type { StepDeps } from "./steps.ts";

/** What a probe must know of a group with hard proofs. */
export interface Surroundings {
  /** An earlier member of the group is a resource too. */
  readonly followsResource: boolean;
  /** The disks that the holders of other groups may use, by their names in the document (X8). */
  readonly taken: readonly { readonly group: string; readonly disk: string }[];
}

/**
 * `active`: it is there without Leasehold. `unclear`: it may be, or another group has its disk; only in a group with
 * hard proofs (X9). `unfit`: this machine must not get it for another reason.
 */
export interface ProbeFinding {
  readonly type: "active" | "unclear" | "unfit";
  readonly why: string;
  /** The only reason is that its agent has not found it stopped. */
  readonly isDoubt?: true;
  /** Its name means another disk here, and its own disk is free. So its agent's answer does not count (X10). */
  readonly isUnrelated?: true;
}

const requestFor = ({ node }: StepDeps, { name, monitor }: ResourceSpec, cancel: AbortSignal) =>
  ({ name, action: "probe", timeout: monitor.timeout, marks: { LEASEHOLD_NODE: node }, cancel }) as const;

const settingAgainst = async (deps: StepDeps, spec: ResourceSpec, operation: StartOperation) =>
  (await agentOf(spec).objection?.(operation)) ?? deps.mountPoints.whyMisplaced(spec, operation.run);

/** The holder is the node that will boot after a takeover (X5). Its monitor reports what makes this look fail. */
export async function objectionTo(
  deps: StepDeps,
  spec: ResourceSpec,
  cancel: AbortSignal,
): Promise<ProbeFinding | null> {
  if (agentOf(spec).objection === undefined) return null;
  const look = (operation: StartOperation) => settingAgainst(deps, spec, operation);
  const why = await operate(deps, requestFor(deps, spec, cancel), look).catch(() => null);
  return why ? { type: "unfit", why } : null;
}

/** `wasActive`: a probe that fails does not end that. */
export function probeResource(
  deps: StepDeps,
  spec: ResourceSpec,
  cancel: AbortSignal,
  wasActive: boolean,
  around?: Surroundings,
): Promise<ProbeFinding | null> {
  const mayHaveDisk = around !== undefined && !spec.onlyProcesses;
  const inDoubt = (why: string): ProbeFinding => {
    if (wasActive)
      return { type: "active", why: `no probe has found it stopped since: ${why}`, isDoubt: true };
    return mayHaveDisk ? { type: "unclear", why, isDoubt: true } : { type: "unfit", why };
  };
  return operate(deps, requestFor(deps, spec, cancel), async (operation): Promise<ProbeFinding | null> => {
    const missing = missingAgent(spec);
    // The search for missing programs makes the node unfit, but a resource outlives its agent.
    if (missing !== null) return wasActive ? inDoubt(missing) : null;
    const agent = agentOf(spec);
    const health = await agent.monitor(operation);
    const setting = await settingAgainst(deps, spec, operation);
    const { state, why, isBlind } = health;
    if (works(health) || health.isInUse || (state === "failed" && spec.kind === "filesystem"))
      return { type: "active", why: setting === null ? why : `${why}; ${setting}` };
    const wrapped = await whyWrappedRuns(spec, deps.runtimeDirectory);
    if (wrapped !== null) return { type: "active", why: wrapped };
    if (isStorage(spec)) requireRoom(deps.runtimeDirectory);
    if (wasActive && (state === "failed" || isBlind)) return inDoubt(why);
    const taken = await takenBy(diskNameOf(spec), around?.taken ?? [], operation.run);
    if (taken !== null) return { type: "unclear", why: taken };
    if (state === "failed" && mayHaveDisk && !provesAbsence(spec, health, around)) return inDoubt(why);
    const unblocked = whyUnblocked(spec.name);
    if (unblocked !== null) return { type: around === undefined ? "unfit" : "unclear", why: unblocked };
    if (setting !== null) return { type: "unfit", why: setting };
    // Newer versions of the agent say "stopped" when the engine is down.
    if (state === "stopped" && spec.standsAlone && spec.subject === "heartbeat:docker") {
      const { status, summary } = await operation.run(["sh", "-c", "docker version >/dev/null"]);
      if (status !== 0)
        return { type: "unfit", why: `its engine does not answer: docker version ${summary}` };
    }
    // A later member may fail only because the earlier ones are not here.
    return state === "failed" && (spec.position === 0 || spec.standsAlone) ? { type: "unfit", why } : null;
  }).catch((error) => {
    // The kernel's table can be read even where no program can run.
    const source = mountOf(spec)?.source;
    const mount = source === undefined ? undefined : mountOfDisk(source);
    if (mount === undefined) return inDoubt(messageOf(error));
    return { type: "active", why: `${source} is mounted at ${mount.at}` };
  });
}

/** A later probe relies on the notes of this one, such as what a name has meant (X6). */
function requireRoom(folder: string): void {
  const { blocks, bavail } = statfsSync(folder);
  if (blocks > 0 && bavail === 0) throw new Error(`the file system of ${folder} is full; make room`);
}

/** Whether a monitor has failed for lack of its software, or of the earlier member that has its data. */
const provesAbsence = (spec: ResourceSpec, { cause }: Health, { followsResource }: Surroundings): boolean =>
  isLasting(cause) || (followsResource && !isStorage(spec));

/** Stops what this node started before it lost power, if the first probe finds it (X1). Returns whether it tried. */
export async function stopLeftover(
  deps: StepDeps,
  spec: ResourceSpec,
  found: ProbeFinding | null,
): Promise<boolean> {
  const { name, stopTimeout: timeout } = spec;
  if (!deps.unstopped.takeEarlier(spec) || found === null) return false;
  // Processes end with the boot, so something else has started those. A stale pid file only fails the monitor.
  if (spec.onlyProcesses && found.type === "active") return false;
  const request = { name, action: "stop", timeout, marks: { LEASEHOLD_NODE: deps.node } } as const;
  await operate(deps, request, agentOf(spec).stop).then(
    () => deps.onTrouble(name, "it had outlasted a boot of this machine, and was stopped"),
    (error) => deps.onTrouble(name, `it has outlasted a boot of this machine: ${messageOf(error)}`),
  );
  return true;
}
