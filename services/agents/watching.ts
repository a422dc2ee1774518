/** Detects the exit of a service that is not the daemon's child. Each function returns its cancellation. */
import { type Cgroups, followEvents, isPopulated } from "./cgroup.ts";
import { isAlive, type MainProcess } from "./exec.ts";
import { unitState, whyEnded } from "./unit.ts";

/** How often an adopted main process is polled. */
const LOOK_MS = 200;
/** How often a unit is polled. An empty cgroup is noticed at once. */
const ASK_UNIT_MS = 5000;
/** The polling interval while a unit is stopping or restarting. */
const BUSY_MS = 100;
const FIRST_LOOK_MS = 1000;

/** Calls back when `main`, which an earlier daemon started, is gone. */
export function watchMain(cgroups: Cgroups, main: MainProcess, ended: (why: string) => void): () => void {
  return keepLooking(cgroups, LOOK_MS, () => {
    if (!isAlive(main)) ended("ended (it was adopted, so its status is not known)");
  });
}

/** Calls back when systemd says that `unit` has ended, with the reason, and with null when it runs again. */
export function watchUnit(cgroups: Cgroups, unit: string, changed: (why: string | null) => void): () => void {
  let asking = false;
  let missed = false;
  let down = false;
  let stopped = false;
  const look = async (): Promise<void> => {
    missed = asking;
    if (asking || stopped) return;
    asking = true;
    try {
      const state = await unitState(unit);
      const why = whyEnded(state);
      if (down === (why !== null) || stopped) return;
      // After a crash systemd runs ExecStopPost= without a job. Wait for it, or the next start would kill it.
      // TimeoutStopSec= bounds the wait.
      if (state.busy || state.active === "deactivating") setTimeout(() => void look(), BUSY_MS).unref();
      else {
        down = why !== null;
        changed(down ? `its unit ${why}` : null);
      }
    } catch {
      // systemd did not answer; its guard holds the deadline all the same.
    } finally {
      asking = false;
      if (missed) void look(); // the answer may be older than the last change
    }
  };
  const stop = keepLooking(cgroups, ASK_UNIT_MS, () => void look());
  // It may have ended just before. After a handover, the other units' guards need the processors first.
  if (!isPopulated(cgroups)) setTimeout(() => void look(), FIRST_LOOK_MS).unref();
  return () => {
    stopped = true;
    stop();
  };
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
