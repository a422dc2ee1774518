/** Concludes from a survey which interfaces share a net, what is miswired, and what could be a standby. Pure. */
import { inSubnet } from "../../consensus/ledger/subnet.ts";
import type { Cidr, NetworkInterface } from "../port.ts";
import type { Station } from "./types.ts";

export interface Surveyed {
  readonly name: string;
  readonly mac: string;
  readonly linkType: string;
  readonly mtu: number;
  readonly up: boolean;
  readonly carrier: boolean;
  /** The bond or bridge whose port it is, or null. */
  readonly portOf: string | null;
  readonly inVrf: boolean;
  /** Without those that IPv6 has configured by itself. */
  readonly addresses: readonly Cidr[];
  /** This machine's interfaces whose broadcasts arrived here. */
  readonly hears: readonly string[];
  /** The polled interfaces of other nodes that answered here. */
  readonly stations: readonly Station[];
}

export interface Findings {
  readonly problems: string[];
  readonly warnings: string[];
}

/** An entry of the node file's `cards`. */
export interface Proposed {
  readonly name: string;
  readonly addresses: readonly Cidr[];
  readonly standby: string | null;
}

export const canBeSurveyed = (link: Pick<Surveyed, "linkType" | "portOf" | "up" | "carrier">): boolean =>
  link.linkType === "Ethernet" && link.portOf === null && link.up && link.carrier;

const cidrText = ({ ip, prefix }: Cidr): string => `${ip}/${prefix}`;
const meet = (a: Surveyed, b: Surveyed): boolean => a.hears.includes(b.name) || b.hears.includes(a.name);

/** The bridged nets, each with its interfaces. */
export function netsOf(links: readonly Surveyed[]): Surveyed[][] {
  const left = new Set(links.filter(canBeSurveyed));
  const nets: Surveyed[][] = [];
  for (const first of left) {
    const net = [first];
    left.delete(first);
    for (const member of net)
      for (const other of left) if (meet(member, other) && left.delete(other)) net.push(other);
    nets.push(net);
  }
  return nets;
}

/** Why the two can never replace each other, or null. */
function mismatch(primary: Surveyed, standby: Surveyed): string | null {
  if (primary.linkType !== "Ethernet" || standby.linkType !== "Ethernet")
    return (
      `its link type is ${standby.linkType} and that of ${primary.name} is ${primary.linkType}; ` +
      "expected Ethernet for both"
    );
  const enslaved = [primary, standby].find(({ inVrf }) => inVrf);
  if (enslaved !== undefined)
    return `${enslaved.name} is in a VRF, where a local switch is not supported; put a bond into the VRF instead`;
  if (standby.portOf !== null)
    return `it is a port of ${standby.portOf}; name ${standby.portOf} or another interface`;
  if (standby.mac === primary.mac) return `both have the MAC address ${primary.mac}; give it one of its own`;
  if (standby.mtu < primary.mtu)
    return `its MTU is only ${standby.mtu}; raise it with: ip link set ${standby.name} mtu ${primary.mtu}`;
  return null;
}

function whyUnfit(card: NetworkInterface, primary: Surveyed, standby: Surveyed): string | null {
  const different = mismatch(primary, standby);
  if (different !== null) return different;
  const isSwitched = standby.addresses.some(({ ip }) => ip === card.stationary.ip);
  const same = standby.addresses.find(({ ip }) => card.addresses.some((own) => inSubnet(ip, own)));
  if (same !== undefined && !isSwitched)
    return `it has ${cidrText(same)} in the same subnet; remove that address, or give it one in another subnet`;
  // A primary that has failed silently hears nothing either.
  if (isSwitched || !canBeSurveyed(primary) || !canBeSurveyed(standby) || meet(primary, standby)) return null;
  const where =
    standby.hears.length > 0
      ? `that of ${standby.hears.join(" and ")}`
      : "or one of the two passes no traffic";
  return `it is on another net, ${where}; check its cable and the VLAN of its switch port`;
}

