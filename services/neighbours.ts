/** The machines with whose MAC address the network may still answer a probe (G10). Pure. */
import type { NodeId } from "../consensus/core/types.ts";
import type { Ledger } from "../consensus/ledger/types.ts";
import type { Neighbour } from "../network/port.ts";

/** Thousands of probes share one list, which then crosses to the machine thread once in each batch. */
const lists = new WeakMap<Ledger, { readonly key: string; readonly list: readonly Neighbour[] }>();

/** The other nodes and the ping targets. */
export function neighboursOf(ledger: Ledger, self: NodeId): readonly Neighbour[] {
  const key = `${self} ${ledger.applied}`;
  if (lists.get(ledger)?.key !== key) lists.set(ledger, { key, list: listNeighbours(ledger, self) });
  return lists.get(ledger)!.list;
}

function listNeighbours(ledger: Ledger, self: NodeId): readonly Neighbour[] {
  // A node that died just after a restart has not reported its interfaces again.
  const known = new Map(ledger.document?.nodes.map(({ name, addresses }) => [name, addresses]));
  for (const [name, interfaces] of ledger.cards)
    known.set(
      name,
      interfaces.flatMap(({ addresses }) => addresses.map(({ ip }) => ip)),
    );
  known.delete(self);
  const members = [...known].map(([name, addresses]) => ({
    name,
    addresses,
    silent: !stoppedByConfirmation(ledger, name),
  }));
  const targets = ledger.document?.arbitration?.targets ?? [];
  return [...members, ...targets.map((ip) => ({ name: ip, addresses: [ip], silent: false }))];
}

/** Whether only an operator's confirmation says that the node is off. If so, it may still be serving. */
function stoppedByConfirmation({ stops, sessions, ended }: Ledger, node: NodeId): boolean {
  const known = [...sessions.values()].map(({ id }) => id).filter((id) => id.node === node);
  const newest = Math.max(
    0,
    ended.get(node)?.incarnation ?? 0,
    ...known.map(({ incarnation }) => incarnation),
  );
  const kinds = stops
    .filter((stop) => stop.node === node && stop.incarnation >= newest)
    .map(({ kind }) => kind);
  return kinds.length > 0 && kinds.every((kind) => kind === "operator");
}
