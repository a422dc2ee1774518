/** How fence agents are run, shown with small scripts, and with Debian's agents where their ways matter. */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:https";
import { type AddressInfo, createServer as createSocketServer } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { nodeId } from "../../consensus/core/types.ts";
import type { RemoteDeviceSpec } from "../../consensus/ledger/devices.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { Findings } from "../../daemon/fence/findings.ts";
import { exposeLiar, lyingVersionOf, mayHideFailedLogin, requireMendedOn } from "../../daemon/fence/liars.ts";
import { QUICK_OUTAGES } from "../../fencing/devices/agent/outages.ts";
import { filesForTrials, readingIn } from "../../fencing/devices/agent.ts";
import { makeInviterCertificate, newAuthority } from "../../identity/authority.ts";
import { program } from "../lab/documents.ts";
import { stopped, until } from "../lab/shell.ts";
import { answerOf, deviceWith, fileWith, LONG_MS, PASSWORD, passwordFile, specWith } from "./fixture.ts";

const METADATA = `<resource-agent name="fence_test"><parameters>
<parameter name="plug"/><parameter name="password"/>
<parameter name="insecure"><content type="boolean"/></parameter>
</parameters><actions><action name="off"/><action name="status"/></actions></resource-agent>`;

/** The script finds its options in $input, and may leave notes in $notes. */
function scripted(script: string, fields = "", metadata = METADATA) {
  const notes = fileWith("");
  const head = `#!/bin/sh\nnotes=${notes}\ninput=$(cat)\n[ "$input" = action=metadata ] && exec echo '${metadata}'`;
  const written = `type: agent, agent: ${fileWith(`${head}\n${script}\n`)}, password-file: ${passwordFile}${fields}`;
  return {
    device: deviceWith(written),
    spec: specWith(written) as RemoteDeviceSpec,
    notes: () => readFileSync(notes, "utf8"),
  };
}

test("a query that gives way to a shot may remove its lock", async () => {
  const { device, notes } = scripted(`mkdir $notes.lock || exit 1
    trap 'rmdir $notes.lock; exit 1' TERM
    case $input in *status*) (echo asking >$notes; exec sleep 60) & wait;; esac`);
  const query = device.inspect("1", LONG_MS);
  await until("the query", LONG_MS, 10, () => notes() || null);
  assert.ok(await device.command("1", "off", LONG_MS), device.trouble() ?? "");
  assert.equal((await query).status, null);
});

test("R8: a test is refused while a peer has the version of the agent that has lied", async () => {
  const { device, spec } = scripted("echo Status: OFF; exit 2");
  const [peer, outlet] = [nodeId("beta"), { device: spec.name, outlet: "1" }];
  const document = { devices: [spec], nodes: [] } as unknown as ClusterDocument;
  const parts = {
    replica: { ledger: { document } },
    fencing: { findings: new Findings({ document: () => document }) },
  };
  const beside = (version: string | null) =>
    requireMendedOn([peer], { ...parts, calls: { ask: async () => version } } as never, outlet);
  await exposeLiar(parts as never, peer, outlet, { outages: QUICK_OUTAGES, isOn: async () => true });
  const lying = await lyingVersionOf(document, outlet);
  await beside(lying); // It may be mended in a file that it loads.
  appendFileSync(spec.agent!, "# mended\n");
  assert.equal(await lyingVersionOf(document, outlet), null);
  await answerOf(device, "1");
  await assert.rejects(beside(lying), /on beta, .* is still the version/);
});

test("options arrive on standard input only, and a flag that is false is left out", async () => {
  const { device, notes } = scripted(
    'echo "$# $(env | grep -c s3cret) $input" >$notes',
    ", options: {insecure: false}",
  );
  assert.equal(await device.command("vm-7", "off", LONG_MS), true);
  assert.equal(notes(), `0 0 password=${PASSWORD}\nplug=vm-7\naction=off\n`);
});

test("a value is quoted only for an agent whose library takes the quotes off", async () => {
  for (const [parameter, expected] of [
    ["other", "text=x \n"],
    ["power_timeout", 'text="x "\n'],
  ]) {
    const metadata = METADATA.replace(
      "<parameters>",
      `$&<parameter name="text"/><parameter name="${parameter}"/>`,
    );
    const { device, notes } = scripted(
      'echo "$input" | grep ^text >$notes',
      ', options: {text: "x "}',
      metadata,
    );
    await device.command("1", "off", LONG_MS);
    assert.equal(notes(), expected);
  }
});

