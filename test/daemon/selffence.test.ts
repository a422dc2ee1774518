/** The watchdog and self-fencing on a real ledger. The hardware is a stand-in that only takes notes. */

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";
import { createLedger } from "../../consensus/ledger/apply.ts";
import type { ClusterDocument, Command, GroupSpec } from "../../consensus/ledger/types.ts";
import { admitReset } from "../../daemon/selffence/resets.ts";
import { SelfFence } from "../../daemon/selffence/selffence.ts";
import { hopelessStop } from "../../fencing/selffence.ts";
import type { Armed } from "../../fencing/watchdog.ts";
import type { GroupPhase } from "../../services/localgroup.ts";
import { document, heldWorld, session, web } from "../ledger/world.ts";
import { groupWith } from "../services/resources/documents.ts";

const withWatchdog = (timeout = 5000): Partial<ClusterDocument> => ({
  nodes: document().nodes.map((node) => ({
    ...node,
    watchdog: { device: "/dev/watchdog", timeout, software: false },
  })),
});
const ASKED = { fencePolicy: { selfFence: true } };

class Node {
  readonly world = heldWorld();
  readonly replica = { ledger: this.world.ledger, session: session("alpha"), confirmedUntil: 1e9 };
  readonly proposed: Command[] = [];
  phase: GroupPhase = "running";
  broken: Error | null = null;
  spec: GroupSpec | null = null;
  admitted = true;
  readonly rival = {
    isOff: true,
    trouble: null as string | null,
    keepOff: () => this.rival.isOff,
    allow: async () => {
      this.rival.isOff = false;
    },
  };
  #now = 0;
  readonly #done: string[] = [];
  fence = this.process();

  constructor(more: Partial<ClusterDocument>) {
    this.world.ledger.level = 3;
    this.world.configure(document(more));
  }

  process(inherited: Armed | "unknown" | null = null): SelfFence {
    const act = (what: string): void => {
      if (this.broken !== null) throw this.broken;
      this.#done.push(what);
    };
    return new SelfFence({
      replica: this.replica,
      inherited,
      rival: this.rival,
      now: () => this.#now,
      note: () => {},
      propose: (commands) => this.proposed.push(...commands),
      groups: () => [{ name: web, spec: this.spec, phase: this.phase, since: 0, why: "a surrender" }],
      admit: async () => this.admitted,
      hardware: {
        sysrq: () => act("sysrq"),
        arm({ timeout }) {
          act(`arm ${timeout}`);
          return { feed: () => act("feed"), disarm: () => act("disarm"), release: () => act("release") };
        },
      },
    });
  }

  /** Ticks once a second. Returns what the hardware was told, without repetitions. */
  async live(seconds: number, commits = true): Promise<string[]> {
    for (let i = 0; i < seconds; i++) {
      this.#now += 1000;
      this.fence.tick();
      await settle();
      if (commits) this.world.entry(...this.proposed.splice(0));
    }
    return this.#done.splice(0).filter((what, i, all) => what !== all[i - 1]);
  }
}

test("F5: without a valid session the watchdog is neither opened nor fed", async () => {
  const node = new Node(withWatchdog());
  node.replica.confirmedUntil = 0;
  assert.deepEqual(await node.live(3), []);
  node.replica.confirmedUntil = 6500;
  assert.deepEqual(await node.live(3), ["arm 5000", "feed"]);
  assert.deepEqual(await node.live(3), []);
  assert.match(node.fence.troubles().join(), /resets the machine/);
});

test("F6: a watchdog is on record only while systemd leaves it alone", async () => {
  const node = new Node(withWatchdog());
  const recorded = () => node.world.ledger.watchdogs.get(node.replica.session.node)?.armed?.timeout;
  Object.assign(node.rival, { isOff: false, trouble: "unset RuntimeWatchdogSec" });
  assert.deepEqual(await node.live(3), ["arm 5000", "feed"]);
  assert.equal(recorded(), undefined);
  assert.match(node.fence.troubles().join(), /is no proof: unset RuntimeWatchdogSec/);
  Object.assign(node.rival, { isOff: true, trouble: null });
  await node.live(1);
  assert.equal(recorded(), 5000);
  node.world.done({ type: "maintain", group: null, on: true, by: "root" });
  await node.live(3, false);
  assert.equal(node.rival.isOff, true);
  await node.live(3);
  assert.deepEqual([recorded(), node.rival.isOff], [undefined, false]);
});

