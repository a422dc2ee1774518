/** Local switches on the real kernel: `unshare --net node proveswitch.js veth bridge VLAN bond`. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { test } from "node:test";
import { createGate } from "../../network/gate.ts";
import { ETH_P_ARP, openPacketSocket, parseArp } from "../../network/kernel/packet.ts";
import { readLinks } from "../../network/links.ts";
import { allInterfaceNames, type Cidr, type NetworkInterface } from "../../network/port.ts";
import { run } from "../lab/shell.ts";
import { ip, SwitchBench } from "./switchbench.ts";

assert.ok(
  readLinks().every(({ up }) => !up),
  "this program needs a network namespace of its own",
);
const kinds = process.argv.slice(2);
const [FOUR, SIX] = [
  { ip: "10.0.0.1", prefix: 24 },
  { ip: "fd00::1", prefix: 64 },
];
const standby = { name: "eth2", addresses: [{ ip: "10.9.0.1", prefix: 24 }], backAfter: 100 };
const primary = (name: string, ...addresses: Cidr[]): NetworkInterface => ({
  name,
  role: "primary",
  stationary: addresses[0]!,
  addresses,
  standby,
});
const CARDS = [primary("eth0", FOUR, SIX), primary("eth1", { ip: "10.1.0.1", prefix: 24 })];

const SETUP = `address add 10.0.0.1/24 broadcast + dev eth0
  address add fd00::1/64 dev eth0 nodad
  address add 10.1.0.1/24 dev eth1
  address add 10.9.0.1/24 dev eth2
  route add default via 10.0.0.254 metric 5
  route add default via fd00::fe
  route add 10.5.0.0/16 dev eth0 mtu 1400
  route add 10.6.0.0/16 via 10.1.0.254`;
const MORE = `address add 10.0.0.100/24 dev eth0
  address add fd00::100/64 dev eth0 nodad preferred_lft 0
  address add 172.16.0.1/24 dev eth0 label eth0:old
  route add 10.7.0.0/16 via 10.0.0.253 src 10.0.0.100 table 700
  route add fd07::/64 via fd00::fd src fd00::100
  route add 10.8.0.0/16 nexthop via 10.0.0.252 nexthop via 10.0.0.253
  route add fd08::/64 nexthop via fd00::fc nexthop via fd00::fd
  rule add oif eth0 table 700 priority 70
  neighbour add 10.0.0.9 lladdr 02:00:00:00:00:09 dev eth0`;

/** Addresses and routes as `ip` shows them, without what each interface has by itself. */
async function picture(): Promise<string[]> {
  const text = await run(["ip", "-o", "-batch", "-"], { input: "address show\nroute show table all\n" });
  const lines = text.split("\n").filter((line) => !/fe80|table local/.test(line));
  return lines.map((line) => line.replace(/^\d+: | linkdown/g, "").trim()).sort();
}
const moved = (lines: readonly string[], from: RegExp): string[] =>
  lines.map((line) => line.replace(from, "eth2")).sort();
const on = (name: string): string[] =>
  readLinks()
    .find((link) => link.name === name)
    ?.addresses.map((each) => each.ip) ?? [];
const macOf = (name: string): string => readLinks().find((link) => link.name === name)?.mac ?? "none";

function story(name: string, kind: string, play: (bench: SwitchBench) => Promise<void>): void {
  if (!kinds.includes(kind)) return;
  // A story that hangs is named, long before the whole file is killed.
  test(`${kind}: ${name}`, { timeout: 180_000 }, async () => {
    const bench = new SwitchBench();
    try {
      await bench.wire(kind);
      await bench.until("carrier", () => readLinks().every(({ up, carrier }) => carrier || !up));
      await ip(SETUP);
      await play(bench);
      assert.deepEqual(
        bench.log.filter((line) => !/has taken/.test(line)),
        [],
      );
    } finally {
      await bench.close();
    }
  });
}

