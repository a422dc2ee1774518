/** Every node's status shows a group's members by asking the holder. Nodes in memory, their API over TLS. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { render } from "../../cli/status.ts";
import { type ClusterClient, connectCluster } from "../../client/cluster.ts";
import { nodeId } from "../../consensus/core/types.ts";
import { askOverApi } from "../../daemon/api/otherapis.ts";
import { type AskGroups, Holders } from "../../daemon/status/holders.ts";
import { packParts } from "../../daemon/status/packed.ts";
import { makeNodeCertificate } from "../../identity/authority.ts";
import { authority, closeAll, STATUS, serve } from "../api/fixture.ts";
import { documentOf, eventually, facade, group, type InMemory, openNodes } from "../api/nodes.ts";

const NAMES = ["alpha", "beta", "gamma"] as const;
let nodes: ReadonlyMap<string, InMemory>;
const clients = new Map<string, ClusterClient>();
/** Maps a node's API address in the document to the one that it really listens on. */
const places = new Map<string, string>();
const asked: string[] = [];
let others: ReturnType<typeof askOverApi>;

before(async () => {
  const { certificate, key } = await makeNodeCertificate(authority, "beta", ["127.0.0.1"]);
  others = askOverApi({ ca: authority.certificate, cert: certificate, key });
  const ask: AskGroups = (target) => {
    asked.push(target);
    return others.ask(places.get(target) ?? "127.0.0.1:1");
  };
  nodes = openNodes(documentOf(NAMES, [group("web", "10.0.0.100"), group("db", "10.0.0.101")]), ask);
  for (const [i, name] of NAMES.entries()) {
    const { socket, port } = await serve(facade(nodes.get(name)!.view));
    places.set(`10.0.0.${i + 1}:7411`, `127.0.0.1:${port}`);
    clients.set(name, connectCluster(`unix:${socket}`));
  }
  const held = () => {
    const leases = [...nodes.get("gamma")!.parts.replica.ledger.leases.values()];
    return leases.length === 2 && leases.every(({ report }) => report?.state === "running");
  };
  await eventually(nodes.get("gamma")!, held, "both groups run");
  for (const [name, to] of [
    ["web", "alpha"],
    ["db", "beta"],
  ] as const)
    await clients.get("gamma")!.move({ group: name, to, requestId: name }, () => {});
});
after(async () => {
  for (const client of clients.values()) client.close();
  others.close();
  await closeAll();
  for (const one of nodes.values()) one.stop();
});

test("every node shows a group's members as its holder reports them", async () => {
  let looks = 0;
  for (const name of NAMES) {
    let said: (string | undefined)[];
    const end = Date.now() + 60_000;
    // A status does not wait for a slow holder. A later one has its answer.
    do {
      looks += 1;
      const { groups } = await clients.get(name)!.status();
      said = groups.flatMap((each) => [each.holder, each.parts[0]?.state]);
    } while (said.includes("") && Date.now() < end);
    assert.deepEqual(said, ["alpha", "running", "beta", "running"], name);
  }
  assert.ok(
    asked.length <= 4 * looks,
    `two that hold a group each do not ask each other on and on: ${asked.length}`,
  );
});

test("a status does not wait for a silent holder, and shows its members as unknown", async () => {
  const known = [...places];
  places.clear();
  await new Promise((resolve) => setTimeout(resolve, 1100));
  const status = await clients.get("gamma")!.status();
  for (const [target, place] of known) places.set(target, place);
  assert.deepEqual(
    status.groups.map(({ parts }) => parts[0]?.state),
    ["", ""],
  );
  const [web] = status.groups;
  const two = [
    ...web!.parts,
    { name: "server", type: "command" as const, what: "/bin/server", state: "", check: "" },
  ];
  assert.match(
    render({ ...status, groups: [{ ...web!, parts: two }] }),
    /server .*not known here: ask alpha/,
  );
});

test("concurrent requests share a holder's answer, and a changed answer notifies", async () => {
  const answers: ((groups: typeof STATUS.groups) => void)[] = [];
  let now = 0;
  let news = 0;
  const holders = new Holders({
    targetOf: () => "there",
    ask: () => new Promise((resolve) => answers.push((groups) => resolve(packParts(groups)))),
    onNews: () => (news += 1),
    now: () => now,
  });
  const alpha = nodeId("alpha");
  const say = (state: string) =>
    answers.pop()?.(
      STATUS.groups.map((each) => ({ ...each, holder: "alpha", parts: [{ ...each.parts[0]!, state }] })),
    );
  const both = [holders.inquire([alpha, alpha]), holders.inquire([alpha])];
  assert.equal(answers.length, 1);
  say("running");
  await Promise.all(both);
  assert.deepEqual([holders.partsOf(alpha, "web")?.get("ip")?.state, news], ["running", 1]);
  now += 2_000;
  const again = holders.inquire([alpha]);
  say("running");
  await again;
  assert.equal(news, 1);
  now += 2_000;
  const third = holders.inquire([alpha]);
  say("failed");
  await third;
  assert.deepEqual([holders.partsOf(alpha, "web")?.get("ip")?.state, news], ["failed", 2]);
  now += 60_000;
  assert.equal(holders.partsOf(alpha, "web"), null, "long ago");
});
