/** A node judges its own sbd. */

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import {
  clearMarks,
  firstHeaderOf,
  followsPacemaker,
  isSbd,
  lacksDisk,
  optionFault,
  patientAsker,
  readsSlots,
  slotReader,
} from "../../daemon/machine/sbd.ts";
import { markAtStop, markedIn, markingScript, outlastsSbd } from "../../daemon/machine/sbdmark.ts";
import { stepsOf } from "../../services/agents/delegation/texts.ts";
import { until } from "../lab/shell.ts";
import { LONG_MS } from "./fixture.ts";

const DUMP =
  "Timeout (watchdog) : 5\nTimeout (allocate) : 2\nTimeout (loop)     : 1\nTimeout (msgwait)  : 10\n";
const faultOf = (text: string, settle = 10_000) => optionFault(stepsOf(text), DUMP, settle) ?? "";

test("R8: settle must cover the time that sbd waits for a read", () => {
  for (const text of [
    "/usr/sbin/sbd -d /dev/x -I 60 watch",
    "sbd watch -vI60",
    'SBD_OPTS="-I 60"\nsbd $SBD_OPTS watch',
  ]) {
    assert.match(faultOf(text), /by 67s; set settle/);
    assert.equal(faultOf(text, 67_000), "");
  }
  assert.match(faultOf("sbd -I $SLOW watch"), /write a number/);
  assert.equal(faultOf("# SBD_OPTS=-Z\nlsblk -I 8\nsbd -d /dev/disk/by-id/ata-TOSHIBA -I 3 watch"), "");
});

test("R8: an sbd that may not reset its machine gives no proof", () => {
  for (const flag of ["-ZZ", "-T"]) assert.match(faultOf(`sbd ${flag} watch`), /restart it without/);
  for (const text of ["", "/usr/sbin/sshd -D"]) assert.match(faultOf(text), /no unit shows the options/);
});

test("R8: sbd must hold a watchdog, and read the node's slot on the device's disks alone", () => {
  const dog = { files: ["/dev/watchdog"] };
  const [a, b] = [
    { slot: "alpha", files: ["/dev/a"] },
    { slot: "alpha", files: ["/dev/b"] },
  ];
  const three = ["/dev/a", "/dev/b", "/dev/c"];
  assert.ok(readsSlots([dog, a, b], three, ["Alpha"]));
  assert.ok(!readsSlots([a, b], three, ["alpha"]), "no watchdog");
  assert.ok(!readsSlots([dog, a], three, ["alpha"]), "a minority");
  assert.ok(!readsSlots([dog, a, b], three, ["beta"]), "another slot");
  assert.ok(!readsSlots([dog, a, b], ["/dev/a"], ["alpha"]), "a further disk");
});

test("R8: a user's process does not pass for sbd", async (t) => {
  for (const uid of process.getuid!() === 0 ? [0, 65534] : [process.getuid!()]) {
    const named = spawn("perl", ["-e", '$0 = "sbd"; $| = 1; print 1; sleep 60'], { uid, cwd: "/" });
    t.after(() => named.kill());
    await once(named.stdout, "data");
    assert.equal(await isSbd(`${named.pid}`), uid === 0);
  }
});

test("R8: a node knows by name which slot its sbd reads", async (t) => {
  const title = "sbd: watcher: /dev/x - slot: 1 - uuid: a7f61b5c";
  const reader = spawn("sleep", ["60"], { argv0: title });
  t.after(() => reader.kill());
  const slotOf = slotReader(async () => "0\talpha\tclear\t\n1\talpha.example.org\tclear\t\n");
  await until("its slot", LONG_MS, 5, async () => (await slotOf(`${reader.pid}`)) ?? null);
  assert.equal(await slotOf(`${reader.pid}`), "alpha.example.org");
});

test("a list that a slow disk delays serves the next look", async () => {
  const { promise, resolve } = Promise.withResolvers<string>();
  let runs = 0;
  const ask = patientAsker(() => (++runs === 1 ? promise : Promise.resolve("anew")), 1);
  const [first] = await Promise.all([ask("/dev/a", "list"), sleep(20)]);
  resolve("0\talpha");
  assert.deepEqual(
    [first, await ask("/dev/a", "list"), await ask("/dev/a", "list")],
    ["", "0\talpha", "anew"],
  );
});

test("R8: settle must cover the times with which sbd began, also for the next daemon", async (t) => {
  const folder = mkdtempSync(`${tmpdir()}/leasehold-sbd-`);
  t.after(() => rmSync(folder, { recursive: true }));
  const faultWith = async (run: string, onDisk: string, armed = 0) =>
    optionFault(
      ["sbd watch"],
      await firstHeaderOf(run, async () => onDisk, `${folder}/first`),
      10_000,
      armed,
    ) ?? "";
  for (const onDisk of [DUMP.replace(": 5", ": 60"), DUMP])
    assert.match(await faultWith("1", onDisk), /by 65s/);
  assert.equal(await faultWith("2", DUMP), "");
  assert.match(await faultWith("2", DUMP, 30), /by 35s/);
  assert.match(await faultWith("3", "", 30), /by 33s/, "also without a header");
});

