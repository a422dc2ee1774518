import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";
import {
  groupName,
  incarnation,
  type Lease,
  type Ledger,
  type SessionId,
  sessionKey,
} from "../../consensus/ledger/types.ts";
import { watchNewMounts } from "../../daemon/resources/newmounts.ts";
import { type ProbeDeps, ResourceProbes } from "../../daemon/resources/probes.ts";
import { Sightings, sightingsIn } from "../../services/agents/resources/sightings.ts";
import { resourcesIn } from "../../services/resources.ts";
import { documentOf, yamlWith } from "../services/resources/documents.ts";

const FIRST_OF_BOOT = { incarnation: 1, hasPredecessor: false, reportOf: () => undefined };

function runtimeFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), "probes-"));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

test("X3: a node probes at once, and once, after its start has found a member active", async (t) => {
  const document = documentOf(yamlWith("{filesystem: /dev/shared, at: /srv/data}"));
  const [self, group] = [document.nodes[0]!.name, groupName(document.groups[0]!.name)];
  let asked = 0;
  const probes = new ResourceProbes({
    self,
    probe: async () => (++asked === 1 ? null : { type: "active", why: "it is mounted" }),
    ...FIRST_OF_BOOT,
    sightings: new Sightings(runtimeFolder(t), "boot"),
    retune: () => {},
    changed: () => {},
  });
  t.after(() => probes.close());
  probes.follow(document);
  await settle();
  const stopped = {
    kind: "released",
    session: { node: self },
    index: 7,
    evidence: "",
    cause: "found-active",
  };
  const leases = new Map([[group, { stopped } as Lease]]);
  probes.followStarts({ leases });
  probes.followStarts({ leases });
  await settle();
  assert.equal(asked, 2);
  assert.equal(probes.findings[0]?.cause, "found-active");
});

test("X3: only a member that was found active keeps its report through a probe that fails", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const document = documentOf(yamlWith("{filesystem: /dev/a, at: /srv/a}, {lsb: database}"));
  let states = ["stopped", "active"];
  const probes = new ResourceProbes({
    self: document.nodes[0]!.name,
    probe: async ({ position }, wasActive) => {
      const state = states[position];
      if (state === "stopped") return null;
      return { type: state === "active" || wasActive ? "active" : "unfit", why: "" };
    },
    ...FIRST_OF_BOOT,
    sightings: new Sightings(runtimeFolder(t), "boot"),
    retune: () => {},
    changed: () => {},
  });
  t.after(() => probes.close());
  probes.follow(document);
  const reportsAfter = async (...next: string[]): Promise<boolean> => {
    await settle();
    states = next;
    t.mock.timers.tick(60_000);
    await settle();
    return probes.findings.some(({ cause }) => cause === "found-active");
  };
  assert.equal(await reportsAfter("stopped", "fails"), true);
  assert.equal(await reportsAfter("fails", "stopped"), false);
  assert.equal(await reportsAfter("active", "active"), true);
  assert.equal(await reportsAfter("stopped", "fails"), true, "the first one's stop proves nothing of it");
  assert.equal(await reportsAfter("stopped", "stopped"), false);
  assert.equal(await reportsAfter("stopped", "fails"), false);
});

const TWO_MEMBERS = documentOf(yamlWith("{filesystem: /dev/a, at: /srv/a}, {lsb: database}"));
const SECOND = resourcesIn(TWO_MEMBERS)[0]!.specs[1]!;
const FAILS: ProbeDeps["probe"] = async (_, wasActive) =>
  wasActive ? { type: "active", why: "it hangs", isDoubt: true } : { type: "unfit", why: "it hangs" };
const reportBy = (reporter: number) => () => ({ member: SECOND.name, incarnation: incarnation(reporter) });
const activeIn = ({ findings }: ResourceProbes) =>
  findings.filter(({ cause }) => cause === "found-active").map(({ text }) => text.split(" ")[0]);

/** A daemon that follows another of the same boot, and whose agents cannot answer. */
async function started(
  t: TestContext,
  folder: string,
  more: Partial<ProbeDeps> = {},
): Promise<ResourceProbes> {
  const probes = new ResourceProbes({
    self: TWO_MEMBERS.nodes[0]!.name,
    probe: FAILS,
    incarnation: 10,
    hasPredecessor: true,
    reportOf: () => undefined,
    sightings: new Sightings(folder, "boot"),
    retune: () => {},
    changed: () => {},
    ...more,
  });
  t.after(() => probes.close());
  probes.follow(TWO_MEMBERS);
  await settle();
  return probes;
}

