/** Mounts, watches and unmounts one file system. */

import { setTimeout as wait } from "node:timers/promises";
import { messageOf } from "../../../errors.ts";
import { isBind, mountedNameOf } from "../../disknames.ts";
import type { Resource } from "../../port.ts";
import { PHRASES, ResourceError } from "../../resources.ts";
import {
  type Health,
  type Operation,
  type ResourceAgent,
  type StartOperation,
  succeed,
} from "../resources/agent.ts";
import { isShuttingDown } from "../systemctl.ts";
import { ruleOutOtherMounts } from "./bootmounts.ts";
import { describeLostWrites } from "./btrfs.ts";
import { DIRECT_READ } from "./directread.ts";
import { btrfsOf, findSource, isNameOfContent, isOf, knownDisk, mountPointOf, namesDisk } from "./disks.ts";
import {
  formerDisks,
  hasMeantDisk,
  nameOf,
  noteAsMounted,
  noteLoop,
  usersOfOwnDisks,
} from "./formerdisks.ts";
import { requireClearedDisk } from "./identity.ts";
import { awaitMountsAbove, whyMountIsMissed } from "./latemounts.ts";
import { isOtherPathTo } from "./media.ts";
import { whyUnmountable } from "./mountfailure.ts";
import { isWithin, listMounts, type Mount, mountsToward, withMountsOn } from "./mounts.ts";
import { otherGroupsOn, spareOriginals } from "./othermounts.ts";
import { forgetMount, notedMount, noteMount, ownMount, type Place, showsWhatIsAsked } from "./ownmount.ts";
import { withPin } from "./pin.ts";
import { learnLayout, requireRecoverable, requireUnusedByGroup, stampMount, thaw } from "./preparations.ts";
import { whyReplaced, whyStaleBind } from "./replaced.ts";
import { withShutdownOrder } from "./shutdownorder.ts";
import { requireNoTwin } from "./twins.ts";
import { nameUsers, type User, usersOf } from "./users.ts";

/** Blocks that this machine read while another had the disk are stale. mount adds a hint after its reason. */
const MOUNT = `
disk=$1 at=$2 bound=$3
shift 3
[ -e "$at" ] || [ ! -f "$bound" ] || install -D -m 644 /dev/null "$at" || exit
[ -e "$at" ] || mkdir -p "$at" || exit
[ -z "$disk" ] || blockdev --flushbufs "$disk" || exit
said=$(mount "$@" "$at" 2>&1) || { set -f; echo $said; exit 1; }`;

/**
 * After an error, ext4 may refuse writes while the table still says rw. A file without a name finds that out, and
 * leaves no trace. A full disk is no failure, because it is as full on every node.
 */
const WRITABLE = `
use Fcntl qw(O_DIRECTORY O_WRONLY);
my ($O_TMPFILE, $EIO, $EROFS) = (020000000 | O_DIRECTORY, 5, 30);
die "$!$/" if !sysopen(my $file, $ARGV[0], $O_TMPFILE | O_WRONLY) && ($! == $EIO || $! == $EROFS)`;

/** The cache would hide a lost disk. XFS fails every stat after it has shut down, and statfs asks an NFS server. */
const EXAMINE = `
set -e
disk=$1 at=$2 file=$3 mode=$4
[ -z "$disk" ] || ${DIRECT_READ} "$disk" 4096 >/dev/null
[ ! -f "$at" ] || exit 0
[ -d "$at/." ] || stat "$at/."
[ -n "$disk" ] || stat -f "$at"
[ "$mode" = ro ] || perl -e '${WRITABLE}' "$at"
[ -n "$file" ] || exit 0
said=$(LC_ALL=C dd if=/dev/zero of="$at/$file" bs=512 count=1 oflag=nofollow conv=fsync,notrunc status=none 2>&1) ||
  case $said in *"No space left on device" | *"uota exceeded") ;; *) echo "$said"; exit 1 ;; esac`;

/** From this `monitor.depth` on, the monitor also writes. */
const WRITING_DEPTH = 20;
/** With these, mount makes a loop device, which no name of the member leads to. */
export const BY_LOOP = /(^|,)(loop|offset|sizelimit)(=|,|$)/;
const READ_ONLY = ["ro", "emergency_ro", "shutdown"];
/** Shares of the stop's time. It ends early enough to name the users. */
const KILL_AFTER = 0.25;
const GIVE_UP_AFTER = 0.75;

