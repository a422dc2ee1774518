/** The status of a node, built from running replicas. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { render } from "../../cli/status.ts";
import { groupName } from "../../consensus/ledger/types.ts";
import { MachineCondition } from "../../daemon/machine/condition.ts";
import { statusOf } from "../../daemon/status/status.ts";
import { groupSpec } from "../ledger/world.ts";
import { Group } from "../replica/group.ts";
import { partsOf } from "./parts.ts";

const NAMES = ["alpha", "beta", "gamma"] as const;

async function founded(): Promise<Group> {
  const group = new Group(NAMES, { entries: 10_000, bytes: 1 << 24, pause: 0 });
  for (const name of NAMES) await group.start(name);
  await allIn(group);
  return group;
}
const allIn = (group: Group): Promise<void> =>
  group.until("all are in", () =>
    [...group.members.values()].every(
      ({ replica }) => replica.ledger.sessions.size >= group.members.size && replica.validUntil > group.now,
    ),
  );

test("a wiped voter counts for no majority: doctor says that the next failure stops everything", async () => {
  const group = await founded();
  const seen = () => statusOf(partsOf(group, group.at("alpha")), []);
  assert.deepEqual([seen().outlook?.survives, seen().outlook?.sentence.startsWith("Any one")], [true, true]);
  await group.stop("gamma");
  group.wipe("gamma");
  await group.start("gamma");
  await group.until("it is heard", () => seen().members[2]?.disk === "unknown-disk");
  const status = seen();
  assert.equal(status.members[2]?.alive, true);
  assert.match(
    status.outlook?.sentence ?? "",
    /^If alpha or beta fails, nothing can be decided: 1 of 3 .*the disk of gamma does not count$/,
  );
  assert.ok(
    status.outlook?.findings.some(({ text }) => text.includes("leasehold node readmit gamma")),
    "with what to do",
  );
  assert.match(render(status), /^gamma +yes +no \(unknown-disk\) /m);
});

test("doctor names a standby that another node has lost", async () => {
  const group = await founded();
  const parts = partsOf(group, group.at("alpha"));
  const polled = { fault: "", standby: "eth2", standbyFault: "eth2 has no carrier", switched: false };
  const eth0 = { name: "eth0", role: "primary", addresses: [], up: true, polled };
  Object.assign(parts.replica.ledger, { cards: new Map([["beta", [eth0]]]) });
  const findings = statusOf(parts, []).outlook?.findings.map(({ text }) => text);
  assert.ok(findings?.includes("beta: eth2 has no carrier; eth0 has no standby"));
});

test("doctor names a node without a guard, although the others can serve", async () => {
  const group = await founded();
  const parts = partsOf(group, group.at("alpha"));
  const { sessions, revision } = parts.replica.ledger;
  for (const record of sessions.values())
    Object.assign(record, { ready: { revision, guard: record.id.node !== "beta", reason: "no nftables" } });
  const findings = statusOf(parts, []).outlook?.findings.map(({ text }) => text);
  assert.deepEqual(
    findings?.filter((text) => text.includes("guard")),
    ["beta reports no guard, so it takes no group that relies on one: no nftables"],
  );
});

test("an unplugged machine says so first, and shows its interfaces as they are now", async () => {
  const group = await founded();
  const stationary = { ip: "10.0.0.1", prefix: 24 };
  const link = {
    name: "eth0",
    otherNames: [],
    index: 2,
    mac: "",
    up: true,
    carrier: true,
    addresses: [stationary],
  };
  let links = [link];
  const said: string[] = [];
  const condition = new MachineCondition({
    cards: [{ name: "eth0", role: "primary", stationary, addresses: [stationary] }],
    links: () => links,
    clock: { warnings: () => [], inquire: async () => {} },
    log: () => null,
    note: (_, text) => said.push(text),
  });
  const seen = () => statusOf(partsOf(group, group.at("alpha"), { condition }), []);
  assert.deepEqual([seen().warnings, seen().members[0]?.cards], [[], [{ name: "eth0", up: true }]]);

  links = [{ ...link, carrier: false }];
  condition.changed();
  for (const name of ["beta", "gamma"]) await group.stop(name);
  await group.until("no leader is known", () => group.at("alpha").replica.leader === null);
  const status = seen();
  assert.equal(status.warnings[0], "this machine is cut off: eth0 has no cable");
  assert.match(status.warnings[1] ?? "", /^no leader is known, and no other node is heard/);
  assert.deepEqual(status.members[0]?.cards, [{ name: "eth0", up: false }]);
  const lines = render(status).split("\n");
  assert.equal(lines[1], "! This machine is cut off: eth0 has no cable");
  assert.equal(lines.filter((line) => /cut off/.test(line)).length, 1);
  assert.deepEqual(said, [], "the holder's life tells of links");

  links = [{ ...link, addresses: [] }];
  condition.changed();
  condition.changed();
  assert.match(said.join("\n"), /^eth0 lacks its stationary address 10\.0\.0\.1\/24; add it with: .*$/);
  assert.match(seen().warnings[0] ?? "", /^this machine is cut off: eth0 lacks its stationary address/);
});

test("a group that is down under maintenance names the maintenance as the reason", async () => {
  const group = new Group(
    NAMES,
    { entries: 10_000, bytes: 1 << 24, pause: 0 },
    { groups: [groupSpec("web", 100)] },
  );
  for (const name of NAMES) await group.start(name);
  await allIn(group);
  await group.decide({ type: "maintain", group: null, on: true, by: "ada" });
  await group.until("alpha knows", () => group.at("alpha").replica.ledger.maintained.size > 0);
  const { groups } = statusOf(partsOf(group, group.at("alpha")), []);
  assert.match(groups[0]?.reason ?? "", /^down under maintenance/);
});

test("a restart after a failure, here or on the next node, is the first line of the status", async () => {
  const group = new Group(
    NAMES,
    { entries: 10_000, bytes: 1 << 24, pause: 0 },
    { groups: [groupSpec("web", 100)] },
  );
  for (const name of NAMES) await group.start(name);
  await allIn(group);
  const { replica } = group.at("alpha");
  const first = () => statusOf(partsOf(group, group.at("alpha")), []).outlook;
  const lease = () => replica.ledger.leases.get(groupName("web"));
  for (const member of group.members.values()) {
    const { session } = member.replica;
    const { revision } = replica.ledger;
    await group.decide({ type: "ready", session, revision, guard: true, reason: "" });
  }
  await group.until("a node holds it", () => lease()?.holder != null);
  await group.until("all are ready", () => first()?.survives === true); // a planned start is no alarm
  const { token, holder } = lease()!;
  const own = { group: groupName("web"), session: holder!, token };
  await group.decide({ type: "report", ...own, state: "running", reason: "" });
  const hangs = "server: its check has failed 3 times in a row, last: no answer within 3 s";
  await group.decide({ type: "report", ...own, state: "restarting", reason: hangs });
  await group.until("alpha knows", () => lease()?.report?.state === "restarting");
  assert.deepEqual(
    [first()?.survives, first()?.sentence],
    [false, `Group web does not work now: ${holder!.node} starts it again: ${hangs}`],
  );

  await group.decide({ type: "release", ...own, failed: true, evidence: hangs });
  await group.until("the next one has it", () => lease()?.state === "held" && lease()?.token !== token);
  const next = lease()!.holder!;
  assert.equal(
    first()?.sentence,
    `Group web does not work now: it failed on ${holder!.node} (${hangs}); ${next.node} starts it`,
  );
  const given = { group: groupName("web"), session: next, token: lease()!.token };
  await group.decide({ type: "report", ...given, state: "running", reason: "" });
  await group.until("it runs", () => lease()?.report?.state === "running");
  assert.equal(first()?.survives, true, first()?.sentence);
});
