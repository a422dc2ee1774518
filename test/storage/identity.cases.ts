/** Which disk a device is, on loop devices. test/e2e/shareddisk.test.ts runs this in a mount namespace. */

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { beforeEach, test } from "node:test";
import { lacksMount } from "../../consensus/ledger/knowndisks.ts";
import type { DiskIdentity } from "../../consensus/ledger/types.ts";
import { cgroupMount } from "../../services/agents/cgroup.ts";
import type { RunProgram } from "../../services/agents/resources/agent.ts";
import { describeLostWrites } from "../../services/agents/storage/btrfs.ts";
import { knownDisk } from "../../services/agents/storage/disks.ts";
import { ambiguityOf, identityOf, inspect } from "../../services/agents/storage/identity.ts";
import { listMounts } from "../../services/agents/storage/mounts.ts";
import { diskOf, NamedMounts } from "../../services/agents/storage/namedmounts.ts";
import { canReach, pathOf } from "../../services/agents/storage/signatures.ts";
import { folder, isMounted, node, outsider, resource, runner, sh, start, stop, warning } from "./bench.ts";
import {
  attach,
  emptyEarlierDisks,
  identityIn,
  isContainer,
  memberOn,
  newDisk,
  noAgents,
  noBtrfs,
  noXfs,
  withId,
  writeTable,
} from "./loops.ts";

beforeEach(emptyEarlierDisks);

const run: RunProgram = async ([program = "", ...words]) => {
  const { status, stdout } = spawnSync(program, words, { encoding: "utf8" });
  return { status, output: stdout, summary: "" };
};

test("X10: a start mounts only the disk that its round has looked for", async () => {
  const [right, wrong] = [await newDisk("right"), await newDisk("wrong")];
  const link = `${folder}/meant`;
  const agent = resource("meant.agent", "ocf", "heartbeat:Filesystem", {
    device: link,
    directory: `${folder}/meant.data`,
    fstype: "ext4",
  });
  const clearedDisk = await identityIn(memberOn("meant.data", right));
  await sh("mkdir meant.data");
  for (const member of [memberOn("meant.data", link), ...(noAgents ? [] : [agent])]) {
    const refuses = async (cleared: typeof clearedDisk | null, why: RegExp) => {
      await assert.rejects(start({ ...member, clearedDisk: cleared }), why);
      await stop(member);
      assert.ok(!isMounted(`${folder}/meant.data`));
    };
    await sh("rm -f meant");
    await refuses(null, /has no block device/);
    await sh(`ln -s ${wrong} meant`);
    await refuses(null, /has appeared after the probes/);
    await refuses(clearedDisk, /is another disk here.* leasehold forget meant/);
    await sh(`ln -sfn ${right} meant`);
    await start({ ...member, clearedDisk });
    assert.partialDeepStrictEqual(await runner.survey(member, { sought: [], isKnown: false }), {
      found: { fileSystem: clearedDisk.fileSystem, medium: clearedDisk.medium },
      isMounted: true,
    });
    await stop(member);
  }
});

test("X10: a copy from before the group's mount is not the group's disk", async () => {
  const device = await newDisk("cloned");
  const member = memberOn("cloned.data", device);
  await sh("cp cloned.img clone.img");
  await start(member);
  const clearedDisk = await identityIn(member);
  await stop(member);
  const isOld = async () => (await runner.survey(member, { sought: [clearedDisk], isKnown: true })).isOldCopy;
  assert.equal(await isOld(), undefined);
  await sh(`dd if=clone.img of=${device} bs=1M conv=fsync status=none`);
  assert.equal(await isOld(), true);
  await assert.rejects(start({ ...member, clearedDisk }), /is a copy here.* leasehold forget cloned/);
  await stop(member);
  await start(member);
  const renewed = await runner.survey(member, { sought: [clearedDisk], isKnown: true });
  assert.equal(renewed.mounts, (await identityIn(member)).mounts);
  await stop(member);
  await sh(`tune2fs -C 0 ${device}; e2fsck -fp ${device}`);
  assert.equal(await isOld(), undefined);
});

