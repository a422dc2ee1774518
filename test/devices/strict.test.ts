/** Debian's agents with their amendments, against stand-ins on the loopback network. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHttps } from "node:https";
import { createServer } from "node:net";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { type TestContext, test } from "node:test";
import { makeInviterCertificate, newAuthority } from "../../identity/authority.ts";
import { answerOf, deviceWith, fileWith, folder, LONG_MS } from "./fixture.ts";
import { LOGIN, portOf, served } from "./standins.ts";

test("R8: fence_vmware_rest: a suspended machine is on until it has been switched off", async (t) => {
  let state = "SUSPENDED";
  const device = await served(t, "agent, agent: fence_vmware_rest", (path) => {
    if (path.endsWith("/vm-1/power/stop")) state = "POWERED_OFF";
    return { value: path.includes("filter.names") ? [{ vm: "vm-1", power_state: state }] : "session" };
  });
  assert.equal(await answerOf(device), "on");
  assert.ok(await device.command("1", "off", LONG_MS), device.trouble() ?? "");
  assert.equal(await answerOf(device), "off");
});

test("R8: an SNMP agent reads only the value for off as off", async () => {
  for (const [agent, on, off] of [
    ["apc_snmp", 1, 2],
    ["ipdu", 1, 0],
    ["emerson", 2, 1],
    ["ibmblade", 1, 0],
    ["intelmodular", 2, 0],
  ] as const) {
    const value = fileWith("");
    const snmp = fileWith(`#!/bin/sh\necho ".1.3 $(cat ${value})"\n`);
    const paths = `snmpget_path: ${snmp}, snmpwalk_path: ${snmp}, snmpset_path: ${snmp}`;
    const device = deviceWith(`type: agent, agent: fence_${agent}, address: 127.0.0.1, options: {${paths}}`);
    const read = (text: number | string) => {
      writeFileSync(value, `${text}`);
      return answerOf(device);
    };
    assert.deepEqual([agent, await read(on), await read(off)], [agent, "on", "off"]);
    assert.match(await read("No Such Instance currently exists at this OID"), /neither on nor off/);
    writeFileSync(value, `${on}`);
    if (agent === "apc_snmp") assert.match(await answerOf(device, "2:3"), /cannot reach unit 2/);
  }
});

test("an address or an outlet that would lead to another is refused before any request", async () => {
  const cdu = (address: string) => deviceWith(`type: agent, agent: fence_cdu, address: ${address}, ${LOGIN}`);
  assert.match(await answerOf(cdu("127.0.0.010"), "db"), /read as octal/);
  assert.match(await answerOf(deviceWith("type: wti, address: 127.0.0.010")), /read as octal/);
  assert.match(await answerOf(cdu("127.0.0.1"), "B:db"), /ignores the unit/);
});

test("R8: an SNMP agent takes no name that two outlets have", async () => {
  const snmp = fileWith(`#!/bin/sh\nprintf '.1.3.1 "db"\\n.1.3.2 "db"\\n'\n`);
  const paths = `snmpget_path: ${snmp}, snmpwalk_path: ${snmp}, snmpset_path: ${snmp}`;
  for (const agent of ["apc_snmp", "eaton_snmp", "lindypdu"]) {
    const device = deviceWith(`type: agent, agent: fence_${agent}, address: 127.0.0.1, options: {${paths}}`);
    assert.match(await answerOf(device, "db"), /several outlets have that name/, agent);
  }
});

test("R8: fence_cdu takes no name that two outlets have", async (t) => {
  const rows = [".AA1 db On On", ".AA2 web On On", ".BA1 db Off Off"].map((row) => `  ${row}\r\n`).join("");
  const tower = createServer((client) => {
    const answers = ["Password: ", "Switched CDU: "];
    client.on("error", () => {}).write("Username: ");
    const lines = createInterface(client).on("error", () => {});
    lines.on("line", (line) => {
      if (/\w/.test(line))
        client.write(answers.shift() ?? `${/STATUS/.test(line) ? rows : ""}Switched CDU: `);
    });
  });
  const port = await portOf(t, tower);
  const device = deviceWith(`type: agent, agent: fence_cdu, address: 127.0.0.1, port: ${port}, ${LOGIN}`);
  assert.equal(await answerOf(device, "web"), "on");
  assert.match(await answerOf(device, "prod-db-03"), /at most one hyphen/);
  assert.match(await answerOf(device, "db"), /several outlets have that name/);
});

test("a wrong SNMP community is named, although the device is silent", async () => {
  const snmp = fileWith("#!/bin/sh\necho 'Timeout: No Response from 127.0.0.1:161'; exit 1\n");
  const paths = `snmpget_path: ${snmp}, snmpwalk_path: ${snmp}, snmpset_path: ${snmp}`;
  const device = deviceWith(`type: agent, agent: fence_apc_snmp, address: 127.0.0.1, options: {${paths}}`);
  assert.match(await answerOf(device), /wrong community/);
});

test("an SNMP switch of an unknown model is named, and not by a traceback", async () => {
  const snmp = fileWith("#!/bin/sh\necho '.1.3.6.1.2.1.1.2.0 .1.3.6.1.4.1.534.6.6.7'\n");
  const paths = `snmpget_path: ${snmp}, snmpwalk_path: ${snmp}, snmpset_path: ${snmp}`;
  const device = deviceWith(`type: agent, agent: fence_eaton_snmp, address: 127.0.0.1, options: {${paths}}`);
  assert.match(await answerOf(device), /does not know this model/);
});

test("an SNMP community that may only read is named at the shot", async () => {
  const get = fileWith(`#!/bin/sh\necho ".1.3 1"\n`);
  const set = fileWith("#!/bin/sh\necho 'Reason: (noSuchName) There is no such variable name'; exit 2\n");
  const paths = `snmpget_path: ${get}, snmpwalk_path: ${get}, snmpset_path: ${set}`;
  const device = deviceWith(`type: agent, agent: fence_apc_snmp, address: 127.0.0.1, options: {${paths}}`);
  assert.equal(await device.command("1", "off", LONG_MS), false);
  assert.match(device.trouble() ?? "", /read the outlet, and not switch it/);
});

test("an SNMP agent takes an IPv6 address", async () => {
  const snmp = fileWith(`#!/bin/sh\ncase "$*" in *" udp6:[::1]:161 "*) echo ".1.3 1" ;; esac\n`);
  const paths = `snmpget_path: ${snmp}, snmpwalk_path: ${snmp}, snmpset_path: ${snmp}`;
  const device = deviceWith(`type: agent, agent: fence_apc_snmp, address: "::1", options: {${paths}}`);
  assert.equal(await answerOf(device), "on");
});

for (const firmware of ["v6.9.6", "v2.5.0.8"])
  test(`apc: the command line of firmware ${firmware} switches an outlet off, after another's session`, async (t) => {
    let [state, calls] = ["On", 0];
    const server = createServer((socket) => {
      socket.on("error", () => {});
      if (++calls === 1) return void socket.resume().end();
      let [step, text] = [0, ""];
      const answerTo = (line: string): string => {
        if (++step === 1) return "Password  : ";
        if (step === 2) return `Network Management Card AOS      ${firmware}\r\n\r\napc>`;
        if (line === "olOn 1") return "E104: User Level Denial\r\n\r\napc>";
        if (line === "olOff 1") state = "Off";
        return `E000: Success\r\n${line === "olStatus all" ? ` 1: left: ${state} \r\n` : ""}\r\napc>`;
      };
      socket.on("error", () => {}).write("\r\nUser Name : ");
      socket.on("data", (bytes) => {
        const lines = (text + bytes.toString("latin1").replace(/\xff[\s\S]{2}|\0/g, "")).split(/[\r\n]/);
        text = lines.pop()!;
        for (const line of lines.filter(Boolean)) socket.write(`\r\n${answerTo(line)}`);
      });
    });
    const device = deviceWith(`type: apc, address: 127.0.0.1, port: ${await portOf(t, server)}, ${LOGIN}`);
    assert.ok(await device.command("1", "off", LONG_MS), device.trouble() ?? "");
    assert.deepEqual([state, await answerOf(device)], ["Off", "off"]);
    assert.match(await answerOf(device, "2:1"), /cannot reach unit 2/);
    assert.match(await answerOf(device, "left"), /no outlet left; write one of its numbers: 1/);
    assert.equal(await device.command("1", "on", LONG_MS), false);
    assert.match(device.trouble() ?? "", /E104: User Level Denial/);
  });

test("apc: over SSH, the request reaches the switch", async (t) => {
  let reached = false;
  const server = createServer((socket) => {
    reached = true;
    socket
      .on("error", () => {})
      .resume()
      .end("SSH-1.3-old\r\n");
  });
  const port = await portOf(t, server);
  await answerOf(deviceWith(`type: apc, address: 127.0.0.1, port: ${port}, ${LOGIN}, options: {ssh: true}`));
  assert.ok(reached);
});

test("apc: an SSH algorithm that is too old is named with its cure", async () => {
  const ssh = fileWith(
    "#!/bin/sh\necho 'Unable to negotiate: no matching host key type found. Their offer: ssh-rsa'\n",
  );
  const device = deviceWith(
    `type: apc, address: 127.0.0.1, ${LOGIN}, options: {ssh: true, ssh_path: ${ssh}}`,
  );
  assert.match(await answerOf(device), /old SSH host key type.*HostKeyAlgorithms=\+ssh-rsa/);
});

test("an untrusted certificate, a refused login and a closed port are named", async (t) => {
  const { certificate: cert, key } = await makeInviterCertificate(await newAuthority());
  const refusal = JSON.stringify({ error: { message: "Not licensed" } });
  const port = await portOf(
    t,
    createHttps({ cert, key }, (_, response) => response.writeHead(401).end(refusal)),
  );
  const ask = (type: string, more = "", address = "127.0.0.1") =>
    answerOf(deviceWith(`type: ${type}, address: ${address}, port: ${port}, ${LOGIN}${more}`));
  for (const type of ["redfish", "proxmox"]) {
    assert.match(await ask(type), /certificate is not trusted.*ssl_insecure: true}$/);
    assert.match(await ask(type, ", options: {ssl_insecure: true}"), /refuses the .*password/);
  }
  assert.match(await ask("redfish", ", options: {ssl_insecure: true}"), /\(401, Not licensed\)/);
  for (const type of ["redfish", "proxmox", "virsh", "apc"])
    assert.match(await ask(type, "", "127.0.0.2"), /refuses the connection/, type);
});

test("R8: fence_vmware_vcloud: a suspended machine is on", async (t) => {
  let status = 3;
  const { certificate: cert, key } = await makeInviterCertificate(await newAuthority());
  const server = createHttps({ cert, key }, (_, response) =>
    response.setHeader("x-vcloud-authorization", "a").end(`<Vm href="/vApp/vm-1" status="${status}"/>`),
  );
  const where = `address: 127.0.0.1, port: ${await portOf(t, server)}, options: {ssl_insecure: true}`;
  const device = deviceWith(`type: agent, agent: fence_vmware_vcloud, ${where}, ${LOGIN}`);
  assert.equal(await answerOf(device), "on");
  status = 8;
  assert.equal(await answerOf(device), "off");
});

test("R8: fence_wti: a plug gives a proof, and a group of plugs does not", async (t) => {
  const server = createServer((socket) => {
    socket.on("error", () => {}).write("IPS> ");
    socket.on("data", (line) => {
      const group = `GROUP NAME | PLUG | STATUS\r\n-----\r\nleft | 1 | OFF\r\n     | 2 | OFF\r\n`;
      if (line.includes("/X")) socket.end();
      else if (line.includes("/S"))
        socket.write(
          `\r\n${line.includes("/SG") ? group : "PLUG | NAME | STATUS\r\n-----\r\n1 | a | OFF\r\n"}IPS> `,
        );
    });
  });
  const device = deviceWith(
    `type: agent, agent: fence_wti, address: 127.0.0.1, port: ${await portOf(t, server)}`,
  );
  assert.match(await answerOf(device, "left"), /a group gives no proof; list each supply/);
  assert.equal(await answerOf(device, "1"), "off");
});

test("R8: fence_aws: only a stopped instance is off, whatever the agent's version makes of it", async () => {
  const state = fileWith("");
  // The agent's frame around a stand-in for boto3, which opens no connection.
  const agent = fileWith(`#!/usr/bin/python3
import atexit, sys, types
sys.path.append("/usr/share/fence")
from fencing import *
def instances(**_):
    return [types.SimpleNamespace(state={"Name": name}) for name in open("${state}").read().split()]
def get_power_status(conn, options):
    return "off"
def main():
    atexit.register(atexit_handler)
    names = ["port", "no_password", "no_login"]
    options = check_input(names, process_input(names))
    show_docs(options, {"shortdesc": "Fence agent for AWS (Amazon Web Services)", "longdesc": "", "vendorurl": ""})
    conn = types.SimpleNamespace(instances=types.SimpleNamespace(filter=instances))
    sys.exit(fence_action(conn, options, None, get_power_status))
if __name__ == "__main__":
    main()
`);
  const read = (name: string) => {
    writeFileSync(state, name);
    return answerOf(deviceWith(`type: agent, agent: ${agent}`), "i-1");
  };
  assert.deepEqual([await read("running"), await read("stopped")], ["on", "off"]);
  assert.match(await read("stopping"), /exited with 1/);
  assert.match(await read(""), /no such instance/);
});

test("R8: fence_sbd: settle must cover the disks' msgwait, and most disks must have the message", async (t) => {
  // The agent only looks at the type of these files. The stand-in for sbd reads the file beside each.
  const byId = `/dev/disk/by-id/virtio-${basename(folder)}`;
  const disks = ["a", "b", "c"].map((name) => join(byId, name));
  if (spawnSync("mkdir", ["-p", byId]).status === 0) t.after(() => rmSync(byId, { recursive: true }));
  if (disks.some((disk) => spawnSync("mknod", [disk, "b", "0", "0"]).status !== 0))
    return t.diagnostic("only root can make a block device");
  const header = fileWith("Timeout (msgwait) : 1\n");
  const sbd = fileWith(
    `#!/bin/sh\ngrep -q hangs $2.slots && exec sleep 60\n[ $3 = dump ] && exec cat ${header}\n` +
      "cat $2.slots\n! grep -q unreadable $2.slots\n",
  );
  const read = (settle: string, ...messages: string[]) => {
    for (const [i, disk] of disks.entries()) writeFileSync(`${disk}.slots`, `0 left ${messages[i]}\n`);
    const options = `{devices: "${disks}", sbd_path: ${sbd}}`;
    return answerOf(
      deviceWith(`type: agent, agent: fence_sbd, settle: ${settle}, options: ${options}`),
      "left",
    );
  };
  assert.match(await read("10", "off", "off", "off"), /settle is 10 ms.*msgwait.* is 1s/);
  assert.equal(await read("1s", "clear", "clear", "off"), "on");
  assert.equal(await read("1s", "off", "off", "clear"), "off");
  assert.match(await read("1s", "off", "off", "off\n1 left.stopped exit"), /sbd was stopped on that machine/);
  assert.equal(await read("1s", "hangs", "off", "off\n1 left.stopped clear"), "off");
  assert.equal(await read("1s", "hangs", "clear", "off"), "on");
  assert.equal(await read("1s", "clear", "off\nunreadable", "off"), "on", "a cut list may lack the mark");
  rmSync(disks[2]!);
  assert.equal(await read("1s", "off", "off", ""), "off", "one of three may be lost");
  writeFileSync(header, "Timeout (watchdog) : 90\nTimeout (loop)     : 1\nTimeout (msgwait)  : 10\n");
  assert.match(await read("10s", "off", "off", "off"), /can run on for 95s/);
  rmSync(disks[1]!);
  assert.match(await read("1s", "off", "", ""), /does not exist/);
});

/** A device on telnet. After the login, `answerTo` answers each line, and Ctrl-C. */
async function telnetDevice(
  t: TestContext,
  fields: string,
  prompt: string,
  answerTo: (line: string) => string,
) {
  const server = createServer((socket) => {
    let [step, text] = [0, ""];
    // With WILL ECHO and WILL SUPPRESS-GO-AHEAD, telnet passes Ctrl-C on.
    socket.on("error", () => {}).write("\xff\xfb\x01\xff\xfb\x03\r\nUser Name : ", "latin1");
    socket.on("data", (bytes) => {
      const typed = bytes.toString("latin1").replace("\xff\xfd\x03", "").replace("\x03", "^C\n");
      const lines = (text + typed.replace(/\xff[\s\S]{2}|\0/g, "")).split(/[\r\n]/);
      text = lines.pop()!;
      for (const line of lines.filter(Boolean))
        socket.write(
          ++step === 1 ? "\r\nPassword  : " : `\r\n${step === 2 ? "" : answerTo(line)}\r\n${prompt}`,
        );
    });
  });
  return deviceWith(`${fields}, address: 127.0.0.1, port: ${await portOf(t, server)}, ${LOGIN}`);
}