test("F6: a watchdog is disarmed only after the commit, and a delayed record is refused", async () => {
  const node = new Node(withWatchdog());
  await node.live(3, false);
  const delayed = node.proposed.pop()!;
  await node.live(1);
  node.world.done({ type: "maintain", group: null, on: true, by: "root" });
  assert.deepEqual(await node.live(5, false), ["feed"]);
  assert.deepEqual(await node.live(3), ["feed", "disarm"]);
  node.world.refused(delayed, "duplicate");
});

test("F6: the next process waits for the device, and keeps the recorded timeout until the record ends", async () => {
  const node = new Node(withWatchdog());
  await node.live(3);
  node.world.configure(document(withWatchdog(60_000)));
  node.replica.session = session("alpha", 2);
  node.world.open(node.replica.session);
  node.fence = node.process();
  node.broken = Object.assign(new Error("busy"), { code: "EBUSY" });
  await node.live(3);
  node.broken = null;
  assert.deepEqual(await node.live(6), ["arm 5000", "feed", "disarm", "arm 60000", "feed"]);
});

test("F6: a handover leaves the device running, and the next process records it with its first session", async () => {
  const node = new Node(withWatchdog());
  await node.live(3);
  const previous = node.fence;
  previous.close();
  previous.follow();
  assert.deepEqual(await node.live(0), ["feed"]);
  previous.release();
  assert.deepEqual(await node.live(0), ["release"]);
  node.replica.session = session("alpha", 2);
  const next = node.process();
  next.follow();
  assert.deepEqual(await node.live(0), []);
  node.world.open(node.replica.session);
  next.follow();
  assert.deepEqual(await node.live(0), ["arm 5000", "feed"]);
  node.world.entry(...node.proposed.splice(0));
  assert.equal(node.world.ledger.watchdogs.get(node.replica.session.node)?.incarnation, 2);
  next.close();
});

test("F6: the next process disarms a watchdog whose record has ended around the handover", async () => {
  const node = new Node(withWatchdog());
  await node.live(3);
  node.world.done({ type: "maintain", group: null, on: true, by: "root" });
  await node.live(1);
  node.fence = node.process(node.fence.close());
  node.replica.session = session("alpha", 2);
  node.world.open(node.replica.session);
  assert.deepEqual(await node.live(3), ["feed", "arm 5000", "disarm"]);
});

test("F6: it does so after 0.5.0 too, which says nothing and keeps the device for a moment", async () => {
  const node = new Node(withWatchdog());
  await node.live(3);
  node.world.configure(document({}));
  await node.live(1);
  node.fence = node.process("unknown");
  node.replica.session = session("alpha", 2);
  node.world.open(node.replica.session);
  node.broken = Object.assign(new Error("busy"), { code: "EBUSY" });
  await node.live(2);
  node.broken = null;
  assert.deepEqual(await node.live(5), ["arm 5000", "disarm"]);
});

test("F7: a failed stop resets nothing unless the document asks, and status says so", async () => {
  const node = new Node({});
  node.phase = "stop-failed";
  assert.deepEqual(await node.live(60), []);
  assert.match(node.fence.troubles().join(), /stop of web has failed.*selfFence is not on.*reboot/);
});

test("F7: after a failed stop the watchdog is left to fire, and sysrq follows if it does not", async () => {
  const node = new Node(withWatchdog());
  node.phase = "stop-failed";
  assert.deepEqual(await node.live(10), ["arm 5000", "feed"]);
  assert.deepEqual(await node.live(9), []);
  assert.deepEqual(await node.live(1), ["sysrq"]);
});

test("F7: a surrender that does not end leads to sysrq, but not under maintenance", async () => {
  const node = new Node(ASKED);
  node.phase = "stopping";
  assert.deepEqual(await node.live(9), []);
  node.world.done({ type: "maintain", group: web, on: true, by: "root" });
  assert.deepEqual(await node.live(100), []);
  node.world.done({ type: "maintain", group: web, on: false, by: "root" });
  assert.deepEqual(await node.live(1), ["sysrq"]);
});

