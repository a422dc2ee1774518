/** Finds the settings by which this machine would mount a shared file system without a lease (X5). */
import { basename, join, resolve } from "node:path";
import { type DiskIdentity, mountedNameOf, mountOf } from "../../disknames.ts";
import type { Resource, ResourceSpec } from "../../port.ts";
import { block, blockJob, JOB_REMEDY, reasonOfJob, unblockAllBut, unitsOfJob } from "../blockedunits.ts";
import { isReserved } from "../reserved.ts";
import type { Operation, RunProgram } from "../resources/agent.ts";
import { type BootJob, bootJobs } from "./bootjobs.ts";
import { asTag, knownDisk, linkOf, mountPointOf, namesDisk, type Source } from "./disks.ts";
import { earlyContainerAt } from "./earlycontainers.ts";
import { enabledUnits, namesIn, textOf } from "./kernelfiles.ts";
import { devicesWithin, extentOf, extentOfFile, extentOfMedium, fileOf, overlap } from "./media.ts";
import { isWithin, listMounts, unescaped } from "./mounts.ts";
import { notedMount } from "./ownmount.ts";
import { whySandboxed } from "./sandbox.ts";
import { escapedPath, mountUnitOf } from "./shutdownorder.ts";

interface BootMount {
  readonly what: string;
  readonly where: string;
  readonly options: readonly string[];
  /** Null if it is mounted only on demand. */
  readonly remedy: string | null;
  readonly isGenerated?: boolean;
  /** A command mounts it, and not systemd. */
  readonly job?: BootJob;
}

type Sought = Pick<ResourceSpec, "sought">;
type Place = Source & Sought & { readonly at: string };

/** Keeps systemd from these mounts. Returns what makes this machine unfit for the mount, with its remedy, or null. */
export async function ruleOutOtherMounts(
  resource: Resource & Sought,
  place: Place,
  operation: Operation,
): Promise<string | null> {
  const { sought = [] } = resource;
  const mounts = await configuredMounts(mountOf(resource)!.source, { ...place, sought }, operation.run);
  const units = await blockMounts(mounts, resource, operation);
  const isAbsent = mountedNameOf(resource) !== "" && place.disk === null && place.image === null;
  unblockAllBut(blocksToKeep(units, isAbsent), resource, operation);
  return (
    mounts.find(({ remedy }) => remedy !== null)?.remedy ??
    whySandboxed() ??
    earlyContainerAt(place.at, operation)
  );
}

/** On a witness, only the disk's id counts. Clones of one machine share the UUIDs of their volumes. */
export async function ruleOutMountsById(resource: Resource & Sought, operation: Operation): Promise<void> {
  const shared = resource.sought?.filter(({ medium }) => !medium.startsWith("mapped ")) ?? [];
  const disks = shared.flatMap(({ medium }) => devicesWithin(extentOfMedium(medium)));
  const mounts: BootMount[] = [];
  for (const mount of disks.length === 0 ? [] : [...allMounts("/etc"), ...inBootJobs("/etc")])
    for (const disk of disks)
      if (!mounts.includes(mount) && (await reaches(mount, { disk, image: null }, operation.run)))
        mounts.push(mount);
  const units = await blockMounts(mounts, resource, operation);
  unblockAllBut(blocksToKeep(units, disks.length === 0), resource, operation);
}

/** Without the disk, its other names are not recognised. A job stays blocked only while its reason lasts. */
function blocksToKeep(units: readonly string[], isAbsent: boolean) {
  const mayMount = (unit: string, text: string): boolean =>
    /\.mount$|^systemd-fsck@/.test(unit) ||
    inBootJobs("/etc").some(({ job, what }) => text.includes(reasonOfJob(job!, what)));
  return (unit: string, text: string): boolean => units.includes(unit) || (isAbsent && mayMount(unit, text));
}