test("X10: a check that sets the last mount back is told from a copy, and from a check of one", async () => {
  const device = await newDisk("repaired");
  const member = memberOn("repaired.data", device);
  const look = async (known: DiskIdentity) => {
    const { isOldCopy, isSetBack } = await runner.survey(member, { sought: [known], isKnown: true });
    return { isOldCopy, isSetBack };
  };
  await start(member);
  await stop(member);
  const known = await identityIn(member);
  await sh(`E2FSCK_TIME=$(($(date +%s) - 120)) e2fsck -fy ${device} || [ $? = 1 ]`);
  assert.deepEqual(await look(known), { isOldCopy: true, isSetBack: true });
  const mountedSince = { ...known, mounts: known.mounts!.replace(/^\d+/, (time) => `${Number(time) + 60}`) };
  assert.deepEqual(await look(mountedSince), { isOldCopy: true, isSetBack: undefined });
  await sh(`cp repaired.img repaired-copy.img; mkfs.ext4 -qF ${device}`);
  await look(known);
  await sh(`dd if=repaired-copy.img of=${device} bs=1M conv=fsync status=none`);
  assert.equal((await look(known)).isSetBack, undefined, "it has had another file system in between");
});

test("X10: two subvolumes report one last mount, from after their starts", { skip: noBtrfs }, async () => {
  await sh("truncate -s 300M pair.img; mkfs.btrfs -qK pair.img");
  const device = await attach("pair.img");
  const [one, two] = [memberOn("pair.one", device), memberOn("pair.two", device)];
  const request = { sought: [await identityIn(one)], isKnown: true };
  await start(one);
  const early = await runner.survey(one, request);
  await start(two);
  const ofTwo = await runner.survey(two, { ...request, isDue: true });
  const ofOne = await runner.survey(one, { ...request, isDue: true });
  await stop(two);
  await stop(one);
  assert.equal(ofOne.mounts, ofTwo.mounts);
  assert.ok(Number(ofOne.mounts) > Number(early.mounts));
});

test("X10: a half of a Btrfs mirror that lags is named", { skip: noBtrfs }, async () => {
  await sh("truncate -s 300M half1.img half2.img; mkfs.btrfs -qK -d raid1 -m raid1 half1.img half2.img");
  await sh("cp half1.img lagging.img");
  const devices = [await attach("half1.img"), await attach("half2.img")];
  const member = memberOn("half.data", devices[0]!, `device=${devices[1]}`);
  await start(member);
  await stop(member);
  const known = await identityIn(member);
  await sh(`dd if=lagging.img of=${devices[0]} bs=1M count=1 conv=fsync status=none`);
  const look = () => runner.survey(member, { sought: [known], isKnown: true });
  assert.match((await look()).ambiguity ?? "", new RegExp(`^${devices[0]} lacks the last writes`));
  const atStart = {
    ...known,
    mounts: (await identityOf({ disk: knownDisk(devices[0]!), image: null }, run))!.mounts!,
  };
  const since = await runner.survey(member, { sought: [atStart], isKnown: true });
  assert.match(since.ambiguity ?? "", /lacks the last writes/, "also if it has the recorded mount");
  await sh(`dd if=/dev/zero of=${devices[1]} bs=1M count=1 conv=fsync status=none`);
  const { isOldCopy, isSetBack } = await look();
  assert.deepEqual([isOldCopy, isSetBack], [true, undefined], "once the newer half is lost");
});

