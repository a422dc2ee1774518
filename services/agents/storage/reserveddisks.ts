/** Runs a keeper for each disk that this machine must leave to its holder, also after the next boot (X11). */
import { createHash } from "node:crypto";
import { rename, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import type { DiskReservation } from "../../port.ts";
import { killAll, removeCgroup } from "../cgroup.ts";
import { Queues } from "../spawnqueue.ts";
import { asTag, linkOf } from "./disks.ts";
import { type Keeper, keeperProcesses, keepersIn, startKeeper } from "./keeper.ts";
import { namesIn, textOf } from "./kernelfiles.ts";

export interface ReservedDisksDeps {
  /** The cgroup above those of the services. */
  readonly home: string;
  readonly dataDirectory?: string | undefined;
  /** Whether this node has begun to start a member of the group, and has not finished its stop. */
  readonly isInUse: (group: string) => boolean;
  readonly warn: (group: string, text: string) => void;
}

/** A disk that hangs must not hold up a takeover by another node, or a boot. */
const ATTEMPT_MS: Millis = 1000;
const END_MS: Millis = 5000;
const LOOK_MS: Millis = 1000;

const noteIn = (dataDirectory: string): string => join(dataDirectory, "reserved-disks");

function notedIn(dataDirectory: string | undefined): DiskReservation[] {
  try {
    return dataDirectory === undefined ? [] : JSON.parse(textOf(noteIn(dataDirectory)) || "[]");
  } catch {
    return []; // The daemon writes it anew when it has a session.
  }
}

const lasting = ({ group, name, fileSystem, medium }: DiskReservation) => ({
  group,
  name,
  fileSystem,
  medium,
});

const keyOf = (disk: DiskReservation): string =>
  `${disk.group}@${createHash("sha256")
    .update(JSON.stringify(lasting(disk)))
    .digest("hex")
    .slice(0, 16)}`;

export class ReservedDisks {
  readonly #deps: ReservedDisksDeps;
  readonly #turns = new Queues();
  /** Those that this object has started, by their keys. An earlier daemon or the boot may have started others. */
  readonly #keepers = new Map<string, Keeper>();
  readonly #starts = new Set<{ readonly group: string }>();
  #disks: readonly DiskReservation[];
  #noted: string;
  #timer: NodeJS.Timeout | undefined;
  #trouble = "";

  constructor(deps: ReservedDisksDeps) {
    this.#deps = deps;
    this.#disks = notedIn(deps.dataDirectory);
    this.#noted = JSON.stringify(this.#disks);
  }

  /** Null reserves all disks that were known last, because this node's ledger may be out of date. */
  async set(disks: readonly DiskReservation[] | null): Promise<void> {
    this.#disks = disks ?? this.#disks.map(lasting);
    clearInterval(this.#timer);
    // A keeper may be killed, and a stop may end without a change of the ledger.
    if (this.#disks.length > 0) this.#timer = setInterval(() => this.#followAll(), LOOK_MS).unref();
    await Promise.all([this.#followAll(), this.#turns.inTurn("@note", () => this.#note())]);
  }

  /** Resolves once the group's disks are free if this node may use them, and otherwise reserved. Never rejects. */
  follow(group: string): Promise<void> {
    return this.#turns.inTurn(group, async () => {
      const folder = keepersIn(this.#deps.home);
      const disks = new Map(
        this.#disks.filter((each) => each.group === group).map((each) => [keyOf(each), each]),
      );
      try {
        for (const key of namesIn(folder).filter(
          (each) => each.startsWith(`${group}@`) && !disks.has(each),
        )) {
          this.#keepers.get(key)?.kill();
          await endKeepers(join(folder, key));
          this.#keepers.delete(key);
        }
        await Promise.all([...disks].map(([key, disk]) => this.#follow(join(folder, key), disk)));
      } catch (error) {
        this.#warn(
          group,
          `its disk is not reserved, so nothing keeps it from a second mount: ${messageOf(error)}`,
        );
      }
    });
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
    await Promise.all([...groups].map((group) => this.follow(group)));
  }

  /** A disk that is free has a keeper too, which waits for the daemon's end. */
  async #follow(cgroup: string, disk: DiskReservation): Promise<void> {
    const key = basename(cgroup);
    const isStarting = [...this.#starts].some(({ group }) => group === disk.group);
    const isFree = disk.isFree === true || isStarting || this.#deps.isInUse(disk.group);
    let keeper = this.#keepers.get(key);
    if (!keeper?.isWaiting()) {
      if (!isFree && keeperProcesses(cgroup).length > 0) return;
      keeper?.kill();
      await endKeepers(cgroup);
      const tag = asTag(disk.name);
      const path = linkOf(tag);
      keeper = startKeeper(cgroup, disk, { path, tag: path === tag ? "" : tag });
      this.#keepers.set(key, keeper);
    }
    if (isFree) return;
    await keeper.begin(ATTEMPT_MS);
    if (keeperProcesses(cgroup).length === 0) throw new Error("the process leasehold-disk has not started");
  }

  async #note(): Promise<void> {
    const { dataDirectory } = this.#deps;
    const [first] = this.#disks;
    const text = JSON.stringify(this.#disks.map(lasting));
    if (dataDirectory === undefined || text === this.#noted) return;
    const file = noteIn(dataDirectory);
    try {
      if (first === undefined) await rm(file, { force: true });
      else
        await writeFile(`${file}.new`, text, { mode: 0o600, flush: true }).then(() =>
          rename(`${file}.new`, file),
        );
      this.#noted = text;
    } catch (error) {
      if (first !== undefined)
        this.#warn(first.group, `its disk will not be reserved at the next boot: ${messageOf(error)}`);
    }
  }

  #warn(group: string, text: string): void {
    if (text !== this.#trouble) this.#deps.warn(group, text);
    this.#trouble = text;
  }
}

/** Resolves once the kernel has closed their disks, or after five seconds. */
export async function endKeepers(cgroup: string): Promise<void> {
  const end = performance.now() + END_MS;
  killAll(cgroup);
  while (keeperProcesses(cgroup).length > 0 && performance.now() < end) await sleep(1);
  removeCgroup(cgroup);
}
