/** Shots that could cross, and wrong outlets, under real daemons. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Cluster } from "../lab/cluster.ts";
import { revise } from "../lab/macmoves.ts";
import { inside, run, until } from "../lab/shell.ts";

const WAIT_MS = 60_000;
/** Longer than two takeovers, and within the bound. */
const DELAY_MS = 4000;

async function raise(t: TestContext, options: Omit<Parameters<typeof Cluster.raise>[0], "profile">) {
  const cluster = await Cluster.raise({ profile: "default", ...options });
  t.after(() => cluster.close());
  const began = Date.now();
  const logged = (pattern: RegExp, since = began) =>
    until(`${pattern}`, WAIT_MS, 10, () => {
      const lines = cluster.names.flatMap((node) => cluster.log(node, since));
      return lines.find(({ msg }) => pattern.test(msg)) ?? null;
    }).catch((error: Error) => assert.fail(`${error.message}\n${cluster.logTails()}`));
  const typed = async (node: string, command: string): Promise<string> => {
    const { status, stdout, stderr } = await cluster.type(node, command.split(" "), "");
    return `${status} ${stdout}${stderr}`;
  };
  const slowDown = async (bound = "6s"): Promise<void> => {
    await revise(cluster, (text) =>
      text.replace(/(socket: .*\n?)(.*\n?){2}/, (device) =>
        device.replace(/\b(timeout|bound): \w+/g, `$1: ${bound}`),
      ),
    );
    await cluster.settled(WAIT_MS);
    await cluster.rack.behave({ type: "obeys", delay: DELAY_MS });
  };
  const holder = async (via: string): Promise<string> => (await cluster.status(via))?.groups[0]?.holder ?? "";
  const thrown = (): string[] => cluster.rack.throws.map(({ node, to }) => `${node} ${to}`);
  return { cluster, logged, typed, slowDown, holder, thrown };
}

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

test("F9: a boot ends an operator's --off, and --on withdraws an order that waits", async (t) => {
  const { cluster, typed, slowDown, thrown } = await raise(t, { device: "lab", patient: true });
  await slowDown("60s");
  await cluster.rack.behave({ type: "obeys", delay: 0 });
  const status = (holds: (text: string) => boolean) =>
    until(`${holds}`, WAIT_MS, 200, async () => holds(await typed("alpha", "status")) || null);
  assert.match(await typed("alpha", "fence gamma --off --reason fan"), /^0 /);
  await status((text) => text.includes("stays off until: leasehold fence gamma --on"));
  await cluster.powerOn("gamma");
  await status((text) => /^Any one .*may fail/m.test(text));
  // The first shot still counts (F8).
  const waiting = typed("alpha", "fence beta --off --reason mistake");
  await status((text) => text.includes("to switch beta off is under way"));
  assert.match(await typed("gamma", "fence beta --on"), /^0 /);
  assert.match(await waiting, /^1 .*has withdrawn the order by --on/s);
  assert.ok(!thrown().includes("beta off"));
  await cluster.end("gamma");
  await status((text) => /gamma is away/.test(text));
  assert.doesNotMatch(await typed("alpha", "status"), /stays off/);
});

test("F9: --on waits for an order that has been sent", async (t) => {
  const { cluster, logged, typed, slowDown, thrown } = await raise(t, { device: "lab", patient: true });
  await slowDown("60s");
  await cluster.rack.behave({ type: "obeys", delay: 3 * DELAY_MS });
  const since = Date.now();
  const off = typed("alpha", "fence gamma --off --reason mistake");
  await logged(/^power off of gamma is asked/, since);
  assert.match(await typed("beta", "fence gamma --reboot --reason too"), /^1 .*is switching gamma already/s);
  assert.match(await typed("beta", "fence gamma --on"), /^0 .*acts first/s);
  assert.match(await off, /^0 .*gets its power back/s);
  assert.deepEqual(thrown(), ["gamma off", "gamma on"]);
  await cluster.settled(WAIT_MS);
});

test("F9: --off waits for an order to switch on that has been sent", async (t) => {
  const { cluster, logged, typed, slowDown, thrown } = await raise(t, { device: "lab", patient: true });
  await slowDown("60s");
  assert.match(await typed("alpha", "fence gamma --off --reason fan"), /^0 /);
  const since = Date.now();
  const on = typed("alpha", "fence gamma --on");
  await logged(/^power on of gamma is asked/, since);
  assert.match(await typed("beta", "fence gamma --off --reason smoke"), /^0 .*just been switched on/s);
  assert.match(await on, /^1 .*overruled the order by --off/s);
  assert.deepEqual(thrown(), ["gamma off", "gamma on", "gamma off"]);
  assert.ok(!cluster.lab.isOn("gamma"));
});

