/** A unit that a member starts on its holder, and a boot on any node (G14). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type NodeId, nodeId } from "../../consensus/core/types.ts";
import { PeerCalls } from "../../consensus/transport/calls.ts";
import { BootUnits, learnKeptUnits } from "../../daemon/machine/bootunits.ts";

/** alpha is the holder, and gamma a witness. */
function cluster(enabledOn: Set<string>) {
  const nodes = [
    { name: nodeId("alpha") },
    { name: nodeId("beta") },
    { name: nodeId("gamma"), role: "witness" },
  ];
  const peers = new Map<NodeId, PeerCalls>();
  const found = nodes.map(() => "");
  const kept: string[] = [];
  const watches = nodes.map(({ name: self }, i) => {
    const calls = new PeerCalls({
      self,
      level: () => 4,
      send: (to, call) => peers.get(to)!.receive(self, call),
    });
    peers.set(self, calls);
    return new BootUnits({
      calls,
      nodes: () => nodes,
      startedUnits: async () => (self === "alpha" ? [["shop.app", ["redis.service"]]] : []),
      keep: async (member, units) => void kept.push(`${self} ${member} ${units}`),
      kept: async () => [`of-${self}.service`],
      unleasedAmong: async (units) => (enabledOn.has(self) ? [...units] : []),
      found: (findings) => {
        found[i] = findings.map(({ text }) => text).join();
      },
    });
  });
  return { holder: watches[0]!, standby: watches[1]!, found, kept, peers };
}

test("G14: each node names a unit that is enabled only on a standby, until it is disabled", async () => {
  const enabledOn = new Set(["beta", "gamma"]);
  const { holder, found } = cluster(enabledOn);
  await holder.look();
  for (const text of found) assert.match(text, /^shop\.app .* on beta, .*disable --now redis\.service/);
  enabledOn.delete("beta");
  await holder.look();
  assert.deepEqual(found, ["", "", ""]);
});

test("G14: what a holder no longer repeats is forgotten", async () => {
  const { holder, standby, found } = cluster(new Set(["beta"]));
  await holder.look();
  await standby.look();
  assert.notEqual(found[1], "");
  for (let looks = 0; looks < 3; looks++) await standby.look();
  assert.equal(found[1], "");
});

test("G14: each node learns from the holder which units a member starts", async () => {
  const { holder, kept } = cluster(new Set());
  await holder.look();
  assert.deepEqual(
    kept.toSorted(),
    ["alpha", "beta", "gamma"].map((node) => `${node} shop.app redis.service`),
  );
});

test("G14: a node that was away learns from its peers what they have kept", async () => {
  const { peers } = cluster(new Set());
  let units: readonly string[] = ["own.service"];
  const keep = async (_: string, all: readonly string[]): Promise<void> => {
    units = all;
  };
  const gamma = { calls: peers.get(nodeId("gamma"))!, keep, kept: async () => units };
  await learnKeptUnits(gamma, [nodeId("alpha"), nodeId("beta")], ["shop.app"]);
  assert.deepEqual(units, ["own.service", "of-alpha.service", "of-beta.service"]);
});
