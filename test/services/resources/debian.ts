/** The agents of the package resource-agents. With OCF_TESTER=1, its tester judges the same parameters first. */
import assert from "node:assert/strict";
import { execSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { isPopulated } from "../../../services/agents/cgroup.ts";
import { ocfProgram } from "../../../services/agents/resources/ocf.ts";
import { cgroupOf, eventually, exits, runner, specOf, start, troubles, WORK } from "./stage.ts";

const found = (script: string): string => spawnSync("sh", ["-c", script], { encoding: "utf8" }).stdout.trim();
const nginx = found("command -v nginx");
const pg = found("ls -d /usr/lib/postgresql/*/bin/initdb | tail -1 | xargs -r dirname");
const TEMP = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${WORK};`);
const NGINX = `pid ${WORK}/nginx.pid;\nerror_log ${WORK}/log;\nevents {}
http {\naccess_log off; ${TEMP.join(" ")}\nserver {\nlisten 127.0.0.1:80;\n}\n}`;

interface Case {
  readonly params: string;
  readonly prepare?: string;
  /** Prints something while the resource is there. */
  readonly look: string;
  readonly breakIt: string;
  /** The server that it runs; empty if that is not installed. */
  readonly server?: string;
}

const CASES: Record<string, Case> = {
  Dummy: { params: "", look: "ls /run/resource-agents/Dummy*", breakIt: "rm /run/resource-agents/Dummy*" },
  IPaddr2: {
    params: "ip: 192.0.2.10, cidr_netmask: 24, nic: lan0, arp_count: 1",
    prepare:
      "ip link add lan0 up type veth peer name lan1; ip link set lan1 up; ip address add 192.0.2.1/24 dev lan0",
    look: "ip address show to 192.0.2.10",
    breakIt: "ip address del 192.0.2.10/24 dev lan0",
  },
  Filesystem: {
    params: `device: data, directory: ${WORK}/data, fstype: tmpfs, force_unmount: false`,
    prepare: "mkdir data",
    look: `findmnt ${WORK}/data`,
    breakIt: "umount -l data",
  },
  nginx: {
    server: nginx,
    params: `httpd: ${nginx}, configfile: ${WORK}/nginx.conf`,
    prepare: `echo '${NGINX}' > nginx.conf`,
    look: "ss -Hltn sport = 80",
    breakIt: "kill $(cat nginx.pid)",
  },
  pgsql: {
    server: pg,
    params: `pgctl: ${pg}/pg_ctl, psql: ${pg}/psql, pgdata: ${WORK}/pg, pgport: 5432`,
    prepare: `install -d -o postgres pg /run/postgresql; runuser -u postgres -- ${pg}/initdb -N -A trust pg`,
    look: "ss -Hltn sport = 5432",
    breakIt: "kill -QUIT $(head -1 pg/postmaster.pid)",
  },
};

// The product makes this folder itself; the tester does not.
if (process.env.OCF_TESTER) mkdirSync("/run/resource-agents");
for (const [type, { params, prepare = ":", look, breakIt, server }] of Object.entries(CASES)) {
  const program = ocfProgram(`heartbeat:${type}`);
  const skip = (server === "" || !existsSync(program)) && "not installed";
  test(`${type} is probed, started, found broken, restarted and stopped`, { skip }, async (t) => {
    execSync(prepare, { cwd: WORK });
    const spec = specOf(`ocf: ${type}, params: {${params}}, monitor: {every: 200ms}`);
    if (process.env.OCF_TESTER) {
      const options = Object.entries(spec.parameters).map(([name, value]) => `-o ${name}=${value}`);
      t.diagnostic(
        found(`ocf-tester -n tested ${options.join(" ")} ${program} 2>&1 | grep -E '^\\* rc|passed|failed'`),
      );
      // The tester leaves the resource running when it gives up.
      await start(spec);
      await runner.stop(spec.name, 0);
    }
    assert.equal(await runner.probe(spec), null);
    await start(spec);
    assert.ok(found(look));
    if (server) assert.deepEqual([isPopulated(cgroupOf(spec.name)), await runner.outsiders()], [true, []]);
    assert.equal(exits.join(), "");
    execSync(breakIt, { cwd: WORK });
    await eventually("the failure", () => exits.length === 1);
    await start(spec);
    assert.ok(found(look));
    await runner.stop(spec.name, 0);
    assert.deepEqual([found(look), troubles], ["", []]);
    await start(spec);
    await runner.kill(spec.name);
    assert.deepEqual([found(look), await runner.running()], ["", []]);
  });
}

test("heartbeat:rsyncd starts although a killed server has left its pid file", async () => {
  writeFileSync(`${WORK}/rsyncd.conf`, "pid file = /run/rsyncd.pid\n");
  writeFileSync(`${WORK}/rsync`, "#!/bin/sh\n(sleep 100; :) > /dev/null & echo $! > /run/rsyncd.pid\n", {
    mode: 0o755,
  });
  const dead = found("echo $$");
  writeFileSync("/run/rsyncd.pid", dead);
  const spec = specOf(`ocf: rsyncd, params: {binpath: ${WORK}/rsync, conffile: ${WORK}/rsyncd.conf}`);
  await start(spec);
  assert.notEqual(found("cat /run/rsyncd.pid"), dead);
  await runner.kill(spec.name);
  writeFileSync("/run/rsyncd.pid", dead);
  assert.equal(await runner.probe(spec), null);
});

const sh = (script: string) => execSync(script, { cwd: WORK, stdio: "pipe" });
const lacks = (type: string) => !existsSync(ocfProgram(`heartbeat:${type}`)) && "not installed";

test("X1: the address of IPaddr2 goes although its link is down", { skip: lacks("IPaddr2") }, async () => {
  sh(
    "ip link add down0 up type veth peer name down1; ip link set down1 up; ip address add 198.51.100.1/24 dev down0",
  );
  const spec = specOf("ocf: IPaddr2, params: {ip: 198.51.100.10, arp_count: 1}");
  await start(spec);
  sh("ip link set down0 down");
  await runner.stop(spec.name, 0);
  assert.equal(found("ip address show to 198.51.100.10"), "");
  assert.notEqual(found("ip address show to 198.51.100.1"), "");
});

test("the stop of IPaddr2 leaves the same address on another link", { skip: lacks("IPaddr2") }, async () => {
  sh("ip link add vlan5 up type veth peer name vlan6; ip link set vlan6 up");
  sh("ip address add 203.0.113.1/24 dev vlan5");
  const spec = specOf("ocf: IPaddr2, params: {ip: 203.0.113.10, cidr_netmask: 24, nic: vlan5, arp_count: 1}");
  await start(spec);
  sh("ip address add 203.0.113.10/32 dev vlan6; ip link set vlan5 down");
  await runner.stop(spec.name, 0);
  assert.match(found("ip -o address show to 203.0.113.10"), /^\d+: vlan6 [^\n]*$/);
});

test("X1: and finds its own on a link that was renamed", { skip: lacks("IPaddr2") }, async () => {
  sh("ip link add old0 up type veth peer name old1; ip link set old1 up");
  const spec = specOf("ocf: IPaddr2, params: {ip: 198.18.0.10, cidr_netmask: 24, nic: old0, arp_count: 1}");
  await start(spec);
  sh("ip link set old0 down; ip link set old0 name new0 up");
  await runner.stop(spec.name, 0);
  assert.equal(found("ip address show to 198.18.0.10"), "");
});

test("X1: an IPv6 route goes although its source has gone first", { skip: lacks("Route") }, async () => {
  sh("ip link add six0 up type veth peer name six1; ip link set six1 up");
  for (const host of [1, 100]) sh(`ip address add 2001:db8::${host}/64 dev six0 nodad`);
  sh("ip route add 2001:db8:1::/64 dev six0 metric 100");
  const spec = specOf(
    'ocf: Route, params: {destination: "2001:db8:1::/64", device: six0, source: "2001:db8::100", family: ip6}',
  );
  await start(spec);
  for (const verb of ["del", "add"]) sh(`ip address ${verb} 2001:db8::100/64 dev six0`);
  await runner.stop(spec.name, 0);
  assert.match(found("ip -6 route show 2001:db8:1::/64"), /^[^\n]* metric 100 [^\n]*$/);
});

/** Stands in for virsh, with a file for each guest. */
const VIRSH = `#!/bin/sh
while [ "\${1#-}" != "$1" ]; do shift; done
case $1 in
  domstate) [ -e ${WORK}/guest-$2 ] && echo running || echo "shut off" ;;
  create) : >${WORK}/guest-$(sed -n 's,<name>\\(.*\\)</name>,\\1,p' $2) ;;
  shutdown | destroy) rm -f ${WORK}/guest-$2 ;;
