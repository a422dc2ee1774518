/** `leasehold net needs-mac`: tests whether the neighbours follow an announcement, and says what to configure. */
import { formatAddress, inSubnet, parseAddress } from "../../configuration/addresses.ts";
import { LeaseholdError } from "../../errors.ts";
import { createAnnouncer } from "../../network/announce.ts";
import { canonical, familyOf } from "../../network/kernel/ipv6.ts";
import { listLinkDetails } from "../../network/kernel/linkcontrol.ts";
import { listNeighbours } from "../../network/kernel/neighbourtable.ts";
import { listRoutes } from "../../network/kernel/routes.ts";
import { listAddresses, openRoute } from "../../network/kernel/rtnetlink.ts";
import { parseMark } from "../../network/mac/marks.ts";
import { ANSWER_WITHIN_MS, type Survey, survey } from "../../network/mac/survey.ts";
import type { Cidr } from "../../network/port.ts";
import { networkOf } from "../../network/upkeep/routeplan.ts";
import { EXIT, print, table } from "../output.ts";

export interface NeedsMacOptions {
  readonly card?: string;
  readonly address?: string;
  readonly json?: boolean;
}

/** Switches limit the rate of ARP. */
const KNOWN_NEIGHBOURS_MAX = 6;
const SPARE_TRIES = 8;

const FOLLOWS = {
  announcement: "follows an announcement",
  refresh: "ignores an announcement, follows a refresh",
  nothing: "keeps the old MAC address",
  unknown: "does not answer pings",
} as const;

export function advise({ neighbours, secondMac }: Survey): { readonly use: string; readonly advice: string } {
  const that = (kind: keyof typeof FOLLOWS): string[] =>
    neighbours.filter(({ follows }) => follows === kind).map(({ ip }) => ip);
  if (that("unknown").length === neighbours.length)
    return { use: "unknown", advice: "No neighbour answered. Name one that answers pings." };
  const refresh = `refresh: [${that("refresh").join(", ")}]`;
  const refreshSuffices = that("nothing").length === 0;
  if (refreshSuffices && that("refresh").length === 0)
    return {
      use: "plain",
      advice: "The neighbours that answered follow announcements. The MAC address need not move.",
    };
  if (secondMac) {
    const otherwise = refreshSuffices ? ` For these neighbours alone, \`${refresh}\` works too.` : "";
    return { use: "mac", advice: `Move the MAC address: give the address \`mac: own\`.${otherwise}` };
  }
  const why = "The switch port drops a second MAC address, so `mac: own` alone cannot work.";
  if (refreshSuffices) return { use: "refresh", advice: `${why} Give the address \`${refresh}\`.` };
  return {
    use: "dedicated",
    advice: `${why} Allow that on the port, or use dedicated interfaces (macTakeover).`,
  };
}

/** Chooses the subnet from the arguments, or else that of the first gateway or known neighbour. */
function chooseSubnet(named: readonly string[], { card, address }: NeedsMacOptions) {
  const socket = openRoute();
  try {
    const links = listLinkDetails(socket).filter(
      (link) =>
        link.ethernet && link.carrier && parseMark(link.alias) === null && (card ?? link.name) === link.name,
    );
    const own = listAddresses(socket, null);
    const gateways = listRoutes(socket).flatMap(({ gateway }) => gateway ?? []);
    const cached = listNeighbours(socket).sort((a, b) => a.index - b.index);
    const known = [...new Set([...gateways, ...cached.flatMap(({ ip, mac }) => (mac ? ip : []))])];
    const wanted = address === undefined ? named : [address, ...named];
    for (const first of named.length > 0 ? named : known) {
      for (const subnet of own) {
        const link = links.find(({ index }) => index === subnet.index);
        if (link === undefined || ![first, ...wanted].every((ip) => inSubnet(ip, subnet))) continue;
        // The pollers of other nodes ask from the subnet's lowest address, which no host has (L6).
        const isHost = (ip: string): boolean => subnet.prefix === 31 || ip !== networkOf(subnet).ip;
        const near = known.filter((ip) => inSubnet(ip, subnet) && isHost(ip)).slice(0, KNOWN_NEIGHBOURS_MAX);
        return { link, subnet, neighbours: named.length > 0 ? named : near, own: own.map(({ ip }) => ip) };
      }
    }
  } finally {
    socket.close();
  }
  const where = `a connected Ethernet interface${card === undefined ? "" : ` called ${card}`}`;
  const text =
    named.length > 0
      ? `these addresses are not all in one subnet of ${where}; test one subnet at a time`
      : `no neighbour is known on ${where}; name a router or a client: leasehold net needs-mac 10.0.0.254`;
  throw new LeaseholdError("invalid-argument", text);
}

/** Addresses near the end of the subnet, but below those that routers usually have. */
function sparesIn({ ip, prefix }: Cidr): string[] {
  const { family, value } = parseAddress(ip)!;
  const size = 1n << BigInt((family === 4 ? 32 : 128) - prefix);
  const hosts = Array.from({ length: SPARE_TRIES }, (_, i) => size - size / 16n - 2n - BigInt(i));
  return hosts
    .filter((host) => host > 0n)
    .map((host) => formatAddress({ family, value: value - (value % size) + host }));
}

export async function needsMac(named: readonly string[], options: NeedsMacOptions): Promise<void> {
  const address =
    options.address === undefined ? undefined : canonical(options.address.replace(/\/\d+$/, ""));
  const { link, subnet, neighbours, own } = chooseSubnet(named.map(canonical), {
    ...options,
    ...(address && { address }),
  });
  // An exit deletes the survey's macvlan, and a signal's default action would not.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
    process.once(signal, () => process.exit(EXIT.refused));
  const prober = createAnnouncer();
  try {
    for (const spare of address === undefined ? sparesIn(subnet) : [address]) {
      if (own.includes(spare) || (await prober.probe(link.name, spare, ANSWER_WITHIN_MS)) !== null) continue;
      report(link.name, spare, await survey(link, spare, neighbours, prober), options);
      return;
    }
  } finally {
    prober.close();
  }
  const what =
    address === undefined
      ? `no free IPv${familyOf(subnet.ip)} address was found on ${link.name}`
      : `${address} is in use`;
  throw new LeaseholdError("refused", `${what}; name an unused address of that subnet with --address`);
}

function report(card: string, address: string, found: Survey, { json }: NeedsMacOptions): void {
  const { use, advice } = advise(found);
  const rows = table(
    ["NEIGHBOUR", "RESULT"],
    found.neighbours.map(({ ip, follows }) => [ip, FOLLOWS[follows]]),
  );
  if (json) print(JSON.stringify({ card, address, ...found, use, advice }));
  else
    print(
      [
        `Moved the unused address ${address} between two MAC addresses on ${card}.`,
        "",
        ...rows,
        "",
        advice,
      ].join("\n"),
    );
  if (use === "unknown") process.exitCode = EXIT.refused;
}
