/** A holder and one other node, whose names for disks mean what each test says. */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { type NodeId, nodeId } from "../../consensus/core/types.ts";
import { lacksMount } from "../../consensus/ledger/knowndisks.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import { openRound } from "../../consensus/ledger/rounds.ts";
import {
  type DiskIdentity,
  type FoundDisk,
  groupName,
  type KnownDisk,
} from "../../consensus/ledger/types.ts";
import { diskReservationsOf } from "../../daemon/resources/diskreservations.ts";
import { graverOf } from "../../daemon/resources/diskwatch.ts";
import { judgeDisk, surroundingsOf } from "../../daemon/resources/rightdisk.ts";
import { decodeLedger, encodeLedger } from "../../proto/codec.ts";
import type { Survey } from "../../services/agents/storage/survey.ts";
import { resourcesIn } from "../../services/resources.ts";
import { groupWith } from "../services/resources/documents.ts";
import { SELF, World } from "./world.ts";

const name = "/dev/sdb";
const DATA: DiskIdentity = { fileSystem: "ext4 1111", medium: "wwid naa.1" };
const SCRATCH: DiskIdentity = { fileSystem: "ext4 2222", medium: "wwid naa.2" };

function withDisk(before = "") {
  const world = new World();
  const wanted = groupWith(`${before}{filesystem: ${name}, at: /srv/data}`);
  const group = wanted.name;
  world.commit({ type: "raise-level", to: 4, by: "" });
  world.configure(wanted);
  world.start();
  world.contact();
  const session = world.other();
  const round = () => openRound(world.ledger, group);
  const said = (disk?: DiskIdentity, chosen?: true): FoundDisk[] =>
    disk ? [{ group, name, ...disk, ...(chosen && { chosen }) }] : [];
  const here = (disk?: DiskIdentity, chosen?: true) => {
    const probed = new Set(resourcesIn(world.ledger.document!).map(({ key }) => key));
    world.feed({
      type: "foreign",
      findings: [],
      probed,
      answered: [round() ?? []].flat(),
      disks: said(disk, chosen),
    });
  };
  const there = (disk?: DiskIdentity, chosen?: true) => {
    const [asked, { revision }] = [round(), world.ledger];
    const lists = { ...(asked && { answered: [asked] }), ...(disk && { disks: said(disk, chosen) }) };
    world.commit({ type: "ready", session, revision, guard: true, reason: "", ...lists });
  };
  const started: string[] = [];
  const cleared: (string | undefined)[] = [];
  world.ending = (action) => {
    if (action.type === "start-service" && action.spec.type === "resource") {
      started.push(`${action.member} ${action.spec.clearedDisk?.fileSystem}`);
      cleared.push(action.spec.clearedDisk?.mounts);
    }
    return { ok: true, detail: "" };
  };
  /** The starts since the last call, each with the file system that it may mount. */
  const starts = () => started.splice(0);
  const judge = (survey: Survey, choice: KnownDisk | null = null, node: NodeId = session.node) => {
    const spec = resourcesIn(world.ledger.document!)[0]!.specs.at(-1)!;
    return judgeDisk(spec, survey, surroundingsOf(world.ledger, node, group, name), choice);
  };
  here();
  there();
  return { world, cleared, group, here, there, starts, judge, other: session.node };
}

test("X10: a disk that the holder finds during a round is looked for in another", () => {
  const { world, here, there, starts } = withDisk();
  world.grant();
  there();
  here(DATA);
  assert.deepEqual(starts(), []);
  here(DATA);
  there();
  assert.deepEqual(starts(), ["data ext4 1111"]);
});

test("X10: a node whose disk lacks the group's mount is unfit, until an operator chooses that disk", () => {
  const { there, judge } = withDisk();
  const mounted = (count: number) => ({
    fileSystem: "ext4 1111",
    medium: "",
    mounts: `${1700 + count} ${count} 9 1600`,
  });
  there(mounted(1), true);
  const copy = { found: mounted(0), isOldCopy: true } as const;
  const { finding, offer } = judge(copy);
  assert.match(`${finding?.type}: ${finding?.why}`, /^unfit: .* is a copy here/);
  assert.equal(judge({ found: mounted(0) }).finding, null, "a look from before the record");
  const isOld = (mounts: string) => lacksMount({ ...mounted(0), mounts }, mounted(1));
  assert.equal(isOld("1701 0 9 1600"), false, "tune2fs -C 0");
  assert.equal(isOld("1800 2 20 1600"), false, "a later mount by hand");
  assert.equal(isOld("1800 1 20 1750"), false, "and after e2fsck");
  assert.equal(isOld("1650 5 80 1500"), true, "a copy that was used before");
  assert.equal(isOld("1800 1 20 1600"), true, "a copy that was tried since");
  there(judge(copy, offer).report!, true);
  assert.partialDeepStrictEqual(judge(copy, offer), { finding: null, keepsChoice: false });
});

