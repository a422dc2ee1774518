/**
 * Notices a disk that is mounted while a group starts, and that the document does not name (X12). The kernel does not
 * record who has mounted, so it counts for every group that was starting then.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import { mountedNameOf, mountOf } from "../../disknames.ts";
import type { ResourceSpec, ServiceSpec } from "../../port.ts";
import { ResourceError } from "../../resources.ts";
import { groupOf } from "../files.ts";
import { mountedAtBoot } from "./bootmounts.ts";
import { devicesOf, knownDisk } from "./disks.ts";
import { bootId, namesIn, realPathOf } from "./kernelfiles.ts";
import { listMounts, type Mount } from "./mounts.ts";
import { notedMount } from "./ownmount.ts";

const LOOK_MS: Millis = 500;
/** A takeover of many groups reads the table once. */
const FRESH_MS: Millis = 50;
const FILE = "@unnamed-disks";

export interface UnnamedDisk {
  readonly group: string;
  readonly text: string;
}

interface Deps {
  readonly runtimeDirectory: string;
  readonly now: () => Millis;
  readonly onTrouble: (name: string, text: string) => void;
  /** Gets all that count, after each change. */
  readonly onUnnamedDisks?: ((disks: readonly UnnamedDisk[]) => void) | undefined;
  /** Whether a member of the group runs, or has a stop to come. */
  readonly isInUse: (group: string) => boolean;
}

/** A disk that has come during a start of this member. */
interface Suspect {
  readonly member: string;
  readonly disk: string;
  /** Its last mount. */
  readonly mount: Mount;
  /** A folder that the kernel has until it lets go of the file system. Null if the type has none. */
  readonly trace: string | null;
}

/** What a daemon leaves to the next. */
interface Kept {
  readonly suspects: readonly Suspect[];
  readonly starting?: readonly [string, Millis][];
  readonly seen?: readonly string[];
}

/** After a lazy unmount, or with a copy in another namespace, a disk is mounted although the table has no line. */
function traceOf(mount: Mount): string | null {
  const name = basename(realPathOf(`/sys/dev/block/${devicesOf(mount)[0]}`) ?? "none");
  const folders = namesIn("/sys/fs/btrfs").map((uuid) => `/sys/fs/btrfs/${uuid}/devices`);
  const paths = ["/proc/fs/ext4", "/proc/fs/f2fs", "/sys/fs/xfs", ...folders].map((folder) =>
    join(folder, name),
  );
  return paths.find((path) => existsSync(path)) ?? null;
}

/** One that two nodes must not have at once. */
const isExclusive = ({ number, type, options }: Mount): boolean =>
  (!number.startsWith("0:") || /^(btrfs|bcachefs|zfs)$/.test(type)) &&
  !/^(gfs2|ocfs2)$/.test(type) &&
  !options.includes("ro");

/** It is the same for each place where the disk is mounted, and for the datasets of one pool. */
const diskOf = ({ type, source, number }: Mount): string => (type === "zfs" ? source.split("/")[0]! : number);

