/** A revision edits no files, nor does `node address`. This lets a node run on the old ones, and says what to edit. */
import type { NodeFile } from "../../configuration/node.ts";
import { addressesOf, type ClusterDocument } from "../../consensus/ledger/types.ts";
import type { Cidr, NetworkInterface } from "../../network/port.ts";

type Changes = ReadonlyMap<string, string>;

/** Maps each old address to the new one of its path. */
export const changesBetween = (before: readonly string[], after: readonly string[]): Changes =>
  new Map(before.map((ip, path) => [ip, after[path] ?? ip] as const).filter(([old, next]) => old !== next));

export const describeEdit = (changes: Changes): string =>
  `replace ${[...changes].map(([old, next]) => `${old} with ${next}`).join(" and ")}`;

function changesSince(file: NodeFile, document: ClusterDocument): Changes {
  const own = ({ nodes }: ClusterDocument) => nodes.find(({ name }) => name === file.node)?.addresses ?? [];
  return changesBetween(own(file.cluster.document), own(document));
}

export const staleFileWarnings = (file: NodeFile, document: ClusterDocument): string[] => [
  ...oldAddressWarnings(file, document),
  ...onStandbyWarnings(file.cards, document),
];

/** A typing error would otherwise show only at a takeover. */
export function onStandbyWarnings(
  cards: readonly Pick<NetworkInterface, "standby">[],
  { groups }: Pick<ClusterDocument, "groups">,
): string[] {
  const unknown = new Set(cards.flatMap(({ standby }) => standby?.takes ?? []));
  if (unknown.size === 0) return [];
  for (const group of groups) for (const { ip } of addressesOf(group)) unknown.delete(ip);
  return [...unknown].map((ip) => `the node file lists ${ip} under onStandby, but no group has that address`);
}

function oldAddressWarnings(file: NodeFile, document: ClusterDocument): string[] {
  const changes = changesSince(file, document);
  if (changes.size === 0) return [];
  return [
    `the cluster has other addresses for ${file.node} than its files: ${describeEdit(changes)} ` +
      `in the node file and in ${file.bootstrap}, then reload the daemon`,
  ];
}

/**
 * Gives the interfaces the document's addresses in place of those that the machine has lost. Otherwise a local
 * switch would restore an old address, which may be another machine's by now.
 */
export function withCurrentAddresses(
  file: NodeFile,
  document: ClusterDocument,
  readPresent: () => readonly Cidr[],
): NodeFile {
  const changes = changesSince(file, document);
  if (changes.size === 0) return file;
  const prefixes = new Map(readPresent().map(({ ip, prefix }) => [ip, prefix]));
  const current = (written: Cidr): Cidr => {
    const ip = changes.get(written.ip) ?? written.ip;
    const prefix = prefixes.get(ip);
    return prefix === undefined || prefixes.has(written.ip) ? written : { ip, prefix };
  };
  const cards = file.cards.map(
    (card): NetworkInterface => ({
      ...card,
      stationary: current(card.stationary),
      addresses: card.addresses.map(current),
      ...(card.standby && { standby: { ...card.standby, addresses: card.standby.addresses.map(current) } }),
    }),
  );
  return { ...file, cards };
}