esac`;
const notedGuests = (name: string): string =>
  JSON.parse(readFileSync(`/run/leasehold/${name}.resource`, "utf8")).guests.join();
const guests = () => readdirSync(WORK).flatMap((file) => /^guest-(.*)/.exec(file)?.[1] ?? []);

test("X1: VirtualDomain has not stopped while it lacks a file, and also stops a guest that was renamed", {
  skip: lacks("VirtualDomain") || (!existsSync("/usr/bin/virsh") && "needs virsh"),
}, async (t) => {
  writeFileSync("/run/virsh", VIRSH, { mode: 0o755 });
  sh(
    "mount --bind /run/virsh /usr/bin/virsh; printf '<domain>\\n<name>shop</name>\\n</domain>\\n' >shop.xml",
  );
  t.after(() => execSync("umount /usr/bin/virsh"));
  const spec = specOf(
    `ocf: VirtualDomain, params: {config: ${WORK}/shop.xml, hypervisor: "test:///default"}`,
  );
  await start(spec);
  sh("chmod -x /run/virsh");
  await assert.rejects(runner.stop(spec.name, 0), /its stop may have done nothing/);
  assert.deepEqual(guests(), ["shop"]);
  sh("chmod +x /run/virsh; mv shop.xml away.xml");
  await assert.rejects(runner.stop(spec.name, 0), /its stop may have done nothing/);
  sh("mv away.xml shop.xml");
  await runner.stop(spec.name, 0);
  await start(spec);
  sh("sed -i s/shop/till/ shop.xml; : >guest-till");
  await runner.stop(spec.name, 0);
  assert.deepEqual(guests(), []);

  await start({ ...spec, monitor: { ...spec.monitor, every: 200 } });
  sh(": >guest-shop; sed -i s/till/shop/ shop.xml; rm guest-till");
  await eventually("the new name to be noted", () => notedGuests(spec.name) === "shop");
  sh(": >guest-till; sed -i s/shop/other/ shop.xml");
  await runner.stop(spec.name, 0);
  assert.deepEqual(guests(), ["till"], "a stranger has got the name of the start");
});

const XL = `#!/bin/sh
case "$1 $2" in
  "list shop") [ -e ${WORK}/guest ] ;;
  "list "?*) exit 1 ;;
  create*) : >${WORK}/guest ;;
  "shutdown shop" | "destroy shop") rm -f ${WORK}/guest ;;
esac`;

test("X1: Xen stops the guest of its start, whatever its file says now", {
  skip: lacks("Xen"),
}, async (t) => {
  mkdirSync(`${WORK}/bin`);
  writeFileSync(`${WORK}/bin/xl`, XL, { mode: 0o755 });
  const { PATH } = process.env;
  process.env.PATH = `${WORK}/bin:${PATH}`;
  t.after(() => Object.assign(process.env, { PATH }));
  const spec = specOf(`ocf: Xen, params: {xmfile: ${WORK}/shop.cfg}`);
  for (const change of ["mv shop.cfg away.cfg", "sed -i '/name/s/$/ # web/' shop.cfg"]) {
    writeFileSync(`${WORK}/shop.cfg`, 'memory = 512\nname = "shop"\n');
    await start(spec);
    assert.ok(existsSync(`${WORK}/guest`));
    sh(change);
    await runner.stop(spec.name, 0);
    assert.ok(!existsSync(`${WORK}/guest`), change);
  }
});
