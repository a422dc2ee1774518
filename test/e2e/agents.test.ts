/** Resource agents on real daemons. The stories follow each other in one cluster. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, before, beforeEach, test } from "node:test";
import { Cluster } from "../lab/cluster.ts";
import type { NodeName } from "../lab/plan.ts";
import { until } from "../lab/shell.ts";
import { installAgents } from "../services/resources/agents.ts";

const root = mkdtempSync(join(tmpdir(), "lhre-"));
let cluster: Cluster;
let head = "";

const thing = (name: string, every = "1h") =>
  `{ocf: test:thing, name: ${name}, params: {at: ${root}/NODE/${name}}, monitor: {every: ${every}}}`;
const app = (every?: string) =>
  `{name: app, prefers: [alpha, beta], members: [${thing("disk", every)}, ${thing("db")}]}`;

function write(file: string, text = ""): void {
  mkdirSync(dirname(join(root, file)), { recursive: true });
  writeFileSync(join(root, file), text);
}
const remove = (file: string) => rmSync(join(root, file));
const changes = (node: NodeName) =>
  readFileSync(join(root, node, "calls"), "utf8")
    .match(/^(start|stop) .*/gm)
    ?.join(", ") ?? "";
const order = (...argv: string[]) => cluster.order("gamma", argv);

async function apply(...groups: string[]): Promise<void> {
  write("cluster.yaml", `${head}groups: [${groups.join(", ")}]\n`);
  await order("apply", "-f", join(root, "cluster.yaml"));
}

const eventually = (what: string, holds: () => boolean | Promise<boolean>) =>
  until(what, 45_000, 200, async () => (await holds()) || null).catch(async (error: Error) => {
    throw new Error(`${error.message}\n${await order("status")}\n${cluster.logTails()}`);
  });
const shows = (text: RegExp) => eventually(`${text}`, async () => text.test(await order("status")));
const runsOn = (node: NodeName, group = "app") => shows(new RegExp(`^\\s*${group} +${node} +running`, "m"));
const logs = (node: NodeName, text: RegExp) =>
  eventually(`${text}`, () => cluster.log(node, 0).some(({ msg }) => text.test(msg)));

before(async () => {
  installAgents(root);
  cluster = await Cluster.raise({ profile: "default", patient: true });
  await order("stop", "web");
  [head = ""] = (await order("config")).split(/^groups:/m);
});
beforeEach(() => {
  for (const node of ["alpha", "beta", "gamma"]) write(`${node}/calls`);
});
after(async () => {
  await cluster?.close();
  rmSync(root, { recursive: true });
});

test("X3: what is active on one node starts on no other", async () => {
  write("gamma/disk/there");
  await apply(app());
  await shows(/app.disk is active without Leasehold/);
  assert.equal(cluster.names.map(changes).join(""), "");
  remove("gamma/disk/there");
  await runsOn("alpha");
  await shows(/disk +ocf test:thing +running/);
});

test("a restart in place touches no resource", async () => {
  await cluster.restart("alpha", "gamma");
  await runsOn("alpha");
  assert.equal(changes("alpha"), "");
});

test("a new monitor interval applies, and under maintenance a failure waits", async () => {
  await apply(app("1s"));
  await order("maintain", "app", "on");
  remove("alpha/disk/there");
  await logs("alpha", /not started again/);
  assert.equal(changes("alpha"), "");
  await order("maintain", "app", "off");
  await eventually("the restart", () => changes("alpha") === "stop db, stop disk, start disk, start db");
  await runsOn("alpha");
});

test("X1: after a crash of the daemon, the group waits until the next daemon has stopped it", async () => {
  await cluster.kill("alpha");
  await shows(/orphaned|not proven/);
  assert.equal(cluster.names.map(changes).join(""), "");
  write("alpha/db/on-stop", "sleep 1");
  write("beta/disk/on-start", `[ ! -e ${root}/alpha/disk/there ] || : > ${root}/twice`);
  await cluster.start("alpha");
  await shows(/^\s*app +\w+ +running/m);
  assert.match(changes("alpha"), /^stop db, stop disk/);
  assert.ok(!existsSync(join(root, "twice")));
  remove("alpha/db/on-stop");
});

test("status 5 leads to the next node at once, and status 6 to none", async () => {
  await order("stop", "app");
  write("alpha/db/on-start", "exit 5");
  write("beta/db/on-start", "echo ocf-exit-reason:no such port; exit 6");
  await order("standby", "gamma");
  await assert.rejects(order("start", "app"), /app failed on beta.*no such port/);
  await logs("beta", /gives the group up.*no such port/);
  await order("online", "gamma");
  await shows(/^\s*app +nobody/m);
  assert.equal(changes("gamma"), "");
  for (const node of ["alpha", "beta"] as const) {
    assert.doesNotMatch(changes(node), /start db.*start db/);
    remove(`${node}/db/on-start`);
  }
  await order("start", "app");
  await runsOn("alpha");
});

test("a group and its replica swap places, and the replica stops last", async () => {
  await apply(app(), `{name: copy, replicaOf: app, prefers: [alpha, beta], members: [${thing("copy")}]}`);
  await runsOn("beta", "copy");
  await cluster.move("beta", "gamma", "app");
  await runsOn("alpha", "copy");
  assert.equal(changes("beta"), "start copy, start disk, start db, stop copy");
});

test("X2: resources that leave the document are stopped in reverse order", async () => {
  await order("stop", "copy");
  await assert.rejects(apply(), /cannot be removed before it is stopped/);
  await apply('{name: app, proofs: hard, command: [sleep, "600"]}');
  await eventually("the stops", () => changes("beta") === "stop db, stop disk");
});
