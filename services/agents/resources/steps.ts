/** The start, monitor, probe and stop of one resource, with its record (X1). The caller runs one at a time. */

import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { diskNameOf, mountedNameOf } from "../../disknames.ts";
import type { ResourceSpec } from "../../port.ts";
import { causeOf, isLasting, ResourceError, unguarded, wrongHere } from "../../resources.ts";
import { unitsStartedBy } from "../delegation/askedunits.ts";
import { bootUnitsOfStart, tryBootUnits } from "../delegation/boottrial.ts";
import type { Monitors } from "../delegation/command.ts";
import { watchEnabling } from "../delegation/enabledunits.ts";
import { stopLeftUnits } from "../delegation/leftunits.ts";
import { requestsNoted, watchRequests } from "../delegation/requests.ts";
import { refuse, suspectsOfStart, tryProcesses, trySuspects } from "../delegation/resource.ts";
import { noteJobs } from "../delegation/runhistory.ts";
import { noteStartedUnits } from "../delegation/startedunits.ts";
import { groupOf } from "../files.ts";
import { bootId } from "../storage/kernelfiles.ts";
import type { MountPoints } from "../storage/mountpoints.ts";
import { notedMount } from "../storage/ownmount.ts";
import { thaw } from "../storage/preparations.ts";
import { emptyMember, scopesOf, tagOf } from "../tags.ts";
import { type Health, type Operation, succeed, works } from "./agent.ts";
import {
  callsOfScript,
  type NoteDeps,
  requesterOf,
  requesterOfMonitors,
  resumeNotes,
  unitsOnlyOf,
  watchLaterRequests,
} from "./askednotes.ts";
import { guestNameOf, guestsNow, hasNamedGuest, stopFormerGuests } from "./guestnames.ts";
import { agentOf, givesOwnOrders, isPackagedStorage, mayWrapUnits, missingAgent } from "./kinds.ts";
import { removalAfterStop } from "./leftovers.ts";
import { lsbProgram } from "./lsb.ts";
import { rejectsSetup } from "./ocf.ts";
import { hasLeftovers, operate } from "./operations.ts";
import type { ResourceRecord } from "./records.ts";
import { Sightings } from "./sightings.ts";
import { type Programs, programsIn, strayOf } from "./strays.ts";
import type { UnstoppedResources } from "./unstopped.ts";

export interface StepDeps extends NoteDeps {
  readonly node: string;
  readonly mountPoints: MountPoints;
  readonly unstopped: UnstoppedResources;
  /** A record with a `refusal` is about to go. */
  readonly onRefusedStop: (name: string, refusal: string) => void;
  /** Resolves once no keeper has the disks of a group that has a record (X11). */
  readonly freeDisks: (group: string) => Promise<void>;
}
export type Marked = Omit<ResourceRecord, "phase">;

const KILL_MS: Millis = 5000;
/** Most snapshots have ended by then. */
const THAW_AFTER_MS: Millis = 3000;

/** All that the resource's guard kills. */
export const cgroupsOf = ({ home, runtimeDirectory }: StepDeps, name: string): string[] => [
  join(home, name),
  ...scopesOf(runtimeDirectory, name),
];

/** No monitor enables a unit. With hard proofs, one that it starts ends with the resource (G14). */
export function watchMonitors(
  deps: StepDeps,
  spec: ResourceSpec,
  { cgroup, over }: Monitors,
  isAdopted: boolean,
): void {
  if (isPackagedStorage(spec)) return;
  const { name } = spec;
  const caller = {
    name,
    cgroup,
    tag: 0,
    warn: (text: string) => deps.onTrouble(name, text),
  };
  const lasts = Number.POSITIVE_INFINITY;
  const called = (line: string) => noteStartedUnits(deps.runtimeDirectory, name, [line]);
  void watchEnabling({ ...caller, called, cgroups: [cgroup], lasts, repeatsCalls: true }, over);
  if (spec.reliesOnGuard) return;
  watchRequests(requesterOfMonitors(deps, spec, cgroup), over);
  void watchLaterRequests(deps, spec, over);
  if (isAdopted)
    resumeNotes(deps, name, true, over).catch((error) =>
      caller.warn(`what its start has asked of systemd is not followed: ${messageOf(error)}`),
    );
}