test("X10: so is one that has returned during the mount", { skip: noBtrfs }, async (t) => {
  await sh("truncate -s 300M away1.img away2.img; mkfs.btrfs -qK -d raid1 -m raid1 away1.img away2.img");
  const devices = [await attach("away1.img"), await attach("away2.img")];
  const usual = memberOn("away.data", devices[0]!, `device=${devices[1]}`);
  const member = { ...usual, monitor: { ...usual.monitor, every: 200 } };
  await start(member);
  t.after(() => stop(member));
  const write = "echo new >away.data/file; sync -f away.data";
  await sh(`chattr +i away2.img; ${write}`).finally(() => sh(`chattr -i away2.img`));
  await sh(write);
  if (!/write_io_errs +[1-9]/.test(await sh("btrfs device stats away.data")))
    return t.skip("this folder's file system lets an open file be written all the same");
  assert.match(await warning(/has missed writes/), /device 2 of the Btrfs/);
  const { fileSystem } = await identityIn(member);
  assert.match(describeLostWrites(fileSystem, "data") ?? "", /^device 2 of the Btrfs data/);
  await sh("btrfs device stats -z away.data");
  assert.equal(describeLostWrites(fileSystem, "data"), null);
});

test("X10: so is any other device of a Btrfs that lags", { skip: noBtrfs }, async () => {
  await sh("truncate -s 300M span1.img span2.img; mkfs.btrfs -qK -d single span1.img span2.img");
  await sh("cp span2.img span2.copy");
  const devices = [await attach("span1.img"), await attach("span2.img")];
  const member = memberOn("span.data", devices[0]!, `device=${devices[1]}`);
  await start(member);
  const known = await identityIn(member);
  await stop(member);
  const look = () => runner.survey(member, { sought: [known], isKnown: true });
  assert.equal((await look()).ambiguity, undefined);
  await sh("mount -t tmpfs hidden /sys/fs");
  const { ambiguity } = await look().finally(() => sh("umount /sys/fs"));
  assert.match(ambiguity ?? "", /bind that into this container/);
  await sh(`dd if=span2.copy of=${devices[1]} bs=1M count=1 conv=fsync status=none`);
  assert.match((await look()).ambiguity ?? "", new RegExp(`^${devices[1]} lacks the last writes`));
  await assert.rejects(start({ ...member, clearedDisk: known }), /lacks the last writes/);
  await stop(member);
});

for (const [type, skip] of [
  ["xfs", noXfs],
  ["btrfs", noBtrfs],
] as const)
  test(`X10: so it is with ${type}, at each mount`, { skip }, async () => {
    await sh(`truncate -s 300M aged-${type}.img; mkfs.${type} -qK aged-${type}.img`);
    const member = memberOn(`aged-${type}.data`, await attach(`aged-${type}.img`));
    for (const round of ["first", "second"]) {
      const copy = await identityIn(member);
      await start(member);
      const { mounts = "" } = await runner.survey(member, { sought: [copy], isKnown: true });
      await stop(member);
      assert.ok(lacksMount(copy, { ...copy, mounts }), round);
      assert.equal(
        (await runner.survey(member, { sought: [{ ...copy, mounts }], isKnown: true })).isOldCopy,
        undefined,
      );
    }
  });

test("a mount that fails names the cause, and not the superblock", async () => {
  const refuses = async (device: string, parameters: Record<string, string>, why: RegExp) => {
    const member = resource("odd.data", "filesystem", device, { at: `${folder}/odd`, ...parameters });
    await assert.rejects(start(member), why);
    await stop(member);
  };
  const device = await newDisk("odd");
  await refuses(device, { type: "btrfs" }, /has ext4, and the member says btrfs/);
  await refuses(device, { options: "inode64" }, /has ext4, and Linux refuses .* options/);
  await sh(`truncate -s 8M bare.img whole.img; ${writeTable("whole.img", 4)}`);
  await refuses(await attach("bare.img"), {}, /has no file system/);
  await refuses(await attach("whole.img"), {}, /has a partition table/);
  const formats = { "mkfs.ext4 -qF": false, "mkfs.btrfs -qf": noBtrfs, "mkfs.xfs -qKf": noXfs };
  for (const [format] of Object.entries(formats).filter(([, isMissing]) => !isMissing)) {
    await sh(`rm -f short.img; truncate -s 400M short.img; ${format} short.img; truncate -s 300M short.img`);
    await refuses(await attach("short.img"), {}, /has 400 MiB, and the disk 300 MiB here/);
  }
});

