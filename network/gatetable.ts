/**
 * The gate's tables as data. Each guarded interface has a netdev hook, which sees every frame. An inet and an
 * arp table cover this machine's own traffic on all other interfaces (G5).
 */

import {
  type Expression,
  equals,
  isIn,
  kindOf,
  LOCAL,
  meta,
  payload,
  verdict,
} from "./kernel/expressions.ts";
import { macBytes } from "./kernel/ipv4.ts";
import { addressHex, type Family } from "./kernel/ipv6.ts";
import { type LeaseSets, leaseSets } from "./kernel/leasesets.ts";
import type { Change, Table } from "./kernel/nfnetlink.ts";
import {
  type ChainSpec,
  changeElements,
  makeTable,
  type SetSpec,
  type TableSpec,
} from "./kernel/nftables.ts";
import { presentInterfaces } from "./links.ts";
import { isMac, MACS } from "./mac/gate.ts";

/** The name of a node's tables. */
export const gateTable = (node: string): string => `leasehold-${node.replaceAll(/[^A-Za-z0-9_.-]/g, "_")}`;

/** The name of the address block's tables, which never open. */
export const blockTableOf = (name: string): string => `${name}-bar`;

/** An interface that is there. */
export interface GuardedInterface {
  readonly name: string;
  readonly index: number;
}

/** One name in three families. */
export interface GateTables {
  /** On the guarded interfaces. Released builds know this one alone, so its shape stays as it is. */
  readonly cards: Table;
  /** IPv4 and IPv6 by every other interface. */
  readonly elsewhere: Table;
  /** ARP by every other interface. */
  readonly arp: Table;
}
export const gateTables = (name: string): GateTables => ({
  cards: { family: "netdev", name },
  elsewhere: { family: "inet", name },
  arp: { family: "arp", name },
});

/** The managed addresses, by family. */
export const MANAGED = { 4: "managed", 6: "managed6" } as const;

const IPV4 = Buffer.from([0x08, 0x00]);
const ARP = Buffer.from([0x08, 0x06]);
const IPV6 = Buffer.from([0x86, 0xdd]);
const ICMPV6 = Buffer.from([58]);
const SOLICITATION = Buffer.from([135]);
const ADVERTISEMENT = Buffer.from([136]);

/** A packet of this protocol with a managed address at this place of its header. */
const packet = (protocol: Buffer, offset: number): Expression[] => {
  const six = protocol === IPV6;
  const address = payload("network", offset, six ? 16 : 4);
  return [meta("protocol"), equals(protocol), address, isIn(MANAGED[six ? 6 : 4])];
};

/** A neighbour message whose target is managed; extension headers are skipped by the kernel. */
const neighbour = (type: Buffer): Expression[] => [
  meta("protocol"),
  equals(IPV6),
  meta("l4proto"),
  equals(ICMPV6),
  payload("transport", 0, 1),
  equals(type),
  payload("transport", 8, 16),
  isIn(MANAGED[6]),
];

const ARP_SENDER = 14;
const ARP_TARGET = 24;
const SOURCE = { 4: 12, 6: 8 } as const;
const DESTINATION = { 4: 16, 6: 24 } as const;
const accept = verdict("accept");
const drop = verdict("drop");
/** Runs before other programs' chains. */
const FIRST = -500;
/** Runs after other programs' chains, when a packet has its final addresses. */
const LAST = 0x7fff_fffe;

/**
 * Drops only traffic that would serve a managed address: incoming packets to it and outgoing packets from it.
 * The opposite directions pass, because this machine may be a client of another holder, or probe for it.
 *
 * Another holder's announcement has the address as sender and target. It passes, so that this machine learns
 * of the move; a reply would be dropped on egress. An IPv6 advertisement may name the managed address only as
 * its target, so the target is checked too.
 */