test("an agent's own timeouts grow with the device's, unless they are written", async () => {
  const parameter = (name: string, seconds: number) =>
    `<parameter name="${name}_timeout"><content type="second" default="${seconds}"/></parameter>`;
  const metadata = METADATA.replace("<parameters>", `$&${parameter("login", 5)}${parameter("shell", 3)}`);
  for (const [settings, expected] of [
    ["", ""],
    [", timeout: 30s", "login_timeout=15\nshell_timeout=10\n"],
    [", timeout: 30s, options: {shell_timeout: 4}", "login_timeout=15\nshell_timeout=4\n"],
  ]) {
    const { device, notes } = scripted('echo "$input" | grep _timeout | sort >$notes', settings, metadata);
    await device.command("1", "off", LONG_MS);
    assert.equal(notes(), expected);
  }
});

test("R8: an unknown agent needs another test when its file has changed", async () => {
  const { device, spec } = scripted("exit 0");
  const [node, outlet] = [nodeId("alpha"), { device: spec.name, outlet: "1" }];
  const document = {
    nodes: [{ name: node, power: [[outlet]] }],
    devices: [spec],
  } as unknown as ClusterDocument;
  const findings = new Findings({ document: () => document });
  const untried = async () =>
    (await answerOf(device)) && findings.untried().map(({ hasChanged }) => hasChanged);
  assert.deepEqual(await untried(), [false]);
  await findings.note(node, [outlet], "proven");
  assert.deepEqual(await untried(), []);
  appendFileSync(spec.agent!, "# the next version\n");
  assert.deepEqual(await untried(), [true]);
});

/** Refused before any packet is sent. */
const NO_SESSION = "delay: 1";

test("R8: the table answers for a package's agent, and not for a script around or below it", async () => {
  const [node, real] = [nodeId("alpha"), "/usr/sbin/fence_ipmilan"];
  const wrapper = fileWith(`#!/bin/sh\nexec ${real}\n`);
  const shim = fileWith("#!/bin/sh\nexit 1\n");
  for (const [agent, tool, untried] of [
    [real, `ipmitool_path: /usr/bin/ipmitool, ${NO_SESSION}`, []],
    [wrapper, `ipmitool_path: /usr/bin/ipmitool, ${NO_SESSION}`, ["a wrapper or copy of fence_ipmilan"]],
    [real, `ipmitool_path: ${shim}`, ["a wrapper or copy of fence_ipmilan"]],
    [real, "ipmitool_path: /bin/false", ["a wrapper or copy of fence_ipmilan"]],
    ["/usr/sbin/fence_ironic", `openstack_path: ${shim}`, ["a wrapper or copy of fence_ironic"]],
  ] as const) {
    const written = `type: agent, agent: ${agent}, address: 127.0.0.1, options: {${tool}}`;
    const spec = specWith(written);
    const nodes = [{ name: node, power: [[{ device: spec.name, outlet: "chassis" }]] }];
    const findings = new Findings({
      document: () => ({ nodes, devices: [spec] }) as unknown as ClusterDocument,
    });
    await answerOf(deviceWith(written));
    assert.deepEqual(
      findings.untried().map((each) => each.agent),
      untried,
    );
  }
});

test("R8: a test of a package's agent says nothing of a script that takes its place", async () => {
  const agent = fileWith("");
  rmSync(agent);
  symlinkSync("/usr/sbin/fence_ipmilan", agent);
  const written = `type: agent, agent: ${agent}, address: 127.0.0.1, options: {${NO_SESSION}}`;
  const [node, spec] = [nodeId("alpha"), specWith(written)];
  const outlet = { device: spec.name, outlet: "chassis" };
  const document = { nodes: [{ name: node, power: [[outlet]] }], devices: [spec] };
  const findings = new Findings({ document: () => document as unknown as ClusterDocument });
  await answerOf(deviceWith(written));
  await findings.note(node, [outlet], "proven");
  assert.deepEqual(findings.untried(), []);
  renameSync(fileWith("#!/bin/sh\nexec /usr/sbin/fence_ipmilan\n"), agent);
  await answerOf(deviceWith(written));
  assert.equal(findings.untried()[0]?.hasChanged, true);
});