test("R8: apc: in the menus, an outlet's name is not its state", async (t) => {
  const outlets = "     1- db OFFICE                ON\r\n     2- db ONE                   OFF";
  const menus: Record<string, string> = { 2: outlets, "^C": "     4- Logout" };
  const device = await telnetDevice(t, "type: apc", "> ", (line) => menus[line] ?? "");
  assert.deepEqual(await Promise.all(["1", "2"].map((outlet) => answerOf(device, outlet))), ["on", "off"]);
  assert.match(await answerOf(device, "2:2"), /cannot reach unit 2/);
});

test("R8: fence_drac: a module's name is not its state", async (t) => {
  let state = "ON";
  const modules = () => ` 1 ---->  Off site   Present   ${state}   Normal`;
  const device = await telnetDevice(t, "type: agent, agent: fence_drac", "[admin]# ", modules);
  assert.equal(await answerOf(device), "on");
  state = "OFF";
  assert.equal(await answerOf(device), "off");
});

test("R8: fence_alom: a host's name is not its state", async () => {
  const state = fileWith("OS Running");
  const ssh = fileWith(`#!/bin/sh\nprintf 'Please login: '; read _; printf 'Please Enter password: '; read _
    while printf 'sc> '; read line; do case $line in logout*) exit;; esac
    printf 'Domain Status\\n------ ------\\ndb-standby %s\\n' "$(cat ${state})"; done\n`);
  const device = deviceWith(
    `type: agent, agent: fence_alom, address: 127.0.0.1, ${LOGIN}, options: {ssh_path: ${ssh}}`,
  );
  assert.equal(await answerOf(device), "on");
  writeFileSync(state, "OS Standby");
  assert.equal(await answerOf(device), "off");
});

