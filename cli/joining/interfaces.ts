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
  /** Its further IPv4 addresses. They may be floating addresses of another program. */
  readonly unused?: readonly Cidr[];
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

/** `only` restricts them to these names. */
export function findInterfaces(
  only: readonly string[] | undefined,
  links = askIp<Link>("address"),
): FoundInterface[] {
  const all = links.filter((link) => whyLeftOut(link) === null).map(interfaceOf);
  if (only === undefined) return all;
  return [...new Set(only)].map((name) => {
    const found = all.find((each) => each.name === name);
    if (found !== undefined && isUsable(found)) return found;
    const link = links.find(({ ifname }) => ifname === name);
    const why = (link && whyLeftOut(link)) ?? "expected an interface that is up and has an address";
    throw refused(`--card ${name}: ${why}. ${listed(all)}`);
  });
}

function whyLeftOut({ flags, master }: Link): string | null {
  if (master !== undefined) return `it is a port of ${master}; name that interface`;
  if (!flags.some((flag) => /^(LOOPBACK|NOARP)$/.test(flag))) return null;
  return "this command uses only interfaces with ARP, which tunnels and the loopback lack; name another";
}

const cidrOf = ({ local, prefixlen }: Link["addr_info"][number]): Cidr => ({ ip: local, prefix: prefixlen });

function interfaceOf({ ifname, flags, addr_info }: Link): FoundInterface {
  const lasting = addr_info.filter(({ scope, temporary }) => scope === "global" && temporary !== true);
  const four = lasting.filter(({ family }) => family === "inet");
  const first = four.find(({ prefixlen }) => prefixlen < 32) ?? four[0];
  const chosen = first === undefined ? [] : [first, ...lasting.filter(({ family }) => family === "inet6")];
  return {
    name: ifname,
    up: flags.includes("LOWER_UP"),
    addresses: chosen.map(cidrOf),
    unused: four.filter((each) => each !== first).map(cidrOf),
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
  const second = all.find(({ up, unused }) => up && unused?.some((own) => inSubnet(floating.ip, own)));
  if (second !== undefined)
    throw refused(
      `${formatCidr(floating)} is in a further subnet of ${second.name}, and this command uses only the first. ` +
        "Create the cluster without that address, and add it later: see `carries` in networking.md",
    );
  throw refused(
    `no interface that is up has a stationary address in the subnet of ${formatCidr(floating)}. ${listed(all)} ` +
      "Give one its own address in that subnet, in the system's network settings, and run this command again",
  );
}

/** Not a refusal: a change from another program begins like this. */
export const presentWarnings = (all: readonly FoundInterface[], floating: readonly Cidr[]): string[] =>
  all.flatMap(({ name, unused = [] }) =>
    unused
      .filter((own) => floating.some(({ ip }) => ip === own.ip))
      .map(
        (own) =>
          `Warning: ${name} has ${own.ip} already. Stop the program that manages it, such as keepalived, or take ` +
          `it out of the system's network settings and run: ip addr del ${formatCidr(own)} dev ${name}`,
      ),
  );

export function describeInterface({ name, up, addresses, fromDhcp }: FoundInterface): string {
  if (addresses.length === 0) return `${name} has no IPv4 address`;
  const has = `${name} has ${addresses.map(formatCidr).join(", ")}`;
  if (!up) return `${has}, but is down or has no cable`;
  return fromDhcp ? `${has} from DHCP (reserve it: a node's address must not change)` : has;
}

export const listed = (all: readonly FoundInterface[]): string =>
  `Interfaces: ${all.map(describeInterface).join("; ") || "none"}.`;
