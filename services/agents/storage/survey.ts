/** What this machine shows of a member's disk, whatever its agent says (X9, X10). */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { basename } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import {
  type DiskIdentity,
  diskNameOf,
  isAnother,
  isWorldwide,
  lacksMount,
  mountedNameOf,
  mountOf,
  renewedMounts,
} from "../../disknames.ts";
import type { ResourceSpec } from "../../port.ts";
import { groupOf } from "../files.ts";
import type { Operation } from "../resources/agent.ts";
import { missingAgent } from "../resources/kinds.ts";
import { type OperationDeps, operate } from "../resources/operations.ts";
import { ResourceRecords } from "../resources/records.ts";
import { Queues } from "../spawnqueue.ts";
import { activeVolume } from "./activevolumes.ts";
import { ruleOutMountsById } from "./bootmounts.ts";
import { isBtrfs } from "./btrfs.ts";
import { type Disk, findSource, isOf, knownDisk, mountPointOf } from "./disks.ts";
import { isContainer, usersOfBlocks, usersOfDisks } from "./diskusers.ts";
import { formerDisks, sequenceOf } from "./formerdisks.ts";
import { type Further, identityOf, inspect, isSurelyNoneOf } from "./identity.ts";
import { activeLayerOf } from "./layers.ts";
import { devicesWithin, extentOf, extentOfMedium, isInFile, isOtherPathTo, mediumOf } from "./media.ts";
import { listMounts } from "./mounts.ts";
import { furtherExtentsOf, mountedPartsOf, writerOfParts } from "./parts.ts";
import { devicesWith } from "./signatures.ts";
import { mayBeImage, type Named, possibleTwinsOf, useByTwin } from "./twins.ts";
import { deviceMounts, mountsOver, nameUsers, type User } from "./users.ts";

export interface SurveyRequest {
  /** The disks that the member may mean. This machine may have them mounted under any name. */
  readonly sought: readonly DiskIdentity[];
  /** The ledger knows the member's disk. */
  readonly isKnown: boolean;
  /** The group runs here, so every start has marked its mount. */
  readonly isDue?: boolean;
  /** Only mounts count, and only by the disk's id: this machine may export the disk, or have a snapshot mounted. */
  readonly isWitness?: true;
}

export interface Survey {
  /** What the member's name means here. */
  readonly found?: DiskIdentity;
  /** The group has mounted that here. */
  readonly isMounted?: true;
  /** It lacks a mount that a sought disk had before this look. */
  readonly isOldCopy?: true;
  /** This very device has had that mount, and something has set it back. */
  readonly isSetBack?: true;
  /** Those of the group's mounted Btrfs, which can change under its holder. */
  readonly parts?: readonly string[];
  /** What the group's mount has written to a known disk. */
  readonly mounts?: string;
  /** A volume or an array below it that is active, with the remedy (X5). */
  readonly activeLayer?: string;
  /** That a copy answers to the name too, or that a further device is missing, with the remedy (X10). */
  readonly ambiguity?: string;
  /** Why the name could not be read in time. */
  readonly hangs?: string;
  /** How the disk is in use without the group. */
  readonly use?: string;
  /** Why the search for such a use has failed. */
  readonly doubt?: string;
  /** The name surely means another disk, and the search has found the member's own disk free. */
  readonly isUnrelated?: true;
}

type Look = Survey & Pick<Further, "devices">;

/** A node that has lost its paths to a disk must not hold up a takeover by another. */
const READ_MS: Millis = 5000;

/** The last reading by a member's name that was no old copy. `attachment` changes when another disk takes the place. */
interface Reading {
  readonly attachment: string;
  readonly found: DiskIdentity;
}

interface Memory {
  /** By member. */
  readonly readings: Map<string, Reading>;
  /** By name, since its first member's start. Subvolumes share one record, and would correct each other for ever. */
  readonly mountsRead: Map<string, { readonly mounts: string; readonly isDue: boolean }>;
}

export function createSurveyor(deps: OperationDeps) {
  const turns = new Queues();
  const memory: Memory = { readings: new Map(), mountsRead: new Map() };
  return (spec: ResourceSpec, request: SurveyRequest): Promise<Survey> =>
    turns.inTurn(spec.name, () => survey(deps, spec, request, memory));
}

