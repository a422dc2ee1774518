/** The checks of `leasehold node address`. A wrong address in the document would cut the node off. */
import { formatAddress, kindOf, parseAddress, unfitForPath } from "../../configuration/addresses.ts";
import type { NodeId } from "../../consensus/core/types.ts";
import { addressesOf, type ClusterDocument } from "../../consensus/ledger/types.ts";
import { LeaseholdError, messageOf } from "../../errors.ts";
import type { NodeParts } from "../parts.ts";
import { LISTEN, REACH } from "../paths/nodeaddresses.ts";
import { isRunning } from "../status/paths.ts";

function refuse(text: string): never {
  throw new LeaseholdError("refused", text);
}

/** Returns canonical text. `other` is an address that the path has already. Throws `refused`. */
export function pathAddress(text: string, path: number, other: string | undefined): string {
  const address =
    parseAddress(text) ?? refuse(`"${text}" is not an IP address; write it without prefix length or zone`);
  const ip = formatAddress(address);
  const why = unfitForPath(address);
  if (why !== null) refuse(`${ip} ${why}`);
  if (other !== undefined && kindOf(ip) !== kindOf(other))
    refuse(`path ${path} has ${kindOf(other)} addresses, which ${ip} cannot reach`);
  return ip;
}

/** Returns the node's new addresses in canonical text. Throws `refused`. */
export function checkAddresses(
  document: ClusterDocument | null,
  node: NodeId,
  typed: readonly string[],
): string[] {
  const before = document?.nodes.find(({ name }) => name === node)?.addresses;
  if (document === null || before === undefined) refuse(`${node} is not a node of the cluster`);
  if (typed.length !== before.length)
    refuse(`expected one address for each path, changed or not; ${node} has ${before.join(" ")}`);
  const owners = new Map([
    ...document.nodes.flatMap(({ name, addresses }) => addresses.map((ip) => [ip, `node ${name}`] as const)),
    ...document.groups.flatMap((group) =>
      addressesOf(group).map(({ ip }) => [ip, `group ${group.name}`] as const),
    ),
    ...(document.arbitration?.targets ?? []).map((ip) => [ip, "the ping targets"] as const),
  ]);
  return typed.map((text, path) => {
    const old = before[path]!;
    const ip = pathAddress(text, path, old);
    if (ip !== old && owners.has(ip)) refuse(`${ip} is already used by ${owners.get(ip)}`);
    owners.set(ip, `node ${node}`);
    return ip;
  });
}

/**
 * Has the node listen at its new addresses, and tries them in both directions with all nodes that run. Returns false
 * if the node is away, so that nothing can be tried. Throws `refused`.
 */
export async function tryAddresses(
  parts: NodeParts,
  node: NodeId,
  addresses: readonly string[],
): Promise<boolean> {
  const { calls, replica } = parts;
  calls?.checkLevel();
  if (calls === undefined || !isRunning(parts, node)) return false;
  const nodes = replica.ledger.document?.nodes ?? [];
  const before = nodes.find(({ name }) => name === node)?.addresses ?? [];
  const changed = addresses.map((ip, path) => (ip === before[path] ? null : ip));
  const others = nodes.filter(({ name }) => name !== node && isRunning(parts, name));
  try {
    await calls.ask(node, LISTEN, changed);
    await Promise.all(others.map(({ name }) => calls.ask(name, REACH, changed)));
    // A packet filter admits the nodes by their source addresses.
    const outward = others.map((other) => changed.map((ip, path) => ip && [other.addresses[path], ip]));
    await Promise.all(outward.map((targets) => calls.ask(node, REACH, targets)));
  } catch (error) {
    refuse(`${messageOf(error)}. Nothing was changed`);
  }
  return true;
}
