/** The reservation of disks (X11). test/e2e/shareddisk.test.ts runs this in a mount namespace. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { bootNow } from "../../network/kernel/clock.ts";
import { homeOf } from "../../services/agents/cgroup.ts";
import { endKeepers, isKept, keeperProcesses, keepersIn } from "../../services/agents/storage/keeper.ts";
import { namesIn, realPathOf, textOf } from "../../services/agents/storage/kernelfiles.ts";
import { ReservedDisks } from "../../services/agents/storage/reserveddisks.ts";
import { until } from "../lab/shell.ts";
import {
  folder,
  isMounted,
  newRunner,
  node,
  outsider,
  PATIENCE_MS,
  runner,
  sh,
  start,
  stop,
} from "./bench.ts";
import {
  ALONE,
  attach,
  identityIn,
  isContainer,
  isFree,
  memberOn,
  newDisk,
  noBtrfs,
  reservationOf,
  untilFree,
} from "./loops.ts";

test("X11: a reserved disk takes no mount, check or format, and is free for its member", async (t) => {
  const device = await newDisk("kept");
  const [member, disk] = [memberOn("kept.data", device), await reservationOf("kept", device)];
  t.after(() => runner.reserveDisks([]));
  await runner.reserveDisks([disk]);
  await assert.rejects(sh(`mkdir -p byhand; mount -o ro ${device} byhand`), /busy/);
  await assert.rejects(sh(`e2fsck -fy ${device} >&2`), /in use/);
  await assert.rejects(sh(`mkfs.ext4 -F ${device}`), /in use/);
  assert.equal(await runner.probe(member, false, ALONE), null);
  await start(member);
  assert.ok(isMounted(`${folder}/kept.data`));
  await stop(member);
  await untilFree(device, false);
  await runner.reserveDisks([{ ...disk, freeUntil: Number.POSITIVE_INFINITY }]);
  assert.ok(await isFree(device));
  await runner.reserveDisks(null);
  assert.ok(!(await isFree(device)));
  await sh("pkill -KILL -f '^@?leasehold-disk .* group kept '");
  await untilFree(device, false);
  await runner.reserveDisks([]);
  assert.ok(await isFree(device));
});

/** A keeper's other children look the same at first, and so does a spare from before it had the disk. */
function isSpareOf(device: string, pid: number): boolean {
  const files = namesIn(`/proc/${pid}/fd`);
  return (
    textOf(`/proc/${pid}/cmdline`).startsWith("@") &&
    files.some((file) => /^scm_fds: 1/m.test(textOf(`/proc/${pid}/fdinfo/${file}`))) &&
    files.every((file) => realPathOf(`/proc/${pid}/fd/${file}`) !== device)
  );
}

test("X11: a disk stays reserved when the process that has it open is killed, also without a daemon", async (t) => {
  const device = await newDisk("killed");
  const boot = new ReservedDisks({
    home: homeOf(node),
    isInUse: () => false,
    now: bootNow,
    warn: assert.fail,
  });
  t.after(() => endKeepers(keepersIn(homeOf(node))));
  await boot.set([await reservationOf("killed", device)]);
  boot.close();
  for (let round = 0; round < 3; round++) {
    const spare = await until("a spare", PATIENCE_MS, 20, async () => {
      return keeperProcesses(keepersIn(homeOf(node))).find((pid) => isSpareOf(device, pid)) ?? null;
    });
    // The spare need not be quick.
    process.kill(spare, "SIGSTOP");
    // A brief child of the keeper has the disk too, and may have ended before the signal.
    await sh(`find /proc/[0-9]*/fd -lname ${device} 2>/dev/null | cut -d/ -f3 | xargs kill -KILL || true`);
    await sh("while pgrep -f '^leasehold-disk .* killed '; do sleep 0.01; done");
    assert.ok(!(await isFree(device)));
    process.kill(spare, "SIGCONT");
    await until("its heir", PATIENCE_MS, 20, async () => isKept(device, homeOf(node)) || null);
  }
});