test("X10: a start names the mounted copy that keeps XFS from its disk", { skip: noXfs }, async (t) => {
  await sh("truncate -s 300M twin.img; mkfs.xfs -qK twin.img; cp twin.img twin2.img; mkdir backup");
  const member = memberOn("twin.data", await attach("twin.img"));
  await sh(`mount ${await attach("twin2.img")} backup`);
  t.after(() => sh("umount backup"));
  await assert.rejects(start(member), /at \S+backup has the same.*-o nouuid/);
  await stop(member);
});

test("X10: a disk is found under another name, and without its agent", async () => {
  const device = await newDisk("sought");
  const sought = [await identityIn(memberOn("sought.data", device))];
  const parameters = { device, directory: `${folder}/sought` };
  const members = [
    memberOn("sought.data", `${folder}/missing`),
    memberOn("sought.data", await newDisk("unrelated")),
    resource("sought.agent", "ocf", "absent:Filesystem", parameters),
  ];
  const uses = async () => {
    const found = [];
    for (const member of members) found.push((await runner.survey(member, { sought, isKnown: true })).use);
    return found;
  };
  await sh(`mkdir forgotten; mount ${device} forgotten`);
  for (const use of await uses()) assert.match(use ?? "", /by the mount at .*forgotten/);
  await sh("umount forgotten");
  assert.deepEqual(await uses(), [undefined, undefined, undefined]);
});

test("X10: a disk whose medium has no name is found by its file system", { skip: noBtrfs }, async () => {
  await sh("truncate -s 128M unnamed.img; mkfs.btrfs -q unnamed.img");
  const device = await attach("unnamed.img");
  const request = { sought: [await identityIn(memberOn("unnamed.data", device))], isKnown: true };
  const use = async () => (await runner.survey(memberOn("unnamed.data", "/dev/missing"), request)).use;
  await sh(`mkdir unnamed; mount ${device} unnamed`);
  assert.match((await use()) ?? "", /by the mount at .*unnamed/);
  await sh("umount unnamed");
  assert.equal(await use(), undefined);
});

test("X10: a mount is found if only the record or only this node has an id of the disk", async (t) => {
  const device = await newDisk("plain");
  const { fileSystem } = await identityIn(memberOn("plain.data", device));
  await sh(`mkdir plain; mount ${device} plain`);
  t.after(() => sh("umount plain"));
  for (const medium of ["wwid naa.1", ""]) {
    const request = { sought: [{ fileSystem, medium }], isKnown: true };
    const { use } = await runner.survey(memberOn("plain.data", "/dev/missing"), request);
    assert.match(use ?? "", /by the mount at .*plain/);
  }
});

test("X10: a disk without an id is found after a lazy unmount, and while a program writes to it", async (t) => {
  const device = await newDisk("virtio");
  const inSysfs = `/sys/block/${basename(device)}/loop`;
  await sh(`mount -t tmpfs none ${inSysfs}; mkdir virtio`);
  t.after(() => sh(`umount ${inSysfs}`));
  const request = { sought: [await identityIn(memberOn("virtio.data", device))], isKnown: true };
  const use = async () => (await runner.survey(memberOn("virtio.data", "/dev/missing"), request)).use;
  for (const script of [`mount ${device} virtio; exec 3>virtio/log; umount -l virtio`, `exec 3>${device}`]) {
    const writer = await outsider(t, `cd ${folder}; ${script}`);
    assert.match((await use()) ?? "", /lazy unmount|writes to it/, script);
    writer.kill();
    await once(writer, "exit");
    assert.equal(await use(), undefined);
  }
});