test("X3: a failing probe keeps an earlier daemon's report, by its sighting or by the log", async (t) => {
  const folder = runtimeFolder(t);
  new Sightings(folder, "boot").add(SECOND);
  assert.deepEqual(activeIn(await started(t, folder)), [SECOND.name]);
  assert.ok(!new Sightings(folder, "next boot").has(SECOND));
  let reportOf: ProbeDeps["reportOf"] = () => undefined;
  const cold = await started(t, runtimeFolder(t), { reportOf: (group) => reportOf(group) });
  reportOf = reportBy(5);
  cold.followReports();
  assert.equal(cold.probed.size, 0, "the first answer no longer counts");
  await settle();
  assert.deepEqual(activeIn(cold), [SECOND.name]);
});

test("X3: a report of 0.5.0 is noted for the next daemon before a probe has ended", async (t) => {
  const folder = runtimeFolder(t);
  await started(t, folder, { probe: () => new Promise(() => {}), reportOf: reportBy(5) });
  assert.ok(new Sightings(folder, "boot").has(SECOND));
});

test("X3: the replay of the log brings back no report that has ended, and a later one counts", async (t) => {
  const folder = runtimeFolder(t);
  await started(t, folder, { probe: async () => null, reportOf: reportBy(5) });
  for (const reporter of [5, 10])
    assert.deepEqual(
      activeIn(await started(t, folder, { incarnation: 20, reportOf: reportBy(reporter) })),
      [],
    );
  const afterDowngrade = await started(t, folder, { incarnation: 40, reportOf: reportBy(30) });
  assert.deepEqual(activeIn(afterDowngrade), [SECOND.name]);
});

test("X3: a report from before the boot counts for no daemon of this boot", async (t) => {
  const folder = runtimeFolder(t);
  assert.deepEqual(activeIn(await started(t, folder, { hasPredecessor: false, reportOf: reportBy(5) })), []);
  assert.deepEqual(activeIn(await started(t, folder, { incarnation: 20, reportOf: reportBy(5) })), []);
});

test("X9: a probe that began before a round does not answer it", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const waiting: (() => void)[] = [];
  const probes = await started(t, runtimeFolder(t), {
    probe: async ({ position }) =>
      position > 0 ? null : new Promise((end) => waiting.push(() => end(null))),
  });
  const round = { group: groupName("web"), id: "1" };
  const holder = { node: "beta", incarnation: 1, number: 1 } as SessionId;
  const leases = new Map([[round.group, { state: "held", holder }]]);
  const sessions = new Map([[sessionKey(holder), { ready: { asked: [round] } }]]);
  probes.followRounds({ leases, sessions } as unknown as Ledger);
  for (const answered of [[], [round]]) {
    waiting.pop()!();
    await settle();
    assert.deepEqual(probes.answered, answered);
    t.mock.timers.tick(1);
  }
});

test("a node whose engine is down objects in its own round, and is only unfit afterwards", async (t) => {
  const probes = await started(t, runtimeFolder(t), {
    hasPredecessor: false,
    takenFrom: () => [],
    probe: async () => ({ type: "unfit", why: "its engine does not answer" }),
  });
  const document = documentOf(yamlWith('{ocf: "heartbeat:docker"}'));
  probes.follow(document);
  const holder = { node: document.nodes[0]!.name, incarnation: 1, number: 1 } as SessionId;
  const group = groupName(document.groups[0]!.name);
  const sessions = new Map([[sessionKey(holder), { ready: { asked: [{ group, id: "1" }] } }]]);
  for (const [state, cause] of [
    ["held", "not-clear"],
    ["vacant", undefined],
  ]) {
    await settle();
    probes.followRounds({ leases: new Map([[group, { state, holder }]]), sessions } as unknown as Ledger);
    await settle();
    assert.deepEqual(
      probes.findings.map((each) => each.cause),
      [cause],
    );
  }
});

test("X9: a first probe that fails is reported, until it succeeds or an operator overrules it", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const folder = runtimeFolder(t);
  let fails = true;
  const probes = await started(t, folder, {
    takenFrom: () => [],
    probe: async ({ position }) =>
      fails && position === 0 ? { type: "unclear", why: "", isDoubt: true } : null,
  });
  const causesAfter = async (next: boolean) => {
    fails = next;
    t.mock.timers.tick(60_000);
    await settle();
    return probes.findings.map(({ cause }) => cause);
  };
  assert.match(probes.findings[0]!.text, /may be in use .* leasehold forget web.a$/);
  for (const note of sightingsIn(folder)) note.end(10);
  assert.deepEqual(await causesAfter(true), [undefined], "the node is only unfit");
  assert.deepEqual(await causesAfter(false), []);
  assert.deepEqual(await causesAfter(true), ["not-clear"]);
});

