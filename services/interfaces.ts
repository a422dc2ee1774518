/**
 * Tracks which interfaces can carry an address. A link counts as down at once, and as up only after it has
 * been steady, so that a flapping link does not make groups flap. Pure.
 */

import type { Millis } from "../consensus/core/types.ts";
import type { PolledFact } from "../consensus/ledger/commands.ts";
import { POLLED_FROM } from "../consensus/ledger/levels.ts";
import { polledText } from "../consensus/ledger/polled.ts";
import { inSubnet } from "../consensus/ledger/subnet.ts";
import { type GroupSpec, type InterfaceFact, subnetsOf } from "../consensus/ledger/types.ts";
import { type NetworkChange, type NetworkInterface, subnetsOn } from "../network/port.ts";
import type { HolderAction } from "./types.ts";

export interface InterfaceState {
  readonly card: NetworkInterface;
  /** Null until the kernel has reported the link. */
  up: boolean | null;
  gone: boolean;
  /** When a link that has regained its carrier will count as up. */
  upAt: Millis | null;
  polled: PolledFact | undefined;
  unaddressed: boolean;
}

export const newInterfaces = (interfaces: readonly NetworkInterface[]): InterfaceState[] =>
  interfaces.map((iface) => ({
    card: iface,
    up: null,
    gone: false,
    upAt: null,
    polled: undefined,
    unaddressed: false,
  }));

/** A link must be up for this many TTLs before it is used again. */
const STEADY_TTLS = 2;

export function takeLink(
  interfaces: readonly InterfaceState[],
  change: Omit<Extract<NetworkChange, { type: "link" }>, "type">,
  at: { readonly now: Millis; readonly ttl: Millis },
): HolderAction[] {
  const local = interfaces.find(({ card }) => card.name === change.card);
  if (local === undefined) return [];
  // The carrier alone says too little about an interface that has a standby, or that was found silent (L5).
  const isSilent = local.polled !== undefined && local.upAt === null;
  if (change.polled === undefined && (local.card.standby !== undefined || isSilent)) return [];
  local.gone = change.gone;
  const up = change.up && !change.gone;
  const fault = `${change.card} works again, and is used once it is steady`;
  local.polled = change.polled ?? (up && !local.up && local.polled ? { ...local.polled, fault } : undefined);
  if (local.up === null) {
    local.up = up;
    return up ? [] : [tell("warn", describeInterface(local))];
  }
  if (!up) {
    local.upAt = null;
    if (!local.up) return [];
    local.up = false;
    return [tell("warn", describeInterface(local))];
  }
  if (!local.up) local.upAt ??= at.now + STEADY_TTLS * at.ttl;
  return [];
}

export function takeStationary(
  interfaces: readonly InterfaceState[],
  { card, unaddressed }: Extract<NetworkChange, { type: "stationary" }>,
): HolderAction[] {
  for (const local of interfaces) if (local.card.name === card) local.unaddressed = unaddressed;
  return [];
}

/** The state that counts for groups: a working link without a stationary address has failed. */
export function inEffect(local: InterfaceState): InterfaceState {
  if (!local.unaddressed || local.up !== true) return local;
  const fault = `${local.card.name} has no stationary address`;
  const { standby = "", standbyFault = "" } = local.polled ?? {};
  return { ...local, up: false, polled: { fault, standby, standbyFault, switched: false } };
}

/** Marks the links that have been steady for long enough as up. */
export function settleInterfaces(interfaces: readonly InterfaceState[], now: Millis): HolderAction[] {
  const actions: HolderAction[] = [];
  for (const local of interfaces) {
    if (local.upAt === null || now < local.upAt) continue;
    local.up = true;
    local.upAt = null;
    const { card, polled } = local;
    const how = polled === undefined ? "has carrier again" : "is steady again";
    actions.push(tell("info", `${card.name} ${polled?.switched ? "is served by its standby" : how}`));
    if (card.standby === undefined) local.polled = undefined;
  }
  return actions;
}

const tell = (level: "info" | "warn", text: string): HolderAction => ({
  type: "note",
  level,
  group: null,
  text,
});

export function describeInterface({ card, gone, up, polled }: InterfaceState): string {
  if (up === true) return `${card.name} is up`;
  const faults = [polled?.fault, polled?.standbyFault].filter(Boolean);
  if (faults.length > 0) return faults.join(", and ");
  return gone ? `${card.name} is gone` : `${card.name} has no carrier`;
}

/** Whether the interface for this address was deleted or renamed. */
export const isInterfaceGone = (interfaces: readonly InterfaceState[], ip: string): boolean =>
  interfaces.some(({ gone }) => gone) &&
  interfaces.find(({ card }) => subnetsOn(card).some((address) => inSubnet(ip, address)))?.gone === true;

/** The first interface that the group needs and that is known to be down; null if there is none. */
export function brokenInterface(
  interfaces: readonly InterfaceState[],
  spec: GroupSpec,
): InterfaceState | null {
  // Fast path: this runs for each group at each turn, and usually no link is down.
  if (!interfaces.some(({ up, unaddressed }) => up === false || unaddressed)) return null;
  for (const { ip } of subnetsOf(spec)) {
    const local = interfaces.find(({ card }) => subnetsOn(card).some((address) => inSubnet(ip, address)));
    const state = local && inEffect(local);
    if (state?.up === false) return state;
  }
  return null;
}

/** The interfaces as the ledger should record them; null until the kernel has reported them all. */
export function factsOf(interfaces: readonly InterfaceState[], level: number): InterfaceFact[] | null {
  const facts: InterfaceFact[] = [];
  for (const { card, up, polled } of interfaces.map(inEffect)) {
    if (up === null) return null;
    facts.push({
      name: card.name,
      role: card.role,
      addresses: subnetsOn(card),
      up,
      ...(level >= POLLED_FROM && polled && { polled }),
    });
  }
  return facts;
}

/** Whether the ledger's record of these interfaces is up to date. */
export function areShown(
  interfaces: readonly InterfaceState[],
  facts: readonly InterfaceFact[] | null,
  level: number,
): boolean {
  if (facts === null || facts.length !== interfaces.length) return false;
  return interfaces.every((local, index) => {
    const { card, up, polled } = inEffect(local);
    const fact = facts[index]!;
    if (level >= POLLED_FROM && polledText(polled) !== polledText(fact.polled)) return false;
    return card.name === fact.name && up === fact.up && sameAddresses(subnetsOn(card), fact.addresses);
  });
}

const sameAddresses = (a: InterfaceFact["addresses"], b: InterfaceFact["addresses"]): boolean =>
  a === b ||
  (a.length === b.length &&
    a.every(({ ip, prefix }, index) => ip === b[index]!.ip && prefix === b[index]!.prefix));