test("X11: a command before the mount finds the disk free, until it has stopped", async (t) => {
  const device = await newDisk("checked");
  t.after(() => runner.reserveDisks([]));
  await runner.reserveDisks([await reservationOf("checked", device)]);
  const command = ["sh", "-c", `e2fsck -fp ${device}; echo $? >${folder}/checked.status; exec sleep 600`];
  const check = {
    type: "command",
    name: "checked.check",
    command,
    environment: {},
    startTimeout: PATIENCE_MS,
  } as const;
  await start(check);
  const status = await until("the check", PATIENCE_MS, 50, () =>
    sh("grep . checked.status").catch(() => null),
  );
  assert.equal(status.trim(), "0");
  await runner.reserveDisks(null);
  assert.ok(await isFree(device));
  await stop(check);
  await untilFree(device, false);
});

test("X11: a group's last stop fails while a job has taken its disk, also before the first mount", async (t) => {
  const device = await newDisk("taken");
  t.after(() => runner.reserveDisks([]));
  await runner.reserveDisks([await reservationOf("taken", device)]);
  const [member, command] = [memberOn("taken.data", device), ["sleep", "600"]];
  const early = {
    type: "command",
    name: "taken.early",
    command,
    environment: {},
    startTimeout: PATIENCE_MS,
  } as const;
  runner.retune([member]);
  for (const hasMounted of [true, false]) {
    await start(early);
    if (hasMounted) await start(member).then(() => stop(member));
    await untilFree(device, true);
    await sh(`mount ${device} taken.data`);
    // The holder repeats a failed stop as a kill.
    for (const end of [() => stop(early), () => runner.kill(early.name)])
      await assert.rejects(end(), /taken.data is in use without the group/);
    const next = newRunner();
    assert.deepEqual(await next.running(), [member.name]);
    await assert.rejects(next.kill(member.name), /taken.data is in use without the group/);
    next.close();
    await sh("umount taken.data");
    await runner.kill(early.name);
    assert.deepEqual(await runner.running(), []);
    await untilFree(device, false);
  }
});

test("X11: a mount that came before the reservation is reported, and is the last", async (t) => {
  const device = await newDisk("early");
  t.after(() => runner.reserveDisks([]));
  await sh(`mkdir -p byhand; mount ${device} byhand`);
  await runner.reserveDisks([await reservationOf("early", device)]);
  const busy = await outsider(t, `cd ${folder}/byhand`);
  await sh("umount -l byhand");
  assert.equal((await runner.probe(memberOn("early.data", device), false, ALONE))?.type, "active");
  busy.kill();
  await until("the keeper", PATIENCE_MS, 50, () => isKept(device, homeOf(node)) || null);
});

test("X11: a reservation follows the disk and not its name, and returns at boot", async (t) => {
  const [device, local] = [await newDisk("booted"), await newDisk("local")];
  const link = `${folder}/booted-link`;
  await sh(`ln -s ${device} ${link}`);
  const home = homeOf(`${node}/booted`);
  const deps = {
    home,
    diskNotes: [`${folder}/lost/note`, `${folder}/note`],
    isInUse: () => false,
    now: bootNow,
    warn: assert.fail,
  };
  t.after(() => endKeepers(keepersIn(home)));
  const holder = new ReservedDisks(deps);
  await holder.set([{ ...(await reservationOf("booted", link)), freeUntil: Number.POSITIVE_INFINITY }]);
  holder.close();
  await endKeepers(keepersIn(home));
  await sh(`ln -sfn ${local} ${link}`);
  const boot = new ReservedDisks(deps);
  await boot.set(null);
  boot.close();
  assert.ok(await isFree(local));
  // A container with the kernel's /dev does not search.
  if (isContainer) await sh(`ln -sfn ${device} ${link}`);
  await untilFree(device, false);
  const wiped = new ReservedDisks({ ...deps, diskNotes: [] });
  await wiped.set(null);
  assert.ok(!(await isFree(device)));
});

test("X11: a vacant group's disk is reserved at the deadline, without the daemon", async (t) => {
  const device = await newDisk("frozen");
  const home = homeOf(`${node}/frozen`);
  t.after(() => endKeepers(keepersIn(home)));
  const disks = new ReservedDisks({ home, isInUse: () => false, now: () => 0, warn: assert.fail });
  await disks.set([{ ...(await reservationOf("frozen", device)), freeUntil: bootNow() + 300 }]);
  disks.close();
  await untilFree(device, false);
});

