/** A member that is active without a lease, on a node whose daemon ends (X3). */
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { parse, stringify } from "yaml";
import { Cluster } from "../lab/cluster.ts";
import { revise } from "../lab/macmoves.ts";
import { reloadAndRead } from "../lab/reloads.ts";
import { until } from "../lab/shell.ts";
import { installAgents } from "../services/resources/agents.ts";

test("X3: it keeps its group from the others after a crash, until an operator switches the machine off", async (t) => {
  const root = mkdtempSync(join(tmpdir(), "lhre-"));
  installAgents(root);
  const cluster = await Cluster.raise({ profile: "default", patient: true, device: "lab" });
  t.after(() => cluster.close().then(() => rmSync(root, { recursive: true })));
  const order = (...argv: string[]) => cluster.order("alpha", argv);
  const shows = (text: RegExp) =>
    until(`${text}`, 45_000, 200, async () => text.test(await order("status")) || null).catch(
      async (error: Error) => assert.fail(`${error.message}\n${await order("status")}`),
    );
  for (const node of cluster.names) mkdirSync(join(root, node, "disk"), { recursive: true });
  writeFileSync(join(root, "gamma/disk/there"), "");
  const member = `{ocf: test:thing, name: disk, params: {at: ${root}/NODE/disk}}`;
  await revise(cluster, (text) => text.replace(/^groups:\n/m, `$&  - {name: app, members: [${member}]}\n`));
  await shows(/app.disk is active without Leasehold/);

  await assert.rejects(order("rollback", "1"), /app must keep its name, .* add --force/);
  assert.match(await order("rollback", "1", "--force", "--dry-run"), /^- group app/m);

  writeFileSync(join(root, "gamma/disk/on-monitor"), "exit 1");
  await reloadAndRead(cluster, "gamma");
  await shows(/no probe has found it stopped since/);
  writeFileSync(join(root, "gamma/disk/on-monitor"), "echo after a crash >&2; exit 1");
  await cluster.kill("gamma");
  await cluster.start("gamma");
  await shows(/no probe has found it stopped since: .*after a crash/);

  await cluster.kill("gamma");
  await shows(/a member was active on gamma when it was last heard/);
  assert.deepEqual(cluster.rack.throws, [], "the cluster leaves the machine to its operator");
  await assert.rejects(order("node", "remove", "gamma"), /without gamma, another node would start app/);
  const asWitness = (text: string): string => {
    const { nodes, groups, ...rest } = parse(text);
    nodes.at(-1).role = "witness";
    return stringify({ ...rest, nodes, groups: groups.map((group: object) => ({ ...group, prefers: [] })) });
  };
  await assert.rejects(revise(cluster, asWitness), /without gamma, another node would start app/);
  for (const [from, to] of [
    ["name: app", "name: other"],
    ["name: disk", "name: data"],
    ["NODE/disk", "NODE//disk"],
  ] as const)
    await assert.rejects(
      revise(cluster, (text) => text.replace(from, to)),
      /app must keep its name, its resources/,
    );

  const disk = "  - {name: db, members: [{filesystem: /dev/none, at: /srv/none}, {unit: none.service}]}\n";
  const file = join(root, "with-disk.yaml");
  writeFileSync(file, (await order("config")).replace(/^groups:\n/m, `$&${disk}`));
  await assert.rejects(order("apply", "-f", file), /gamma is silent and cannot probe the disk .*, the unit/);

  await order("fence", "gamma", "--off", "--reason", "test");
  await shows(/^\s*app +(alpha|beta) +running/m);
  await assert.rejects(order("apply", "-f", file), /gamma is silent.*also at boot, and add --force/);
  assert.match(await order("apply", "-f", file, "--dry-run", "--force"), /gamma is silent.*also at boot/);
  // One --force would overrule both.
  const guest = disk.replace("{unit: none.service}", '{command: [sh, -c, "docker run app; true"]}');
  writeFileSync(file, (await order("config")).replace(/^groups:\n/m, `$&${guest}`));
  await assert.rejects(order("apply", "-f", file), /docker run.*--force.*gamma is silent/s);
  const faulty = "  - {name: other, members: [{command: [docker, run, --restart, always, app]}]}\n";
  writeFileSync(file, (await order("config")).replace(/^groups:\n/m, `$&${guest}${faulty}`));
  await assert.rejects(order("apply", "-f", file), ({ message }: Error) => !message.includes("--force"));
});

test("X3: an operator ends the report of a member whose agent cannot tell that it has stopped", async (t) => {
  const root = mkdtempSync(join(tmpdir(), "lhre-"));
  installAgents(root);
  const cluster = await Cluster.raise({ profile: "default", patient: true, device: "lab" });
  t.after(() => cluster.close().then(() => rmSync(root, { recursive: true })));
  const shows = (text: RegExp) =>
    until(`${text}`, 45_000, 200, async () => text.test(await cluster.order("alpha", ["status"])) || null);
  for (const node of cluster.names) mkdirSync(join(root, node, "disk"), { recursive: true });
  writeFileSync(join(root, "gamma/disk/there"), "");
  const member = `{ocf: test:thing, name: disk, params: {at: ${root}/NODE/disk}}`;
  await revise(cluster, (text) => text.replace(/^groups:\n/m, `$&  - {name: app, members: [${member}]}\n`));
  await shows(/app.disk is active without Leasehold/);
  writeFileSync(join(root, "gamma/disk/on-monitor"), "exit 1");
  rmSync(join(root, "gamma/disk/there"));
  await shows(/run on that machine: leasehold forget app.disk/);

  await assert.rejects(cluster.order("alpha", ["forget", "app.disk"]), /run this on the node that/);
  await assert.rejects(cluster.order("gamma", ["forget", "app"]), /it has a note of app.disk/);
  await cluster.order("gamma", ["forget", "app.disk"]);
  await shows(/^\s*app +(alpha|beta) +running/m);
});
