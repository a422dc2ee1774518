/** Keeps the members' lists of tasks complete while a deployment changes units and scripts (G14). */
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import { lastReload } from "../systemctl.ts";
import type { UnitState } from "../unit.ts";
import { unitsStartedBy } from "./askedunits.ts";
import { type UnitRuns, unitRuns } from "./begununits.ts";
import { type Call, watchCalls } from "./calls.ts";
import { EarlySessions } from "./earlysessions.ts";
import { watchEnabling } from "./enabledunits.ts";
import { isTriggered, TaskList } from "./tasks.ts";
import { callsOfStart } from "./wrappedunits.ts";

const LOOK_MS: Millis = 250;
/** Between two readings for one member, unless systemd is reloaded. */
const REST_MS: Millis = 2000;

/** A unit and its parts, or a program. */
export type Callers = readonly Pick<UnitState, "names" | "starts" | "brings" | "family">[];

export interface TaskOwner {
  readonly name: string;
  /** As they are now. */
  callers(): Promise<Callers>;
  /** One of its tasks has run this client. */
  called(words: readonly string[]): void;
  isOver(): boolean;
  warn(text: string): void;
}

const watched = new Set<TaskWatch>();

function lookAtAll(): void {
  const reload = lastReload();
  let runs: UnitRuns | undefined;
  for (const watch of watched) watch.look(reload, () => (runs ??= unitRuns()));
  if (watched.size > 0) setTimeout(lookAtAll, LOOK_MS).unref();
}

export class TaskWatch {
  readonly #owner: TaskOwner;
  readonly #list: TaskList;
  readonly #early: EarlySessions;
  readonly #cgroups = new Set<string>();
  readonly #over = new AbortController();
  /** The reload of systemd and the runs of its tasks, when the list was last complete. */
  #reload: number | null = null;
  #runs = "";
  #restsUntil = 0;
  #reading: Promise<void> | null = null;
  #claiming: Promise<void> | null = null;
  /** The calls for which systemd has given no answer. */
  #unlisted: string[] = [];
  #hasWarned = false;

  constructor(runtimeDirectory: string, owner: TaskOwner) {
    this.#owner = owner;
    this.#list = new TaskList(runtimeDirectory, owner.name, (cgroup, tag) => this.#watchCalls(cgroup, tag));
    this.#early = new EarlySessions(runtimeDirectory, owner.name, owner.warn);
    watched.add(this);
    if (watched.size === 1) setTimeout(lookAtAll, LOOK_MS).unref();
  }

  /** A start awaits this, because a task needs its guard and its tag before it begins. */
  async read(callers: Callers | Promise<Callers>): Promise<void> {
    this.#reload = lastReload();
    const all = await callers;
    // If a text cannot be read, the calls themselves remain.
    const calls = await callsOfStart(
      all.flatMap(({ starts = [] }) => starts),
      all[0]?.names[0],
    ).catch(() => []);
    const unlisted = [...this.#unlisted];
    await this.#list.renew(
      [...unitsStartedBy(calls), ...unlisted],
      [
        ...all.flatMap(({ brings }) => brings?.needs ?? []),
        ...all.slice(1).flatMap(({ brings }) => brings?.onSuccess ?? []),
      ],
    );
    this.#unlisted = this.#unlisted.filter((unit) => !unlisted.includes(unit));
    const { steady = [], onDemand = [] } = all[0]?.family ?? {};
    await this.#early.note(
      [...steady, ...onDemand, ...this.#list.units].filter((unit) => unit.endsWith(".service")),
    );
  }

  /** The member has asked for these units. */
  add(called: readonly string[]): void {
    this.#list.add(called).catch((error: unknown) => {
      this.#unlisted.push(...called);
      this.#failed(error);
    });
  }

  look(reload: number, allRuns: () => UnitRuns): void {
    if (this.#owner.isOver()) {
      watched.delete(this);
      this.#over.abort();
      return;
    }
    // A task's script is edited without a reload.
    const runs = this.#list.units.map((unit) => allRuns().get(unit) ?? "").join("");
    const isDue = this.#reload === null || (runs !== "" && runs !== this.#runs);
    const isReloaded = this.#reload !== null && this.#reload !== reload;
    this.#claiming ??= this.#early
      .claim()
      .catch((error: unknown) => this.#failed(error))
      .finally(() => (this.#claiming = null));
    if (this.#reading !== null || !(isReloaded || (isDue && performance.now() >= this.#restsUntil))) return;
    this.#runs = runs;
    void this.#readAgain();
  }

  /** For a stop, which may follow a reload at once. Throws if systemd does not answer. */
  async complete(): Promise<void> {
    await this.#reading;
    if (this.#reload !== lastReload())
      await this.read(this.#owner.callers()).catch((error: unknown) => {
        this.#failed(error);
        throw error;
      });
    await this.#list.written;
    await this.#early.claim();
  }

  /** Only a shell script shows its calls beforehand. */
  async #watchCalls(cgroup: string, tag: number): Promise<void> {
    if (this.#cgroups.has(cgroup) || this.#owner.isOver()) return;
    this.#cgroups.add(cgroup);
    const [{ signal }, { warn }, lasts] = [this.#over, this.#owner, Number.POSITIVE_INFINITY];
    const isExempt = (): boolean => isTriggered(cgroup);
    const listener = ({ words }: Call): void => {
      if (!isExempt()) this.#owner.called(words);
    };
    const called = (line: string): void => this.add(unitsStartedBy([line]));
    await Promise.all([
      watchCalls(cgroup, { tag, youth: 0, until: lasts, listener }, signal),
      watchEnabling({ cgroups: [cgroup], tag, lasts, repeatsCalls: true, isExempt, called, warn }, signal),
    ]);
  }

  #readAgain(): Promise<void> {
    this.#reading = this.read(this.#owner.callers())
      .catch((error: unknown) => this.#failed(error))
      .finally(() => {
        [this.#reading, this.#restsUntil] = [null, performance.now() + REST_MS];
      });
    return this.#reading;
  }

  #failed(error: unknown): void {
    if (!this.#hasWarned && !this.#owner.isOver())
      this.#owner.warn(`a new task of it would have no guard yet: ${messageOf(error)}`);
    [this.#reload, this.#hasWarned] = [null, true];
  }
}
