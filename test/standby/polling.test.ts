/** The decisions about interfaces, on a simulated net. `SEEDS=1000` plays a longer series. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Poller } from "../../network/standby/poller.ts";
import { BACK_AFTER, DOWN_AFTER, Net, type NetOptions, ROUTER, SILENT } from "./net.ts";

const SEEDS = Number(process.env.SEEDS ?? 8);

/** Plays the story with each seed, on one to four nodes unless the options say how many. */
function story(name: string, options: Partial<NetOptions>, play: (net: Net, node: string) => void): void {
  test(name, () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const net = new Net({ seed, nodes: 1 + (seed % 4), ...options });
      try {
        play(net, String(net.whole(net.teams.size)));
      } catch (cause) {
        assert.fail(`seed ${seed}: ${String(cause)}`);
      }
    }
  });
}

const moves = (net: Net): string[] => net.switches.map(({ node, to }) => `${node} ${to}`).sort();
const downs = (net: Net): string[] => [...net.teams.keys()].filter((node) => !net.link(node).up);
const pollers = (net: Net): string[] =>
  [...net.teams].flatMap(([node, { members }]) =>
    [...members].flatMap(([name, { poller, hasLink }]) =>
      poller.polls && hasLink ? [`${node} ${name}`] : [],
    ),
  );

story("one interface of a net polls, a standby while there is one", { nodes: 2 }, (net) => {
  for (const poller of ["1 eth2", "2 eth2", "1 eth0"]) {
    assert.deepEqual(pollers(net), [poller]);
    net.set(poller, "no-carrier");
    net.run(2 * DOWN_AFTER);
  }
  assert.deepEqual(moves(net), []);
});

story("L5: a loss of carrier switches at once, and the holder's link stays up", {}, (net, node) => {
  net.set(`${node} eth0`, "no-carrier");
  assert.deepEqual([moves(net), downs(net)], [[`${node} eth2`], []]);
});

story(
  "L7: a standby whose port blocks after link-up counts only once it is heard",
  { nodes: 2 },
  (net, node) => {
    net.set(`${node} eth2`, "no-carrier");
    net.set(`${node} eth2`, "still");
    assert.match(net.link(node).polled?.standbyFault ?? "", /eth2 has carrier but has not been heard yet/);
    net.set(`${node} eth0`, "no-carrier");
    net.run(15 * DOWN_AFTER);
    assert.deepEqual([moves(net), downs(net)], [[], [node]]);
    net.set(`${node} eth2`, null);
    net.run(DOWN_AFTER);
    assert.deepEqual([moves(net), downs(net)], [[`${node} eth2`], []]);
  },
);

story(
  "L7: a blocked interface stays down while a peer should answer, and no longer",
  { standbys: false, nodes: 2, router: false },
  (net) => {
    net.set("1 eth0", "no-carrier");
    net.set("1 eth0", "still");
    for (let i = 0; i < 30; i++) {
      assert.deepEqual(downs(net), ["1"]);
      net.run(DOWN_AFTER / 2);
    }
    net.paused.add("2");
    net.run(DOWN_AFTER);
    assert.deepEqual(downs(net), []);
  },
);

story("a lone machine repeats its announcements once if the standby's port blocked", { nodes: 1 }, (net) => {
  net.set("1 eth2", "no-carrier");
  net.set("1 eth2", "still");
  net.set("1 eth0", "no-carrier");
  net.run(DOWN_AFTER + net.whole(3 * DOWN_AFTER));
  assert.deepEqual(net.repeats, []);
  for (const name of ["eth2", "eth0"]) {
    net.set(`1 ${name}`, null);
    net.run(2 * BACK_AFTER);
  }
  assert.deepEqual([net.repeats, moves(net)], [["1 eth2"], ["1 eth0", "1 eth2"]]);
});

const NAMED = {
  deaf: /sends but receives/,
  mute: /receives but/,
  "no-unicast": /no unicast/,
  still: /no traffic/,
};
for (const fault of SILENT) {
  story(
    `a ${fault} primary is named and replaced within downAfter, and returns by policy`,
    {},
    (net, node) => {
      net.set(`${node} eth0`, fault);
      net.run(DOWN_AFTER);
      assert.deepEqual([moves(net), downs(net)], [[`${node} eth2`], []]);
      assert.match(net.switches[0]!.why, NAMED[fault]);
      net.run(5 * DOWN_AFTER);
      net.set(`${node} eth0`, null);
      net.run(BACK_AFTER - 1);
      assert.equal(net.carrier(node), `${node} eth2`);
      net.run(DOWN_AFTER);
      assert.deepEqual(moves(net), [`${node} eth0`, `${node} eth2`]);
    },
  );

  story(`a ${fault} standby is reported and not counted on`, {}, (net, node) => {
    net.set(`${node} eth2`, fault);
    net.run(DOWN_AFTER);
    assert.match(net.link(node).polled?.standbyFault ?? "", NAMED[fault]);
    net.set(`${node} eth0`, "no-carrier");
    assert.deepEqual([moves(net), downs(net)], [[], [node]]);
  });

  story(
    `a ${fault} interface without a standby is a link that is down`,
    { standbys: false, nodes: 3, router: false },
    (net, node) => {
      net.set(`${node} eth0`, fault);
      net.run(DOWN_AFTER);
      assert.deepEqual(downs(net), [node]);
      net.set(`${node} eth0`, null);
      net.run(DOWN_AFTER);
      assert.deepEqual(downs(net), []);
    },
  );
}