export class UnnamedDisks {
  readonly #deps: Deps;
  readonly #list: () => Mount[];
  /** By member: until when a new disk counts for it. */
  readonly #starting: Map<string, Millis>;
  /** The starts of agents that may import a pool, and answer for it (X1), until the look after their end. */
  #answering = 0;
  #resources: readonly ResourceSpec[] = [];
  #suspects: readonly Suspect[];
  #seen = { disks: new Set<string>(), at: Number.NEGATIVE_INFINITY };
  #said = "[]";
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: Deps, list = listMounts) {
    this.#deps = deps;
    this.#list = list;
    const { suspects, starting = [], seen = [] } = recall(join(deps.runtimeDirectory, FILE));
    this.#suspects = suspects;
    this.#starting = new Map(starting.filter(([, until]) => until > deps.now()));
    this.#seen.disks = new Set(seen);
    if (suspects.length > 0) this.#look();
    else this.#lookLater();
  }

  /** Takes the document's resources. */
  follow(resources: readonly ResourceSpec[]): void {
    this.#resources = resources;
  }

  /** Runs the start of a member. */
  async during(spec: ServiceSpec, start: () => Promise<void>): Promise<void> {
    if (spec.type === "resource" && mountOf(spec) !== null) return await start();
    const isAnswering = spec.type === "resource" && spec.reliesOnGuard !== true;
    if (this.#deps.now() > this.#seen.at + FRESH_MS) this.#look();
    if (isAnswering) this.#answering += 1;
    else this.#starting.set(spec.name, this.#deps.now() + spec.startTimeout);
    this.#lookLater();
    try {
      await start();
    } finally {
      if (isAnswering || this.#deps.now() > this.#seen.at + FRESH_MS) this.#look();
      if (isAnswering) this.#answering -= 1;
    }
  }

  /** Call it after each stop or kill of a member. Throws after the last of its group, while such a disk is mounted. */
  require(member: string): void {
    const group = groupOf(member);
    if (!this.#starting.has(member) && !this.#suspects.some((each) => groupOf(each.member) === group)) return;
    const found = this.#look().find((each) => each.group === group);
    this.#starting.delete(member);
    if (found !== undefined && !this.#deps.isInUse(group))
      throw new ResourceError(found.text, "found-active");
  }

  /** A member of each group whose stop has not ended, although it has none of these `running`. */
  unstopped(running: readonly string[]): string[] {
    const groups = new Set(running.map(groupOf));
    const members = new Map(this.#suspects.map(({ member }) => [groupOf(member), member]));
    return [...members].flatMap(([group, member]) => (groups.has(group) ? [] : member));
  }

  close(): void {
    clearTimeout(this.#timer);
    const [member] = this.#starting.keys();
    if (member !== undefined)
      this.#write(member, {
        suspects: this.#suspects,
        starting: [...this.#starting],
        seen: [...this.#seen.disks],
      });
  }

  #lookLater(): void {
    if (this.#starting.size + this.#suspects.length === 0) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#look();
    }, LOOK_MS).unref();
  }

  #look(): UnnamedDisk[] {
    const at = this.#deps.now();
    const table = this.#list().filter(isExclusive);
    const disks = new Map(table.toReversed().map((mount) => [diskOf(mount), mount]));
    const fresh = [...disks].filter(
      ([disk, { type }]) => !this.#seen.disks.has(disk) && !(type === "zfs" && this.#answering > 0),
    );
    this.#seen = { disks: new Set(disks.keys()), at };
    const all = [
      ...this.#suspects
        .filter(({ disk, trace }) => disks.has(disk) || (trace !== null && existsSync(trace)))
        .map((each) => ({ ...each, mount: disks.get(each.disk) ?? each.mount })),
      ...fresh.flatMap(([disk, mount]) =>
        [...this.#starting.keys()].map((member) => ({ member, disk, mount, trace: traceOf(mount) })),
      ),
    ];
    for (const [member, until] of this.#starting) if (at > until) this.#starting.delete(member);
    const named = all.length === 0 ? [] : this.#named(table);
    this.#record(all.filter(({ disk }) => !named.includes(disk)));
    const texts = new Map(
      this.#suspects
        .toReversed()
        .map(({ member, disk, mount }) => [groupOf(member), describe(member, mount, disks.has(disk))]),
    );
    const found = [...texts].map(([group, text]) => ({ group, text }));
    if (JSON.stringify(found) !== this.#said) this.#deps.onUnnamedDisks?.(found);
    this.#said = JSON.stringify(found);
    this.#lookLater();
    return found;
  }

  /** The disks that belong to a member or to the machine. */
  #named(table: readonly Mount[]): string[] {
    const { runtimeDirectory } = this.#deps;
    const members = this.#resources.filter((spec) => mountOf(spec) !== null);
    const places = [...mountedAtBoot(), ...members.map((spec) => mountOf(spec)!.at.replace(/\/+$/, ""))];
    const devices = members.flatMap((spec) => [
      knownDisk(mountedNameOf(spec))?.number,
      notedMount({ name: spec.name, runtimeDirectory })?.number,
    ]);
    const isNamed = (mount: Mount): boolean =>
      places.includes(mount.at) || [mount.number, ...devicesOf(mount)].some((each) => devices.includes(each));
    return table.filter(isNamed).map(diskOf);
  }

  #record(suspects: readonly Suspect[]): void {
    const before = this.#suspects;
    this.#suspects = suspects;
    if (JSON.stringify(suspects) !== JSON.stringify(before))
      this.#write((suspects[0] ?? before[0]!).member, { suspects });
  }

  #write(member: string, kept: Kept): void {
    const file = join(this.#deps.runtimeDirectory, FILE);
    try {
      writeFileSync(`${file}.new`, JSON.stringify({ boot: bootId(), ...kept }), { mode: 0o600 });
      renameSync(`${file}.new`, file);
    } catch (error) {
      this.#deps.onTrouble(
        member,
        `the next daemon would not know of the disks at its start: ${messageOf(error)}`,
      );
    }
  }
}

const describe = (member: string, { source, at }: Mount, isListed: boolean): string =>
  `${source} was mounted at ${at} while ${groupOf(member)} started, and no member names it, so the group cannot ` +
  (isListed
    ? `leave this node before: umount ${at}. `
    : "leave this node while a process or a container uses it. ") +
  "Give a shared disk a filesystem member, and a local one a line in /etc/fstab without noauto or automount";

function recall(file: string): Kept {
  try {
    const { boot, ...kept } = JSON.parse(readFileSync(file, "utf8"));
    return boot === bootId() ? kept : { suspects: [] };
  } catch {
    // Most nodes never write it.
    return { suspects: [] };
  }
}
