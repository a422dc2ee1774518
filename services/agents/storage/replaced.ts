/** Finds a mount that shows other data than the next holder's would, so that its writes would be lost (X6). */
import { join } from "node:path";
import { isBind, mountedNameOf } from "../../disknames.ts";
import type { Resource } from "../../port.ts";
import type { Operation } from "../resources/agent.ts";
import { backingFileOf, knownDisk, loopsOn, realPathBy } from "./disks.ts";
import { isWithin, type Mount, mountsToward } from "./mounts.ts";
import { isRenamed, type Place, showsFolder } from "./ownmount.ts";

/** The `subject` is the source of the bind mount. */
export async function whyStaleBind(
  resource: Resource,
  mount: Mount,
  isForReading: boolean,
  operation: Operation,
): Promise<string | null> {
  const [{ subject }, { at }, { run }] = [resource, mount, operation];
  const home = operation.recurs ? mountsToward(await realPathBy(run, subject)).at(-1) : undefined;
  const wasRenamed = isRenamed(mount, operation);
  // The mount may hide its own source.
  const canCompare = home?.number === mount.number && !isWithin(home.at, at);
  const isOther = wasRenamed
    ? !(await showsFolder(resource, operation))(mount)
    : canCompare && (await run(["test", subject, "-ef", at])).status === 1;
  if (isOther) {
    const text = `${subject} has been renamed or replaced, and ${at} still shows the former one`;
    // A folder that was deleted is empty.
    if (!isForReading || (wasRenamed && (await run(["test", "-f", at])).status !== 0)) return text;
    operation.warn(`${text} until the group starts again`);
  }
  return home !== undefined && home.number !== mount.number && home.type !== "autofs"
    ? `${subject} now lies on ${home.source}, which ${at} does not show; mount ${home.at} first`
    : null;
}

const OTHER = 100;
/** The namespace's copy of the member's mount keeps the file system open, so this never mounts a disk anew. */
const NEXT_ROOT = `
grep -q "^[0-9]* [0-9]* $0 " /proc/self/mountinfo && mount -n -t "$1" -o "$2" "$3" "$4" || exit 2
[ "$4/$6" -ef "$5" ] || exit ${OTHER}`;
const CHOOSES_ROOT = /^(subvol|subvolid|X-mount\.subdir)=/;

/** Whether the subvolume or folder that the options name is another by now. Only a mount can follow a link there. */
async function hasOtherRoot(resource: Resource, mount: Mount, operation: Operation): Promise<boolean> {
  // The mount of a share does not say which of its folders it shows.
  const { options = "" } = mountedNameOf(resource) === "" ? {} : resource.parameters;
  const choices = options
    .replaceAll('"', "")
    .split(",")
    .filter((each) => CHOOSES_ROOT.test(each));
  const [subvolume = "", folder = ""] = ["subvol=", "X-mount.subdir="].map((name) =>
    choices.findLast((each) => each.startsWith(name))?.slice(name.length),
  );
  if (subvolume + folder === "") return false;
  const isOfDefault = mount.type === "btrfs" && subvolume === "";
  if (!isOfDefault && mount.root === join("/", subvolume, folder, ".")) return false;
  if (isRenamed(mount, operation)) return true;
  const { number, type, source, at } = mount;
  const again = [
    mount.options.includes("ro") ? "ro" : "rw",
    ...choices.filter((each) => each.startsWith("subvol")),
  ].join();
  const words = [number, type, again, source, operation.runtimeDirectory, at, folder];
  const { status, summary } = await operation.run(["unshare", "--mount", "sh", "-c", NEXT_ROOT, ...words]);
  if (status !== 0 && status !== OTHER)
    operation.warn(`its next start may fail, because a trial mount ${summary}`);
  return status === OTHER;
}

/** About a subvolume, a folder of a disk or an overlay, or an image. */
export async function whyReplaced(
  resource: Resource,
  { image, isDisk }: Place,
  mount: Mount,
  operation: Operation,
): Promise<string | null> {
  const stale = `has been renamed or replaced, and ${mount.at} still shows the former one`;
  if (await hasOtherRoot(resource, mount, operation))
    return `its folder or subvolume ${stale}, ${mount.root}`;
  if (await hasOtherDefault(resource, mount, operation)) return `its subvolume ${stale}, ${mount.root}`;
  const upper = /(?:^|,)upperdir=(\/[^,\\]+)(,|$)/.exec(resource.parameters.options ?? "")?.[1];
  if (upper !== undefined && !isWithin(upper, mount.at)) {
    // An overlay has inode numbers of its own, but shows when its upper folder was made.
    const { output } = await operation.run(["stat", "-Lc", "%w", upper, mount.at]);
    if (new Set(output.trim().split("\n")).size > 1) return `${upper} ${stale}`;
  }
  const loop =
    !isDisk && !isBind(resource) && /^\/dev\/loop\d+$/.test(mount.source) && knownDisk(mount.source);
  if (!loop || mount.options.includes("ro")) return null;
  if (backingFileOf(loop) === image) return null;
  const isSame = image !== null && (await loopsOn(image, operation.run)).includes(loop.number);
  return isSame ? null : `its image ${stale}`;
}

/** Whether the member mounts the default subvolume, and that has changed, as after the restore of a snapshot. */
async function hasOtherDefault(resource: Resource, mount: Mount, operation: Operation): Promise<boolean> {
  if (mount.type !== "btrfs" || isBind(resource)) return false;
  if (/\b(subvol(id)?|subdir)=/.test(resource.parameters.options ?? "")) return false;
  // Without that program, nobody changes the default.
  const { output } = await operation.run([
    "sh",
    "-c",
    'btrfs subvolume get-default "$0" 2>/dev/null',
    mount.at,
  ]);
  const [, id] = /^ID (\d+) /.exec(output) ?? [];
  return id !== undefined && !mount.options.includes(`subvolid=${id}`);
}