story(
  "of two nodes without standbys, a router tells which has failed",
  { standbys: false, nodes: 2 },
  (net, node) => {
    net.set(`${node} eth0`, "still");
    net.run(DOWN_AFTER);
    assert.deepEqual(downs(net), [node]);
  },
);

story(
  "with no host to answer, the packet counters tell which has failed",
  { nodes: 1, router: false },
  (net) => {
    net.set("1 eth0", "still");
    net.run(2 * DOWN_AFTER);
    assert.deepEqual(moves(net), []);
    for (let i = 0; i < 10; i++) {
      net.chatter();
      net.run(DOWN_AFTER / 10);
    }
    assert.deepEqual(moves(net), ["1 eth2"]);
  },
);

test("the poller names a stationary address that does not answer", () => {
  const poller = new Poller(
    { node: "alpha", name: "eth0", isStandby: false, address: { ip: "10.0.0.1", prefix: 24 } },
    1000,
  );
  const hosts = ["10.0.0.2", "10.0.0.3"].map((ip) => ({ ip, type: "node", expected: true }) as const);
  for (let i = 0; i < 20; i++) {
    poller.advance(null);
    poller.frames(hosts, false);
    poller.answered("10.0.0.2", "beta");
  }
  assert.deepEqual(
    hosts.map(({ ip }) => poller.misses(ip)),
    [false, true],
  );
});

test("L8: a neighbour's answers count as a router's once a route names it", () => {
  const address = { ip: "10.0.0.1", prefix: 24 };
  const poller = new Poller({ node: "alpha", name: "eth0", isStandby: false, address }, 1000);
  const counted = (["neighbour", "router"] as const).map((type) => {
    poller.advance(null);
    poller.frames([{ ip: ROUTER, type, expected: false }], false, true);
    poller.answered(ROUTER, "router");
    return poller.routedIn === poller.round;
  });
  assert.deepEqual(counted, [false, true]);
});

story("both nodes switch when their segment fails", { nodes: 2, router: false }, (net) => {
  for (const mac of ["1 eth0", "2 eth0"]) net.set(mac, "still");
  net.run(DOWN_AFTER);
  assert.deepEqual([moves(net), downs(net)], [["1 eth2", "2 eth2"], []]);
});

story(
  "with failback: never, the addresses return only when the standby fails",
  { backAfter: null },
  (net, node) => {
    net.set(`${node} eth0`, "no-carrier");
    net.set(`${node} eth0`, null);
    net.run(2 * BACK_AFTER);
    assert.equal(net.carrier(node), `${node} eth2`);
    net.set(`${node} eth2`, "no-carrier");
    assert.equal(net.carrier(node), `${node} eth0`);
  },
);

story("a flapping primary is damped, and the reason is given", { backAfter: 0 }, (net, node) => {
  for (let i = 0; i < 6; i++) {
    net.set(`${node} eth0`, "no-carrier");
    net.run(100);
    net.set(`${node} eth0`, null);
    net.run(DOWN_AFTER);
  }
  assert.equal(net.switches.length, 5);
  assert.match(net.link(node).polled?.fault ?? "", /eth0 is flapping: it failed 6 times/);
});

story(
  "a flapping primary that works takes the addresses of a dead standby",
  { backAfter: 0 },
  (net, node) => {
    for (let i = 0; i < 3; i++) {
      net.set(`${node} eth0`, "no-carrier");
      net.run(100);
      net.set(`${node} eth0`, null);
      net.run(DOWN_AFTER);
    }
    assert.equal(net.switches.at(-1)?.to, "eth2");
    net.set(`${node} eth2`, "no-carrier");
    assert.deepEqual([net.switches.at(-1)?.to, downs(net)], ["eth0", [node]]);
    net.set(`${node} eth2`, null);
    net.run(2 * DOWN_AFTER);
    assert.deepEqual([net.switches.at(-1)?.to, downs(net)], ["eth2", []]);
  },
);

story(
  "L4: the only node that is left does not blame its interface",
  { standbys: false, nodes: 2, router: false },
  (net) => {
    net.set("2 eth0", "still");
    net.run(2 * DOWN_AFTER);
    assert.deepEqual(downs(net), []);
    net.paused.add("2");
    net.run(2 * DOWN_AFTER);
    assert.deepEqual(downs(net), []);
  },
);

story("L4: paused daemons, a short blackout and 2 % loss switch nothing", { loss: 0.02 }, (net, node) => {
  net.paused.add(node);
  net.run(10 * DOWN_AFTER);
  net.paused.clear();
  net.run(2 * DOWN_AFTER);
  for (const mac of net.macs) net.set(mac, "still");
  net.run(DOWN_AFTER / 8);
  for (const mac of net.macs) net.set(mac, null);
  net.run(2 * DOWN_AFTER);
  assert.deepEqual([moves(net), downs(net)], [[], []]);
});

