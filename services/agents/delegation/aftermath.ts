/**
 * What begins in the system's manager while a member's order is carried out (G14). A unit can start another in more
 * ways than its settings and texts show, so each one counts that has no other known cause.
 */

import { existsSync, readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { isPopulated } from "../cgroup.ts";
import { hasOwnGuard } from "../reserved.ts";
import { systemctl } from "../systemctl.ts";
import { allScopes, attempt, membersIn, userSlice } from "../tags.ts";
import { monotonicNow, plainStates, runs, type UnitState } from "../unit.ts";
import { isInstanceFor, isOfBoot, listProperty, paragraphsOf } from "../unitstate.ts";
import { makesUnit, reachOf, waitsForItsUnit } from "./askedunits.ts";
import { asksFor, type BegunUnit, isLogin, isMachinesOwn, isTransient, type UnitRuns } from "./begununits.ts";
import type { Call } from "./calls.ts";
import { LAUNCH_MS } from "./launchedwork.ts";
import { isOpenedByProgram, loginFactOf, mayBeOpenedFrom } from "./launchers.ts";
import { OtherCallers } from "./othercallers.ts";
import { nameOfUserUnit, type UserUnit, userUnitsBegunSince } from "./userunits.ts";

/** A target counts only for what it wants. */
const KINDS = /\.(service|socket|timer|path|target)$/;
/** Leasehold's own, and Podman's health checks. */
const HELPERS = /^(leasehold\b|[0-9a-f]{64}\b)/;
/** A member may make up names without end. */
const MOST_TEXTS = 200;
/** The start time of a process is this coarse. */
const TICK_MS: Millis = 20;

export type Order = Pick<Call, "words"> & { readonly pid?: number | undefined; readonly begunAt?: Millis };

export interface Scene {
  readonly runtimeDirectory: string;
  /** At the member's start. */
  readonly before: UnitRuns;
  /** For how long after an order a unit counts that the order does not lead to by any setting or text. */
  readonly lasts: Millis;
  readonly over: AbortSignal;
}

/** From an order until its units have started. The times are by systemd's clock. */
interface Window {
  readonly from: Millis;
  readonly callers: OtherCallers;
  readonly closing: AbortController;
  /** Those that run and are not the order's, each with whether it can explain another's start. */
  readonly older: Map<string, boolean>;
  orderedAt: Millis;
  /** Those of calls that have begun nothing so far. */
  clients: number[];
}

/** Whether each unit that is at work has yet to start or stop. */
async function unitsAtWork(): Promise<Map<string, boolean>> {
  const lines = (await systemctl(["list-units", "--plain", "--no-legend", "--full"])).split("\n");
  const rows = lines.map((line) => line.trim().split(/\s+/));
  return new Map(
    rows.flatMap(([unit = "", , active = "failed", sub = ""]) =>
      active === "failed" ? [] : [[unit, active !== "active" && !sub.startsWith("auto-restart")] as const],
    ),
  );
}

/** Also those that have ended and left a process, by KillMode=. */
function servicesWithProcesses(slice = dirname(userSlice())): string[] {
  return attempt(() => readdirSync(slice), []).flatMap((name) => {
    if (name.endsWith(".slice")) return name === "user.slice" ? [] : servicesWithProcesses(join(slice, name));
    return name.endsWith(".service") && isPopulated(join(slice, name)) ? name.replace(/^_/, "") : [];
  });
}

/** Those that are named after a unit whose failure starts them, as by OnFailure=alert@%n.service. */
async function reportsAmong(instances: readonly string[]): Promise<string[]> {
  if (instances.length === 0) return [];
  const shown = paragraphsOf(
    instances,
    await systemctl(["show", "--property=Id,OnFailureOf", "--", ...instances]),
  );
  return instances.filter((unit) =>
    listProperty(shown.get(unit) ?? "", "OnFailureOf").some((failed) => isInstanceFor(failed, unit)),
  );
}

type Ties = Pick<UnitState, "wantedBy" | "triggers">;

/** Those that are `ordered`, or that no unit among the `others` wants or triggers, however indirectly. Pure. */
export function unexplained(
  begun: ReadonlyMap<string, Ties>,
  others: ReadonlySet<string>,
  ordered: ReadonlySet<string>,
): string[] {
  let left = [...begun.keys()];
  const explains = (other: string): boolean => others.has(other) && !left.includes(other);
  const stays = (unit: string): boolean =>
    ordered.has(unit) || ![...begun.get(unit)!.wantedBy, ...begun.get(unit)!.triggers].some(explains);
  while (!left.every(stays)) left = left.filter(stays);
  return left;
}

export class Aftermath {
  /** Those of all running members. */
  static readonly #all = new Set<Aftermath>();
  readonly #scene: Scene;
  readonly #since = monotonicNow();
  /** The times are by systemd's clock. */
  readonly #unread = new Map<string, { readonly order: Order; readonly at: Millis }>();
  readonly #texts = new Set<string>();
  /** What the orders lead to by settings and texts. */
  readonly #reach = new Set<string>();
  readonly #found = new Set<string>();
  readonly #ofUsers = new Map<string, UserUnit>();
  #window: Window | null = null;
  #reading: Promise<unknown> = Promise.resolve();
  #looking: Promise<unknown> = Promise.resolve();
  #isFollowing = false;

  constructor(scene: Scene) {
    this.#scene = scene;
    if (!scene.over.aborted) Aftermath.#all.add(this);
    scene.over.addEventListener("abort", () => {
      Aftermath.#all.delete(this);
      // The member's stop may ask for units of its own.
      setTimeout(() => this.#window?.closing.abort(), scene.lasts).unref();
    });
  }

  get isOpen(): boolean {
    return this.#window !== null || this.#unread.size > 0;
  }

  /** Those in the managers of users, as of the last look. The order's units may have called there. */
  get userUnits(): UserUnit[] {
    return [...this.#ofUsers.values()];
  }

  /** Whether the settings and texts of the ordered units name this one. */
  foresees(unit: string): boolean {
    return this.#reach.has(unit);
  }

  /** Without `begunAt`, the call may have come at any time since the member's start. */
  follow(order: Order): void {
    const age = bootNow() - (order.begunAt ?? Number.NEGATIVE_INFINITY) + TICK_MS;
    const text = order.words.join(" ");
    if (!this.#unread.has(text))
      this.#unread.set(text, { order, at: Math.max(this.#since, monotonicNow() - age) });
    if (!this.#isFollowing) void this.#keepLooking();
  }

  /** All so far. Some may have ended. Throws if systemd does not answer. */
  async units(): Promise<string[]> {
    const look = this.#looking.then(() => this.#look());
    this.#looking = look.catch(() => {});
    await look;
    return [...this.#found];
  }

  async #keepLooking(): Promise<void> {
    this.#isFollowing = true;
    while (this.isOpen && !this.#scene.over.aborted) {
      // The next look asks again, and a stop needs an answer.
      await this.units().catch(() => {});
      await wait(LAUNCH_MS, null, { ref: false });
    }
    this.#isFollowing = false;
  }

  #read(): Promise<void> {
    const read = this.#reading.then(async () => {
      for (const [text, { order, at }] of [...this.#unread]) {
        if (await this.#mayBeginWork(order.words, at)) this.#open(order, at);
        this.#texts.add(text);
        if (this.#texts.size > MOST_TEXTS) this.#texts.delete([...this.#texts][0]!);
        this.#unread.delete(text);
      }
    });
    this.#reading = read.catch(() => {});
    return read;
  }

  /** A monitor may call its task every few seconds. Too many strangers would begin beside all those runs. */
  async #mayBeginWork(call: readonly string[], at: Millis): Promise<boolean> {
    const isFirst = !this.#texts.has(call.join(" "));
    const units = await reachOf(call, at);
    for (const unit of units) this.#reach.add(unit);
    if (makesUnit(call)) return isFirst || !waitsForItsUnit(call);
    const outside = units.filter((unit) => !hasOwnGuard(unit));
    return [...(outside.length === 0 ? [] : await plainStates(outside))].some(
      ([unit, state]) =>
        state.loaded &&
        !isMachinesOwn(unit, state) &&
        !(runs(state) && state.startedAt < at) &&
        (isFirst || state.type !== "oneshot" || state.remainsAfterExit),
    );
  }

  #open({ pid }: Order, at: Millis): void {
    const { before, over } = this.#scene;
    if (this.#window === null) {
      const closing = new AbortController();
      const callers = new OtherCallers(before, closing.signal);
      this.#window = { from: at, callers, closing, older: new Map(), orderedAt: at, clients: [] };
      if (over.aborted) closing.abort();
    }
    this.#window.orderedAt = monotonicNow();
    if (pid !== undefined) this.#window.clients.push(pid);
  }

  async #look(): Promise<void> {
    await this.#read();
    const window = this.#window;
    if (window === null) return;
    const { orderedAt } = window;
    const age = monotonicNow() - orderedAt;
    const isCalling = window.clients.some((pid) => existsSync(`/proc/${pid}`));
    const atWork = await unitsAtWork();
    const isTooLate = age > this.#scene.lasts + LAUNCH_MS;
    const alive = [...atWork.keys(), ...servicesWithProcesses()];
    const begun = await this.#begunIn(window, alive, isTooLate);
    const units = [
      ...(await this.#ownAmong(begun, new Set(atWork.keys()), window)),
      ...(isTooLate ? [] : this.#sessionsSince(window.from)),
    ];
    for (const unit of units) this.#found.add(unit);
    if (units.length > 0) window.clients = [];
    const isBusy = [...this.#reach, ...this.#found].some((unit) => atWork.get(unit));
    const goesOn = units.length > 0 || isBusy || age < LAUNCH_MS || (isCalling && !isTooLate);
    if (!isTooLate && (units.length > 0 || age >= LAUNCH_MS))
      for (const each of await userUnitsBegunSince(window.from))
        this.#ofUsers.set(nameOfUserUnit(each), each);
    if (goesOn || window.orderedAt !== orderedAt) return;
    window.closing.abort();
    this.#window = null;
    for (const known of [this.#reach, this.#found])
      for (const unit of known) if (!alive.includes(unit)) known.delete(unit);
  }

  async #begunIn({ from, older }: Window, units: readonly string[], onlyOrdered: boolean) {
    const isCandidate = (unit: string): boolean =>
      KINDS.test(unit) &&
      (!onlyOrdered || this.#reach.has(unit)) &&
      ![this.#scene.before, this.#found, older].some((known) => known.has(unit)) &&
      !(isLogin(unit) || HELPERS.test(unit) || isOfBoot(unit) || hasOwnGuard(unit));
    const candidates = [...new Set(units)].filter(isCandidate);
    const begun = new Map<string, UnitState>();
    for (const [unit, state] of candidates.length === 0 ? [] : await plainStates(candidates)) {
      const isNew = state.startedAt >= from || (state.busy && !runs(state));
      if (isNew && !isMachinesOwn(unit, state)) begun.set(unit, state);
      // A target stays active when its services stop, and the next start of it brings them back.
      else if (runs(state)) older.set(unit, !unit.endsWith(".target") || isMachinesOwn(unit, state));
    }
    return begun;
  }

  /** With all else that the orders lead to. */
  #orderedAmong(units: readonly BegunUnit[]): string[] {
    const made = units.filter(
      (each) => each.isTransient && [...this.#texts].some((text) => asksFor(text, each)),
    );
    return [...this.#reach, ...made.map(({ unit }) => unit)];
  }

  async #ownAmong(
    begun: ReadonlyMap<string, UnitState>,
    atWork: ReadonlySet<string>,
    { callers, older }: Window,
  ) {
    const all = [...begun].map(([unit, state]) => ({
      unit,
      state,
      isRestart: false,
      isTransient: isTransient(unit),
    }));
    const ordered = new Set([...this.#orderedAmong(all), ...this.#found]);
    const rest = all.filter(({ unit }) => !ordered.has(unit));
    const others = rest.length === 0 ? [] : [...Aftermath.#all].filter((each) => each !== this);
    await Promise.all(others.map((each) => each.#read()));
    const isOwn = ({ words, cgroup }: Call): boolean =>
      ordered.has(basename(cgroup)) || [this.#texts, this.#unread].some((own) => own.has(words.join(" ")));
    const ofMembers = new Set(others.flatMap((each) => each.#orderedAmong(rest)));
    const theirs = rest.length === 0 ? ofMembers : await callers.among(rest, ofMembers, isOwn);
    const reports = await reportsAmong(rest.flatMap(({ unit }) => (unit.includes("@") ? unit : [])));
    // Any program may use the bus, and `systemctl --machine` needs a bridge to it.
    const hasCause = (unit: string, { type, command }: UnitState): boolean =>
      theirs.has(unit) ||
      reports.includes(unit) ||
      type === "dbus" ||
      command.includes("systemd-stdio-bridge");
    const left = new Map([...begun].filter(([unit, state]) => ordered.has(unit) || !hasCause(unit, state)));
    const strangers = new Set(
      [...atWork].filter((unit) => !this.#found.has(unit) && older.get(unit) !== false),
    );
    return unexplained(left, strangers, ordered).filter((unit) => !unit.endsWith(".target"));
  }

  /** A unit's `su -` leaves its daemon in a scope, which outlasts that unit. */
  #sessionsSince(from: Millis): string[] {
    const isOwn = (cgroup: string): boolean =>
      [this.#reach, this.#found].some((units) => units.has(basename(cgroup)));
    return allScopes()
      .filter(
        (scope) =>
          !this.#found.has(basename(scope)) &&
          isOpenedByProgram(scope) &&
          Number(loginFactOf(scope, "MONOTONIC")) / 1000 >= from &&
          isPopulated(scope) &&
          membersIn(this.#scene.runtimeDirectory, scope).length === 0 &&
          mayBeOpenedFrom(scope, isOwn),
      )
      .map((scope) => basename(scope));
  }
}
