/** Disks on loop devices, for the cases of this folder. */
import { existsSync, readFileSync, readlinkSync } from "node:fs";
import { basename } from "node:path";
import { after, type TestContext } from "node:test";
import type { ResourceSpec } from "../../services/port.ts";
import { until } from "../lab/shell.ts";
import { folder, PATIENCE_MS, resource, runner, sh } from "./bench.ts";

export const ALONE = { taken: [], followsResource: false };
export const noBtrfs = !existsSync("/sbin/mkfs.btrfs") && "needs btrfs-progs";
export const noXfs =
  !(existsSync("/sbin/mkfs.xfs") && /\txfs$/m.test(readFileSync("/proc/filesystems", "utf8"))) && "needs XFS";
export const isContainer = readlinkSync("/proc/self/ns/pid") !== "pid:[4026531836]";
export const loops: string[] = [];
after(() => loops.length > 0 && sh(`losetup -d ${loops.reverse().join(" ")}`));

export async function attach(file: string): Promise<string> {
  loops.push((await sh(`losetup -f --show ${file}`)).trim());
  return loops.at(-1)!;
}

let emptied = 0;
/** A probe reads each device that has a size, and has 5 s for all of them. */
export async function emptyEarlierDisks(): Promise<void> {
  const earlier = loops.slice(emptied).join(" ");
  emptied = loops.length;
  await sh(`for each in ${earlier}; do file=$(losetup -nO BACK-FILE $each)
[ ! -f "$file" ] || { : >"$file"; losetup -c $each; }; done`);
}

export async function newDisk(name: string): Promise<string> {
  await sh(`truncate -s 16M ${name}.img; mkfs.ext4 -q ${name}.img`);
  return attach(`${name}.img`);
}

export const memberOn = (name: string, source: string, options = ""): ResourceSpec =>
  resource(name, "filesystem", source, { at: `${folder}/${name}`, ...(options && { options }) });

export async function reservationOf(group: string, name: string) {
  const fileSystem = `ext4 ${(await sh(`blkid -p -s UUID -o value ${name}`)).trim()}`;
  return { group, name, fileSystem, medium: "" };
}

export const isFree = (device: string): Promise<boolean> =>
  sh(`perl -e 'sysopen(my $disk, "${device}", 0200) or exit 1'`).then(
    () => true,
    () => false,
  );
export const untilFree = (device: string, wanted: boolean) =>
  until(
    `${device} to be free: ${wanted}`,
    PATIENCE_MS,
    50,
    async () => (await isFree(device)) === wanted || null,
  );

export const noAgents = !existsSync("/usr/lib/ocf/resource.d/heartbeat") && "needs resource-agents";

export const identityIn = async (member: ResourceSpec) =>
  (await runner.survey(member, { sought: [], isKnown: false })).found!;

/** Shows the loop device with a WWID until the test ends. */
export async function withId(t: TestContext, device: string, id: string): Promise<void> {
  const [real, own] = [`/sys/devices/virtual/block/${basename(device)}`, `sys-${basename(device)}`];
  await sh(`mkdir ${own}; for each in dev size uevent; do cat ${real}/$each >${own}/$each; done
echo naa.${id} >${own}/wwid; mount --bind ${own} ${real}`);
  t.after(() => sh(`umount ${real}`));
}

/** The command for a DOS table with one Linux partition from sector 2048 on. */
export const writeTable = (image: string, megabytes: number, id = 0): string =>
  `perl -e 'print pack("x440 V x6 C x3 V V x48 n", ${id}, 0x83, 2048, ${megabytes} << 11, 0x55aa)' |
    dd of=${image} conv=notrunc status=none`;
