/**
 * A storage pair with the real daemon, imported from heartbeat's files. Four NFS clients write through every fault.
 * The tests build on each other, because each boot of a daemon is expensive.
 */
import assert from "node:assert/strict";
import { after, before, type TestContext, test } from "node:test";
import { until } from "../lab/shell.ts";
import { Rack } from "./rack.ts";
import { GROUP, install } from "./storage/files.ts";
import { DEVICES, HOSTS, PATIENCE_MS, Pair, peerOf, SERVERS, type Server } from "./storage/pair.ts";
import { TYPES, Writers } from "./storage/writers.ts";

const MACHINES = [...SERVERS, "client"] as const;

let rack: Rack;
let pair: Pair;
let writers: Writers;
let holder: Server;
let hasFailed = false;

before(async () => {
  rack = await Rack.build();
  pair = new Pair(rack, await install(rack));
  await pair.wire();
  await Promise.all(MACHINES.map((name) => pair.boot(name)));
  writers = new Writers(pair.machine("client"));
});
after(() => rack?.close());

function step(name: string, body: (t: TestContext) => Promise<void>): void {
  test(name, async (t) => {
    if (hasFailed) return t.skip("an earlier step has failed");
    try {
      await body(t);
      for (const type of TYPES) assert.deepEqual([...pair.disks[type].doubleMounts], [], type);
    } catch (error) {
      hasFailed = true;
      for (const machine of MACHINES.map((each) => pair.machine(each)).filter(({ hasEnded }) => !hasEnded))
        t.diagnostic(await machine.run("tail -n 40 /disk/log; dmesg -T | tail -n 15").catch(String));
      throw error;
    }
  });
}

async function type(t: TestContext, ...argv: string[]): Promise<void> {
  t.diagnostic(`$ leasehold ${argv.join(" ")}\n${await pair.operator.order(HOSTS[holder], argv)}`);
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

/** The peer of the holder must take over, and the clients must go on with their locks. */
async function takeover(t: TestContext, fault: () => Promise<unknown>): Promise<void> {
  const began = Date.now();
  const pauses = await writers.during(() => fault().then(() => pair.mounted(peerOf(holder))));
  holder = peerOf(holder);
  const off = pair.power.readings.find(({ wall, status }) => wall > began && status === "off");
  for (const { writer, length, ended } of pauses) {
    const share = off ? `, of which ${seconds(ended - off.wall)} after the outlet read as off` : "";
    t.diagnostic(`${writer} paused for ${seconds(length)}${share}`);
  }
  await writers.locked(pair.machine(holder));
}

async function peerReturns(): Promise<void> {
  await pair.boot(peerOf(holder));
  await pair.startDaemon(peerOf(holder));
  assert.equal(await pair.settled(GROUP), holder);
}

step("the disks notice two mounts, and not one after the other", async () => {
  const each = (name: Server, command: (type: string, device: string) => string) =>
    pair.machine(name).run(TYPES.map((one) => command(one, DEVICES[one])).join(" && "));
  const mount = (name: Server) => each(name, (one, device) => `mount --mkdir ${device} /${one}`);
  const unmount = (name: Server) => each(name, (one) => `umount /${one}`);
  const format = async (): Promise<void> => {
    await each("left", (one, device) => `mkfs.${one} ${one === "xfs" ? "-qf" : "-qF"} ${device}`);
    for (const one of TYPES) pair.disks[one].forget();
  };
  const noticed = (): boolean[] => TYPES.map((one) => pair.disks[one].doubleMounts.size > 0);
  await format();
  await mount("left");
  await unmount("left");
  await mount("right");
  assert.deepEqual(noticed(), [false, false]);
  await mount("left");
  assert.deepEqual(noticed(), [true, true]);
  await Promise.all(SERVERS.map(unmount));
  await format();
});

step("the imported pair serves NFS 3 and 4.2 from XFS and ext4", async (t) => {
  await Promise.all(SERVERS.map((name) => pair.startDaemon(name)));
  holder = await pair.settled(GROUP);
  await type(t, "fence", "test", peerOf(holder));
  await type(t, "status");
  await writers.start(rack.lab.plan.floating);
  await writers.locked(pair.machine(holder));
});

for (const way of ["there", "back"])
  step(`a planned move ${way}`, (t) => takeover(t, () => type(t, "move", GROUP, peerOf(holder))));

step("the holder's power is cut", async (t) => {
  await takeover(t, () => pair.machine(holder).kill());
  await type(t, "fence", "history");
  await peerReturns();
  await type(t, "doctor");
});

step("the holder is frozen", async (t) => {
  await takeover(t, async () => pair.machine(holder).freeze());
  await peerReturns();
});

step("all links between the two are cut, and exactly one is switched off", async (t) => {
  const alive = (): Server[] => SERVERS.filter((name) => !pair.machine(name).hasEnded);
  const pauses = await writers.during(async () => {
    await pair.cutLinks();
    await until("a shot", PATIENCE_MS, 200, () => alive().length < 2 || null);
  });
  assert.equal(alive().length, 1);
  holder = alive()[0]!;
  for (const { writer, length } of pauses) t.diagnostic(`${writer} paused for ${seconds(length)}`);
  await writers.locked(pair.machine(holder));
});

step("no client has seen an error, and every synced line is there", async (t) => {
  t.diagnostic(`0 errors, ${await writers.finish(pair.machine(holder))} lines acknowledged and found`);
});

// Last, because a server without its disk answers with errors until its monitor notices.
step("the loss of a disk's path moves the group", async () => {
  await pair.cutLinks(false);
  await peerReturns();
  pair.disks.xfs.cutPath(holder);
  await pair.mounted(peerOf(holder));
  assert.equal(await pair.settled(GROUP), peerOf(holder));
  await pair
    .machine("client")
    .run("for mount in /mnt/*; do echo line >$mount/last && sync $mount/last || exit; done");
});
