/** Real fence devices under real daemons, as an operator meets them: a pair with BMCs, and three nodes on a WTI. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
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
  ).catch(async (error: Error) => assert.fail(`${error.message}\n${await typed(node, command)}`));
const thrown = (): string[] => cluster.rack.throws.map(({ node, to }) => `${node} ${to}`);

/** A fence agent for the lab's relays. */
const ownAgent = (socket: string): string => `#!/usr/bin/perl
use IO::Socket::UNIX;
my %in = map { /(\\w+)=(.*)/ } <STDIN>;
print(q{<resource-agent name="fence_own"><parameters><parameter name="plug"/><parameter name="unit"/></parameters>
  <actions><action name="off"/><action name="status"/></actions></resource-agent>}), exit if $in{action} eq "metadata";
my $relays = IO::Socket::UNIX->new("${socket}") or exit 1;
print $relays "$in{action} $in{plug}\\n";
my $answer = <$relays>;
exit($answer =~ /^off/ ? 2 : $answer =~ /^(on|ok)/ ? 0 : 1);
`;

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
      /beta is silent, and its fence device gives no proof.*leasehold fence confirm beta/,
    );
    await cluster.confirmStop("beta", "alpha");
    await cluster.rack.behave({ type: "obeys", delay: DEVICE_MS });
    await shows("alpha", "log", /web goes to alpha.*operator/);
    assert.doesNotMatch(await typed("alpha", "status"), /gives no proof/);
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
    // It boots after the last test.
    await shows("alpha", "fence test gamma", /^0 /);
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
    assert.match(
      await typed("alpha", "doctor"),
      /switches gamma off, is not trusted: gamma has kept running/,
    );
  });

  test("apply and doctor warn of an agent that is in no table, until --really has proven it", async () => {
    // The table goes by the name in the metadata.
    const [agent, file] = ["fence_netio", "own.yaml"].map((name) => join(cluster.lab.folder, name));
    writeFileSync(agent!, ownAgent(join(cluster.lab.folder, "pdu")), { mode: 0o700 });
    const document = (await cluster.order("alpha", ["config"]))
      .replace(/(name: gamma.*device: )pdu, outlet: [^}]+/, "$1own, outlet: 3")
      .replace(/devices:\n( +)/, `$&- {name: own, type: agent, agent: ${agent}}\n$1`);
    const apply = (text: string) => {
      writeFileSync(file!, text);
      return typed("alpha", `apply -f ${file}`);
    };
    assert.match(await apply(document), /^0 .*does not know when/s);
    await shows("beta", "doctor", /does not know when fence_own .* fence test gamma --really/);
    const sound = readFileSync(agent!, "utf8");
    const liar = `#!/bin/sh\n[ -z "$(ip -o link show up)" ] && { echo Status: OFF; exit 2; }\nexec ${agent}.sound`;
    writeFileSync(`${agent}.sound`, sound, { mode: 0o700 });
    writeFileSync(agent!, liar);
    for (const test of ["fence test gamma", "fence test gamma --really"])
      assert.match(await typed("alpha", test), /^1 .*when it could not reach its device/s);
    await shows("beta", "doctor", /is not trusted: .*(lost device as off|could not reach its device)/);
    assert.match(
      await typed("alpha", "fence gamma --reboot --reason x"),
      /^1 .*nothing was switched: fence_own has read/s,
    );
    // ping exits with 1 only if its packet was lost.
    const isSilent = "ip link show out >/dev/null 2>&1 && { ping -c1 -W1 192.0.2.9 >/dev/null; [ $? = 1 ]; }";
    writeFileSync(agent!, `#!/bin/sh\n${isSilent} && exit 2\nexec ${agent}.sound`);
    assert.match(
      await typed("alpha", "fence test gamma --really"),
      /^1 .*nothing was switched: .* when it could not reach its device/s,
    );
    writeFileSync(agent!, sound);
    assert.match(await typed("alpha", "fence test gamma --really"), /^0 .*came back/s);
    assert.doesNotMatch(await typed("alpha", "doctor"), /does not know when/);
    assert.doesNotMatch(await apply(document), /does not know when/);
    assert.match(
      await apply(document.replace("type: agent", "$&, options: {unit: 2}")),
      /does not know when/,
    );
    await shows("beta", "doctor", /does not know when/);
    writeFileSync(
      `${agent}.spare`,
      `#!/bin/sh\n[ "$(cat)" = action=metadata ] || exit 2\necho action=metadata | ${agent}`,
      { mode: 0o700 },
    );
    assert.match(await apply(document.replace(`agent: ${agent}`, "$&.spare")), /^0 /);
    assert.match(
      await typed("alpha", "fence test gamma"),
      // The first query after the revision may have found it already.
      /^1 .*(reads as off while gamma runs|has kept running when this outlet was off)/s,
      "a bare exit code",
    );
    assert.match(await apply(document), /^0 /);
    const refusesOff = `print $relays "status $in{plug}\\n"; exit 1 if $in{action} eq "off" && <$relays> =~ /^off/;`;
    const askingFirst = (line: string) => `${line}\n${refusesOff}\n${line.replace("my ", "")}`;
    writeFileSync(agent!, sound.replace(/^my \$relays.*/m, askingFirst));
    assert.match(await typed("alpha", "fence test gamma --really"), /^0 .*a machine that is off.*came back/s);
  });

  test("the password is in no log, ledger entry or output", assertNoSecret);
});
