/** What must agree with the "off" of an agent that is in no table (R8). */

import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { pino } from "pino";
import type { Controls } from "../../daemon/fence/controls.ts";
import { ownLoginAdvice } from "../../daemon/fence/liars.ts";
import { createPower } from "../../daemon/fence/power.ts";
import { falsified } from "../../fencing/devices/agent/outages.ts";
import { until } from "../lab/shell.ts";
import { alpha, beta, document, gamma } from "../ledger/world.ts";

const order = { node: alpha, until: Number.MAX_SAFE_INTEGER } as const;
const AS_ROOT = { skip: process.getuid?.() !== 0 && "only root can set a trial up" };

function secretIn(folder: string, secret = "secret"): string {
  writeFileSync(join(folder, "password"), secret, { mode: 0o600 });
  return join(folder, "password");
}

/** The daemon of beta, and a tested agent for one BMC of each node. `login` is shell code that may end the agent. */
async function bmcs(
  t: TestContext,
  login: string,
  { isOneDevice = false, relays = "", secret = "secret" } = {},
) {
  // A trial writes only to copies of the temporary folders.
  const folder = mkdtempSync(join("/var/cache", "leasehold-bmcs-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const agent = join(folder, "fence_site");
  const script = `#!/bin/sh
    cd ${folder}; eval "$(cat)"
    [ $action != metadata ] || exec echo '<resource-agent name="fence_site">
      <parameters><parameter name="plug"/><parameter name="password"/></parameters>
      <actions><action name="on"/><action name="off"/><action name="status"/></actions></resource-agent>'
    has() { [ $(readlink /proc/self/ns/$1) = $(readlink /proc/${process.pid}/ns/$1) ]; }
    has net || echo ${relays} | grep -q $plug || exit 1
    off() { [ $action = status ] || exit 0; echo Status: OFF; exit 2; }
    echo $password >>logins; ${login}
    case $action in on) rm -f $plug.off;; off) touch $plug.off;; *) [ ! -e $plug.off ] || off;; esac`;
  writeFileSync(agent, script, { mode: 0o700 });
  const outletsOf = (name: string) => [{ device: `bmc-${isOneDevice ? alpha : name}`, outlet: name }];
  const { nodes } = document();
  const device = {
    type: "agent",
    agent,
    ...(relays === "" && { passwordFile: secretIn(folder, secret) }),
    bound: 3000,
    timeout: 3000,
  } as const;
  let revised = document({
    nodes: nodes.map((node) => ({ ...node, power: [outletsOf(node.name)] })),
    devices: nodes.map(({ name }) => ({ ...device, name: `bmc-${name}` })),
  });
  const fencing = createPower({
    self: beta,
    document: () => revised,
    journal: join(folder, "fencing.jsonl"),
    log: pino({ enabled: false }),
    now: () => performance.now(),
    wallClock: () => 0,
  });
  const { power, findings } = fencing;
  const ask = (action: "on" | "off" | "status", latest: number = order.until) =>
    power({ ...order, action, until: latest, outlets: outletsOf(alpha) });
  await ask("status");
  await findings.note(alpha, outletsOf(alpha), "proven");
  return {
    ask,
    advice: () => ownLoginAdvice(revised).join(),
    /** The query that follows an accepted order for an outlet that was not seen on. */
    readAfterOrder() {
      (fencing.controls as Controls).noteAnswer("off", outletsOf(alpha)[0]!, "accepted");
      return ask("status");
    },
    controls: fencing.controls,
    lengthenBound() {
      revised = { ...revised, devices: revised.devices!.map((each) => ({ ...each, bound: 4000 })) };
    },
    has: (name: string) => existsSync(join(folder, name)),
    doubtOwn: () => findings.note(beta, outletsOf(beta), "off"),
    touch: (name: string) => writeFileSync(join(folder, name), ""),
    wrongLogins: () => readFileSync(join(folder, "logins"), "utf8").match(/secre1/g)?.length ?? 0,
  };
}

test(
  "R8: an agent with its own login gives a proof only of an outlet that it has seen go off",
  AS_ROOT,
  async (t) => {
    const { ask, touch, wrongLogins } = await bmcs(t, "[ ! -e $plug.rotated ] || off");
    assert.notEqual((await ask("off")).askedAt, null);
    assert.notEqual((await ask("off")).askedAt, null, "a second shot");
    await ask("on");
    touch("alpha.rotated");
    const { askedAt, trouble } = await ask("off");
    assert.equal(askedAt, null);
    assert.match(trouble, /failed login.*leasehold fence confirm alpha/);
    assert.equal(wrongLogins(), 1);
  },
);

test(
  "R8: an agent that fails with a wrong login also gives a proof of a machine that was off",
  AS_ROOT,
  async (t) => {
    const { ask, touch } = await bmcs(t, "[ $password = secret ] || exit 1");
    touch("alpha.off");
    assert.notEqual((await ask("off")).askedAt, null);
  },
);

test(
  "R8: another node's wrong outlet does not void the proof of one that was seen to go off",
  AS_ROOT,
  async (t) => {
    const { ask, touch, doubtOwn } = await bmcs(t, ":");
    touch("beta.off");
    await doubtOwn();
    assert.notEqual((await ask("off")).askedAt, null);
  },
);

test("R8: an outlet that was not seen to go off is no proof after a refused order", AS_ROOT, async (t) => {
  const sick = "[ ! -e $plug.sick ] || { [ $action = status ] || exit 1; off; }";
  const { ask, touch, lengthenBound } = await bmcs(t, `[ $password = secret ] || exit 1; ${sick}`);
  touch("alpha.sick");
  for (const action of ["off", "status", "on", "status"] as const)
    assert.equal((await ask(action)).askedAt, null, action);
  lengthenBound();
  assert.equal((await ask("status")).askedAt, null, "after a revision");
});

test("R8: nor is one that has got no order", AS_ROOT, async (t) => {
  const { ask, touch } = await bmcs(t, "[ $password = secret ] || exit 1");
  touch("alpha.off");
  assert.equal((await ask("status")).askedAt, null);
  await ask("off");
  assert.notEqual((await ask("status")).askedAt, null);
});

test("R8: nor is one whose device has fallen ill with the order", AS_ROOT, async (t) => {
  const sick = "[ $action != off ] || { touch $plug.sick; exit 1; }; [ ! -e $plug.sick ] || off";
  const { ask } = await bmcs(t, `[ $password = secret ] || exit 1; ${sick}`);
  assert.match((await ask("off")).trouble, /not accepted the order.*fence confirm alpha/);
});

test("R8: or has never answered it. The next order that it accepts gives the proof", AS_ROOT, async (t) => {
  const sick = "[ $action != off ] || [ -e $plug.off ] || { touch $plug.off; exec sleep 10; }";
  const { ask } = await bmcs(t, `[ $password = secret ] || exit 1; ${sick}`);
  assert.equal((await ask("off")).askedAt, null);
  assert.notEqual((await ask("off")).askedAt, null);
});

test("R8: another outlet that reads as on says nothing of the login for this one", AS_ROOT, async (t) => {
  const { ask, touch } = await bmcs(t, "[ ! -e $plug.rotated ] || off", { isOneDevice: true });
  touch("alpha.rotated");
  assert.equal((await ask("off")).askedAt, null);
});

for (const [cause, failure] of Object.entries({
  "a busy device": "[ $password = secret ] || ! mkdir busy",
  "the trial's files": "has mnt",
}))
  test(`R8: a wrong login that fails because of ${cause} shows nothing`, AS_ROOT, async (t) => {
    const { readAfterOrder, touch } = await bmcs(t, `${failure} || exit 1; [ ! -e $plug.rotated ] || off`);
    touch("alpha.rotated");
    assert.equal((await readAfterOrder()).askedAt, null);
  });

test(
  "R8: a secret with fields is not spoilt for a trial, and doctor tells of a missing proof",
  AS_ROOT,
  async (t) => {
    const login = "case $password in *:true?) ;; *) exit 1;; esac; [ ! -e $plug.rotated ] || off";
    const { readAfterOrder, touch, advice } = await bmcs(t, login, {
      secret: '{"pw":"secret","verify":true}',
    });
    touch("alpha.rotated");
    assert.equal((await readAfterOrder()).askedAt, null);
    assert.match(advice(), /bmc-alpha.*fence confirm/);
  },
);

test("R8: each word of a secret may be the password", AS_ROOT, async (t) => {
  for (const [secret, password, scheme] of [
    ["right http", "$1", "$2"],
    ["http right", "$2", "$1"],
    ["ht tp right", "$3", "$1$2"],
  ] as const) {
    const login = `set -- $password; [ ${scheme} = http ] || exit 1
      [ ${password} = right ] || off`;
    const { readAfterOrder, touch } = await bmcs(t, login, { secret });
    touch("alpha.off");
    assert.equal((await readAfterOrder()).askedAt, null, secret);
  }
});

test("R8: a password with a blank or an equals sign gets its trial", AS_ROOT, async (t) => {
  for (const secret of ["correct horse", "k7=Qz9x", "k7:Qz,9x"]) assert.notEqual(falsified(secret), secret);
  const { readAfterOrder, touch } = await bmcs(t, "[ $password = k7=Qz9x ] || exit 1", { secret: "k7=Qz9x" });
  touch("alpha.off");
  assert.notEqual((await readAfterOrder()).askedAt, null);
});

test("R8: only the outlets that an agent reads without a network need no login", AS_ROOT, async (t) => {
  for (const relays of ["alpha beta", "beta"]) {
    const { readAfterOrder, touch } = await bmcs(t, ":", { relays });
    touch("alpha.off");
    assert.equal((await readAfterOrder()).askedAt !== null, relays.includes(alpha), relays);
  }
});

test("R8: an operator's shot from another node counts as seen", AS_ROOT, async (t) => {
  const { ask, touch, controls } = await bmcs(t, ":");
  touch("alpha.off");
  assert.equal((await ask("status")).askedAt, null);
  controls.noteOff(alpha);
  assert.notEqual((await ask("status")).askedAt, null);
});

test(
  "R11: a query that outlasts the shot's window is followed by no command, and serves the next try",
  AS_ROOT,
  async (t) => {
    const { ask, touch } = await bmcs(t, "! rm slow 2>/dev/null || sleep 0.3");
    touch("slow");
    assert.deepEqual((await ask("off", performance.now() + 200)).attempts, []);
    // A second query would find it off.
    touch("alpha.off");
    assert.notEqual((await ask("off")).askedAt, null);
  },
);

test("F9: the cluster's on follows a late off for an outlet that was off already", AS_ROOT, async (t) => {
  const late = "[ $action != off ] || setsid -f sh -c 'sleep 0.5; touch alpha.off' >/dev/null 2>&1";
  const { ask, touch } = await bmcs(t, `[ $password = secret ] || exit 1; ${late}`);
  touch("alpha.off");
  await ask("off");
  await ask("on");
  await sleep(1000);
  assert.equal((await ask("status")).attempts[0]?.status, "on");
});

test("R8: the query before a shot is repeated if the device is busy", AS_ROOT, async (t) => {
  const { ask, touch } = await bmcs(t, "! rm busy 2>/dev/null || exit 1");
  touch("busy");
  assert.notEqual((await ask("off")).askedAt, null);
});

test(
  "R8: a login that fails while the shot waits for its turn voids the query before it",
  AS_ROOT,
  async (t) => {
    const { ask, touch, has } = await bmcs(
      t,
      "[ ! -e $plug.rotated ] || { [ -e once ] && touch twice; touch once; off; }",
    );
    assert.deepEqual((await ask("off", 0)).attempts, []);
    touch("alpha.rotated");
    await until("two more queries", 20_000, 50, () => has("twice") || null);
    assert.equal((await ask("off")).askedAt, null);
  },
);

test("R8: an unknown agent's off counts only while it reads another outlet as on", AS_ROOT, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "leasehold-control-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const [agent, answers] = [join(folder, "fence_site"), join(folder, "answers")];
  const script = [
    "#!/bin/sh",
    'input=$(cat); [ "$input" != action=metadata ] || exec echo \'<resource-agent name="fence_site">',
    '<parameters><parameter name="plug"/><parameter name="password"/></parameters>',
    '<actions><action name="off"/><action name="status"/></actions></resource-agent>\'',
    'case $input in *secre1*) exit 1;; esac; input=$(echo "$input" | grep ^plug=)',
    `case $input in plug=beta*) ! grep -qs vanish ${answers} || rm "$0";; esac`,
    `for on in $(cat ${answers}); do case $input in plug=$on*) exit 0;; esac; done`,
    `[ $(readlink /proc/self/ns/net) = $(readlink /proc/${process.pid}/ns/net) ] ||`,
    `case $input in plug=gamma*) [ -e ${answers} ] && exit 1;; esac`,
    `case $input in plug=beta*) [ -e ${answers} ] && exit 1;; esac; echo Status: OFF; exit 2`,
  ];
  writeFileSync(agent, script.join("\n"), { mode: 0o700 });
  const outletOf = (name: string) => ({ device: "strip", outlet: name });
  const revised = document({
    nodes: document().nodes.map((node) => ({
      ...node,
      power: [[outletOf(node.name), outletOf(`second-${node.name}`)]],
    })),
    devices: [
      { name: "strip", type: "agent", agent, passwordFile: secretIn(folder), bound: 60_000, timeout: 60_000 },
    ],
  });
  const fencing = createPower({
    self: beta,
    heardAt: (node) => (node === gamma ? performance.now() : undefined),
    document: () => revised,
    journal: join(folder, "fencing.jsonl"),
    log: pino({ enabled: false }),
    now: () => performance.now(),
    wallClock: () => 0,
  });
  (fencing.controls as Controls).noteAnswer("off", outletOf(alpha), "accepted");
  const query = () => fencing.power({ ...order, action: "status", outlets: [outletOf(alpha)] });
  assert.match((await query()).trouble, /reads the outlets of the nodes that run as off too/);
  writeFileSync(answers, "beta");
  assert.match((await query()).trouble, /also says so without a network/);
  // Its file is gone by the time of the trial.
  writeFileSync(answers, "beta vanish");
  assert.match((await query()).trouble, /could not be tried without a network \(.*is not installed/);
  writeFileSync(agent, script.join("\n"), { mode: 0o700 });
  await fencing.findings.note(alpha, [outletOf(alpha)], "proven");
  for (const on of ["beta", "second-beta", "gamma"]) {
    writeFileSync(answers, on);
    assert.notEqual((await query()).askedAt, null, on);
  }
  // With a device for each node, the tested agent begins to lie by a file that it reads.
  Object.assign(revised, {
    devices: [...revised.devices!, { ...revised.devices![0]!, name: "other" }],
    nodes: revised.nodes.map((node) =>
      node.name === alpha ? node : { ...node, power: [[{ device: "other", outlet: node.name }]] },
    ),
  });
  assert.notEqual((await query()).askedAt, null);
  writeFileSync(answers, "");
  for (const node of [beta, gamma])
    await fencing.findings.note(node, [{ device: "other", outlet: node }], "off");

  assert.match((await query()).trouble, /reads the outlets of the nodes that run as off too/);
  rmSync(answers);
  assert.match((await query()).trouble, /also says so without a network$/);
});