test("X11: udev's rule returns when a new device is reserved", async (t) => {
  const device = await newDisk("late");
  const disk = { ...(await reservationOf("late", device)), name: `${folder}/late-link` };
  await sh(`cp late.img late-copy.img; wipefs -qa ${device}`);
  t.after(() => runner.reserveDisks([]));
  await runner.reserveDisks([disk]);
  const rule = readFileSync(new URL("../../../packaging/udev/94-leasehold.rules", import.meta.url), "utf8");
  const command = /RUN\+="(.*)"/.exec(rule)![1]!.replace(/\S+$/, "'$&'");
  await sh(`dd if=late-copy.img of=late.img conv=notrunc status=none; ln -s ${device} late-link; ${command}`);
  assert.ok(isKept(device, homeOf(node)));
});

test("X10, X11: a disk is known and reserved although it has a second signature", async (t) => {
  await sh("truncate -s 128M ambiguous.img; mkfs.ext4 -q ambiguous.img");
  const device = await attach("ambiguous.img");
  const disk = await reservationOf("ambiguous", device);
  const labelsOfZfs = `perl -e 'print pack("Q< Q< x1008", 0x00bab10c, 5000) x 512'`;
  await sh(`${labelsOfZfs} | dd of=${device} bs=512K seek=255 iflag=fullblock conv=fsync status=none`);
  await assert.rejects(sh(`blkid -p ${device}`), /ambivalent/);
  const { found } = await runner.survey(memberOn("ambiguous.data", device), { sought: [], isKnown: false });
  assert.equal(found?.fileSystem, disk.fileSystem);
  t.after(() => runner.reserveDisks([]));
  await runner.reserveDisks([disk]);
  await untilFree(device, false);
});

test("X11: a disk stays reserved when its link turns to a snapshot", async (t) => {
  const device = await newDisk("live");
  await sh(`cp live.img snapshot.img; ln -s ${device} live-link`);
  const snapshot = await attach("snapshot.img");
  t.after(() => runner.reserveDisks([]));
  await runner.reserveDisks([await reservationOf("live", `${folder}/live-link`)]);
  await sh(`ln -sfn ${snapshot} live-link`);
  await untilFree(snapshot, false);
  await sh("sleep 0.2");
  assert.ok(!(await isFree(device)));
});

test("X11: a disk without a WWID is reserved at the boot after a new mkfs", async (t) => {
  const device = await newDisk("formatted");
  const home = homeOf(`${node}/formatted`);
  const deps = {
    home,
    diskNotes: [`${folder}/formatted.note`],
    isInUse: () => false,
    now: bootNow,
    warn: assert.fail,
  };
  t.after(() => endKeepers(keepersIn(home)));
  const [standby, former] = [new ReservedDisks(deps), await reservationOf("formatted", device)];
  await standby.set([former]);
  await standby.saw("formatted", device, former.fileSystem);
  await sh("mkfs.ext4 -qF formatted.img");
  await standby.saw(
    "formatted",
    device,
    (await reservationOf("formatted", `${folder}/formatted.img`)).fileSystem,
  );
  standby.close();
  await endKeepers(keepersIn(home));
  const booted = new ReservedDisks(deps);
  t.after(() => booted.close());
  for (const disks of [null, [former]]) {
    await booted.set(disks);
    await untilFree(device, false);
  }
  await booted.set([{ ...former, freeUntil: Number.POSITIVE_INFINITY }]);
  assert.ok(await isFree(device));
});

test("X11: a machine that joins under a new name ends the keepers of its former one", async (t) => {
  const device = await newDisk("renamed");
  await sh("mkdir renamed");
  const named = (name: string) => {
    const [home, diskNotes] = [homeOf(`${node}/${name}`), [`${folder}/renamed/reserved-disks.${name}`]];
    t.after(() => endKeepers(keepersIn(home)));
    return new ReservedDisks({ home, diskNotes, isInUse: () => false, now: bootNow, warn: assert.fail });
  };
  const former = named("gamma");
  await former.set([await reservationOf("renamed", device)]);
  former.close();
  await untilFree(device, false);
  await named("delta").set([]);
  assert.ok(await isFree(device));
});

