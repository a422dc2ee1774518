/** One disk under two ids, on loop devices. test/e2e/shareddisk.test.ts runs this in a mount namespace. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { basename } from "node:path";
import { test } from "node:test";
import { listMounts } from "../../services/agents/storage/mounts.ts";
import { canReach } from "../../services/agents/storage/signatures.ts";
import { failure, folder, outsider, runner, sh, start, stop } from "./bench.ts";
import { attach, identityIn, memberOn, newDisk, noBtrfs, withId } from "./loops.ts";

test("X8: a refusal names the WWID that two disks share", async (t) => {
  const [one, two] = [await newDisk("tgt1"), await newDisk("tgt2")];
  for (const each of [one, two]) await withId(t, each, "6000");
  await sh(`mkdir stranger; mount ${two} stranger`);
  t.after(() => sh("umount stranger"));
  const found = await runner.probe(memberOn("tgt.data", one));
  assert.match(found?.why ?? "", /stranger.*has the same WWID, naa.6000; if it is another disk/);
});

test("X8: a mount stays sound when its link turns to a second path of the disk", async (t) => {
  const [first, second] = [await newDisk("paths"), await attach("paths.img")];
  for (const each of [first, second]) await withId(t, each, "6100");
  const usual = memberOn("paths.data", `${folder}/paths.link`);
  const member = { ...usual, monitor: { ...usual.monitor, every: 200 } };
  await sh(`ln -s ${first} paths.link`);
  await start(member);
  const other = await newDisk("otherpath");
  await sh(`ln -sfn ${second} paths.link; sleep 3; ln -sfn ${other} paths.link`);
  assert.match(await failure().finally(() => stop(member)), new RegExp(`now names ${other},`));
});

test("X10, X12: a second id hides neither the disk nor its mount, and a clone is none of it", async (t) => {
  const own = await newDisk("gate");
  await sh("cp gate.img gate-clone.img; mkdir gate");
  const [second, clone] = [await attach("gate.img"), await attach("gate-clone.img")];
  for (const [at, each] of [own, second, clone].entries()) await withId(t, each, `700${at}`);
  const member = memberOn("gate.data", own);
  const known = await identityIn(member);
  const useWith = async (device: string) => {
    await sh(`mount ${device} gate; sync -f gate`);
    return (await runner.survey(member, { sought: [known], isKnown: true }).finally(() => sh("umount gate")))
      .use;
  };
  // More often than the disk, or their superblocks could be equal within a second.
  for (const _ of [1, 2, 3]) assert.equal(await useWith(clone), undefined);
  assert.match((await useWith(second)) ?? "", /in use under another id/);
  await sh(`mount ${second} gate; sync -f gate`);
  const writer = spawn("sleep", ["60"], { cwd: `${folder}/gate` });
  await sh("umount -l gate");
  const { use } = await runner.survey(member, { sought: [known], isKnown: true });
  writer.kill();
  await once(writer, "exit");
  assert.match(use ?? "", /in use under another id, as .dev.loop\d+, by a lazy unmount/);
  const takenAs = async (disk: string) =>
    (await runner.probe(member, false, { followsResource: false, taken: [{ group: "other", disk }] }))?.type;
  assert.deepEqual([await takenAs(second), await takenAs(clone)], ["unclear", undefined]);
  assert.ok(await canReach(`uuid:${known.fileSystem.split(" ")[1]} wwid:naa.7009`, listMounts()));
});

test("X10: nor does another size, the lack of an id or of the member's link, or a read-only view", async (t) => {
  const own = await newDisk("grown");
  await withId(t, own, "7100");
  await sh(`truncate -s +16M grown.img; mkdir grown view; ln -s ${own} grown.link`);
  const [member, second] = [memberOn("grown.data", `${folder}/grown.link`), await attach("grown.img")];
  const known = await identityIn(member);
  const use = async () => (await runner.survey(member, { sought: [known], isKnown: true })).use ?? "";
  assert.equal(await use(), "");
  await sh(`mount ${second} grown; sync -f grown`);
  t.after(() => sh("umount view"));
  assert.match(await use(), /in use under another id/);
  await assert.rejects(start({ ...member, clearedDisk: known }), /in use under another id/, "on the holder");
  await stop(member);
  await sh("mount --bind -o ro grown view; umount grown");
  assert.match(await use(), /in use under another/);
  await sh("rm grown.link");
  assert.match(await use(), /in use under another/);
});

for (const [what, type, name] of [
  ["although its name is fixed", "ext4", "/dev/disk/by-id/virtio-twice"],
  ["by a link of the site", "ext4", "/dev/disk/by-id/linked"],
  ["and so is a Btrfs", "btrfs", "/dev/disk/by-id/wwn-twice"],
] as const)
  test(`X10: a disk without an id is found on a second path, ${what}`, {
    skip: type === "btrfs" && noBtrfs,
  }, async (t) => {
    const image = basename(name);
    await sh(`truncate -s 128M ${image}.img; mkfs.${type} -q ${image}.img`);
    const [own, second] = [await attach(`${image}.img`), await attach(`${image}.img`)];
    const inSysfs = [own, second].map((each) => `/sys/block/${basename(each)}/loop`).join(" ");
    await sh(`for each in ${inSysfs} /dev/disk; do mkdir -p $each; mount -t tmpfs none $each; done
mkdir ${image} /dev/disk/by-id; ln -s ${own} ${name}`);
    t.after(() => sh(`umount ${image} ${inSysfs} /dev/disk; rmdir --ignore-fail-on-non-empty /dev/disk`));
    const member = memberOn("twice.data", name);
    const known = await identityIn(member);
    const use = async (isKnown: boolean) =>
      (await runner.survey(member, { sought: [known], isKnown })).use ?? "";
    assert.equal(await use(true), "");
    await sh(`mount ${second} ${image}; sync -f ${image}`);
    for (const isKnown of [false, true]) assert.match(await use(isKnown), /in use under another id/);
    await assert.rejects(start({ ...member, clearedDisk: known }), /under another id|a copy|in use/);
    await stop(member);
  });

test("X10: a mount of a second id for reading holds nothing back, and hides no writer", async (t) => {
  const [own, second] = [await newDisk("saved"), await attach("saved.img")];
  for (const [at, each] of [own, second].entries()) await withId(t, each, `720${at}`);
  const member = memberOn("saved.data", own);
  const known = await identityIn(member);
  const use = async () => (await runner.survey(member, { sought: [known], isKnown: true })).use ?? "";
  await sh(`mkdir saved; mount -o ro ${second} saved`);
  t.after(() => sh("umount saved"));
  assert.equal(await use(), "");
  await outsider(t, `exec 3>${second}`);
  assert.match(await use(), /in use under another id.*writes to it/);
});

for (const type of ["ext4", "btrfs"])
  test(`X10: an image of ${type} is found on a second mount of its folder, and its copy is none of it`, {
    skip: type === "btrfs" && noBtrfs,
  }, async (t) => {
    await sh(`mkdir ${type}; cd ${type}; mkdir share again at; truncate -s 128M share/disk; mkfs.${type} -q share/disk
cp share/disk share/copy; mount --bind share again`);
    const member = memberOn("image.data", `${folder}/${type}/share/disk`);
    const known = await identityIn(member);
    const use = async () => (await runner.survey(member, { sought: [known], isKnown: true })).use ?? "";
    const mount = async (image: string) =>
      sh(`mount ${await attach(`${type}/${image}`)} ${type}/at; sync -f ${type}/at`);
    await mount("share/copy");
    t.after(() => sh(`umount ${type}/at; umount -l ${type}/again`));
    assert.equal(await use(), "");
    await sh(`umount ${type}/at`);
    await mount("again/disk");
    assert.match(await use(), /in use under another id/);
    await assert.rejects(start({ ...member, clearedDisk: known }), /in use/);
    await stop(member);
  });

test("X10: a writer of a file that reads like the image counts, and not one of a mere namesake", async (t) => {
  await sh(`mkdir written other pipe alike; truncate -s 16M written/disk other/disk; mkfifo pipe/disk
for each in written other; do mkfs.ext4 -q $each/disk; done; cp written/disk alike`);
  const member = memberOn("written.data", `${folder}/written/disk`);
  const known = await identityIn(member);
  const survey = () => runner.survey(member, { sought: [known], isKnown: true });
  const namesakes = `exec 3>>${folder}/other/disk 4<>${folder}/pipe/disk`;
  await outsider(t, namesakes);
  assert.deepEqual([(await survey()).use, (await survey()).doubt], [undefined, undefined]);
  for (const file of [`${folder}/alike/disk`, await attach("alike/disk")]) {
    const writer = await outsider(t, `${namesakes} 5>>${file}`);
    assert.match((await survey()).use ?? "", /in use by another path, by (sleep|sh)/, file);
    writer.kill();
    await once(writer, "exit");
  }
  assert.equal((await survey()).use, undefined);
});

test("X10: a Btrfs is found in another namespace, also by a node without /sys/fs", {
  skip: noBtrfs,
}, async (t) => {
  await sh("truncate -s 128M apart.img; mkfs.btrfs -q apart.img; mkdir apart");
  const [own, second] = [await attach("apart.img"), await attach("apart.img")];
  const hidden = [...[own, second].map((each) => `/sys/block/${basename(each)}/loop`), "/sys/fs"].join(" ");
  const member = memberOn("apart.data", own);
  const known = await identityIn(member);
  await outsider(t, `mount ${second} ${folder}/apart; sync -f ${folder}/apart`, ["unshare", "-m"]);
  await sh(`mkdir cgroups; mount --rbind /sys/fs/cgroup cgroups
for each in ${hidden}; do mount -t tmpfs none $each; done
mkdir /sys/fs/cgroup; mount --rbind cgroups /sys/fs/cgroup; umount -l cgroups`);
  t.after(() => sh(`umount -l ${hidden}`));
  assert.match(
    (await runner.survey(member, { sought: [known], isKnown: true })).use ?? "",
    /in use under another id/,
  );
});
