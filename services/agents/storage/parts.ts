/** The further devices of a file system. Its name fixes none of them, so a snapshot could stand in for one (X10). */
import { type DiskIdentity, FIXED_NAME, isWorldwide } from "../../disknames.ts";
import type { Resource } from "../../port.ts";
import type { Operation } from "../resources/agent.ts";
import { isBtrfs, sysFolderOf } from "./btrfs.ts";
import { type Disk, knownDisk } from "./disks.ts";
import { namesIn } from "./kernelfiles.ts";
import { attribute, devicesWithin, type Extent, extentOf, extentOfMedium, mediumOf } from "./media.ts";
import { areApart, devicesBeside } from "./signatures.ts";
import { nameUsers } from "./users.ts";
import { lateWritesTo, writersOf } from "./writers.ts";

const idsOf = (numbers: readonly string[]): string[] =>
  [...new Set(numbers.map((number) => mediumOf(extentOf(number))))].filter(isWorldwide).sort();

/** Those of a Btrfs that this kernel has mounted. It opens no device. */
export function mountedPartsOf(fileSystem: string): string[] {
  const folder = `${sysFolderOf(fileSystem)}/devices`;
  return idsOf(namesIn(folder).map((name) => attribute(`${folder}/${name}/dev`)));
}

export interface Parts {
  readonly parts: readonly string[];
  /** That a copy may be taken for the log, with the remedy. */
  readonly ambiguity?: string;
  /** Those that only their signature has shown. */
  readonly devices?: readonly Disk[];
  /** The device of an ext4's journal, if no option names it. Linux would take the number that it had at `mkfs`. */
  readonly journalPath?: string;
}

/** `journal` is the UUID of an ext4's external one, and `options` are the member's. */
export async function partsOf(
  { number }: Disk,
  fileSystem: string,
  journal: string | undefined,
  options: string,
): Promise<Parts> {
  if (isBtrfs(fileSystem)) {
    const { found } = await devicesBeside(number, fileSystem);
    return { parts: idsOf([number, ...found.map((each) => each.number)]), devices: found };
  }
  const [logName, dataName] = ["logdev|journal_path", "rtdev"].map(
    (option) => new RegExp(`(?:^|,)(?:${option})=([^,]+)`).exec(options)?.[1],
  );
  const named = [logName, dataName].flatMap((name) => (name && knownDisk(name)?.number) || []);
  const log = journal ?? (logName && fileSystem.split(" ")[1]);
  if (!log || FIXED_NAME.test(logName ?? "")) return { parts: idsOf(named) };
  const { found, unread } = await devicesBeside(number, fileSystem, log);
  const [one, ...others] = [...found, ...unread];
  const other = one && others.find((each) => areApart(one.number, each.number));
  if (other === undefined)
    return logName || !one
      ? { parts: idsOf(named) }
      : { parts: idsOf([one.number]), devices: [one], journalPath: one.path };
  const option = journal === undefined ? "logdev" : "journal_path";
  return {
    parts: idsOf(named),
    ambiguity:
      `its log may be ${one!.path} or ${other.path}, and one may be a copy of the other; ` +
      `detach the copy, or name the log by an id of its own, as ${option}=/dev/disk/by-id/wwn-…`,
  };
}

export const partNamesIn = (options: string): string[] =>
  [...options.matchAll(/(?:^|,)(?:device|logdev|journal_path|rtdev)=([^,]+)/g)].map(([, name]) => name!);

/** The device that a start would take for the external journal of an ext4. */
export const journalOf = ({ journalPath }: Parts, options: string): string | undefined =>
  journalPath ?? knownDisk(/(?:^|,)journal_path=([^,]+)/.exec(options)?.[1] ?? "")?.path;

const namedPartsOf = ({ parameters }: Resource): Disk[] =>
  partNamesIn(parameters.options ?? "").flatMap((name) => knownDisk(name) ?? []);

/** The further devices: by the record, by the member's options, and those that their signature has `shown`. */
export const furtherExtentsOf = (
  resource: Resource,
  sought: readonly DiskIdentity[],
  shown: readonly Disk[] = [],
): Extent[] => [
  ...sought.flatMap(({ parts = [] }) => parts.map(extentOfMedium)),
  ...[...namedPartsOf(resource), ...shown].map(({ number }) => extentOf(number)),
];

/** A restore goes from one device to the next (X9). */
export async function writerOfParts(
  extents: readonly Extent[],
  operation: Operation,
): Promise<string | null> {
  if (extents.length === 0) return null;
  const writers = await writersOf(extents, operation);
  const users = writers.length > 0 ? writers : await lateWritesTo(extents.flatMap(devicesWithin), operation);
  return users.length === 0 ? null : `one of its devices is in use, by ${nameUsers(users)}`;
}
