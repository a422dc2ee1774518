/** The code of an invitation, and who gets keys with it. */

import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { createServer } from "node:tls";
import { Command } from "commander";
import { makeCode, parseCode } from "../../cli/joining/code.ts";
import { addCreateAndJoin } from "../../cli/joining/commands.ts";
import type { Conversation } from "../../cli/joining/conversation.ts";
import type { Bundle } from "../../cli/joining/files.ts";
import { showFile } from "../../cli/joining/files.ts";
import { Gathering } from "../../cli/joining/gathering.ts";
import { carrierOf, findInterfaces, presentWarnings } from "../../cli/joining/interfaces.ts";
import type { Applicant, Offer } from "../../cli/joining/messages.ts";
import { documentOf, type Plan } from "../../cli/joining/plan.ts";
import { readPower } from "../../cli/joining/power.ts";
import { answerProbes } from "../../cli/joining/probes.ts";
import { openReception, type ReceptionOptions } from "../../cli/joining/reception.ts";
import { visit } from "../../cli/joining/visit.ts";
import { makeInviterCertificate, makeNodeCertificate, newAuthority } from "../../identity/authority.ts";
import { until } from "../lab/shell.ts";

const authority = await newAuthority();
const PLAN: Plan = {
  cluster: "shop",
  size: 3,
  group: "shop",
  floating: [],
  profile: undefined,
  targets: null,
  secrets: "/secrets",
};
const machine = (name: string, host: number): Applicant => ({
  name,
  witness: false,
  addresses: [`10.0.0.${host}`],
  power: null,
});

async function inviter(t: TestContext, more: Partial<ReceptionOptions> = {}) {
  const said: string[] = [];
  const offer = { inviter: "alpha" } as Offer;
  const say = (text: string): void => void said.push(text);
  const reception = await openReception({
    authority,
    host: "127.0.0.1",
    port: 0,
    offer,
    admit: async () => {},
    say,
    ...more,
  });
  t.after(reception.close);
  const [, , target = "", , code = ""] = reception.line.split(" ");
  return { reception, said, target, code: parseCode(code) };
}

test("a wrong secret and a wrong clock are said at both prompts, and the code still works", async (t) => {
  const { target, code, said } = await inviter(t);
  await assert.rejects(visit(target, { ...code, secret: "0".repeat(24) }), /the code is wrong/);
  await assert.rejects(
    visit(target, code, () => 0),
    /says 1970-01-01 .* that of alpha says/,
  );
  assert.match(said.join("\n"), /the code is wrong.*\n.*1970/);
  assert.equal((await visit(target, code)).offer.inviter, "alpha");
});

test("a code survives a wrapped line, and a cut one is named", () => {
  assert.equal(parseCode(` ${"A".repeat(32)}-\r\n${"b".repeat(24)}\n`).fingerprint, "a".repeat(32));
  assert.throws(() => parseCode("a".repeat(32)), /incomplete/);
});