async function survey(
  deps: OperationDeps,
  spec: ResourceSpec,
  { sought, isKnown, isDue = false, isWitness }: SurveyRequest,
  { readings, mountsRead }: Memory,
): Promise<Survey> {
  const name = mountedNameOf(spec);
  const isStarted = () =>
    new ResourceRecords(deps.runtimeDirectory)
      .all()
      .some(
        ({ spec: other }) =>
          other.name === spec.name ||
          (groupOf(other.name) === groupOf(spec.name) && diskNameOf(other) === diskNameOf(spec)),
      );
  if (name === "") {
    const use = activeVolume(spec);
    return use === null || isStarted() ? {} : { use };
  }
  // Each step has a cgroup of its own, because a program that hangs in one blocks the next operation there.
  const step = <T>(kind: string, timeout: Millis, work: (operation: Operation) => Promise<T>) => {
    const own = `${kind}-${createHash("sha256").update(spec.name).digest("hex").slice(0, 16)}`;
    return operate(deps, { name: own, action: "probe", timeout, marks: {} }, work);
  };
  if (isWitness)
    return step("search", READ_MS, async (operation) => {
      await ruleOutMountsById({ ...spec, sought }, { ...operation, name: spec.name });
      return mountsById(sought, operation);
    }).catch((error): Survey => (sought.some(isAttached) ? { doubt: messageOf(error) } : {}));
  const wasStarted = isStarted();
  const look = () =>
    step("read", READ_MS, (operation) => read(spec, wasStarted, sought, readings, operation)).catch(
      (error): Look => ({ hangs: messageOf(error) }),
    );
  if (!wasStarted) mountsRead.delete(name);
  else if (isKnown) {
    // Not at each look, because an open device could make the stop of the member below it fail.
    const last = mountsRead.get(name);
    if (sought[0]?.mounts && (last === undefined || (isDue && !last.isDue))) {
      const { found, isMounted } = await look();
      if (isMounted && found?.mounts && !isAnother(found, sought[0]))
        mountsRead.set(name, { mounts: renewedMounts(found, sought[0]), isDue });
    }
    const parts = sought.flatMap(({ fileSystem }) => (isBtrfs(fileSystem) ? mountedPartsOf(fileSystem) : []));
    const mounts = mountsRead.get(name)?.mounts;
    return { ...(parts.length > 0 && { parts }), ...(mounts && { mounts }) };
  }
  const { devices, ...seen } = await look();
  if (wasStarted) return seen.found === undefined ? {} : seen;
  // The member's own probe covers the disk that its name means. Nodes that disagree start nothing.
  const elsewhere = sought.filter(
    (each) => seen.found === undefined || (isKnown && isAnother(each, seen.found)),
  );
  const lacksAgent = missingAgent(spec) !== null;
  const twins: [Named, Disk[]][] = [];
  for (const known of sought) {
    const found = await possibleTwinsOf(known);
    if (found.length > 0 || mayBeImage({ known, name })) twins.push([{ known, name }, found]);
  }
  const at = mountOf(spec)?.at ?? "";
  // The parts of another disk are none of its business.
  const further = furtherExtentsOf(spec, sought, elsewhere.length === 0 ? devices : []);
  if (elsewhere.length === 0 && twins.length === 0 && !lacksAgent && further.length === 0) return seen;
  const searched = await step("search", spec.monitor.timeout, async (operation): Promise<Survey> => {
    let use =
      (await useOfAny(elsewhere, at, operation)) ?? (lacksAgent ? await useOf(spec, operation) : null);
    for (const [disk, found] of twins) use ??= await useByTwin(disk, found, at, operation);
    use ??= await writerOfParts(further, operation);
    if (use !== null) return { use };
    return seen.found && elsewhere.length > 0 && (await meansStranger(spec, seen.found, elsewhere, operation))
      ? { isUnrelated: true }
      : {};
  }).catch((error): Survey => ({ doubt: messageOf(error) }));
  return isStarted() ? seen : { ...seen, ...searched };
}

/** The search misses a disk without an id that it cannot read, so no former disk of the name may be in use. */
async function meansStranger(
  spec: ResourceSpec,
  found: DiskIdentity,
  known: readonly DiskIdentity[],
  operation: Operation,
): Promise<boolean> {
  const source = mountedNameOf(spec);
  const meant = await findSource(source, operation.run);
  if (!isSurelyNoneOf(known, found, meant.disk?.number ?? "")) return false;
  return (await formerDisks({ source, known }, meant, mountOf(spec)?.at ?? "", operation)).length === 0;
}