const remember = (bench: SwitchBench, addresses: readonly string[]): Promise<string> =>
  bench.far(
    addresses.map((each) => `neighbour replace ${each} lladdr ${macOf("eth0")} nud stale dev lan`).join("\n"),
  );
const believes = async (bench: SwitchBench, address: string, name: string): Promise<boolean> =>
  (await bench.far(`neighbour show ${address}`)).includes(macOf(name));

for (const kind of kinds) {
  story(
    "the standby takes addresses, routes, rules and neighbours, and a later daemon returns them",
    kind,
    async (bench) => {
      await ip(MORE);
      const [before, announced] = [await picture(), ["10.0.0.1", "10.0.0.100", "fd00::1", "fd00::100"]];
      await remember(bench, announced);
      bench.start(CARDS);
      await bench.far("link set far0 down");
      await bench.logged(/eth2 has taken 5 addresses from eth0/);
      assert.deepEqual(await picture(), moved(before, /eth0/g));
      assert.match(await ip("rule show"), /oif eth2 lookup 700/);
      assert.match(await ip("neighbour show dev eth2"), /10.0.0.9 .*PERMANENT/);
      for (const address of announced)
        await bench.until(`the router to learn ${address}`, () => believes(bench, address, "eth2"));
      bench.start(CARDS);
      await bench.far("link set far0 up");
      await bench.logged(/eth0 works again/);
      assert.deepEqual(await picture(), before);
      assert.doesNotMatch(await ip("rule show"), /eth2/);
      await bench.far(`link set ${bench.port} nomaster`);
      await bench.logged(/eth2 has taken 5 addresses from eth0/);
      await ip("rule del priority 70\nrule del priority 70");
    },
  );
}

story("one standby serves two primaries, and each gets its own back", "veth", async (bench) => {
  const before = await picture();
  bench.start(CARDS);
  await bench.far("link set far0 down\nlink set far1 down");
  for (const name of ["eth0", "eth1"]) await bench.logged(new RegExp(`from ${name}`));
  assert.deepEqual(await picture(), moved(before, /eth[01]/g));
  await bench.far("link set far0 up");
  await bench.logged(/eth0 works again/);
  assert.deepEqual(await picture(), moved(before, /eth1/g));
});

for (const fault of ["link set eth0 down", "link del eth0"]) {
  story(
    `the routes that the kernel discards with "${fault}" are restored on the standby`,
    "veth",
    async (bench) => {
      const before = await picture();
      bench.start(CARDS);
      await ip(fault);
      await bench.logged(/from eth0/);
      assert.deepEqual(await picture(), moved(before, /eth0/g));
    },
  );
}

story("a lone machine with only IPv6 finds a silent primary by asking its router", "veth", async (bench) => {
  bench.start([primary("eth0", SIX)]);
  await bench.far("link set far0 nomaster");
  await bench.logged(/from eth0/);
  assert.deepEqual(
    bench.links.map(({ up, polled }) => [up, polled?.standbyFault]),
    [[true, ""]],
  );
});

story(
  "programs keep receiving the multicast groups that they joined on the primary",
  "veth",
  async (bench) => {
    const [four, six] = [createSocket("udp4").bind(5004).unref(), createSocket("udp6").bind(5006).unref()];
    await Promise.all([once(four, "listening"), once(six, "listening")]);
    four.addMembership("239.1.2.3", "10.0.0.1");
    six.addMembership("ff15::123", "::%eth0");
    const heard = new Set<unknown>();
    for (const socket of [four, six]) socket.on("message", () => heard.add(socket));
    bench.start(CARDS);
    await bench.far(
      "route add 239.0.0.0/8 dev lan\nroute add multicast ff15::/16 dev lan table local\nlink set far0 down",
    );
    await bench.logged(/from eth0/);
    await bench.until("both groups to arrive", async () => {
      await run(
        bench.outside([
          "bash",
          "--norc",
          "-c",
          "echo > /dev/udp/239.1.2.3/5004; echo > /dev/udp/ff15::123/5006",
        ]),
      );
      return heard.size === 2;
    });
  },
);

