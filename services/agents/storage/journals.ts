/** External journals and logs. Linux replays any device that has the UUID of an ext4's, however old (X10). */
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { messageOf } from "../../../errors.ts";
import type { DiskIdentity } from "../../disknames.ts";
import type { RunProgram } from "../resources/agent.ts";
import { DIRECT_READ, SECTOR_MAX } from "./directread.ts";
import { knownDisk } from "./disks.ts";
import { JOURNAL_NOTE } from "./keeperscript.ts";
import { namesIn, realPathOf, textOf } from "./kernelfiles.ts";
import type { Mount } from "./mounts.ts";

/** Prints the start of its UUID and the number of its oldest transaction. Its own superblock follows that of ext4. */
const SEQUENCE = `${DIRECT_READ} "$0" 69632 | perl -e 'read(STDIN, my $start, 69632);
my ($log, $id) = unpack(q(@1048 V @1128 N), $start);
my ($magic, $sequence) = unpack(q(N @24 N), substr($start, $log ? 1024 << $log : 2048));
print("$id $sequence") if $magic == 0xc03b3998'`;

/** Adds the numbers of the journal at `path` to those of the last mount. Null if it does not show them. */
export async function withJournal(found: DiskIdentity, path: string, run: RunProgram) {
  if (!found.mounts) return found;
  const { output } = await run(["sh", "-c", SEQUENCE, path]);
  const [numbers] = /^\d+ \d+$/m.exec(output) ?? [];
  return numbers ? { ...found, mounts: `${found.mounts} ${numbers}` } : null;
}

const LOG_SECTOR = 512;
/** Each sector of an XFS log begins with the number of its pass, or with a magic number and then that. */
const CYCLE = `${DIRECT_READ} "$0" ${SECTOR_MAX} "$1" | perl -e 'read(STDIN, my $part, ${SECTOR_MAX});
my ($first, $second) = unpack("N2", substr($part, $ARGV[0])); print $first == 0xfeedbabe ? $second : $first' "$2"`;

/** Whether the log at `path` lacks the last write of this XFS's superblock. Linux refuses that mount. */
export async function isOldLog({ mounts }: DiskIdentity, path: string, run: RunProgram): Promise<boolean> {
  const [cycle, at] = [Math.floor(Number(mounts) / 2 ** 32), (Number(mounts) % 2 ** 32) * LOG_SECTOR];
  // A new file system has no such write.
  if (!(cycle > 0 && cycle < 2 ** 31)) return false;
  const { output } = await run(["sh", "-c", CYCLE, path, `${at - (at % SECTOR_MAX)}`, `${at % SECTOR_MAX}`]);
  return Number.parseInt(output, 10) < cycle;
}

/** Linux lists an internal one by the device and its inode, and an external one by its own device. */
export function mayHaveExternalJournal({ type, source }: Mount): boolean {
  const device = /^ext[34]$/.test(type) && knownDisk(source);
  const [name, journals] = [
    device && realPathOf(`/sys/dev/block/${device.number}`),
    namesIn("/proc/fs/jbd2"),
  ];
  return !!name && journals.length > 0 && !journals.some((each) => each.startsWith(`${basename(name)}-`));
}

/**
 * A keeper reads the superblock only once, because a path may hang later. So each probe tells it of a change (X11).
 * Returns why it could not.
 */
export function noteJournal({ fileSystem }: DiskIdentity, journal = ""): string | null {
  const [type = "", uuid = ""] = fileSystem.split(" ");
  const note = JOURNAL_NOTE + uuid;
  if (!/^ext[234]$/.test(type) || !/^[\w-]+$/.test(uuid) || textOf(note).trim() === journal) return null;
  try {
    mkdirSync(dirname(note), { recursive: true, mode: 0o700 });
    writeFileSync(`${note}.${process.pid}`, `${journal}\n`);
    renameSync(`${note}.${process.pid}`, note);
    return null;
  } catch (error) {
    return `its journal cannot be reserved (${messageOf(error)}); make room in ${dirname(note)}`;
  }
}
