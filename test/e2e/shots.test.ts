/** Shots that could cross, and wrong outlets, under real daemons. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { revise } from "../lab/macmoves.ts";
import { until } from "../lab/shell.ts";
import { raise, WAIT_MS } from "./shots.ts";

test("F8: a voter at which a shot is on its way fires at no other, and an operator cannot either", async (t) => {
  const { cluster, logged, typed, slowDown, holder, thrown } = await raise(t, { device: "lab", hard: true });
  await slowDown();
  const first = await holder("gamma");
  await cluster.lab.partition(first);
  await logged(new RegExp(`^power off of ${first} is asked`));
  const firedAt = Date.now();
  await cluster.lab.heal();
  await logged(/^web: granted token/, firedAt);
  const second = await holder(cluster.names.find((node) => node !== first)!);
  await cluster.lab.partition(second);
  const third = cluster.names.find((node) => node !== first && node !== second)!;
  await until("the first shot", WAIT_MS, 50, () => thrown().length > 0 || null);
  assert.match(
    await typed(second, `fence ${third} --off --reason test`),
    /^1 .*is not switched off.*--force/s,
  );
  const fired = cluster.names.flatMap((node) => cluster.log(node, firedAt));
  assert.deepEqual(
    fired.filter(({ msg }) => msg.startsWith(`power off of ${second} is asked`)),
    [],
  );
  await cluster.lab.heal();
  await until("the switch-on", WAIT_MS, 50, () => thrown().length > 1 || null);
  assert.deepEqual(thrown(), [`${first} off`, `${first} on`]);
});

test("F8: in a pair, the target of an operator's shot holds its own fire", async (t) => {
  const { cluster, logged, typed, slowDown, holder, thrown } = await raise(t, { pair: "switch" });
  await slowDown();
  const target = await holder("alpha");
  const other = cluster.names.find((node) => node !== target)!;
  const since = Date.now();
  const answer = typed(other, `fence ${target} --off --reason test`);
  await logged(new RegExp(`^power off of ${target} is asked`), since);
  await cluster.lab.partition(target);
  await logged(/holds its own fire/, since);
  assert.match(await answer, /^0 /);
  assert.deepEqual(thrown(), [`${target} off`]);
  assert.match(await typed(other, "status"), new RegExp(`stays off until: leasehold fence ${target} --on`));
});

test("F10: what was learnt about an outlet outlasts the daemons that learnt it", async (t) => {
  const nodes = ["alpha", "beta", "gamma", "delta"];
  const scene = await raise(t, { device: "lab", hard: true, patient: true, nodes, founders: 3 });
  const { cluster, logged, typed } = scene;
  await revise(cluster, (text) => text.replace(/outlet: "?1\b"?/, "outlet: 4"));
  await cluster.bring("beta", "beta");
  await cluster.order("beta", ["standby", "alpha"]);
  assert.match(await typed("beta", "fence test alpha --really"), /^1 .*alpha kept running/s);
  await cluster.order("gamma", ["restart", "beta"]);
  assert.match(await typed("beta", "fence test alpha"), /^1 .*has kept running when this outlet was off/s);
  await cluster.order("beta", ["online", "alpha"]);
  await cluster.bring("alpha", "beta");
  const before = scene.thrown();
  cluster.freeze("alpha");
  await logged(/power off of alpha was asked: not read as off.*has kept running/);
  assert.deepEqual(scene.thrown(), before, "the machine on that outlet is spared");
  assert.notEqual((await cluster.status("beta"))?.groups[0]?.state, "running");
});

test("F11: an outlet that no query has found on is no proof, and one that is on at the shot is", async (t) => {
  const nodes = ["alpha", "beta", "gamma", "delta"];
  const scene = await raise(t, { device: "lab", hard: true, patient: true, nodes, founders: 3 });
  const { cluster, logged, thrown } = scene;
  await cluster.powerCut("delta");
  const hangUnread = async (node: string, change: () => Promise<unknown>): Promise<number> => {
    await cluster.rack.behave({ type: "dead" });
    await change();
    await cluster.bring(node, "gamma");
    const since = Date.now();
    cluster.freeze(node);
    await cluster.rack.behave({ type: "obeys", delay: 0 });
    return since;
  };
  const first = await hangUnread("beta", async () => {
    await cluster.end("beta");
    await cluster.powerCut("beta");
    await cluster.powerOn("beta");
  });
  await logged(/^web: granted token/, first);
  await cluster.settled(WAIT_MS);
  const second = await hangUnread("alpha", () =>
    revise(cluster, (text) => text.replace(/outlet: "?1\b"?/, "outlet: 4")),
  );
  const { msg } = await logged(/power off of alpha was asked/, second);
  assert.match(msg, /not read as off.*(since alpha booted|has kept running)/);
  assert.deepEqual(thrown(), ["beta off", "beta on"]);
});

test("R8: a pair with swapped outlets keeps one node on, and switches the other on again", async (t) => {
  const { cluster, slowDown, holder, thrown, typed } = await raise(t, { pair: "switch" });
  await revise(cluster, (text) => text.replace(/outlet: "?([12])\b"?/g, (_, own) => `outlet: ${3 - own}`));
  await slowDown();
  await cluster.rack.behave({ type: "obeys", delay: 0 });
  await cluster.lab.partition(await holder("alpha"));
  await until("the second throw", WAIT_MS, 50, () => thrown().length > 1 || null);
  assert.match(thrown().join(), /^(\w+) off,\1 on$/);
  await cluster.lab.heal();
  await cluster.settled(WAIT_MS);
  const [hit = ""] = thrown()[0]!.split(" ");
  await until(
    "the doubt on the node that fired",
    WAIT_MS,
    500,
    async () => /hit another machine/.test(await typed(hit, "doctor")) || null,
  );
});
