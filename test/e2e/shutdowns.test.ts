/** Several daemons that are stopped at once, as by a UPS. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Cluster } from "../lab/cluster.ts";
import { revise } from "../lab/macmoves.ts";
import { until } from "../lab/shell.ts";

test("a service that stops slowly keeps its majority until it has stopped", async (t) => {
  const cluster = await Cluster.raise({ profile: "default", patient: true });
  t.after(() => cluster.close());
  const [started, flushed] = [join(cluster.lab.folder, "started"), join(cluster.lab.folder, "flushed")];
  const program = `$SIG{TERM} = sub { sleep 12; mkdir "${flushed}"; exit }; mkdir "${started}"; sleep`;
  const group = { name: "db", members: [{ command: ["perl", "-e", program], stopTimeout: "30s" }] };
  await cluster.order("alpha", ["stop", "web"]);
  await revise(cluster, (text) => `${text.split(/^groups:/m)[0]}groups: [${JSON.stringify(group)}]\n`);
  await until("the service", 60_000, 100, () => existsSync(started) || null);
  await Promise.all(cluster.names.map((node) => cluster.end(node)));
  assert.ok(existsSync(flushed), cluster.logTails());
});
