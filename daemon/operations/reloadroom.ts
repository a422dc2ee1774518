/** Finds the nodes on which a new member could not be reserved, because their systemd refuses a reload (R15). */
import { statfs } from "node:fs/promises";
import type { NodeId } from "../../consensus/core/types.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import { shapeOf } from "../../consensus/ledger/resources.ts";
import { type ClusterDocument, type Ledger, servicesOf } from "../../consensus/ledger/types.ts";
import type { PeerCalls } from "../../consensus/transport/calls.ts";
import { RUNTIME_UNITS } from "../../services/agents/systemctl.ts";

const TOPIC = "lacks-reload-room";
/** systemd's own bound. */
const FREE_MIB_MIN = 16;

/** False for a node that does not answer. Its own patrol reports the member later. */
export type LacksRoom = (node: NodeId) => Promise<boolean>;

export function exchangeRoom(calls: PeerCalls, self: NodeId): LacksRoom {
  const lacksRoom = (): Promise<boolean> =>
    statfs(RUNTIME_UNITS).then(
      ({ bfree, bsize }) => bfree * bsize < FREE_MIB_MIN * 2 ** 20,
      () => false,
    );
  calls.serve(TOPIC, lacksRoom);
  return async (node) =>
    node === self ? lacksRoom() : (await calls.ask(node, TOPIC, null).catch(() => false)) === true;
}

const reservedIn = (document: ClusterDocument | null): string[] =>
  (document?.groups ?? []).flatMap((group) =>
    servicesOf(group).flatMap((member) =>
      member.type === "unit" ? member.unit : member.type === "resource" ? shapeOf(member) : [],
    ),
  );

/** Why the document must wait, or null. */
export async function roomFault(
  ledger: Ledger,
  next: ClusterDocument,
  lacksRoom: LacksRoom,
): Promise<string | null> {
  const known = new Set(reservedIn(ledger.document));
  if (reservedIn(next).every((each) => known.has(each))) return null;
  const live = next.nodes.filter(({ name, role }) => role !== "witness" && currentSession(ledger, name));
  const lacking = await Promise.all(live.map(async ({ name }) => ((await lacksRoom(name)) ? [name] : [])));
  return lacking.flat().length === 0
    ? null
    : `/run has less than ${FREE_MIB_MIN} MiB free on ${lacking.flat().join(" and ")}, so systemd would refuse to ` +
        "reload there, and could start the new members without a lease; make room, and apply again";
}