/** Adds what each member that mounts needs. */
export const asMount = (at: string, agent: ResourceAgent): ResourceAgent =>
  withShutdownOrder(at, withPin(at, agent));

export function filesystemAgent(resource: Resource): ResourceAgent {
  return asMount(resource.parameters.at ?? "", {
    start: (operation) => start(resource, operation),
    monitor: async (operation) => examine(resource, await placeOf(resource, operation), operation),
    stop: (operation) => stop(resource, operation),
    async objection(operation) {
      const place = await placeOf(resource, operation);
      const other = listMounts().find(({ at }) => at === place.at);
      const isForeign = other !== undefined && !(await ownMount(resource, place, operation, false));
      const setting = await ruleOutOtherMounts(resource, place, operation);
      const missed = () => whyMountIsMissed(resource.subject, resource.parameters.at ?? "", operation);
      return setting ?? (isForeign ? inTheWay(other) : await missed());
    },
  });
}

export const inTheWay = ({ source, at }: Mount): string => `${source} is mounted at ${at}; unmount it`;

async function placeOf(resource: Resource, operation: Operation): Promise<Place> {
  const { subject, parameters } = resource;
  const { at: written = "" } = parameters;
  const { run } = operation;
  const isFolder = isBind(resource) && !namesDisk(subject);
  const { disk, image } = isFolder ? { disk: null, image: null } : await findSource(subject, run);
  const at = await mountPointOf(written, run);
  const former = await formerDisks(nameOf(subject, resource), { disk, image }, at, operation);
  const isDisk = disk !== null || namesDisk(subject) || (image === null && hasMeantDisk(subject, operation));
  return { at, isDisk, disk, image, former };
}