test("X6: a disk is not mounted over the folder that a container writes to", async (t) => {
  const member = memberOn("early.data", await newDisk("early"));
  const [at, cgroup] = [member.parameters.at, `${cgroupMount()}/leasehold/${node}/@${"c0".repeat(32)}`];
  await sh(`mkdir -p ${at}/db volume ${cgroup} bin; : >bin/docker; mount --bind bin /usr/local/bin`);
  t.after(() => sh("umount /usr/local/bin"));
  const script = `echo 0 >${cgroup}/cgroup.procs; mount --bind ${at}/db ${folder}/volume`;
  const container = await outsider(t, script, ["unshare", "--mount"]);
  assert.match((await runner.probe(member))?.why ?? "", /the container c0c0c0c0c0c0 uses/);
  await assert.rejects(start(member), /the container c0c0/);
  await stop(member);
  container.kill();
  await once(container, "exit");
  assert.equal(await runner.probe(member), null);
});

test("X10: a name is unrelated only if the group's disk is free, also after a lazy unmount", async (t) => {
  const [shared, local] = [await newDisk("shared"), await newDisk("local")];
  const member = memberOn("order.data", `${folder}/order`);
  await sh(`ln -s ${shared} order; mkdir shared local; mount ${shared} shared; mount ${local} local`);
  t.after(() => sh("umount local"));
  const sought = [{ ...(await identityIn(member)), medium: "" }];
  const isUnrelated = async () => (await runner.survey(member, { sought, isKnown: true })).isUnrelated;
  await runner.probe(member);
  await sh(`ln -sfn ${local} order`);
  assert.equal(await isUnrelated(), undefined);
  const writer = await outsider(t, `exec 3>${folder}/shared/log`);
  await sh("umount -l shared");
  assert.equal(await isUnrelated(), undefined);
  writer.kill();
  await once(writer, "exit");
  assert.equal(await isUnrelated(), true);
  await sh(`ln -sfn ${shared} order`);
  assert.equal(await runner.probe({ ...member, sought }), null, "the other disk does not count any more");
  const renewed = [await identityIn(memberOn("order.other", local))].flatMap((each) => each ?? []);
  for (const known of [[], renewed])
    assert.match(
      (await runner.probe({ ...member, sought: known }))?.why ?? "",
      /the disk that was/,
      "after forget",
    );
});

test("X10: a system disk with partitions is unrelated", { skip: isContainer }, async (t) => {
  await sh(`truncate -s 32M booted.img; ${writeTable("booted.img", 16)}`);
  const whole = await attach("booted.img");
  await sh(`partx --update ${whole}; mkfs.ext4 -q ${whole}p1; mkdir booted; mount ${whole}p1 booted`);
  t.after(() => sh(`umount booted; partx --delete ${whole}`));
  const request = { sought: [{ fileSystem: "ext4 0123", medium: "" }], isKnown: true };
  assert.equal((await runner.survey(memberOn("booted.data", whole), request)).isUnrelated, true);
});

test("X6: a holder's stop waits for its own disk, and not for a stranger that its name has meant", async (t) => {
  const [own, other] = [await newDisk("held"), await newDisk("beside")];
  const named = memberOn("held.data", `${folder}/link`);
  await sh(`ln -s ${own} link; mkdir beside second; mount ${other} beside`);
  t.after(() => sh("umount beside"));
  const member = { ...named, clearedDisk: await identityIn(named) };
  for (const last of [own, other]) {
    await sh(`ln -sfn ${own} link`);
    await start(member);
    await sh(`ln -sfn ${other} link; mount ${own} second`);
    await assert.rejects(stop(member, 10_000), /by the mount at .*second/);
    await sh(`ln -sfn ${last} link; umount second`);
    await stop(member);
  }
});

