/** The decisions of one node of a pair, driven by facts alone. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, nodeId } from "../../consensus/core/types.ts";
import { incarnation } from "../../consensus/ledger/types.ts";
import { DEVICE_AT_WORK, onConfirmation, onContact, onPowerReport, onStall } from "../../fencing/pair.ts";
import { handOverPair } from "../../fencing/pair-handover.ts";
import { SURRENDERED } from "../../fencing/surrender.ts";
import { a, b, Scene, TARGETS, types } from "./scene.ts";

test("a takeover shoots, reads off, goes solo, commits the proof, and switches the peer on", () => {
  const scene = new Scene().lost();
  const shot = scene.shoots();
  assert.ok(shot?.type === "power" && shot.action === "off");
  assert.equal(types(scene.consider()), "", "one thing at a time");
  scene.answer(shot, "off");
  assert.equal(types(scene.consider()), "solo");
  scene.set({
    placed: { index: logIndex(11), configuration: { voters: [b], outgoing: null, learners: [a] } },
  });
  const [commit] = scene.consider();
  assert.ok(commit?.type === "commit" && commit.kind === "fenced" && commit.incarnation === 5);
  const { type: _, ...proven } = commit;
  scene.set({ stops: [{ ...proven, index: logIndex(12), at: 0, node: a, by: b }] });
  // That record is of an earlier proof, which the incarnation has outlived.
  for (const outlived of [
    { inSession: [commit.incarnation] },
    { inSession: [], orphanedBy: commit.incarnation },
  ])
    assert.deepEqual(scene.set(outlived).consider(), [commit]);
  scene.set({ orphanedBy: null });
  const [on] = scene.consider();
  assert.ok(on?.type === "power" && on.action === "on" && on.outlets[0]?.device === "left");
});

test("an isolated node does not shoot, and probes from before the silence do not count", () => {
  const scene = new Scene().lost();
  const isolated = new Scene().heard().leading();
  isolated.consider();
  isolated.pinged().consider();
  isolated.now += 150;
  isolated.consider();
  isolated.pinged([TARGETS[0]!]);
  assert.equal(isolated.shoots(), undefined);
  const since = new Scene().set({ holds: new Map([[a, 1]]) }).lost(); // not its turn yet
  const { heard } = since.facts;
  since.set({ heard: { ...heard!, report: { ...heard!.report!, reached: [] } } });
  for (let i = 0; i < 3; i++) {
    since.now += 70;
    since.pinged([]);
  }
  since.now += 55;
  assert.equal(since.shoots(), undefined, "it was well connected once");
  assert.equal(scene.shoots()?.type, "power");
});

test("wait for all: no shot at a peer that is unheard, under maintenance, restarting or shut down", () => {
  for (const more of [{ maintained: true }, { restarting: true }]) {
    assert.equal(new Scene().lost().set(more).shoots(), undefined, JSON.stringify(more));
  }
  const unheard = new Scene().leading();
  unheard.consider();
  unheard.now += 5000;
  assert.equal(types(unheard.consider()), "");
  const left = new Scene().lost();
  const { heard } = left.facts;
  left.set({ heard: { ...heard!, report: { ...heard!.report!, farewell: true } }, holds: new Map([[a, 1]]) });
  assert.equal(left.shoots(), undefined);
});

test("R1: a farewell that was under way for longer than its process's next start took proves nothing", () => {
  for (const later of [false, true]) {
    const left = new Scene().lost();
    const { heard, peerIncarnation } = left.facts;
    left.set({ heard: { ...heard!, report: { ...heard!.report!, farewell: true } } });
    // Its next start is known by another way, and was in contact before the late farewell came.
    if (later) left.set({ peerIncarnation: incarnation(peerIncarnation + 1) });
    assert.equal(types(left.pinged().consider()), later ? "" : "solo");
  }
});

test("R11: out of its turn it waits", () => {
  const scene = new Scene().set({ holds: new Map([[a, 1]]) }).lost();
  assert.equal(scene.shoots(), undefined);
  scene.now += 265;
  assert.equal(scene.shoots()?.type, "power");
});

test("R11: after a split in which the peer has had a turn, its shot counts in the next split", () => {
  const firesAtOnce = (isolatedMs: number, togetherMs: number): boolean => {
    const devices = [{ name: "left", type: "ipmi", bound: 1000, timeout: 1000 }] as never;
    const scene = new Scene().set({ devices }).heard().leading();
    scene.consider();
    for (const ms of [150, isolatedMs]) {
      scene.now += ms;
      assert.equal(scene.pinged([]).shoots(), undefined);
    }
    scene.heard().consider();
    scene.now += togetherMs;
    return scene.lost().shoots() !== undefined;
  };
  assert.equal(firesAtOnce(1300, 0), false, "the peer may have fired in the second turn");
  assert.equal(firesAtOnce(1300, 1000), true, "that shot has landed");
  assert.equal(firesAtOnce(300, 0), true, "the peer has had no turn");
});

test("R8: accepted, unreachable, or read as on: no evidence; the next level, and then a person", () => {
  for (const status of ["on", null] as const) {
    const scene = new Scene().lost();
    const first = scene.shoots();
    scene.answer(first, status);
    const second = scene.shoots();
    assert.ok(second?.type === "power" && second.outlets[0]?.device === "right", "the next level");
    scene.answer(second, status);
    for (let i = 0; i < 40; i++) {
      scene.now += 100;
      const again = scene.shoots();
      if (again !== undefined) scene.answer(again, status);
    }
    assert.equal(scene.pair.shots.length, 3, "so many, and then a person is called");
    assert.equal(types(scene.consider()), "");
  }
});

test("R1: contact after a status query voids it; only the same incarnation is queried again", () => {
  for (const [heard, again] of [
    [5, "power"],
    [6, ""],
  ] as const) {
    const scene = new Scene().lost();
    const shot = scene.shoots();
    scene.answer(shot, "off");
    onContact(scene.pair, incarnation(heard));
    scene.set({ peerIncarnation: incarnation(heard) });
    const acts = scene.consider();
    assert.equal(types(acts), again);
    const [act] = acts;
    if (again !== "") assert.ok(act?.type === "power" && act.action === "status");
  }
  const late = new Scene().lost();
  const shot = late.shoots();
  late.set({ contactAt: late.now + 1 });
  late.now += 2;
  late.answer(shot, "off", late.now - 2);
  assert.notEqual(types(late.consider()), "solo");
});

test("R10: the peer's last score holds this node back before the shot, and no more once it is verified off", () => {
  const scene = new Scene().heard().leading();
  scene.consider();
  scene.pinged().consider();
  scene.set({ leads: null, leader: null });
  scene.now += 150;
  scene.consider();
  for (let round = 0; round < 3; round++) {
    scene.pinged(TARGETS.slice(0, 2));
    scene.now += 10;
  }
  assert.equal(scene.shoots(), undefined, "it reached three, this node two");
  onConfirmation(scene.pair, "a", "root", scene.facts, scene.now);
  assert.equal(types(scene.consider()), "solo");
});

test("a holder does not lose its turn when the first ping of a split is lost", () => {
  const scene = new Scene().heard().leading();
  scene.consider();
  scene.pinged().consider();
  scene.set({ leads: null, leader: null });
  scene.now += 150;
  scene.consider();
  scene.pinged(TARGETS.slice(0, 2));
  assert.equal(scene.shoots()?.type, "power");
});

test("a node that is cut off does not fire on pings from between the last heartbeat and the cut", () => {
  const scene = new Scene().heard().leading();
  scene.consider();
  scene.pinged().consider();
  scene.now += 30;
  scene.pinged().set({ leads: null, leader: null });
  scene.now += 120;
  scene.consider();
  assert.equal(scene.pinged([]).shoots(), undefined);
  scene.now += 10;
  assert.equal(scene.pinged().shoots()?.type, "power");
});

test("a confirmation is refused during an order, and does not take effect after it", () => {
  const scene = new Scene().lost();
  const shot = scene.shoots();
  assert.ok(shot?.type === "power");
  const confirm = () => onConfirmation(scene.pair, "a", "root", scene.facts, scene.now);
  assert.match(JSON.stringify(confirm()), new RegExp(DEVICE_AT_WORK));
  onPowerReport(scene.pair, { id: shot.id, attempts: [], askedAt: null }, scene.facts, scene.now);
  assert.equal(scene.pair.evidence, null);
  assert.ok(confirm().ok);
});

test("F9: a shot for which a confirmation waits is not followed by an on", () => {
  const scene = new Scene().lost();
  const shot = scene.shoots();
  onConfirmation(scene.pair, "a", "root", scene.facts, scene.now);
  scene.answer(shot, "off");
  assert.equal(types(scene.consider()), "solo");
  assert.equal(scene.pair.toSwitchOn, null);
});

test("a confirmation needs a silent peer, its exact name, and a node that may go solo", () => {
  const scene = new Scene().lost();
  assert.equal(onConfirmation(scene.pair, "A", "root", scene.facts, scene.now).ok, false);
  assert.ok(onConfirmation(scene.pair, "a", "root", scene.facts, scene.now).ok);
  const heard = new Scene().heard().leading();
  heard.consider();
  heard.now += 10;
  heard.pinged();
  assert.equal(onConfirmation(heard.pair, "a", "root", heard.facts, heard.now).ok, false);
  const blank = new Scene().lost().set({ storeCertified: false });
  assert.equal(onConfirmation(blank.pair, "a", "root", blank.facts, blank.now).ok, false);
  assert.equal(types(blank.consider()), "");
});

test("risk: without devices, and where it is accepted, the guard's proof lets it go alone after W; else never", () => {
  const bare = { levels: [], ownLevels: [] };
  const risk = {
    ...new Scene().facts.risk,
    fencingDevices: 0,
    silentFor: 205,
    accepts: [["guard" as const]],
  };
  assert.equal(
    types(
      new Scene()
        .lost()
        .set({ ...bare, risk })
        .consider(),
    ),
    "",
  );
  const accepted = { ...risk, accepted: true };
  assert.equal(
    types(
      new Scene()
        .lost()
        .set({ ...bare, risk: accepted })
        .consider(),
    ),
    "solo",
  );
  // T5: only silence counts that was listened to.
  const woken = new Scene().lost().set({ ...bare, risk: accepted });
  onStall(woken.pair, 101, 200, woken.now);
  assert.equal(types(woken.consider()), "");
  woken.now += 205;
  assert.equal(types(woken.pinged().consider()), "solo");
  // Nor does it matter that it had been long enough before the stall, while the ping quorum was missing.
  const shut = new Scene().lost().set({ ...bare, risk: accepted });
  for (let round = 1; round <= 3; round++) {
    shut.now += 10;
    shut.pinged([TARGETS[0]!]);
  }
  assert.doesNotMatch(types(shut.consider()), /solo/);
  onStall(shut.pair, 101, 200, shut.now);
  assert.equal(types(shut.pinged().consider()), "");
  shut.now += 205;
  assert.equal(types(shut.pinged().consider()), "solo");
  const early = { ...accepted, silentFor: 204 };
  assert.equal(
    types(
      new Scene()
        .lost()
        .set({ ...bare, risk: early })
        .consider(),
    ),
    "",
  );
});

test("R12: with a third voter, or during a change, none of this happens", () => {
  const scene = new Scene().lost();
  scene.set({
    placed: {
      index: logIndex(2),
      configuration: { voters: [a, b, nodeId("c")], outgoing: null, learners: [] },
    },
  });
  assert.equal(types(scene.consider()), "");
});

test("the node with the lower score surrenders and later returns, unless an operator set the standby", () => {
  const scene = new Scene().heard().leading();
  for (let round = 1; round <= 3; round++) {
    scene.now += 10;
    scene.heard({ round }).pinged(TARGETS.slice(0, 2));
    const asked = scene.consider().find(({ type }) => type === "standby");
    assert.equal(asked !== undefined, round === 3, `round ${round}`);
  }
  scene.set({ standby: SURRENDERED });
  scene.heard({ round: 4 }).pinged().consider();
  scene.now += 999;
  scene.heard({ round: 5 }).pinged();
  assert.equal(types(scene.consider()), "");
  scene.now += 2;
  scene.heard({ round: 6 }).pinged();
  const [back] = scene.consider();
  assert.ok(back?.type === "standby" && !back.on);
  scene.set({ standby: "root" });
  assert.equal(types(scene.consider()), "");
});

test("one round of the peer's is compared once", () => {
  const scene = new Scene().heard().leading();
  for (let i = 0; i < 5; i++) scene.heard({ round: 1 }).pinged(TARGETS.slice(0, 2));
  assert.equal(types(scene.consider()), "");
});

test("T4: a shot that came too late to be fired is no try: neither the device nor the limit knows of it", () => {
  const scene = new Scene().lost();
  const shot = scene.shoots();
  assert.ok(shot?.type === "power");
  onPowerReport(scene.pair, { id: shot.id, attempts: [], askedAt: null }, scene.facts, scene.now);
  const again = scene.shoots();
  assert.ok(again?.type === "power" && again.outlets[0]?.device === "left", "the first level still");
  assert.equal(scene.pair.shots.length, 0);
});

test("one lost ping during the silence does not delay a takeover", () => {
  const scene = new Scene().lost();
  scene.now += 10;
  scene.pinged(TARGETS.slice(0, 2));
  assert.equal(scene.shoots()?.type, "power");
});

/** b has restarted as the only voter. Incarnation 4 of a has left the group orphaned. */
const soloWithoutProof = (): Scene =>
  new Scene().set({
    placed: { index: logIndex(11), configuration: { voters: [b], outgoing: null, learners: [a] } },
    orphanedBy: incarnation(4),
  });

