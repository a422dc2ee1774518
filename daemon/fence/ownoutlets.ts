/** In a split, a node reads its own outlets before its turn: the peer may have switched them off (R8). */
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../consensus/core/types.ts";
import { switchesOn } from "../../consensus/ledger/fencepolicy.ts";
import { findingOf, isDoubt } from "../../consensus/ledger/outlets.ts";
import { nodeSpecOf } from "../../consensus/ledger/query.ts";
import { reachOf, SHOTS_FROM } from "../../consensus/ledger/shots.ts";
import type { Outlet } from "../../consensus/ledger/types.ts";
import type { NodeParts } from "../parts.ts";
import { describeOutlet, inspectHere, isHeard } from "./outlets.ts";

/** The peer's shot begins its turn, and may need the device's only session. */
const LAST_SHARE = 0.5;

/** The level of this node that reads as off although it runs, or null. */
async function findOwnLevelOff(parts: NodeParts): Promise<readonly Outlet[] | null> {
  const { replica, self, now } = parts;
  const { ledger, arbitration } = replica;
  if (ledger.level < SHOTS_FROM || arbitration.phase !== "apart" || arbitration.peer === null) return null;
  const turn = replica.turnAgainst(arbitration.peer, now());
  if (turn?.mine !== false || turn.at - now() > LAST_SHARE * reachOf(ledger, self)) return null;
  // The peer knows only the ledger, and not what a routine query has found during this split.
  // A device with `settle` reads as off before it acts.
  const isTelling = (outlet: Outlet): boolean =>
    !isDoubt(findingOf(ledger.outlets, ledger.document, self, outlet)) &&
    !ledger.document?.devices?.some((spec) => spec.name === outlet.device && "settle" in spec && spec.settle);
  for (const level of nodeSpecOf(ledger, self)?.power?.filter((all) => all.every(isTelling)) ?? []) {
    const read = await Promise.all(level.map((outlet) => inspectHere(parts, outlet)));
    if (read.every(({ status }) => status === "off")) return level;
  }
  return null;
}

export async function checkOwnOutlets(
  parts: NodeParts,
  wait: (ms: Millis) => unknown = sleep,
): Promise<void> {
  const { replica, fencing, self, log } = parts;
  const { document } = replica.ledger;
  const outlets = await findOwnLevelOff(parts);
  // The split may have ended during the queries.
  if (outlets === null || replica.arbitration.phase !== "apart") return;
  const { peer } = replica.arbitration;
  replica.readsAsOff();
  log.warn(
    `${outlets.map(describeOutlet).join(" and ")} reads as off while this node runs, and may feed ${peer}`,
  );
  // If the outlets are right after all, this machine is gone by then.
  await wait(reachOf(replica.ledger, self));
  if (replica.ledger.document !== document) return;
  void fencing.findings.note(self, outlets, "wrong");
  if (peer === null || isHeard(parts, peer)) return;
  void fencing.findings.note(peer, nodeSpecOf(replica.ledger, peer)?.power?.flat() ?? [], "wrong");
  if (fencing.isKeptOff(peer) || replica.ledger.shots.get(peer)?.staysOff) return;
  if (switchesOn(document) && document?.arbitration?.switchOn !== false)
    await fencing.power({ node: self, action: "on", outlets, until: Number.MAX_SAFE_INTEGER });
}
