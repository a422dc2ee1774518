/**
 * Adds resources to a runner of processes. That runner provides the cgroup and the service guard. This one orders
 * the operations: one at a time for a member (X1), and the stops of a group in reverse (X2).
 */

import { existsSync } from "node:fs";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import { mountedNameOf, mountOf } from "../../disknames.ts";
import type { ResourceSpec, ServiceRunner, ServiceSpec } from "../../port.ts";
import { type Cause, causeOf, NotAdopted, unguarded } from "../../resources.ts";
import { isPopulated, watchEvents } from "../cgroup.ts";
import type { Monitors } from "../delegation/command.ts";
import { filesOf, groupOf, marksOf } from "../files.ts";
import { Queues } from "../spawnqueue.ts";
import { MountPoints } from "../storage/mountpoints.ts";
import { hasLostMount } from "../storage/ownmount.ts";
import { ReservedDisks } from "../storage/reserveddisks.ts";
import { works } from "./agent.ts";
import { agentOf } from "./kinds.ts";
import { type OperationDeps, operate, operationsCgroup } from "./operations.ts";
import { objectionTo, type ProbeFinding, probeResource, type Surroundings, stopLeftover } from "./probe.ts";
import { ResourceRecords } from "./records.ts";
import { ReturnedDisks } from "./returneddisks.ts";
import {
  cgroupsOf,
  examine,
  followGuest,
  type Marked,
  type StepDeps,
  startResource,
  stopResource,
  thawingIfSlow,
  watchMonitors,
  whyUnguarded,
} from "./steps.ts";
import type { Programs } from "./strays.ts";
import { UnstoppedResources } from "./unstopped.ts";

/** Lets a restart by hand end. A stop in the middle of it would find nothing to stop. */
const RESTART_MS: Millis = 1000;
/** Without its mount, a service writes to the root disk, so that does not wait for the next monitor (X6). */
const MOUNTS_MS: Millis = 1000;

/** A resource that should run. */
interface Wanted extends Marked {
  spec: ResourceSpec;
  /** Cancels its start and its monitors. */
  readonly control: AbortController;
  /** Until it has its own guard, the end of a guard is that of an earlier start. */
  guarded: boolean;
  degraded: boolean;
  /** Set between two monitors. */
  timer: NodeJS.Timeout | undefined;
  /** The addresses that its agent has been told of. Null if it needs none, as after an adoption. */
  told: Set<string> | null;
}

type Processes = ServiceRunner & {
  resourceStarted(name: string, monitors: Monitors): void;
  lapseOf(name: string): string | undefined;
};

