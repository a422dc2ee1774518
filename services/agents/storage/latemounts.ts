/** The boot does not wait for a mount with `nofail` or `_netdev`, which may lie above a member's paths (X5). */
import { dirname, resolve } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import type { Operation } from "../resources/agent.ts";
import { hasSystemd, systemctl } from "../systemctl.ts";
import { mountPointOf } from "./disks.ts";
import { namesIn } from "./kernelfiles.ts";
import { listMounts } from "./mounts.ts";
import { mountUnitOf } from "./shutdownorder.ts";

const UNIT_FOLDERS = ["/run/systemd/generator", "/etc/systemd/system", "/run/systemd/system"];
const LOOK_MS = 250;
/** Of the start's time. The rest is for the mount itself. */
const GIVE_UP_AFTER = 0.75;

const andAbove = (path: string): string[] => (path === "/" ? [] : [path, ...andAbove(dirname(path))]);

/** The mount units of this machine that are not mounted. Most have none, which spares a start the question. */
function unmountedUnits(): string[] {
  const mounted = listMounts().map(({ at }) => mountUnitOf(at));
  return UNIT_FOLDERS.flatMap((folder) => namesIn(folder)).filter(
    (unit) => /[^-]\.mount$/.test(unit) && !mounted.includes(unit),
  );
}

/** Waits until systemd has mounted what belongs above a member's place, or at or above its source. */
export async function awaitMountsAbove(source: string, at: string, operation: Operation): Promise<void> {
  if (!hasSystemd() || unmountedUnits().length === 0) return;
  const end = performance.now() + GIVE_UP_AFTER * operation.timeout;
  const formsOf = async (path: string) => [resolve(path), await mountPointOf(path, operation.run)];
  const paths = [
    ...(await formsOf(at)).map(dirname),
    ...(/^\/(?!\/|dev\/)/.test(source) ? await formsOf(source) : []),
  ];
  const ordered = new Set<string>();
  for (;;) {
    const units = unmountedUnits();
    const missing = paths.flatMap(andAbove).filter((place) => units.includes(mountUnitOf(place)));
    const due = await firstDue(missing);
    if (due === null) return;
    const { place, isQueued } = due;
    const unit = mountUnitOf(place);
    if (!ordered.has(unit)) {
      ordered.add(unit);
      operation.warn(`systemd has yet to mount ${place}, so the start waits`);
      // After a failure at boot, any unit that names a path below it would have it mounted over the member.
      if (!isQueued) await systemctl(["start", "--no-block", "--", unit]);
    } else if ((!isQueued || performance.now() > end) && unmountedUnits().includes(unit))
      throw new Error(
        `systemd has yet to mount ${place}; mount it or remove its line. See: systemctl status ${place}`,
      );
    await wait(LOOK_MS);
  }
}

/** The first of these places that is being mounted, or that the boot should have mounted. */
async function firstDue(places: readonly string[]) {
  for (const place of places) {
    const shown = await systemctl(["show", "--property=Job,WantedBy,RequiredBy", "--", mountUnitOf(place)]);
    const isQueued = /^Job=\d/m.test(shown);
    if (isQueued || /\.target\b/.test(shown)) return { place, isQueued };
  }
  return null;
}
