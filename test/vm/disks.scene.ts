/** The storage members without a daemon, on a kernel that has disks, an NFS server and LVM. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Rack } from "./rack.ts";

test("the storage cases pass on Debian's kernel", async (t) => {
  const rack = await Rack.build();
  t.after(() => rack.close());
  const machine = await rack.start("alpha", []);
  await machine.run("ip link set lo up; modprobe -a loop dm-raid raid1; mkdir /srv /run/rpcbind; rpcbind");
  const cases = `${process.execPath} --test-reporter=spec /usr/lib/leasehold/test/storage/kernel.cases.js`;
  const { status, stdout } = await machine.try(`STORAGE_FOLDER=/srv ${cases}`, 900_000);
  assert.equal(status, 0, stdout);
  t.diagnostic(stdout);
});
