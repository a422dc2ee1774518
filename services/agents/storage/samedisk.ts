/** Finds two names of one disk or file system, as far as this machine sees both (X8). */
import type { RunProgram } from "../resources/agent.ts";
import { DIRECT_READ } from "./directread.ts";
import { findSource } from "./disks.ts";
import { textOf } from "./kernelfiles.ts";
import { areApart, describeSharedId, type Extent, extentOf, extentOfFile, fileOf, overlap } from "./media.ts";

interface Identity {
  readonly path: string;
  /** Empty for an image. */
  readonly number: string;
  readonly extent: Extent;
}

async function identityOf(name: string, run: RunProgram): Promise<Identity | null> {
  const { disk, image } = await findSource(name, run);
  if (disk !== null) return { ...disk, extent: extentOf(disk.number) };
  return image === null ? null : { path: image, number: "", extent: extentOfFile(image) };
}

/** Such as "btrfs 6f1c…", or null. */
async function fileSystemOn({ path }: Identity, run: RunProgram): Promise<string | null> {
  const { output } = await run(["blkid", "--probe", "--output", "export", path]);
  const [type, uuid, usage] = ["TYPE", "UUID", "USAGE"].map(
    (key) => new RegExp(`^${key}=(.*)`, "m").exec(output)?.[1],
  );
  return uuid && usage === "filesystem" ? `${type} ${uuid}` : null;
}

/** What udev has seen spares the reading of a disk, which may hang. */
function mayShareUuid(a: Identity, b: Identity): boolean {
  const [first, second] = [a, b].map(({ number }) => textOf(`/run/udev/data/b${number}`));
  const uuidIn = (facts: string) => /^E:ID_FS_UUID=(.*)/m.exec(facts)?.[1];
  return !first || !second || uuidIn(first) === uuidIn(second);
}

/** The holder may write between two reads. */
const READ_ALIKE = `sum() { ${DIRECT_READ} "$1" 2048 | cksum; }
before=$(sum "$0") other=$(sum "$1"); [ "$other" = "$before" ] || [ "$other" = "$(sum "$0")" ]`;

async function areOne(a: Identity, b: Identity, run: RunProgram): Promise<boolean> {
  if (overlap(a.extent, b.extent)) return true;
  const [first, second] = [a, b].map(({ extent }) => fileOf(extent));
  // A hard link or a bind mount gives a file a second path.
  if (first && second && overlap(a.extent.slice(1), b.extent.slice(1)))
    if ((await run(["sh", "-c", '[ "$0" -ef "$1" ]', first, second])).status === 0) return true;
  const isApart = areApart(a.extent, b.extent);
  if (isApart && !mayShareUuid(a, b)) return false;
  const found = await fileSystemOn(a, run);
  // Btrfs joins all devices that have its UUID.
  const countsUuid = !isApart || found?.startsWith("btrfs ");
  // Two gateways may give one disk two ids. A clone differs from its original once either was mounted.
  const mayBeTwin = [a, b].every(({ extent }) => extent[0]?.startsWith("wwid "));
  if (found === null || !(countsUuid || mayBeTwin) || found !== (await fileSystemOn(b, run))) return false;
  return countsUuid || (await run(["sh", "-c", READ_ALIKE, a.path, b.path])).status === 0;
}

/** A volume group or a pool contains what is named below it. */
const areNested = (a: string, b: string): boolean =>
  !a.startsWith("/") && (`${a}/`.startsWith(`${b}/`) || `${b}/`.startsWith(`${a}/`));

/** A group keeps the disks of its earlier revisions until its lease ends. */
export const describeTaken = (name: string, disk: string, group: string): string =>
  `${name} is the same disk or file system as ${disk} of the group ${group}; if ${group} no longer names it, ` +
  `stop and start ${group}. Otherwise keep it in one group, name it by UUID=, or give a clone a UUID of its own`;

/** Says which of the others' disks `name` is, with the remedy; or null. */
export async function takenBy(
  name: string,
  others: readonly { readonly group: string; readonly disk: string }[],
  run: RunProgram,
  describe = describeTaken,
): Promise<string | null> {
  if (name === "" || others.length === 0) return null;
  const own = await identityOf(name, run);
  for (const { group, disk } of others) {
    const other = own && (await identityOf(disk, run));
    if (!areNested(name, disk) && !(own && other && (await areOne(own, other, run)))) continue;
    const shared = own && other && describeSharedId(own.number, other.number);
    return describe(name, disk, group) + (shared ? `. It ${shared}` : "");
  }
  return null;
}
