/** Real fence devices under real daemons, as an operator meets them: a pair with BMCs, and three nodes on a WTI. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import type { FenceHistoryReply } from "../../api/fence.ts";
import { Cluster } from "../lab/cluster.ts";
import { DEVICE_MS } from "../lab/power/rack.ts";
import { placesWith, watchArguments } from "../lab/power/secrets.ts";
import { until } from "../lab/shell.ts";

const WAIT_MS = 60_000;
let cluster: Cluster;

/** The exit code, and everything that the command printed. */
async function typed(node: string, command: string): Promise<string> {
  const { status, stdout, stderr } = await cluster.type(node, command.split(" "), "");
  return `${status} ${stdout}${stderr}`;
}
const shows = (node: string, command: string, pattern: RegExp) =>
  until(
    `${command} to show ${pattern}`,
    WAIT_MS,
    500,
    async () => pattern.test(await typed(node, command)) || null,
  );
const thrown = (): string[] => cluster.rack.throws.map(({ node, to }) => `${node} ${to}`);

async function assertNoSecret(): Promise<void> {
  const [secret, control = []] = await placesWith(cluster, [cluster.rack.password, "device-password"]);
  assert.deepEqual(secret, []);
  assert.match(
    control.join(),
    /\/data\/.*config/,
    "the search finds the file's name in the store and the document",
  );
}

describe("a pair with BMCs", () => {
  let argumentLists: ReturnType<typeof watchArguments>;
  before(async () => {
    cluster = await Cluster.raise({ profile: "default", pair: "switch", device: "ipmi", patient: true });
    argumentLists = watchArguments(cluster);
    await cluster.bring("alpha", "beta");
    await shows("beta", "doctor", /^0 /);
  });
  after(() => cluster.close());

  test("a holder that an operator switches off is taken over after the proof, and stays off", async () => {
    assert.match(await typed("beta", "fence alpha --off --reason smoke"), /^0 .*stays off/s);
    await until(
      "the survivor to leave it off",
      WAIT_MS,
      100,
      () => cluster.log("beta", 0).some(({ msg }) => msg.includes("is not switched on again")) || null,
    );
    await shows("beta", "log", /web goes to beta.*read as off/);
    assert.equal(cluster.grantsAfterProofs(0).length, 1);
    assert.deepEqual(thrown(), ["alpha off"]);
    assert.match(await typed("beta", "fence alpha --on"), /^0 /);
    await shows("alpha", "doctor", /^0 /);
    assert.match(
      await typed("alpha", "fence history"),
      /alpha +off +beta .*read as off.*: smoke\n.*proof.*alpha +on /s,
    );
  });

  test("machine and BMC dead together: status says so, and its command leads to the takeover", async () => {
    await cluster.bring("beta", "beta");
    await cluster.rack.behave({ type: "dead" });
    await cluster.powerCut("beta");
    await shows(
      "alpha",
      "status",
      /beta is silent, and its fence device does not answer.*leasehold fence confirm beta/,
    );
    await cluster.confirmStop("beta", "alpha");
    await cluster.rack.behave({ type: "obeys", delay: DEVICE_MS });
    await shows("alpha", "log", /web goes to alpha.*operator/);
    assert.doesNotMatch(await typed("alpha", "status"), /does not answer either/);
  });

  test("the password is in no log, argument list, ledger entry or output", async () => {
    const lists = argumentLists.end().join("\n");
    assert.match(lists, /ipmitool\0/);
    assert.ok(!lists.includes(cluster.rack.password));
    await assertNoSecret();
  });
});

describe("three nodes on a WTI", () => {
  before(async () => {
    cluster = await Cluster.raise({ profile: "default", device: "wti" });
  });
  after(() => cluster.close());

  async function plugGammaInto(outlet: string): Promise<void> {
    const file = join(cluster.lab.folder, "changed.yaml");
    const document = await cluster.order("alpha", ["config"]);
    writeFileSync(file, document.replace(/(name: gamma.*outlet: )[^}]+/, `$1"${outlet}"`));
    await cluster.order("alpha", ["apply", "-f", file]);
  }

  test("a test and a mistaken request switch nothing", async () => {
    assert.match(await typed("alpha", "fence test alpha"), /^0 .*carry its name/s);
    assert.match(await typed("alpha", "fence test gamma --really"), /^1 .*leasehold standby gamma/s);
    assert.match(await typed("alpha", "fence gamma --off"), /^2 .*--reason/);
    assert.match(await typed("alpha", "fence gamma --off --on"), /^2 /);
    assert.match(await typed("alpha", "fence alpha --off --reason x"), /^1 .*another node/);
    assert.deepEqual(thrown(), []);
  });

  test("--really and --reboot switch a node off and on, and every node knows the history", async () => {
    await cluster.order("alpha", ["standby", "gamma"]);
    assert.match(await typed("alpha", "fence test gamma --really"), /^0 .*came back/s);
    assert.match(await typed("beta", "fence gamma --reboot --reason hung"), /^0 .*has power again/s);
    assert.deepEqual(thrown(), ["gamma off", "gamma on", "gamma off", "gamma on"]);
    const { records }: FenceHistoryReply = JSON.parse(
      await cluster.order("beta", ["fence", "history", "--json"]),
    );
    assert.deepEqual(
      records
        .filter(({ action, ok }) => action === "off" && ok)
        .map(({ from, reason }) => `${from}: ${reason}`),
      ["alpha: fence test --really", "beta: hung"],
    );
  });

  test("another node's outlet is found by doctor and by the test, without harm", async () => {
    await plugGammaInto("2");
    await shows("alpha", "doctor", /switches gamma off, fails: the device calls this outlet beta/);
    assert.match(await typed("alpha", "fence test gamma --really"), /^1 .*nothing was switched/s);
  });

  test("--really finds an outlet that does not feed the node, and switches it on again", async () => {
    await plugGammaInto("8");
    await shows("alpha", "fence test gamma", /^0 /);
    assert.match(
      await typed("alpha", "fence test gamma --really"),
      /^1 .*\(8\) read as on.*gamma kept running/s,
    );
  });

  test("the password is in no log, ledger entry or output", assertNoSecret);
});
