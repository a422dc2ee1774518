/** The disk keeper beside paths, programs that hang, and a shutdown (X11). It runs in a mount namespace. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { type TestContext, test } from "node:test";
import { createCgroup, homeOf } from "../../services/agents/cgroup.ts";
import { CLOCK_CALL } from "../../services/agents/perl.ts";
import { endKeepers, isKept, keepersIn } from "../../services/agents/storage/keeper.ts";
import { KEEPER } from "../../services/agents/storage/keeperscript.ts";
import { ReservedDisks } from "../../services/agents/storage/reserveddisks.ts";
import { run, until } from "../lab/shell.ts";
import { folder, node, PATIENCE_MS, runner, sh } from "./bench.ts";
import { attach, isContainer, isFree, newDisk, reservationOf, untilFree } from "./loops.ts";

const WWID = "naa.600a";

/** The next keepers find these shell scripts first. */
function withPrograms(t: TestContext, name: string, programs: Readonly<Record<string, string>>): void {
  mkdirSync(`${folder}/${name}`);
  for (const [program, text] of Object.entries(programs))
    writeFileSync(`${folder}/${name}/${program}`, `#!/bin/sh\ncd ${folder}\n${text}\n`, { mode: 0o755 });
  const { PATH } = process.env;
  process.env.PATH = `${folder}/${name}:${PATH}`;
  t.after(() => Object.assign(process.env, { PATH }));
}

/** Shows the loop devices as new disks with these ids, beside a multipathd. */
async function withIds(t: TestContext, ids: Readonly<Record<string, string>>): Promise<void> {
  await sh("mount -t tmpfs none /sys/dev/block; mount -t tmpfs none /run; mkdir -p /run/udev/data");
  t.after(() => runner.reserveDisks([]).then(() => sh("umount -l /sys/dev/block /run")));
  for (const [device, id] of Object.entries(ids))
    await sh(`real=/sys/class/block/${basename(device)}; number=$(cat $real/dev); own=/sys/dev/block/$number
mkdir $own; cat $real/size >$own/size; cat $real/uevent >$own/uevent; echo ${id} >$own/wwid
echo E:DM_MULTIPATH_DEVICE_PATH=0 >/run/udev/data/b$number; touch /run/multipathd.pid`);
}

const reserveById = async (group: string, device: string): Promise<void> =>
  runner.reserveDisks([{ ...(await reservationOf(group, device)), medium: `wwid ${WWID}` }]);

test("X11: a keeper takes each path to its disk, and no clone", async (t) => {
  const first = await newDisk("paths");
  await sh("cp paths.img clone.img");
  const [second, clone] = [await attach("paths.img"), await attach("clone.img")];
  await withIds(t, { [first]: WWID, [second]: WWID, [clone]: "naa.600b" });
  withPrograms(t, "strict", { multipath: "echo 'find_multipaths \"strict\"'" });
  await reserveById("paths", first);
  for (const path of [first, second]) await untilFree(path, false);
  assert.ok(await isFree(clone));
});

test("X11: a keeper takes its disk under another id, if no device has the recorded one", async (t) => {
  const first = await newDisk("gateway");
  const [second, stranger] = [await attach("gateway.img"), await newDisk("stranger")];
  await withIds(t, { [first]: "naa.600c", [second]: "naa.600c", [stranger]: "naa.600d" });
  withPrograms(t, "gateway", { multipath: "echo 'find_multipaths \"strict\"'" });
  await reserveById("gateway", first);
  await untilFree(first, false);
  if (!isContainer) await untilFree(second, false);
  assert.ok(await isFree(stranger));
});

for (const isWanted of [true, false])
  test(`X11: a keeper ${isWanted ? "leaves a new path to multipath" : "takes a blacklisted path"}`, async (t) => {
    const name = `wanted-${isWanted}`;
    const device = await newDisk(name);
    await withIds(t, { [device]: WWID });
    const multipath = `[ $1 != -t ] || exec echo 'find_multipaths "no"'; echo $3 >>${name}.asked; ${isWanted}`;
    withPrograms(t, name, { multipathd: "", multipath });
    await reserveById(name, device);
    await until("the question", PATIENCE_MS, 50, () => existsSync(`${folder}/${name}.asked`) || null);
    if (isWanted) assert.ok(await isFree(device));
    // After 30 s, also one that multipath has not claimed.
    await sh("for each in /run/udev/data/*; do echo I:1 >>$each; done");
    await untilFree(device, false);
    assert.ok(readFileSync(`${folder}/${name}.asked`, "utf8").startsWith(device));
  });

test("X11: a keeper does not ask multipath about a path that udev has not recorded", async (t) => {
  const first = await newDisk("apart");
  const second = await attach("apart.img");
  await withIds(t, { [first]: WWID, [second]: WWID });
  const record = `/run/udev/data/b$(cat /sys/class/block/${basename(second)}/dev)`;
  const multipath = `[ $1 != -t ] || exec echo 'find_multipaths "yes"'; [ $3 = ${second} -a -e ${record} ]`;
  withPrograms(t, "apart", { multipathd: "", multipath });
  await sh(`mv ${record} apart.record`);
  await reserveById("apart", first);
  await untilFree(first, false);
  await sh(`mv apart.record ${record}`);
  await untilFree(first, true);
  assert.ok(await isFree(second));
});

test("X11: a search that hangs does not keep a keeper from a disk that arrives", {
  skip: isContainer,
}, async (t) => {
  const device = await newDisk("hung");
  withPrograms(t, "hanging", {
    blkid: 'case "$*" in *" -t "*) exec sleep 600 ;; esac; exec /sbin/blkid "$@"',
  });
  t.after(() => runner.reserveDisks([]));
  await runner.reserveDisks([{ ...(await reservationOf("hung", device)), name: `${folder}/hung-link` }]);
  await sh(`ln -s ${device} hung-link`);
  await untilFree(device, false);
});

test("X11: at boot, a keeper waits for a disk that is slower than udev allows", async (t) => {
  const device = await newDisk("slow");
  withPrograms(t, "slow", { blkid: 'sleep 11; exec /sbin/blkid "$@"' });
  const home = homeOf(`${node}/slow`);
  t.after(() => endKeepers(keepersIn(home)));
  const boot = new ReservedDisks({
    home,
    isInUse: () => false,
    patience: PATIENCE_MS,
    now: () => 0,
    warn: assert.fail,
  });
  await boot.set([await reservationOf("slow", device)]);
  boot.close();
  assert.ok(isKept(device, home));
});

test("X11: a keeper outlasts the SIGTERM of a shutdown, until the last job has ended", async () => {
  const device = await newDisk("last");
  const cgroup = `${keepersIn(homeOf(node))}/last`;
  createCgroup(cgroup);
  const identity = (await reservationOf("last", device)).fileSystem.split(" ");
  const shutdown = `
is_free() { perl -e 'sysopen(my $disk, "${device}", 0200) or exit 1'; }
sleep 600 & job=$!
perl -e "$@" </dev/null >/dev/null & keeper=$!
while is_free; do sleep 0.1; done
kill $keeper; sleep 0.5; is_free || echo kept
kill $job; wait $keeper; is_free && echo free`;
  const keeper = [KEEPER, "title", CLOCK_CALL, cgroup, "last", device, "", ...identity];
  const argv = ["unshare", "-p", "--kill-child", "--mount-proc", "sh", "-c", shutdown, "sh", ...keeper];
  assert.equal(await run(argv, { timeoutMs: PATIENCE_MS }), "kept\nfree\n");
});
