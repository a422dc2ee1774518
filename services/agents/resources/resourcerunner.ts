/**
 * Adds resources to a runner of processes. That runner provides the cgroup and the service guard. This one calls
 * the agent, one operation at a time, and counts a resource as stopped only when its agent says so (X1).
 */
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import type { Resource, ResourceSpec, ServiceRunner, ServiceSpec } from "../../port.ts";
import { groupOf, marksOf } from "../files.ts";
import { Queues } from "../spawnqueue.ts";
import { filesystemAgent } from "../storage/filesystem.ts";
import { nfsAgent } from "../storage/nfs.ts";
import { withVolumeGroupRules } from "../storage/volumegroup.ts";
import type { Health, ResourceAgent } from "./agent.ts";
import { lsbAgent } from "./lsb.ts";
import { ocfAgent } from "./ocf.ts";
import { type OperationDeps, operate } from "./operations.ts";
import { type ResourceRecord, ResourceRecords } from "./records.ts";

const AGENTS: Readonly<Record<Resource["kind"], (resource: ResourceSpec) => ResourceAgent>> = {
  ocf: (resource) => withVolumeGroupRules(resource, ocfAgent),
  lsb: lsbAgent,
  filesystem: filesystemAgent,
  nfs: nfsAgent,
};
const agentOf = (spec: ResourceSpec): ResourceAgent => AGENTS[spec.kind](spec);
const works = ({ state }: Health): boolean => state === "running" || state === "degraded";

export class ResourceRunner implements ServiceRunner {
  readonly #processes: ServiceRunner;
  readonly #deps: OperationDeps & { readonly node: string };
  readonly #records: ResourceRecords;
  readonly #operations = new Queues();
  /** By group. The holder asks for all kills at once, but a disk must wait for what uses it (X2). */
  readonly #kills = new Queues();
  /** Cancels the start and the monitors of each resource that should run. */
  readonly #wanted = new Map<string, AbortController>();
  /** The addresses that each agent has been told of. An adopted resource has no entry: its clients saw no restart. */
  readonly #told = new Map<string, Set<string>>();
  readonly #listeners: Parameters<ServiceRunner["onExit"]>[0][] = [];

  constructor(processes: ServiceRunner, deps: OperationDeps & { readonly node: string }) {
    this.#processes = processes;
    this.#deps = deps;
    this.#records = new ResourceRecords(deps.runtimeDirectory);
    processes.onExit((name, why, byGuard) => this.#ended(name, why, byGuard));
  }

  start(spec: ServiceSpec, token: bigint, deadline: Millis, adopt: boolean): Promise<void> {
    const { name } = spec;
    if (spec.type !== "resource" && !this.#isResource(name))
      return this.#processes.start(spec, token, deadline, adopt);
    this.#cancel(name);
    const wanted = new AbortController();
    this.#wanted.set(name, wanted);
    return this.#operations.inTurn(name, async () => {
      const adopts = adopt && spec.type === "resource" && this.#records.get(name)?.spec.shape === spec.shape;
      if (!adopts) await this.#stopAgent(name);
      wanted.signal.throwIfAborted();
      await this.#processes.start(spec, token, deadline, adopts);
      if (spec.type !== "resource") return this.#cancel(name);
      await this.#startAgent({ spec, marks: marksOf(this.#deps.node, name, token) }, adopts, wanted.signal);
    });
  }

