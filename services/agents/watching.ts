/** Detects the exit of a service that is not the daemon's child. Each function returns its cancellation. */
import type { Millis } from "../../consensus/core/types.ts";
import { type Cgroups, followEvents, isPopulated } from "./cgroup.ts";
import { isAlive, type MainProcess } from "./exec.ts";
import { pollUnits, runs, type UnitState, whyEnded } from "./unit.ts";
import type { AskUnits } from "./unitpoll.ts";
import { SERVERS } from "./unitstate.ts";

/** How often an adopted main process is polled. */
const LOOK_MS = 200;
/** How often a unit is polled. An empty cgroup is noticed at once. */
const ASK_UNIT_MS = 5000;
const FIRST_LOOK_MS = 1000;

/** Calls back when `main`, which an earlier daemon started, is gone. */
export function watchMain(cgroups: Cgroups, main: MainProcess, ended: (why: string) => void): () => void {
  return keepLooking(cgroups, LOOK_MS, () => {
    if (!isAlive(main)) ended("ended (it was adopted, so its status is not known)");
  });
}

export interface UnitListener {
  /** It is down, but its parts may run, as in a restart. */
  waiting?(state: UnitState): void;
  /** The unit has ended, for this reason. Null when it runs again. */
  changed(why: string | null): void;
  /** Each answer in which it runs. */
  running(state: UnitState): void;
  /** Whether the next answer is wanted at once, though no cgroup fills or empties. */
  isInDoubt?(): boolean;
}

export interface WatchedUnit {
  readonly unit: string;
  readonly startTimeout: Millis;
  /** An earlier watch has told the listener of its end. */
  readonly isDown?: boolean;
}

/** Follows what systemd says of a unit. */
export function watchUnit(
  cgroups: Cgroups,
  { unit, startTimeout, isDown = false }: WatchedUnit,
  listener: UnitListener,
  poll: AskUnits = pollUnits,
): () => void {
  let asking = false;
  let again = false;
  let down = isDown;
  let stopped = false;
  /** Since when the unit is down and may yet come up by itself. */
  let waitingSince: Millis | null = null;
  // After a crash systemd runs ExecStopPost= without a job. Wait for it, or the next start would kill it.
  // TimeoutStopSec= bounds that wait. Nothing bounds a job that waits for another.
  const isOnItsWay = ({ active, busy }: UnitState): boolean =>
    active === "deactivating" || (busy && !hasOutstayed());
  const hasOutstayed = (): boolean => {
    waitingSince ??= performance.now();
    return performance.now() - waitingSince >= startTimeout;
  };
  const look = async (): Promise<void> => {
    again = asking; // the answer may be older than the last change
    if (asking || stopped) return;
    asking = true;
    // Without an answer, the unit's guard holds the deadline all the same.
    const state = (await poll([unit]).catch(() => null))?.get(unit);
    asking = false;
    if (state !== undefined && !stopped) {
      // In a restart, the unit's job waits for its own parts, and systemd's timeouts bound those.
      if ([...state.parts.values()].some((part) => isUp(part) && !part.isOnDemand)) waitingSince = null;
      // The upgrade of a package stops the parts for a moment, and must not find them started.
      const isHollow = hasLostItsParts(state) && !isPopulated(withoutJobs(cgroups, state));
      const why =
        whyEnded(state) ?? (isHollow && hasOutstayed() ? "runs nothing: its parts were stopped" : null);
      if (why === null && !isHollow) waitingSince = null;
      if (runs(state)) listener.running(state);
      else listener.waiting?.(state);
      if (runs(state) && listener.isInDoubt?.()) again = true;
      if (down !== (why !== null)) {
        if (why === null ? state.busy : isOnItsWay(state)) again = true;
        else {
          down = why !== null;
          listener.changed(down ? `its unit ${why}` : null);
        }
      }
    }
    if (again) void look();
  };
  const stop = keepLooking(cgroups, ASK_UNIT_MS, () => void look());
  if (isDown) void look();
  // It may have ended just before. After a handover, the other units' guards need the processors first.
  else if (!isPopulated(cgroups)) setTimeout(() => void look(), FIRST_LOOK_MS).unref();
  return () => {
    stopped = true;
    stop();
  };
}

const isUp = (part: UnitState): boolean => runs(part) || part.active === "deactivating";

function hasLostItsParts({ parts, startedAt }: UnitState): boolean {
  const steady = [...parts.values()].filter(({ isOnDemand }) => !isOnDemand);
  return (
    !steady.some(runs) &&
    steady.some(({ type, stoppedAt }) => SERVERS.includes(type) && stoppedAt > startedAt)
  );
}

function withoutJobs(cgroups: Cgroups, { parts, connections = [] }: UnitState): string[] {
  const jobs = [...[...parts.values()].filter(({ isOnDemand }) => isOnDemand), ...connections];
  return [cgroups].flat().filter((each) => !jobs.some(({ cgroup }) => cgroup === each));
}

function keepLooking(cgroups: Cgroups, every: number, look: () => void): () => void {
  const timer = setInterval(look, every);
  timer.unref();
  const unwatch = followEvents(cgroups, look);
  return () => {
    clearInterval(timer);
    unwatch();
  };
}