/** No node reserves or probes a source that reads as a share or a bare name, and mount takes more spellings (X11). */
async function requireNoDisk(source: string, { run }: Operation): Promise<void> {
  const [, helper, rest = ""] = /^(?:(?:[^#]*\/)?([^#/]+)#)?\/*(.*)/s.exec(source)!;
  const plain = /^[A-Z]+=/.test(rest) ? rest : `/${rest}`;
  const { disk, image } = await findSource(plain, run);
  if ((disk ?? image) === null) return;
  const type = helper === undefined ? "" : `, type: fuse.${helper}`;
  throw new Error(`${source} does not read as a disk, and is one here; write filesystem: ${plain}${type}`);
}

async function start(resource: Resource, operation: StartOperation): Promise<void> {
  const { subject, parameters } = resource;
  forgetMount(operation);
  await awaitMountsAbove(subject, parameters.at ?? "", operation);
  const place = await placeOf(resource, operation);
  const { at, disk } = place;
  const isUnknown = !isBind(resource) && (mountedNameOf(resource) === "" || (disk ?? place.image) === null);
  const setting = await ruleOutOtherMounts(resource, place, operation);
  if (setting !== null) throw new Error(setting);
  const { state, why } = await examine(resource, place, operation);
  const { devices, journalPath } =
    state === "failed" ? {} : await requireClearedDisk(resource, place, operation);
  if (state !== "failed" && disk !== null) noteAsMounted(subject, disk, operation);
  if (state === "running") operation.warn(`${at} was mounted already, and now belongs to the group`);
  // The last probe may be older than that use, so the Release must keep the other nodes away (X3).
  else if (state !== "stopped")
    throw new ResourceError(`it ${PHRASES["found-active"]}: ${why}`, "found-active");
  else {
    if (disk === null && place.isDisk)
      throw new Error(`this machine has no block device ${subject}; check the path to the disk`);
    if (isUnknown) await requireNoDisk(subject, operation);
    if (disk !== null && BY_LOOP.test(parameters.options ?? ""))
      throw new Error(
        `${subject} is a block device; name its partition instead of the options loop, offset or sizelimit`,
      );
    const other = listMounts().find((mount) => isWithin(mount.at, at));
    if (other !== undefined) throw new Error(inTheWay(other));
    await requireNoTwin(resource, place, operation, devices);
    await requireUnusedByGroup(resource, at, operation);
    await learnLayout(resource, place, operation);
    if (!isBind(resource)) await requireRecoverable(resource, place, operation);
    const { type } = parameters;
    const lacksJournal = journalPath !== undefined && !/(^|,)journal_dev=/.test(parameters.options ?? "");
    const options = [parameters.options, lacksJournal && `journal_path=${journalPath}`]
      .filter(Boolean)
      .join();
    const args = [...(type ? ["-t", type] : []), ...(options ? ["-o", options] : []), disk?.path ?? subject];
    const bound = isBind(resource) ? subject : "";
    await succeed(
      "mount",
      operation.launch(["sh", "-c", MOUNT, "mount", disk?.path ?? "", at, bound, ...args]),
    ).catch(async (error: unknown) => {
      const why = await whyUnmountable(resource, place, messageOf(error), operation).catch(() => null);
      throw why === null ? error : new Error(why, { cause: error });
    });
  }
  const mount = await ownMount(resource, place, operation, state === "stopped");
  if (mount !== undefined) noteMount(mount, operation);
  // A helper may find its disk in any other way, as by an option.
  if (mount !== undefined && isUnknown && state === "stopped") await requireNoDisk(mount.source, operation);
  if (mount !== undefined && place.image !== null) noteLoop(subject, mount, operation);
  // Another group may have mounted this place by another name at the same moment.
  const below = listMounts().find((each) => each.id === mount?.parent && each.at === at);
  if (below !== undefined && state === "stopped") throw new Error(inTheWay(below));
  // mount falls back to read-only on a write-protected disk.
  if (mount === undefined || isWronglyReadOnly(resource, mount))
    throw new Error(`${subject} could not be mounted for writing; see dmesg`);
  if (state === "stopped" && !isBind(resource)) await stampMount(mount, operation);
}

export const isForReading = ({ parameters: { options = "" } }: Resource): boolean =>
  options
    .split(",")
    .findLast((option) => /^r[ow](=|$)/.test(option))
    ?.startsWith("ro") === true;

export const isWronglyReadOnly = (resource: Resource, { options }: Mount): boolean =>
  !isForReading(resource) && READ_ONLY.some((flag) => options.includes(flag));

const warned = new Set<string>();

async function examine(resource: Resource, place: Place, operation: Operation): Promise<Health> {
  const { subject, monitor } = resource;
  const { at, isDisk } = place;
  const failed = (why: string): Health => ({ state: "failed", why });
  const mount = await ownMount(resource, place, operation, operation.recurs === true);
  if (mount === undefined) {
    if (place.disk === null && namesDisk(subject) && !hasMeantDisk(subject, operation))
      return {
        state: "stopped",
        why: `this machine has no block device ${subject}; restore it`,
        isBlind: true,
      };
    const users = await usersOfOwnDisks(nameOf(subject, resource), place, operation);
    if (users.length === 0) return { state: "stopped", why: `${subject} is not mounted at ${at}` };
    const what = place.former.length === 0 ? subject : `the disk that was ${subject}`;
    return failed(`${what} is in use by ${nameUsers(users)}; free it`);
  }
  // A snapshot that is attached takes such a name over, and the mount is as good as before.
  const isAsGood =
    (operation.recurs && isNameOfContent(subject)) || (place.disk && isOtherPathTo(place.disk, mount.source));
  const mounted = isAsGood ? knownDisk(mount.source) : null;
  const disk = place.disk && (mounted ?? place.disk);
  if (isDisk && (disk === null || !isOf(disk, mount)))
    return failed(
      disk === null || knownDisk(mount.source) === null
        ? `the path to ${subject} is gone`
        : `${subject} now names ${disk.path}, but ${mount.source} is mounted at ${at}`,
    );
  const table = listMounts();
  if (!table.some(({ id }) => id === mount.id)) return failed(`${subject} is not mounted at ${at}`);
  const found = mountsToward(at, table).at(-1);
  if (found?.id !== mount.id)
    return failed(
      `${subject} is mounted at ${mount.at}, but ${at} leads to ${found?.source} at ${found?.at}`,
    );
  const stale = isBind(resource)
    ? await whyStaleBind(resource, mount, isForReading(resource), operation)
    : null;
  if (stale !== null) return failed(stale);
  const replaced = operation.recurs ? await whyReplaced(resource, place, mount, operation) : null;
  if (replaced !== null) return failed(replaced);
  if (operation.recurs) noteMount(mount, operation);
  else if (isDisk && notedMount(operation) === undefined && !showsWhatIsAsked(resource, mount))
    return failed(`the folder ${mount.root} of ${subject} is mounted at ${at}; unmount it`);
  if (isWronglyReadOnly(resource, mount)) return failed(`${at} has become read-only; see dmesg`);
  const pool = btrfsOf(mount);
  const loss = pool ? describeLostWrites(`btrfs ${pool.uuid}`, subject) : null;
  if (loss !== null && !warned.has(`${mount.id} ${loss}`)) operation.warn(loss);
  if (loss !== null) warned.add(`${mount.id} ${loss}`);
  const file = monitor.depth >= WRITING_DEPTH && !isForReading(resource) ? ".leasehold-monitor" : "";
  const { status, summary } = await operation.run([
    "sh",
    "-c",
    EXAMINE,
    "examine",
    disk?.path ?? "",
    at,
    file,
    isForReading(resource) ? "ro" : "rw",
  ]);
  return status === 0
    ? { state: "running", why: `${subject} is mounted at ${at}` }
    : failed(`the test of ${at} ${summary}`);
}

async function stop(resource: Resource, operation: Operation): Promise<void> {
  const began = performance.now();
  let said = "";
  for (let pause = 20; ; pause = Math.min(2 * pause, operation.timeout / 20)) {
    // A wrong link may be corrected meanwhile.
    const place = await placeOf(resource, operation);
    const users = await unmount(resource, place, operation);
    if (users.length === 0) return forgetMount(operation);
    const spent = (performance.now() - began) / operation.timeout;
    const text = describeBusy(place.at, users);
    if (spent > GIVE_UP_AFTER) throw new Error(text);
    if (text !== said) operation.warn(text);
    said = text;
    // systemd would end them too, but only after the daemon has stopped.
    const endsAll = await isShuttingDown();
    const pids = users
      .flatMap(({ pid, ownPid }) => (endsAll ? pid : ownPid) ?? [])
      .filter((pid) => pid !== 1 && pid !== process.pid);
    if (pids.length > 0)
      await operation.run(["sh", "-c", `kill -${spent > KILL_AFTER ? "KILL" : "TERM"} ${pids.join(" ")}`]);
    await wait(pause);
  }
}

function describeBusy(at: string, users: readonly User[]): string {
  const own = nameUsers(users.filter(({ ownPid }) => ownPid !== undefined));
  const others = nameUsers(users.filter(({ ownPid }) => ownPid === undefined));
  const parts = [
    own && `ending ${own} of the group`,
    others && `in use outside the group by ${others}`,
    others && "end that use or unmount it, and the stop goes on",
  ];
  return `${at} is busy: ${parts.filter(Boolean).join("; ")}`;
}

/** Returns what is in the way. Never unmounts lazily: open files could still be written (X6). */
async function unmount(resource: Resource, place: Place, operation: Operation): Promise<User[]> {
  const own = await ownMount(resource, place, operation, true);
  if (own !== undefined) {
    // Once it is gone, a later try must not take another mount for the member's.
    noteMount(own, operation);
    const table = listMounts();
    const passed = mountsToward(own.at, table);
    if (!passed.some(({ id }) => id === own.id))
      return [{ text: `the mount at ${passed.at(-1)?.at}, which hides it` }];
    const ofOthers = otherGroupsOn(own, table, operation);
    if (ofOthers.length > 0) return ofOthers;
    await spareOriginals(own, table, operation);
    if ((place.isDisk || place.image !== null) && passed.at(-1)?.id === own.id) await thaw(own.at, operation);
    const innermostFirst = withMountsOn(own, table)
      .map((mount) => mount.at)
      .sort((a, b) => b.length - a.length);
    const { summary } = await operation.run([
      "umount",
      "--no-canonicalize",
      "--internal-only",
      ...innermostFirst,
    ]);
    if (listMounts().some(({ id, at }) => id === own.id && at === own.at)) {
      const users = await usersOf(own.at, "", operation);
      return users.length > 0 ? users : [{ text: `the kernel (umount ${summary})` }];
    }
  }
  const name = nameOf(resource.subject, resource);
  const former = await formerDisks(name, place, place.at, operation);
  return usersOfOwnDisks(name, { ...place, former }, operation);
}
