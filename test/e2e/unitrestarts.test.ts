/** Jobs that systemd runs on a group's unit complete, whether systemd or an operator began them. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { after, before, test } from "node:test";
import { until } from "../lab/shell.ts";
import { bootSystemd, type SystemdMachine } from "../lab/systemd.ts";

const built = dirname(dirname(import.meta.dirname));
const project = dirname(built.replace(/\/\.build\/[^/]+$/, "/.build"));
let machine: SystemdMachine;

const CLUSTER = `cluster: single
timing: {ttl: 20s, suspectAfter: 10s}
nodes:
  - {name: n1, addresses: [10.9.0.1]}
groups:
  - name: db
    members:
      - unit: db.service
        check: {command: [test, -e, /run/db/ready], every: 200ms, failures: 2}
`;
const NODE = `node: n1
cluster: cluster.yaml
data: /var/lib/leasehold
runtime: /run/leasehold
secrets: secrets/n1
cards:
  - {name: card0, address: 10.9.0.1/24}
`;
/** systemd calls it active at once, and it works three seconds later. */
const UNIT = `[Service]
RuntimeDirectory=db
ExecStart=/bin/sh -c 'echo start >> /run/story; sleep 3; touch /run/db/ready; echo ready >> /run/story; exec sleep 1000'
ExecStopPost=/bin/sh -c 'sleep $$(cat /run/cleaning); echo cleaned >> /run/story'
`;

const sh = (script: string): Promise<string> => machine.run(["sh", "-ec", script]);

/** What the unit does from `script` on until it works again. */
async function storyAfter(script: string): Promise<string[]> {
  await sh(`: > /run/story; echo 0 > /run/cleaning; ${script}`);
  await until("the unit to work", 90_000, 300, async () => {
    const { stdout } = await machine.tryRun(["sh", "-c", "grep -q ready /run/story && leasehold status"]);
    return stdout.includes("check: works") ? true : null;
  });
  return (await sh("cat /run/story")).trim().split("\n");
}

before(async () => {
  machine = await bootSystemd(project);
  await sh(
    "ip link add card0 up type veth peer name far; ip link set far up; ip addr add 10.9.0.1/24 dev card0",
  );
  await machine.run([process.execPath, `${project}/packaging/install.mjs`]);
  await machine.write("/etc/systemd/system/db.service", UNIT);
  // A frozen daemon has to lose its lease; the watchdog would replace it in time.
  await sh("mkdir -p /etc/systemd/system/leaseholdd.service.d");
  await machine.write("/etc/systemd/system/leaseholdd.service.d/frozen.conf", "[Service]\nWatchdogSec=0\n");
  await machine.write("/etc/leasehold/cluster.yaml", CLUSTER);
  await machine.write("/etc/leasehold/node.yaml", NODE);
  await sh("cd /etc/leasehold; leasehold init --cluster cluster.yaml --out secrets; systemctl daemon-reload");
  await storyAfter("systemctl start leaseholdd");
});
after(() => machine.off());

const ONE_RESTART = ["cleaned", "start", "ready"];

test("its check does not stop a unit that comes up slowly after systemctl restart", async () => {
  assert.deepEqual(await storyAfter("systemctl restart db"), ONE_RESTART);
});

test("a unit that has worked since its restart and then fails its check is given no time to come up", async () => {
  assert.deepEqual(await storyAfter("rm /run/db/ready"), ONE_RESTART);
  assert.match(await sh("journalctl -u leaseholdd -o cat"), /failed 2 times in a row.*restart 1 of/);
});

test("a unit that crashes finishes its ExecStopPost= before it is started again", async () => {
  const crash = "echo 6 > /run/cleaning; kill -KILL $(systemctl show --value -p MainPID db)";
  assert.deepEqual(await storyAfter(crash), ONE_RESTART);
});

test("a unit that is stopped and started under maintenance runs on, and ends with its lease", async () => {
  const main = (): Promise<string> => sh("systemctl show --value -p MainPID db");
  const succeeds = (script: string) =>
    until(script, 40_000, 300, async () => (await machine.tryRun(["sh", "-c", script])).status === 0 || null);
  await sh("echo 0 > /run/cleaning; leasehold maintain db on; systemctl stop db");
  await succeeds("journalctl -u leaseholdd | grep 'not started again'");
  await sh("sleep 21; systemctl start db"); // past the deadline that its guard had at the stop
  const started = await main();
  assert.notEqual(started.trim(), "0");
  await succeeds("journalctl -u leaseholdd | grep 'started by hand'");
  await sh("leasehold maintain db off");
  await succeeds("leasehold status | grep 'check: works'");
  assert.equal(await main(), started);
  await sh("systemctl kill --kill-whom=main --signal=STOP leaseholdd");
  await succeeds("! systemctl is-active db");
  await machine.tryRun(["systemctl", "kill", "--kill-whom=main", "--signal=CONT", "leaseholdd"]);
});

