/** Looks for a resource on a node that has not started it (X3). */
import { messageOf } from "../../../errors.ts";
import type { ResourceSpec } from "../../port.ts";
import { works } from "./agent.ts";
import { agentOf, missingAgent } from "./kinds.ts";
import { operate } from "./operations.ts";
import type { StepDeps } from "./steps.ts";

/** What a probe must know of a group with hard proofs. */
export interface Surroundings {
  /** An earlier member of the group is a resource too. */
  readonly followsResource: boolean;
  /** The disks that the holders of other groups may use, by their names in the document (X8). */
  readonly taken: readonly { readonly group: string; readonly disk: string }[];
}

/** `active`: it is there without Leasehold. `unfit`: this machine must not get it for another reason. */
export interface ProbeFinding {
  readonly type: "active" | "unfit";
  readonly why: string;
  /** It counts as active only because its agent has not found it stopped. */
  readonly isDoubt?: true;
}

/** Looks for a resource that this node has not started (X3). `wasActive`: a probe that fails does not end that. */
export function probeResource(
  deps: StepDeps,
  spec: ResourceSpec,
  cancel: AbortSignal,
  wasActive: boolean,
  _around?: Surroundings,
): Promise<ProbeFinding | null> {
  const inDoubt = (why: string): ProbeFinding =>
    wasActive
      ? { type: "active", why: `no probe has found it stopped since: ${why}`, isDoubt: true }
      : { type: "unfit", why };
  const request = {
    name: spec.name,
    action: "probe",
    timeout: spec.monitor.timeout,
    marks: { LEASEHOLD_NODE: deps.node },
    cancel,
  } as const;
  return operate(deps, request, async (operation): Promise<ProbeFinding | null> => {
    const missing = missingAgent(spec);
    // The search for missing programs makes the node unfit, but a resource outlives its agent.
    if (missing !== null) return wasActive ? inDoubt(missing) : null;
    const agent = agentOf(spec);
    const health = await agent.monitor(operation);
    const setting = (await agent.objection?.(operation)) ?? null;
    const { state, why, isBlind } = health;
    if (works(health) || (state === "failed" && spec.kind === "filesystem"))
      return { type: "active", why: setting === null ? why : `${why}; ${setting}` };
    // A later member may fail only because the earlier ones are not here.
    const hasFailed = wasActive ? state === "failed" || isBlind : state === "failed" && spec.position === 0;
    if (setting !== null && !(hasFailed && wasActive)) return { type: "unfit", why: setting };
    return hasFailed ? inDoubt(why) : null;
  }).catch((error) => inDoubt(messageOf(error)));
}
