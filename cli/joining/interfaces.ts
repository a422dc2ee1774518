/** Finds this machine's interfaces and their stationary addresses. */
import { execFileSync } from "node:child_process";
import { formatCidr, inSubnet } from "../../configuration/addresses.ts";
import { messageOf } from "../../errors.ts";
import { refused } from "./conversation.ts";

export interface Cidr {
  readonly ip: string;
  readonly prefix: number;
}

export interface FoundInterface {
  readonly name: string;
  readonly up: boolean;
  /** Its first IPv4 address, then its IPv6 addresses. Empty without an IPv4 address. */
  readonly addresses: readonly Cidr[];
  readonly fromDhcp: boolean;
}

/** An element of `ip -json address`. */
interface Link {
  readonly ifname: string;
  readonly flags: readonly string[];
  readonly master?: string;
  readonly addr_info: readonly {
    readonly family: string;
    readonly local: string;
    readonly prefixlen: number;
    readonly scope: string;
    readonly dynamic?: boolean;
    readonly temporary?: boolean;
  }[];
}

function askIp<Answer>(...argv: string[]): Answer[] {
  const env = { PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
  try {
    return JSON.parse(execFileSync("ip", ["-json", ...argv], { encoding: "utf8", env, maxBuffer: 2 ** 26 }));
  } catch (error) {
    throw refused(`cannot read this machine's network: ${messageOf(error)}. Is iproute2 installed?`);
  }
}

export const defaultRoute = (): { readonly dev?: string; readonly gateway?: string } =>
  askIp<object>("route").find((route) => "dst" in route && route.dst === "default") ?? {};

/** `only` restricts them to these names. Ports of bridges and bonds are left out. */
export function findInterfaces(only: readonly string[] | undefined): FoundInterface[] {
  const all = askIp<Link>("address")
    .filter(({ flags, master }) => master === undefined && !flags.some((f) => /^(LOOPBACK|NOARP)$/.test(f)))
    .map(interfaceOf);
  if (only === undefined) return all;
  return [...new Set(only)].map((name) => {
    const found = all.find((each) => each.name === name);
    if (found !== undefined && isUsable(found)) return found;
    throw refused(`--card ${name}: expected an interface that is up and has an address. ${listed(all)}`);
  });
}

function interfaceOf({ ifname, flags, addr_info }: Link): FoundInterface {
  const lasting = addr_info.filter(({ scope, temporary }) => scope === "global" && temporary !== true);
  const four = lasting.filter(({ family }) => family === "inet");
  const first = four.find(({ prefixlen }) => prefixlen < 32) ?? four[0];
  const chosen = first === undefined ? [] : [first, ...lasting.filter(({ family }) => family === "inet6")];
  return {
    name: ifname,
    up: flags.includes("LOWER_UP"),
    addresses: chosen.map(({ local, prefixlen }) => ({ ip: local, prefix: prefixlen })),
    fromDhcp: first?.dynamic === true,
  };
}

export const isUsable = ({ up, addresses }: FoundInterface): boolean => up && addresses.length > 0;

export const interfaceIn = (all: readonly FoundInterface[], ip: string): FoundInterface | undefined =>
  all.find((each) => each.up && each.addresses.some((own) => inSubnet(ip, own)));

/** The interface that would carry this floating address. Throws if there is none. */
export function carrierOf(all: readonly FoundInterface[], floating: Cidr): FoundInterface {
  const found = interfaceIn(all, floating.ip);
  if (found !== undefined) return found;
  throw refused(
    `no interface that is up has a stationary address in the subnet of ${formatCidr(floating)}. ${listed(all)} ` +
      "Give one its own address in that subnet, in the system's network settings, and run this command again",
  );
}

export function describeInterface({ name, up, addresses, fromDhcp }: FoundInterface): string {
  if (addresses.length === 0) return `${name} has no IPv4 address`;
  const has = `${name} has ${addresses.map(formatCidr).join(", ")}`;
  if (!up) return `${has}, but is down or has no cable`;
  return fromDhcp ? `${has} from DHCP (reserve it: a node's address must not change)` : has;
}

export const listed = (all: readonly FoundInterface[]): string =>
  `Interfaces: ${all.map(describeInterface).join("; ") || "none"}.`;