test("the secret goes only to the owner of the authority that the code names", async (t) => {
  const other = await newAuthority();
  const foreign = await makeInviterCertificate(other);
  const ofNode = await makeNodeCertificate(authority, "removed", []);
  for (const [{ certificate, key }, shown] of [
    [foreign, other],
    [foreign, authority],
    [ofNode, authority],
  ] as const) {
    const server = createServer({ cert: certificate + shown.certificate, key }, (socket) =>
      socket.on("error", () => {}).on("data", () => assert.fail("the guest has spoken")),
    );
    t.after(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const target = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    await assert.rejects(
      visit(target, makeCode(new X509Certificate(authority.certificate))),
      /nothing was sent/,
    );
  }
});

test("a code expires", async (t) => {
  const { reception, target, code } = await inviter(t, { validMs: 1 });
  await assert.rejects(reception.expired, /expired/);
  await assert.rejects(visit(target, code), /expired or is used up/);
});

test("a code is for so many machines: one that leaves frees its place, and a founder may try again", async (t) => {
  const said: string[] = [];
  const heard = (text: string) =>
    until(text, 30_000, 5, () => said.find((line) => line.includes(text)) ?? null);
  const gathering = new Gathering({
    plan: PLAN,
    own: machine("alpha", 1),
    bundleFor: async (founders) => ({ document: documentOf(PLAN, founders) }) as Bundle,
    probe: async () => [],
    say: (text) => said.push(text),
  });
  const { target, code } = await inviter(t, { admit: gathering.admit.bind(gathering) });
  const arrive = async (name: string, host: number): Promise<Conversation> => {
    const { conversation } = await visit(target, code);
    conversation.send({ type: "application", applicant: machine(name, host) });
    return conversation;
  };
  const documentFor = async (guest: Conversation): Promise<string> => {
    const message = await guest.expect(["note", "bundle"], 30_000);
    return message.type === "bundle" ? message.bundle.document : documentFor(guest);
  };
  const early = await arrive("early", 9);
  await heard("early (10.0.0.9) is here");
  early.close();
  await heard("early has left");
  const [beta, gamma] = [await arrive("beta", 2), await arrive("gamma", 3)];
  await gathering.complete;
  const delivered = gathering.deliver();
  await assert.rejects(documentFor(await arrive("delta", 4)), /used up/);
  const document = await documentFor(beta);
  assert.doesNotMatch(document, /early/);
  beta.send({ type: "installed" });
  gamma.close("the disk is full");
  await heard("gamma has not written its files");
  await assert.rejects(documentFor(await arrive("beta", 2)), /used up/);
  const again = await arrive("gamma", 3);
  assert.equal(await documentFor(again), document);
  again.send({ type: "installed" });
  await delivered;
});

test("an interface without an address, and a port that is taken, are named", async (t) => {
  const bare = { name: "eth1", up: true, addresses: [], fromDhcp: false };
  assert.throws(() => carrierOf([bare], { ip: "10.0.0.100", prefix: 24 }), /eth1 has no IPv4 address/);
  const { port } = (await inviter(t)).reception;
  await assert.rejects(answerProbes(["127.0.0.1"], { heartbeat: 0, peer: port, api: 0 }), /not free/);
});

test("a tunnel, a bridge's port and a further subnet are refused with their real reasons", () => {
  const link = (ifname: string, flag: string, ...ips: string[]) => ({
    ifname,
    flags: ["LOWER_UP", flag],
    addr_info: ips.map((local) => ({ family: "inet", local, prefixlen: 24, scope: "global" })),
  });
  const links = [
    link("br0", "BROADCAST", "192.168.5.1", "10.0.0.1"),
    link("wg0", "NOARP", "10.9.0.1"),
    { ...link("eth0", "BROADCAST"), master: "br0" },
  ];
  assert.throws(() => findInterfaces(["wg0"], links), /tunnels/);
  assert.throws(() => findInterfaces(["eth0"], links), /port of br0/);
  const floating = { ip: "10.0.0.100", prefix: 24 };
  assert.throws(() => carrierOf(findInterfaces(undefined, links), floating), /further subnet of br0/);
});

test("a floating address that the machine has already, as under keepalived, is a warning", () => {
  const at = (host: number) => ({ ip: `10.0.0.${host}`, prefix: 24 });
  const eth0 = { name: "eth0", up: true, addresses: [at(1)], unused: [at(100)], fromDhcp: false };
  assert.deepEqual(presentWarnings([eth0], [at(101)]), []);
  assert.match(presentWarnings([eth0], [at(100)]).join(), /ip addr del 10.0.0.100\/24 dev eth0/);
});

test("each machine of a pair has its own BMC, and no password is in the document or an argument", async () => {
  const withBmc = async (name: string, host: number, bmc: string): Promise<Applicant> => ({
    ...machine(name, host),
    power: await readPower(name, `type=ipmi,address=${bmc},user=admin`, {}, async () => "sesame"),
  });
  const plan = { ...PLAN, size: 2, targets: ["10.0.0.254"] };
  const left = await withBmc("left", 1, "10.0.9.1");
  const document = documentOf(plan, [left, await withBmc("right", 2, "10.0.9.2")]);
  assert.match(document, /right.*device: ipmi-2.*password-file: \/secrets\/power-ipmi-2.password/s);
  assert.doesNotMatch(document, /sesame/);
  const copied = await withBmc("right", 2, "10.0.9.1");
  assert.throws(() => documentOf(plan, [left, copied]), /would be invalid/);
  const older = await withBmc("right", 2, "10.0.9.2,options.cipher=3");
  assert.match(documentOf(plan, [left, older]), /options:\W+cipher: "?3/);
  const secret = await withBmc("right", 2, "10.0.9.2,secret-files.hexadecimal_kg=/etc/kg");
  assert.match(documentOf(plan, [left, secret]), /secret-files:\W+hexadecimal_kg: \/etc\/kg/);
  const byKey = "type=virsh,address=10.0.9.9,user=root,outlet=a,options.identity_file=/etc/id";
  assert.equal((await readPower("left", byKey, {}, async () => "asked")).password, null);
  const lying = readPower("left", "type=agent,agent=fence_vbox", {}, async () => "");
  await assert.rejects(lying, /proves no stop/);
  const hasty = await withBmc("right", 2, "10.0.9.2,bound=5s");
  assert.throws(() => documentOf(plan, [left, hasty]), /below the device's timeout/);
  await assert.rejects(
    readPower("left", "password=sesame", {}, async () => ""),
    /password-file/,
  );
});

test("a second --power is refused, and not dropped", async () => {
  const program = new Command();
  addCreateAndJoin(program);
  assert.equal(program.commands.length, 2);
  for (const command of program.commands) {
    command.parseOptions(["--power", "type=wti,outlet=1", "--power", "type=wti,outlet=5"]);
    await assert.rejects(
      readPower("left", command.opts().power, {}, async () => ""),
      /given twice.*two supplies/,
    );
  }
});

test("a document with an agent's parameters is not shown at the new machine's prompt", ({ mock }) => {
  const write = mock.method(process.stdout, "write", () => true);
  showFile("Wrote cluster.yaml", "- ocf: heartbeat:pgsql\n  params: {monitor_password: sesame}\n");
  const shown = write.mock.calls.map((call) => call.arguments[0]).join("");
  write.mock.restore();
  assert.equal(shown.trim(), "Wrote cluster.yaml.");
});

test("R8: --power takes sbd only on a physical machine", async () => {
  const sbd = "type=agent,agent=fence_sbd,options.devices=/dev/disk/by-id/wwn-0x1,settle=10s,outlet=left";
  const read = (isPhysical: boolean) =>
    readPower(
      "left",
      sbd,
      {},
      async () => "",
      async () => isPhysical,
    );
  assert.equal((await read(true)).fields.agent, "fence_sbd");
  await assert.rejects(read(false), /a pause of left could leave a disk mounted twice.*--no-power/);
});