/** Problems are standbys that cannot work. A pulled cable is only a warning, because it may come back. */
export function judgeStandbys(cards: readonly NetworkInterface[], links: readonly Surveyed[]): Findings {
  const found: Findings = { problems: [], warnings: [] };
  for (const card of cards) {
    if (card.standby === undefined) continue;
    const { name, addresses } = card.standby;
    const [primary, standby] = [card.name, name].map((each) => links.find((link) => link.name === each));
    const warn = (text: string): void =>
      void found.warnings.push(`${name}, the standby of ${card.name}, ${text}`);
    if (standby === undefined) {
      warn(`does not exist; this machine has ${links.map((link) => link.name).join(", ")}`);
      continue;
    }
    const unfit = primary === undefined ? null : whyUnfit(card, primary, standby);
    if (unfit !== null) found.problems.push(`${name} cannot stand by for ${card.name}: ${unfit}`);
    else if (!standby.up)
      warn(`is down, so its net is not verified; bring it up with: ip link set ${name} up`);
    else if (!standby.carrier) warn("has no cable");
    else if (standby.addresses.some(({ ip }) => ip === card.stationary.ip)) warn("carries its addresses now");
    for (const own of addresses) {
      if (!standby.addresses.some(({ ip }) => ip === own.ip))
        warn(`lacks its own address; add it with: ip addr add ${cidrText(own)} dev ${name}`);
    }
  }
  return found;
}

/** Networks that are meant to be separate and are one, links that work one way, and crossed cables. */
export function miswiring(cards: readonly NetworkInterface[], links: readonly Surveyed[]): string[] {
  const meant = primariesOf(cards, links);
  return netsOf(links).flatMap((net) => {
    const here = meant.filter(({ name }) => net.some((link) => link.name === name));
    const found: string[] = [];
    // Primaries that share a standby are on one net by intention.
    if (new Set(here.map(({ name, standby }) => standby ?? name)).size > 1)
      found.push(
        `${here.map(({ name }) => name).join(" and ")} are on one bridged net; ` +
          "they are not separate networks, and one loop or storm stops both; " +
          "separate them, or name one as the standby of the other in the node file",
      );
    for (const link of net) {
      for (const other of net.filter(
        (each) => link.hears.includes(each.name) && !each.hears.includes(link.name),
      ))
        found.push(`frames pass from ${other.name} to ${link.name} but not back; check both cables`);
      for (const { node, name, address } of here.some((each) => each.name === link.name)
        ? link.stations
        : []) {
        const home = meant.find(({ addresses }) => addresses.some((own) => inSubnet(address.ip, own)));
        if (home !== undefined && !here.includes(home))
          found.push(`${name} of ${node} is on the net of ${link.name}, and belongs on that of ${home.name}`);
      }
    }
    return found;
  });
}

/** The node file's primaries. Without any, each interface that has an address. */
function primariesOf(cards: readonly NetworkInterface[], links: readonly Surveyed[]): Proposed[] {
  if (cards.length > 0)
    return cards.map(({ name, addresses, standby }) => ({ name, addresses, standby: standby?.name ?? null }));
  return links.filter(canBeSurveyed).flatMap(({ name, addresses }) => {
    const firsts = [false, true].flatMap((six) => addresses.find(({ ip }) => ip.includes(":") === six) ?? []);
    return firsts.length === 0 ? [] : [{ name, addresses: firsts, standby: null }];
  });
}

/** Why the further interfaces on the net of a primary without a standby are not proposed as one. */
export function passedOver(cards: readonly NetworkInterface[], links: readonly Surveyed[]): string[] {
  const proposed = propose(cards, links);
  const further = links.filter(
    ({ name }) => !proposed.some((entry) => entry.name === name || entry.standby === name),
  );
  return proposed.flatMap(({ name, standby }) => {
    const primary = links.find((link) => link.name === name);
    if (standby !== null || primary === undefined) return [];
    return further
      .filter((other) => meet(primary, other))
      .map((other) => {
        const why = mismatch(primary, other) ?? `it has ${other.addresses.map(cidrText).join(" and ")}`;
        return `${other.name} is on the net of ${name}, but is not proposed as its standby: ${why}`;
      });
  });
}

/** Keeps each standby that may work, and gives the other primaries a spare interface of their net. */
export function propose(cards: readonly NetworkInterface[], links: readonly Surveyed[]): Proposed[] {
  const meant = primariesOf(cards, links);
  const spares = links.filter(
    (link) => link.addresses.length === 0 && !meant.some(({ name }) => name === link.name),
  );
  const primaries = meant.map((entry, i) => {
    const card = cards[i];
    if (card?.standby !== undefined && judgeStandbys([card], links).problems.length === 0) return entry;
    const primary = links.find(({ name }) => name === entry.name);
    const spare = spares.find(
      (each) => primary !== undefined && meet(primary, each) && mismatch(primary, each) === null,
    );
    return { ...entry, standby: spare?.name ?? null };
  });
  const withAddress = [...new Set(primaries.map(({ standby }) => standby))].flatMap((name) => {
    const addresses = cards.find(({ standby }) => standby?.name === name)?.standby?.addresses ?? [];
    return name === null || addresses.length === 0 ? [] : [{ name, addresses, standby: null }];
  });
  return [...primaries, ...withAddress];
}