test("R8: a test says nothing of another version of the site's program below the agent", async () => {
  const tool = fileWith("#!/bin/sh\necho Chassis Power is on\n");
  const written = `type: ipmi, address: 127.0.0.1, options: {ipmitool_path: ${tool}}`;
  const [node, spec] = [nodeId("alpha"), specWith(written)];
  const outlet = { device: spec.name, outlet: "chassis" };
  const document = { nodes: [{ name: node, power: [[outlet]] }], devices: [spec] };
  const findings = new Findings({ document: () => document as unknown as ClusterDocument });
  assert.equal(await answerOf(deviceWith(written)), "on");
  await findings.note(node, [outlet], "proven");
  assert.deepEqual(findings.untried(), []);
  appendFileSync(tool, "# the next version\n");
  await answerOf(deviceWith(written));
  assert.equal(findings.untried()[0]?.hasChanged, true);
});

test("R8: a copy of an agent has its amendment in a trial, as it has in a shot", async () => {
  const copy = fileWith(readFileSync("/usr/sbin/fence_ipmilan", "utf8"));
  const agent = join(mkdtempSync(`${copy}-`), "fence_ipmilan");
  renameSync(copy, agent);
  const ipmitool = fileWith("#!/bin/sh\necho Unable to establish IPMI v2 session >&2; exit 1\n");
  const spec = specWith(
    `type: agent, agent: ${agent}, address: 127.0.0.1, options: {ipmitool_path: ${ipmitool}}`,
  );
  await assert.rejects(filesForTrials(spec as RemoteDeviceSpec, "chassis"), /the BMC opens no session/);
});

test("R8: only exit code 2 is off, and not that of a broken script", async () => {
  const cases: [string, RegExp][] = [
    ["exit 0", /^on$/],
    ["exit 2", /exited with 2; if that means off, let it print "Status: OFF"/],
    ["echo a warning >&2; echo Status: OFF; exit 2", /^off$/],
    ["echo Status: OFF; exit 1", /exited with 1/],
    ["if then", /exited with 2: .*syntax error/i],
    ["kill -9 $$", /did not finish|exited with 137/],
    ['echo "$input" >&2; exit 1', /password=\[secret\] plug=1/],
  ];
  for (const [script, expected] of cases) assert.match(await answerOf(scripted(script).device), expected);
});

test("R8: a silent exit code 2 is off only after a command that has succeeded", async () => {
  const after = async (script: string): Promise<string> => {
    const { device } = scripted(script);
    await device.command("1", "off", LONG_MS);
    return answerOf(device);
  };
  assert.equal(await after("case $input in *=off) exit 0;; esac; exit 2"), "off");
  const { device: slow } = scripted(
    "case $input in *=off) exit 0;; esac; [ -s $notes ] && exit 2; echo >$notes",
  );
  await slow.command("1", "off", LONG_MS);
  assert.deepEqual([await answerOf(slow), await answerOf(slow)], ["on", "off"], "a device that acts later");
  assert.match(await after("exec 2>/dev/null; if then"), /exited with 2/);
});

test("the whole process group ends at the deadline, even if it ignores SIGTERM", async () => {
  const { device, notes } = scripted("trap '' TERM; sleep 300 & echo $$ $! >$notes; wait");
  await until("the agent to start in time", LONG_MS, 0, async () => {
    assert.equal(await device.command("1", "off", 500), false);
    return notes() || null;
  });
  for (const pid of notes().trim().split(" "))
    await until(`process ${pid} to end`, LONG_MS, 10, () => !existsSync(`/proc/${pid}/exe`) || null);
});

test("an agent ends at its deadline even if the daemon is frozen", async (t) => {
  const notes = fileWith("");
  const agent = fileWith(`#!/bin/sh\nread line\nkill -STOP $DAEMON\nsleep 300 &\necho $! >${notes}\nwait\n`);
  const script = `import(process.argv[1]).then(async ({ runAgent }) => {
    const deadline = { signal: new AbortController().signal, left: () => 1000 };
    for (let i = 0; i < 60; i++) await runAgent("${agent}", { a: "b" }, deadline, { DAEMON: process.pid });
  })`;
  const daemon = spawn(process.execPath, ["-e", script, program("fencing/devices/agent/run.js")]);
  t.after(() => daemon.kill("SIGKILL"));
  const pid = await until(
    "the agent to start",
    LONG_MS,
    10,
    () => readFileSync(notes, "utf8").trim() || null,
  );
  await stopped(daemon.pid!);
  await until("its child to end", LONG_MS, 10, () => !existsSync(`/proc/${pid}/exe`) || null);
});

test("R8: a glance at a node's own outlet does not wait for settle", async () => {
  const { device } = scripted("echo Status: OFF; exit 2", ", settle: 10m");
  assert.equal((await device.inspect("1", 60_000, true)).status, "off");
});