test("R8: an sbd needs all three disks, but may have lost one", async () => {
  const [two, lost] = ["sbd watch -w /dev/watchdog -d /dev/a -d /dev/b", async () => ""];
  assert.equal(await lacksDisk(["/dev/c"], [two], lost), true);
  assert.equal(await lacksDisk(["/dev/c"], [`${two} -d /dev/c`], lost), false);
  assert.equal(
    await lacksDisk(["/dev/c"], [`${two} -d /dev/c`], async () => "header"),
    true,
    "edited, not restarted",
  );
});

test("R8: an sbd that stops in order leaves a mark on each disk, and a killed one does not", (t) => {
  const folder = mkdtempSync(`${tmpdir()}/leasehold-sbd-`);
  t.after(() => rmSync(folder, { recursive: true }));
  const sbd =
    '#!/bin/sh\ncase $3 in list) cat "$2";; message) printf "1\\t%s\\t%s\\n" "$4" $5 >>"$2";; esac\n';
  writeFileSync(`${folder}/sbd`, sbd, { mode: 0o755 });
  const disks = [`${folder}/a`, `${folder}/it's b`];
  const stop = (EXIT_CODE: string) => {
    for (const disk of disks) writeFileSync(disk, "0\tleft\tclear\n");
    const env = { EXIT_CODE, PATH: `${folder}:${process.env.PATH}` };
    const script = markingScript({ disks, slots: ["Left"], runtime: folder }, `${folder}/trigger`);
    execFileSync("sh", ["-c", script, `${folder}/script`], { env });
    return disks.flatMap((disk) => markedIn(readFileSync(disk, "utf8"), ["Left", "right"]));
  };
  assert.deepEqual([stop("killed"), stop("exited")], [[], ["Left", "Left"]]);
});

test("R8: without that mark on most disks, a machine that may serve resets itself", (t) => {
  const folder = mkdtempSync(`${tmpdir()}/leasehold-sbd-`);
  t.after(() => rmSync(folder, { recursive: true }));
  // As sbd, it says nothing of a write that has failed.
  const sbd = `#!/bin/sh
    case $2.$3 in
      gone.*) exit 1 ;;
      hangs.allocate) sleep 6 ;;
      works.list) printf '1\\tleft.stopped\\texit\\tleft\\n' ;;
      slow.list) printf '1\\tleft.stopped\\texit\\tleft\\n'; sleep 6 ;;
      *.list) printf '1\\tleft.stopped\\tclear\\t\\n' ;;
    esac`;
  writeFileSync(`${folder}/sbd`, sbd, { mode: 0o755 });
  const resets = (...disks: readonly string[]): boolean => {
    const [trigger, env] = [`${folder}/trigger`, { PATH: `${folder}:${process.env.PATH}` }];
    writeFileSync(trigger, "");
    const script = markingScript({ disks, slots: ["left"], runtime: folder }, trigger);
    execFileSync("sh", ["-c", script, `${folder}/script`], { env });
    return readFileSync(trigger, "utf8") === "b\n";
  };
  assert.equal(resets("gone"), false);
  writeFileSync(`${folder}/db.disk.resource`, "");
  assert.deepEqual(
    [resets("works"), resets("gone"), resets("works", "gone", "works"), resets("works", "gone", "hangs")],
    [false, true, false, true],
  );
  assert.deepEqual([resets("protected"), resets("slow")], [true, false]);
});

test("R8: a slot whose name leaves no room for that mark is refused", async () => {
  const marking = { disks: ["d"], slots: ["a".repeat(56)], runtime: "" };
  await assert.rejects(markAtStop("sbd.service", [], marking), /at most 55 characters/);
});

test("R8: the place of that mark is made before sbd stops", async () => {
  let list = "0\tleft\tclear\t\n";
  const ask = async (_disk: string, verb = "", slot = ""): Promise<string> => {
    if (verb === "allocate") list += `1\t${slot}\tclear\t\n`;
    return list;
  };
  assert.deepEqual(
    [await clearMarks("d", ["left"], ask), await clearMarks("d", ["left"], ask)],
    [false, true],
  );
  assert.equal(list, "0\tleft\tclear\t\n1\tleft.stopped\tclear\t\n");
});

test("R8: the unit of sbd must end with it", () => {
  const outlasts = (mainPid: number, remainsAfterExit = false) =>
    outlastsSbd({ mainPid, remainsAfterExit }, ["7", "8"]);
  assert.deepEqual([outlasts(7), outlasts(0), outlasts(6), outlasts(0, true)], [false, false, true, true]);
});

test("R8: an sbd that watches Pacemaker is found", async (t) => {
  const inquisitorOf = async (title: string): Promise<string> => {
    const child = `exec -a "${title}" perl -e '$| = 1; print 1; sysread(STDIN, $_, 1)'`;
    const parent = spawn("bash", ["-c", `(${child}); :`]);
    t.after(() => parent.stdin.end());
    await once(parent.stdout, "data");
    return String(parent.pid);
  };
  assert.equal(await followsPacemaker(await inquisitorOf("sbd: watcher: /dev/a - slot: 0")), false);
  for (const watched of ["Pacemaker", "Cluster"])
    assert.equal(await followsPacemaker(await inquisitorOf(`sbd: watcher: ${watched}`)), true);
});