test("lost proof: a solo node reads each device level until one shows that the holder is off", () => {
  const scene = soloWithoutProof();
  const first = scene.shoots();
  assert.ok(first?.type === "power" && first.action === "status");
  assert.equal(types(scene.answer(first, "on").consider()), "");
  scene.now += 2000;
  const second = scene.shoots();
  assert.ok(second?.type === "power" && second.outlets[0]?.device === "right");
  const [commit] = scene.answer(second, "off").consider();
  assert.ok(commit?.type === "commit");
  assert.deepEqual([commit.kind, commit.incarnation, commit.attempts], ["fenced", 4, []]);
});

test("lost proof: a peer that is heard is not asked about, and contact voids the answer", () => {
  assert.equal(soloWithoutProof().heard().shoots(), undefined);
  const scene = soloWithoutProof();
  const [query, askedAt] = [scene.shoots(), scene.now];
  scene.now += 10;
  assert.equal(types(scene.heard().answer(query, "off", askedAt).consider()), "");
});

test("risk: a node that was cut off listens for its peer again before it goes solo", () => {
  const scene = new Scene().lost();
  const risk = { ...scene.facts.risk, accepted: true, fencingDevices: 0, silentFor: 5000 };
  scene.pinged([]).set({ levels: [], ownLevels: [], risk });
  scene.now += 60;
  assert.doesNotMatch(types(scene.pinged().consider()), /solo/);
  scene.now += risk.wait;
  assert.match(types(scene.pinged().consider()), /solo/);
});

