/** The WTI's own ways, and cluster-glue's client against the same emulator. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { type TestContext, test } from "node:test";
import { pino } from "pino";
import { nodeId } from "../../consensus/core/types.ts";
import { createPower } from "../../daemon/fence/power.ts";
import { plugsOf } from "../../fencing/devices/wti/plugs.ts";
import { read } from "../configuration/complaints.ts";
import { startWti, type WtiOptions } from "../lab/power/wti.ts";
import { run, until } from "../lab/shell.ts";
import { answerOf, deviceWith, documentWith, fileWith, LONG_MS, PASSWORD, passwordFile } from "./fixture.ts";

async function emulated(t: TestContext, more: Partial<WtiOptions> = {}) {
  const thrown: string[] = [];
  const wti = await startWti({
    host: "127.0.0.1",
    port: 0,
    password: PASSWORD,
    outlets: ["Alpha", "alpha-2", "beta", "beta"],
    isOn: (_name, plug) => thrown.findLast((each) => each.startsWith(`${plug} `)) !== `${plug} off`,
    switch: (_name, to, plug) => void thrown.push(`${plug} ${to}`),
    ...more,
  });
  t.after(() => wti.close());
  const device = (file = passwordFile) =>
    deviceWith(`type: wti, address: 127.0.0.1, port: ${wti.port}, password-file: ${file}`);
  return { wti, thrown, device };
}

test("an outlet is found by its whole name, also on a switch that asks for confirmation", async (t) => {
  const { device, thrown } = await emulated(t, { confirms: true });
  assert.equal(await device().command("alpha", "off", LONG_MS), true);
  assert.equal(await device().command("alp", "off", LONG_MS), false);
  assert.match(device().trouble() ?? "", /no outlet alp; it lists 1 alpha, 2 alpha-2/);
  assert.deepEqual(thrown, ["1 off"]);
});

test("R8: a part of a plug's name is not its status", () => {
  const [plug] = plugsOf("PLUG | NAME | STATUS | DELAY\n1 | db|off | ON | 5\n");
  assert.notEqual(plug?.status, "off");
});

test("outlet 01 is plug 1", async (t) => {
  const { device, thrown } = await emulated(t);
  assert.equal(await device().command("01", "off", LONG_MS), true);
  assert.deepEqual(thrown, ["1 off"]);
});

test("R8: a name that two plugs carry is refused, and each is read by its number in a new session", async (t) => {
  const { device, wti, thrown } = await emulated(t);
  assert.equal(await device().command("beta", "off", LONG_MS), false);
  assert.match(device().trouble() ?? "", /calls plugs 3 and 4 beta; list each supply by its number/);
  await device().command("3", "off", LONG_MS);
  assert.deepEqual(
    [await answerOf(device(), "3"), await answerOf(device(), "4"), thrown],
    ["off", "on", ["3 off"]],
  );
  assert.equal(wti.sessions.admitted, 4);
});

test("F10: a name that has passed to another plug since its test is neither switched off nor read", async (t) => {
  const { device, thrown } = await emulated(t);
  assert.deepEqual([await answerOf(device(), "alpha-2"), device().plugOf("alpha-2")], ["on", "2"]);
  const moved = device().sparing([], () => "1");
  assert.deepEqual(
    [await moved.command("alpha-2", "off", LONG_MS), await moved.status("alpha-2", LONG_MS), thrown],
    [false, null, []],
  );
  assert.match(device().trouble() ?? "", /has passed from plug 1, which was tested, to plug 2/);
  assert.equal(
    await device()
      .sparing([], () => "2")
      .command("alpha-2", "off", LONG_MS),
    true,
  );
});

test("it waits for another session to end, and a command that gave up is never sent", async (t) => {
  const { device, wti, thrown } = await emulated(t);
  const person = connect(wti.port, "127.0.0.1");
  await once(person, "data");
  assert.equal(await device().command("1", "off", 100), false);
  const { refused } = wti.sessions;
  const patient = device().command("2", "off", LONG_MS);
  await until("more tries", LONG_MS, 5, () => wti.sessions.refused > refused + 1 || null);
  person.destroy();
  assert.equal(await patient, true);
  assert.deepEqual(thrown, ["2 off"]);
});

test("a password file reads as meant however it was saved, or the message names the cause", async (t) => {
  const { device } = await emulated(t);
  const windows = `\ufeff${PASSWORD}\r\n`;
  for (const saved of [PASSWORD, `${PASSWORD}\n\n`, windows, Buffer.from(windows, "utf16le")])
    assert.equal(await answerOf(device(fileWith(saved))), "on");
  assert.match(await answerOf(device(fileWith("\n"))), /is empty/);
  assert.match(await answerOf(device(fileWith("user\nword\n"))), /several lines/);
  assert.match(await answerOf(device(`${passwordFile}-missing`)), /ENOENT.*every node/);
});

test("the status comes from its own column, not from a name or a default", () => {
  const listing = "PLUG | NAME | DEFAULT | STATUS |\n\r-----+---\n\r a1 | off | OFF | ON |\n\rNPS> ";
  assert.deepEqual(plugsOf(listing), [{ id: "a1", name: "off", status: "on" }]);
});

test("cluster-glue's stonith drives the emulator", {
  skip: process.getuid?.() !== 0 && "port 23 needs root",
}, async (t) => {
  const host = `127.23.${(process.pid >> 8) & 255}.${process.pid & 255}`;
  const { thrown } = await emulated(t, { host, port: 23, password: "glue" });
  const stonith = (...argv: string[]) =>
    run(["stonith", "-t", "wti_nps", `ipaddr=${host}`, "password=glue", ...argv], { timeoutMs: LONG_MS });
  assert.match(await stonith("-l"), /alpha-2\nbeta/);
  for (const action of ["off", "on", "reset"]) await stonith("-T", action, "alpha-2");
  assert.deepEqual(thrown, ["2 off", "2 on", "2 off", "2 on"]);
});

test("R8: an outlet that is named after another node is not switched off, and proves nothing", async (t) => {
  const { wti, thrown } = await emulated(t, { isOn: () => false });
  const fields = `type: wti, address: 127.0.0.1, port: ${wti.port}, password-file: ${passwordFile}, timeout: 2s`;
  const { document } = read(documentWith(fields));
  const log = pino({ enabled: false });
  const { power } = createPower({
    document: () => document,
    journal: fileWith(""),
    log,
    now: Date.now,
    wallClock: Date.now,
  });
  const outlets = [{ device: "d", outlet: "3" }];
  const shoot = (node: string) =>
    power({ node: nodeId(node), action: "off", outlets, until: Date.now() + LONG_MS });
  const { askedAt, trouble } = await shoot("alpha");
  assert.deepEqual([askedAt, thrown], [null, []]);
  assert.match(trouble, /calls this outlet beta/);
  assert.notEqual((await shoot("beta")).askedAt, null);
});

test("F10: a shot spares a plug that has got the name of the tested one", async (t) => {
  const outlets = ["first", "second"];
  const { wti, thrown } = await emulated(t, { outlets });
  const fields = `type: wti, address: 127.0.0.1, port: ${wti.port}, password-file: ${passwordFile}, timeout: 2s`;
  const { document } = read(documentWith(fields, "{device: d, outlet: first}"));
  const deps = { journal: fileWith(""), log: pino({ enabled: false }), now: Date.now, wallClock: Date.now };
  const { power, findings } = createPower({ ...deps, document: () => document });
  const order = {
    node: nodeId("alpha"),
    action: "off",
    outlets: [{ device: "d", outlet: "first" }],
  } as const;
  await power({ ...order, until: Date.now() + LONG_MS });
  await findings.note(order.node, order.outlets, "proven");
  outlets.reverse();
  const { askedAt, trouble } = await power({ ...order, until: Date.now() + LONG_MS });
  assert.deepEqual([askedAt, thrown], [null, ["1 off"]]);
  assert.match(trouble, /has passed from plug 1, which was tested, to plug 2/);
});
