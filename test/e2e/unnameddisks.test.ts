/** A service that mounts a disk by itself, where no search of its text shows that (X12). */
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Cluster } from "../lab/cluster.ts";
import { attachLoop, type Loop } from "../lab/loops.ts";
import { revise } from "../lab/macmoves.ts";
import { run, until } from "../lab/shell.ts";

async function tiedOnBeta(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), "lhre-"));
  const cluster = await Cluster.raise({ profile: "default", patient: true, device: "lab" });
  const loops: Loop[] = [];
  t.after(async () => {
    await cluster.close();
    await Promise.all(loops.map(({ detach }) => detach()));
    rmSync(root, { recursive: true });
  });
  const initOf = (node: string) => String(cluster.lab.machine(node).init);
  const on = (node: string, script: string) =>
    run(["nsenter", "-t", initOf(node), "-m", "-p", "sh", "-ec", `cd ${root}; ${script}`]);
  const order = (...argv: string[]) => cluster.order("alpha", argv);
  const mounted = () =>
    cluster.names.filter(
      (node) =>
        cluster.lab.isOn(node) && readFileSync(`/proc/${initOf(node)}/mounts`, "utf8").includes(`${root}/at`),
    );
  const shows = (text: RegExp) =>
    until(`${text}`, 60_000, 200, async () => {
      assert.ok(mounted().length <= 1, `mounted on ${mounted()}`);
      return text.test(await order("status")) || null;
    }).catch(async (error: Error) => assert.fail(`${error.message}\n${await order("status")}`));
  for (const folder of ["links", "at", "usb"]) mkdirSync(join(root, folder));
  await run([
    "sh",
    "-ec",
    `cd ${root}; for each in disk local; do truncate -s 16M $each; mkfs.ext4 -q $each; done`,
  ]);
  for (const node of cluster.names) {
    loops.push(await attachLoop(join(root, "disk")));
    await on(node, `mount -t tmpfs links links; ln -s ${loops.at(-1)!.device} links/data`);
  }
  const script = `cd ${root}; verb=$(echo tnuom | rev); grep -q ${root}/at /proc/mounts || $verb links/data at`;
  writeFileSync(join(root, "serve"), `${script}\nexec sleep 600\n`);
  const group = `{name: app, prefers: [beta], members: [{name: server, command: [sh, ${root}/serve]}]}`;
  await revise(cluster, (text) => text.replace(/^groups:\n/m, `$&  - ${group}\n`));
  await shows(/beta has .* mounted at .*which no member names\. Another node could/);
  return { cluster, root, loops, on, order, mounted, shows };
}

test("X12: a shared disk keeps its group running on its node, and a local one holds nothing up", async (t) => {
  const { cluster, root, loops, on, order, mounted, shows } = await tiedOnBeta(t);
  await assert.rejects(order("move", "app", "alpha"), /app stays on beta: beta has .* mounted/);
  await shows(/^app +beta +running/m);
  await assert.rejects(order("move", "app", "alpha"), /alpha cannot take app/);
  await assert.rejects(order("standby", "beta"), /beta is not put on standby/);
  await cluster.end("beta");
  await shows(/^app +nobody +vacant +\d+ +beta had/m);
  assert.deepEqual(cluster.rack.throws, [], "a machine that runs is left to its operator");
  await cluster.start("beta");
  await shows(/^app +beta +running/m);

  await on("beta", "cd at; sleep 601 >/dev/null 2>&1 & cd ..; umount -l at");
  await shows(/in use by a process or a container/);
  await on("beta", "pkill -f '^sleep 601'");
  await until("the move", 60_000, 500, () => order("move", "app", "alpha").catch(() => null));
  await shows(/alpha has .* mounted at/);
  assert.deepEqual(mounted(), ["alpha"]);

  await on("alpha", "umount at");
  writeFileSync(join(root, "serve"), "exec sleep 600\n");
  const local = await attachLoop(join(root, "local"));
  loops.push(local);
  // The lab's machines share their devices and files.
  rmSync(join(root, "local"));
  for (const node of ["beta", "gamma"]) await on(node, `mount --bind /dev/zero ${local.device}`);
  await on("alpha", `mount ${local.device} usb`);
  await until("its record", 60_000, 200, async () => /mounted at \S+usb/.test(await order("log")) || null);
  await until("the move", 60_000, 500, () => order("move", "app", "beta").catch(() => null));
  await shows(/^app +beta +running/m);
  assert.doesNotMatch(await order("status"), /no member names/);
});

for (const how of ["kill", "end"] as const)
  test(`X12: a tied group is taken over once its holder is proven off, after its daemon's ${how}`, async (t) => {
    const { cluster, shows, mounted } = await tiedOnBeta(t);
    await cluster[how]("beta");
    if (how === "end") await cluster.powerCut("beta");
    await shows(/^app +(alpha|gamma) +running/m);
    assert.equal(mounted().includes("beta"), false);
  });
