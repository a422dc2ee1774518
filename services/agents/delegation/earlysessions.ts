/** A deployment may run a new part or task before it has its tag. Only their time shows that run's sessions (G14). */
import { writeFileSync } from "node:fs";
import { basename } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { processesIn } from "../cgroup.ts";
import { cgroupOf, processOf } from "../resources/strays.ts";
import { systemctl } from "../systemctl.ts";
import { allScopes, attempt, hasDefaultSlack, membersIn, tagOf } from "../tags.ts";
import { monotonicNow } from "../unit.ts";
import { paragraphsOf, property } from "../unitstate.ts";
import { loginFactOf } from "./launchers.ts";

/** A run that begins this long after its unit became known has its tag. */
const TAGGED_MS: Millis = 10_000;
/** A server's script goes on after systemd has called it started. */
const SCRIPT_MS: Millis = 5000;
const SHOWN = "ActiveState,SubState,InactiveExitTimestampMonotonic,StateChangeTimestampMonotonic";

/** A person's `sudo` stays in that person's session, and cron's sessions bear its name. */
const isOfService = (scope: string): boolean =>
  /^(su|sudo|runuser)(-[li])?$/.test(loginFactOf(scope, "SERVICE"));

/** `shown` is what systemd says of the unit. */
function mayHaveOpened(unit: string, shown: string, knownAt: Millis, scope: string): boolean {
  const timeOf = (event: string): Millis => Number(property(`${event}TimestampMonotonic`, shown)) / 1000;
  const [from, openedAt] = [timeOf("InactiveExit"), Number(loginFactOf(scope, "MONOTONIC")) / 1000];
  if (from === 0 || from > knownAt + TAGGED_MS || openedAt < from) return false;
  const leader = Number(loginFactOf(scope, "LEADER"));
  const parent = processesIn(scope).includes(leader) ? processOf(leader)?.parent : undefined;
  if (parent !== undefined && parent !== 1) return `${cgroupOf(parent)}/`.includes(`/${unit}/`);
  const until = timeOf("StateChange") + (property("SubState", shown) === "running" ? SCRIPT_MS : 0);
  return property("ActiveState", shown) === "activating" || openedAt <= until;
}

export class EarlySessions {
  readonly #runtimeDirectory: string;
  readonly #member: string;
  readonly #warn: (text: string) => void;
  /** Null until the member's units are first known. */
  #tagged: ReadonlySet<string> | null = null;
  /** When each later unit became known. */
  readonly #added = new Map<string, Millis>();
  #judged = new Set<string>();

  constructor(runtimeDirectory: string, member: string, warn: (text: string) => void) {
    this.#runtimeDirectory = runtimeDirectory;
    this.#member = member;
    this.#warn = warn;
  }

  /** Takes all parts and tasks of the member. */
  note(units: readonly string[]): void {
    this.#tagged ??= new Set(units);
    for (const unit of units) {
      if (this.#tagged.has(unit) || this.#added.has(unit)) continue;
      this.#added.set(unit, monotonicNow());
      this.#judged = new Set();
    }
  }

  /** Gives those sessions the member's tag. Throws if systemd does not answer. */
  async claim(): Promise<void> {
    if (this.#added.size === 0) return;
    const [judged, units] = [this.#judged, [...this.#added.keys()]];
    const all = allScopes();
    for (const scope of judged) if (!all.includes(scope)) judged.delete(scope);
    const scopes = all.filter(
      (scope) =>
        !judged.has(scope) &&
        isOfService(scope) &&
        processesIn(scope).some(hasDefaultSlack) &&
        membersIn(this.#runtimeDirectory, scope).length === 0,
    );
    if (scopes.length === 0) return;
    const shown = paragraphsOf(units, await systemctl(["show", `--property=${SHOWN}`, "--", ...units]));
    for (const scope of scopes) {
      const unit = units.find((each) =>
        mayHaveOpened(each, shown.get(each) ?? "", this.#added.get(each)!, scope),
      );
      if (unit === undefined) judged.add(scope);
      else this.#tag(scope, unit);
    }
  }

  #tag(scope: string, unit: string): void {
    const tag = String(tagOf(this.#runtimeDirectory, this.#member));
    for (const pid of processesIn(scope))
      attempt(() => writeFileSync(`/proc/${pid}/timerslack_ns`, tag), undefined);
    this.#warn(`${basename(scope)} has begun during the first run of ${unit}, so it ends with the member`);
  }
}
