/**
 * Follows README's first page on three machines under systemd, and prints what a new user sees.
 *
 *   node dist/test/lab/firstpage.js [PACKAGE.deb]
 *
 * Without a package the machines run this checkout, as after an installation by npm.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { ip, until } from "./shell.ts";
import { bootSystemd, type SystemdMachine } from "./systemd.ts";

const CHECKOUT = fileURLToPath(new URL("../../..", import.meta.url));
const PAGE = readFileSync(join(CHECKOUT, "README.md"), "utf8");
const NAMES = ["alpha", "beta", "gamma"];
const WAIT_MAX_S = 30;
const PING = ["ping", "-c1", "-i0.2", "-w30", "10.0.0.100"];
const deb = process.argv[2] === undefined ? null : resolve(process.argv[2]);

/** The line of the page that begins so. */
const shown = (beginning: string): string =>
  PAGE.split("\n").find((line) => line.startsWith(beginning)) ?? assert.fail(`README lacks: ${beginning}`);

function type(machine: SystemdMachine, line: string) {
  const child = machine.spawn(["sh", "-c", `exec 2>&1; ${line}`]);
  let text = "";
  child.stdout!.setEncoding("utf8").on("data", (more: string) => {
    text += more;
  });
  const done = once(child, "close").then(([code]) => {
    console.log(`# ${line}\n${text}`);
    assert.equal(code, 0);
  });
  return { text: () => text, done };
}

/** The last machine has the switch, and its own address on the bridge. */
async function connect(machines: readonly SystemdMachine[]): Promise<void> {
  const last = machines.at(-1)!;
  await last.run(["ip", "link", "add", "eth0", "type", "bridge"]);
  for (const [at, machine] of machines.entries()) {
    if (machine !== last) {
      await ip([`link add eth0 netns ${machine.pid} type veth peer name port${at} netns ${last.pid}`]);
      await last.run(["ip", "link", "set", `port${at}`, "master", "eth0", "up"]);
    }
    const setUp = `hostname ${NAMES[at]} && ip address add 10.0.0.${at + 1}/24 dev eth0 && ip link set eth0 up`;
    await machine.run(["sh", "-c", setUp]);
  }
}

async function installOn(machine: SystemdMachine): Promise<void> {
  if (deb !== null) return type(machine, `cd "${dirname(deb)}" && ${shown("apt install")}`).done;
  await machine.write(
    "/usr/bin/leasehold",
    `#!/bin/sh\nexec "${process.execPath}" "${CHECKOUT}dist/cli/main.js" "$@"\n`,
  );
  await machine.run(["chmod", "755", "/usr/bin/leasehold"]);
}

/** A few lines of Perl stand in for nginx. */
const WEB = `use IO::Socket::INET; $server = IO::Socket::INET->new(LocalPort => 80, Listen => 8, ReuseAddr => 1);
while ($client = $server->accept) {
  1 while <$client> =~ /\\S/; print $client "HTTP/1.0 200 OK\\r\\n\\r\\n"; close $client;
}`;

async function addService(machines: readonly SystemdMachine[], at: SystemdMachine): Promise<void> {
  for (const machine of machines) {
    await machine.write("/opt/web.pl", WEB);
    await machine.write("/etc/systemd/system/nginx.service", "[Service]\nExecStart=perl /opt/web.pl\n");
  }
  const file = "/etc/leasehold/cluster.yaml";
  const added = PAGE.split("\n").filter((line) => line.endsWith("# new"));
  await at.write(file, `${await at.run(["cat", file])}\n${added.join("\n")}\n`);
  await type(at, `leasehold apply -f ${file}`).done;
  await until("the check", 60_000, 500, async () =>
    /check: works/.exec(await at.run(["leasehold", "status"])),
  );
}

const machines: SystemdMachine[] = [];
try {
  for (const _ of NAMES) machines.push(await bootSystemd(deb === null ? CHECKOUT : dirname(deb)));
  const [alpha, beta, gamma] = machines as [SystemdMachine, SystemdMachine, SystemdMachine];
  await connect(machines);
  await Promise.all(machines.map(installOn));

  const since = performance.now();
  const create = type(alpha, shown("leasehold create"));
  const line = await until(
    "the line",
    60_000,
    20,
    () => /(leasehold join .*)\n/.exec(create.text())?.[1] ?? null,
  );
  await Promise.all([create.done, type(beta, line).done, type(gamma, line).done]);
  await Promise.all(machines.map((machine) => machine.run(PING)));
  const seconds = (performance.now() - since) / 1000;

  for (const command of ["status", "move", "doctor"]) await type(gamma, shown(`leasehold ${command}`)).done;
  await addService(machines, gamma);
  await gamma.run(["systemctl", "is-enabled", "leaseholdd"]);
  await beta.off();
  await Promise.all([alpha.run(PING), gamma.run(PING)]);
  console.log(
    `The address answered ${seconds.toFixed(1)} s after the first command, and survived its holder.`,
  );
  assert.ok(seconds < WAIT_MAX_S);
} finally {
  await Promise.all(machines.map((machine) => machine.off()));
}