test("T5: a confirmation is refused while the peer's silence is only this node's stall", () => {
  const scene = new Scene().lost();
  const confirm = () => onConfirmation(scene.pair, a, "root", scene.facts, scene.now).ok;
  onStall(scene.pair, 90, 200, scene.now);
  assert.equal(confirm(), false);
  scene.now += 90;
  assert.equal(confirm(), true);
});

test("F3: a pair's shot proves nothing while a third node that it may have hit is silent, or has booted", () => {
  const scene = new Scene().lost();
  const heard = (nth: number, heardAt: number) => ({
    bystanders: () => [{ node: nodeId("c"), incarnation: incarnation(nth), heardAt, ranAt: heardAt }],
  });
  scene.answer(scene.set(heard(1, scene.facts.heard!.at)).shoots()!, "off");
  assert.equal(types(scene.consider()), "");
  assert.equal(types(scene.set(heard(2, scene.now + 1)).consider()), "");
  assert.equal(types(scene.set(heard(1, scene.now + 1)).consider()), "solo");
});

test("F3, F10: after a passed test, a pair minds only a third node that it has heard until its shot", () => {
  const shootsAfter = (silence: number) => {
    const scene = new Scene().lost();
    const third = {
      node: nodeId("c"),
      incarnation: incarnation(1),
      heardAt: scene.now - silence,
      ranAt: 0,
      isUnlikely: true,
    };
    scene.answer(scene.set({ bystanders: () => [third] }).shoots()!, "off");
    return scene;
  };
  assert.equal(types(shootsAfter(140).consider()), "solo", "it is on the far side of the split");
  const scene = shootsAfter(-20);
  scene.set({ bystanders: () => [] });
  assert.equal(types(scene.consider()), "");
  scene.now += 2 * scene.facts.timing.ttl;
  const strays = () =>
    scene
      .pinged()
      .consider()
      .filter(({ type }) => type === "stray");
  assert.deepEqual(strays(), [
    { type: "stray", node: a, outlets: scene.facts.levels[0], finding: "failed", hit: ["c"] },
  ]);
  assert.deepEqual(strays(), []);
});

test("F3, H6: a third node that a shot may have hit is remembered over a brief contact and a reload", () => {
  const scene = new Scene().lost();
  const third = {
    node: nodeId("c"),
    incarnation: incarnation(1),
    heardAt: scene.now + 20,
    ranAt: 0,
    isUnlikely: true,
  };
  scene.answer(scene.set({ bystanders: () => [third] }).shoots()!, "on");
  const handed = () => handOverPair(scene.pair, scene.facts, logIndex(1), scene.now)?.exposure?.nodes.length;
  const meets = (): void => void scene.set({ heard: { ...scene.facts.heard!, at: scene.now } }).consider();
  assert.equal(handed(), 1);
  meets();
  assert.equal(handed(), 1);
  scene.now += 11 * 60_000;
  meets();
  assert.equal(handed(), undefined);
});

test("F10: during the test of one level, a pair fires by no other", () => {
  const scene = new Scene().lost();
  scene.pair.underTest = scene.facts.levels[1]!;
  const shot = scene.shoots();
  assert.deepEqual(shot?.type === "power" && shot.outlets, scene.facts.levels[1]);
});