test("X10: the record follows a disk that is set back for all nodes, and not for one", () => {
  const { world, here, there, judge } = withDisk();
  const disk = (mounts: string) => ({ fileSystem: "ext4 1111", medium: "", mounts });
  there(disk("1700 3 9 1600"), true);
  const old = { found: disk("0 0 2 1800"), isOldCopy: true } as const;
  const setBack = { ...old, isSetBack: true } as const;
  const nodes = world.ledger.document!.nodes;
  const asker = nodes.find(({ name }) => name !== SELF && currentSession(world.ledger, name))!;
  const onlyTwo = nodes.filter((each) => each.name === SELF || each === asker);
  const all = [...onlyTwo, { ...asker, name: nodeId("silent") }];
  const isChosenAmong = (some: typeof nodes, survey: Survey) => {
    world.ledger.document = { ...world.ledger.document!, nodes: some };
    return judge(survey).report?.chosen;
  };
  assert.equal(isChosenAmong(onlyTwo, setBack), undefined, "the other node still has the real disk");
  here(old.found);
  assert.equal(isChosenAmong(all, setBack), undefined, "a silent node may have it");
  assert.equal(isChosenAmong(onlyTwo, old), undefined, "both may have copies");
  assert.equal(isChosenAmong(onlyTwo, setBack), true);
  there(old.found, true);
  assert.equal(judge(setBack).finding, null);
});

test("X10: before the first mount, two nodes must read the same last mount", () => {
  const { world, here, there, judge } = withDisk();
  const disk = (mounts: string) => ({ fileSystem: "xfs 1111", medium: "", mounts });
  here(disk("0"));
  const { finding, offer } = judge({ found: disk("4294967298") });
  assert.match(`${finding?.type}: ${finding?.why}`, /^unclear: .* one is a copy/);
  assert.equal(offer, null, "after `forget`, a copy that is ahead would pass");
  here(disk("4294967298"));
  assert.equal(judge({ found: disk("4294967298") }).finding, null);
  world.grant();
  there(disk("7"));
  assert.equal(judge({ found: disk("8") }).finding, null, "the holder may have mounted it since");
  assert.equal(judge({ found: disk("8") }, null, SELF).finding?.type, "unclear");
});

test("X10: each holder renews the record of the last mount", () => {
  const { world, here, there, judge } = withDisk();
  const first = { fileSystem: "ext4 1111", medium: "", mounts: "1700 1 9" };
  here(first, true);
  world.grant();
  here();
  there();
  assert.equal(judge({ mounts: first.mounts }, null, SELF).report, null);
  assert.equal(judge({ mounts: "1800 2 20" }).report, null, "of another node");
  here(judge({ mounts: "1800 2 20" }, null, SELF).report!, true);
  assert.equal(judge({ found: first, isOldCopy: true }).finding?.type, "unfit");
});

test("X10: a disk that an earlier member brings up has rounds of its own, until it is known", () => {
  for (const isKnown of [false, true]) {
    const { world, here, there, starts } = withDisk("{ocf: my:volume}, ");
    if (isKnown) there(DATA, true);
    world.grant();
    here();
    there();
    if (!isKnown) {
      assert.deepEqual(starts(), ["volume undefined"]);
      here(DATA);
      here(DATA);
      there();
    }
    assert.equal(starts().at(-1), "data ext4 1111");
  }
});

test("X10: a holder on which the name means another disk gives the lease back", () => {
  const { world, here, there, starts } = withDisk();
  there(DATA, true);
  world.grant();
  there();
  here(SCRATCH);
  assert.deepEqual([starts(), world.lease().state, world.lease().failures.size], [[], "vacant", 0]);
});

test("X10: nor does a holder fail whose disk is a copy, or has been repaired", () => {
  for (const isChosen of [undefined, true] as const) {
    const { world, here, there, starts, cleared } = withDisk();
    there({ ...DATA, mounts: "1700 3 9 1600" }, true);
    world.grant();
    there();
    here({ ...DATA, mounts: "0 0 2 1800" }, isChosen);
    assert.deepEqual([starts(), world.lease().failures.size], [[], 0]);
    assert.equal(world.lease().state, isChosen ? "held" : "vacant");
    if (!isChosen) continue;
    here();
    there();
    assert.deepEqual(cleared, ["0 0 2 1800"]);
  }
});

