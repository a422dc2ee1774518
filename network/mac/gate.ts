/** The part of the gate that filters floating MAC addresses (E1). */
import { LeaseholdError } from "../../errors.ts";
import { isIn, meta, payload, verdict } from "../kernel/expressions.ts";
import { listLinkDetails } from "../kernel/linkcontrol.ts";
import type { Change } from "../kernel/nfnetlink.ts";
import { type ChainSpec, extendTable, type SetSpec, type TableSpec } from "../kernel/nftables.ts";
import { openRoute } from "../kernel/rtnetlink.ts";
import { isMacvlanName, parseMark } from "./marks.ts";

export const MACS = "macs";
const SET: SetSpec = { name: MACS, key: "mac", timeouts: false };

const chain = (hook: "ingress" | "egress"): ChainSpec => ({
  name: `${hook}_mac`,
  hook,
  priority: -499,
  rules: [
    [meta(hook === "ingress" ? "iif" : "oif"), isIn("live"), verdict("accept")],
    [payload("link", hook === "ingress" ? 0 : 6, 6), isIn(MACS), verdict("drop")],
  ],
});
const CHAINS = [chain("ingress"), chain("egress")];

/** Tells the MAC addresses in the gate's list from the IP addresses. */
export const isMac = (text: string): boolean => text.length === 17 && /^(\w\w:){5}\w\w$/.test(text);

export const withMacFilter = (spec: TableSpec): TableSpec =>
  spec.table.family === "netdev"
    ? { ...spec, sets: [...spec.sets, SET], chains: [...spec.chains, ...CHAINS] }
    : spec;

/** Adds the filter to the existing netdev table, so an open gate stays open. */
export const addMacFilter = (spec: TableSpec): Change[] =>
  extendTable({ ...spec, sets: [SET], chains: CHAINS });

/** Throws if gating these would silence this machine's own traffic (E2). */
export function refuseOwnMacs(macs: readonly string[]): void {
  if (macs.length === 0) return;
  const socket = openRoute();
  try {
    const own = listLinkDetails(socket).find(
      ({ mac, alias, name }) => macs.includes(mac) && parseMark(alias) === null && !isMacvlanName(name),
    );
    if (own === undefined) return;
    throw new LeaseholdError(
      "kernel",
      `${own.mac} is the MAC address of this node's interface ${own.name}, so it cannot float; ` +
        `choose another, or name ${own.name} under macTakeover in the node file`,
    );
  } finally {
    socket.close();
  }
}