test("G8: a restart in place refuses a unit whose part has lost its PartOf=", async () => {
  const server = "[Service]\nExecStart=/bin/sleep 1000\n";
  await machine.write("/etc/systemd/system/shop.service", `[Unit]\nWants=worker.service\n${server}`);
  await machine.write("/etc/systemd/system/worker.service", `[Unit]\nPartOf=shop.service\n${server}`);
  await machine.write("/run/next.yaml", `${CLUSTER}  - {name: shop, members: [{unit: shop.service}]}\n`);
  await sh("systemctl daemon-reload; leasehold apply -f /run/next.yaml");
  await until("its start", 60_000, 300, async () => (await sh("leasehold status")).match(/shop.*running/));
  await sh(`sed -i /PartOf/d /etc/systemd/system/worker.service; systemctl daemon-reload
    systemctl kill --signal=KILL shop`);
  await until(
    "the refusal",
    60_000,
    300,
    async () =>
      /shop.service starts worker.service.*cannot run on this node/.test(
        await sh("journalctl -u leaseholdd -o cat"),
      ) || null,
  );
  assert.equal((await sh("systemctl show --value -p MainPID shop worker")).replace(/\s/g, ""), "00");
});

test("G8: so does a start after an edit that needs no reload, because systemd had unloaded the unit", async () => {
  await machine.write("/etc/systemd/system/till.service", "[Service]\nExecStart=/bin/sleep 1000\n");
  await machine.write("/run/next.yaml", `${CLUSTER}  - {name: till, members: [{unit: till.service}]}\n`);
  await sh("systemctl daemon-reload; leasehold apply -f /run/next.yaml");
  await until("its start", 60_000, 300, async () => (await sh("leasehold status")).match(/till.*running/));
  await sh(`leasehold stop till; sleep 3; printf '[Unit]\\nWants=worker.service\\n' >>/etc/systemd/system/till.service
    leasehold start till >/dev/null 2>&1 &`);
  await until("the refusal", 60_000, 300, async () =>
    (await sh("journalctl -u leaseholdd -o cat")).match(/till.service starts worker.service/),
  );
  assert.equal((await sh("systemctl show --value -p MainPID till worker")).replace(/\s/g, ""), "00");
});

test("G8: so does a start just after an edit of its script", async () => {
  await machine.write("/usr/local/bin/kiosk", "#!/bin/sh\nexec sleep 1000\n");
  await machine.write(
    "/etc/systemd/system/kiosk.service",
    "[Service]\nExecStart=/bin/sh /usr/local/bin/kiosk\n",
  );
  await machine.write(
    "/etc/systemd/system/migrate.service",
    "[Service]\nType=oneshot\nExecStart=touch /run/migrated\n",
  );
  await machine.write("/run/next.yaml", `${CLUSTER}  - {name: kiosk, members: [{unit: kiosk.service}]}\n`);
  await sh("systemctl daemon-reload; leasehold apply -f /run/next.yaml");
  await until("its start", 60_000, 300, async () => (await sh("leasehold status")).match(/kiosk.*running/));
  await sh(
    `sleep 3; sed -i '1a systemctl start migrate' /usr/local/bin/kiosk; systemctl kill --signal=KILL kiosk`,
  );
  await until("the refusal", 60_000, 300, async () =>
    (await sh("journalctl -u leaseholdd -o cat")).match(/migrate.service.*cannot run on this node/),
  );
  assert.equal((await machine.tryRun(["test", "-e", "/run/migrated"])).status, 1);
});

test("a stop of the daemon cancels a start job that systemd holds back for that stop", async () => {
  await machine.write(
    "/etc/systemd/system/slow.service",
    "[Unit]\nPartOf=app.service\n[Service]\nType=oneshot\nExecStart=/bin/sleep 3\n",
  );
  const waits = "[Unit]\nWants=slow.service\nAfter=slow.service\n[Service]\nExecStart=/bin/sleep 1000\n";
  await machine.write("/etc/systemd/system/app.service", waits);
  await machine.write(
    "/run/next.yaml",
    `${CLUSTER}  - {name: app, members: [{unit: app.service, startTimeout: 10m}]}\n`,
  );
  await sh("systemctl daemon-reload; leasehold apply -f /run/next.yaml > /dev/null 2>&1 &");
  await until(
    "the start job",
    60_000,
    100,
    async () => /app.service +start/.test(await sh("systemctl list-jobs")) || null,
  );
  await sh("systemctl stop --no-block leaseholdd");
  await until("the daemon to stop", 90_000, 300, async () =>
    (await sh("journalctl -u leaseholdd -o cat")).includes("everything is stopped and released")
      ? true
      : null,
  );
});