/** Returns the units of those mounts. */
async function blockMounts(
  mounts: readonly BootMount[],
  resource: Resource & Sought,
  operation: Operation,
): Promise<string[]> {
  const { sought = [] } = resource;
  const atBoot = mounts.length === 0 ? [] : allMounts("/etc").filter(({ remedy }) => remedy !== null);
  const units: string[] = [];
  for (const { what, where, job } of mounts) {
    // systemd names the unit after the real path.
    const at = await mountPointOf(where, operation.run);
    // The check runs before systemd looks at the mount's drop-in, and would replay the holder's journal.
    const [unit, check] = [mountUnitOf(at), `systemd-fsck@${escapedPath(linkOf(what))}.service`];
    units.push(...(job ? unitsOfJob(job) : [unit, check]));
    // A member that does not run here may name a local disk by mistake, which the boot needs.
    const mounted = listMounts().find((each) => each.at === at)?.source;
    // Clones of one machine share the UUIDs of their volumes, so those prove nothing.
    const isShared = sought.some(
      (each) => !each.medium.startsWith("mapped ") && hasMedium(mounted ?? "", each),
    );
    const mayBeLocal = !isShared && mounted !== undefined && !isReserved(unit);
    if (mayBeLocal && notedMount(operation) === undefined) continue;
    if (job !== undefined) {
      blockJob(job, what, resource, operation);
      continue;
    }
    const isNeededAtBoot = atBoot.some((each) =>
      [each.what, each.where].some((path) => isWithin(path, where) || isWithin(path, at)),
    );
    block(unit, isNeededAtBoot ? "Condition" : "Assert", resource, operation);
    if (namesDisk(what)) block(check, "Condition", resource, operation);
  }
  return units;
}

/** Those that use this disk or this mount point, also as the source of a bind mount. */
export async function configuredMounts(
  source: string,
  place: Place,
  run: RunProgram,
  etc = "/etc",
): Promise<BootMount[]> {
  const found: BootMount[] = [];
  for (const mount of [...allMounts(etc), ...inBootJobs(etc)]) {
    const isNamed = namesDisk(mount.what) && mount.what === asTag(source);
    const usesPlace = mount.where === place.at || (mount.job === undefined && isWithin(mount.what, place.at));
    const isSought = place.sought?.some((each) => hasUuid(mount.what, each) || hasMedium(mount.what, each));
    if (isNamed || usesPlace || isSought || (await reaches(mount, place, run))) found.push(mount);
  }
  return found;
}

const hasUuid = (name: string, { fileSystem }: DiskIdentity): boolean =>
  linkOf(name) === `/dev/disk/by-uuid/${fileSystem.split(" ")[1]}`;

function hasMedium(name: string, { medium }: DiskIdentity): boolean {
  const disk = knownDisk(name);
  return disk !== null && overlap(extentOfMedium(medium), extentOf(disk.number));
}

/** The mount points of the disks that this machine mounts only when a unit needs them. */
export function disksOnDemand(etc = "/etc"): string[] {
  const all = allMounts(etc);
  const disks = all.filter((mount) => namesDisk(mount.what) || isImageOrLink(mount));
  return [...new Set(disks.map(({ where }) => where))].filter(
    (where) => !all.some((each) => each.where === where && each.remedy !== null),
  );
}

const WANTED_AT_BOOT =
  /\/(sysinit|basic|(local|remote)-fs|multi-user|graphical|default)\.target\.\w+\/[^/]+\.mount$/;

/**
 * What the boot itself mounts, and what fstab says that no group uses (X12). A mount that waits for a unit or an access
 * is not the boot's.
 */
export function mountsOfMachine(
  etc = "/etc",
): readonly { what: string; where: string; isOptional?: boolean }[] {
  const lines = inFstab(etc).filter(
    ({ remedy, options }) =>
      options.includes("x-leasehold.ignore") ||
      (remedy !== null && !options.some((each) => OVERRULES_NOAUTO.test(each))),
  );
  const enabled = enabledUnits(etc).flatMap((path) => (WANTED_AT_BOOT.test(path) ? basename(path) : []));
  const units = enabled.length === 0 ? [] : inUnits(etc);
  return [...lines, ...units.filter(({ where }) => enabled.includes(mountUnitOf(where)))].map(
    ({ what, where, options }) => ({
      what,
      where,
      isOptional: options.includes("nofail") && !options.includes("x-leasehold.ignore"),
    }),
  );
}

const isImageOrLink = ({ what, options }: BootMount): boolean =>
  !namesDisk(what) && /^\/[^/]/.test(what) && !options.some((each) => /^r?bind$/.test(each));

const SAME_FILE = 'for each; do [ ! "$0" -ef "$each" ] || exit 0; done; exit 1';