const ON_INTERFACES: readonly ChainSpec[] = [
  {
    name: "ingress",
    hook: "ingress",
    priority: FIRST,
    rules: [
      [meta("iif"), isIn("live"), accept],
      [...packet(IPV4, DESTINATION[4]), drop],
      [...packet(ARP, ARP_SENDER), accept],
      [...packet(ARP, ARP_TARGET), drop],
      [...packet(IPV6, DESTINATION[6]), drop],
      [...neighbour(SOLICITATION), drop],
    ],
  },
  {
    name: "egress",
    hook: "egress",
    priority: FIRST,
    rules: [
      [meta("oif"), isIn("live"), accept],
      [...packet(IPV4, SOURCE[4]), drop],
      [...packet(ARP, ARP_SENDER), drop],
      [...packet(IPV6, SOURCE[6]), drop],
      [...neighbour(ADVERTISEMENT), drop],
    ],
  },
];

/**
 * Accepts if the gate is open or the interface has its own hook. The name must match too, because a hook does
 * not follow a renamed interface.
 */
const judgedAlready = (way: "in" | "out"): Expression[][] => [
  [meta("nfproto"), isIn("live"), accept],
  [
    meta(way === "in" ? "iif" : "oif"),
    isIn("cards"),
    meta(`${way === "in" ? "i" : "o"}ifname`),
    isIn("names"),
    accept,
  ],
];

/** The kernel's NFPROTO numbers. */
const PROTOCOL = { 4: Buffer.from([2]), 6: Buffer.from([10]), arp: Buffer.from([3]) } as const;

const ip = (family: Family, places: typeof SOURCE | typeof DESTINATION): Expression[] => [
  meta("nfproto"),
  equals(PROTOCOL[family]),
  payload("network", places[family], family === 4 ? 4 : 16),
  isIn(MANAGED[family]),
];
const isOurs = (end: "source" | "destination"): Expression[] => [kindOf(end), equals(LOCAL)];

/**
 * This machine may forward packets between its containers and another holder. Those pass, because the address
 * is not local. A reply from a container's published port gets the managed address only by NAT, so the last
 * chain runs after NAT.
 */
const ELSEWHERE: readonly ChainSpec[] = [
  {
    name: "in",
    hook: "prerouting",
    priority: FIRST,
    rules: [
      ...judgedAlready("in"),
      [...ip(4, DESTINATION), ...isOurs("destination"), drop],
      [...ip(6, DESTINATION), ...isOurs("destination"), drop],
    ],
  },
  {
    name: "out",
    hook: "output",
    priority: FIRST,
    rules: [
      ...judgedAlready("out"),
      [...ip(4, SOURCE), drop],
      [...ip(6, SOURCE), drop],
      [...neighbour(ADVERTISEMENT), drop],
    ],
  },
  {
    name: "translated",
    hook: "postrouting",
    priority: LAST,
    rules: [
      ...judgedAlready("out"),
      [...ip(4, SOURCE), ...isOurs("source"), drop],
      [...ip(6, SOURCE), ...isOurs("source"), drop],
    ],
  },
];

const ARP_ELSEWHERE: readonly ChainSpec[] = [
  {
    name: "in",
    hook: "input",
    priority: FIRST,
    rules: [
      ...judgedAlready("in"),
      [payload("network", ARP_SENDER, 4), isIn(MANAGED[4]), accept],
      [payload("network", ARP_TARGET, 4), isIn(MANAGED[4]), drop],
    ],
  },
  {
    name: "out",
    hook: "output",
    priority: FIRST,
    rules: [...judgedAlready("out"), [payload("network", ARP_SENDER, 4), isIn(MANAGED[4]), drop]],
  },
];

const managedSet = (family: Family): SetSpec => ({
  name: MANAGED[family],
  key: family === 4 ? "ipv4" : "ipv6",
  timeouts: false,
});
const ELSEWHERE_SETS: readonly SetSpec[] = [
  { name: "live", key: "protocol", timeouts: true },
  { name: "cards", key: "card", timeouts: false },
  { name: "names", key: "interfaceName", timeouts: false },
];

