/** Operators' orders about power, beside each other and beside faults, under real daemons. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Cluster } from "../lab/cluster.ts";
import { revise } from "../lab/macmoves.ts";
import { inside, run, sleep, tryRun, until } from "../lab/shell.ts";
import { DELAY_MS, raise, WAIT_MS } from "./shots.ts";

test("F9: a boot ends an --off, and an order that waits ends with --on, online, or the loss of a voter", async (t) => {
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
  await cluster.order("alpha", ["standby", "beta"]);
  const testing = typed("alpha", "fence test beta --really");
  await status((text) => text.includes("to switch beta off is under way"));
  await cluster.order("alpha", ["online", "beta"]);
  assert.match(await testing, /^1 .*first run: leasehold standby beta/s);
  assert.ok(!thrown().includes("beta off"));
  const third = typed("alpha", "fence beta --off --reason fan");
  await status((text) => text.includes("to switch beta off is under way"));
  await cluster.end("gamma");
  assert.match(await third, /^1 .*could decide nothing without beta while it cannot count on gamma/s);
  await status((text) => /gamma is away/.test(text));
  assert.doesNotMatch(await typed("alpha", "status"), /stays off/);
});

test("F9: --on does not take the successor's shot for a later --off", async (t) => {
  const { cluster, logged, typed, slowDown } = await raise(t, { device: "lab", patient: true, hard: true });
  await slowDown("10s");
  await cluster.order("alpha", ["move", "web", "gamma"]);
  const since = Date.now();
  const off = typed("alpha", "fence gamma --off --reason mistake");
  await logged(/^power off of gamma is asked/, since);
  assert.match(await typed("beta", "fence gamma --on"), /^0 /);
  await off;
  await cluster.settled(WAIT_MS);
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

test("F9: --on waits for a shot whose daemon has crashed", async (t) => {
  const { cluster, logged, typed, slowDown, thrown } = await raise(t, { device: "lab", patient: true });
  await slowDown("30s");
  await cluster.rack.behave({ type: "obeys", delay: 3 * DELAY_MS });
  const since = Date.now();
  const off = typed("alpha", "fence gamma --off --reason mistake");
  await logged(/^power off of gamma is asked/, since);
  await sleep(DELAY_MS / 2);
  await cluster.rack.behave({ type: "obeys", delay: 0 });
  await cluster.kill("alpha");
  await off;
  assert.match(await typed("beta", "fence gamma --on"), /^0 /);
  assert.deepEqual(
    thrown().filter((each) => each.startsWith("gamma")),
    ["gamma off", "gamma on"],
  );
  await cluster.start("alpha");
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

test("F3, F9: a repeated --off leaves the machine off, also if it fails or a daemon stops", async (t) => {
  const { cluster, logged, typed, slowDown, thrown } = await raise(t, { device: "lab", patient: true });
  await slowDown("10s");
  assert.match(await typed("alpha", "fence gamma --off --reason fan"), /^0 /);
  await cluster.rack.behave({ type: "dead" });
  assert.match(await typed("beta", "fence gamma --off --reason again"), /^1 /);
  assert.match(await typed("alpha", "status"), /stays off until: leasehold fence gamma --on/);
  await cluster.rack.behave({ type: "obeys", delay: DELAY_MS });
  const since = Date.now();
  const again = typed("alpha", "fence gamma --off --reason again");
  await logged(/^power off of gamma is asked/, since);
  await cluster.end("beta");
  assert.match(await again, /^0 .*stays off/s);
  assert.ok(!thrown().includes("gamma on"));
});

test("a reboot by the second level bears a BMC that is still starting, until a confirmation", async (t) => {
  const { cluster, typed, thrown } = await raise(t, { device: "lab", patient: true });
  const agent = join(cluster.lab.folder, "bmc");
  const metadata = `<resource-agent name="bmc">
    <actions><action name="off"/><action name="status"/></actions></resource-agent>`;
  writeFileSync(agent, `#!/bin/sh\n[ "$(cat)" = action=metadata ] && echo '${metadata}'\n`, { mode: 0o700 });
  await revise(cluster, (text) =>
    text
      .replace(/(name: gamma.*power: \[)/, "$1{device: bmc}, ")
      .replace(/devices:\n( +)/, `$&- {name: bmc, type: agent, agent: ${agent}}\n$1`),
  );
  assert.match(await typed("alpha", "fence gamma --reboot --reason hangs"), /^0 .*gamma runs, although bmc/s);
  assert.deepEqual(thrown(), ["gamma off", "gamma on"]);
  // This time it stays dark.
  t.mock.method(cluster, "start", async () => {});
  const reboot = typed("alpha", "fence gamma --reboot --reason again");
  await until("the power", WAIT_MS, 50, () => thrown().length > 3 || null);
  await cluster.confirmStop("gamma", "alpha");
  assert.match(await reboot, /^1 .*confirmed as off meanwhile/s);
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

/** Puts a site's agent before the lab's switch. `first` is Perl code that runs before it connects. Returns its path. */
async function useSiteAgent(cluster: Cluster, first = ""): Promise<string> {
  const agent = join(cluster.lab.folder, "site");
  const scriptFor = (socket: string) => `#!/usr/bin/perl -l
    use IO::Socket::UNIX;
    my %in = map { /(\\w+)=(.*)/ } <STDIN>;
    print('<resource-agent name="site"><parameters><parameter name="plug"/></parameters><actions>
      <action name="off"/><action name="status"/></actions></resource-agent>'), exit if $in{action} eq "metadata";
    exit 1 if qx(ip -o link) !~ /eth/;
    ${first}
    my $switch = IO::Socket::UNIX->new("${socket}") or exit 1;
    print $switch "$in{action} $in{plug}";
    print("Status: OFF"), exit 2 if <$switch> =~ /off/;`;
  await revise(cluster, (text) =>
    text.replace(/type: lab, socket: ([^,}]+)[^}]*/, (_, socket: string) => {
      writeFileSync(agent, scriptFor(socket), { mode: 0o700 });
      return `type: agent, agent: ${agent}, timeout: 20s`;
    }),
  );
  return agent;
}

test("F9: --on waits for a second off that no reading shows", async (t) => {
  const { cluster, typed, thrown } = await raise(t, { device: "lab", patient: true });
  const agent = await useSiteAgent(cluster);
  const reboot = typed("alpha", "fence gamma --reboot --reason hangs");
  await until("the first off", WAIT_MS, 50, () => thrown().includes("gamma off") || null);
  // As a device that has queued a repeated command.
  const argv = inside(cluster.lab.node("alpha").namespace, [agent]);
  const second = sleep(16_000).then(() => tryRun(argv, { input: "action=off\nplug=gamma\n" }));
  assert.match(await typed("beta", "fence gamma --on"), /^0 /);
  await reboot;
  assert.match(`${(await second).status}`, /^[02]$/);
  assert.equal(thrown().at(-1), "gamma on");
  await cluster.settled(WAIT_MS);
});

test("R8: an operator's shot on a third node gives the proof, also by an agent with its own login", async (t) => {
  const { cluster, typed, holder } = await raise(t, { device: "lab", patient: true, hard: true });
  await useSiteAgent(cluster);
  await cluster.order("alpha", ["move", "web", "alpha"]);
  await cluster.order("alpha", ["standby", "gamma"]);
  assert.match(await typed("gamma", "fence alpha --off --reason fan"), /^0 /);
  await until("the takeover", WAIT_MS, 100, async () => (await holder("beta")) === "beta" || null);
});
