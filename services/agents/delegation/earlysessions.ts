/** A deployment may run a new part or task before it has its tag. Only their time shows that run's sessions (G14). */
import { writeFileSync } from "node:fs";
import { basename } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { isPopulated, processesIn } from "../cgroup.ts";
import { systemctl } from "../systemctl.ts";
import { allScopes, attempt, hasDefaultSlack, membersIn, tagOf } from "../tags.ts";
import { monotonicNow, sharedStates } from "../unit.ts";
import { paragraphsOf, property } from "../unitstate.ts";
import { isOpenedByProgram, loginFactOf, originOf } from "./launchers.ts";

/** A run that begins this long after its unit became known has its tag. */
const TAGGED_MS: Millis = 10_000;
const SHOWN = "SubState,PAMName,InactiveExitTimestampMonotonic,StateChangeTimestampMonotonic";

interface AddedUnit {
  readonly cgroup: string;
  readonly knownAt: Millis;
  /** When it was seen to run, and its processes had or got a tag. */
  readonly taggedAt: Millis[];
}

/** `shown` is what systemd says of the unit. */
function mayHaveOpened({ cgroup, knownAt, taggedAt }: AddedUnit, shown: string, scope: string): boolean {
  if (!isOpenedByProgram(scope) && loginFactOf(scope, "SERVICE") !== property("PAMName", shown)) return false;
  const timeOf = (event: string): Millis => Number(property(`${event}TimestampMonotonic`, shown)) / 1000;
  const [from, openedAt] = [timeOf("InactiveExit"), Number(loginFactOf(scope, "MONOTONIC")) / 1000];
  const endedAt = /^(start|running|reload)/.test(property("SubState", shown))
    ? openedAt
    : timeOf("StateChange");
  const until = Math.min(endedAt, knownAt + TAGGED_MS, ...taggedAt.filter((at) => at > from));
  if (from === 0 || openedAt < from || openedAt > until) return false;
  return basename(originOf(scope) ?? cgroup) === basename(cgroup);
}

export class EarlySessions {
  readonly #runtimeDirectory: string;
  readonly #member: string;
  readonly #warn: (text: string) => void;
  /** Null until the member's units are first known. */
  #tagged: ReadonlySet<string> | null = null;
  readonly #added = new Map<string, AddedUnit>();
  #judged = new Set<string>();

  constructor(runtimeDirectory: string, member: string, warn: (text: string) => void) {
    this.#runtimeDirectory = runtimeDirectory;
    this.#member = member;
    this.#warn = warn;
  }

  /** Takes all parts and tasks of the member. Throws if systemd does not answer, and so does `claim`. */
  async note(units: readonly string[]): Promise<void> {
    this.#tagged ??= new Set(units);
    const added = units.filter((unit) => !this.#tagged?.has(unit) && !this.#added.has(unit));
    if (added.length === 0) return;
    for (const [unit, { cgroup }] of await sharedStates(added))
      this.#added.set(unit, { cgroup, knownAt: monotonicNow(), taggedAt: [] });
    this.#judged = new Set();
  }

  /** Gives the member's tag to those runs, and to the sessions that they may have opened before. */
  async claim(): Promise<void> {
    if (this.#added.size === 0) return;
    for (const { cgroup, knownAt, taggedAt } of this.#added.values()) {
      if ((taggedAt.at(-1) ?? 0) > knownAt + TAGGED_MS || !isPopulated(cgroup)) continue;
      this.#tag(cgroup);
      taggedAt.push(monotonicNow());
    }
    const [judged, units, all] = [this.#judged, [...this.#added.keys()], allScopes()];
    for (const scope of judged) if (!all.includes(scope)) judged.delete(scope);
    const scopes = all.filter(
      (scope) =>
        !judged.has(scope) &&
        loginFactOf(scope, "REMOTE") === "0" &&
        membersIn(this.#runtimeDirectory, scope).length === 0 &&
        processesIn(scope).some(hasDefaultSlack),
    );
    if (scopes.length === 0) return;
    const shown = paragraphsOf(units, await systemctl(["show", `--property=${SHOWN}`, "--", ...units]));
    for (const scope of scopes) {
      judged.add(scope);
      const unit = units.find((each) => mayHaveOpened(this.#added.get(each)!, shown.get(each) ?? "", scope));
      if (unit === undefined) continue;
      this.#tag(scope);
      this.#warn(`${basename(scope)} has begun during the first run of ${unit}, so it ends with the member`);
    }
  }

  #tag(cgroup: string): void {
    const tag = String(tagOf(this.#runtimeDirectory, this.#member));
    for (const pid of processesIn(cgroup).filter(hasDefaultSlack))
      attempt(() => writeFileSync(`/proc/${pid}/timerslack_ns`, tag), undefined);
  }
}
