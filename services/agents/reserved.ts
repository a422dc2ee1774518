/**
 * Reserves units for Leasehold (R15). A drop-in lets systemd start the unit only while its permit exists
 * (G9). That blocks operators, sockets, timers, D-Bus, init scripts, other units and the boot alike.
 *
 * The drop-in stays as long as the document names the unit. A start thus needs no reload of systemd, which
 * takes seconds on some machines.
 */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../consensus/core/types.ts";
import { messageOf } from "../../errors.ts";
import { stopIdleTriggers } from "./armedtriggers.ts";
import { bootMarkIn, DROP_IN, filesOf, groupOf } from "./files.ts";
import { hasCleanedUp, resetFailed } from "./processless.ts";
import { listMounts } from "./storage/mounts.ts";
import { hasSystemd, RUNTIME_UNITS } from "./systemctl.ts";
import { tagOf } from "./tags.ts";
import { isOver, reloadSystemd, runs, type UnitState, unitStates } from "./unit.ts";
import { behindDaemon } from "./unitorder.ts";
import { isPlainTask, onlyTidies } from "./unitstate.ts";

export interface Reservation {
  readonly unit: string;
  /** The service it is: "GROUP.MEMBER". */
  readonly name: string;
  /** Null keeps the unit's own timeouts. */
  readonly times: { readonly start: Millis; readonly stop: Millis } | null;
  /** No takeover relies on its guard. */
  readonly hasHardProofs?: boolean;
  /** Whether its orders need an operator's word (G14). Absent without hard proofs. */
  readonly mayNotOrder?: boolean;
  /** Where the earlier members of its group mount, except from the network. */
  readonly mounts?: readonly string[];
  /** A part that a trigger starts. It may be a long task, so it keeps its timeouts and nothing waits for it. */
  readonly isOnDemand?: true;
  /** A task that may fail, and has a start timeout of its own for that. */
  readonly limitsItsStart?: true;
}

/** The drop-in should survive a boot, when units start before the daemon. /run is for a read-only /etc. */
const FOLDERS = ["/etc/systemd/system", RUNTIME_UNITS] as const;
/** Has a copy, which applies once `systemctl revert` or Puppet has removed the drop-in. Neither looks here. */
const SPARES = "/run/systemd/system.attached";
const RESTORE_MS = 10_000;
/** The drop-in that earlier builds wrote for each start. */
const LEGACY_DROP_IN = "90-leasehold.conf";
/** Added to systemd's timeouts, so that Leasehold's own expire first and are reported. */
const LONGER_MS = 5000;

const aliasLine = (alias: string): string => `# The document names it by the alias ${alias}.\n`;

const assertionOf = (at: string): string => `AssertPathIsMountPoint=${at.replaceAll("%", "%%")}\n`;

/** Under maintenance, a unit runs on without a mount that a revision has added. */
function withPresentMounts(reservation: Reservation): Reservation {
  const { unit, mounts = [] } = reservation;
  const text = readText(fileIn(SPARES, unit)) ?? "";
  const isPresent = (at: string): boolean =>
    text.includes(assertionOf(at)) || listMounts().some((mount) => mount.at === at);
  return { ...reservation, mounts: mounts.filter(isPresent) };
}

/** A run from before the reservation may need its own timeouts, and an operator is asked to stop it. */
const withOwnTimes = (reservation: Reservation): Reservation => ({ ...reservation, times: null });

/** `first` orders the unit before the daemon, so that a shutdown stops the daemon first. */
function dropIn(
  runtimeDirectory: string,
  { name, times, mounts = [], limitsItsStart }: Reservation,
  first: boolean,
): string {
  const { permit, environment } = filesOf(runtimeDirectory, name);
  const limit = (key: string, of: "start" | "stop"): string =>
    times === null ? "" : `${key}=${times[of] + LONGER_MS}ms\n`;
  const limits = (limitsItsStart ? "" : limit("TimeoutStartSec", "start")) + limit("TimeoutStopSec", "stop");
  const order = first
    ? "# A machine that shuts down lets Leasehold stop what it runs, in order.\nBefore=leaseholdd.service\n"
    : "";
  // An operator or a client may start the unit when its disk has gone (X6). systemd would trim or join other paths.
  const disks = mounts
    .filter((at) => !/[\s\\]$|\p{Cc}/u.test(at))
    .map(assertionOf)
    .join("");
  return `# Written by Leasehold. Group ${groupOf(name)} of its cluster has this unit, \
so it runs only where that group runs.
# This file goes when the cluster's document names the unit no more. \
If Leasehold is gone from this machine, delete it and
# run: systemctl daemon-reload
[Unit]
ConditionPathExists=${bootMarkIn(runtimeDirectory)}
ConditionPathExists=${permit}
# A later drop-in that lifts one condition lifts all.
AssertPathExists=${bootMarkIn(runtimeDirectory)}
AssertPathExists=${permit}
${disks}${order}[Service]
Restart=no
TimerSlackNSec=${tagOf(runtimeDirectory, name)}
LimitLOCKS=${tagOf(runtimeDirectory, name)}:infinity
EnvironmentFile=-${environment}
${limits}`;
}