export class ResourceRunner implements ServiceRunner {
  readonly disks: ReservedDisks;
  /** Whether a member of the group runs, or has a stop to come. */
  readonly isInUse: (group: string) => boolean;
  readonly #processes: Processes;
  readonly #deps: StepDeps;
  readonly #records: ResourceRecords;
  readonly #operations = new Queues();
  /** By group. The holder asks for all kills at once, but a disk must wait for what uses it (X2). */
  readonly #kills = new Queues();
  readonly #wanted = new Map<string, Wanted>();
  /** Of the resources that have failed, until their next start. */
  readonly #lastPrograms = new Map<string, Programs>();
  /** Why each has failed, until its stop or start. The holder may order a start before it has heard of that. */
  readonly #failedMounts = new Map<string, string>();
  readonly #returned: ReturnedDisks;
  readonly #probes = new Map<string, AbortController>();
  readonly #mountsTimer = setInterval(() => {
    for (const each of this.#withoutMount()) if (each.timer !== undefined) this.#monitorAfter(each, 0);
  }, MOUNTS_MS).unref();
  readonly #listeners: Parameters<ServiceRunner["onExit"]>[0][] = [];

  constructor(
    processes: Processes,
    deps: OperationDeps & {
      readonly node: string;
      readonly dataDirectory?: string | undefined;
      readonly secretsDirectory?: string | undefined;
      readonly diskNotes?: readonly string[] | undefined;
      readonly now: () => Millis;
      /** Whether a command or unit of the group runs, or has a stop to come. */
      readonly hasServices: (group: string) => boolean;
    },
  ) {
    this.#processes = processes;
    this.#records = new ResourceRecords(deps.runtimeDirectory);
    this.#deps = {
      ...deps,
      records: this.#records,
      unstopped: new UnstoppedResources(deps.dataDirectory),
      mountPoints: new MountPoints(
        [deps.runtimeDirectory, deps.dataDirectory, deps.secretsDirectory].filter(
          (each) => each !== undefined,
        ),
      ),
      freeDisks: (group) => this.disks.follow(group),
      onRefusedStop: (name, refusal) => this.#refuse(name, refusal),
      onRefusal: (name) => {
        const wanted = this.#wanted.get(name);
        if (wanted?.timer !== undefined) this.#monitorAfter(wanted, 0);
      },
    };
    this.isInUse = (group) =>
      this.#records.all().some(({ spec }) => groupOf(spec.name) === group) || deps.hasServices(group);
    this.disks = new ReservedDisks({
      ...deps,
      isInUse: this.isInUse,
      warn: deps.onTrouble,
    });
    this.#returned = new ReturnedDisks({
      ...deps,
      disks: this.disks,
      probe: (spec) => this.probe(spec, false, { taken: [], followsResource: true }),
    });
    processes.onExit((name, why, byGuard, cause) => {
      if (this.#wanted.get(name)?.guarded !== false) this.#ended(name, why, byGuard, cause);
    });
  }

  async start(spec: ServiceSpec, token: bigint, deadline: Millis, adopt: boolean): Promise<void> {
    const { name } = spec;
    if (!adopt) this.requireMounts(name);
    this.#failedMounts.delete(name);
    this.#returned.freed(groupOf(name), spec.type === "resource" ? spec : null);
    if (spec.type !== "resource") {
      if (!this.#isResource(name)) {
        const started = this.#processes.start(spec, token, deadline, adopt);
        // It may check the disk before that is mounted.
        if (!adopt) this.disks.freeDuring(groupOf(name), started);
        return started;
      }
      // The member was a resource in an earlier document. The holder starts it again.
      await thawingIfSlow(this.#deps, name, this.#stop(name, 0));
      throw new NotAdopted();
    }
    this.#cancel(name);
    const marks = marksOf(this.#deps.node, name, token);
    const control = new AbortController();
    const wanted: Wanted = {
      spec,
      marks,
      control,
      guarded: false,
      degraded: false,
      timer: undefined,
      told: null,
    };
    this.#wanted.set(name, wanted);
    return this.#operations.inTurn(name, async () => {
      const earlier = this.#lastPrograms.get(name);
      if (!adopt) await stopResource(this.#deps, name, 0);
      else if (!(await this.#isAdoptable(wanted))) throw new NotAdopted();
      control.signal.throwIfAborted();
      await this.#processes.start(spec, token, deadline, adopt);
      wanted.guarded = true;
      // On a busy machine the new guard may have fired by now, and its end was taken for an earlier one's.
      const lapse = adopt ? this.#processes.lapseOf(name) : undefined;
      if (lapse !== undefined) this.#ended(name, lapse, true);
      if (adopt) await this.#deps.outputs.open(name);
      else
        await startResource(this.#deps, wanted, control.signal, earlier).catch((error: unknown) => {
          if (causeOf(error) === "found-active") this.#returned.foundInUse(groupOf(name));
          throw error;
        });
      const monitors = { cgroup: operationsCgroup(this.#deps, name), over: control.signal };
      this.#processes.resourceStarted(name, monitors);
      watchMonitors(this.#deps, spec, monitors, adopt);
      this.#lastPrograms.delete(name);
      if (!adopt && agentOf(spec).announced) wanted.told = new Set();
      this.#monitorAfter(wanted, adopt || earlier !== undefined ? 0 : wanted.spec.monitor.every);
      if (spec.reliesOnGuard) this.#monitorWhenEmpty(wanted);
    });
  }

  /** The resources that count as running, and whose mount is not at its place. */
  #withoutMount(isAsked: (name: string) => boolean = () => true): Wanted[] {
    const { runtimeDirectory } = this.#deps;
    return [...this.#wanted].flatMap(([name, wanted]) =>
      isAsked(name) &&
      mountOf(wanted.spec) !== null &&
      hasLostMount({ name, runtimeDirectory }) &&
      this.#records.get(name)?.phase === "up"
        ? wanted
        : [],
    );
  }

  /** The loss of a mount makes a service fail, so its restart comes before the mount's monitor. */
  requireMounts(member: string): void {
    const isBeside = (name: string): boolean => name !== member && groupOf(name) === groupOf(member);
    for (const { spec } of this.#withoutMount(isBeside)) {
      const why = `its mount is no longer at ${mountOf(spec)?.at}`;
      this.#recordFailure(spec.name, why);
      this.#ended(spec.name, why, false);
    }
    const [failed, why] = [...this.#failedMounts].find(([name]) => isBeside(name)) ?? [];
    if (failed !== undefined) throw new Error(`${failed} has failed: ${why}`);
  }

  /** A restart by hand must not run without a guard until the next monitor is due (G14). */
  #monitorWhenEmpty(wanted: Wanted): void {
    const cgroups = cgroupsOf(this.#deps, wanted.spec.name);
    const { signal } = wanted.control;
    if (signal.aborted) return;
    const unwatch = watchEvents(cgroups, () => {
      if (wanted.timer !== undefined && !isPopulated(cgroups))
        this.#monitorAfter(wanted, Math.min(RESTART_MS, wanted.spec.monitor.every));
    });
    signal.addEventListener("abort", unwatch);
  }

  async #isAdoptable(wanted: Wanted): Promise<boolean> {
    const { name, shape, onlyProcesses } = wanted.spec;
    const record = this.#records.get(name);
    if (record?.phase !== "up" || record.spec.shape !== shape) return false;
    // The old guard has not fired yet. It would during a slow monitor.
    if (existsSync(filesOf(this.#deps.runtimeDirectory, name).permit)) return true;
    return !onlyProcesses && works(await examine(this.#deps, wanted, "monitor", wanted.control.signal));
  }

  #monitorAfter(wanted: Wanted, pause: Millis): void {
    const { name } = wanted.spec;
    const { signal } = wanted.control;
    if (signal.aborted) return;
    clearTimeout(wanted.timer);
    wanted.timer = setTimeout(async () => {
      wanted.timer = undefined;
      const { failure } = this.#records.get(name) ?? {};
      if (this.#endsAsRefused(name)) return;
      if (failure !== undefined) return this.#ended(name, failure, false);
      const health = await this.#operations.inTurn(name, async () => {
        const found = await examine(this.#deps, wanted, "monitor", signal);
        if (works(found))
          await followGuest(this.#deps, wanted, signal).catch((error) => {
            if (!signal.aborted)
              this.#deps.onTrouble(name, `its guest's name is not known: ${messageOf(error)}`);
          });
        return found;
      });
      if (signal.aborted || this.#endsAsRefused(name)) return;
      const why = works(health)
        ? whyUnguarded(this.#deps, wanted.spec, pause < wanted.spec.monitor.every)
        : health.why;
      if (why !== null) {
        this.#recordFailure(name, why);
        return this.#ended(name, why, false, health.cause);
      }
      if (health.state === "degraded" && !wanted.degraded)
        this.#deps.onTrouble(name, `it runs, but may fail soon: ${health.why}`);
      wanted.degraded = health.state === "degraded";
      this.#monitorAfter(wanted, wanted.spec.monitor.every);
    }, pause).unref();
  }

  #endsAsRefused(name: string): boolean {
    const { refusal } = this.#records.get(name) ?? {};
    if (refusal !== undefined) this.#refuse(name, refusal);
    return refusal !== undefined;
  }

  #refuse(name: string, refusal: string): void {
    this.#ended(name, unguarded(refusal).message, false, "unguarded");
  }

  #recordFailure(name: string, failure: string): void {
    const record = this.#records.get(name);
    const { programs = {} } = record ?? {};
    if (Object.keys(programs).length > 0) this.#lastPrograms.set(name, programs);
    try {
      if (record !== undefined) this.#records.put({ ...record, failure });
    } catch (error) {
      this.#deps.onTrouble(name, `the next daemon would not know of its failure: ${messageOf(error)}`);
    }
  }

  /** Applies new timeouts and monitor settings to resources that run, or whose stop has yet to succeed. */
  retune(specs: readonly ResourceSpec[]): void {
    this.#returned.follow(specs);
    this.#deps.mountPoints.follow(specs);
    for (const spec of specs) {
      const [wanted, record] = [this.#wanted.get(spec.name), this.#records.get(spec.name)];
      if (wanted === undefined && record?.spec.shape === spec.shape) {
        const { stopTimeout, monitor } = spec;
        this.#records.put({ ...record, spec: { ...record.spec, stopTimeout, monitor } });
      }
      if (wanted?.spec.shape !== spec.shape) continue;
      const { monitor, position, clearedDisk } = wanted.spec;
      wanted.spec = { ...spec, position, ...(clearedDisk && { clearedDisk }) };
      if (record?.phase === "up" && wanted.guarded) this.#records.put({ ...record, spec: wanted.spec });
      if (wanted.timer !== undefined && monitor.every !== spec.monitor.every) this.#monitorAfter(wanted, 0);
    }
  }

  /** Of a resource that this node has started, it finds only objections. No start or stop waits for a probe. */
  probe(spec: ResourceSpec, wasActive = false, around?: Surroundings): Promise<ProbeFinding | null> {
    const { name, shape } = spec;
    // A resource that another group has started keeps a group with hard proofs back (X8).
    const isSame = ({ spec: other }: Marked) =>
      other.shape === shape && (around === undefined || groupOf(other.name) === groupOf(name));
    const isOurs = () => this.#isResource(name) || this.#records.all().some(isSame);
    const isUp = () => this.#wanted.has(name) && this.#records.get(name)?.phase === "up";
    if (isOurs() && !isUp()) return Promise.resolve(null);
    return this.#operations.inTurn(name, async () => {
      if (isOurs() && !isUp()) return null;
      const control = new AbortController();
      this.#probes.set(name, control);
      if (isUp())
        return objectionTo(this.#deps, spec, control.signal).finally(() => this.#probes.delete(name));
      const look = () => probeResource(this.#deps, spec, control.signal, wasActive, around);
      let found = await look();
      if (!control.signal.aborted && (await stopLeftover(this.#deps, spec, found))) found = await look();
      this.#probes.delete(name);
      if (isOurs() || (found?.type === "active" && !wasActive && this.#isDiskInStop(spec))) return null;
      // A probe that was cancelled has not found it stopped.
      if (around !== undefined) control.signal.throwIfAborted();
      return control.signal.aborted ? null : found;
    });
  }

  /** Whether the group is stopping another subvolume of this member's disk. That stop waits for every user (X6). */
  #isDiskInStop(member: ResourceSpec): boolean {
    const { name, kind, subject } = member;
    const isSibling = ({ spec }: Marked) =>
      groupOf(spec.name) === groupOf(name) && spec.kind === kind && spec.subject === subject;
    const stopping = this.#records.all().filter(({ spec }) => !this.#wanted.has(spec.name));
    return kind === "filesystem" && mountedNameOf(member) !== "" && stopping.some(isSibling);
  }

  stop(name: string, timeout: Millis): Promise<void> {
    return this.#returningDisks(name, () => thawingIfSlow(this.#deps, name, this.#stop(name, timeout)));
  }

  kill(name: string): Promise<void> {
    return this.#returningDisks(name, () => this.#kill(name));
  }

  async #returningDisks(name: string, end: () => Promise<void>): Promise<void> {
    const isResource = this.#isResource(name);
    if (isResource) this.#returned.inherited(groupOf(name));
    await end();
    this.#failedMounts.delete(name);
    await this.#returned.require(name, isResource);
  }

  #stop(name: string, timeout: Millis): Promise<void> {
    if (!this.#isResource(name)) return this.#processes.stop(name, timeout);
    this.#cancel(name);
    return this.#operations.inTurn(name, async () => {
      await stopResource(this.#deps, name, timeout);
      await this.#processes.kill(name);
    });
  }

  #kill(name: string): Promise<void> {
    const resource = this.#isResource(name);
    if (resource) this.#cancel(name);
    const killed = thawingIfSlow(this.#deps, name, this.#processes.kill(name));
    const settled = killed.catch(() => {});
    const undone = this.#kills.inTurn(groupOf(name), async () => {
      await settled;
      if (!resource) return;
      await this.#operations.inTurn(name, async () => {
        // A start may have made a new guard meanwhile. The resource's stop may end what it has left in a launcher.
        const hasLeftWork = await this.#processes.kill(name).then(
          () => false,
          (error) => causeOf(error) === "found-active" || Promise.reject(error),
        );
        const user = this.#unstoppedAfter(name);
        if (user !== undefined) throw new Error(`it waits for ${user}, which has not stopped`);
        await stopResource(this.#deps, name, 0);
        if (hasLeftWork) await this.#processes.kill(name);
      });
    });
    return resource ? undone : killed;
  }

  /** A later resource of the group whose stop has begun and not succeeded (X2). */
  #unstoppedAfter(name: string): string | undefined {
    const position = this.#records.get(name)?.spec.position ?? Number.POSITIVE_INFINITY;
    const later = this.#records
      .all()
      .filter(({ spec }) => groupOf(spec.name) === groupOf(name) && spec.position > position);
    return later.find(({ phase }) => phase !== "up")?.spec.name;
  }

  announced(group: string, ip: string): void {
    for (const [name, { spec, marks, told, control }] of this.#wanted) {
      if (told === null || groupOf(name) !== group || told.has(ip)) continue;
      told.add(ip);
      const cancel = control.signal;
      const request = { name, action: "announcement", timeout: spec.startTimeout, marks, cancel } as const;
      this.#operations
        .inTurn(name, () =>
          operate(this.#deps, request, async (operation) => agentOf(spec).announced?.(operation, ip)),
        )
        .catch((error) => cancel.aborted || this.#deps.onTrouble(name, messageOf(error)));
    }
  }

  extend(name: string, deadline: Millis): void {
    this.#processes.extend(name, deadline);
  }

  async running(): Promise<string[]> {
    const recorded = this.#records.all().map(({ spec }) => spec.name);
    const running = [...new Set([...recorded, ...(await this.#processes.running())])];
    return [...running, ...this.#returned.unreturned(running)];
  }

  onExit(listener: Parameters<ServiceRunner["onExit"]>[0]): void {
    this.#listeners.push(listener);
  }

  /** Ends the monitoring. The resources stay as they are. */
  close(): void {
    clearInterval(this.#mountsTimer);
    this.disks.close();
    for (const name of [...this.#wanted.keys(), ...this.#probes.keys()]) this.#cancel(name);
  }

  #isResource(name: string): boolean {
    return this.#wanted.has(name) || this.#records.get(name) !== undefined;
  }

  #cancel(name: string): void {
    const wanted = this.#wanted.get(name);
    clearTimeout(wanted?.timer);
    wanted?.control.abort();
    this.#wanted.delete(name);
    this.#probes.get(name)?.abort();
  }

  #ended(name: string, why: string, byGuard: boolean, cause?: Cause): void {
    const { spec } = this.#wanted.get(name) ?? {};
    if (spec !== undefined && mountOf(spec) !== null) this.#failedMounts.set(name, why);
    this.#cancel(name);
    for (const listener of this.#listeners) listener(name, why, byGuard, cause);
  }
}
