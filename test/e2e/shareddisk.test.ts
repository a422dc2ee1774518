/** One disk that each machine reaches by a device of its own, and an operator who mounts it by hand. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { program } from "../lab/documents.ts";
import { attachLoop } from "../lab/loops.ts";
import { raiseWithSharedImage } from "../lab/sharedimage.ts";
import { run, tryRun, until } from "../lab/shell.ts";

const CASES = {
  replaced: "a replaced image or subvolume is noticed",
  devices: "X6, X8: a disk is known by what it is, and not by its name",
  identity: "X10, X12: a disk is known by its identity, and told from its copy",
  twins: "X10: a disk is found under a second id",
  writers: "X9: a disk is in use while a program writes to it",
  reservation: "X11: a disk is reserved wherever its group does not run",
  keeper: "X11: a keeper bears paths, programs that hang, and a shutdown",
};

for (const [cases, title] of Object.entries(CASES))
  test(title, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), "leasehold-storage-"));
    t.after(() => rmSync(folder, { recursive: true }));
    const file = fileURLToPath(new URL(`../storage/${cases}.cases.js`, import.meta.url));
    const apart = ["unshare", "--mount", "env", "-u", "NODE_TEST_CONTEXT", `STORAGE_FOLDER=${folder}`];
    const ran = await tryRun([...apart, process.execPath, file], { timeoutMs: 300_000 });
    assert.equal(ran.status, 0, ran.stdout + ran.stderr);
  });

test("X8 to X11: neither a mount by hand nor a name leads to two mounts, or to another disk", async (t) => {
  const { cluster, root, loops, initOf, on, order, mounted, shows, addGroup } = await raiseWithSharedImage(t);
  const add = (name: string, link: string, node: string) => {
    const member = `{filesystem: ${root}/links/${link}, at: ${root}/at-${name}}`;
    return addGroup(`{name: ${name}, prefers: [${node}], members: [${member}]}`);
  };
  for (const node of cluster.names) await on(node, "ln -s data links/alias");
  await add("one", "data", "beta");
  await shows(/^\s*one +beta +running/m);

  const isFree = (node: string) =>
    on(node, `perl -e 'sysopen(my $disk, "links/data", 0200) or exit 1'`).then(
      () => true,
      () => false,
    );
  const isReserved = (node: string) =>
    until(`the reservation on ${node}`, 60_000, 50, async () => !(await isFree(node)) || null);
  // A disk that was busy is free for a moment before its keeper gets it, so only the mount itself tells.
  const mountByHand = (node: string) =>
    until(`a mount on ${node}`, 60_000, 200, () => on(node, "mount links/data at-one").catch(() => null));
  const isRefused = async (node: string) => {
    await assert.rejects(
      on(node, "mkdir -p hand; mount links/data hand"),
      /already mounted or mount point busy/,
    );
    await assert.rejects(on(node, "mkfs.ext4 -F links/data"), /in use by the system/);
  };
  await isReserved("alpha");
  await isRefused("alpha");
  await order("move", "one", "alpha");
  await shows(/^\s*one +alpha +running/m);
  await isRefused("beta");
  await cluster.end("gamma");
  await isRefused("gamma");
  const daemon = (option: string) =>
    run([
      ...["nsenter", "-t", initOf("gamma"), "-a", process.execPath, program("daemon/main.js")],
      ...[...option.split(" "), "--config", cluster.configOf("gamma")],
    ]);
  await assert.rejects(daemon("--free-disks"), /a second mount destroys data.*--force/);
  await daemon("--free-disks --force");
  assert.ok(await isFree("gamma"));
  await daemon("--reserve-disks");
  await isReserved("gamma");
  await cluster.start("gamma");
  await until("the move", 60_000, 1000, () => order("move", "one", "beta").catch(() => null));
  await shows(/^\s*one +beta +running/m);

  assert.match(await order("stop", "one"), /to work on its disks, use beta/);
  await isRefused("gamma");
  await on(
    "beta",
    `perl -e 'sysopen(my $disk, "links/data", 0202) or die; fork and exit; sleep 600' >/dev/null 2>&1`,
  );
  await cluster.lab.partition("beta");
  await shows(/on beta when it was last heard/);
  await isRefused("alpha");
  await isRefused("gamma");
  await cluster.lab.heal();
  await shows(/^beta +yes +yes +open +yes/m);
  await on("beta", "pkill -f '^perl -e sysopen'");
  await mountByHand("beta");
  const starting = order("start", "one").catch(() => {});
  await shows(/beta: not for one: one.* is active without Leasehold/);
  assert.deepEqual(mounted(), ["beta"]);
  await shows(/^one +nobody +vacant +\d+ +on beta, one.* is active without Leasehold/m);
  await order("stop", "one");
  await order("standby", "beta");
  await assert.rejects(order("fence", "test", "beta", "--really"), /somebody may be at work on one/);
  await on("beta", "umount at-one");
  for (const node of ["alpha", "beta"]) await order("standby", node);
  await mountByHand("gamma");
  await cluster.end("gamma");
  for (const node of ["alpha", "beta"]) await order("online", node);
  const restarting = order("start", "one").catch(() => {});
  await shows(/a member was active on gamma when it was last heard/);
  await on("gamma", "umount at-one");
  await cluster.start("gamma");
  await shows(/^\s*one +\w+ +running/m);
  await Promise.all([starting, restarting]);

  const data = (node: string) => loops[cluster.names.indexOf(node as never)]!.device;
  const spare = cluster.names.find((node) => !mounted().includes(node))!;
  loops.push(await attachLoop(join(root, "other")));
  await on(spare, `ln -sfn ${loops.at(-1)!.device} links/data`);
  await order("move", "one", spare).catch(() => {});
  await shows(new RegExp(`${spare}: not for one: .*data is .*leasehold forget`));
  assert.ok(!mounted().includes(spare));
  const [, member = ""] = /leasehold forget (\S+)/.exec(await order("status")) ?? [];
  await order("stop", "one");
  const absent = cluster.names.find((node) => node !== spare && node !== "alpha")!;
  await cluster.end(absent);
  await shows(new RegExp(`^${absent} +no +yes +none`, "m"));
  const forgotten = await cluster.type(spare, ["forget", member], "");
  assert.match(
    forgotten.stdout + forgotten.stderr,
    new RegExp(`${absent} cannot learn of the new disk.*--force`),
  );
  await cluster.start(absent);
  await order("start", "one");
  await on(spare, `ln -sfn ${data(spare)} links/data`);
  await shows(/^\s*one +\w+ +running/m);

  await assert.rejects(
    add("two", "alias", "gamma"),
    /is the same disk or file system as .*data of the group one/,
  );
  await add("two", "later", "gamma");
  for (const node of cluster.names) await on(node, "ln -s data links/later");
  await shows(/later is the same disk or file system/);
  // A probe may have run while the second group was held.
  await until("the move", 60_000, 1000, () => order("move", "one", "beta").catch(() => null));
  await shows(/^\s*one +beta +running/m);
  assert.deepEqual(mounted(), ["beta"]);
});