/** `earlier`: what its last run had. A start by hand may have won against this one, which then starts nothing. */
export async function startResource(
  deps: StepDeps,
  { spec, marks }: Marked,
  cancel: AbortSignal,
  earlier: Programs = {},
): Promise<void> {
  const { name, startTimeout: timeout, stopTimeout } = spec;
  if (spec.mayNotOrder && givesOwnOrders(spec)) await noteJobs();
  const openRequests = spec.reliesOnGuard ? undefined : { beganAt: bootNow(), calls: [] };
  // The stop before this start has removed the last record.
  let guests: string[] = [];
  const record = (phase: ResourceRecord["phase"]) =>
    deps.records.put({ openRequests, guests, wasAble, ...deps.records.get(name), spec, marks, phase });
  const missing = missingAgent(spec);
  if (missing !== null) throw wrongHere(missing);
  const wasAble =
    needsItsAgent(spec) && (await whyUnable(deps, { spec, marks }, null, cancel).catch(messageOf)) === null;
  const cgroup = join(deps.home, name);
  const start = () =>
    operate(deps, { name, action: "start", timeout, marks, cancel }, async (operation) => {
      const misplaced = await deps.mountPoints.whyMisplaced(spec, operation.run);
      if (misplaced !== null) throw wrongHere(misplaced);
      if (hasNamedGuest(spec)) guests = [await guestNameOf(spec, operation.run)];
      await agentOf(spec).start({
        ...operation,
        // A start that is refused before its first change leaves nothing to stop.
        launch: async (...program) => {
          record("starting");
          deps.unstopped.add(spec);
          // As late as possible, because a job may be waiting for the disk.
          await deps.freeDisks(groupOf(name));
          const ran = await operation.launch(...program);
          if (ran.status) deps.records.put({ ...deps.records.get(name)!, isDeclined: true });
          return ran;
        },
      });
    });
  const stop = () =>
    operate(deps, { name, action: "stop", timeout: stopTimeout, marks, cancel }, agentOf(spec).stop);
  const trial = {
    name,
    runtimeDirectory: deps.runtimeDirectory,
    script: spec.kind === "lsb" ? lsbProgram(spec.subject) : null,
    works: async () => works(await examine(deps, { spec, marks }, "probe", cancel)),
    cgroup,
    stopTimeout,
    reliesOnGuard: spec.reliesOnGuard === true,
    tag: tagOf(deps.runtimeDirectory, name),
    start,
    stop,
    warn: (text: string) => deps.onTrouble(name, text),
  };
  let mayHaveUnit = false;
  const requests = spec.reliesOnGuard ? null : watchRequests(requesterOf(deps, spec), cancel);
  const judgedStart = async (): Promise<void> => {
    const { units, processes, launcher } = await suspectsOfStart(trial);
    if (spec.reliesOnGuard) {
      if (launcher !== undefined) await refuse(trial, launcher);
      if (units.length > 0) await trySuspects(trial, units);
      if (processes.length > 0) await tryProcesses(trial, processes);
    } else {
      mayHaveUnit ||= launcher !== undefined || units.length + processes.length > 0;
    }
  };
  const requireNoRefusal = async (): Promise<void> => {
    await requests?.judged();
    const { refusal } = deps.records.get(name) ?? {};
    if (refusal !== undefined) throw unguarded(refusal);
  };
  try {
    if (mayWrapUnits(spec)) {
      await tryBootUnits(trial, await bootUnitsOfStart({ ...trial, cgroups: [trial.cgroup] }, judgedStart));
      const calls = await callsOfScript(spec);
      noteStartedUnits(deps.runtimeDirectory, name, calls);
      requests?.spelt(unitsStartedBy(calls));
    } else await judgedStart();
  } catch (error) {
    if (deps.records.get(name) !== undefined && isLasting(causeOf(error))) record("refused");
    // The probe that follows may fail.
    if (causeOf(error) === "found-active") new Sightings(deps.runtimeDirectory, bootId()).add(spec);
    await requireNoRefusal();
    throw error;
  }
  const noted = deps.records.get(name);
  deps.records.put({
    ...noted,
    spec,
    marks,
    phase: "up",
    mayHaveUnit: mayHaveUnit || noted?.mayHaveUnit === true,
    programs: { ...earlier, ...programsIn(cgroupsOf(deps, name)) },
  });
  // Only now, so that it gets an orderly stop.
  await requireNoRefusal();
}

/**
 * Says why a resource that its monitor has found running may be without its guard (G14). An early monitor forgets no
 * program, because it may fall between the stop and the start of a restart by hand.
 */