/** systemd has loaded the unit or a part without the drop-in. It does not notice a new one by itself. */
export const lacksReservation = (state: UnitState): boolean =>
  [state, ...state.parts.values()].some(
    ({ loaded, dropIns }) => loaded && !dropIns.some((file) => file.endsWith(`/${DROP_IN}`)),
  );

export class Reservations {
  readonly #runtimeDirectory: string;
  readonly #onTrouble: (name: string, text: string) => void;
  /** Why the last look could not stop a trigger. */
  #lastRefusal = "";
  /** By unit. */
  #wanted: ReadonlyMap<string, Reservation> = new Map();
  /** By its alias, the name under which systemd lists a unit. */
  readonly #ownNames = new Map<string, string>();
  /** Units that wait for the daemon; null: not known. */
  #behind: ReadonlySet<string> | null = null;
  /** By member, the triggers among its parts. Null before the first look. */
  #triggers: ReadonlyMap<string, readonly string[]> | null = null;
  /** The units that have had a reload for lack of their drop-in. Each reload leads to another look at them. */
  readonly #reloadedFor = new Set<string>();
  #reloading: Promise<void> = Promise.resolve();
  /** The reload that has not begun yet. */
  #queued: Promise<void> | null = null;

  readonly #restoring: NodeJS.Timeout | undefined;

  constructor(runtimeDirectory: string, onTrouble: (name: string, text: string) => void = () => {}) {
    this.#runtimeDirectory = runtimeDirectory;
    this.#onTrouble = onTrouble;
    // The spare applies until a later try succeeds.
    if (hasSystemd())
      this.#restoring = setInterval(() => this.#restore().catch(() => {}), RESTORE_MS).unref();
  }

