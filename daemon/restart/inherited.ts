/**
 * The new process's side of a restart in place. It checks the guard before it reports ready, and then
 * inherits an open gate (G4). The gate's timer expires within half a TTL, and reading the store may take
 * longer. So the gate is renewed here, under the usual rule (G1), until the event loop takes over.
 */

import type { NodeFile } from "../../configuration/node.ts";
import { addressesOf } from "../../consensus/ledger/types.ts";
import { LeaseholdError } from "../../errors.ts";
import { createGate, type GuardCheck } from "../../network/gate.ts";
import { type Guard, gateAnswered, nextGateOperation } from "../../network/guard.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { addressesOn, readLinks } from "../../network/links.ts";
import type { Gate } from "../../network/port.ts";
import { allInterfaceNames } from "../../network/port.ts";
import type { HandedOver } from "../../services/types.ts";
import type { Inheritance } from "./nextprocess.ts";
import { recordFailures } from "./older-releases.ts";

const LOOK_EVERY_MS = 20;

/**
 * Checks the guard again, because the build, the interfaces or the machine may have changed since the
 * previous process did. Null if there is nothing to guard. Throws LeaseholdError "guard-unsupported" if this
 * process cannot take over.
 */
export async function tryGuard({
  node,
  cards,
  guard,
}: Pick<NodeFile, "node" | "cards" | "guard">): Promise<GuardCheck | null> {
  if (cards.length === 0) return null;
  const gate = createGate({ node, cards: allInterfaceNames(cards), guard });
  try {
    const check = await gate.checkGuard();
    if (check.ok || !gate.isOpen()) return check;
    throw new LeaseholdError(
      "guard-unsupported",
      `${check.detail}. The previous daemon guards addresses here, and keeps running`,
    );
  } finally {
    gate.close();
  }
}

/**
 * Starts renewing the gate. The returned function stops that and gives the updated handover. Returns null
 * without a handover from this boot, because boot-time deadlines mean nothing after a reboot.
 */
export async function keepInherited(
  inherited: Inheritance | null,
  bootId: string,
  gate: Gate,
  runtime: string,
): Promise<(() => HandedOver) | null> {
  if (inherited?.bootId !== bootId) return null;
  recordFailures(inherited.holding, runtime);
  const present = (): string[] => addressesOn(readLinks()).map(({ ip }) => ip);
  const kept = await keepGate(inherited.holding, { gate, present, now: bootNow });
  kept.look();
  const looking = setInterval(() => kept.look(), LOOK_EVERY_MS);
  return () => {
    clearInterval(looking);
    kept.look();
    return kept.state();
  };
}

export interface KeepGateDeps {
  readonly gate: Pick<Gate, "arm" | "perform">;
  /** The addresses on this machine's interfaces. */
  readonly present: () => readonly string[];
  readonly now: () => number;
}

export interface KeptGate {
  /** Renews the gate if that extends its timer. Call every few milliseconds. */
  look(): void;
  /** The handover, with the gate's current expiry. */
  state(): HandedOver;
}

/** Arms the gate on the existing tables first, because an unarmed gate accepts no operation. */
export async function keepGate(handed: HandedOver, { gate, present, now }: KeepGateDeps): Promise<KeptGate> {
  const { gateDies, validUntil, managed } = handed;
  // The document with the TTL is not read yet. The time left until V is a lower bound.
  const ttl = validUntil - now();
  let guard: Guard =
    gateDies === null ? { phase: "closed", notBefore: 0 } : { phase: "open", dies: gateDies };
  if (gateDies !== null && (await gate.arm(managed, true)) === "made")
    guard = { phase: "closed", notBefore: 0 };
  const guarded = new Set(managed);
  const served = new Set(handed.groups.flatMap(({ spec }) => addressesOf(spec).map(({ ip }) => ip)));
  return {
    look() {
      if (guard.phase !== "open") return;
      const at = now();
      const operation = nextGateOperation(guard, { now: at, validUntil, ttl, wanted: true });
      // Only renew. Reopening an expired gate needs the next session.
      if (operation?.type !== "renew") return;
      // One timer covers all addresses of an interface, so an unserved address forbids the renewal (G3).
      if (present().some((ip) => guarded.has(ip) && !served.has(ip))) return;
      guard = gateAnswered(guard, operation, gate.perform(operation), now(), ttl);
    },
    state: () => ({ ...handed, gateDies: guard.phase === "open" ? guard.dies : null }),
  };
}