story("L6: a node that starts hears no probe for its address, and is found again", "veth", async (bench) => {
  const [bystander, poller] = [openPacketSocket("eth1", ETH_P_ARP), openPacketSocket("eth2", ETH_P_ARP)];
  const [askers, answerers]: [string[], unknown[]] = [[], []];
  bystander.listen(({ bytes }) => {
    const arp = parseArp(bytes);
    if (arp?.targetIp === "10.0.0.2") askers.push(arp.senderIp);
  });
  poller.listen(({ bytes }) => void answerers.push(parseArp(bytes)?.senderIp));
  await run(
    bench.outside(["sh", "-c", "cd /proc/sys/net/ipv4/conf/all; echo 1 > rp_filter; echo 2 > arp_ignore"]),
  );
  bench.start([primary("eth0", FOUR)], [{ ip: "10.0.0.2", type: "node", expected: false }]);
  await bench.until("some questions", () => askers.length > 3);
  const early = [...askers];
  await bench.far("address add 10.0.0.2/24 dev lan");
  await bench.until("an answer", () => answerers.includes("10.0.0.2"));
  for (const socket of [bystander, poller]) socket.close();
  assert.ok(!early.includes("0.0.0.0"));
});

story(
  "a standby keeps the stationary addresses despite a network manager and DHCP",
  "veth",
  async (bench) => {
    const before = await picture();
    await ip("address change 10.0.0.1/24 dev eth0 valid_lft 600 preferred_lft 600");
    bench.start(CARDS);
    await run(["sh", "-c", "echo 1 > /proc/sys/net/ipv6/conf/eth2/disable_ipv6"]);
    await bench.far("link set far0 down");
    await bench.logged(/from eth0/);
    assert.deepEqual(await picture(), moved(before, /eth0/g));
    execFileSync("ip", ["-batch", "-"], {
      input: "route del default\naddress del 10.0.0.1/24 dev eth2\naddress del fd00::1/64 dev eth2\n",
    });
    await bench.logged(/another program has removed the addresses from eth2/);
    assert.deepEqual(on("eth2").sort(), ["10.0.0.1", "10.9.0.1", "fd00::1"]);
    assert.match(await ip("route show"), /default via 10.0.0.254 dev eth2/);
  },
);

story(
  "the source stays stationary if networkd is first to see the loss of carrier",
  "veth",
  async (bench) => {
    await run(["sh", "-c", "echo 1 > /proc/sys/net/ipv4/conf/eth0/promote_secondaries"]);
    await ip("address add 10.0.0.100/24 dev eth0");
    const [before, held] = [await picture(), [] as Generator<void>[]];
    bench.held = held;
    bench.start(CARDS);
    await bench.far("link set far0 down");
    await bench.until("the switch to be due", () => held.length > 0);
    await ip("route del default\naddress del 10.0.0.1/24 dev eth0");
    Array.from(held[0]!);
    assert.deepEqual(await picture(), moved(before, /eth0/g));
  },
);

story("addresses that went to a port that still blocked are announced again", "veth", async (bench) => {
  await ip("address add 10.0.0.100/24 dev eth0");
  await bench.far("link set far2 down nomaster");
  await remember(bench, ["10.0.0.100"]);
  bench.start([primary("eth0", FOUR)]);
  await bench.far("link set far0 down\nlink set far2 up");
  await bench.logged(/from eth0/);
  await bench.far("link set far2 master lan");
  await bench.until("the router to learn", () => believes(bench, "10.0.0.100", "eth2"));
});

