/** Runs a keeper for each disk that this machine must leave to its holder (X11). */
import { createHash } from "node:crypto";
import { basename, dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import type { DiskReservation } from "../../port.ts";
import { Queues } from "../spawnqueue.ts";
import { formerNamesOf, lasting, noteDisks, notedDisks } from "./disknotes.ts";
import { asTag, knownDisk, linkOf } from "./disks.ts";
import { isContainer } from "./diskusers.ts";
import { endKeepers, isKept, type Keeper, keeperProcesses, keepersIn, startKeeper } from "./keeper.ts";
import { namesIn, textOf } from "./kernelfiles.ts";
import { listMounts } from "./mounts.ts";
import { Reformats } from "./reformats.ts";

export interface ReservedDisksDeps {
  /** The cgroup above those of the services. */
  readonly home: string;
  /** The files that name the disks for the next boot. */
  readonly diskNotes?: readonly string[] | undefined;
  /** Whether this node has begun to start a member of the group, and has not finished its stop. */
  readonly isInUse: (group: string) => boolean;
  /** How long to wait for a keeper's first attempt. */
  readonly patience?: Millis;
  readonly now: () => Millis;
  readonly warn: (group: string, text: string) => void;
}

/** A disk that hangs must not hold up a takeover by another node. */
const ATTEMPT_MS: Millis = 1000;
const LOOK_MS: Millis = 1000;

const keyOf = (disk: DiskReservation): string => {
  const hash = createHash("sha256").update(JSON.stringify(lasting(disk)));
  return `${disk.group}@${hash.digest("hex").slice(0, 16)}`;
};

/** Such a container sees the devices of other nodes on its kernel. */
const seesAllDevices = (): boolean =>
  isContainer() && listMounts().findLast(({ at }) => at === "/dev")?.type === "devtmpfs";

export class ReservedDisks {
  readonly #deps: ReservedDisksDeps;
  readonly #turns = new Queues();
  /** Those that this object has started, by their keys. An earlier daemon or the boot may have started others. */
  readonly #keepers = new Map<string, Keeper>();
  readonly #starts = new Set<{ readonly group: string }>();
  readonly #reformats = new Reformats();
  #disks: readonly DiskReservation[];
  /** Until the ledger has named the disks, the notes may lack one that has a keeper. */
  #isComplete = false;
  #noted: string | null = null;
  #timer: NodeJS.Timeout | undefined;
  #trouble = "";

  constructor(deps: ReservedDisksDeps) {
    this.#deps = deps;
    this.#disks = this.#reformats.with(notedDisks(deps.diskNotes ?? []));
  }

  /** Null reserves all disks that were known last, because this node's ledger may be out of date. */
  async set(disks: readonly DiskReservation[] | null): Promise<void> {
    this.#disks = this.#reformats.with(disks ?? this.#disks.map(lasting));
    this.#isComplete ||= disks !== null;
    // An operator must not wait for a keeper's first attempt.
    for (const disk of this.#disks) {
      const keeper = this.#keepers.get(keyOf(disk));
      if ((disk.freeUntil ?? 0) > this.#deps.now() && keeper?.isWaiting() === false) keeper.kill();
    }
    clearInterval(this.#timer);
    // A keeper may be killed, and a stop may end without a change of the ledger.
    if (this.#disks.length > 0) this.#timer = setInterval(() => this.#followAll(), LOOK_MS).unref();
    await this.#followAll();
  }

  /** Resolves once the group's disks are free if this node may use them, and otherwise reserved. Never rejects. */
  follow(group: string): Promise<void> {
    return this.#turns
      .inTurn(group, () => this.#followGroup(group))
      .catch((error) => this.#warn(group, `nothing keeps its disk from a second mount: ${messageOf(error)}`));
  }

  /** Takes what a probe has found under a group's name. Resolves when a new file system there is noted. */
  async saw(group: string, name: string, fileSystem: string): Promise<void> {
    const number = knownDisk(name)?.number;
    if (number === undefined || fileSystem === "") return;
    const [own, whole] = ["diskseq", "../diskseq"].map((file) => textOf(`/sys/dev/block/${number}/${file}`));
    this.#reformats.saw(group, name, `${number} ${own || whole}`, fileSystem);
    const disks = this.#reformats.with(this.#disks);
    if (!isDeepStrictEqual(disks, this.#disks)) {
      this.#disks = disks;
      await this.#followAll();
    }
  }

  /** Call it after a stop. A disk is "safe" if its keeper or an operator has it. */
  async takeBack(group: string, name: string): Promise<"in-use" | "safe" | "uncovered" | "unsure"> {
    if (this.#deps.isInUse(group)) return "in-use";
    if (!this.#disks.some((each) => each.group === group)) return "uncovered";
    await this.follow(group);
    const isFree = this.#disks.some(
      (each) => each.group === group && (each.freeUntil ?? 0) > this.#deps.now(),
    );
    return isFree || isKept(knownDisk(name)?.path ?? "", this.#deps.home) ? "safe" : "unsure";
  }

  /** For a start that must not wait. The keeper has ended long before the start's program runs. */
  freeDuring(group: string, start: Promise<void>): void {
    if (!this.#disks.some((each) => each.group === group)) return;
    const entry = { group };
    this.#starts.add(entry);
    void Promise.allSettled([start, this.follow(group)]).then(() => this.#starts.delete(entry));
  }

  close(): void {
    clearInterval(this.#timer);
  }

  async #followAll(): Promise<void> {
    const running = namesIn(keepersIn(this.#deps.home)).flatMap((key) => /^(.*)@/.exec(key)?.[1] ?? []);
    const groups = new Set([...this.#disks.map(({ group }) => group), ...running]);
    await Promise.all([
      ...[...groups].map((group) => this.follow(group)),
      this.#turns.inTurn("@note", () => this.#note()),
    ]);
  }

  async #followGroup(group: string): Promise<void> {
    const folder = keepersIn(this.#deps.home);
    const own = this.#disks.filter((each) => each.group === group);
    const disks = new Map(own.map((each) => [keyOf(each), each]));
    const isInUse =
      own.length > 0 && ([...this.#starts].some((each) => each.group === group) || this.#deps.isInUse(group));
    // A disk may have a new name, so its next keeper waits for it before the former one ends.
    await Promise.all([...disks].map(([key, disk]) => this.#follow(join(folder, key), disk, isInUse)));
    for (const key of this.#isComplete ? namesIn(folder) : []) {
      if (!key.startsWith(`${group}@`) || disks.has(key)) continue;
      this.#keepers.get(key)?.kill();
      await endKeepers(join(folder, key));
      this.#keepers.delete(key);
    }
  }

  /** A disk that is free has a keeper too, which waits for the deadline or the daemon's end. */
  async #follow(cgroup: string, disk: DiskReservation, isInUse: boolean): Promise<void> {
    const key = basename(cgroup);
    const freeUntil = isInUse ? Number.POSITIVE_INFINITY : (disk.freeUntil ?? 0);
    const isFree = freeUntil > this.#deps.now();
    let keeper = this.#keepers.get(key);
    if (!keeper?.isWaiting()) {
      if (!isFree && (keeper?.isAlive() || keeperProcesses(cgroup).length > 0)) return;
      if (!isFree && keeper !== undefined)
        this.#warn(
          disk.group,
          `the process that reserves ${disk.name} was killed, and starts again; ` +
            `to work on the disk, first run: leasehold stop ${disk.group}`,
        );
      keeper?.kill();
      await endKeepers(cgroup);
      const tag = asTag(disk.name);
      const path = linkOf(tag);
      keeper = startKeeper(cgroup, disk, {
        path,
        tag: path === tag ? "" : tag,
        maySearch: !seesAllDevices(),
      });
      this.#keepers.set(key, keeper);
    }
    if (isFree) return keeper.waitUntil(freeUntil);
    await keeper.begin(this.#deps.patience ?? ATTEMPT_MS);
  }

  async #note(): Promise<void> {
    const disks = this.#disks;
    const keys = disks.map(keyOf).join();
    if (!this.#isComplete || keys === this.#noted) return;
    try {
      await noteDisks(this.#deps.diskNotes ?? [], disks);
      this.#noted = keys;
      for (const { node, note } of formerNamesOf(this.#deps.diskNotes ?? [])) {
        await endKeepers(keepersIn(join(dirname(this.#deps.home), node)));
        await noteDisks([note], []);
      }
    } catch (error) {
      for (const { group } of disks.slice(0, 1))
        this.#warn(group, `its disk will not be reserved at the next boot: ${messageOf(error)}`);
    }
  }

  #warn(group: string, text: string): void {
    if (text !== this.#trouble) this.#deps.warn(group, text);
    this.#trouble = text;
  }
}
