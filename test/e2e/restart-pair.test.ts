/** Restarts in a pair with fence devices, where a silent node is switched off (H3, H5). */
import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { Cluster } from "../lab/cluster.ts";
import { deaf } from "../lab/faults.ts";
import { reloadAndRead } from "../lab/reloads.ts";
import { until } from "../lab/shell.ts";

const SETTLED_MS = 90_000;

let cluster: Cluster;
before(async () => {
  cluster = await Cluster.raise({ profile: "default", patient: true, pair: "switch", hard: true });
});
after(() => cluster?.close());

test("H7: the reloads of a voter that the majority needs bring no suspicion on the other", async () => {
  const since = Date.now();
  for (const node of ["beta", "beta", "alpha"]) await reloadAndRead(cluster, node);
  await cluster.settled(SETTLED_MS);
  const reasons = cluster
    .log("alpha", since)
    .flatMap(({ msg }) => /is suspected: ([^,]*)/.exec(msg)?.[1] ?? []);
  assert.deepEqual(new Set(reasons), new Set(["its daemon has restarted"]), cluster.logTails());
});

test("H5: a node that returns from a reload later than `suspectAfter` is not switched off", async () => {
  const stall = join(cluster.lab.disk("beta"), "stall");
  writeFileSync(stall, `${cluster.timing.suspectAfter + 100}`);
  await reloadAndRead(cluster, "beta");
  rmSync(stall);
  await cluster.settled(SETTLED_MS);
  assert.deepEqual(cluster.rack.throws, [], cluster.logTails());
});

/** Reloads a node with a long gap, and resolves when its previous process is about to let go. */
async function stallReload(node: string, gap: number): Promise<{ readonly ended: Promise<unknown> }> {
  const stall = join(cluster.lab.disk(node), "stall");
  writeFileSync(stall, `${gap}`);
  const since = Date.now();
  const ended = reloadAndRead(cluster, node).finally(() => rmSync(stall));
  await until(`${node} to hand over`, SETTLED_MS, 10, () =>
    cluster.log(node, since).some(({ msg }) => msg.includes("is handing over")) ? true : null,
  );
  return { ended };
}

/** The same for alpha as the holder. */
async function beginSlowReload(gap = cluster.timing.suspectAfter / 2): ReturnType<typeof stallReload> {
  await cluster.order("alpha", ["move", "web", "alpha"]);
  return await stallReload("alpha", gap);
}

test("H4: a reload during the peer's long gap waits for it, and is announced", async () => {
  const { ended } = await beginSlowReload(12_000);
  const since = Date.now();
  await Promise.all([ended, reloadAndRead(cluster, "beta")]);
  await cluster.settled(SETTLED_MS);
  assert.ok(
    cluster.log("alpha", since).some(({ msg }) => msg.startsWith("The daemon of beta is to restart")),
  );
  assert.deepEqual(cluster.rack.throws, [], cluster.logTails());
});

test("H6: a peer that is stopped in order during the gap is not switched off", async () => {
  const { ended } = await beginSlowReload(5000);
  await cluster.end("beta");
  await ended;
  await until("alpha to go solo", SETTLED_MS, 100, async () =>
    (await cluster.status("alpha"))?.pair?.phase === "alone" ? true : null,
  );
  assert.deepEqual(cluster.rack.throws, [], cluster.logTails());
  await cluster.start("beta");
  await cluster.settled(SETTLED_MS);
});

test("H6: a holder that is stopped in order during its peer's gap hands its group over without a shot", async () => {
  await cluster.order("alpha", ["move", "web", "alpha"]);
  // The holder's own session lapses meanwhile.
  // The gap is also too long for beta to inherit its eligibility.
  const { ended } = await stallReload("beta", 11_000);
  await cluster.end("alpha");
  assert.equal(cluster.log("alpha", 0).at(-1)?.msg, "everything is stopped and released");
  await ended;
  await until("beta to run web", SETTLED_MS, 100, async () => {
    const web = (await cluster.status("beta"))?.groups[0];
    return web?.holder === "beta" && web.state === "running" ? true : null;
  });
  assert.deepEqual(cluster.rack.throws, [], cluster.logTails());
  await cluster.start("alpha");
  await cluster.settled(SETTLED_MS);
});

test("H6: a peer that loses power during the gap is fenced by the next process, which serves again", async () => {
  const { ended } = await beginSlowReload();
  await cluster.powerCut("beta");
  await ended;
  const { groups } = await cluster.settled(SETTLED_MS);
  assert.equal(groups[0]?.holder, "alpha");
});

test("H6: a peer that goes deaf during the gap is fenced too", async () => {
  // On a busy machine, the fault takes a second to set.
  const { ended } = await beginSlowReload(3000);
  // With ping quorum, beta would rightly fire whenever alpha's next process starts too late for its turn.
  await cluster.lab.mute(deaf("beta"));
  await ended;
  await until("alpha to go solo", SETTLED_MS, 100, async () =>
    (await cluster.status("alpha"))?.pair?.phase === "alone" ? true : null,
  )
    .catch((error) => assert.fail(`${error.message}\n${cluster.logTails()}`))
    .finally(() => cluster.lab.faults([]));
  await cluster.settled(SETTLED_MS);
});

test("H3: the reload of a holder that serves without its peer waits for an operator", async () => {
  await cluster.order("alpha", ["move", "web", "alpha"]);
  // Under maintenance no node fires, so the holder stays in jeopardy.
  await cluster.order("alpha", ["maintain", "--all", "on"]);
  await cluster.powerCut("beta");
  await until("alpha to miss beta", SETTLED_MS, 100, async () =>
    (await cluster.status("alpha"))?.members.some(({ alive }) => !alive) ? true : null,
  );
  const pid = cluster.pid("alpha");
  const { text } = await reloadAndRead(cluster, "alpha");
  assert.match(text, /waits for an operator: alpha has no majority, so web will be stopped/);
  assert.equal(cluster.pid("alpha"), pid);
});
