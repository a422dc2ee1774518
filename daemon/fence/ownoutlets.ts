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
/** A reading is overdue after twice the time of the last one, but not sooner than this. */
const PATIENCE_MS = 1000;
/** Keeps the trial in contact apart from the first routine queries, and from the peer's trial. */
const FIRST_TRIAL_MS = 30_000;
const TRIAL_EVERY_MS = 30 * 60_000;

export interface Readings {
  /** How the last reading of each level has gone. After one that has hung, no shot waits for the next. */
  readonly last: Map<string, { readonly took: Millis; readonly hasHung: boolean }>;
  /** In this split. A device that is always slow must not cost every turn. */
  hasCostTurn: boolean;
}

export const noReadings = (): Readings => ({ last: new Map(), hasCostTurn: false });

/** `turnAt`: when this node's next turn begins. */
async function isOff(
  parts: NodeParts,
  level: readonly Outlet[],
  readings: Readings,
  turnAt: Millis,
): Promise<boolean> {
  const { replica, self, now } = parts;
  const [key, began] = [level.map(describeOutlet).join(), now()];
  const { took = 0, hasHung = false } = readings.last.get(key) ?? {};
  const patience = Math.max(
    PATIENCE_MS,
    Math.min(2 * took, (LAST_SHARE * reachOf(replica.ledger, self)) / 2),
  );
  let holdsFire = false;
  const overdue = setTimeout(() => {
    holdsFire = !hasHung && !readings.hasCostTurn;
    replica.awaitsOwnReading = holdsFire;
  }, patience).unref();
  try {
    // This node's turn may come before `settle` is over, and the first "off" already forbids its shot.
    const read = await Promise.all(level.map((outlet) => inspectHere(parts, outlet, true)));
    const hasFailed = read.some(({ status }) => status === null);
    if (!read.some((each) => each.status === null && each.gaveWay))
      readings.last.set(key, { took: now() - began, hasHung: hasFailed && now() - began > patience });
    return read.every(({ status }) => status === "off");
  } finally {
    clearTimeout(overdue);
    readings.hasCostTurn ||= holdsFire && now() >= turnAt;
    replica.awaitsOwnReading = false;
  }
}

/** The level of this node that reads as off although it runs, or null. */
async function findOwnLevelOff(parts: NodeParts, readings: Readings): Promise<readonly Outlet[] | null> {
  const { replica, self, now } = parts;
  const { ledger, arbitration } = replica;
  if (ledger.level < SHOTS_FROM || arbitration.phase !== "apart" || arbitration.peer === null) return null;
  const turn = replica.turnAgainst(arbitration.peer, now());
  if (turn?.mine !== false || turn.at - now() > LAST_SHARE * reachOf(ledger, self)) return null;
  // The peer knows only the ledger, and not what a routine query has found during this split.
  const isTelling = (outlet: Outlet): boolean =>
    !isDoubt(findingOf(ledger.outlets, ledger.document, self, outlet));
  for (const level of nodeSpecOf(ledger, self)?.power?.filter((all) => all.every(isTelling)) ?? []) {
    if (await isOff(parts, level, readings, turn.at)) return level;
  }
  return null;
}

export async function checkOwnOutlets(
  parts: NodeParts,
  wait: (ms: Millis) => unknown = sleep,
  readings = noReadings(),
): Promise<void> {
  const { replica, fencing, self, log } = parts;
  const { document } = replica.ledger;
  const outlets = await findOwnLevelOff(parts, readings);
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

/** Returns what to call each second. In contact, it learns whether a split's reading would be worth waiting for. */
export function watchOwnOutlets(parts: NodeParts): () => void {
  const { replica, self, now, log } = parts;
  const readings = noReadings();
  let [isBusy, triedAt] = [false, now()];
  const look = async (): Promise<void> => {
    const { phase, peer } = replica.arbitration;
    if (phase !== "together" || peer === null) return checkOwnOutlets(parts, sleep, readings);
    readings.hasCostTurn = false;
    const pause = (readings.last.size === 0 ? 0 : TRIAL_EVERY_MS) + FIRST_TRIAL_MS * (self < peer ? 1 : 1.5);
    if (replica.ledger.level < SHOTS_FROM || now() < triedAt + pause) return;
    triedAt = now();
    for (const level of nodeSpecOf(replica.ledger, self)?.power ?? [])
      await isOff(parts, level, readings, Infinity);
  };
  return () => {
    if (isBusy) return;
    isBusy = true;
    look()
      .catch((error: Error) => log.warn(`this node's own outlets could not be read: ${error.message}`))
      .finally(() => {
        isBusy = false;
      });
  };
}