test("X5: a line in fstab is known by the disk's identity while the member's name is absent", async (t) => {
  const device = await newDisk("absent");
  const identity = (await identityIn(memberOn("absent.data", device)))!;
  const member = { ...memberOn("absent.data", "/dev/mapper/absent"), sought: [identity] };
  await sh(": >fstab; mount --bind fstab /etc/fstab");
  t.after(() => sh("umount /etc/fstab"));
  for (const what of [device, identity.fileSystem.replace("ext4 ", "UUID=")]) {
    writeFileSync(`${folder}/fstab`, `${what} /backup ext4 nofail`);
    assert.match((await runner.probe(member))?.why ?? "", /remove that line/);
  }
});

test("a start reads a partition that another node has grown", { skip: isContainer }, async (t) => {
  const table = (megabytes: number) => writeTable("grown.img", megabytes);
  await sh(`truncate -s 64M grown.img; ${table(16)}`);
  const whole = await attach("grown.img");
  t.after(() => sh(`partx --delete ${whole}`));
  await sh(`partx --update ${whole}; mkfs.ext4 -q ${whole}p1; ${table(32)}`);
  const member = memberOn("grown.data", `${whole}p1`);
  await start(member);
  await stop(member);
  assert.equal(Number(await sh(`blockdev --getsize64 ${whole}p1`)), 32 << 20);
});

test("a grown partition is read before its check", { skip: isContainer || noAgents }, async (t) => {
  await sh(`truncate -s 64M wide.img; ${writeTable("wide.img", 16)}`);
  const whole = await attach("wide.img");
  t.after(() => sh(`partx --delete ${whole}`));
  await sh(`partx --update ${whole}; ${writeTable("wide.img", 32)}`);
  await sh("mkfs.ext4 -Fq -O ^has_journal -E offset=1048576 wide.img 32M");
  await sh("debugfs -w -R 'ssv state 0' 'wide.img?offset=1048576' 2>&1");
  const parameters = { device: `${whole}p1`, directory: `${folder}/wide`, fstype: "ext4" };
  const member = resource("wide.data", "ocf", "heartbeat:Filesystem", parameters);
  await start(member);
  await stop(member);
  assert.match(await sh(`dumpe2fs -h ${whole}p1 2>&1`), /state: +clean$/m);
});

test("X12: a node reaches a disk by its partition table, although it lacks the partitions", async () => {
  await sh(`truncate -s 2M table.img; ${writeTable("table.img", 1, process.pid)}`);
  const id = `uuid:${(await sh("blkid -p -s PTUUID -o value table.img")).trim()}`;
  assert.equal(await canReach(id, listMounts()), false);
  await attach("table.img");
  assert.equal(await canReach(id, listMounts()), true);
});

test("X12: a partition of the system's own disk is a clone, and one of another disk is not", async (t) => {
  await sh("truncate -s 24M cloned.img; mkdir system");
  const whole = await attach("-P cloned.img");
  await sh(`addpart ${whole} 1 2048 16384; addpart ${whole} 2 20480 16384`);
  if (!existsSync(`${whole}p2`)) return t.skip("this machine makes no nodes for partitions");
  await sh(`mkfs.ext4 -q ${whole}p1; mkfs.ext4 -q ${whole}p2; mount ${whole}p2 system`);
  const mount = listMounts().find(({ at }) => at === `${folder}/system`)!;
  await sh("umount system");
  const id = `uuid:${(await sh(`blkid -p -s UUID -o value ${whole}p1`)).trim()}`;
  assert.deepEqual([await canReach(id, [mount]), await canReach(id, [{ ...mount, at: "/" }])], [true, false]);
});

test("X12: a disk whose lowest layer has no signature is known by its size", async () => {
  await sh("truncate -s 19M blank.img");
  const below = await attach("blank.img");
  const size = (await sh(`blockdev --getsz ${below}`)).trim();
  const reaches = (mark: string) => canReach(`uuid:inside ${mark}:${size}`, listMounts());
  assert.deepEqual([await reaches("size"), await reaches("blank")], [false, true]);
});