test("X11: a program on a standby does not read what it has read before", async (t) => {
  const device = await newDisk("cached");
  t.after(() => runner.reserveDisks([]));
  await runner.reserveDisks([await reservationOf("cached", device)]);
  const lastBlock = () => sh(`dd if=${device} bs=4096 skip=4095 status=none | tr -d '\\0'`);
  assert.equal(await lastBlock(), "");
  await sh("printf holder | dd of=cached.img bs=4096 seek=4095 conv=notrunc status=none");
  await until("the new block", PATIENCE_MS, 200, async () => (await lastBlock()) === "holder" || null);
});

test("X11: each device of a Btrfs is reserved", { skip: noBtrfs || isContainer }, async (t) => {
  await sh("truncate -s 128M leg1.img leg2.img");
  const legs = [await attach("leg1.img"), await attach("leg2.img")];
  await sh(`mkfs.btrfs -q ${legs.join(" ")}`);
  t.after(() => runner.reserveDisks([]));
  const disk = await reservationOf("legs", legs[0]!);
  await runner.reserveDisks([{ ...disk, fileSystem: disk.fileSystem.replace("ext4", "btrfs") }]);
  for (const leg of legs) await untilFree(leg, false);
});

test("X11: an external log is reserved with its file system", { skip: isContainer }, async (t) => {
  t.after(() => runner.reserveDisks([]));
  const formats = {
    ext4: "mkfs.ext4 -qb4096 -O journal_dev $log; mkfs.ext4 -qb4096 -J device=$log $data",
    ...(existsSync("/sbin/mkfs.xfs") && { xfs: "mkfs.xfs -qK -l logdev=$log $data" }),
  };
  for (const [type, format] of Object.entries(formats)) {
    await sh(`truncate -s 320M ${type}-data.img; truncate -s 64M ${type}-log.img`);
    const [data, log] = [await attach(`${type}-data.img`), await attach(`${type}-log.img`)];
    await sh(`data=${data} log=${log}; ${format}`);
    const disk = await reservationOf(type, data);
    await runner.reserveDisks([{ ...disk, fileSystem: disk.fileSystem.replace("ext4", type) }]);
    await untilFree(log, false);
    await runner.reserveDisks([]);
    assert.ok(await isFree(log));
  }
});

test("X11: so is a journal that the disk gets later", { skip: isContainer }, async (t) => {
  t.after(() => runner.reserveDisks([]));
  await sh("truncate -s 16M later.img later-log.img; mkfs.ext4 -qb4096 -O ^has_journal later.img");
  await sh("mkfs.ext4 -qb4096 -O journal_dev later-log.img");
  const [data, log] = [await attach("later.img"), await attach("later-log.img")];
  await runner.reserveDisks([await reservationOf("later", data)]);
  await untilFree(data, false);
  // tune2fs refuses a reserved disk, and the holder runs it on another machine.
  const uuid = (await sh(`blkid -p -s UUID -o value ${log}`)).trim();
  await sh(`sleep 2; printf 'feature has_journal\\nssv journal_uuid ${uuid}\\n' | debugfs -wf - later.img`);
  await identityIn(memberOn("later.data", data));
  await untilFree(log, false);
});

test("X11: a disk is reserved although its link leads to a copy", { skip: isContainer }, async (t) => {
  const device = await newDisk("bypassed");
  await sh("cp bypassed.img preferred.img");
  await sh(`ln -s ${await attach("preferred.img")} bypass`);
  t.after(() => runner.reserveDisks([]));
  await runner.reserveDisks([{ ...(await reservationOf("bypassed", device)), name: `${folder}/bypass` }]);
  await untilFree(device, false);
});

test("X11: a copy is free again once it has another UUID", async (t) => {
  const device = await newDisk("original");
  await sh(`cp original.img former.img; ln -s ${device} original-link`);
  const copy = await attach("former.img");
  t.after(() => runner.reserveDisks([]));
  await runner.reserveDisks([
    { ...(await reservationOf("former", device)), name: `${folder}/original-link` },
  ]);
  await sh(`ln -sfn ${copy} original-link`);
  await untilFree(copy, false);
  await sh(`ln -sfn ${device} original-link; tune2fs -f -U random former.img`);
  // Any new device makes the keeper read again.
  await newDisk("news");
  await untilFree(copy, true);
  assert.equal(await isFree(device), false);
});
