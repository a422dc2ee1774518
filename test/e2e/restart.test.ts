/** Restarts of real daemons: in place, after a move, and those that cost something (H1 to H5). */
import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { StatusReply } from "../../api/messages.ts";
import { Cluster } from "../lab/cluster.ts";
import { revise } from "../lab/macmoves.ts";
import { reloadAndRead } from "../lab/reloads.ts";
import { inside, run, until } from "../lab/shell.ts";

/** A delay of the rehearsal that outlasts the lease of 4 s. */
const TOO_SLOW_MS = 1_200;
/** This one only leaves no margin. The commits of a busy machine may add 4 s before the estimate exceeds the lease. */
const TIGHT = { delay: 1_700, ttl: "12s" };
const SETTLED_MS = 90_000;

let cluster: Cluster;
before(async () => {
  cluster = await Cluster.raise({ profile: "default", patient: true, hard: true, device: "lab" });
  const listens = [process.execPath, "-e", "net.createServer().listen(9999)"];
  await cluster.lab.machine("alpha").start(listens, join(cluster.lab.folder, "listener.txt"));
});
after(() => cluster?.close());
afterEach(() => {
  for (const node of cluster.names)
    for (const file of ["slow", "stall"]) rmSync(join(cluster.lab.disk(node), file), { force: true });
});

const story = (name: string, play: () => Promise<void>) =>
  test(name, async () => {
    await play().catch((error: Error) => assert.fail(`${error.stack}\n${cluster.logTails()}`));
    assert.deepEqual(cluster.rack.throws, [], "no machine was switched off");
  });
const slow = (node: string, ms: number): void => writeFileSync(join(cluster.lab.disk(node), "slow"), `${ms}`);
const web = async () => {
  const { holder, token } = (await cluster.settled(SETTLED_MS)).groups[0]!;
  return { holder, token };
};
const linesSince = (node: string, since: number): string[] => cluster.log(node, since).map(({ msg }) => msg);

story("H5: a reload keeps the lease, and the other nodes know of it beforehand", async () => {
  const [held, pid, since] = [await web(), cluster.pid("alpha"), Date.now()];
  const { text } = await reloadAndRead(cluster, "alpha");
  assert.equal(text, "alpha has restarted and keeps web");
  assert.deepEqual(await web(), held);
  assert.notEqual(cluster.pid("alpha"), pid);
  const seen = linesSince("beta", since);
  const [announced, opened] = [/alpha is to restart/, /alpha has opened/].map((each) =>
    seen.findIndex((line) => each.test(line)),
  );
  assert.ok(announced! >= 0 && announced! < opened!, seen.join("\n"));
});

story("a fence device that has answered counts right after a restart", async () => {
  const isSilent = async () => / fails on |first query/.test(await cluster.order("alpha", ["status"]));
  await until("the device's answer", SETTLED_MS, 200, async () => !(await isSilent()) || null);
  await reloadAndRead(cluster, "alpha");
  assert.equal(await isSilent(), false);
});

story("H3: a holder whose lease is too short moves its group first, says so, and takes it back", async () => {
  const since = Date.now();
  slow("alpha", TOO_SLOW_MS);
  const said = await cluster.order("gamma", ["restart", "alpha"]);
  assert.match(
    said,
    /^moving: the handover may take \d+ ms, and the lease allows 2800 ms, so alpha first moves web to beta$/m,
  );
  assert.match(said, /done: alpha has restarted; web ran on beta meanwhile, and is back\n$/);
  assert.equal((await web()).holder, "alpha");
  const grants = linesSince("gamma", since).filter((line) => line.startsWith("web goes to"));
  assert.deepEqual(
    grants.map((line) => /^web goes to (\w+) .* stopped it and released it/.exec(line)?.[1]),
    ["beta", "alpha"],
  );
});