test("X10: nodes that disagree before the first mount hold the group back, and later only themselves", () => {
  const { here, judge } = withDisk();
  here(DATA);
  assert.equal(judge({ found: DATA }).finding, null);
  assert.equal(judge({ found: SCRATCH }).finding?.type, "unclear");
  assert.equal(judge({ found: DATA, isMounted: true }, null, SELF).report?.chosen, true);
  here(DATA, true);
  for (const [found, type] of [
    [SCRATCH, "unfit"],
    [{ ...DATA, medium: "wwid naa.clone" }, "unfit"],
    [{ ...DATA, fileSystem: "" }, "unfit"],
    [{ ...DATA, medium: "" }, undefined],
  ] as const)
    assert.equal(judge({ found }).finding?.type, type);
  assert.equal(judge({}).finding, null, "a disk that only the holder can read");
  assert.equal(judge({ hangs: "" }).finding?.type, "unfit");
});

test("X10: an operator's word replaces the disk, but not under a node that runs the group", () => {
  const { world, here, there, judge } = withDisk();
  there(DATA, true);
  const { offer } = judge({ found: SCRATCH });
  assert.equal(judge({}, offer).report?.chosen, true);
  assert.equal(judge({ found: DATA }, offer).keepsChoice, false);
  world.grant();
  here();
  there();
  assert.equal(world.lease().report?.state, "running");
  assert.equal(judge({ found: SCRATCH }, offer).keepsChoice, false);
  there(SCRATCH, true);
  assert.deepEqual(world.lease().disks, [{ name, ...DATA }]);
});

test("X10: an operator's word waits while another node starts the group, which may have mounted its disk", () => {
  const { world, here, there, judge } = withDisk();
  there(DATA, true);
  const { offer } = judge({ found: SCRATCH });
  world.grant();
  there(SCRATCH, true);
  assert.deepEqual(world.lease().disks, [{ name, ...DATA }]);
  const { keepsChoice, report } = judge({ found: SCRATCH }, offer);
  assert.deepEqual([keepsChoice, report?.chosen], [true, undefined]);
  here(SCRATCH);
  assert.equal(judge({ found: SCRATCH }, offer).report?.chosen, true, "the holder has given the lease back");
});

test("X10: the use of an unrelated disk under the name holds back only its own node", () => {
  const { there, judge } = withDisk();
  there(DATA, true);
  for (const type of ["active", "unclear"] as const) {
    const result = (survey: Survey) => graverOf({ type, why: "" }, judge(survey).finding)?.type;
    assert.equal(result({ found: SCRATCH, isUnrelated: true }), "unfit");
    assert.equal(result({ found: SCRATCH }), type);
  }
});

test("X10: another group's disk is known also where that group's name means something else", () => {
  const { world, group, here, judge } = withDisk();
  here(DATA);
  const disks = [{ name: "/dev/sdc", ...DATA }];
  const lease = { ...world.lease(), group: "other" as typeof group, state: "held" as const, disks };
  world.ledger.leases.set(lease.group, { ...lease, mayAnswer: ["disk /dev/sdc"] });
  assert.match(judge({ found: DATA }).finding?.why ?? "", /same disk .* \/dev\/sdc of the group other/);
  assert.equal(judge({ found: { ...DATA, medium: "" } }).finding?.type, "unclear", "seen without its WWID");
  world.ledger.leases.set(lease.group, lease);
  assert.equal(judge({ found: DATA }).finding, null, "that group has dropped it, and was granted again");
});

test("X10: a snapshot keeps the record and the findings", async () => {
  const { world, there } = withDisk();
  there(DATA, true);
  const { leases, sessions } = await decodeLedger(Readable.from(encodeLedger(world.ledger)));
  assert.deepEqual([leases, sessions], [world.ledger.leases, world.ledger.sessions]);
  assert.equal(world.lease().disks?.length, 1);
});

test("X5: an active volume makes a node unfit, unless an earlier member may have activated it there", () => {
  for (const before of ["", "{ocf: my:volume}, "]) {
    const { world, judge } = withDisk(before);
    const on = (node?: NodeId) =>
      judge({ found: DATA, activeLayer: "md0 is active" }, null, node).finding?.type;
    assert.equal(on(SELF), "unfit");
    world.grant();
    assert.deepEqual([on(), on(SELF)], ["unfit", before ? undefined : "unclear"]);
  }
});

test("X11: a known disk is reserved from its first mount on, also after the document has dropped it", () => {
  const { world, group, there } = withDisk();
  const reserved = () => diskReservationsOf(world.ledger, SELF, () => 0);
  assert.deepEqual(reserved(), []);
  there(DATA, true);
  assert.deepEqual(reserved(), [{ group, name, ...DATA, freeUntil: 0 }]);
  world.grant();
  world.configure(groupWith("{command: [serve]}"));
  assert.deepEqual(reserved(), [{ group, name, ...DATA, freeUntil: 0 }]);
});