async function reaches(mount: BootMount, { disk, image }: Source, run: RunProgram) {
  const { what } = mount;
  const extent = disk !== null ? extentOf(disk.number) : image !== null ? extentOfFile(image) : null;
  if (extent === null) return false;
  const other = knownDisk(what);
  if (other !== null) return overlap(extent, extentOf(other.number));
  if (!isImageOrLink(mount)) return false;
  // A program compares them, because a folder on the way may hang.
  const paths = [disk?.path, fileOf(extent)].flatMap((path) => path ?? []);
  return (await run(["sh", "-c", SAME_FILE, what, ...paths])).status === 0;
}

const OVERRULES_NOAUTO = /^(x-systemd\.(automount$|wanted-by=|required-by=)|comment=systemd\.automount$)/;

const isAutomatic = (options: readonly string[]): boolean =>
  options.findLast((each) => /^(no)?auto$/.test(each)) !== "noauto" ||
  options.some((each) => OVERRULES_NOAUTO.test(each));

function allMounts(etc: string): BootMount[] {
  const lines = inFstab(etc);
  const isReplaced = ({ where, isGenerated }: BootMount) =>
    isGenerated && lines.some((each) => each.where === where);
  return [...lines, ...inUnits(etc).filter((unit) => !isReplaced(unit))];
}

function inBootJobs(etc: string): BootMount[] {
  const lines = inFstab(etc);
  return bootJobs(etc).flatMap((job) => {
    const cost = job.unit === null ? "no @reboot job runs" : "it cannot start";
    const named = job.mounts.map((mount) => {
      // With one operand, mount takes the other from fstab.
      const isItsLine = (line: BootMount) =>
        line.what === mount.what || line.where === resolve("/", mount.where);
      const { what, where } = (mount.what === mount.where && lines.find(isItsLine)) || mount;
      const remedy =
        `${resolve(job.file)} mounts ${what} at boot, without a lease; ` +
        `${JOB_REMEDY} (until then, ${cost})`;
      return { what, where: resolve("/", where), options: [], remedy: job.isEnabled ? remedy : null, job };
    });
    const automatic = job.mountsAll ? lines.filter(({ remedy }) => remedy !== null) : [];
    return [...named, ...automatic.map((line) => ({ ...line, job }))];
  });
}

function inFstab(etc: string): BootMount[] {
  return textOf(`${etc}/fstab`)
    .split("\n")
    .flatMap((line) => {
      const [what = "", where = "", , list = ""] = line.trim().split(/\s+/).map(unescaped);
      const options = list.split(",");
      const remedy = `/etc/fstab mounts ${what} at ${where} without a lease; remove that line`;
      if (what.startsWith("#")) return [];
      return { what, where: resolve("/", where), options, remedy: isAutomatic(options) ? remedy : null };
    });
}

/** The unit of a line in fstab outlasts that line until the next reload. */
const UNIT_FOLDERS = [
  "/run/systemd/generator",
  ...["/run", "/usr/local/lib", "/usr/lib"].map((top) => `${top}/systemd/system`),
];

function inUnits(etc: string): BootMount[] {
  const enabled = enabledUnits(etc);
  const written = [`${etc}/systemd/system`, ...UNIT_FOLDERS.map((folder) => join(etc, "..", folder))].flatMap(
    (folder) => namesIn(folder).map((name) => join(folder, name)),
  );
  return [...enabled, ...written]
    .filter((path) => /\.(auto)?mount$/.test(path))
    .map((unit) => {
      // An automount unit has only the place. The mount unit of its name has the source.
      const mountUnit = `${etc}/systemd/system/${basename(unit).replace(/automount$/, "mount")}`;
      const dropIns = namesIn(`${mountUnit}.d`)
        .filter((name) => name.endsWith(".conf"))
        .sort();
      const text = [unit, mountUnit, ...dropIns.map((name) => `${mountUnit}.d/${name}`)]
        .map(textOf)
        .join("\n");
      const [what = "", where = "", list = ""] = ["What", "Where", "Options"].map((key) =>
        [...text.matchAll(new RegExp(`^\\s*${key}\\s*=(.*)`, "gm"))].at(-1)?.[1]?.trim(),
      );
      const remedy = `a unit mounts ${where} without a lease; run: systemctl disable --now '${basename(unit)}'`;
      return {
        what,
        where: resolve("/", where),
        options: list.split(","),
        isGenerated: unit.includes("/generator/"),
        remedy: enabled.includes(unit) ? remedy : null,
      };
    });
}