test("F7: a node that cannot or may not reset says why", async () => {
  for (const [obstacle, said] of [
    [{ broken: new Error("it is a container") }, /neither a watchdog nor sysrq: it is a container/],
    [{ admitted: false }, /three times in ten minutes/],
  ] as const) {
    const node = new Node(ASKED);
    Object.assign(node, obstacle, { phase: "stop-failed" });
    assert.deepEqual(await node.live(20), []);
    assert.match(node.fence.troubles().join(), said);
  }
});

test("F7: the journal admits three resets in ten minutes", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "leasehold-resets-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const admitted: boolean[] = [];
  for (const minute of [0, 1, 2, 3, 10])
    admitted.push(await admitReset(join(folder, "log"), "why", minute * 60_000));
  assert.deepEqual(admitted, [true, true, true, false, true]);
});

test("F7: a process with a lab's boot id does not take the kernel for its own", () => {
  const module = new URL("../../daemon/selffence/ownkernel.js", import.meta.url);
  const script = `import("${module}").then((it) => console.log(it.whyKernelIsShared()))`;
  const { stdout } = spawnSync(process.execPath, ["-e", script], { env: { LEASEHOLD_BOOT_ID: "lab" } });
  assert.match(String(stdout), /LEASEHOLD_BOOT_ID is set/);
});

test("F7: a member that the document has dropped keeps its time to stop", async () => {
  const node = new Node(ASKED);
  node.spec = groupWith("{filesystem: /dev/sdb, at: /srv/data}");
  node.phase = "stopping";
  assert.deepEqual(await node.live(60), []);
  assert.deepEqual(await node.live(80), ["sysrq"]);
});

test("F6: a watchdog that another program has taken goes off the record, until it is free", async () => {
  const node = new Node(withWatchdog());
  const recorded = () => node.world.ledger.watchdogs.get(node.replica.session.node)?.armed?.timeout;
  await node.live(3);
  node.replica.session = session("alpha", 2);
  node.world.open(node.replica.session);
  node.fence = node.process();
  node.broken = Object.assign(new Error("busy"), { code: "EBUSY" });
  await node.live(8);
  assert.equal(recorded(), undefined);
  node.broken = null;
  await node.live(3);
  assert.equal(recorded(), 5000);
});

test("F7: a unit's stop that systemd begins late is not hopeless while it has time", () => {
  const isHopeless = (type: string, now: number): boolean => {
    const started = { members: [{ type, startTimeout: 30_000, stopTimeout: 60_000 }] } as never;
    return (
      hopelessStop(createLedger(), [{ group: web, started, failed: false, since: 0, why: "" }], now) !== null
    );
  };
  assert.deepEqual([isHopeless("unit", 219_000), isHopeless("unit", 220_000)], [false, true]);
  assert.equal(isHopeless("command", 100_000), true);
});

test("F6: the watchdog goes off the record before a handover to a daemon that cannot borrow it", async () => {
  const node = new Node(withWatchdog());
  await node.live(3);
  await node.fence.settle();
  assert.deepEqual(node.proposed, []);
  const suspended = node.fence.suspend();
  node.world.entry(...node.proposed.splice(0));
  assert.equal(await suspended, true);
  assert.equal(node.world.ledger.watchdogs.get(node.replica.session.node)?.armed, null);
  assert.deepEqual(await node.live(1), ["feed", "disarm"]);
  assert.equal(node.fence.close(), null);
});

test("F6: a watchdog whose end does not commit forbids that handover, and is armed again afterwards", async () => {
  const node = new Node(withWatchdog());
  await node.live(3);
  assert.equal(await node.fence.suspend(), false);
  node.fence.resume();
  node.world.entry(node.proposed.splice(0)[0]!);
  assert.deepEqual(await node.live(3), ["feed", "disarm", "arm 5000", "feed"]);
});

test("F6: a daemon that ends with a failed stop leaves its watchdog on record", async () => {
  const node = new Node(withWatchdog());
  await node.live(3);
  node.phase = "stop-failed";
  const left = node.fence.leave();
  assert.deepEqual(
    (await node.live(20)).filter((each) => each !== "feed"),
    ["sysrq"],
  );
  await left;
});
