/** Debian's agents for Redfish and Proxmox with their amendments, against stand-ins. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { ONLY_OUTLET } from "../../consensus/ledger/devices.ts";
import { answerOf, folder, LONG_MS } from "./fixture.ts";
import { LOGIN, served } from "./standins.ts";

const systems = (names: readonly string[]) => (path: string) =>
  /Systems\/./.test(path)
    ? { PowerState: path.endsWith("Host") ? "On" : "Off" }
    : path.endsWith("Systems")
      ? { Members: names.map((name) => ({ "@odata.id": `/Systems/${name}` })) }
      : { Systems: { "@odata.id": "/Systems" } };

test("R8: redfish: of several systems, the document must name one", async (t) => {
  const two = systems(["Host", "Accelerators"]);
  assert.match(await answerOf(await served(t, "redfish", two)), /2 systems \(\/Systems\/Host, .*systems_uri/);
  assert.equal(await answerOf(await served(t, "redfish", two, ", systems_uri: /Systems/Host")), "on");
  const paged = (path: string) => ({ ...systems(["Host"])(path), "Members@odata.count": 2 });
  assert.match(await answerOf(await served(t, "redfish", paged)), /2 systems/);
});

test("redfish: a refused login is named", async (t) => {
  const refusal = () => ({ error: { code: "Base.1.0.NoValidSession" } });
  assert.match(await answerOf(await served(t, "redfish", refusal)), /check the user and the password/);
});

for (const encoding of ["utf8", "latin1"] as const)
  test(`redfish: a password with an umlaut opens a BMC that reads ${encoding}`, async (t) => {
    const file = join(folder, encoding);
    writeFileSync(file, "Bär\n", { mode: 0o600 });
    const right = `Basic ${Buffer.from("admin:Bär", encoding).toString("base64")}`;
    let refusals = 0;
    const bmc = (path: string, _: string, login: string) =>
      login === right ? systems(["Host"])(path) : { httpStatus: 401, count: ++refusals };
    const device = await served(t, "redfish", bmc, "", "127.0.0.1", `user: admin, password-file: ${file}`);
    assert.equal(await answerOf(device), "on");
    assert.equal(refusals, encoding === "utf8" ? 1 : 0);
  });

test("redfish: a server without systems is named", async (t) => {
  assert.match(await answerOf(await served(t, "redfish", () => ({}))), /finds no system there/);
});

test("redfish: an error that has only an id is named by that", async (t) => {
  const info = [{ MessageId: "Base.1.5.PasswordChangeRequired", MessageArgs: ["/Accounts/1"] }];
  const refusal = () => ({
    httpStatus: 403,
    error: { message: "See the rest", "@Message.ExtendedInfo": info },
  });
  assert.match(await answerOf(await served(t, "redfish", refusal)), /PasswordChangeRequired \/Accounts\/1/);
});

test("redfish: a command is repeated if the BMC says that it is busy", async (t) => {
  let commands = 0;
  const busy = (path: string) =>
    path === "/reset"
      ? { httpStatus: ++commands === 1 ? 503 : 200 }
      : {
          PowerState: commands > 1 ? "Off" : "On",
          Actions: { "#ComputerSystem.Reset": { target: "/reset" } },
        };
  const device = await served(t, "redfish", busy, ", systems_uri: /Systems/Host");
  assert.ok(await device.command(ONLY_OUTLET, "off", LONG_MS), device.trouble() ?? "");
  assert.equal(commands, 2);
});

test("redfish: the BMC's reason for a refused command is passed on", async (t) => {
  const locked = (path: string) =>
    path === "/reset"
      ? { httpStatus: 400, error: { "@Message.ExtendedInfo": [{ Message: "System lockdown is enabled" }] } }
      : { PowerState: "On", Actions: { "#ComputerSystem.Reset": { target: "/reset" } } };
  const device = await served(t, "redfish", locked, ", systems_uri: /Systems/Host");
  assert.equal(await device.command(ONLY_OUTLET, "off", LONG_MS), false);
  assert.match(device.trouble() ?? "", /answers 400 \(System lockdown is enabled\)/);
});

const proxmox = (more: object) => (path: string) => ({
  data: path.endsWith("/nodes")
    ? [{ node: "host" }]
    : { ticket: "t", CSRFPreventionToken: "c", status: "stopped", ...more },
});

test("R8: proxmox: a hibernated machine does not read as off", async (t) => {
  assert.match(
    await answerOf(await served(t, "proxmox", proxmox({ lock: "suspended" }))),
    /locked as suspended/,
  );
  assert.equal(await answerOf(await served(t, "proxmox", proxmox({ lock: "backup" }))), "off");
  const unlocked = (path: string) =>
    proxmox(path.endsWith("/config") ? { vmstate: "local:state" } : {})(path);
  assert.match(await answerOf(await served(t, "proxmox", unlocked)), /saved state/);
});

test("proxmox: root stops a machine during its backup, and another user is told of the lock", async (t) => {
  let status = "running";
  const locked = (path: string, sent: string) => {
    if (path.endsWith("/stop") && sent === "skiplock=1") status = "stopped";
    return proxmox({ status, lock: "backup" })(path);
  };
  const other = await served(t, "proxmox", locked);
  assert.equal(await other.command("1", "off", LONG_MS), false);
  assert.match(other.trouble() ?? "", /locked \(backup\); run `qm unlock 1`/);
  const root = await served(
    t,
    "proxmox",
    locked,
    "",
    undefined,
    LOGIN.replace(/user: \w+/, "user: root@pam"),
  );
  assert.ok(await root.command("1", "off", LONG_MS), root.trouble() ?? "");
});

test("proxmox: a machine whose QEMU hangs is read, although its host answers late", async (t) => {
  const answer = async (path: string) => {
    if (path.endsWith("/status/current")) await sleep(3200);
    return proxmox({ status: "running" })(path);
  };
  assert.equal(await answerOf(await served(t, "proxmox", answer)), "on");
});

test("proxmox: a refused login is named, although Proxmox holds that answer back", async (t) => {
  const device = await served(t, "proxmox", () => sleep(3100, { httpStatus: 401 }));
  assert.match(await answerOf(device), /Proxmox refuses the login/);
});

test("proxmox: a host that is offline is named, and not asked", async (t) => {
  const answer = (path: string) =>
    path.endsWith("/nodes") ? { data: [{ node: "far", status: "offline" }] } : proxmox({})(path);
  assert.match(await answerOf(await served(t, "proxmox", answer)), /has the machine 1 \(offline: far\)/);
});

test("proxmox: another host, which may hang, is not asked", async (t) => {
  const asked: string[] = [];
  const answer = (path: string) => {
    asked.push(path);
    if (path.includes("/cluster/resources")) return { data: [{ vmid: 1, node: "host" }] };
    if (path.endsWith("/qemu")) return { data: [] };
    return path.endsWith("/nodes") ? { data: [{ node: "other" }, { node: "host" }] } : proxmox({})(path);
  };
  assert.equal(await answerOf(await served(t, "proxmox", answer)), "off");
  assert.doesNotMatch(asked.join(), /other/);
});

test("proxmox: a machine is found after it has left the host that the document names", async (t) => {
  const answer = (path: string) => (path.includes("/former/") ? { data: null } : proxmox({})(path));
  assert.equal(await answerOf(await served(t, "proxmox", answer, ", pve_node: former")), "off");
});

test("proxmox: the search goes on after a host that lacks the machine, and ends", async (t) => {
  for (const [lacking, said] of [
    ["/former/", /^off$/],
    ["/qemu/", /has the machine 1/],
  ] as const) {
    const answer = (path: string) => {
      if (path.endsWith("/nodes")) return { data: [{ node: "former" }, { node: "host" }] };
      return path.includes(lacking) ? { data: null } : proxmox({})(path);
    };
    assert.match(await answerOf(await served(t, "proxmox", answer)), said);
  }
});

test("redfish and proxmox take an IPv6 address", async (t) => {
  assert.equal(await answerOf(await served(t, "redfish", systems(["Host"]), "", "::1")), "on");
  assert.equal(await answerOf(await served(t, "proxmox", proxmox({}), "", "::1")), "off");
});