story("L5: standbys that work, but on another net, get no address", { nodes: 2 }, (net) => {
  for (const mac of ["1 eth2", "2 eth2"]) net.set(mac, "elsewhere");
  net.run(2 * DOWN_AFTER);
  assert.equal(net.link("1").polled?.standbyFault, "eth2 is on another net than eth0");
  net.set("1 eth0", "no-carrier");
  net.run(2 * DOWN_AFTER);
  assert.deepEqual([moves(net), downs(net)], [[], ["1"]]);
});

/** Puts these interfaces of all nodes on a switch of their own, or back. */
function split(net: Net, name: string, trouble: "elsewhere" | null = "elsewhere"): void {
  for (const node of net.teams.keys()) net.set(`${node} ${name}`, trouble);
}
const onAll = (net: Net, name: string): string[] => [...net.teams.keys()].map((node) => `${node} ${name}`);

story("L8: when the uplink of the primaries' switch fails, all nodes go to the router's side", {}, (net) => {
  split(net, "eth0");
  net.run(DOWN_AFTER + DOWN_AFTER / 8);
  assert.deepEqual([moves(net), downs(net)], [onAll(net, "eth2"), []]);
  net.run(2 * BACK_AFTER);
  if (net.teams.size > 1) {
    const { fault, standbyFault } = net.link("1").polled!;
    assert.deepEqual([fault, standbyFault], ["eth0 is cut off from the routers", ""]);
  }
  split(net, "eth0", null);
  net.run(BACK_AFTER - 1);
  assert.deepEqual(moves(net), onAll(net, "eth2"));
  net.run(2 * DOWN_AFTER);
  assert.deepEqual(
    [...net.teams.keys()].map((node) => net.carrier(node)),
    onAll(net, "eth0"),
  );
});

story(
  "L8: addresses leave standbys that are cut off, also with failback: never",
  { backAfter: null },
  (net) => {
    for (const mac of onAll(net, "eth0")) net.set(mac, "no-carrier");
    split(net, "eth0", null);
    net.run(2 * DOWN_AFTER);
    split(net, "eth2");
    net.run(10 * DOWN_AFTER);
    assert.deepEqual([moves(net), downs(net)], [[...onAll(net, "eth0"), ...onAll(net, "eth2")].sort(), []]);
  },
);

story("L8: a router on both sides of a split, or a dead one, moves nothing", { nodes: 3 }, (net, node) => {
  if (node === "1") net.set(ROUTER, "still");
  else net.isRouterEverywhere = true;
  split(net, "eth0");
  net.run(10 * DOWN_AFTER);
  assert.deepEqual([moves(net), downs(net)], [[], []]);
});

story("L8: a router that was heard on both sides is followed when one loses it", { nodes: 3 }, (net) => {
  const carriers = () => [...net.teams.keys()].map((node) => net.carrier(node));
  net.isRouterEverywhere = true;
  split(net, "eth0");
  net.run(3 * DOWN_AFTER);
  net.isRouterEverywhere = false;
  net.run(3 * DOWN_AFTER);
  assert.deepEqual(carriers(), onAll(net, "eth2"));
  net.isRouterEverywhere = true;
  net.run(BACK_AFTER + DOWN_AFTER);
  assert.deepEqual([carriers(), downs(net)], [onAll(net, "eth0"), []]);
});

story("L8: a standby that was replugged gets no address, whichever router it finds", { nodes: 2 }, (net) => {
  for (const mac of onAll(net, "eth2")) net.set(mac, "no-carrier");
  net.run(DOWN_AFTER);
  for (const mac of [...onAll(net, "eth2"), ROUTER]) net.set(mac, "elsewhere");
  net.run(10 * DOWN_AFTER);
  assert.deepEqual([moves(net), downs(net)], [[], []]);
});

story("after any series of faults, a node that has a working interface uses it", {}, (net) => {
  const troubles = [...SILENT, "no-carrier", null, null, null] as const;
  for (let i = 0; i < 25; i++) {
    net.set(net.macs[net.whole(net.macs.length) - 1]!, troubles[net.whole(troubles.length) - 1] ?? null);
    net.run(net.whole(2 * DOWN_AFTER));
  }
  net.run(35 * DOWN_AFTER);
  for (const node of net.teams.keys()) {
    if (!net.works(`${node} eth0`) && !net.works(`${node} eth2`)) continue;
    assert.ok(net.works(net.carrier(node)) && net.link(node).up, JSON.stringify(net.link(node)));
  }
});

test("a replayed answer does not keep an interface alive", () => {
  const sender = { node: "beta", name: "eth0", isStandby: false, address: { ip: "10.0.0.2", prefix: 24 } };
  const poller = new Poller({ ...sender, node: "alpha" }, 1000);
  const doubts = Array.from({ length: 4 }, () => {
    poller.heard("beta", { type: "answer", sender, stamp: 7, returned: 1000 });
    poller.advance(null);
    return poller.inDoubt;
  });
  assert.deepEqual(doubts, [false, false, true, true]);
});