export function whyUnguarded(
  deps: StepDeps,
  { name, reliesOnGuard }: ResourceSpec,
  isEarly: boolean,
): string | null {
  const record = deps.records.get(name);
  if (record === undefined || !reliesOnGuard) return null;
  // 0.5.0 has not looked.
  if (record.mayHaveUnit ?? mayWrapUnits(record.spec))
    return "its group no longer has hard proofs, so it must start under its guard";
  const programs = programsIn(cgroupsOf(deps, name));
  const stray = strayOf(record.programs ?? {}, programs);
  if (stray !== null)
    return `${stray} was restarted outside Leasehold, where no guard ends it with the lease`;
  try {
    if (!isEarly && !isDeepStrictEqual(programs, record.programs)) deps.records.put({ ...record, programs });
  } catch {
    // The next monitor compares with the earlier programs.
  }
  return null;
}

export function examine(
  deps: StepDeps,
  { spec, marks }: Marked,
  action: "monitor" | "probe",
  cancel?: AbortSignal,
): Promise<Health> {
  const request = {
    name: spec.name,
    action,
    timeout: spec.monitor.timeout,
    marks,
    ...(cancel && { cancel }),
  };
  return operate(deps, request, agentOf(spec).monitor).catch((error) => ({
    state: "failed",
    why: messageOf(error),
    cause: causeOf(error),
  }));
}

/** Never rejects: the stop itself reports a process that is still there. */
async function thawMount(deps: StepDeps, { spec: { name, stopTimeout }, marks }: Marked): Promise<void> {
  const mount = notedMount({ ...deps, name });
  if (mount === undefined) return;
  const warn = (text: string) => deps.onTrouble(name, text);
  const request = { name: `${name}-thaw`, action: "stop", timeout: stopTimeout, marks } as const;
  await operate(deps, request, (each) => thaw(mount.at, { ...each, warn })).catch(() => {});
}

/** A process that writes to a frozen file system cannot be killed, so a slow stop thaws its group's disks (X6). */
export function thawingIfSlow(deps: StepDeps, name: string, stopped: Promise<void>): Promise<void> {
  const timer = setTimeout(() => {
    for (const record of deps.records.all()) {
      const { spec } = record;
      if (spec.name !== name && groupOf(spec.name) === groupOf(name) && mountedNameOf(spec) !== "")
        void thawMount(deps, record);
    }
  }, THAW_AFTER_MS).unref();
  return stopped.finally(() => clearTimeout(timer));
}

/** These answer a monitor with "stopped" unless they lack something. Others may answer 1 when all is well. */
const SAYS_STOPPED = /:(VirtualDomain|exportfs|oraasm|oracle|oralsnr)$/;
/** These lack only an interface or an address. Linux removes their work with that, or leftovers.ts does. */
const ENDS_IN_KERNEL = /:(IPaddr2?|IPsrcaddr|Route)$/;

/** Whether only its agent can say that it has stopped. Of storage, the kernel's word counts. */
const needsItsAgent = (spec: ResourceSpec): boolean =>
  spec.kind === "ocf" &&
  !(spec.reliesOnGuard || spec.onlyProcesses || ENDS_IN_KERNEL.test(spec.subject)) &&
  (SAYS_STOPPED.test(spec.subject) || diskNameOf(spec) === "");

/**
 * An agent that has lost its configuration or program answers a stop with 0, and a probe with "stopped". Only its
 * recurring monitor tells (X1). Null if it lacks nothing.
 */
async function whyUnable(
  deps: StepDeps,
  record: Marked,
  probed: Health | null,
  cancel?: AbortSignal,
): Promise<string | null> {
  const { marks } = record;
  // A deep check is meant for a resource that runs.
  const spec = { ...record.spec, monitor: { ...record.spec.monitor, depth: 0 } };
  const { state, cause, why } =
    probed !== null && isLasting(probed.cause)
      ? probed
      : await examine(deps, { spec, marks }, "monitor", cancel);
  const request = { name: spec.name, action: "probe", timeout: spec.monitor.timeout, marks } as const;
  const lacksSomething = async (): Promise<boolean> =>
    SAYS_STOPPED.test(spec.subject) || operate(deps, request, (operation) => rejectsSetup(spec, operation));
  return isLasting(cause) || (state !== "stopped" && (await lacksSomething())) ? why : null;
}