test("F9: an --off that fails leaves an earlier one's wish", async (t) => {
  const { cluster, typed } = await raise(t, { device: "lab", patient: true });
  assert.match(await typed("alpha", "fence gamma --off --reason fan"), /^0 /);
  await cluster.rack.behave({ type: "dead" });
  assert.match(await typed("beta", "fence gamma --off --reason again"), /^1 /);
  assert.match(await typed("alpha", "status"), /stays off until: leasehold fence gamma --on/);
});

for (const when of ["before", "during"])
  test(`F9: an --off that fails leaves the wish of a confirmation ${when} it`, async (t) => {
    const { cluster, logged, typed, slowDown } = await raise(t, { device: "lab", patient: true });
    await slowDown("15s");
    await cluster.rack.behave({ type: "obeys", delay: 2 * WAIT_MS });
    await cluster.kill("gamma");
    await logged(/^The session of gamma has ended/);
    if (when === "before") await cluster.confirmStop("gamma", "alpha");
    const since = Date.now();
    const off = typed("alpha", "fence gamma --off --reason fan");
    await logged(/^power off of gamma is asked/, since);
    if (when === "during") await cluster.confirmStop("gamma", "alpha");
    assert.match(await off, /^1 /);
    assert.match(await typed("alpha", "status"), /stays off until: leasehold fence gamma --on/);
  });

test("F3: a daemon that stops during a repeated --off does not have the machine switched on", async (t) => {
  const { cluster, logged, typed, slowDown, thrown } = await raise(t, { device: "lab", patient: true });
  await slowDown("60s");
  assert.match(await typed("alpha", "fence gamma --off --reason fan"), /^0 /);
  const since = Date.now();
  const again = typed("alpha", "fence gamma --off --reason again");
  await logged(/^power off of gamma is asked/, since);
  await cluster.end("beta");
  assert.match(await again, /^0 .*stays off/s);
  assert.ok(!thrown().includes("gamma on"));
});

test("a reboot by the second level succeeds while the BMC is still starting", async (t) => {
  const { cluster, typed, thrown } = await raise(t, { device: "lab", patient: true });
  const agent = join(cluster.lab.folder, "bmc");
  const metadata = `<resource-agent name="bmc"><actions><action name="off"/><action name="status"/></actions></resource-agent>`;
  writeFileSync(agent, `#!/bin/sh\n[ "$(cat)" = action=metadata ] && echo '${metadata}'\n`, { mode: 0o700 });
  await revise(cluster, (text) =>
    text
      .replace(/(name: gamma.*power: \[)/, "$1{device: bmc}, ")
      .replace(/devices:\n( +)/, `$&- {name: bmc, type: agent, agent: ${agent}}\n$1`),
  );
  assert.match(await typed("alpha", "fence gamma --reboot --reason hangs"), /^0 .*gamma runs, although bmc/s);
  assert.deepEqual(thrown(), ["gamma off", "gamma on"]);
});

test("F9: an order does not take a node that fails to answer for one without an order", async (t) => {
  const { cluster, typed, thrown } = await raise(t, { device: "lab", patient: true });
  const rule = "table ip own { chain in { type filter hook input priority 0; ip protocol tcp drop; }; }";
  await run(inside(cluster.lab.node("beta").namespace, ["nft", rule]));
  assert.match(
    await typed("alpha", "fence gamma --off --reason fan"),
    /^1 .*beta may be switching gamma too.*could also decide nothing/s,
  );
  assert.deepEqual(thrown(), []);
  assert.match(await typed("alpha", "fence gamma --on"), /^0 .*beta does not answer/s);
});

test("an order ends a test that only waits for a boot", async (t) => {
  const { cluster, typed, thrown } = await raise(t, { device: "lab", patient: true });
  await cluster.order("alpha", ["standby", "gamma"]);
  // The machine gets power, and its daemon does not start.
  t.mock.method(cluster, "start", async () => {});
  const tested = typed("alpha", "fence test gamma --really");
  await until("the power", WAIT_MS, 50, () => thrown().length > 1 || null);
  const off = async () => /^0 /.test(await typed("beta", "fence gamma --off --reason smoke")) || null;
  await until("the order", WAIT_MS, 500, off);
  assert.match(await tested, /^1 .*has ended this test/s);
  assert.deepEqual(thrown(), ["gamma off", "gamma on", "gamma off"]);
});

test("F9: a machine that boots while an operator's shot is on its way stays off", async (t) => {
  const { cluster, logged, typed, slowDown } = await raise(t, { device: "lab", patient: true });
  await slowDown("60s");
  await cluster.rack.behave({ type: "obeys", delay: 20_000 });
  await cluster.powerCut("gamma");
  await cluster.lab.powerOn("gamma");
  const since = Date.now();
  const answer = typed("alpha", "fence gamma --off --reason fan");
  await logged(/^power off of gamma is asked/, since);
  await cluster.start("gamma");
  assert.match(await answer, /^0 /);
  assert.match(await typed("alpha", "log"), /gamma may be switched on again/);
  const isKeptOff = async () => /stays off until/.test(await typed("alpha", "status")) || null;
  await until("the wish", WAIT_MS, 200, isKeptOff);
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