test("X11: an operator's word ends when the node gives its free disks back", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const folder = runtimeFolder(t);
  const probes = await started(t, folder, {
    takenFrom: () => [],
    probe: async ({ position }) => (position === 0 ? { type: "unclear", why: "", isDoubt: true } : null),
  });
  const causesAfterWord = async (round?: string) => {
    for (const note of sightingsIn(folder)) note.end(10);
    probes.followRounds({ leases: new Map() } as Ledger, () => round);
    t.mock.timers.tick(60_000);
    await settle();
    return probes.findings.map(({ cause }) => cause);
  };
  assert.deepEqual(await causesAfterWord(), [undefined]);
  assert.deepEqual(await causesAfterWord("return"), ["not-clear"]);
  assert.deepEqual(await causesAfterWord("return"), [undefined], "a word under the reservation");
});

test("X3: an operator ends a doubt, also during a probe, and no finding of the agent", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const folder = runtimeFolder(t);
  const forget = () => sightingsIn(folder).map((note) => note.end(10));
  let probe = FAILS;
  const probes = await started(t, folder, { probe: (...asked) => probe(...asked), reportOf: reportBy(5) });
  const probeAgain = async (next: ProbeDeps["probe"]) => {
    probe = next;
    t.mock.timers.tick(60_000);
    await settle();
    return activeIn(probes);
  };
  assert.match(probes.findings[0]!.text, new RegExp(`leasehold forget ${SECOND.name}$`));
  await probeAgain((spec, wasActive) => {
    if (wasActive) forget();
    return FAILS(spec, wasActive);
  });
  assert.deepEqual(await probeAgain(FAILS), []);
  assert.deepEqual(activeIn(await started(t, folder, { incarnation: 20, reportOf: reportBy(10) })), []);
  const runs: ProbeDeps["probe"] = async ({ name }) =>
    name === SECOND.name ? { type: "active", why: "" } : null;
  await probeAgain(runs);
  assert.equal(forget().length, 1);
  assert.deepEqual(await probeAgain(runs), [SECOND.name]);
  assert.deepEqual(await probeAgain(FAILS), [SECOND.name]);
});

test("X3: a newly mounted device or a released group is noticed once, and an unmount is not", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const tables = [["/dev/a"], ["/dev/a", "/dev/b"], ["/dev/a", "/dev/b"], ["/dev/a"], ["/dev/b"]];
  const leftAtNews: number[] = [];
  t.after(
    watchNewMounts(
      () => (tables.length > 2 ? "db" : ""),
      () => leftAtNews.push(tables.length),
      // A settings file that is missing reads as empty.
      async () => ["", ...(tables.shift() ?? [])],
    ),
  );
  for (await settle(); tables.length > 0; await settle()) t.mock.timers.tick(2000);
  assert.deepEqual(leftAtNews, [3, 2, 0]);
});

test("X9: a witness objects to a mount of the disk, and if its search fails", async (t) => {
  const nodes = TWO_MEMBERS.nodes.map((node) => ({ ...node, role: "witness" as const }));
  for (const [survey, cause] of [
    [{}, undefined],
    [{ use: "a mount" }, "found-active"],
    [{ doubt: "no time" }, "not-clear"],
  ] as const) {
    const look = async () => ({ finding: null, report: null });
    const disks = { versionOf: () => "", look, lookAsWitness: async () => survey };
    const probes = await started(t, runtimeFolder(t), { disks });
    probes.follow({ ...TWO_MEMBERS, nodes });
    await settle();
    assert.equal(probes.findings[0]?.cause, cause);
  }
});

test("X3: a shutdown waits for a last probe, and for its report, whoever holds the group", async (t) => {
  let [isMounted, isRecorded] = [false, false];
  const probes = await started(t, runtimeFolder(t), {
    probe: async () => (isMounted ? { type: "active", why: "it is mounted" } : null),
    takenFrom: () => [],
    reportOf: () => (isRecorded ? ({} as never) : undefined),
  });
  isMounted = true;
  probes.probeStorage();
  const seen = [probes.hasReportedStorage];
  await settle();
  seen.push(probes.hasReportedStorage);
  isRecorded = true;
  assert.deepEqual([...seen, probes.hasReportedStorage], [false, false, true]);
});