/** The tables of a gate on `interfaces`, in the order of `GateTables`. */
export function gateSpecs(name: string, interfaces: readonly GuardedInterface[]): readonly TableSpec[] {
  const tables = gateTables(name);
  return [
    {
      table: tables.cards,
      devices: interfaces.map((iface) => iface.name),
      sets: [
        managedSet(4),
        managedSet(6),
        { name: "armed", key: "card", timeouts: true },
        { name: "live", key: "card", timeouts: true },
      ],
      chains: ON_INTERFACES,
    },
    {
      table: tables.elsewhere,
      devices: [],
      sets: [managedSet(4), managedSet(6), ...ELSEWHERE_SETS],
      chains: ELSEWHERE,
    },
    { table: tables.arp, devices: [], sets: [managedSet(4), ...ELSEWHERE_SETS], chains: ARP_ELSEWHERE },
  ];
}

/** The permanent elements of each set, by set name. A key is in hex. */
export type Contents = Readonly<Record<string, ReadonlySet<string>>>;

/** The inet and arp tables exempt loopback traffic: no other machine sees it. */
const LOOPBACK: GuardedInterface = { name: "lo", index: 1 };

/** The named interfaces that exist. Until one appears, the gate attaches to the loopback. */
export function guardedInterfaces(names: readonly string[]): readonly GuardedInterface[] {
  const present = presentInterfaces(names);
  return present.length > 0 ? present : [LOOPBACK];
}

const keyed = (keys: readonly Buffer[]): ReadonlySet<string> =>
  new Set(keys.map((key) => key.toString("hex")));

/** Throws LeaseholdError "invalid-argument" for what is no address. */
export function contentsOf(managed: readonly string[], interfaces: readonly GuardedInterface[]): Contents {
  const keys = managed.filter((each) => !isMac(each)).map(addressHex);
  return {
    [MANAGED[4]]: new Set(keys.filter((key) => key.length === 8)),
    [MANAGED[6]]: new Set(keys.filter((key) => key.length === 32)),
    ...contentsBesideIps(managed, interfaces),
  };
}

export function contentsBesideIps(
  managed: readonly string[],
  interfaces: readonly GuardedInterface[],
): Contents {
  const judged = [LOOPBACK, ...interfaces];
  return {
    [MACS]: keyed(managed.filter(isMac).map(macBytes)),
    cards: keyed(judged.map(({ index }) => indexKey(index))),
    names: keyed(judged.map(({ name }) => Buffer.concat([Buffer.from(name), Buffer.alloc(16)], 16))),
  };
}

export function indexKey(index: number): Buffer {
  const key = Buffer.alloc(4);
  key.writeUInt32LE(index);
  return key;
}

/** These tables with these contents, shut, in place of whatever had their names. */
export const makeTables = (specs: readonly TableSpec[], contents: Contents): Change[] =>
  specs.flatMap((spec) => [
    ...makeTable(spec),
    ...spec.sets
      .filter(({ timeouts }) => !timeouts)
      .flatMap(({ name }) => changeElements("add", spec.table, name, [...(contents[name] ?? [])])),
  ]);

/** The sets whose elements open and shut a gate on `interfaces`, of which `added` are not open yet. */
export function gateSets(
  name: string,
  interfaces: readonly GuardedInterface[],
  added: readonly GuardedInterface[] = [],
): LeaseSets {
  const { cards: first, elsewhere, arp } = gateTables(name);
  return leaseSets(
    { table: first, keys: interfaces.map(({ index }) => indexKey(index)) },
    [
      { table: elsewhere, keys: [PROTOCOL[4], PROTOCOL[6]] },
      { table: arp, keys: [PROTOCOL.arp] },
    ],
    added.map(({ index }) => indexKey(index)),
  );
}
