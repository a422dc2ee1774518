/** Proofs that one incarnation of a node has stopped (R1, R8, R9). */
import type { Millis, NodeId } from "../consensus/core/types.ts";
import type { Incarnation, Outlet, ProofKind, Timing } from "../consensus/ledger/types.ts";
import { waitFor } from "../consensus/sessions/arithmetic.ts";
import { allow, type Evidence, type Judged, NEVER_SEEN, refuse, type Verdict } from "./types.ts";

export const describeOutlets = (outlets: readonly Outlet[]): string =>
  outlets.map(({ device, outlet }) => `${device} (${outlet})`).join(" and ");

/** The result of a power command. Only the status that was read back counts as evidence. */
export interface PowerReport {
  readonly node: NodeId;
  readonly device: string;
  readonly action: "off" | "reboot";
  /** The newest incarnation known when the status query was sent, not when it was answered (R1). */
  readonly incarnation: Incarnation;
  /** The device said that it accepted, or even that it has done it. */
  readonly accepted: boolean;
  /**
   * The answer of an independent status query sent after the command; null: none, unreachable, or timed out.
   */
  readonly status: "off" | "on" | null;
  /** A status query between off and on said "off". */
  readonly offObserved: boolean;
  /** When the status was read. */
  readonly at: Millis;
}

/** "off" is proven by a status that was read back as off, a reboot by its off phase; by nothing else (R8). */
export function powerEvidence(report: PowerReport): Judged<Evidence> {
  const { node, device, action, incarnation, at } = report;
  const seenOff = action === "off" ? report.status === "off" : report.offObserved;
  if (!seenOff) return refuse(`${device} has not shown ${node} to be off: ${claim(report)} (R8)`);
  const description = `${device}: ${action} of ${node}, status read as off by an independent query`;
  return { ok: true, value: { kind: "fenced", node, incarnation, at, description } };
}

const claim = ({ accepted, status }: PowerReport): string =>
  status !== null
    ? `the status reads ${status}`
    : accepted
      ? "it accepted the command, and no status could be read"
      : "it could not be reached, or did not answer in time";

/** What committed state and the survivor's own clock say about a node with a hardware watchdog. */
export interface WatchdogFacts {
  readonly node: NodeId;
  /** The newest incarnation known. */
  readonly incarnation: Incarnation;
  /**
   * Committed state: this incarnation dies when its session ends, whatever it can ping. Null: it says nothing
   * of the kind.
   */
  readonly mustDieOnSilence: { readonly incarnation: Incarnation; readonly timeout: Millis } | null;
  /** When the survivor received the last heartbeat that it acknowledged. */
  readonly acknowledgedAt: Millis;
  readonly timing: Pick<Timing, "ttl" | "rho">;
  /** What the watchdog's own hardware may be late, milliseconds. */
  readonly margin: Millis;
}

/**
 * How long after the last acknowledged heartbeat a watchdog has surely fired; milliseconds of the waiter's
 * clock (R9).
 */
export const watchdogWait = (
  timeout: Millis,
  { ttl, rho }: Pick<Timing, "ttl" | "rho">,
  margin: Millis,
): Millis => waitFor({ ttl: timeout + ttl, rho }) + margin;

/** Allows for a feed after a stall, for the kernel's feed at a crash, and for coarse hardware (F5). */
export const watchdogMargin = (timeout: Millis, rho: number): Millis =>
  waitFor({ ttl: 2 * timeout, rho }) + 1000;

/** Only against a node that runs under a watchdog, and only after the whole wait (R9). */
export function watchdogEvidence(facts: WatchdogFacts, now: Millis): Judged<Evidence> {
  const { node, incarnation, mustDieOnSilence, acknowledgedAt, timing, margin } = facts;
  if (mustDieOnSilence?.incarnation !== incarnation)
    return refuse(
      `no watchdog is known to end this incarnation of ${node} when it falls silent: it may still be serving (R9)`,
    );
  const wait = watchdogWait(mustDieOnSilence.timeout, timing, margin);
  const left = acknowledgedAt + wait - now;
  if (left > 0) return refuse(`the watchdog of ${node} may still be running for ${Math.ceil(left)} ms (R9)`);
  const description = `${node} runs under a watchdog, and was last acknowledged ${wait} ms ago or more`;
  return { ok: true, value: { kind: "watchdog", node, incarnation, at: now, description } };
}