/** Call it after a monitor has found the resource running. Its guest may have been renamed under maintenance (X1). */
export async function followGuest(
  deps: StepDeps,
  { spec, marks }: Marked,
  cancel: AbortSignal,
): Promise<void> {
  const { name } = spec;
  const { guests = [] } = deps.records.get(name) ?? {};
  if (!hasNamedGuest(spec)) return;
  const request = { name, action: "probe", timeout: spec.monitor.timeout, marks, cancel } as const;
  const running = await operate(deps, request, (operation) => guestsNow(spec, guests, operation));
  const record = deps.records.get(name);
  if (record !== undefined && !isDeepStrictEqual(running, guests))
    deps.records.put({ ...record, guests: running });
}

/** A full runtime folder must not keep a disk mounted. Without this note, the next daemon asks the monitor. */
function noteStop({ records, onTrouble }: StepDeps, record: ResourceRecord): void {
  try {
    records.put({ ...record, phase: "stopping" });
  } catch (error) {
    onTrouble(record.spec.name, `cannot note that it stops: ${messageOf(error)}`);
  }
}

/** Throws unless nothing is left. A `timeout` of 0 stands for the recorded one. */
export async function stopResource(deps: StepDeps, name: string, timeout: Millis): Promise<void> {
  const record = deps.records.get(name);
  if (record === undefined) return;
  const { spec, marks, phase, guests = [] } = record;
  const wasUp = phase === "up" || phase === "stopping";
  const killProcesses = () => emptyMember(deps.runtimeDirectory, name, join(deps.home, name), KILL_MS);
  if (phase === "up") noteStop(deps, record);
  // A start that still runs, also one of an earlier daemon, could undo the stop.
  else if (phase !== "stopping") await killProcesses();
  const request = { name, action: "stop", timeout: timeout || spec.stopTimeout, marks } as const;
  // Its stop may start units of its own, and must run even if systemd gives no answer.
  const resumed = resumeNotes(deps, name, wasUp, AbortSignal.abort());
  await resumed.catch(() => {});
  // A monitor that writes to a frozen file system would keep the stop from beginning.
  if (hasLeftovers(deps, name)) await thawMount(deps, record);
  const stop = async (operation: Operation): Promise<void> => {
    // Another member may have got a former name.
    const taken = deps.records
      .all()
      .flatMap((each) => (each.spec.name === name ? [] : (each.guests?.[0] ?? [])));
    await stopFormerGuests(
      spec,
      guests.filter((each) => each === "" || !taken.includes(each)),
      operation,
    );
    await agentOf(spec).stop(operation);
    const removal = removalAfterStop(spec, wasUp);
    if (removal !== null) await succeed("the removal of what its stop has left", operation.run(removal));
  };
  const failure = await operate(deps, request, stop).then(
    () => null,
    (error) => new ResourceError(messageOf(error), causeOf(error)),
  );
  if (failure !== null) {
    if (!spec.onlyProcesses && phase !== "refused") throw failure;
    deps.onTrouble(name, `${failure.message}; its processes are killed`);
    await killProcesses();
  }
  const health = await examine(deps, record, "probe");
  // An agent that lacks its software or its parameters can only repeat that.
  const cannotSay = !works(health) && (spec.onlyProcesses || isLasting(health.cause));
  if (health.state !== "stopped" && !cannotSay)
    throw new Error(`it is still there after its stop: ${health.why}`);
  if (spec.onlyProcesses) await killProcesses();
  const hasRun = wasUp || record.wasAble || (phase === "starting" && !record.isDeclined);
  const lack = hasRun && needsItsAgent(spec) ? await whyUnable(deps, record, health) : null;
  if (lack !== null)
    throw new Error(
      `its stop may have done nothing, because ${lack}. Put back what it lacks, and the stop goes on`,
    );
  await resumed;
  await requestsNoted(name);
  const asked = unitsOnlyOf(deps.records, name);
  for (const unit of await stopLeftUnits(deps.runtimeDirectory, asked, request.timeout))
    deps.onTrouble(
      name,
      `it has left ${unit} running, which is now stopped; start it at boot if each node may run it`,
    );
  const { refusal } = deps.records.get(name) ?? {};
  // A move may have overtaken the refusal, or maintenance has held it back.
  if (refusal !== undefined) deps.onRefusedStop(name, refusal);
  deps.records.delete(name);
  deps.unstopped.delete(spec);
}
