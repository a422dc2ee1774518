/** Finds the new disks of a document that nothing could tell from a copy on another node (X10). */
import { fieldName, type Problem, type Source } from "../../configuration/yaml.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { findSource } from "../../services/agents/storage/disks.ts";
import { identityOf } from "../../services/agents/storage/identity.ts";
import { attribute, extentOf } from "../../services/agents/storage/media.ts";
import { disksIn, run } from "./twonames.ts";

/** A machine's clone gets a copy of these. It reaches DRBD, AoE or Ceph over the network, as the original does. */
const OF_THE_MACHINE = /^DEVNAME=(sd|vd|xvd|nvme|loop)/m;

/** The type of the file system, if this machine has it on a disk without an id, and it notes no mounts. */
async function copyableType(name: string): Promise<string | null> {
  const source = await findSource(name, run);
  if (source.disk === null) return null;
  const [medium = ""] = extentOf(source.disk.number);
  const number = /^device (.*)/.exec(medium)?.[1] ?? source.disk.number;
  if (medium.startsWith("wwid ") || !OF_THE_MACHINE.test(attribute(`/sys/dev/block/${number}/uevent`)))
    return null;
  const found = await identityOf(source, run, { isMounted: true });
  return found?.fileSystem && !found.mounts ? found.fileSystem.split(" ")[0]! : null;
}

export async function copyableDisks(
  document: ClusterDocument,
  source: Source,
  current: ClusterDocument | null,
): Promise<Problem[]> {
  const asked = new Set(disksIn(current).map(({ disk }) => disk));
  const problems: Problem[] = [];
  for (const { disk, isMounted, path } of disksIn(document)) {
    if (!isMounted || asked.has(disk)) continue;
    asked.add(disk);
    const type = await copyableType(disk).catch(() => undefined);
    if (type === undefined) break;
    if (type === null) continue;
    const text =
      `${disk} has no WWID, and with ${type} a node cannot tell it from a copy, as a cloned machine has one. ` +
      "Give the virtual disk a WWID, or make sure that all nodes have this very disk, and use --force";
    problems.push({ line: source.lineOf(path), field: fieldName(path), text });
  }
  return problems;
}