test("X3: with hard proofs, a unit that runs already is reported until it has stopped", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  let running: string[] | null = null;
  const document = documentOf(yamlWith("{unit: vault.service}", "proofs: hard"));
  const probes = new ResourceProbes({
    self: document.nodes[0]!.name,
    probe: async () => null,
    foreignUnits: async () =>
      running
        ? Object.fromEntries(running.map((unit) => [unit, ["job.service"]]))
        : Promise.reject(new Error("no bus")),
    takenFrom: () => [],
    ...FIRST_OF_BOOT,
    sightings: new Sightings(runtimeFolder(t), "boot"),
    retune: () => {},
    changed: () => {},
  });
  t.after(() => probes.close());
  probes.follow(document);
  await settle();
  assert.match(probes.findings[0]?.text ?? "", /vault.service may be running .*no bus/);
  running = ["vault.service"];
  t.mock.timers.tick(60_000);
  await settle();
  assert.equal(probes.findings[0]?.cause, "found-active");
  assert.match(probes.findings[0]?.text ?? "", /systemctl stop vault.service job.service/);
  running = [];
  t.mock.timers.tick(60_000);
  await settle();
  assert.deepEqual([probes.findings, probes.hasProbed("web")], [[], true]);
});

test("X9: reloads of systemd do not discard a slow probe, and new mounts queue only one more", async (t) => {
  const document = documentOf(yamlWith("{lsb: store}", "proofs: hard"));
  const answers: ((found: null) => void)[] = [];
  const probes = new ResourceProbes({
    self: document.nodes[0]!.name,
    probe: () => new Promise((resolve) => answers.push(resolve)),
    ...FIRST_OF_BOOT,
    sightings: new Sightings(runtimeFolder(t), "boot"),
    retune: () => {},
    changed: () => {},
  });
  t.after(() => probes.close());
  for (let i = 0; i < 5; i++) probes.follow(document);
  answers.shift()?.(null);
  await settle();
  assert.ok(probes.hasProbed("web"));
  for (let i = 0; i < 5; i++) probes.probeStorage();
  answers.shift()?.(null);
  await settle();
  assert.equal(answers.length, 1);
});

test("X3: a daemon that stops reports a mount before a slow agent has answered", async (t) => {
  let isMounted = false;
  const probes = new ResourceProbes({
    self: "alpha",
    probe: async ({ kind }) => {
      if (!isMounted) return null;
      return kind === "filesystem" ? { type: "active", why: "it is mounted" } : new Promise(() => {});
    },
    ...FIRST_OF_BOOT,
    sightings: new Sightings(runtimeFolder(t), "boot"),
    retune: () => {},
    changed: () => {},
  });
  t.after(() => probes.close());
  probes.follow(documentOf(yamlWith('{ocf: "heartbeat:Dummy"}, {filesystem: /dev/shared, at: /srv/data}')));
  await settle();
  isMounted = true;
  probes.probeBeforeShutdown();
  await settle();
  assert.equal(probes.findings[0]?.cause, "found-active");
});

test("G14: with hard proofs, a member is active while a unit that it starts runs here", async (t) => {
  const document = documentOf(yamlWith("{lsb: thing, name: app}", "proofs: hard"));
  async function causeWith(startedStrays: NonNullable<ProbeDeps["startedStrays"]>) {
    const probes = new ResourceProbes({
      self: document.nodes[0]!.name,
      probe: async () => null,
      startedStrays,
      takenFrom: () => [],
      ...FIRST_OF_BOOT,
      sightings: new Sightings(runtimeFolder(t), "boot"),
      retune: () => {},
      changed: () => {},
    });
    t.after(() => probes.close());
    probes.follow(document);
    await settle();
    return probes.findings.map(({ cause, text }) => `${cause} ${text}`).join();
  }
  assert.equal(await causeWith(async () => ({})), "");
  assert.match(
    await causeWith(async ([member]) => ({ [member!]: ["redis.service"] })),
    /^found-active web\.app .*systemctl stop redis\.service/,
  );
  assert.match(await causeWith(() => Promise.reject(new Error("busy"))), /^not-clear /);
});

test("X9: below level 4, a probe that fails holds a start by hand back until an operator's word", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const document = documentOf(yamlWith("{filesystem: /dev/shared, at: /srv/data}"));
  const [folder, why] = [runtimeFolder(t), "its monitor has timed out"];
  const probes = new ResourceProbes({
    self: document.nodes[0]!.name,
    probe: async (_spec, _wasActive, around) =>
      around ? { type: "unclear", why, isDoubt: true } : { type: "unfit", why },
    ...FIRST_OF_BOOT,
    sightings: new Sightings(folder, "boot"),
    retune: () => {},
    changed: () => {},
  });
  t.after(() => probes.close());
  probes.follow(document);
  const objection = async (): Promise<string | null> => {
    const found = await probes.objectionTo(document.groups[0]!.name);
    t.mock.timers.tick(60_000);
    await settle();
    return found;
  };
  assert.match(`${await objection()}`, /may be in use .* leasehold forget/);
  for (const note of sightingsIn(folder)) note.end(1);
  assert.deepEqual([await objection(), await objection()], [null, null]);
});