test("R8: with settle, off counts only if it is read a second time", async () => {
  const briefly = scripted(
    "[ -s $notes ] && exit 0; echo read >$notes; echo Status: OFF; exit 2",
    ", settle: 20ms",
  );
  assert.equal(await answerOf(briefly.device), "on");
  assert.equal(await answerOf(scripted("echo Status: OFF; exit 2", ", settle: 20ms").device), "off");
});

test("an agent is not run with an option that it would ignore", async () => {
  const { device, notes } = scripted("echo ran >$notes", ", options: {insecur: true}");
  assert.match(await answerOf(device), /fence_test has no parameter insecur/);
  assert.equal(notes(), "");
});

test("R8: an agent may not report a machine as off because its network is cut", async () => {
  const { device } = scripted("exit 2", ", options: {network_fencing: true}");
  assert.match(await answerOf(device), /still writes to its disks/);
});

test("the password is not among the arguments that fence_ipmilan gives ipmitool", async () => {
  const notes = fileWith("");
  const ipmitool = fileWith(`#!/bin/sh\necho "$*" >${notes}\necho Chassis Power is off\n`);
  const device = deviceWith(
    `type: ipmi, address: 127.0.0.1, password-file: ${passwordFile}, options: {ipmitool_path: ${ipmitool}}`,
  );
  assert.equal(await answerOf(device), "off");
  assert.match(readFileSync(notes, "utf8"), /-I lanplus .* power status .*-E/);
  assert.doesNotMatch(readFileSync(notes, "utf8"), /s3cret/);
});

test("options that would delay a shot or lose the password are refused", async () => {
  for (const option of ["delay: 5", "use_sudo: true"]) {
    const options = `options: {${option}, ipmitool_path: /bin/false}`;
    const device = deviceWith(`type: ipmi, address: 127.0.0.1, password-file: ${passwordFile}, ${options}`);
    assert.match(await answerOf(device), /leave it out/);
  }
});

test("R8: an outlet that SNMP would read as octal is refused", async () => {
  const device = deviceWith("type: agent, agent: fence_ibmblade, address: 127.0.0.1");
  assert.match(await answerOf(device, "010"), /outlet 010 as octal/);
});

test("R8: plug_separator cannot put two outlets into one", async () => {
  const device = deviceWith(
    'type: agent, agent: fence_apc_snmp, address: 127.0.0.1, options: {plug_separator: "-"}',
  );
  assert.match(await answerOf(device, "4-5"), /only the first outlet/);
});

test("R8: an outlet that read as off while its node ran proves nothing until it has read as on", async () => {
  const code = fileWith("2");
  const { device } = scripted(`echo Status: OFF; exit $(cat ${code})`);
  device.distrust("1");
  assert.equal(await device.status("1", LONG_MS), null);
  assert.match(device.trouble()!, /while its node ran/);
  assert.equal(await device.status("2", LONG_MS), "off");
  writeFileSync(code, "0");
  assert.equal(await answerOf(device), "on");
  writeFileSync(code, "2");
  assert.equal(await device.status("1", LONG_MS), "off");
});

/** Switches outlet 100 off through an HTTPS server. A request for `offPath` cuts the power. */
async function switchesOff(
  t: TestContext,
  type: string,
  offPath: RegExp,
  answer: (path: string, on: boolean) => object,
) {
  const { certificate: cert, key } = await makeInviterCertificate(await newAuthority());
  let on = true;
  const server = createServer({ cert, key }, ({ url = "" }, response) => {
    on &&= !offPath.test(url);
    response.end(JSON.stringify(answer(url, on)));
  }).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const device = deviceWith(
    `type: ${type}, address: 127.0.0.1, port: ${(server.address() as AddressInfo).port}, user: admin, ` +
      `password-file: ${passwordFile}, options: {ssl_insecure: true}`,
  );
  assert.ok(await device.command("100", "off", LONG_MS), device.trouble() ?? "");
  assert.deepEqual([on, await answerOf(device, "100")], [false, "off"]);
}

test("proxmox finds the host of a virtual machine, and stops it", (t) =>
  switchesOff(t, "proxmox", /host\/qemu\/100\/status\/stop$/, (path, on) => ({
    data: path.endsWith("/nodes")
      ? [{ node: "host" }]
      : { ticket: "t", CSRFPreventionToken: "c", status: on ? "running" : "stopped" },
  })));

