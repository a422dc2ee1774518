/** Images and subvolumes that are replaced. test/e2e/shareddisk.test.ts runs this in a mount namespace. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { until } from "../lab/shell.ts";
import { exits, folder, PATIENCE_MS, resource, runner, sh, start, stop, warning } from "./bench.ts";
import { attach, memberOn, noBtrfs } from "./loops.ts";

test("X6: a member fails when its image is replaced, and its stop waits for the former one", async () => {
  await sh("truncate -s 16M swapped.img; mkfs.ext4 -q swapped.img; cp swapped.img backup.img");
  const member = resource(
    "swapped.data",
    "filesystem",
    `${folder}/swapped.img`,
    { at: `${folder}/swapped.data` },
    100,
  );
  await start(member);
  await sh(
    "mkdir kept; mount --bind swapped.data kept; mv swapped.img former.img; mv backup.img swapped.img",
  );
  assert.match(await until("its failure", PATIENCE_MS, 50, () => exits[0] ?? null), /image has been renamed/);
  const stopped = stop(member);
  await warning(/the mount at .*kept/);
  await sh("umount kept");
  await stopped;
});

test("X6: an image that is mounted by hand stays active when its link turns", async () => {
  await sh("truncate -s 16M one.img; mkfs.ext4 -q one.img; cp one.img two.img; ln -s one.img turns.img");
  const member = memberOn("turns.data", `${folder}/turns.img`);
  assert.equal(await runner.probe(member), null);
  await sh("mkdir looked; mount one.img looked; ln -sfn two.img turns.img");
  for (const _ of ["first", "later"]) assert.equal((await runner.probe(member))?.type, "active");
  await sh("umount looked");
  assert.equal(await runner.probe(member), null);
});

for (const [how, options, change] of [
  ["link", "subvol=current", "ln -sfn b current"],
  ["folder", "X-mount.subdir=current", "ln -sfn b current"],
  ["renamed", "subvol=a", "mv a old; mv b a"],
  ["default", "defaults", "btrfs subvolume set-default b"],
  ["restored", "X-mount.subdir=a", "mkdir b/a; btrfs subvolume set-default b"],
] as const)
  test(`X6: a member fails when its options come to mean another subvolume (${how})`, {
    skip: noBtrfs,
  }, async () => {
    await sh(`truncate -s 128M ${how}.img; mkfs.btrfs -q ${how}.img; mkdir -p top`);
    const device = await attach(`${how}.img`);
    // mount needs this to pass a folder of a disk on.
    await sh("mount --make-rshared /");
    const atTop = (script: string) =>
      sh(`mount -o subvolid=5 ${device} top; (cd top; ${script}); umount top`);
    await atTop("for each in a b; do btrfs subvolume create $each; done; ln -s a current");
    const member = resource(
      `${how}.pool`,
      "filesystem",
      device,
      { at: `${folder}/${how}.pool`, options },
      100,
    );
    await start(member);
    await sh("sleep 0.5");
    assert.deepEqual(exits, []);
    await atTop(change);
    assert.match(
      await until("its failure", PATIENCE_MS, 50, () => exits[0] ?? null),
      /subvolume has been renamed/,
    );
    await stop(member);
  });

test("X6: a node is unfit for a member once its link leads into the mount of another group", async () => {
  const outer = memberOn("outer.data", "/dev/null");
  const inner = resource("inner.data", "filesystem", `${folder}/later/html`, {
    at: `${folder}/inner`,
    options: "bind",
  });
  runner.retune([outer, inner]);
  assert.equal(await runner.probe(inner), null);
  await sh("mkdir -p outer.data/html; ln -s outer.data later");
  assert.match((await runner.probe(inner))?.why ?? "", /leads into .*, which outer mounts/);
  await assert.rejects(start(inner), /leads into/);
  await stop(inner);
  runner.retune([]);
});

test("X6: a node is unfit for a mount that would hide its own files, also through a link", async () => {
  await sh("ln -s run over");
  for (const at of [folder, `${folder}/over`]) {
    const member = resource("hiding.data", "filesystem", "none", { at, type: "tmpfs" });
    await assert.rejects(start(member), /would hide .*\/run, which this node's daemon uses/);
    await stop(member);
  }
  const linked = resource("hiding.data", "filesystem", "none", { at: `${folder}/over`, type: "tmpfs" });
  assert.match((await runner.probe(linked))?.why ?? "", /would hide/);
});
