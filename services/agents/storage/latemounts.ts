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

/** Waits while systemd is about to mount something above a member's place, or at or above its source. */
export async function awaitMountsAbove(source: string, at: string, operation: Operation): Promise<void> {
  if (!hasSystemd() || unmountedUnits().length === 0) return;
  const end = performance.now() + GIVE_UP_AFTER * operation.timeout;
  const formsOf = async (path: string) => [resolve(path), await mountPointOf(path, operation.run)];
  const paths = [
    ...(await formsOf(at)).map(dirname),
    ...(/^\/(?!\/|dev\/)/.test(source) ? await formsOf(source) : []),
  ];
  for (let isFirst = true; ; isFirst = false) {
    const units = unmountedUnits();
    const missing = paths.flatMap(andAbove).filter((place) => units.includes(mountUnitOf(place)));
    const jobs = missing.length === 0 ? "" : await systemctl(["list-jobs", "--full", "--no-legend"]);
    const queued: string[] = jobs.match(/\S+(?= +(re)?start )/g) ?? [];
    const late = missing.find((place) => queued.includes(mountUnitOf(place)));
    if (late === undefined) return;
    const text = `systemd has yet to mount ${late}`;
    if (performance.now() > end) throw new Error(`${text}; see what that waits for: systemctl list-jobs`);
    if (isFirst) operation.warn(`${text}, so the start waits`);
    await wait(LOOK_MS);
  }
}