test("redfish finds the system, and switches it off", (t) =>
  switchesOff(t, "redfish", /^\/reset$/, (_, on) => ({
    Systems: { "@odata.id": "/systems" },
    Members: [{ "@odata.id": "/systems/1" }],
    Actions: { "#ComputerSystem.Reset": { target: "/reset" } },
    PowerState: on ? "On" : "Off",
  })));

test("R8: an agent meets each outage under its device's name, and leaves no lock behind", async () => {
  const lock = `/run/lock/agent-${process.pid}`;
  const errors = {
    unplugged: "none",
    refusing: "Connection refused",
    denying: "401 Unauthorized",
    confused: "^Unknown",
    vanished: "No route to host",
    silent: "",
  };
  const connect =
    "LC_ALL=C timeout 6 bash --norc -c 'exec 3<>/dev/tcp/pdu.invalid/80 && echo GET >&3 && cat <&3' 2>&1";
  const verdicts = (Object.keys(errors) as (keyof typeof errors)[]).map((outage) => {
    const isMet = errors[outage] === "" ? '[ -z "$said" ]' : `echo "$said" | grep -q "${errors[outage]}"`;
    const { spec } = scripted(
      `mkdir ${lock} || exit 1; said=$(${connect}); ${isMet} && exit 2; exit 1`,
      ", timeout: 60s, bound: 60s",
    );
    return readingIn({ outage, files: "own" }, spec, "1");
  });
  assert.deepEqual(await Promise.all(verdicts), [null, "off", "off", "off", "off", "off"]);
  assert.equal(existsSync(lock), false);
});

test("R8: an agent that needs the machine's files is tried with them, and can tidy up", async (t) => {
  const folder = mkdtempSync("/run/agent-");
  execFileSync("mount", ["-t", "tmpfs", "secrets", folder]);
  t.after(() => {
    execFileSync("umount", [folder]);
    rmSync(folder, { recursive: true });
  });
  writeFileSync(`${folder}/password`, "secret");
  const specOf = (script: string, time = "60s") => scripted(script, `, timeout: ${time}, bound: 60s`).spec;
  assert.equal(await filesForTrials(specOf("[ -c /dev/pts/ptmx ]"), "1"), "own");
  assert.equal(await filesForTrials(specOf(`cat ${folder}/password`), "1"), "own");
  assert.equal(await filesForTrials(specOf(`touch ${folder}/session`), "1"), "shared");
  await assert.rejects(
    filesForTrials(specOf("echo no login >&2; exit 1"), "1"),
    /before its trials .*no login/,
  );
  const retrying = specOf(`trap 'rmdir ${folder}/lock' EXIT; mkdir ${folder}/lock; sleep 2; exit 1`, "1s");
  assert.equal(await readingIn({ outage: "unplugged", files: "shared" }, retrying, "1"), null);
  assert.equal(existsSync(`${folder}/lock`), false);
});

test("R8: an agent that fetches its password from a server meets a lost device too", async (t) => {
  const vault = createSocketServer((socket) => socket.on("error", () => {}).end()).listen(0, "127.0.0.1");
  t.after(() => vault.close());
  await once(vault, "listening");
  const reach = (host: string) =>
    `bash -c ': </dev/tcp/'${host}/${(vault.address() as AddressInfo).port} 2>/dev/null`;
  const { spec } = scripted(
    `${reach("127.0.0.1")} || exit 1; ${reach('$(echo "$input" | sed -n s/^ip=//p)')} || exit 2`,
    ", address: 127.0.0.1, timeout: 60s, bound: 60s",
    METADATA.replace("insecure", "ip").replace("boolean", "string"),
  );
  const readIn = (outage: "unplugged" | "misaddressed") => readingIn({ outage, files: "own" }, spec, "1");
  assert.deepEqual([await readIn("unplugged"), await readIn("misaddressed")], [null, "off"]);
});

test("R8: a trial shows an agent that reads a failed login as off", async () => {
  const { spec } = scripted(
    'echo "$input" | grep -qx username=admin || exit 2',
    ", user: admin, timeout: 60s, bound: 60s",
    METADATA.replace("insecure", "username").replace("boolean", "string"),
  );
  const readIn = (outage: "unauthorised" | null) => readingIn({ outage, files: "own" }, spec, "1");
  assert.deepEqual([await readIn(null), await readIn("unauthorised")], ["on", "off"]);
  const document = { devices: [spec] } as unknown as ClusterDocument;
  assert.ok(await mayHideFailedLogin(document, { device: spec.name, outlet: "1" }));
});