story("H4: nodes that are reloaded at the same moment restart one after the other", async () => {
  const since = Date.now();
  const reloads = await Promise.all(cluster.names.map((node) => reloadAndRead(cluster, node)));
  assert.deepEqual(
    reloads.map(({ stage }) => stage),
    ["done", "done", "done"],
  );
  const steps = cluster.names
    .flatMap((node) => cluster.log(node, since))
    .filter(({ msg }) => /is handing over to its next|^the handover took/.test(msg))
    .sort((a, b) => a.time - b.time)
    .map(({ node }) => node);
  assert.equal(steps.length, 6);
  for (let at = 0; at < steps.length; at += 2) assert.equal(steps[at], steps[at + 1], steps.join());
  assert.equal((await web()).holder, "alpha");
  assert.doesNotMatch(await cluster.order("alpha", ["leases"]), /restart/, "the turn is given back");
});

story("H5: a gap that outlasts the lease after all causes no shot, and is not called a success", async () => {
  writeFileSync(join(cluster.lab.disk("alpha"), "stall"), "5000");
  await assert.rejects(cluster.order("beta", ["restart", "alpha"]), /too late to serve web without a break/);
  await cluster.order("beta", ["move", "web", "alpha"]);
});

for (const [mistake, change, reason] of [
  ["another data folder", [/^data: .*/m, "$&-2"], /`data: .*-2`, and the running daemon uses another folder/],
  ["a mistyped interface", ["lan0", "lna0"], /the interface lna0, which does not exist. \S+ is on lan0/],
  ["another interface's name", ["lan0", "lo"], /the interface lo, but \S+ is on lan0/],
  ["a prefix that leaves out a held address", ["/24", "/28"], /holds \S+, and no interface of the node file/],
] as const)
  story(`a reload with ${mistake} is refused, changes nothing, and shows in the status`, async () => {
    const [held, pid, text] = [
      await web(),
      cluster.pid("alpha"),
      readFileSync(cluster.configOf("alpha"), "utf8"),
    ];
    writeFileSync(cluster.configOf("alpha"), text.replace(change[0], change[1]));
    const reload = await reloadAndRead(cluster, "alpha");
    writeFileSync(cluster.configOf("alpha"), text);
    assert.match(reload.text, reason);
    assert.deepEqual([await web(), cluster.pid("alpha")], [held, pid]);
    assert.match(await cluster.order("alpha", ["status"]), /the restart failed/);
  });

for (const [mistake, path, change, reason] of [
  [
    "another cluster's name",
    "cluster.yaml",
    [/^cluster: .*/m, "cluster: shop"],
    /`cluster: shop`, and the store is of/,
  ],
  [
    "another heartbeat key",
    "secrets/alpha/heartbeat.key",
    [/ [0-9a-f]{64}/, ` ${"0".repeat(64)}`],
    /does not have the cluster's key/,
  ],
  ["an API port that is taken", "cluster.yaml", [/^nodes:/m, "ports: {api: 9999}\n$&"], /`ports.api`/],
] as const)
  story(`a reload with ${mistake} is refused`, async () => {
    const file = join(cluster.lab.folder, path);
    const [pid, text] = [cluster.pid("alpha"), readFileSync(file, "utf8")];
    writeFileSync(file, text.replace(change[0], change[1]));
    const reload = await reloadAndRead(cluster, "alpha").finally(() => writeFileSync(file, text));
    assert.match(reload.text, reason);
    assert.equal(cluster.pid("alpha"), pid);
  });

