/** The boot does not wait for a mount with `nofail` or `_netdev`, which may lie above a member's paths (X5). */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import type { Operation } from "../resources/agent.ts";
import { hasSystemd, systemctl } from "../systemctl.ts";
import { mountPointOf } from "./disks.ts";
import { namesIn } from "./kernelfiles.ts";
import { listMounts } from "./mounts.ts";
import { mountUnitOf } from "./shutdownorder.ts";

const UNIT_FOLDERS = [
  ...["/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib"].map((top) => `${top}/systemd/system`),
  ...["/etc", "/run"].flatMap((top) => [`${top}/systemd/system.control`, `${top}/systemd/system.attached`]),
  ...["generator", "generator.early", "generator.late", "transient"].map((name) => `/run/systemd/${name}`),
];
/** systemd brings units for these, and no member lives there. */
const OF_KERNEL = /^(dev|proc|sys)-/;
const SHOWN = [
  ...["Job", "LoadState", "ActiveState", "WantedBy", "RequiredBy", "DropInPaths", "FragmentPath"],
  ...["UnitFileState", "ConditionResult", "ConditionTimestamp"],
];
const OF_PACKAGE = /^FragmentPath=(\/usr)?\/lib\//m;
const LOOK_MS = 250;
/** Of the start's time. The rest is for the mount itself. */
const GIVE_UP_AFTER = 0.75;

const andAbove = (path: string): string[] => (path === "/" ? [] : [path, ...andAbove(dirname(path))]);

/** The mount units of this machine that are not mounted. Most have none, which spares a start the question. */
function unmountedUnits(): string[] {
  const mounted = listMounts().map(({ at }) => mountUnitOf(at));
  return UNIT_FOLDERS.flatMap((folder) => namesIn(folder)).filter(
    (unit) => /[^-]\.mount$/.test(unit) && !OF_KERNEL.test(unit) && !mounted.includes(unit),
  );
}

/** Whether the boot should have made the mount that systemd shows so. Pure. */
function isMissed(shown: string): boolean {
  const has = (line: RegExp): boolean => new RegExp(line, "m").test(shown);
  // A member mounts a place that has such a drop-in.
  if (!has(/^LoadState=loaded$/) || !has(/By=.*\.target\b/) || has(/^ActiveState=active$|zz-leasehold/))
    return false;
  if (has(/^ActiveState=failed$/)) return true;
  // A package's unit may have come after the boot, as that for /var/lib/machines does.
  const isPackages = has(OF_PACKAGE) && !has(/^UnitFileState=enabled$/);
  return !isPackages && !(has(/^ConditionResult=no$/) && has(/^ConditionTimestamp=\w/));
}

/** The first that is queued, or that the boot has missed: above a member's place, or at or above its source. */
async function firstDue(source: string, at: string, { run }: Operation) {
  if (!hasSystemd() || unmountedUnits().length === 0) return null;
  const formsOf = async (path: string) => [resolve(path), await mountPointOf(path, run)];
  const paths = [
    ...(await formsOf(at)).map(dirname),
    ...(/^\/(?!\/|dev\/)/.test(source) ? await formsOf(source) : []),
  ];
  const units = unmountedUnits();
  for (const place of new Set(paths.flatMap(andAbove).filter((each) => units.includes(mountUnitOf(each))))) {
    const shown = await systemctl(["show", `--property=${SHOWN}`, "--", mountUnitOf(place)]);
    const isQueued = /^Job=\d/m.test(shown);
    if (isQueued || isMissed(shown)) return { place, isQueued };
  }
  return null;
}

const describe = (place: string): string =>
  `systemd has yet to mount ${place}; mount it or remove its line, and see: systemctl status ${place}`;

/** Any unit that names a path below such a mount would have it mounted over the member. */
export async function whyMountIsMissed(
  source: string,
  at: string,
  operation: Operation,
): Promise<string | null> {
  const due = await firstDue(source, at, operation);
  return due === null || due.isQueued ? null : describe(due.place);
}

/**
 * Has each other mount above that place fail while something is mounted there, as one with `noauto`. If it were only
 * skipped, a job that needs it would work on the bare folder.
 */
async function barMountsAbove(written: string, { run, warn }: Operation): Promise<void> {
  const units = hasSystemd() ? unmountedUnits() : [];
  if (units.length === 0) return;
  const at = await mountPointOf(written, run);
  const name = `leasehold-below-${createHash("sha256").update(at).digest("hex").slice(0, 16)}.conf`;
  for (const place of andAbove(dirname(at)).filter((each) => units.includes(mountUnitOf(each)))) {
    const file = `/run/systemd/system/${mountUnitOf(place)}.d/${name}`;
    if (!existsSync(file)) {
      await mkdir(dirname(file), { recursive: true });
      await writeFile(file, `[Unit]\nAssertPathIsMountPoint=!${at.replaceAll("%", "%%")}\n`);
      await systemctl(["daemon-reload"]);
    }
    const shown = await systemctl(["show", "-pLoadState,FragmentPath", "--", mountUnitOf(place)]);
    if (/^LoadState=loaded/m.test(shown) && !OF_PACKAGE.test(shown))
      warn(
        `a mount of ${place} would hide ${at}, so it fails, as do units that need it; mount it or remove its line`,
      );
  }
}

/** Waits for those that are queued, and throws for those that the boot has missed. */
export async function awaitMountsAbove(source: string, at: string, operation: Operation): Promise<void> {
  const end = performance.now() + GIVE_UP_AFTER * operation.timeout;
  for (let isFirst = true; ; isFirst = false) {
    const due = await firstDue(source, at, operation);
    if (due === null) return barMountsAbove(at, operation);
    if (!due.isQueued || performance.now() > end) throw new Error(describe(due.place));
    if (isFirst) operation.warn(`systemd has yet to mount ${due.place}, so the start waits`);
    await wait(LOOK_MS);
  }
}
