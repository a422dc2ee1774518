/**
 * The only voter loses power under load, again and again. No other disk can make up for its own, so each
 * acknowledged lease must be on it (P3). Killing qemu loses the guest's page cache, but no cache of a drive.
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after, before, test } from "node:test";
import { program } from "../lab/documents.ts";
import { inside, ip } from "../lab/shell.ts";
import { createRandom } from "../sim/random.ts";
import { makeSecrets, startDaemon, TIMING } from "./daemon.ts";
import type { VirtualMachine } from "./machine.ts";
import { Rack } from "./rack.ts";

const LOSSES = Number(process.env.LEASEHOLD_POWER_LOSSES ?? 20);
const NAME = "single";
const ADDRESS = "10.50.0.1";
const WIRES = [{ port: "vm1-0", bridge: "br-lan", mac: "02:4c:48:00:01:00" }];
const DOCUMENT = `cluster: single
${TIMING}
nodes:
  - {name: ${NAME}, addresses: [${ADDRESS}]}
`;
const NODE = `node: ${NAME}
cluster: cluster.yaml
data: data
runtime: /run/leasehold
secrets: secrets/${NAME}
cards:
  - {name: eth0, address: ${ADDRESS}/24}
`;
/** Changes the installed build until the next boot. */
const NO_SYNC = `set -e
cd /usr/lib/leasehold/consensus/store
grep -q '{ sync }' leveldisk.js; grep -q ' | constants.O_DSYNC' markfile.js
sed -i 's/{ sync }/{ sync: false }/; s/ | constants.O_DSYNC//; s/ | constants.O_DIRECT//' leveldisk.js markfile.js
echo 0 >/proc/sys/vm/dirty_writeback_centisecs`;

const random = createRandom(1);
/** "NAME TOKEN" of every lease that the daemon has acknowledged. */
const acknowledged: string[] = [];
let rack: Rack;
let boots = 0;

before(async () => {
  rack = await Rack.build();
  const files = rack.files(NAME);
  writeFileSync(join(files, "cluster.yaml"), DOCUMENT);
  writeFileSync(join(files, "node.yaml"), NODE);
  await makeSecrets(join(files, "cluster.yaml"), join(files, "secrets"));
  await ip([`addr add 10.50.0.3/24 dev ${rack.lab.plan.client.icmp.card}`], rack.lab.plan.clientNamespace);
});
after(() => rack?.close());

async function boot(script: string): Promise<VirtualMachine> {
  const machine = await (boots++ === 0 ? rack.start(NAME, WIRES) : rack.restart(NAME, WIRES));
  await machine.run(`ip link set lo up; ip addr add ${ADDRESS}/24 dev eth0; ip link set eth0 up\n${script}`);
  await startDaemon(machine);
  return machine;
}

/** Boots, puts load on the daemon and cuts the power. Returns what was acknowledged before and was gone. */
async function live(script = ""): Promise<string[]> {
  const machine = await boot(script);
  const secrets = join(rack.files(NAME), "secrets/client-admin");
  const argv = [process.execPath, program("test/vm/acquirer.js"), `${ADDRESS}:7411`, secrets, `boot${boots}`];
  const [command, ...rest] = inside(rack.lab.plan.clientNamespace, argv);
  const load = spawn(command!, rest, { stdio: ["ignore", "pipe", "inherit"] });
  rack.lab.adopt(load);
  const missing = new Set(acknowledged);
  const cutAt = acknowledged.length + random.integer(20, 200);
  for await (const line of createInterface({ input: load.stdout })) {
    if (line.startsWith("has ")) missing.delete(line.slice(4));
    else if (acknowledged.push(line.slice(4)) === cutAt) {
      await machine.kill();
      load.kill("SIGKILL");
    }
  }
  if (acknowledged.length < cutAt)
    assert.fail(`the load has ended early\n${await machine.run("tail /disk/log")}`);
  return [...missing];
}

test(`P3: ${LOSSES} power losses under load lose nothing that was acknowledged`, async (t) => {
  for (let losses = 0; losses <= LOSSES; losses++)
    assert.deepEqual(await live(), [], `after ${losses} losses`);
  t.diagnostic(`${acknowledged.length} leases were acknowledged`);
});

test("a build that does not sync does lose, so this scene can tell", async (t) => {
  assert.deepEqual(await live(NO_SYNC), []);
  const lost = await live();
  t.diagnostic(`${lost.length} acknowledged leases were lost`);
  assert.notDeepEqual(lost, []);
});