story(
  "a link-local address of the node file moves, and the interfaces keep their own",
  "veth",
  async (bench) => {
    await ip("address add fe80::1/64 dev eth0\nroute add fd09::/64 via fe80::fe dev eth2");
    const state = async () =>
      [await ip("address show scope link"), await ip("route show table all dev eth2")]
        .join()
        .match(/^\d+: eth\d|inet6 \S+|fd09/gm);
    await bench.until("automatic addresses", async () => (await state())?.length === 8);
    const before = await state();
    bench.start([primary("eth0", FOUR, { ip: "fe80::1", prefix: 64 })]);
    await bench.far("link set far0 down");
    await bench.logged(/eth2 has taken 3 addresses/);
    // The kernel does this with an automatic address when the carrier returns.
    await ip("address add fe80::1/64 dev eth0");
    await bench.logged(/eth0 has a stationary address again/);
    assert.deepEqual((await ip("address show to fe80::1")).match(/eth\d/g), ["eth2"]);
    await bench.far("link set far0 up");
    await bench.logged(/eth0 works again/);
    assert.deepEqual(await state(), before);
  },
);

story("a router that the kernel has resolved is the second witness of a suspect", "veth", async (bench) => {
  await ip("neighbour replace 10.0.0.254 lladdr 02:00:00:00:00:fe nud stale dev eth0");
  await bench.far("link set far0 nomaster");
  const plain = { name: "eth0", role: "primary", stationary: FOUR, addresses: [FOUR] } as const;
  bench.start([plain], [{ ip: "10.0.0.2", type: "node", expected: true }], ["eth0"]);
  await bench.until("eth0 to be down", () => bench.links[0]?.up === false);
});

const MANY = Array.from({ length: 100 }, (_, i) => `10.0.0.${100 + i}`);

/** Runs the first batch of a switch of many addresses, and returns the rest of it. */
async function halfSwitched(bench: SwitchBench): Promise<Generator<void>> {
  const held: Generator<void>[] = [];
  await ip(MANY.map((address) => `address add ${address}/24 dev eth0`).join("\n"));
  bench.held = held;
  bench.start(CARDS);
  await bench.far("link set far0 down");
  await bench.until("the switch to be due", () => held.length > 0);
  bench.held = null;
  held[0]!.next();
  assert.ok(on("eth2").includes("10.0.0.100") && on("eth0").includes("10.0.0.199"));
  return held[0]!;
}

story("L1: behind a closed gate, a switch announces no floating address", "veth", async (bench) => {
  const gate = createGate({ node: "alpha", cards: allInterfaceNames(CARDS), guard: "on" });
  await gate.arm(MANY, false);
  await remember(bench, ["10.0.0.1", ...MANY]);
  Array.from(await halfSwitched(bench));
  const learned = (await bench.far("neighbour show 10.0.0.0/24"))
    .split("\n")
    .filter((line) => line.includes(macOf("eth2")));
  assert.deepEqual(
    learned.map((line) => line.split(" ")[0]),
    ["10.0.0.1"],
  );
  // Synchronous, or the standby would put its addresses back while the flush still removes them.
  execFileSync("ip", ["address", "flush", "dev", "eth2"]);
  await gate.remove();
  gate.close();
});

story("L2: an address that is removed during a switch does not come back", "veth", async (bench) => {
  const rest = await halfSwitched(bench);
  await ip("address del 10.0.0.199/24 dev eth0");
  Array.from(rest);
  assert.deepEqual(
    MANY.filter((address) => !on("eth2").includes(address)),
    ["10.0.0.199"],
  );
});

story(
  "L3: the next daemon finishes a switch, and repeats it after a network manager",
  "veth",
  async (bench) => {
    await halfSwitched(bench);
    bench.start(CARDS);
    await bench.logged(/from eth0/);
    assert.deepEqual([on("eth0"), on("eth2").length], [[], MANY.length + 3]);
    const switched = await picture();
    await ip("address add 10.0.0.1/24 dev eth0");
    await bench.logged(/eth0 has a stationary address again/);
    assert.deepEqual(await picture(), switched);
  },
);