test("X11: a stopped group's disk that gets a new name is still noted", () => {
  const { world, there } = withDisk();
  there(DATA, true);
  world.configure(groupWith("{filesystem: LABEL=data, at: /srv/data}"));
  assert.equal(diskReservationsOf(world.ledger, SELF, () => 0)[0]?.fileSystem, DATA.fileSystem);
});

test("X11: a disk that has passed to another group is reserved only for that one", () => {
  const { world, there } = withDisk();
  there(DATA, true);
  const [first, second] = ["{filesystem: /dev/new, at: /srv/data}", `{filesystem: ${name}, at: /srv/old}`];
  const old = { ...groupWith(second), name: groupName("old") };
  world.configure(groupWith(first), old);
  const groups = () => diskReservationsOf(world.ledger, SELF, () => 0).map(({ group }) => group);
  assert.deepEqual(groups(), ["web"]);
  world.ledger.leases.set(old.name, { ...world.lease("old"), disks: [{ name, ...DATA }] });
  assert.deepEqual(groups(), ["old"]);
});

test("X11: a command before the mount starts only after a round, and the mount after another", () => {
  const { world, here, there, starts } = withDisk("{command: [check]}, ");
  const started: string[] = [];
  const { ending } = world;
  world.ending = (action) => {
    if (action.type === "start-service") started.push(action.member);
    return ending(action);
  };
  world.grant();
  for (const count of [0, 1]) {
    here(DATA);
    here(DATA);
    assert.equal(started.length, count);
    there(DATA);
  }
  assert.deepEqual([started.length, starts()], [2, ["data ext4 1111"]]);
});

test("X11: a node that has missed a mkfs reserves the file system that another has in use by that name", () => {
  const { world, group, here, there, other } = withDisk();
  there(DATA, true);
  there(SCRATCH);
  here(SCRATCH);
  const reserved = () => diskReservationsOf(world.ledger, SELF, () => 0).map(({ fileSystem }) => fileSystem);
  assert.deepEqual(reserved(), [DATA.fileSystem], "both names may lead to clones of a local disk");
  world.ledger.active = [{ group, node: other, incarnation: world.session.incarnation }];
  assert.deepEqual(reserved(), [DATA.fileSystem, SCRATCH.fileSystem]);
});

test("X11: before the first mount, the disk that the holder has found is reserved", () => {
  const { world, here } = withDisk();
  world.grant();
  here(DATA);
  const [reserved] = diskReservationsOf(world.ledger, "standby" as NodeId, () => 0);
  assert.deepEqual([reserved?.fileSystem, reserved?.freeUntil], [DATA.fileSystem, 0]);
});

test("X11: a disk that an earlier agent for storage may bring up is not reserved", () => {
  for (const [before, count] of [
    ["{ocf: heartbeat:iscsi}", 0],
    ["{ocf: heartbeat:exportfs}", 1],
    ["{ocf: heartbeat:Raid1}", 1],
    ["{command: [check]}", 1],
  ] as const) {
    const { world, there } = withDisk(`${before}, `);
    there(DATA, true);
    assert.equal(diskReservationsOf(world.ledger, SELF, () => 0).length, count);
  }
});

test("X10: a snapshot in place of one device makes a node unfit, and the holder records a replacement", async () => {
  const { world, here, there, judge } = withDisk();
  const on = (...ids: number[]) => ({
    fileSystem: "btrfs 1",
    medium: "",
    parts: ids.map((id) => `wwid naa.${id}`),
  });
  here(on(1, 2), true);
  assert.deepEqual(
    (await decodeLedger(Readable.from(encodeLedger(world.ledger)))).leases,
    world.ledger.leases,
  );
  const { finding, offer } = judge({ found: on(1, 9) });
  assert.match(finding?.why ?? "", /has another device here.* forget .*naa\.9, and was .*naa\.2/);
  assert.equal(judge({ found: on(1, 9) }, offer).report?.chosen, true, "by the operator's word");
  for (const found of [on(1, 2), on(1), on(1, 2, 3), on()]) assert.equal(judge({ found }).finding, null);
  world.grant();
  here();
  there();
  assert.equal(judge({ parts: on(1, 2).parts }, null, SELF).report, null);
  assert.equal(judge({ parts: on(1, 9).parts }).report, null, "of another node");
  here(judge({ parts: on(1, 9).parts }, null, SELF).report!, true);
  assert.equal(judge({ found: on(1, 9) }).finding, null);
});
