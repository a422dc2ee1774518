/** Programs that write to a disk without mounting it. test/e2e/shareddisk.test.ts runs this in a mount namespace. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { test } from "node:test";
import { knownDisk } from "../../services/agents/storage/disks.ts";
import { watchWrites } from "../../services/agents/storage/writers.ts";
import { until } from "../lab/shell.ts";
import { folder, outsider, PATIENCE_MS, resource, runner, sh, start, stop } from "./bench.ts";
import {
  attach,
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

test("X9: a disk is in use while a program writes to it, and not while one reads it", async (t) => {
  const device = await newDisk("restored");
  await outsider(t, `exec 7<${device}`);
  for (const source of [device, `${folder}/restored.img`]) {
    const member = memberOn("restored.data", source);
    assert.equal(await runner.probe(member), null);
    const writer = await outsider(t, `exec 7<>${source}`);
    assert.match((await runner.probe(member))?.why ?? "", /which writes to it/);
    writer.kill();
    await once(writer, "exit");
  }
});

test("X9: so it is by another node of the device, another name of the image, or the whole disk", {
  skip: isContainer,
}, async (t) => {
  await sh(`truncate -s 32M parted.img; ${writeTable("parted.img", 16)}`);
  const [device, whole] = [await newDisk("rescued"), await attach("parted.img")];
  t.after(() => sh(`partx --delete ${whole}`));
  await sh(
    `cp -a ${device} rescued.node; ln rescued.img rescued.link; partx -u ${whole}; mkfs.ext4 -q ${whole}p1`,
  );
  for (const [source, written] of [
    [device, `${folder}/rescued.node`],
    [`${folder}/rescued.img`, `${folder}/rescued.link`],
    [`${whole}p1`, whole],
  ] as const) {
    const member = memberOn("rescued.data", source);
    assert.equal(await runner.probe(member), null);
    const writer = await outsider(t, `exec 7<>${written}`);
    assert.match((await runner.probe(member))?.why ?? "", /which writes to it/, written);
    writer.kill();
    await once(writer, "exit");
  }
});

test("X9: sg_dd counts as a writer, and sg_inq does not", async (t) => {
  const device = await newDisk("copied");
  await sh("cp /bin/sleep sg_inq; cp /bin/sleep sg_dd");
  for (const [program, counts] of [
    ["sg_inq", false],
    ["sg_dd", true],
  ] as const) {
    const child = spawn("sh", ["-c", `exec ${folder}/${program} 60 7<>${device}`]);
    t.after(() => child.kill());
    await until(
      "its start",
      PATIENCE_MS,
      20,
      async () => readFileSync(`/proc/${child.pid}/comm`, "utf8").trim() === program || null,
    );
    assert.equal((await runner.probe(memberOn("copied.data", device))) !== null, counts);
  }
});

test("X9: a probe empties the cache that a writer has left", async (t) => {
  const device = await newDisk("cached");
  // Linux writes the cache out only at the last close.
  await outsider(t, `exec 7<${device}`);
  await sh(`echo restored | dd of=${device} bs=4k seek=4000 conv=sync status=none`);
  assert.equal(await runner.probe(memberOn("cached.data", device)), null);
  assert.match(await sh("dd if=cached.img bs=4k skip=4000 count=1 status=none"), /^restored/);
});

test("X9: and that of the whole disk around a partition", { skip: isContainer }, async (t) => {
  await sh(`truncate -s 32M around.img; ${writeTable("around.img", 16)}`);
  const whole = await attach("around.img");
  t.after(() => sh(`partx --delete ${whole}`));
  await sh(`partx -u ${whole}; mkfs.ext4 -q ${whole}p1`);
  await outsider(t, `exec 7<${whole}`);
  await sh(`echo restored | dd of=${whole} bs=4k seek=4000 conv=sync status=none`);
  assert.equal(await runner.probe(memberOn("around.data", `${whole}p1`)), null);
  assert.match(await sh("dd if=around.img bs=4k skip=4000 count=1 status=none"), /^restored/);
});

test("X9: the agent Filesystem mounts no disk that a program here writes to", {
  skip: noAgents,
}, async (t) => {
  const device = await newDisk("written");
  const member = resource("written.data", "ocf", "heartbeat:Filesystem", {
    device,
    directory: `${folder}/written`,
    fstype: "ext4",
  });
  const writer = await outsider(t, `exec 7<>${device}`);
  await assert.rejects(start(member), /which writes to it/);
  writer.kill();
  await once(writer, "exit");
  await stop(member);
});

test("X9: a writer of the whole disk counts on a node that lacks the partition", async (t) => {
  const whole = await newDisk("unparted");
  await withId(t, whole, "7300");
  const known = { fileSystem: "ext4 0123", medium: "wwid naa.7300, partition 1" };
  const use = async () =>
    (await runner.survey(memberOn("unparted.data", "/dev/absent1"), { sought: [known], isKnown: true })).use;
  assert.equal(await use(), undefined);
  await outsider(t, `exec 7<>${whole}`);
  assert.match((await use()) ?? "", /writes to it/);
});

for (const [how, id, isNamed] of [
  ["its id", "7401", false],
  ["an option", null, true],
  ["its signature", null, false],
] as const)
  test(`X9: so does a writer of another device of a Btrfs, which is known by ${how}`, {
    skip: noBtrfs,
  }, async (t) => {
    const images = [1, 2].map((number) => `two-${how.slice(-2)}${number}.img`);
    await sh(`truncate -s 128M ${images.join(" ")}; mkfs.btrfs -q ${images.join(" ")}`);
    const [one, two] = [await attach(images[0]!), await attach(images[1]!)];
    if (id !== null) await withId(t, two, id);
    else if (!isNamed) {
      const backing = `/sys/block/${basename(two)}/loop`;
      await sh(`mount -t tmpfs none ${backing}`);
      t.after(() => sh(`umount ${backing}`));
    }
    const member = memberOn("two.data", one, isNamed ? `device=${two}` : "");
    const known = await identityIn(member);
    const use = async () => (await runner.survey(member, { sought: [known], isKnown: true })).use ?? "";
    assert.equal(await use(), "");
    await outsider(t, `exec 7<>${two}`);
    assert.match(await use(), /writes to it/);
    await assert.rejects(start({ ...member, clearedDisk: known }), /writes to it/);
    await stop(member);
  });

test("X9: and of an ext4's journal, which a start finds whatever number its device has", async (t) => {
  await sh("truncate -s 16M log.img logged.img; mkfs.ext4 -q -b 4096 -O journal_dev log.img");
  const [first, device] = [await attach("log.img"), await attach("logged.img")];
  await sh(`mkfs.ext4 -q -b 4096 -J device=${first} ${device}; cp log.img moved.img; wipefs -qa ${first}`);
  const [log, member] = [await attach("moved.img"), memberOn("logged.data", device)];
  const clearedDisk = await identityIn(member);
  const writer = await outsider(t, `exec 7<>${log}`);
  assert.match(
    (await runner.survey(member, { sought: [clearedDisk], isKnown: true })).use ?? "",
    /writes to it/,
  );
  await assert.rejects(start({ ...member, clearedDisk }), /writes to it/);
  writer.kill();
  await once(writer, "exit");
  await stop(member);
  await start({ ...member, clearedDisk });
  await stop(member);
});

for (const [taken, size] of [
  ["at rest", 4096],
  ["during an earlier mount", 1024],
] as const)
  test(`X10: a copy of an external journal from ${taken} is not replayed`, async () => {
    const [name, isAtRest] = [`aged-${size}`, taken === "at rest"];
    await sh(`truncate -s 16M ${name}.log ${name}.img; mkfs.ext4 -qb${size} -O journal_dev ${name}.log`);
    const [log, device] = [await attach(`${name}.log`), await attach(`${name}.img`)];
    await sh(`mkfs.ext4 -qb${size} -J device=${log} ${device}`);
    const member = memberOn(`${name}.data`, device);
    await start(member);
    if (isAtRest) await stop(member);
    await sh(`cp ${name}.log ${name}.copy`);
    await stop(member);
    await start(member);
    const known = await identityIn(member);
    const beside = await attach(`${name}.copy`);
    const { mounts } = await runner.survey(member, { sought: [known], isKnown: true });
    assert.equal(mounts, known.mounts, "the holder keeps the record while it sees the copy");
    await sh(`cp ${name}.copy ${name}.old; wipefs -qa ${beside}`);
    await stop(member);
    assert.equal((await runner.survey(member, { sought: [known], isKnown: true })).isOldCopy, undefined);
    await sh(`dd if=${name}.old of=${log} conv=fsync status=none`);
    assert.equal((await runner.survey(member, { sought: [known], isKnown: true })).isOldCopy, true);
    await assert.rejects(start({ ...member, clearedDisk: known }), /or its external journal, is a copy here/);
    await stop(member);
  });

test("a start that lacks a further device names that", async () => {
  await sh("truncate -s 16M gone.img lone.img; mkfs.ext4 -q -b 4096 -O journal_dev gone.img");
  const [log, device] = [await attach("gone.img"), await attach("lone.img")];
  await sh(`mkfs.ext4 -q -b 4096 -J device=${log} ${device}; wipefs -qa ${log}`);
  const { ambiguity } = await runner.survey(memberOn("lone.data", device), { sought: [], isKnown: false });
  assert.match(ambiguity ?? "", /lacks its external journal/, "the node is unfit");
  for (const [options, cause] of [
    ["", /lacks its external journal \(UUID [\w-]+\) on this machine/],
    ["journal_path=/dev/absent", /lacks the device \/dev\/absent on this machine/],
  ] as const) {
    const member = memberOn("lone.data", device, options);
    await assert.rejects(start(member), cause);
    await stop(member);
  }
});

test("a node with an old copy of an XFS log is unfit", { skip: noXfs }, async () => {
  await sh("truncate -s 320M split.img; truncate -s 64M split.log");
  const [device, log] = [await attach("split.img"), await attach("split.log")];
  await sh(`mkfs.xfs -qK -l logdev=${log} ${device}`);
  const member = memberOn("split.data", device, `logdev=${log}`);
  const fault = async () => (await runner.survey(member, { sought: [], isKnown: false })).ambiguity;
  for (const step of ["true", "cp split.log split.old"]) {
    assert.equal(await fault(), undefined);
    await sh(step);
    await start(member);
    await stop(member);
  }
  assert.equal(await fault(), undefined);
  await sh(`dd if=split.old of=${log} bs=1M conv=fsync status=none`);
  assert.match((await fault()) ?? "", /is at most an old copy/);
  await assert.rejects(start(member), /is at most an old copy/);
  await stop(member);
});

test("a start names the missing devices of a Btrfs", { skip: noBtrfs }, async () => {
  await sh("truncate -s 128M half.img other-half.img");
  const [device, other] = [await attach("half.img"), await attach("other-half.img")];
  await sh(`mkfs.btrfs -q ${device} ${other}; wipefs -qa ${other}`);
  const member = memberOn("half.data", device);
  await assert.rejects(start(member), /lacks 1 of its 2 devices on this machine/);
  await stop(member);
});

test("a whole disk shows that it has been written to, without being opened", async () => {
  const path = await newDisk("watched");
  const written = watchWrites([knownDisk(path)!]);
  assert.deepEqual(written(), []);
  await sh(`echo | dd of=${path} bs=4k seek=4000 conv=sync,fsync status=none`);
  assert.equal(written().length, 1);
});