test("X12: another disk at a member's place is not the member's", async () => {
  const [own, other] = [await newDisk("own"), await newDisk("stray")];
  const named = new NamedMounts({
    runtimeDirectory: folder,
    now: () => 0,
    mountsOfMachine: () => [],
    pathOf,
  });
  const history = { phaseOf: () => undefined, isNoted: () => false, cameWithStart: () => false };
  const isNamed = async (device: string): Promise<boolean> => {
    await sh(`mkdir -p place.data; mount ${device} place.data`);
    const table = listMounts().filter(({ at }) => at === `${folder}/place.data`);
    await sh("umount place.data");
    return named.in(table, [memberOn("place.data", own)], history).has(diskOf(table[0]!));
  };
  assert.deepEqual([await isNamed(other), await isNamed(own)], [false, true]);
});

test("X10: a UUID that a snapshot has too is ambiguous, and so is every name that goes by order", async () => {
  const device = await newDisk("twin");
  const member = memberOn("twin.data", `UUID=${(await sh(`blkid -p -s UUID -o value ${device}`)).trim()}`);
  const ambiguity = async (spec = member) =>
    (await runner.survey(spec, { sought: [], isKnown: false })).ambiguity;
  await attach("twin.img");
  assert.equal(await ambiguity(), undefined, "a second path");
  // The signature of an ISO image lies where ext4 keeps nothing that blkid reads.
  await sh("truncate -r twin.img reused.img; mkfs.ext4 -q reused.img");
  await sh(String.raw`printf '\1CD001\1' | dd of=reused.img bs=1 seek=32768 conv=notrunc status=none`);
  assert.equal((await sh(`blkid -p ${await attach("reused.img")} >/dev/null 2>&1 || echo $?`)).trim(), "8");
  assert.equal(await ambiguity(), undefined, "another disk with two signatures");
  await sh("cp twin.img snapshot.img");
  const snapshot = await attach("snapshot.img");
  assert.match((await ambiguity()) ?? "", new RegExp(`may mean .*${snapshot}\\b`));
  assert.match((await ambiguity(memberOn("twin.data", device))) ?? "", /one is a copy/);
  const byOrder = (await sh(`cp -a ${snapshot} rbd0; echo $PWD/rbd0`)).trim();
  assert.match((await ambiguity(memberOn("twin.data", byOrder))) ?? "", /one is a copy/);
  const link = (await sh(`ln -s ${snapshot} turned; echo $PWD/turned`)).trim();
  assert.match((await ambiguity(memberOn("twin.data", link))) ?? "", /one is a copy/);
  const { found } = await runner.survey(memberOn("twin.data", device), { sought: [], isKnown: false });
  const disk = { path: device, number: (await sh(`stat -c %Hr:%Lr ${device}`)).trim() };
  const bySlot = [
    "by-path/pci-0000:00:05.0",
    "by-id/ata-QEMU_HARDDISK_QM00003",
    "by-id/scsi-0QEMU_drive-scsi1",
  ];
  for (const name of [...bySlot, "by-id/scsi-SATA_QEMU_HARDDISK_QM00003"])
    assert.match((await ambiguityOf(`/dev/disk/${name}`, disk, found!, [])) ?? "", /one is a copy/, name);
  assert.equal(await ambiguityOf("/dev/disk/by-id/wwn-0x5000c500a1b2c3d4", disk, found!, []), null);
});

test("X10: so is the UUID of a Btrfs, and a start does not mount either", { skip: noBtrfs }, async () => {
  await sh("truncate -s 120M one.img two.img");
  const [one, two] = [await attach("one.img"), await attach("two.img")];
  await sh(`mkfs.btrfs -q ${one} ${two}`);
  const member = memberOn("pool.data", `UUID=${(await sh(`blkid -p -s UUID -o value ${one}`)).trim()}`);
  const survey = () => runner.survey(member, { sought: [], isKnown: false });
  const { found: clearedDisk, ambiguity } = await survey();
  assert.deepEqual([ambiguity, clearedDisk?.fileSystem.split(" ")[0]], [undefined, "btrfs"]);
  await sh("cp --sparse=always two.img old.img");
  await attach("old.img");
  const byId = async (path: string) => {
    const disk = { path, number: (await sh(`stat -c %Hr:%Lr ${path}`)).trim() };
    return ambiguityOf("/dev/disk/by-id/wwn-0x5000c500a1b2c3d4", disk, clearedDisk!, []);
  };
  assert.match(
    (await byId(one)) ?? "",
    /Btrfs may take .* detach the copy/,
    "an id names only one of its devices",
  );
  assert.equal(await byId(two), null);
  assert.match((await survey()).ambiguity ?? "", /one is a copy/);
  await assert.rejects(start({ ...member, clearedDisk: clearedDisk! }), /one is a copy/);
  await stop(member);
});