  close(): void {
    clearInterval(this.#restoring);
  }

  /** A spare does not outlast the boot, and nothing tells of a start that systemd has skipped. */
  async #restore(): Promise<void> {
    const lost = dropInsWith(`=${this.#runtimeDirectory}`, [SPARES]).filter(({ unit }) => !isReserved(unit));
    for (const { unit, text } of lost) writeDropIn(unit, text);
    if (lost.length > 0) await this.#reload();
    if (this.#triggers === null) return;
    const refusal = await stopIdleTriggers(this.#runtimeDirectory, this.#triggers).then(() => "", messageOf);
    if (refusal === this.#lastRefusal) return;
    this.#lastRefusal = refusal;
    for (const [name, triggers] of this.#triggers)
      for (const unit of triggers.filter((each) => refusal.includes(each)))
        this.#onTrouble(name, `${unit} stays active although the member does not run here: ${refusal}`);
  }

  /**
   * Reserves `units`, and frees all others except those `inUse`. It reloads systemd no sooner than `reloadAfter`.
   * Throws errors of the disk and of systemd.
   */
  async set(units: readonly Reservation[], inUse: ReadonlySet<string>, reloadAfter: Millis): Promise<void> {
    this.#wanted = new Map(units.map((each) => [each.unit, each]));
    if (!hasSystemd()) return;
    for (const each of units) if (!each.hasHardProofs) this.#noteCleanup(each.unit, undefined);
    // Write before asking systemd, because an activator could start the units meanwhile.
    const due = (each: Reservation, state?: UnitState): Reservation => {
      if (inUse.has(each.unit)) return withPresentMounts(each);
      // A start may have begun since `inUse` was read.
      if (existsSync(filesOf(this.#runtimeDirectory, each.name).permit)) return each;
      const mayRun = state === undefined ? !hasTimes(each.unit) : !isOver({ ...state, busy: false });
      return mayRun ? withOwnTimes(each) : each;
    };
    let changed = units.filter((each) => this.#write(due(each))).length > 0;
    const states =
      units.length === 0 ? new Map<string, UnitState>() : await unitStates([...this.#wanted.keys()]);
    for (const [unit, state] of states) {
      this.#noteCleanup(unit, state);
      // After the reload below, a cleanup that has succeeded would look like one that has failed (X3).
      if (this.hasHardProofs(unit) && !inUse.has(unit) && hasCleanedUp(state)) await resetFailed(unit, state);
    }
    const parts = units.flatMap((each) => [
      ...partsToReserve(each, states.get(each.unit)),
      ...(states.get(each.unit)?.connections ?? []).map(({ template }) =>
        partOf(each, template, { isOnDemand: true }),
      ),
    ]);
    this.#triggers = new Map(
      units.map(({ unit, name }) => [name, triggersAmong(states.get(unit), inUse.has(unit))]),
    );
    const stopping = Promise.allSettled([stopIdleTriggers(this.#runtimeDirectory, this.#triggers)]);
    this.#wanted = new Map([...parts, ...units].map((each) => [each.unit, each]));
    const all = new Map([...states].flatMap(([unit, state]) => [[unit, state] as const, ...state.parts]));
    this.#behind = await behindDaemon(all, unitStates).catch(() => null);
    for (const each of this.#wanted.values()) {
      const state = all.get(each.unit);
      if (this.#write(due(each, state), state)) changed = true;
    }
    const [disarming] = await stopping;
    const kept = new Set([...this.#wanted.keys(), ...inUse].flatMap((unit) => this.#namesOf(unit)));
    // An alias may have gone, or passed to another unit, while its former one still runs on the holder.
    const marks = units.flatMap(({ unit, name }) => [
      aliasLine(unit),
      ...(states.get(unit)?.loaded === false ? [`=${filesOf(this.#runtimeDirectory, name).permit}\n`] : []),
    ]);
    for (const { unit, file, text } of dropInsWith(`ConditionPathExists=${this.#runtimeDirectory}/`)) {
      // A trigger that has not stopped could start what is freed.
      if (disarming.status === "rejected" || kept.has(unit) || marks.some((mark) => text.includes(mark)))
        continue;
      removeDropIn(file);
      changed = true;
    }
    // systemd refuses a reload while /run is nearly full, and an earlier daemon may have ended before its own.
    const unread = [...states].flatMap(([unit, state]) => (lacksReservation(state) ? unit : []));
    for (const unit of this.#reloadedFor) if (!unread.includes(unit)) this.#reloadedFor.delete(unit);
    changed ||= unread.some((unit) => !this.#reloadedFor.has(unit));
    if (changed && reloadAfter > 0) await sleep(reloadAfter);
    if (changed) await this.#reload();
    for (const unit of unread) this.#reloadedFor.add(unit);
    if (disarming.status === "rejected") throw disarming.reason;
  }

  /**
   * Makes sure before a start that systemd has loaded the drop-in. Returns true if that took a reload, after
   * which `state` may be stale.
   */
  async ensure(unit: string, name: string, state: UnitState): Promise<boolean> {
    this.#noteCleanup(unit, state);
    const all = [[unit, state] as const, ...state.parts];
    const written = all.filter(([each, own]) =>
      this.#write(this.#wanted.get(each) ?? partOf({ unit, name, times: null }, each, own), own),
    );
    // systemd flags a changed drop-in as outdated, but does not notice a new one.
    const read = all.every(
      ([, { dropIns, outdated }]) => !outdated && dropIns.some((file) => file.endsWith(`/${DROP_IN}`)),
    );
    const again = written.length > 0 || !read;
    await (again ? this.#reload() : this.#reloading);
    return again;
  }

  #noteCleanup(unit: string, state: UnitState | undefined): void {
    const wanted = this.#wanted.get(unit);
    if (wanted === undefined) return;
    const { cleansUp, stopCommands } = filesOf(this.#runtimeDirectory, wanted.name);
    const all = state === undefined ? [] : [state, ...state.parts.values()];
    // A command whose failure does not matter must run all the same.
    const hasCleanup = all.some(
      ({ cleanups = [], isOnDemand }) => !isOnDemand && !cleanups.every(onlyTidies),
    );
    if (wanted.hasHardProofs && hasCleanup) writeFileSync(cleansUp, "");
    // A part that runs keeps its cleanup when it loses its PartOf=.
    else if (!wanted.hasHardProofs || !existsSync(stopCommands)) rmSync(cleansUp, { force: true });
  }

  /** As of the newest revision, if that has an opinion. */
  mayNotOrder(unit: string): boolean | undefined {
    return this.#wanted.get(unit)?.mayNotOrder;
  }

  hasHardProofs(unit: string): boolean {
    return this.#wanted.get(unit)?.hasHardProofs === true;
  }

  stopTimeoutOf(unit: string): Millis | undefined {
    return this.#wanted.get(unit)?.times?.stop;
  }

  has(unit: string): boolean {
    return this.#wanted.has(unit);
  }

  /** Frees stopped units that the document no longer names. */
  release(units: readonly string[]): void {
    const owners = units.filter((unit) => !this.#wanted.has(unit)).flatMap((unit) => this.#namesOf(unit));
    for (const unit of owners) for (const folder of [SPARES, ...FOLDERS]) removeDropIn(fileIn(folder, unit));
    if (owners.length > 0) this.#reload().catch(() => {}); // the next reload catches up
  }

  /**
   * Writes the drop-in and returns whether anything changed. Until the units that wait for the daemon are
   * known, an existing drop-in keeps its ordering and a new one gets none. An ordering cycle could drop the
   * daemon from the boot, which is worse than a unit that stops early at shutdown.
   */
  #write(reservation: Reservation, state?: UnitState): boolean {
    const { unit } = reservation;
    const before = join(RUNTIME_UNITS, `${unit}.d`, LEGACY_DROP_IN);
    const superseded = existsSync(before);
    if (superseded) removeDropIn(before);
    const behind = this.#behind;
    const mayBeFirst =
      state === undefined || behind === null ? null : !state.after.some((other) => behind.has(other));
    const first = !reservation.isOnDemand && mayBeFirst;
    const text = dropIn(this.#runtimeDirectory, reservation, first === true);
    const right = first === null ? [text, dropIn(this.#runtimeDirectory, reservation, true)] : [text];
    if (state !== undefined) this.#ownNames.set(unit, state.names[0] ?? unit);
    let isChanged = superseded;
    for (const name of this.#namesOf(unit)) {
      const last = name === unit ? "" : aliasLine(unit);
      const found = right
        .map((each) => each + last)
        .find((each) => FOLDERS.some((folder) => readText(fileIn(folder, name)) === each));
      if (found === undefined) writeDropIn(name, text + last);
      else keepSpare(name, found);
      isChanged ||= found === undefined;
    }
    return isChanged;
  }

  /** An alias may go, and all that asks whether a unit is a member knows it by its own name. */
  #namesOf(unit: string): string[] {
    const own = this.#ownNames.get(unit) ?? unit;
    return own === unit || this.#wanted.has(own) ? [unit] : [unit, own];
  }

  /** A reload that is running may miss the latest files. All share the next, because systemd runs no job meanwhile. */
  #reload(): Promise<void> {
    this.#queued ??= this.#reloading.then(() => {
      this.#queued = null;
      return reloadSystemd();
    });
    this.#reloading = this.#queued.catch(() => {});
    return this.#queued;
  }
}

/** What starts the unit itself is left to `activators.ts`, and a run from before the reservation to its operator. */
const triggersAmong = (state: UnitState | undefined, isInUse: boolean): string[] =>
  state === undefined || (runs(state) && !isInUse)
    ? []
    : (state.armed ?? []).filter((each) => !state.triggers.includes(each));

/** systemd shows only the value in force, which may be the reservation's. */
function hasOwnStartTimeout({ path = "", dropIns = [] }: Partial<UnitState>): boolean {
  const text = [path, ...dropIns.filter((file) => !file.endsWith(DROP_IN))].map(readText).join("\n");
  return /[1-9]/.test(text.match(/^\s*Timeout(Start)?Sec\s*=.*/gm)?.at(-1) ?? "");
}

const partOf = (whole: Reservation, unit: string, state: Partial<UnitState> = {}): Reservation => ({
  ...whole,
  unit,
  ...(state.isOnDemand && { isOnDemand: true, times: null }),
  ...(isPlainTask(state) && hasOwnStartTimeout(state) && { limitsItsStart: true }),
});

/** A package starts a part right after it has made it. Until there is one, its template stands in for it. */
function partsToReserve(whole: Reservation, state: UnitState | undefined): Reservation[] {
  const { unit } = whole;
  if (state === undefined) return [];
  if (state.parts.size > 0 || !/^[^@]+\.service$/.test(unit))
    return [...state.parts].map(([part, own]) => partOf(whole, part, own));
  const template = unit.replace(/\.service$/, "@.service");
  // A template that is there without the unit does not belong to it.
  const isInstalled = ["/etc", "/usr/lib", "/lib"].some((top) =>
    existsSync(`${top}/systemd/system/${template}`),
  );
  return (state.loaded ? state.isUmbrella : !isInstalled) ? [partOf(whole, template)] : [];
}

const fileIn = (folder: string, unit: string): string => join(folder, `${unit}.d`, DROP_IN);

const hasTimes = (unit: string): boolean =>
  FOLDERS.some((folder) => readText(fileIn(folder, unit))?.includes("\nTimeoutStopSec="));

export const isReserved = (unit: string): boolean =>
  FOLDERS.some((folder) => existsSync(fileIn(folder, unit)));

/** Tells whose the unit is. A drop-in that only blocks a unit does not make it a member. */
const ownerMarkOf = (unit: string): string | undefined =>
  FOLDERS.flatMap(
    (folder) => /^EnvironmentFile=.*/m.exec(readText(fileIn(folder, unit)) ?? "")?.[0] ?? [],
  )[0];

export const hasOwnGuard = (unit: string): boolean => ownerMarkOf(unit) !== undefined;

/** Of a unit that is no part of `member`. One that has been keeps its permit for a while, and gets no guard. */
export const isOfAnother = (unit: string, member: string): boolean =>
  ![undefined, ownerMarkOf(member)].includes(ownerMarkOf(unit));

export const needsPermit = (unit: string): boolean =>
  FOLDERS.some((folder) => /^ConditionPathExists\w*=\//m.test(readText(fileIn(folder, unit)) ?? ""));

/** `mark` names a runtime folder, so that each of several daemons finds only its own. */
export function dropInsWith(
  mark: string,
  folders: readonly string[] = [SPARES, ...FOLDERS],
): Readonly<Record<"unit" | "file" | "text", string>>[] {
  return folders.flatMap((folder) =>
    (existsSync(folder) ? readdirSync(folder) : []).flatMap((name) => {
      const unit = name.replace(/\.d$/, "");
      const file = fileIn(folder, unit);
      const text = unit === name ? null : readText(file);
      return text?.includes(mark) ? [{ unit, file, text }] : [];
    }),
  );
}

export function writeDropIn(unit: string, text: string): void {
  const [lasting, untilBoot] = FOLDERS.map((folder) => fileIn(folder, unit));
  try {
    writeAnew(lasting!, text);
  } catch {
    writeAnew(untilBoot!, text);
  }
  keepSpare(unit, text);
}

export function keepSpare(unit: string, text: string): void {
  try {
    if (readText(fileIn(SPARES, unit)) === text) return;
    writeAnew(fileIn(SPARES, unit), text);
    chmodSync(SPARES, 0o755);
  } catch {
    // /run is full. The drop-in itself is in place.
  }
}

/** Makes the file world-readable despite the daemon's umask. Otherwise systemd warns at each load. */
function writeAnew(file: string, text: string): void {
  if (mkdirSync(dirname(file), { recursive: true }) !== undefined) chmodSync(dirname(file), 0o755);
  // An empty file, as a full disk leaves it, would hide the one in /run.
  writeFileSync(`${file}~`, text);
  chmodSync(`${file}~`, 0o644);
  renameSync(`${file}~`, file);
}

export function removeDropIn(file: string): void {
  rmSync(file, { force: true });
  try {
    rmdirSync(dirname(file));
  } catch {
    // The folder holds other drop-ins, or is gone.
  }
}

function readText(file: string): string | null {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return null;
  }
}
