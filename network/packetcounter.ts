/**
 * Counts IPv4 packets from hosts outside the cluster, with one nftables rule per interface. The rule runs
 * last, so a counted packet has passed the driver and every firewall rule.
 *
 * IPv6 is not counted: the peer has IPv6 addresses that no document names, and would look like another host.
 * A node with an IPv6-only interface does not use the counter.
 */
import { gateTable } from "./gatetable.ts";
import { perform } from "./guardselftest.ts";
import {
  counter,
  type Expression,
  equals,
  isIn,
  kindOf,
  meta,
  payload,
  UNICAST,
  verdict,
} from "./kernel/expressions.ts";
import { addressBytes } from "./kernel/ipv6.ts";
import { attributeText, listAttributes, type NetlinkSocket, parseAttributes } from "./kernel/netlink.ts";
import { type Change, openNfnetlink, type Table } from "./kernel/nfnetlink.ts";
import { changeElements, dropTable, makeTable, readRules } from "./kernel/nftables.ts";
import { KernelError } from "./kernel/syscalls.ts";

export interface PacketCounter {
  /** How many packets have come so far; it only grows. Throws KernelError when the table is gone. */
  count(): number;
  /** Counts no more, and leaves nothing behind. Never throws. */
  close(): void;
}

/** Runs after other programs' chains. */
const LAST = 0x7fff_fffe;
const NEAR = "near";
const IPV4 = [meta("nfproto"), equals(Buffer.from([2]))];
const SENDER = payload("network", 12, 4);

const rulesOf = (interfaces: readonly string[]): (readonly Expression[])[] => [
  [...IPV4, SENDER, isIn(NEAR), verdict("accept")],
  ...interfaces.map((iface) => [
    ...IPV4,
    meta("iifname"),
    equals(Buffer.concat([Buffer.from(iface), Buffer.alloc(16)], 16)),
    // Never local, so what this node sent and heard itself does not count.
    kindOf("source"),
    equals(UNICAST),
    counter,
  ]),
];

function tableOf(table: Table, interfaces: readonly string[], near: readonly string[]): Change[] {
  const keys = [...new Set(near)].map(addressBytes).filter((key) => key.length === 4);
  return [
    ...makeTable({
      table,
      devices: [],
      sets: [{ name: NEAR, key: "ipv4", timeouts: false }],
      chains: [{ name: "input", hook: "input", priority: LAST, rules: rulesOf(interfaces) }],
    }),
    ...changeElements(
      "add",
      table,
      NEAR,
      keys.map((key) => key.toString("hex")),
    ),
  ];
}

/**
 * Starts counting in the current network namespace. `near` lists the sources to ignore: the cluster's
 * stationary and floating addresses. Throws KernelError, or LeaseholdError "invalid-argument".
 */
export function countPackets(
  node: string,
  interfaces: readonly string[],
  near: readonly string[],
): PacketCounter {
  const table: Table = { family: "inet", name: `${gateTable(node)}-heard` };
  const socket = openNfnetlink();
  try {
    perform(socket, tableOf(table, interfaces, near), "creating the IP packet counter");
  } catch (error) {
    socket.close();
    throw error;
  }
  return {
    count: () => packetsOf(socket, table, interfaces.length),
    close: () => {
      try {
        perform(socket, dropTable(table), "removing the IP packet counter");
      } catch (error) {
        if (!(error instanceof KernelError)) throw error;
      } finally {
        socket.close();
      }
    },
  };
}

function packetsOf(socket: NetlinkSocket, table: Table, interfaces: number): number {
  let sum = 0;
  let counters = 0;
  for (const rule of readRules(socket, table)) {
    for (const [, said] of listAttributes(rule.get(4) ?? Buffer.alloc(0))) {
      const fields = parseAttributes(said);
      if (attributeText(fields.get(1)) !== counter.name) continue;
      const packets = parseAttributes(fields.get(2) ?? Buffer.alloc(0)).get(2);
      if (packets === undefined) continue;
      sum += Number(packets.readBigUInt64BE());
      counters += 1;
    }
  }
  if (counters !== interfaces)
    throw new KernelError(`reading the IP packet counter: the table ${table.name} was changed`, "ENOENT");
  return sum;
}
