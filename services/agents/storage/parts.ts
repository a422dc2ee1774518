/** The further devices of a file system. Its name fixes none of them, so a snapshot could stand in for one (X10). */
import { type DiskIdentity, FIXED_NAME, isWorldwide } from "../../disknames.ts";
import type { Resource } from "../../port.ts";
import type { Operation } from "../resources/agent.ts";
import { type Disk, knownDisk } from "./disks.ts";
import { namesIn } from "./kernelfiles.ts";
import { attribute, devicesWithin, extentOf, extentOfMedium, mediumOf, overlap } from "./media.ts";
import { areApart, devicesBeside, devicesWith } from "./signatures.ts";
import { nameUsers, type User } from "./users.ts";
import { allWriters, lateWritesTo } from "./writers.ts";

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

const namedPartsOf = ({ parameters }: Resource): Disk[] =>
  [...(parameters.options ?? "").matchAll(/(?:^|,)(?:device|logdev|journal_path|rtdev)=([^,]+)/g)].flatMap(
    ([, name]) => knownDisk(name!) ?? [],
  );

export const mayHaveParts = (resource: Resource, { fileSystem, parts }: DiskIdentity): boolean =>
  parts !== undefined || isBtrfs(fileSystem) || namedPartsOf(resource).length > 0;

/** A restore goes from one device to the next (X9). Without ids, those of a Btrfs are known by their signature. */
export async function writerOfParts(
  resource: Resource,
  known: DiskIdentity,
  operation: Operation,
): Promise<string | null> {
  if (!mayHaveParts(resource, known)) return null;
  const named = namedPartsOf(resource);
  const recorded = (known.parts ?? []).map(extentOfMedium);
  const extents = [...recorded, ...named.map(({ number }) => extentOf(number))];
  const isPart = async (device: string): Promise<boolean> =>
    extents.some((extent) => overlap(extent, extentOf(device))) ||
    (isBtrfs(known.fileSystem) &&
      mediumOf(extentOf(device)) === "" &&
      (await devicesWith(known.fileSystem, (number) => number === device)).length > 0);
  const users: User[] = [];
  for (const each of await allWriters([], operation))
    if (each.device !== null && (await isPart(each.device))) users.push(each);
  if (users.length === 0)
    users.push(...(await lateWritesTo([...named, ...recorded.flatMap(devicesWithin)], operation)));
  return users.length === 0 ? null : `one of its devices is in use, by ${nameUsers(users)}`;
}