story("H3: behind a firewall that admits only established connections, a reload is refused", async () => {
  const nft = (input: string) =>
    run(inside(cluster.lab.node("alpha").namespace, ["nft", "-f", "-"]), { input });
  const refusedByBeta = async () => {
    const { dropped } = JSON.parse(await cluster.order("beta", ["status", "--json"])) as StatusReply;
    return dropped
      .filter(({ node, where }) => node === "beta" && where === "peers")
      .map(({ count }) => count);
  };
  const refused = await refusedByBeta();
  const rule = "tcp dport 7410 tcp flags & (syn|ack) == syn drop";
  await nft(`table inet strict { chain input { type filter hook input priority 0; ${rule}; }; }`);
  const { text } = await reloadAndRead(cluster, "alpha").finally(() => nft("delete table inet strict"));
  assert.match(
    text,
    /keeps running: web would be orphaned, because new connections .* blocked from beta to alpha, from gamma to alpha/,
  );
  assert.deepEqual(await refusedByBeta(), refused, "the trial connections count as no intrusion");
});

story("a daemon keeps no descriptors of its predecessors' stores", async () => {
  await cluster.restart("alpha", "alpha");
  const folder = `/proc/${cluster.pid("alpha")}/fd`;
  const locks = await run(["find", folder, "-ignore_readdir_race", "-lname", "*/store/db/LOCK"]);
  assert.equal(locks.trim().split("\n").length, 1, locks);
});

story(
  "a request that comes after the next process has read its files gets a restart of its own",
  async () => {
    const since = Date.now();
    slow("gamma", TOO_SLOW_MS);
    const first = reloadAndRead(cluster, "gamma");
    const pid = cluster.pid("gamma");
    await until("the next process", SETTLED_MS, 20, () =>
      readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8")
        .split(" ")
        .some(
          (child) =>
            child !== "" && readFileSync(`/proc/${child}/cmdline`, "utf8").includes("daemon/main.js"),
        )
        ? true
        : null,
    );
    await Promise.all([first, cluster.order("beta", ["restart", "gamma"])]);
    assert.equal(
      linesSince("gamma", since).filter((line) => line.startsWith("leaseholdd gamma is up")).length,
      2,
    );
  },
);

story("a reload waits for a service that is stopping, and does not cut its stop short", async () => {
  const [begun, ended] = ["begun", "ended"].map((name) => join(cluster.lab.folder, name));
  const script = `trap 'touch ${begun}; sleep 12; touch ${ended}; exit' TERM; while :; do sleep 0.1; done`;
  const db = `{name: db, prefers: [alpha], members: [{command: [sh, -c, "${script}"], stopTimeout: 60s}]}`;
  const before = await cluster.order("alpha", ["config"]);
  await revise(cluster, (text) => text.replace(/^groups:\n/m, `$&  - ${db}\n`));
  await cluster.order("alpha", ["move", "db", "alpha"]);
  const stop = cluster.order("beta", ["stop", "db"]);
  await until("the stop to begin", SETTLED_MS, 20, () => (existsSync(begun!) ? true : null));
  await Promise.all([reloadAndRead(cluster, "alpha"), stop]);
  assert.ok(existsSync(ended!));
  await revise(cluster, () => before);
});

story("H3: with nowhere to go, a reload waits for an operator, who is told the cost", async () => {
  for (const node of ["beta", "gamma"]) await cluster.order(node, ["standby", node]);
  const before = await cluster.order("alpha", ["config"]);
  await revise(cluster, (text) => text.replace(/ttl: \w+/, `ttl: ${TIGHT.ttl}`));
  const [held, pid] = [await web(), cluster.pid("alpha")];
  slow("alpha", TIGHT.delay);
  const cost =
    /web cannot move \(beta is on standby by \S+, gamma is on standby by \S+\), and may be interrupted/;
  const { stage, text } = await reloadAndRead(cluster, "alpha");
  assert.equal(stage, "wanted");
  assert.match(text, cost);
  assert.match(await cluster.order("alpha", ["status"]), /waits for an\s+operator/);
  await assert.rejects(cluster.order("beta", ["restart", "alpha", "--unattended"]), /waits for an operator/);
  assert.equal(cluster.pid("alpha"), pid);

  const said = await cluster.order("alpha", ["restart"]);
  assert.match(said, cost);
  assert.match(said, /^handing-over: alpha is handing over.*\ndone: alpha has restarted and keeps web\n$/m);
  assert.deepEqual(await web(), held);
  assert.doesNotMatch(await cluster.order("alpha", ["status"]), /waits for an\s+operator/);
  await revise(cluster, () => before);
});