  async #startAgent(record: ResourceRecord, adopts: boolean, cancel: AbortSignal): Promise<void> {
    const { spec, marks } = record;
    if (adopts && works(await this.#monitor(record, cancel))) await this.#deps.outputs.open(spec.name);
    else {
      await this.#stopAgent(spec.name);
      const request = {
        name: spec.name,
        action: "start",
        timeout: spec.startTimeout,
        marks,
        cancel,
      } as const;
      await operate(this.#deps, request, (operation) =>
        agentOf(spec).start({
          ...operation,
          // A start that is refused before its first change leaves nothing to stop.
          launch: (...program) => {
            this.#records.put(record);
            return operation.launch(...program);
          },
        }),
      );
      if (agentOf(spec).announced) this.#told.set(spec.name, new Set());
    }
    this.#records.put(record);
    this.#keepMonitoring(record, cancel, "running");
  }

  #keepMonitoring(record: ResourceRecord, cancel: AbortSignal, before: Health["state"]): void {
    const { name, monitor } = record.spec;
    setTimeout(async () => {
      if (cancel.aborted) return;
      const health = await this.#operations.inTurn(name, () => this.#monitor(record, cancel));
      if (cancel.aborted) return;
      if (!works(health)) return this.#ended(name, health.why, false);
      if (health.state === "degraded" && before !== "degraded")
        this.#deps.onTrouble(name, `it runs, but may fail soon: ${health.why}`);
      this.#keepMonitoring(record, cancel, health.state);
    }, monitor.every).unref();
  }

  #monitor({ spec, marks }: ResourceRecord, cancel: AbortSignal): Promise<Health> {
    const request = {
      name: spec.name,
      action: "monitor",
      timeout: spec.monitor.timeout,
      marks,
      cancel,
    } as const;
    return operate(this.#deps, request, agentOf(spec).monitor).catch((error) => ({
      state: "failed",
      why: messageOf(error),
    }));
  }

  async #stopAgent(name: string, timeout: Millis = 0): Promise<void> {
    const record = this.#records.get(name);
    if (record === undefined) return;
    const { spec, marks } = record;
    const agent = agentOf(spec);
    await operate(
      this.#deps,
      { name, action: "stop", timeout: timeout || spec.stopTimeout, marks },
      async (operation) => {
        await agent.stop(operation);
        const health = await agent.monitor(operation);
        if (health.state !== "stopped") throw new Error(`it is still there after its stop: ${health.why}`);
      },
    );
    this.#records.delete(name);
  }

  stop(name: string, timeout: Millis): Promise<void> {
    if (!this.#isResource(name)) return this.#processes.stop(name, timeout);
    this.#cancel(name);
    return this.#operations.inTurn(name, async () => {
      await this.#stopAgent(name, timeout);
      await this.#processes.kill(name);
    });
  }

  kill(name: string): Promise<void> {
    const resource = this.#isResource(name);
    this.#cancel(name);
    const killed = this.#processes.kill(name);
    const settled = killed.catch(() => {});
    const undone = this.#kills.inTurn(groupOf(name), async () => {
      await settled;
      if (!resource) return;
      await this.#operations.inTurn(name, async () => {
        // A start that still runs could undo the stop, so its processes must be gone first.
        await this.#processes.kill(name);
        await this.#stopAgent(name);
      });
    });
    return resource ? undone : killed;
  }

  announced(group: string, ip: string): void {
    for (const [name, told] of this.#told) {
      const [record, cancel] = [this.#records.get(name), this.#wanted.get(name)?.signal];
      if (groupOf(name) !== group || told.has(ip) || !record || !cancel) continue;
      told.add(ip);
      const { spec, marks } = record;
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
    return [...new Set([...this.#records.names(), ...(await this.#processes.running())])];
  }

  onExit(listener: (name: string, why: string, byGuard: boolean) => void): void {
    this.#listeners.push(listener);
  }

  /** Ends the monitoring. The resources stay as they are. */
  close(): void {
    for (const name of [...this.#wanted.keys()]) this.#cancel(name);
    this.#deps.outputs.close();
  }

  #isResource(name: string): boolean {
    return this.#wanted.has(name) || this.#records.get(name) !== undefined;
  }

  #cancel(name: string): void {
    this.#wanted.get(name)?.abort();
    this.#wanted.delete(name);
    this.#told.delete(name);
  }

  #ended(name: string, why: string, byGuard: boolean): void {
    this.#cancel(name);
    for (const listener of this.#listeners) listener(name, why, byGuard);
  }
}