/** An operator typed the node's name to say that it is down. `typed` must be the name, to the letter. */
export function operatorEvidence(
  node: NodeId,
  typed: string,
  by: string,
  incarnation: Incarnation,
  now: Millis,
): Judged<Evidence> {
  if (typed !== node)
    return refuse(`the name typed is "${typed}", not "${node}": nothing has been confirmed`);
  return {
    ok: true,
    value: { kind: "operator", node, incarnation, at: now, description: `${by} says that ${node} is down` },
  };
}

/** The facts by which a farewell is judged. */
export interface Farewell {
  readonly node: NodeId;
  /** The node's newest known incarnation. */
  readonly incarnation: Incarnation;
  /** The incarnation that sent the last heartbeat. */
  readonly saidBy: Incarnation;
  /** When the farewell arrived; null if the last heartbeat was no farewell. */
  readonly saidAt: Millis | null;
  /** The last contact on any path. */
  readonly contactAt: Millis | null;
  /** The number of groups that it holds according to this node's whole log. */
  readonly holds: number;
}

/**
 * A farewell proves a stop if the sender has released everything. Any later contact voids it, because that
 * may come from the next incarnation. So does a newer known incarnation, because the farewell may have been
 * delayed (R1).
 */
export function farewellEvidence(facts: Farewell, now: Millis): Judged<Evidence> {
  const { node, incarnation, saidBy, saidAt, contactAt, holds } = facts;
  if (saidAt === null) return refuse(`${node} has sent no farewell`);
  if (saidBy !== incarnation)
    return refuse(`the farewell is of an earlier start of ${node} than the newest known (R1)`);
  if (contactAt !== null && contactAt > saidAt) return refuse(`${node} was heard after its farewell (R1)`);
  if (holds > 0) return refuse(`${node} has sent its farewell, but holds ${holds} groups`);
  const description = `${node} has stopped everything, released it, and shut down`;
  return { ok: true, value: { kind: "released", node, incarnation, at: now, description } };
}

/**
 * Signed contact from a new kernel boot proves that every incarnation of the boot before has stopped; the
 * same boot id proves nothing.
 */
export function rebootEvidence(
  node: NodeId,
  before: { readonly incarnation: Incarnation; readonly bootId: string },
  contact: { readonly incarnation: Incarnation; readonly bootId: string },
  now: Millis,
): Judged<Evidence> {
  if (contact.bootId === before.bootId || contact.incarnation <= before.incarnation)
    return refuse(`${node} is not known to have rebooted: its groups may still be running`);
  const description = `${node} is heard from boot ${contact.bootId}; it was boot ${before.bootId}`;
  return {
    ok: true,
    value: { kind: "rebooted", node, incarnation: before.incarnation, at: now, description },
  };
}

/**
 * Contact with a newer incarnation voids the evidence (R1). So does contact with the same one: either the
 * device was wrong or a packet was late, and another status query shows which.
 */
export function afterContact(evidence: Evidence | null, heard: Incarnation): Evidence | null {
  return evidence !== null && heard >= evidence.incarnation ? null : evidence;
}

/**
 * Whether the peer is proven stopped: of its newest known incarnation (R1), by a proof that is accepted here.
 */
export function judgeProof(
  evidence: Evidence | null,
  node: NodeId,
  newestKnown: Incarnation,
  accepts: readonly ProofKind[],
): Verdict {
  if (evidence === null || evidence.node !== node)
    return refuse(`nothing proves that ${node} has stopped; it may be serving`);
  if (evidence.incarnation !== newestKnown)
    return refuse(
      `the proof is about another incarnation of ${node} than the newest ` +
        `known${newestKnown === NEVER_SEEN ? ", which is none" : ""} (R1)`,
    );
  if (!accepts.includes(evidence.kind)) return refuse(`"${evidence.kind}" is not accepted as a proof here`);
  return allow(evidence.description);
}
