/** Health checks on real daemons: a hung service, one that fails on one machine, and a shared backend. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { StatusReply } from "../../api/messages.ts";
import { Cluster } from "../lab/cluster.ts";
import { GROUP, program, WEB_PORT } from "../lab/documents.ts";
import type { NodeName } from "../lab/plan.ts";
import { until } from "../lab/shell.ts";

const APP = "app";
let cluster: Cluster;
/** What is wrong, as files that the check of `app` looks at. */
const wrong = (what: string): string => join(cluster.lab.folder, `wrong-${what}`);

before(async () => {
  cluster = await Cluster.raise({ profile: "default", patient: true });
  const { plan, folder } = cluster.lab;
  const pace = "every: 300ms, failures: 2";
  const script = `for what in database $LEASEHOLD_NODE; do
    [ ! -e ${join(folder, "wrong-")}$what ] || { echo "$what is broken"; exit 1; }
  done`;
  const groups = [
    "groups:",
    `  - name: ${GROUP}`,
    `    address: ${plan.floating}/${plan.prefix}`,
    `    command: ${JSON.stringify([process.execPath, program("test/lab/web.js"), String(WEB_PORT)])}`,
    "    stopTimeout: 1s",
    `    check: {http: ${JSON.stringify(cluster.url)}, expect: token, timeout: 2s, ${pace}}`,
    `  - name: ${APP}`,
    `    command: [sleep, "1000000"]`,
    "    startTimeout: 2s",
    // Its first run decides the start, so a busy machine must not fail that.
    `    check: {command: [sh, -c, ${JSON.stringify(script)}], timeout: 20s, ${pace}}`,
  ];
  const document = await cluster.order("alpha", ["config"]);
  const file = join(folder, "checked.yaml");
  writeFileSync(file, `${document.slice(0, document.indexOf("groups:"))}${groups.join("\n")}\n`);
  await cluster.order("alpha", ["apply", "-f", file]);
  for (const group of [GROUP, APP]) await awaitGroup(group, ({ state }) => state === "running");
  // A check that `apply` has added stops nothing until it has passed once.
  const { holder } = await awaitGroup(GROUP, () => true);
  await until("the new check to pass", 60_000, 200, async () =>
    (await checksOf(holder as NodeName)).includes("works") ? true : null,
  );
});
after(() => cluster?.close());

async function checksOf(node: NodeName): Promise<string[]> {
  const { groups } = JSON.parse(await cluster.order(node, ["status", "--json"])) as StatusReply;
  return groups.filter(({ name }) => name === GROUP).flatMap(({ parts }) => parts.map(({ check }) => check));
}

type GroupState = {
  readonly holder: string;
  readonly state: string;
  readonly trouble: string;
  readonly reason: string;
};

/** What each machine says of a group, once all say the same and it is as wanted. */
const awaitGroup = (group: string, wanted: (state: GroupState) => boolean): Promise<GroupState> =>
  until(`${group} to be as wanted`, 60_000, 200, async () => {
    const seen = await Promise.all(cluster.names.map((node) => cluster.status(node)));
    const said = seen.map(
      (status) => status?.groups.find(({ name }) => name === group) as GroupState | undefined,
    );
    const [first] = said;
    const same = said.every((each) => each?.holder === first?.holder && each?.trouble === first?.trouble);
    return first !== undefined && same && wanted(first) ? first : null;
  }).catch((error: Error) => {
    throw new Error(`${error.message}\n${cluster.logTails()}`);
  });

/** The web service's process, as this system numbers it. */
function server(): number {
  const found = readdirSync("/proc").filter((pid) => {
    try {
      const argv = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
      const cgroup = readFileSync(`/proc/${pid}/cgroup`, "utf8");
      // Other labs may stand beside this one.
      const mine =
        cgroup.includes(`leasehold-lab-${cluster.lab.plan.run}/`) && cgroup.includes(`/${GROUP}.service`);
      return mine && argv[1] === program("test/lab/web.js");
    } catch {
      return false;
    }
  });
  assert.equal(found.length, 1, "one web service runs");
  return Number(found[0]);
}

test("a service that hangs is found and started again where it is", async () => {
  const before = await awaitGroup(GROUP, ({ state }) => state === "running");
  const hung = server();
  process.kill(hung, "SIGSTOP");
  await until("another process to serve", 60_000, 100, () => {
    try {
      return server() === hung ? null : true;
    } catch {
      return null;
    }
  });
  const now = await awaitGroup(GROUP, ({ state }) => state === "running");
  assert.equal(now.holder, before.holder);
  assert.ok(
    cluster
      .log(now.holder as NodeName, 0)
      .some(({ msg }) => /last: no answer within 2 s; restart 1 of 3/.test(msg)),
  );
});

test("a service that does not work on its machine goes to the next, and every machine says why", async () => {
  const { holder } = await awaitGroup(APP, ({ state }) => state === "running");
  writeFileSync(wrong(holder), "");
  const now = await awaitGroup(APP, (each) => each.holder !== holder && each.state === "running");
  assert.match(
    now.reason,
    new RegExp(
      `^${holder} failed to run it with token \\d+ \\(service: its check .*last: ${holder} is broken`,
    ),
  );
});

test("a backend that is broken for everybody leaves the group running where it is, and status says so", async () => {
  writeFileSync(wrong("database"), "");
  // Before that it is given time to recover, for it has just come from a machine on which it failed.
  const left = /last: database is broken.*it is left running, because no other node can take it/;
  const stays = await awaitGroup(APP, ({ state, trouble }) => state === "running" && left.test(trouble));
  const status = await cluster.status("alpha");
  assert.ok(
    /^Group app runs on \w+ and does not work/.test(status?.outlook.sentence ?? ""),
    status?.warnings.join(),
  );
  rmSync(wrong("database"));
  const now = await awaitGroup(APP, ({ state, trouble }) => state === "running" && trouble === "");
  assert.equal(now.holder, stays.holder);
});
