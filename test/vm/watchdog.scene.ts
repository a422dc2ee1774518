/**
 * Watchdogs and sysrq reset a machine that runs the real daemon (F5 to F7). Its qemu ends at the reset. The two
 * nodes beside it share this machine's kernel, so the document gives them no watchdog.
 */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { until } from "../lab/shell.ts";
import { startDaemon } from "./daemon.ts";
import { BESIDE, GROUP, PATIENCE_MS, type Terms, Trio } from "./trio.ts";

const HARD = { group: "    proofs: hard\n", command: ["sleep", "1000000"] };
const DAEMON = "$(cat /disk/run/leaseholdd.pid)";
/** A process in the old freezer takes no signal, like one that waits for a dead disk. */
const MAKE_UNKILLABLE = `set -e
mkdir /run/freezer; mount -t cgroup -o freezer none /run/freezer; mkdir /run/freezer/stuck
pgrep -n -f 'sleep 1000000$' >/run/freezer/stuck/cgroup.procs
echo FROZEN >/run/freezer/stuck/freezer.state`;

const CUT_OFF =
  "nft 'add table ip cut; add chain ip cut in { type filter hook input priority 0; policy drop; }'";

let trio: Trio;
before(async () => {
  trio = await Trio.raise({ node: ", watchdog: true", ...HARD }, "modprobe i6300esb");
});
after(() => trio?.rack.close());

const clusterLog = (): string => readFileSync(join(trio.rack.files(BESIDE[0]), "log"), "utf8");
const RECORDED = /The watchdog of alpha resets it/;

/** Waits for a line in the cluster's log, after its first `from` characters. */
const logged = (pattern: RegExp, from: number): Promise<unknown> =>
  until(`the log to say ${pattern.source}`, PATIENCE_MS, 500, () => pattern.exec(clusterLog().slice(from)));

const inGuest = (script: string): Promise<unknown> =>
  until(script, PATIENCE_MS, 8000, async () => ((await trio.machine.try(script)).status === 0 ? true : null));

async function apply(terms: Terms): Promise<void> {
  const file = join(trio.rack.lab.folder, "next.yaml");
  writeFileSync(file, trio.document(terms));
  await trio.order(["apply", "-f", file]);
}

async function resetBy(fault: () => Promise<unknown>): Promise<number> {
  const from = clusterLog().length;
  await fault();
  await until("the machine to reset", PATIENCE_MS, 100, () => (trio.machine.hasEnded ? true : null));
  assert.doesNotMatch(clusterLog().slice(from), /goes to/, "no grant precedes the reset");
  assert.doesNotMatch(trio.machine.console(), /Kernel panic/);
  return from;
}

test("F7: a process in a container reaches neither sysrq nor the watchdog of its host", async () => {
  const script = `const { resetHardware: it } = await import("/usr/lib/leasehold/daemon/selffence/hardware.js");
for (const act of [it.sysrq, () => it.arm({ device: "/dev/watchdog", timeout: 1000 })])
  try { act(); } catch (error) { console.log(error.message); }`;
  for (const kind of ["--pid --fork --mount-proc", "--net"]) {
    const said = await trio.machine.run(
      `unshare ${kind} ${process.execPath} --input-type=module -e '${script}'`,
    );
    assert.equal(said.match(/must not reset its host/g)?.length, 2, said);
  }
});

test("F6: a restart in place passes the watchdog on", async () => {
  await logged(RECORDED, 0);
  const from = clusterLog().length;
  // As systemd does with RuntimeWatchdogSec, this takes the device whenever it is free.
  const rival = "until { true >/dev/watchdog; } 2>/dev/null; do sleep 0.5; done; touch /run/taken";
  await trio.machine.run(`setsid sh -c '${rival}' >/dev/null 2>&1 </dev/null & echo $! >/run/rival`);
  await trio.machine.run(`kill -USR2 ${DAEMON}`);
  await inGuest("[ $(grep -c 'is armed\"\\|the restart failed' /disk/log) -gt 1 ]");
  const failure = (await trio.machine.try("grep 'the restart failed' /disk/log")).stdout;
  assert.equal(failure, "");
  await logged(RECORDED, from);
  assert.doesNotMatch(clusterLog(), /disarms/);
  assert.equal(await trio.machine.run("kill $(cat /run/rival); ls /run/taken 2>/dev/null || true"), "");
});

test("F6: an orderly stop disarms the watchdog", async () => {
  await trio.machine.run(`pid=${DAEMON}; kill $pid; while kill -0 $pid; do sleep 1; done`);
  assert.equal(await trio.machine.run("cat /sys/class/watchdog/watchdog0/state"), "inactive\n");
  const from = clusterLog().length;
  await startDaemon(trio.machine);
  await logged(RECORDED, from);
});

test("R9: i6300esb resets the machine after its daemon has crashed, and the group moves on that proof", async () => {
  await trio.bring();
  const from = await resetBy(() => trio.machine.run(`kill -KILL ${DAEMON}`));
  await logged(/goes to .*watchdog/, from);
});

test("R9: softdog counts only where the document insists, and resets a machine that is cut off", async () => {
  const booted = clusterLog().length;
  await trio.boot("modprobe softdog");
  await logged(/disarms its watchdog/, booted);
  await inGuest("grep -q 'set software: true' /disk/log");
  assert.doesNotMatch(clusterLog().slice(booted), RECORDED);
  await apply({ node: ", watchdog: {software: true}", ...HARD });
  await logged(RECORDED, booted);
  await trio.bring();
  const from = await resetBy(() => trio.machine.run(CUT_OFF));
  assert.match(trio.machine.console(), /softdog: Initiating system reboot/);
  await logged(/goes to .*watchdog/, from);
});

test("F7: after a failed stop, a machine without a watchdog device resets by sysrq", async () => {
  await trio.boot();
  await trio.bring();
  await trio.machine.run(`${MAKE_UNKILLABLE}\ndmesg -n 7`);
  // The move never ends, so its command fails.
  const from = await resetBy(async () => void trio.order(["move", GROUP, BESIDE[0]]).catch(() => {}));
  assert.match(trio.machine.console(), /sysrq: Resetting/);
  await trio.boot();
  assert.match(await trio.machine.run("cat /disk/data/resets.log"), /the stop of web has failed/);
  await logged(/web goes to/, from);
});