test("R8: fence_vmware_rest: a name that two machines have gives no proof", async (t) => {
  const machines = ["POWERED_OFF", "POWERED_ON"].map((power_state, i) => ({ vm: `vm-${i}`, power_state }));
  const device = await served(t, "agent, agent: fence_vmware_rest", (path) => ({
    value: path.includes("filter.names") ? machines : "session",
  }));
  assert.match(await answerOf(device), /2 machines have this name/);
  machines.length = 0;
  assert.match(await answerOf(device), /no machine of this name/);
});

test("fence_vmware_rest names the cause of a failed login", async (t) => {
  const { certificate: cert, key } = await makeInviterCertificate(await newAuthority());
  const port = await portOf(
    t,
    createHttps({ cert, key }, (_, response) => response.writeHead(401).end()),
  );
  for (const [options, cause] of [
    ["", /ssl: true/],
    ["ssl: true", /certificate/],
    ["ssl_insecure: true", /check the user and the password/],
  ] as const) {
    const where = `address: 127.0.0.1, port: ${port}, options: {${options}}`;
    assert.match(
      await answerOf(deviceWith(`type: agent, agent: fence_vmware_rest, ${where}, ${LOGIN}`)),
      cause,
    );
  }
});

test("ipmi: a level that cannot switch is refused", async () => {
  const device = deviceWith(`type: ipmi, address: 127.0.0.1, ${LOGIN}, options: {privlvl: user}`);
  assert.match(await answerOf(device), /not switch it/);
});

test("F10: an SNMP agent does not switch an outlet whose name had another number in its test", async () => {
  const [switched, oid] = [join(folder, "switched"), ".1.3.6.1.4.1.318.1.1.12.3.5.1.1.2"];
  const get = fileWith(`#!/bin/sh\necho .1.3.1 1\n`);
  const walk = fileWith(`#!/bin/sh\necho '${oid}.4 "db"'\n`);
  const set = fileWith(`#!/bin/sh\n: >${switched}; exit 1\n`);
  const paths = `snmpget_path: ${get}, snmpwalk_path: ${walk}, snmpset_path: ${set}`;
  const device = deviceWith(`type: agent, agent: fence_apc_snmp, address: 127.0.0.1, options: {${paths}}`);
  assert.deepEqual([await answerOf(device, "db"), device.plugOf("db")], ["on", "1.2.4"]);
  await device.sparing([], () => "1.2.2").command("db", "off", LONG_MS);
  assert.match(device.trouble() ?? "", /has passed from plug 2, which was tested, to plug 4/);
  assert.equal(existsSync(switched), false);
  await device.sparing([], () => "1.2.4").command("db", "off", LONG_MS);
  assert.equal(existsSync(switched), true);
});
