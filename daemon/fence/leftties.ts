/** A machine that was shut down with an unnamed disk keeps groups down until it is proven off (X12). */
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeId } from "../../consensus/core/types.ts";
import { currentSession, isWitness, nodeSpecOf } from "../../consensus/ledger/query.ts";
import { knownTies, mountsOn } from "../../consensus/ledger/ties.ts";
import type { Command, Outlet } from "../../consensus/ledger/types.ts";
import { untrustedAgentOf } from "../../fencing/devices/agent.ts";
import type { NodeParts } from "../parts.ts";
import { deviceOf } from "./liars.ts";
import { describeOutlet, inspectHere, isHeard, namesOf } from "./outlets.ts";

const LOOK_MS = 5000;

/** The node whose disks keep a group down, if it alone is silent. */
function awaited(parts: NodeParts): NodeId[] {
  const { ledger } = parts.replica;
  return (isWitness(ledger, parts.self) ? [] : knownTies(ledger)).flatMap(({ node, groups }) => {
    const isDown = groups.some(
      (name) => ledger.leases.get(name)?.state === "vacant" && !ledger.stopped.has(name),
    );
    // An outlet may have come to feed another node, which a shot or its operator has switched off (F3).
    const isAlone = namesOf(parts).every(
      (name) => isHeard(parts, name) === (name !== node) || !nodeSpecOf(ledger, name)?.power?.length,
    );
    return isDown && isAlone && currentSession(ledger, node) === null && !ledger.shots.has(node) ? node : [];
  });
}

/** Only tested outlets count, because no shot shows here whether they feed the node (F10). */
async function levelThatIsOff(parts: NodeParts, node: NodeId): Promise<readonly Outlet[] | undefined> {
  const { ledger } = parts.replica;
  const isTrusted = (outlet: Outlet): boolean => {
    const finding = parts.fencing.findings.of(node, outlet);
    const type = ledger.document?.devices?.find(({ name }) => name === outlet.device)?.type;
    // An agent in no table is believed only after an order (R8).
    if (untrustedAgentOf(deviceOf(ledger.document, outlet)) !== null) return false;
    return finding === "proven" || (finding === null && type === "lab");
  };
  for (const level of nodeSpecOf(ledger, node)?.power?.filter((each) => each.every(isTrusted)) ?? []) {
    const isOff = async (): Promise<boolean> =>
      (await Promise.all(level.map((outlet) => inspectHere(parts, outlet)))).every(
        ({ status }) => status === "off",
      );
    // One supply may have come back before the other was read (R8).
    if ((await isOff()) && (await isOff())) return level;
  }
  return undefined;
}

/**
 * Records the proof for such a machine that reads as off. It switches nothing: that daemon has stopped
 * in order, so an operator may be at work there. Returns the function that ends the watch.
 */
export function watchLeftTies(parts: NodeParts, propose: (proof: Command) => void): () => void {
  const look = async (): Promise<void> => {
    for (const node of new Set(awaited(parts))) {
      // Before the reading, which says nothing of a later daemon.
      const { incarnation } = mountsOn(parts.replica.ledger.mounts, node)?.session ?? {};
      const level = await levelThatIsOff(parts, node);
      if (incarnation === undefined || level === undefined) continue;
      // A machine that has just lost its power is still heard.
      await sleep(2 * parts.replica.timing.suspectAfter, undefined, { ref: false });
      if (!awaited(parts).includes(node)) continue;
      const evidence = `${level.map(describeOutlet).join(" and ")} read as off, without a shot`;
      propose({
        type: "prove-stop",
        node,
        incarnation,
        kind: "fenced",
        by: parts.self,
        evidence,
        attempts: [],
      });
    }
  };
  let isBusy = false;
  const timer = setInterval(() => {
    if (isBusy) return;
    isBusy = true;
    look()
      .catch((error: Error) =>
        parts.log.warn(`a machine that is off could not be proven so: ${error.message}`),
      )
      .finally(() => {
        isBusy = false;
      });
  }, LOOK_MS).unref();
  return () => clearInterval(timer);
}
