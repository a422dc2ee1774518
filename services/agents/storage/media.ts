/** Tells from sysfs which block devices lead to the same blocks. It reads no disk, so none can block it. */
import { readFileSync } from "node:fs";
import { type Disk, knownDisk } from "./disks.ts";
import { namesIn } from "./kernelfiles.ts";

/** A medium, and then ever smaller parts of it, such as ["wwid naa.6001", "partition 2"]. */
export type Extent = readonly string[];

const UNNAMED = "device ";

/** A device that lacks an attribute, or is going away, answers with one of several errors. */
export function attribute(file: string): string {
  try {
    return readFileSync(file, "utf8").trim();
  } catch {
    return "";
  }
}

export const extentOfFile = (path: string): Extent => [`file ${path}`];

/** The path of the file that an extent lies in, or null. */
export const fileOf = (extent: Extent): string | null =>
  isInFile(extent) ? extent[0]!.slice("file ".length) : null;

export const isInFile = ([medium = ""]: Extent): boolean => medium.startsWith("file ");

/** Empty if it has no name that another machine, or another boot, would know it by. */
export function mediumOf(extent: Extent): string {
  return /^(wwid |mapped LVM-|file )/.test(extent[0] ?? "") ? extent.join(", ") : "";
}

export const extentOfMedium = (medium: string): Extent => medium.split(/, (?=(?:partition|offset) \d+)/);

/** `number` is "MAJOR:MINOR". */
export function extentOf(number: string): Extent {
  const of = (name: string): string => attribute(`/sys/dev/block/${number}/${name}`);
  const partition = of("partition");
  if (partition !== "") return [...extentOf(of("../dev")), `partition ${partition}`];
  const backing = of("loop/backing_file");
  if (backing !== "") {
    // If the mount namespace that attached it has ended, the path begins at its own mount.
    const below = knownDisk(backing) ?? knownDisk(`/dev${backing}`);
    const whole = below === null ? extentOfFile(backing) : extentOf(below.number);
    return of("loop/offset") === "0" && of("loop/sizelimit") === "0"
      ? whole
      : [...whole, `offset ${of("loop/offset")}`];
  }
  const mapped = of("dm/uuid");
  const [isView, part] = /^(?:mpath|CRYPT|part(\d+))-/.exec(mapped) ?? [];
  const [path] = isView ? namesIn(`/sys/dev/block/${number}/slaves`) : [];
  if (path !== undefined)
    return [...extentOf(of(`slaves/${path}/dev`)), ...(part ? [`partition ${part}`] : [])];
  if (mapped !== "") return [`mapped ${mapped}`];
  // The other forms are made of a model and a serial number, which virtual disks often share.
  const wwid = wwidOf(number);
  return [/^(naa|eui|uuid)\./.test(wwid) ? `wwid ${wwid}` : UNNAMED + number];
}

/** The devices that show these blocks or a part of them. A driver such as multipath has claimed none of them. */
export function devicesWithin(extent: Extent): Disk[] {
  return namesIn("/sys/class/block").flatMap((name) => {
    const folder = `/sys/class/block/${name}`;
    const disk = knownDisk(`/dev/${name}`);
    if (disk === null) return [];
    const own = extentOf(disk.number);
    if (own.length < extent.length || !overlap(extent, own)) return [];
    return [`${folder}/holders`, `${folder}/../holders`].flatMap(namesIn).length > 0 ? [] : [disk];
  });
}

/** Whether `path` is a second path to that disk. udev gives their common link to the one with the last event. */
export function isOtherPathTo(disk: Disk, path: string): boolean {
  const [own, other] = [disk, knownDisk(path)].map((each) => (each ? mediumOf(extentOf(each.number)) : ""));
  return own === other && own!.startsWith("wwid ");
}

export const overlap = (a: Extent, b: Extent): boolean => a.every((step, i) => step === (b[i] ?? step));

const wwidOf = (number: string): string =>
  attribute(`/sys/dev/block/${number}/wwid`) || attribute(`/sys/dev/block/${number}/device/wwid`);

/** Continues the name of a device that only its WWID makes one disk with another. tgt gives each server the same. */
export function describeSharedId(...numbers: readonly [string, string]): string | null {
  const [one = "", other = ""] = numbers.map((number) =>
    attribute(`/sys/dev/block/${number}/partition`) ? attribute(`/sys/dev/block/${number}/../dev`) : number,
  );
  return one !== other && wwidOf(one) !== "" && wwidOf(one) === wwidOf(other)
    ? `has the same WWID, ${wwidOf(one)}; if it is another disk, give it an id of its own`
    : null;
}

/** Whether two extents that do not overlap are known to be different blocks, as a disk and its clone are. */
export function areApart([a = "", inA = ""]: Extent, [b = "", inB = ""]: Extent): boolean {
  if (a === b) return inA !== inB && [inA, inB].every((part) => part.startsWith("partition "));
  return !a.startsWith(UNNAMED) && !b.startsWith(UNNAMED);
}