story(
  "H3: a group that cannot move and would lose its lease is stopped in order and started again",
  async () => {
    const since = Date.now();
    slow("alpha", TOO_SLOW_MS);
    const said = await cluster.order("alpha", ["restart", "alpha"]);
    assert.match(said, /web cannot move .*, and will be stopped$/m);
    assert.match(said, /done: alpha has restarted, and stopped web for that; now web is on alpha\n$/);
    assert.equal((await web()).holder, "alpha");
    assert.ok(
      linesSince("beta", since).some((line) => line.startsWith("alpha has stopped web and released it")),
    );
    for (const node of ["beta", "gamma"]) await cluster.order(node, ["online", node]);
  },
);

story("H4: a restart waits for a shorter TTL, and none is applied during a restart", async () => {
  const [held, longer] = [await web(), await cluster.order("alpha", ["config"])];
  const shorten = () => revise(cluster, (text) => text.replace(/ttl: \w+/, "ttl: 3500ms"));
  slow("gamma", TOO_SLOW_MS);
  const reload = reloadAndRead(cluster, "gamma");
  await until("gamma's turn", SETTLED_MS, 50, async () =>
    (await cluster.order("alpha", ["leases"])).includes("restart") ? true : null,
  );
  await assert.rejects(shorten(), /gamma restarts; shorten the TTL afterwards/);
  await reload;
  // It applies the revision late, and is ready for it after alpha.
  cluster.freeze("gamma");
  await shorten()
    .then(() => sleep(1000))
    .finally(() => cluster.thaw("gamma"));
  assert.equal((await reloadAndRead(cluster, "alpha")).text, "alpha has restarted and keeps web");
  assert.deepEqual(await web(), held);
  await revise(cluster, () => longer);
});

story("H3: the reload of a voter that holds nothing waits too, if the holder needs its echoes", async () => {
  await cluster.end("gamma");
  await cluster.settled(SETTLED_MS);
  slow("beta", TOO_SLOW_MS);
  const waits = /the other nodes have no majority without beta, so web may be interrupted/;
  // A daemon that has just stopped counts as heard for a moment.
  await until("gamma to count as away", SETTLED_MS, 100, async () =>
    (await cluster.status("beta"))?.members.some(({ alive }) => !alive) ? true : null,
  );
  assert.match((await reloadAndRead(cluster, "beta")).text, waits);
});

story("H1: where the leader needs this node's acknowledgements, its restart causes no election", async () => {
  await cluster.restart("alpha", "alpha");
  const [held, { term }] = [await web(), await cluster.settled(SETTLED_MS)];
  assert.equal((await reloadAndRead(cluster, "alpha")).text, "alpha has restarted and keeps web");
  const plans = readFileSync(cluster.logOf("alpha"), "utf8").match(/"opensAhead":\w+/g);
  assert.equal(
    plans?.at(-1),
    '"opensAhead":false',
    "the previous process keeps its streams until the handover",
  );
  assert.deepEqual([await web(), (await cluster.settled(SETTLED_MS)).term], [held, term]);
});

test("H3: a restart waits for an operator's reboot of another machine", async () => {
  const since = Date.now();
  const rebooted = cluster.order("alpha", ["fence", "gamma", "--reboot", "--reason", "a test"]);
  await until("the shot", SETTLED_MS, 10, () => cluster.rack.throws.length > 0 || null);
  await reloadAndRead(cluster, "alpha");
  assert.match(await rebooted, /gamma was read as off, and has power again/);
  assert.match(linesSince("alpha", since).join("\n"), /waiting for `leasehold fence` to finish with gamma/);
});
