/** Checks that nodes can carry a floating address, which needs an interface in its subnet. */
import type { NodeId } from "../consensus/core/types.ts";
import type { InterfaceFact } from "../consensus/ledger/types.ts";
import { type Address, formatCidr, networkOf, parseAddress, parseCidr, unusable } from "./addresses.ts";

/** The interfaces that nodes have reported. If null, the nodes' addresses in the document are used. */
export type KnownInterfaces = ReadonlyMap<NodeId, readonly InterfaceFact[]> | null;

export interface Place {
  readonly node: string;
  /** The paths of the node, as far as they could be read. */
  readonly paths: readonly Address[];
}

interface Subnet {
  readonly text: string;
  readonly address: Address;
  readonly prefix: number;
}

interface Carrier {
  readonly node: string;
  readonly paths: readonly Address[];
  /** Null if the node has not reported its interfaces. */
  readonly subnets: readonly Subnet[] | null;
  /** A description of its interfaces, for messages. */
  readonly cards: string;
}

export interface Reach {
  /** Why some node cannot carry this address; empty when all can. */
  problems(text: string, address: Address, prefix: number): string[];
  /** Warns if the prefix length differs from that of the interface. */
  doubts(text: string, address: Address, prefix: number): string[];
}

export function reachOf(places: readonly Place[], interfaces: KnownInterfaces): Reach {
  const carriers = places.map((place) => carrierOf(place, interfaces));
  const lacking = new Map<string, string>();
  const withoutPath = (address: Address, prefix: number): string => {
    const network = networkOf(address, prefix);
    let names = lacking.get(network);
    if (names === undefined) {
      names = carriers
        .filter(
          ({ paths }) =>
            paths.some(({ family }) => family === 4) &&
            !paths.some((path) => networkOf(path, prefix) === network),
        )
        .map(({ node }) => node)
        .join(", ");
      lacking.set(network, names);
    }
    return names;
  };
  return {
    problems(text, address, prefix) {
      if (interfaces === null) {
        // An IPv6 or /32 address, or any address of a node without an IPv4 path, needs the interfaces.
        const names = address.family === 4 && !isAlone(address, prefix) ? withoutPath(address, prefix) : "";
        if (names === "") return [];
        return [
          `${text} lies in no subnet of the addresses of ${names}; ` +
            "expected every node to have an address in that subnet",
        ];
      }
      return carriers.flatMap((carrier) => interfaceProblem(carrier, text, address));
    },
    doubts(text, address, prefix) {
      if (isAlone(address, prefix)) return [];
      return carriers.flatMap(({ node, subnets }) => {
        const subnet = subnets?.find((s) => holds(s, address));
        if (subnet === undefined || subnet.prefix === prefix) return [];
        return [`${text} has the prefix length ${prefix}; on ${node} its subnet is that of ${subnet.text}`];
      });
    },
  };
}

/** A /32 or /128 address. The kernel adds no route to the surrounding network with it as the source. */
const isAlone = ({ family }: Address, prefix: number): boolean => prefix === (family === 4 ? 32 : 128);

const holds = (subnet: Subnet, address: Address): boolean =>
  subnet.address.family === address.family &&
  networkOf(subnet.address, subnet.prefix) === networkOf(address, subnet.prefix);

function carrierOf({ node, paths }: Place, interfaces: KnownInterfaces): Carrier {
  const reported = interfaces?.get(node as NodeId);
  if (reported === undefined) return { node, paths, subnets: null, cards: "" };
  const subnets = reported.flatMap((iface) =>
    iface.addresses.flatMap((cidr): Subnet[] => {
      const address = parseAddress(cidr.ip);
      return address === null || parseCidr(formatCidr(cidr)) === null
        ? []
        : [{ text: `${iface.name} (${formatCidr(cidr)})`, address, prefix: cidr.prefix }];
    }),
  );
  const described = reported.map(({ name, addresses }) => {
    const list = addresses.map(formatCidr).join(" ");
    return list === "" ? `${name} without a stationary address` : `${name} ${list}`;
  });
  return { node, paths, subnets, cards: described.join(", ") || "none" };
}

function interfaceProblem({ node, subnets, cards }: Carrier, text: string, address: Address): string[] {
  if (subnets === null) return [];
  const subnet = subnets.find((s) => holds(s, address));
  if (subnet === undefined) {
    return [`${text} is not in the subnet of any primary interface of ${node}; its interfaces: ${cards}`];
  }
  const why = unusable(address, subnet.prefix);
  if (why !== null) return [`${text} ${why} on ${node}, whose interface is ${subnet.text}`];
  const taken = subnets.find((s) => s.address.family === address.family && s.address.value === address.value);
  return taken === undefined ? [] : [`${text} is the stationary address of ${node}: ${taken.text}`];
}
