import assert from "node:assert/strict";
import { test } from "node:test";
import { groupName } from "../../consensus/ledger/types.ts";
import { Machine, type MachineAction, type MachineOptions } from "../../daemon/machine/actions.ts";
import { Dispatch } from "../../daemon/machine/dispatch.ts";
import { KernelError } from "../../network/kernel/syscalls.ts";
import type { LinkState } from "../../network/links.ts";
import type { NetworkInterface } from "../../network/port.ts";
import type { HolderEvent } from "../../services/types.ts";
import { until } from "../lab/shell.ts";

const WEB = groupName("web");
const first = { ip: "10.0.0.1", prefix: 24 };
const sixth = { ip: "2001:db8::1", prefix: 64 };
const second = { ip: "10.0.0.2", prefix: 24 };
/** Both in one subnet. */
const interfaces: readonly NetworkInterface[] = [
  { name: "lan0", role: "primary", stationary: first, addresses: [first, sixth] },
  { name: "lan1", role: "primary", stationary: second, addresses: [second] },
];

/** A machine with fake I/O. `did` lists the calls, and `said` the events that were fed back. */
function machineAt(now: number, changes: Partial<MachineOptions> = {}) {
  const did: string[] = [];
  const said: HolderEvent[] = [];
  const there = new Map(interfaces.map(({ name, addresses }) => [name, [...addresses]]));
  const tell = (text: string): Promise<void> => Promise.resolve(void did.push(text));
  const dispatch = new Dispatch({
    gate: {
      arm: async (ips, keep) => {
        did.push(`arm ${ips.join(" ")} keep=${keep}`);
        return keep ? "kept" : "made";
      },
      perform: () => ({ ok: true }),
      remove: async () => {},
    },
    sweeper: { extend: () => {} },
    ours: { adding: () => {}, removed: () => {} },
    thread: {
      send: (message) => {
        if (message.type === "actions") for (const action of message.actions) machine.perform(action);
      },
      onRestart: () => {},
      checkProgress: () => {},
    },
    cards: interfaces,
    feed: (event) => void said.push(event),
  });
  const machine = new Machine({
    schedule: setImmediate,
    addresses: {
      add: (iface, ip, prefix) => {
        did.push(`add ${ip}/${prefix} ${iface}`);
        there.get(iface)?.push({ ip, prefix });
      },
      removePlaced: ({ card: iface, ip, prefix }) => {
        did.push(`remove ${ip}/${prefix} ${iface}`);
        there.set(iface, there.get(iface)?.filter((each) => each.ip !== ip || each.prefix !== prefix) ?? []);
      },
      find: (ips) =>
        [...there].flatMap(([card, all]) =>
          all.filter(({ ip }) => ips.has(ip)).map((address) => ({ ...address, card, primary: false })),
        ),
    },
    announcer: {
      announce: (iface, ip) => void did.push(`announce ${ip} ${iface}`),
      probe: async () => "02:00:00:00:00:09",
      answeredFor: async (_answer, neighbours) => neighbours.find(({ silent }) => silent)?.name ?? null,
    },
    runner: {
      start: (spec, token, deadline, adopt) => tell(`start ${spec.name} ${token} ${deadline} ${adopt}`),
      extend: (name, deadline) => void did.push(`extend ${name} ${deadline}`),
      stop: (name, timeout) => tell(`stop ${name} ${timeout}`),
      kill: (name) => tell(`kill ${name}`),
      running: async () => [],
      onExit: () => {},
    },
    checkRunner: {
      ask: (id, { name, environment }, answered) => {
        did.push(`ask ${id} ${name} ${JSON.stringify(environment)}`);
        answered({ ok: false, summary: "HTTP 500" });
      },
      end: (id) => void did.push(`end ${id}`),
      close: () => {},
    },
    cards: interfaces,
    links: () =>
      [...there].map(([name, addresses]) => ({
        name,
        otherNames: [],
        index: 1,
        mac: "",
        up: true,
        carrier: true,
        addresses,
      })),
    interfaceFor: (ip) =>
      ip.startsWith("10.0.0.") ? interfaces[1]! : ip.startsWith("2001:db8:") ? interfaces[0]! : null,
    now: () => now,
    feed: (event) => void said.push(event),
    ...changes,
  });
  const perform = async (...actions: readonly MachineAction[]): Promise<void> => {
    for (const action of actions) dispatch.perform(action);
    dispatch.flush();
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { did, said, perform, there, machine };
}

const add = (ip: string, deadline: number): MachineAction => ({
  type: "add-address",
  id: 1,
  group: WEB,
  ip,
  prefix: ip.includes(":") ? 64 : 24,
  deadline,
});

test("an address is added to the interface chosen for it, and removed from any interface", async () => {
  const { did, said, perform, there } = machineAt(100);
  await perform(add("10.0.0.10", 101), add("2001:db8::10", 101));
  assert.deepEqual(did, ["add 10.0.0.10/24 lan1", "add 2001:db8::10/64 lan0"]);
  there.get("lan0")?.push({ ip: "10.0.0.10", prefix: 32 });
  there.set("unlisted0", [{ ip: "10.0.0.10", prefix: 24 }]);
  did.length = 0;
  await perform({ type: "remove-address", id: 2, ip: "10.0.0.10", prefix: 24 });
  assert.deepEqual(did, [
    "remove 10.0.0.10/32 lan0",
    "remove 10.0.0.10/24 lan1",
    "remove 10.0.0.10/24 unlisted0",
  ]);
  assert.ok(said.every((each) => each.type === "done" && each.ok));
});

test("an address counts as removed with its deleted interface, but not while it is still present", async () => {
  const { did, said, perform, there } = machineAt(100);
  await perform(add("10.0.0.10", 101));
  there.delete("lan1");
  await perform({ type: "remove-address", id: 2, ip: "10.0.0.10", prefix: 24 });
  assert.deepEqual(did, ["add 10.0.0.10/24 lan1"]);
  assert.deepEqual(said.at(-1), { type: "done", action: 2, ok: true, detail: "" });

  const stubborn = machineAt(100, {
    addresses: {
      add: () => {},
      removePlaced: () => {},
      find: () => [{ card: "renamed0", ip: "10.0.0.10", prefix: 24, primary: false }],
    },
  });
  await stubborn.perform({ type: "remove-address", id: 3, ip: "10.0.0.10", prefix: 24 });
  const detail = "10.0.0.10 is still on renamed0 after it was removed";
  assert.deepEqual(stubborn.said, [{ type: "done", action: 3, ok: false, detail }]);
});

test("T4: an action at or after its deadline is not performed", async () => {
  const { did, said, perform } = machineAt(100);
  const common = { id: 1, group: WEB, member: "run", deadline: 100 } as const;
  const spec = { type: "unit", name: "web.run", unit: "web.service", startTimeout: 1000 } as const;
  await perform(
    add("10.0.0.10", 100),
    { type: "announce", group: WEB, ip: "10.0.0.10", deadline: 100 },
    { type: "probe", id: 1, group: WEB, ip: "10.0.0.10", window: 10, deadline: 100 },
    { type: "start-service", ...common, spec, token: 7n as never, adopt: false },
  );
  assert.deepEqual(did, []);
  assert.deepEqual(
    said.map((each) => each.type === "done" && `${each.ok} ${each.detail}`),
    ["false late", "false late", "false late"],
  );
});

test("a stationary address is never gated, added or removed, whatever the document says", async () => {
  const { did, said, perform } = machineAt(100);
  await perform(
    add("10.0.0.1", 200),
    add("2001:db8::1", 200),
    { type: "remove-address", id: 2, ip: "10.0.0.2", prefix: 24 },
    { type: "arm-gate", id: 3, addresses: ["10.0.0.10", "10.0.0.2"], keep: true },
  );
  assert.deepEqual(did, []);
  assert.equal(said.length, 4);
  for (const each of said) {
    assert.ok(each.type === "done" && !each.ok);
    assert.match(each.detail, /is a stationary address of this node's interface lan[01]; it cannot float/);
  }
});

test("tables say whether they were kept or made; services are named by group and member", async () => {
  const { did, said, perform } = machineAt(100);
  const common = { group: WEB, member: "run" } as const;
  const spec = { type: "unit", name: "web.run", unit: "web.service", startTimeout: 1000 } as const;
  await perform(
    { type: "arm-gate", id: 1, addresses: ["10.0.0.10"], keep: true },
    { type: "arm-gate", id: 2, addresses: ["10.0.0.10"], keep: false },
    { type: "start-service", id: 3, ...common, spec, token: 7n as never, deadline: 200, adopt: true },
    { type: "extend-service", ...common, deadline: 300 },
    { type: "stop-service", id: 4, ...common, timeout: 50 },
    { type: "kill-service", id: 5, ...common },
    { type: "probe", id: 6, group: WEB, ip: "10.0.0.10", window: 10, deadline: 200 },
  );
  assert.deepEqual(did, [
    "arm 10.0.0.10 keep=true",
    "arm 10.0.0.10 keep=false",
    "start web.run 7 200 true",
    "extend web.run 300",
    "stop web.run 50",
    "kill web.run",
  ]);
  const details = said.map((each) => each.type === "done" && `${each.action} ${each.detail}`);
  assert.deepEqual(details.sort(), [
    "1 kept",
    "2 made",
    "3 ",
    "4 ",
    "5 ",
    "6 02:00:00:00:00:09 answers for 10.0.0.10",
  ]);
});

test("G10: an answer of the network on behalf of a node is reported, and blocks no address", async () => {
  const { said, perform } = machineAt(100);
  const probe = { type: "probe", group: WEB, ip: "10.0.0.10", window: 10, deadline: 200 } as const;
  for (const [id, silent] of [true, false].entries())
    await perform({ ...probe, id, neighbours: [{ name: "beta", addresses: [], silent }] });
  const [proxied, owned] = said.map((each) => (each.type === "done" ? each : null));
  assert.equal(proxied?.ok, true);
  assert.match(proxied.detail, /answers for 10.0.0.10 with the MAC address of beta/);
  assert.equal(owned?.ok, false);
});

test("G10: a full transmit queue is no conflict, unless it lasts until the deadline", async () => {
  for (const [deadline, ok] of [
    [1000, true],
    [101, false],
  ] as const) {
    let refusals = 2;
    const probe = async (): Promise<null> => {
      if (refusals-- > 0) throw new KernelError("sending a frame", "EAGAIN");
      return null;
    };
    const { said, perform } = machineAt(100, {
      announcer: { announce: () => {}, probe, answeredFor: async () => null },
    });
    await perform({ type: "probe", id: 1, group: WEB, ip: "10.0.0.10", window: 10, deadline });
    await until("the probe's result", 60_000, 5, () => said[0] ?? null);
    assert.deepEqual(said, [{ type: "done", action: 1, ok, detail: ok ? "" : "sending a frame: EAGAIN" }]);
  }
});

test("a bounded number of addresses is probed, none of this machine or of a remote subnet", async () => {
  const asked: string[] = [];
  const { machine } = machineAt(100, {
    announcer: {
      announce: () => assert.fail("a question changes nobody's mind"),
      probe: async (iface, ip) => {
        asked.push(ip);
        if (iface === "lan0") throw new Error("Network is down");
        return ip === "10.0.0.12" ? null : "02:00:00:00:00:09";
      },
      answeredFor: async ({ ip, own }) => (ip === "10.0.0.11" && own === "10.0.0.2" ? "beta" : null),
    },
  });
  const ips = ["10.0.0.1", "10.9.0.10", "2001:db8::10", "10.0.0.10", "10.0.0.11", "10.0.0.12"];
  assert.deepEqual([...(await machine.ownersOf(ips, []))], [["10.0.0.10", "02:00:00:00:00:09"]]);
  assert.deepEqual(asked.splice(0), ips.slice(2));
  const many = Array.from({ length: 200 }, (_, i) => `10.0.0.${i + 20}`);
  assert.equal((await machine.ownersOf(many, [])).size, 8);
  assert.equal(asked.length, 64);
});

test("a look returns the node's interfaces and all addresses except the stationary ones", async () => {
  const link = (name: string, carrier: boolean, ...addresses: LinkState["addresses"]): LinkState => ({
    name,
    otherNames: [],
    index: 1,
    mac: "",
    up: true,
    carrier,
    addresses,
  });
  const floating = { ip: "10.0.0.10", prefix: 24 };
  const readings = [
    () => {
      throw new Error("the kernel's table keeps changing");
    },
    () => [link("lan0", false, first, floating, sixth), link("other0", true, { ip: "10.9.9.9", prefix: 8 })],
  ];
  const seen = await new Promise<HolderEvent>((resolve) => {
    const alive = setTimeout(() => {}, 10_000);
    const { perform } = machineAt(100, {
      links: () => (readings.shift() as () => LinkState[])(),
      feed: (event) => {
        clearTimeout(alive);
        resolve(event);
      },
    });
    void perform({ type: "look" });
  });
  assert.deepEqual(seen, {
    type: "looked",
    links: [
      { card: "lan0", up: false, gone: false },
      { card: "lan1", up: false, gone: true },
    ],
    addresses: [
      { card: "lan0", ...floating },
      { card: "other0", ip: "10.9.9.9", prefix: 8 },
    ],
  });
});

test("a check runs with its member's name and environment, and its result is fed back", async () => {
  const { did, said, perform } = machineAt(100);
  const check = {
    question: { type: "tcp", to: "10.0.0.10:80", text: "" },
    every: 100,
    timeout: 50,
    failures: 3,
  } as const;
  await perform(
    { type: "check", id: 1, group: WEB, member: "run", check, environment: { A: "b" }, token: 7n as never },
    { type: "end-check", check: 1 },
  );
  const environment = '{"A":"b","LEASEHOLD_GROUP":"web","LEASEHOLD_TOKEN":"7"}';
  assert.deepEqual(did, [`ask 1 web.run ${environment}`, "end 1"]);
  assert.deepEqual(said, [{ type: "done", action: 1, ok: false, detail: "HTTP 500" }]);
});
