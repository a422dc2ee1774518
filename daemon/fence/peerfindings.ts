/** Below level 4 the ledger keeps no finding, so the daemons ask each other for wrong and failed outlets (F10). */
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeId } from "../../consensus/core/types.ts";
import type { OutletRecord } from "../../consensus/ledger/outlets.ts";
import { SHOTS_FROM } from "../../consensus/ledger/shots.ts";
import type { NodeParts } from "../parts.ts";
import { isHeard, namesOf } from "./outlets.ts";

const FAILURES = "fence-failures";
const PASSED = "fence-passed";
const [TRIES, AGAIN_MS] = [20, 500];

/** Returns the function that asks once. A daemon of 0.5.0 refuses both calls. */
export function shareFindings(parts: NodeParts): () => Promise<void> {
  const {
    calls,
    fencing: { findings },
  } = parts;
  if (!calls) return async () => {};
  const withPeers = async (ask: (peer: NodeId) => Promise<unknown>): Promise<void> => {
    await Promise.allSettled(
      namesOf(parts)
        .filter((name) => name !== parts.self && isHeard(parts, name))
        .map(ask),
    );
  };
  calls.serve(FAILURES, () => findings.failures);
  calls.serve(PASSED, (_from, outlets) => findings.endFailures(outlets as OutletRecord[]));
  findings.announcePass = async (outlets) => {
    // The tested node has just booted, and its stream may not be up yet.
    const tested = outlets[0]?.node ?? parts.self;
    for (let tries = tested === parts.self ? 0 : TRIES; tries > 0; tries--) {
      if (
        await calls.ask(tested, PASSED, outlets).then(
          () => true,
          () => false,
        )
      )
        break;
      await sleep(AGAIN_MS);
    }
    await withPeers((peer) => calls.ask(peer, PASSED, outlets));
    findings.endFailures(outlets);
  };
  return async () => {
    parts.fencing.unrecorded.watchLevel();
    for (const name of namesOf(parts)) if (!isHeard(parts, name)) findings.inheritFrom(name);
    if (parts.replica.ledger.level < SHOTS_FROM && calls.isAllowed)
      await withPeers((peer) =>
        findings.learnFrom(peer, calls.ask(peer, FAILURES) as Promise<OutletRecord[]>),
      );
  };
}
