/** The further devices of a file system. Its name fixes none of them, so a snapshot could stand in for one (X10). */
import { FIXED_NAME, isWorldwide } from "../../disknames.ts";
import { type Disk, knownDisk } from "./disks.ts";
import { namesIn } from "./kernelfiles.ts";
import { attribute, extentOf, mediumOf } from "./media.ts";
import { areApart, devicesBeside } from "./signatures.ts";

const idsOf = (numbers: readonly string[]): string[] =>
  [...new Set(numbers.map((number) => mediumOf(extentOf(number))))].filter(isWorldwide).sort();

/** Those of a Btrfs that this kernel has mounted. It opens no device. */
export function mountedPartsOf(fileSystem: string): string[] {
  const folder = `/sys/fs/${fileSystem.replace(" ", "/")}/devices`;
  return idsOf(namesIn(folder).map((name) => attribute(`${folder}/${name}/dev`)));
}

export const isBtrfs = (fileSystem: string): boolean => fileSystem.startsWith("btrfs ");

export interface Parts {
  readonly parts: readonly string[];
  /** That a copy may be taken for the log, with the remedy. */
  readonly ambiguity?: string;
}

/** `journal` is the UUID of an ext4's external one, and `options` are the member's. */
export async function partsOf(
  { number }: Disk,
  fileSystem: string,
  journal: string | undefined,
  options: string,
): Promise<Parts> {
  if (isBtrfs(fileSystem))
    return {
      parts: idsOf([number, ...(await devicesBeside(number, fileSystem)).found.map((each) => each.number)]),
    };
  const [logName, dataName] = ["logdev|journal_path", "rtdev"].map(
    (option) => new RegExp(`(?:^|,)(?:${option})=([^,]+)`).exec(options)?.[1],
  );
  const named = [logName, dataName].flatMap((name) => (name && knownDisk(name)?.number) || []);
  const log = journal ?? (logName && fileSystem.split(" ")[1]);
  if (!log || FIXED_NAME.test(logName ?? "")) return { parts: idsOf(named) };
  const { found, unread } = await devicesBeside(number, fileSystem, log);
  const [one, ...others] = [...found, ...unread];
  const other = one && others.find((each) => areApart(one.number, each.number));
  if (other === undefined) return { parts: idsOf(logName || !one ? named : [one.number]) };
  const option = journal === undefined ? "logdev" : "journal_path";
  return {
    parts: idsOf(named),
    ambiguity:
      `its log may be ${one!.path} or ${other.path}, and one may be a copy of the other; ` +
      `detach the copy, or name the log by an id of its own, as ${option}=/dev/disk/by-id/wwn-…`,
  };
}
