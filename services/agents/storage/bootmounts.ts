/** Finds the settings by which this machine would mount a shared file system without a lease (X5). */
import { basename, resolve } from "node:path";
import { type Disk, knownDisk, namesDisk } from "./disks.ts";
import { enabledUnits, textOf } from "./kernelfiles.ts";
import { unescaped } from "./mounts.ts";

/** Returns the setting and its remedy, or null. */
export function mountAtBoot(source: string, disk: Disk | null, at: string, etc = "/etc"): string | null {
  const matches = (what: string, where: string): boolean =>
    resolve("/", where) === at ||
    (namesDisk(source) && what === source) ||
    (disk !== null && knownDisk(what)?.number === disk.number);
  for (const line of textOf(`${etc}/fstab`).split("\n")) {
    const [what = "", where = "", , options = ""] = line.trim().split(/\s+/).map(unescaped);
    if (what.startsWith("#") || !matches(what, where)) continue;
    if (!options.split(",").includes("noauto") || options.includes("x-systemd.automount"))
      return `/etc/fstab mounts ${what} at ${where} without a lease; remove that line`;
  }
  for (const unit of enabledUnits(etc).filter((path) => /\.(auto)?mount$/.test(path))) {
    const [what = "", where = ""] = ["What", "Where"].map((key) =>
      new RegExp(`^\\s*${key}\\s*=(.*)`, "m").exec(textOf(unit))?.[1]?.trim(),
    );
    if (matches(what, where))
      return `a unit mounts ${where} without a lease; run: systemctl disable --now '${basename(unit)}'`;
  }
  return null;
}