async function read(
  spec: ResourceSpec,
  isStarted: boolean,
  sought: readonly DiskIdentity[],
  readings: Map<string, Reading>,
  { run }: Operation,
): Promise<Look> {
  const source = await findSource(mountedNameOf(spec), run);
  const { disk } = source;
  const at = isStarted ? await mountPointOf(mountOf(spec)?.at ?? "", run) : null;
  const isMounted = listMounts().some(
    (mount) => mount.at === at && (disk === null || isOf(disk, mount) || isOtherPathTo(disk, mount.source)),
  );
  const seen = await inspect(spec, source, sought, run, { isMounted });
  const { found, devices } = seen ?? {};
  // An earlier member may bring a further device up.
  const ambiguity = seen?.ambiguity ?? (spec.position === 0 ? seen?.lack : undefined);
  const activeLayer = disk === null || isStarted ? null : activeLayerOf(disk.number);
  const isOld = (seen: DiskIdentity): boolean => sought.some((each) => lacksMount(seen, each));
  const attachment = disk !== null && sequenceOf(disk) && `${disk.number} ${sequenceOf(disk)}`;
  const before = readings.get(spec.name);
  // A Btrfs that is set back may have lost the newer half of its mirror.
  if (attachment && found?.mounts && !isOld(found) && !isBtrfs(found.fileSystem))
    readings.set(spec.name, { attachment, found });
  const isSetBack =
    before?.attachment === attachment &&
    sought.every((each) => !isAnother(before.found, each)) &&
    !isOld(before.found);
  return {
    ...(found && { found, ...(isMounted && { isMounted }) }),
    ...(found && isOld(found) && { isOldCopy: true, ...(isSetBack && { isSetBack }) }),
    ...(activeLayer && { activeLayer }),
    ...(devices && { devices }),
    ...(ambiguity && !isStarted && { ambiguity }),
  };
}

async function useOfAny(
  disks: readonly DiskIdentity[],
  at: string,
  operation: Operation,
): Promise<string | null> {
  for (const disk of disks) {
    const byMedium = disk.medium ? await usersOfBlocks(extentOfMedium(disk.medium), { at }, operation) : [];
    const users = byMedium.length > 0 ? byMedium : await mountsOf(disk, operation);
    if (users.length === 0) users.push(...(await usersByFileSystem(disk, at, operation)));
    if (users.length > 0) return `its disk is in use under another name, by ${nameUsers(users)}`;
  }
  return null;
}

/** One node may see a disk without its id. Reads no device that the ids tell apart, because any may hang. */
async function mountsOf(sought: DiskIdentity, operation: Operation): Promise<User[]> {
  for (const user of sought.fileSystem === "" ? [] : await deviceMounts(operation)) {
    const disk = knownDisk(user.mount.source);
    if (disk === null || [sought.medium, mediumOf(extentOf(disk.number))].every(isWorldwide)) continue;
    const found = await identityOf({ disk, image: null }, operation.run, { isMounted: true });
    if (found !== null && !isAnother(found, sought)) return [user];
  }
  return [];
}

/** No table shows a lazy unmount or a writer. Containers on one kernel see each other's loop devices. */
async function usersByFileSystem(sought: DiskIdentity, at: string, operation: Operation): Promise<User[]> {
  const mayBeIt = (number: string): boolean =>
    [sought.medium, mediumOf(extentOf(number))].includes("") &&
    !(isInFile(extentOf(number)) && isContainer());
  for (const own of sought.fileSystem === "" ? [] : await devicesWith(sought.fileSystem, mayBeIt)) {
    const users = await usersOfBlocks(extentOf(own.number), { at, own }, operation);
    if (users.length > 0) return users;
  }
  return [];
}

async function useOf(spec: ResourceSpec, operation: Operation): Promise<string | null> {
  const name = mountedNameOf(spec);
  const place = { ...(await findSource(name, operation.run)), at: mountOf(spec)?.at ?? "", former: [] };
  const users = await usersOfDisks(place, operation);
  return users.length === 0 ? null : `${name} is in use by ${nameUsers(users)}`;
}

/** A witness in a container may be unable to search. That matters only if its kernel has the disk. */
const isAttached = ({ medium, fileSystem }: DiskIdentity): boolean =>
  medium
    ? devicesWithin(extentOfMedium(medium).slice(0, 1)).length > 0
    : existsSync(`/sys/fs/${fileSystem.replace(" ", "/")}`);

/** An export claims the device too, but only a mounted file system has a folder in /sys/fs. */
function isLiveInKernel({ medium, fileSystem }: DiskIdentity): boolean {
  const [type, uuid] = fileSystem.replace(/^ext[23] /, "ext4 ").split(" ");
  const devices = medium ? devicesWithin(extentOfMedium(medium)).map(({ path }) => basename(path)) : [];
  return (type === "btrfs" ? [uuid] : devices).some((name) => existsSync(`/sys/fs/${type}/${name}`));
}

async function mountsById(disks: readonly DiskIdentity[], operation: Operation): Promise<Survey> {
  for (const disk of disks.filter(({ medium, fileSystem }) => medium || fileSystem.startsWith("btrfs "))) {
    const users = await (disk.medium
      ? mountsOver(extentOfMedium(disk.medium), operation)
      : mountsOf(disk, operation));
    if (users.length > 0) return { use: `its disk is in use by ${nameUsers(users)}` };
    if (!isContainer() && isLiveInKernel(disk)) return { use: "its disk is in use after a lazy unmount" };
  }
  return {};
}