test("X10: a disk keeps its identity beside the signature of a former file system", async () => {
  const device = await newDisk("reused-btrfs");
  const member = memberOn("former.data", device);
  const identity = await identityIn(member);
  await sh(`printf _BHRfS_M | dd of=${device} bs=1 seek=65600 conv=notrunc,fsync status=none`);
  assert.equal((await sh(`blkid -p ${device} >/dev/null 2>&1 || echo $?`)).trim(), "8");
  assert.deepEqual(await identityIn(member), identity);
});

test("a disk with large sectors can be read", { skip: noXfs }, async (t) => {
  await sh("truncate -s 400M sectors.img; mkfs.xfs -qK -b size=16k -s size=16k sectors.img");
  const device = await attach("--sector-size 16384 sectors.img").catch(() => null);
  if (device === null) return t.skip("this kernel has no sectors above 4096 bytes");
  assert.match((await identityIn(memberOn("wide.data", device))).fileSystem, /^xfs /);
});

test("X10: a Btrfs is known by the ids of its devices", { skip: noBtrfs }, async (t) => {
  await sh("truncate -s 120M leg1.img leg2.img");
  const [one, two] = [await attach("leg1.img"), await attach("leg2.img")];
  await sh(`mkfs.btrfs -q ${one} ${two}`);
  await withId(t, one, "1");
  await withId(t, two, "2");
  const member = memberOn("legs.data", one);
  const found = await identityIn(member);
  assert.deepEqual(found.parts, ["wwid naa.1", "wwid naa.2"]);
  const clearedDisk = { ...found, parts: ["wwid naa.1", "wwid naa.9"] };
  await assert.rejects(start({ ...member, clearedDisk }), /has another device here/);
  await stop(member);
  await start({ ...member, clearedDisk: found });
  assert.partialDeepStrictEqual(await runner.survey(member, { sought: [clearedDisk], isKnown: true }), {
    parts: found.parts,
  });
  await stop(member);
});

test("X10: an external log is known by its id, and a start does not choose between it and its copy", async (t) => {
  await sh("truncate -s 16M log.img logged.img; mkfs.ext4 -q -b 4096 -O journal_dev log.img");
  const [log, device] = [await attach("log.img"), await attach("logged.img")];
  await sh(`mkfs.ext4 -q -b 4096 -J device=${log} ${device}`);
  await withId(t, log, "7");
  const members = ["", `journal_path=${log}`].map((options) => memberOn("logged.data", device, options));
  for (const member of members) assert.deepEqual((await identityIn(member)).parts, ["wwid naa.7"]);
  const clearedDisk = await identityIn(members[0]!);
  const withFaultyLog: RunProgram = (words) =>
    run(words.at(-1) === log && words.join(" ").includes("0xc03b3998") ? ["false"] : words);
  const seen = await inspect(members[0]!, { disk: knownDisk(device), image: null }, [], withFaultyLog);
  assert.match(seen?.ambiguity ?? "", /the journal of .* cannot be read/);
  await sh("cp log.img oldlog.img");
  await attach("oldlog.img");
  for (const member of members) {
    await assert.rejects(start({ ...member, clearedDisk }), /its log may be .* a copy/);
    await stop(member);
  }
});
