/** An order that the network has not taken in time is never sent (F8). */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { linkSync, mkdirSync, readFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { ONLY_OUTLET } from "../../consensus/ledger/devices.ts";
import { overdueOrders } from "../../daemon/fence/overdue.ts";
import { belowParent } from "../../fencing/devices/agent/parent.ts";
import { cgroupMount, removeCgroup } from "../../services/agents/cgroup.ts";
import { SYSTEM_CALLS } from "../../services/agents/perl.ts";
import { startWti } from "../lab/power/wti.ts";
import { run, tryRun, until } from "../lab/shell.ts";
import { answerOf, deviceWith, fileWith, PASSWORD, passwordFile } from "./fixture.ts";

const TIMEOUT_MS = 5000;
/** Left alone, the kernel keeps a closed connection's data for 100 s. */
const GONE_MS = 20_000;
const METADATA = `<resource-agent name="fence_test"><parameters><parameter name="plug"/></parameters>
<actions><action name="off"/><action name="status"/></actions></resource-agent>`;

/** From now on, nothing reaches that port. */
async function cutOff(t: TestContext, port: number, only = ""): Promise<void> {
  const table = `inet unsent${process.pid}`;
  const chain = `chain input { type filter hook input priority 0; tcp dport ${port} ${only} drop; }`;
  await run(["nft", "-f", "-"], { input: `table ${table} { ${chain}; }\n` });
  t.after(() => tryRun(["nft", `delete table ${table}`]));
}

/** Whether a connection to that port holds bytes that the other end has not acknowledged. */
const holdsBytes = async (port: number): Promise<boolean> =>
  /^\S+ +\d+ +[1-9]/m.test(await run(["ss", "-Htn", `dport = :${port}`]));

async function isDropped(port: number, order: Promise<boolean>): Promise<void> {
  await until("the lost order", GONE_MS, 50, async () => (await holdsBytes(port)) || null);
  assert.equal(await order, false);
  await until("its end", GONE_MS, 50, async () => !(await holdsBytes(port)) || null);
}

for (const [end, wait] of Object.entries({ "is killed": "sleep 60", "gives up": "sleep 2; exit 1" }))
  test(`F8: the order of an agent that ${end} does not stay in the kernel`, async (t) => {
    const server = createServer(async (socket) => {
      t.after(() => socket.destroy());
      await cutOff(t, port);
      socket.on("error", () => {}).write("ready\n");
    }).listen(0, "127.0.0.1");
    t.after(() => server.close());
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    const agent = fileWith(`#!/bin/sh
      case $(cat) in action=metadata) exec echo '${METADATA}';; *action=status*) exit 0;; esac
      bash -c 'exec 3<>/dev/tcp/127.0.0.1/${port}; read -u 3; echo off >&3; ${wait}' || exit 1`);
    const device = deviceWith(`type: agent, agent: ${agent}`);
    assert.equal(await answerOf(device), "on");
    await isDropped(port, device.command("1", "off", TIMEOUT_MS));
  });

test("F8: nor does an order whose connection the agent has closed at once", async (t) => {
  const server = createServer((socket) => socket.on("error", () => {})).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await cutOff(t, port, "tcp flags psh");
  const orders = `for each in 1 2 3 4 5; do echo off >/dev/tcp/127.0.0.1/${port}; done; sleep 1`;
  const device = deviceWith(`type: agent, agent: ${agentWith(`bash -c '${orders}'; exit 1`)}`);
  await isDropped(port, device.command("1", "off", TIMEOUT_MS));
});

test("F8: nor one that was made in another cgroup and another network, in any way", async (t) => {
  const [network, cgroup] = [`unsent${process.pid}`, join(cgroupMount(), `unsent${process.pid}`)];
  const inside = ["ip", "netns", "exec", network];
  await run(["ip", "netns", "add", network]);
  mkdirSync(cgroup);
  const listen = "IO::Socket::INET->new(LocalPort => 9000, Listen => 9) and sleep 60";
  await run([...inside, "ip", "link", "set", "lo", "up"]);
  const server = spawn("nsenter", [
    `--net=/run/netns/${network}`,
    "perl",
    "-MIO::Socket::INET",
    "-e",
    `my $s = ${listen}`,
  ]);
  t.after(async () => {
    server.kill();
    await tryRun(["ip", "netns", "del", network]);
    removeCgroup(cgroup);
  });
  const sockets = (state: string) => run([...inside, "ss", "-Htn", "state", state]);
  await until("the switch", GONE_MS, 50, async () => (await sockets("listening")) || null);
  const chain = "chain input { type filter hook input priority 0; tcp dport 9000 tcp flags psh drop; }";
  await run([...inside, "nft", "-f", "-"], { input: `table inet unsent { ${chain}; }\n` });
  const sent = fileWith("");
  const orders = `for each in 1 2 3 4 5; do echo off >/dev/tcp/127.0.0.1/9000 && echo >>${sent}; done`;
  const byOptions = fileWith(`#!/usr/bin/perl
    use Socket; my ($to, $FASTOPEN) = (pack_sockaddr_in(9000, INADDR_LOOPBACK), 0x20000000);
    socket($_, AF_INET, SOCK_STREAM, 0) for my ($lingers, $fast);
    connect($lingers, $to) && setsockopt($lingers, SOL_SOCKET, SO_LINGER, pack("ii", 1, 1)) or die;
    send($lingers, "off", 0) && send($fast, "off", $FASTOPEN, $to) && print "\\n"; close($fast)`);
  const all = `${orders}; ${byOptions} >>${sent}`;
  const script = `echo 0 >${cgroup}/cgroup.procs; ${inside.join(" ")} bash -c '${all}'; exit 1`;
  await deviceWith(`type: agent, agent: ${agentWith(script)}`).command("1", "off", TIMEOUT_MS);
  assert.equal(readFileSync(sent, "utf8"), "\n".repeat(6));
  assert.equal(await sockets("fin-wait-1"), "");
});

test("F8: nor the order of a script that stands in for ipmitool", async (t) => {
  const server = createServer((socket) => socket.on("error", () => {})).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await cutOff(t, port, "tcp flags psh");
  const tool = fileWith(`#!/bin/bash
    case $* in *"power off"*) echo off >/dev/tcp/127.0.0.1/${port}; sleep 60;; esac; echo "Chassis Power is on"`);
  const login = `address: 127.0.0.1, user: admin, password-file: ${passwordFile}`;
  const device = deviceWith(`type: ipmi, ${login}, options: {ipmitool_path: ${tool}}`);
  await isDropped(port, device.command(ONLY_OUTLET, "off", 2 * TIMEOUT_MS));
});

test("an order arrives although its agent ends without waiting for that", async (t) => {
  const heard = Promise.withResolvers<string>();
  const server = createServer((socket) => heard.resolve(text(socket.end("ready\n"))));
  t.after(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const order = `bash -c 'exec 3<>/dev/tcp/127.0.0.1/${port}; read -u 3; sleep 0.2; echo select 1 >&3; echo off >&3'`;
  assert.equal(
    await deviceWith(`type: agent, agent: ${agentWith(order)}`).command("1", "off", TIMEOUT_MS),
    true,
  );
  assert.equal(await heard.promise, "select 1\noff\n");
});

test("a device with one session sees an order's connection end before its next one", async () => {
  const script = String.raw`use IO::Socket::INET; $| = 1;
    my $server = IO::Socket::INET->new(Listen => 5, LocalAddr => "127.0.0.1"); print $server->sockport;
    my ($last, $overlaps) = (undef, 0);
    for (1 .. 20) {
      my $next = $server->accept;
      recv($last, my $bye, 9, MSG_DONTWAIT) if $last;
      $overlaps++ if $last && !defined(recv($last, my $byte, 1, MSG_DONTWAIT));
      syswrite($last = $next, "ready\n");
      # As in a dialogue, the last line is acknowledged late.
      setsockopt($last, 6, my $TCP_QUICKACK = 12, 0);
    }
    print "overlaps: $overlaps"`;
  const server = spawn("perl", ["-e", script]);
  const [port] = await once(server.stdout, "data");
  const said = text(server.stdout);
  const session = `{ read; ((i % 2)) || echo bye >&0; } <>/dev/tcp/127.0.0.1/${port}`;
  const order = `bash -c 'for i in {1..20}; do ${session}; done'`;
  assert.ok(await deviceWith(`type: agent, agent: ${agentWith(order)}`).command("1", "off", 10 * TIMEOUT_MS));
  assert.equal(await said, "overlaps: 0");
});

for (const [end, line] of Object.entries({ "is killed": "", "has succeeded": "& sleep 1" }))
  test(`F8: a write is found for as long as its disk stalls, after its agent ${end}`, async (t) => {
    const [image, at, look] = [fileWith(""), `${fileWith("")}-at`, overdueOrders()];
    await run([
      "sh",
      "-c",
      'truncate -s 16M "$0"; mkfs.ext4 -q "$0"; mkdir "$1"; mount "$0" "$1"',
      image,
      at,
    ]);
    t.after(() => tryRun(["sh", "-c", 'fsfreeze -u "$0"; umount -l "$0"', at]));
    await run(["fsfreeze", "-f", at]);
    const device = deviceWith(`type: agent, agent: ${agentWith(`touch ${at}/off ${line}`)}`);
    const isFound = () => look().some(({ target }) => target === "stalled");
    assert.equal(
      await device.sparing([], undefined, "stalled").command("1", "off", 2 * TIMEOUT_MS),
      line !== "",
    );
    await until("its mark", GONE_MS, 50, () => isFound() || null);
    // As systemd does when the daemon's unit ends, also between two restarts.
    await tryRun(["find", cgroupMount(), "-type", "d", "-name", "overdue.stalled.*", "-delete"]);
    assert.ok(isFound(), "the mark outlasts the removal of empty cgroups");
    await run(["fsfreeze", "-u", at]);
    await until("its end", GONE_MS, 50, () => !isFound() || null);
  });

test("F8: an order to a WTI does not stay in the kernel", async (t) => {
  let cut: Promise<void> | undefined;
  const wti = await startWti({
    host: "127.0.0.1",
    port: 0,
    password: PASSWORD,
    outlets: ["alpha"],
    isOn: () => {
      cut ??= cutOff(t, wti.port);
      return cut.then(() => true);
    },
    switch: () => assert.fail("the order has arrived"),
  });
  t.after(() => wti.close());
  const device = deviceWith(
    `type: wti, address: 127.0.0.1, port: ${wti.port}, password-file: ${passwordFile}`,
  );
  await isDropped(wti.port, device.command("alpha", "off", TIMEOUT_MS));
});

/** Runs its arguments as systemd-nspawn would: `pidfd_getfd` fails with EPERM. */
const DENIED = `my $filter = pack('(S C C L)*', 0x20, 0, 0, 0, 0x15, 0, 1, 438, 6, 0, 0, 0x50001, 6, 0, 0, 0x7fff0000);
  syscall(${SYSTEM_CALLS.prctl}, 22, 2, my $program = pack('S x![P] P', 4, $filter)) == 0 or die $!;
  exec @ARGV`;

test("F8: a node that could not end an order says so at a query already, and gives no order", async () => {
  for (const purpose of ["query", "order"] as const) {
    const ran = await tryRun(["perl", "-e", DENIED, ...belowParent(purpose, ["echo", "sent"])]);
    assert.deepEqual([ran.status, ran.stdout], [1, ""]);
    assert.match(ran.stderr, /SystemCallFilter=pidfd_getfd/);
  }
});

test("R8: an agent that cannot be started does not exit as one that reads off", async () => {
  assert.equal((await tryRun(belowParent("query", ["/nonexistent"]))).status, 1);
});

const agentWith = (script: string): string =>
  fileWith(`#!/bin/sh\ninput=$(cat); [ "$input" = action=metadata ] && exec echo '${METADATA}'\n${script}\n`);

for (const [end, wait] of Object.entries({ "is killed": "wait", exits: "sleep 0.3" }))
  test(`F8: what an agent has started in other process groups ends when it ${end}`, async () => {
    const work = `sleep 61.${process.pid}`;
    const begun = fileWith("");
    const script = `timeout 60 ${work} & setsid -f ${work}; sleep 0.3; pgrep -cfx '${work}' > ${begun}; ${wait}`;
    const device = deviceWith(`type: agent, agent: ${agentWith(script)}`);
    await device.command("1", "off", TIMEOUT_MS);
    assert.equal(readFileSync(begun, "utf8"), "2\n");
    await until("their end", GONE_MS, 50, async () => (await tryRun(["pgrep", "-fx", work])).status || null);
  });

test("F8: no agent's ssh shares a connection, whatever its configuration says", async () => {
  const [said, config] = [fileWith(""), fileWith("ControlMaster auto\nControlPath /run/shared\n")];
  const site = agentWith(`ssh -G -F ${config} device > ${said}`);
  const ssh = fileWith(`#!/bin/sh\nssh -G -F ${config} "$@" > ${said}\n`);
  const options = `identity_file: ${ssh}, ssh_path: ${ssh}, ssh_options: -o ControlPath=/run/typed`;
  for (const fields of [
    `type: agent, agent: ${site}`,
    `type: virsh, address: 127.0.0.1, user: root, options: {${options}}`,
  ]) {
    await run(["truncate", "-s0", said]);
    await answerOf(deviceWith(fields));
    assert.match(readFileSync(said, "utf8"), /^controlmaster auto$/m);
    assert.doesNotMatch(readFileSync(said, "utf8"), /^controlpath/m);
  }
});

/** Listens as a master of ssh does, and never answers. Returns its ControlPath, and a count of its clients. */
async function silentMaster(t: TestContext): Promise<{ path: string; clients: () => number }> {
  const [path, sockets] = [`${fileWith("")}-master`, [] as Socket[]];
  const server = createServer((socket) => sockets.push(socket.on("error", () => {})));
  await once(server.listen(`${path}.0123456789abcdef`), "listening");
  linkSync(`${path}.0123456789abcdef`, path);
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { path, clients: () => sockets.length };
}

/** Nothing listens on these ports, so an ssh that shares no connection ends at once. */
const DEVICE = "Host device\n  HostName 127.0.0.1\n  Port 1\n";
const JUMP = "Host jump\n  HostName 127.0.0.1\n  Port 2\n";

test("F8: nor does it share one to a jump host", async (t) => {
  const master = await silentMaster(t);
  const jump = fileWith(`${JUMP}  ControlPath ${master.path}\n`);
  for (const way of ["ProxyJump jump", `ProxyCommand ssh -F ${jump} -W %h:%p jump`]) {
    const config = fileWith(`${DEVICE}  ${way}\n${readFileSync(jump, "utf8")}`);
    const said = fileWith("");
    await answerOf(deviceWith(`type: agent, agent: ${agentWith(`ssh -F ${config} device 2> ${said}`)}`));
    assert.match(readFileSync(said, "utf8"), /port 2: Connection refused/);
    assert.equal(master.clients(), 0, way);
  }
});

test("F8: a request fails, and says why, if its ssh shares a connection all the same", async (t) => {
  const master = await silentMaster(t);
  const config = fileWith(`${DEVICE}  ControlPath ${master.path}\n`);
  for (const call of [`/usr/bin/ssh -F ${config}`, `ssh -F ${config} -S ${master.path}`]) {
    const device = deviceWith(`type: agent, agent: ${agentWith(`${call} device`)}`);
    assert.match(await answerOf(device), /its ssh shares the connection .*-master, .*ControlPath none/);
    assert.equal(await device.command("1", "off", TIMEOUT_MS), false);
  }
});
