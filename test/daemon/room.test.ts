/** A restart is refused on a disk that root has filled. Needs root. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, statfsSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { checkRoom } from "../../daemon/restart/preconditions.ts";

test("ext4 counts blocks as free that not even root gets, and others that only root gets", async (t) => {
  const runtime = mkdtempSync(join(tmpdir(), "leasehold-room-"));
  const [image, data] = [join(runtime, "image"), join(runtime, "data")];
  t.after(() => {
    spawnSync("umount", [data]);
    rmSync(runtime, { recursive: true });
  });
  writeFileSync(image, "");
  truncateSync(image, 64 << 20);
  mkdirSync(data);
  execFileSync("mkfs.ext4", ["-q", "-b", "4096", "-m", "20", image]);
  execFileSync("mount", ["-o", "loop", image, data]);
  const { bavail, bsize } = statfsSync(data);
  writeFileSync(join(data, "of-users"), Buffer.alloc(bavail * bsize));
  await checkRoom({ data, runtime });
  spawnSync("dd", ["if=/dev/zero", `of=${join(data, "of-root")}`, "bs=4096"]);
  await assert.rejects(checkRoom({ data, runtime }), /is full; make room/);
});

test("the store needs room to rewrite its tables", async (t) => {
  const data = mkdtempSync(join(tmpdir(), "leasehold-room-"));
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=4m", "room", data]);
  t.after(() => {
    spawnSync("umount", [data]);
    rmSync(data, { recursive: true });
  });
  const database = join(data, "store", "db");
  mkdirSync(database, { recursive: true });
  writeFileSync(join(database, "000005.ldb"), Buffer.alloc(1 << 20));
  await checkRoom({ data, runtime: data });
  writeFileSync(join(database, "000006.ldb"), Buffer.alloc(2 << 20));
  await assert.rejects(checkRoom({ data, runtime: data }), /is full; make room/);
});
