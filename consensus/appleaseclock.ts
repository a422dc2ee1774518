/**
 * The leader's clock for application leases (docs/safety.md, "Application leases"). It records when each
 * owner was confirmed, and finds owners that have been silent for W. A follower forwards keep-alives to the
 * leader and relays the answers.
 */
import type { Millis, NodeId, Term } from "./core/types.ts";
import { hasEnded } from "./ledger/keys.ts";
import type { Command, Ledger, LedgerEvent, Token } from "./ledger/types.ts";
import { longestWait } from "./sessions/arithmetic.ts";
import type { KeepAliveResult, ReplicaEffect } from "./types.ts";
import type { Unapplied } from "./unapplied.ts";

/** The lease that a keep-alive claims to hold. */
export interface Claimed {
  readonly name: string;
  readonly owner: string;
  readonly token: Token;
}
/** Where the answer goes: to a local caller (`node` is null), or to the peer that forwarded it. */
export interface KeepAliveOrigin {
  readonly node: NodeId | null;
  readonly id: number;
}
interface KeepAlive extends KeepAliveOrigin {
  readonly claimed: Claimed;
}

export interface AppLeaseClock {
  /** The wait for every lease starts again when a term begins (N1). */
  ledSince: Millis;
  /** When the owner was last confirmed, or was granted the lease, in this term. */
  readonly confirmedAt: Map<string, Millis>;
  /** No lease can have lapsed before this. */
  checkAt: Millis;
  /** Keep-alives for which no barrier has been asked yet. */
  waiting: KeepAlive[];
  /** The read barrier in flight, and the keep-alives that arrived before it was requested. */
  confirming: { readonly barrier: number; readonly batch: readonly KeepAlive[] } | null;
  /** Keep-alives whose lease has an unapplied lapse in the log. They wait until it is applied. */
  postponed: KeepAlive[];
  /** On a follower: when each unanswered keep-alive was forwarded to the leader. */
  readonly forwarded: Map<number, Millis>;
  barriers: number;
}

export const newAppLeaseClock = (): AppLeaseClock => ({
  ledSince: Number.NEGATIVE_INFINITY,
  confirmedAt: new Map(),
  checkAt: Number.POSITIVE_INFINITY,
  waiting: [],
  confirming: null,
  postponed: [],
  forwarded: new Map(),
  barriers: 0,
});

const kept = ({ node, id }: KeepAliveOrigin, result: KeepAliveResult): ReplicaEffect =>
  node === null
    ? { type: "kept", id, result }
    : { type: "send", to: node, envelope: { type: "kept", id, result } };

/** The lease is neither confirmed nor lost. The owner keeps its previous deadline. */
export const unconfirmed = (origin: KeepAliveOrigin, reason: string): ReplicaEffect =>
  kept(origin, { ok: false, lost: false, reason });

/** A leader queues the keep-alive for the next barrier. A follower forwards only those of its own callers. */
export function take(
  apps: AppLeaseClock,
  origin: KeepAliveOrigin,
  { name, owner, token }: Claimed,
  known: { readonly leads: boolean; readonly leader: NodeId | null; readonly idBase: number },
  now: Millis,
): ReplicaEffect[] {
  if (known.leads) {
    apps.waiting.push({ ...origin, claimed: { name, owner, token } });
    return [];
  }
  if (origin.node !== null || known.leader === null) return [unconfirmed(origin, "there is no leader now")];
  apps.forwarded.set(origin.id, now);
  const envelope = { type: "keep-alive", id: known.idBase + origin.id, name, owner, token } as const;
  return [{ type: "send", to: known.leader, envelope }];
}

/** The term of this leader begins. */
export function lead(apps: AppLeaseClock, now: Millis): void {
  apps.ledSince = now;
  apps.confirmedAt.clear();
  apps.checkAt = now;
}

/** This node is no longer the leader, so it answers every pending keep-alive as unconfirmed. */
export function stepDown(apps: AppLeaseClock): ReplicaEffect[] {
  const asked = [...(apps.confirming?.batch ?? []), ...apps.postponed, ...apps.waiting];
  apps.confirming = null;
  apps.postponed = [];
  apps.waiting = [];
  return asked.map((each) => unconfirmed(each, "this node is no longer the leader"));
}

/**
 * Returns the next barrier's id, which is negative so that no caller uses it. Returns null while a barrier is
 * in flight or no keep-alive waits.
 */
export function nextBarrier(apps: AppLeaseClock): number | null {
  if (apps.confirming !== null || apps.waiting.length === 0) return null;
  const barrier = -++apps.barriers;
  apps.confirming = { barrier, batch: apps.waiting };
  apps.waiting = [];
  return barrier;
}

/** A majority answered a round that began after this batch arrived, so the ledger is current for it (T3). */
export function barrierPassed(
  apps: AppLeaseClock,
  barrier: number,
  ledger: Ledger,
  tail: Unapplied,
  now: Millis,
): ReplicaEffect[] {
  if (apps.confirming?.barrier !== barrier) return [];
  const { batch } = apps.confirming;
  apps.confirming = null;
  const out: ReplicaEffect[] = [];
  for (const each of batch) {
    const { name, token } = each.claimed;
    if (tail.lapses.some((lapse) => lapse.name === name && lapse.token === token)) apps.postponed.push(each);
    else out.push(kept(each, verdict(apps, ledger, each.claimed, now)));
  }
  return out;
}

function verdict(apps: AppLeaseClock, ledger: Ledger, claimed: Claimed, now: Millis): KeepAliveResult {
  const { name, owner, token } = claimed;
  const lease = ledger.appLeases.get(name);
  const lost = (reason: string): KeepAliveResult => ({ ok: false, lost: true, reason });
  if (lease === undefined) return lost(`"${name}" is no longer held`);
  if (lease.owner !== owner) return lost(`"${name}" is held by another owner, with token ${lease.token}`);
  if (lease.token !== token) return lost(`"${name}" is at token ${lease.token}, not ${token}`);
  // The node that forwarded this may not know of the revocation yet (K5).
  if (hasEnded(ledger, lease.key)) return lost(`the key that acquired "${name}" is revoked`);
  apps.confirmedAt.set(name, now);
  return { ok: true, ttl: lease.ttl };
}

export function barrierRefused(apps: AppLeaseClock, barrier: number): ReplicaEffect[] {
  if (apps.confirming?.barrier !== barrier) return [];
  const { batch } = apps.confirming;
  apps.confirming = null;
  return batch.map((each) => unconfirmed(each, "this node is no longer the leader"));
}

/** After an entry is applied: starts the clock for its grants, and retries the postponed keep-alives. */
export function followEvents(apps: AppLeaseClock, events: readonly LedgerEvent[], now: Millis): void {
  for (const event of events) {
    if (event.type === "acquired") {
      // A repeated acquire counts too, so that an owner who missed the first answer has time for a keep-alive.
      apps.confirmedAt.set(event.lease.name, now);
      apps.checkAt = Math.min(apps.checkAt, now + event.lease.ttl);
    } else if (event.type === "yielded") {
      apps.confirmedAt.delete(event.name);
    }
  }
  if (apps.postponed.length > 0) apps.waiting.push(...apps.postponed.splice(0));
}

export interface ClockView {
  readonly ledger: Ledger;
  readonly tail: Unapplied;
  readonly term: Term;
  readonly timing: { readonly heartbeat: Millis };
  readonly justWoke: boolean;
  readonly now: Millis;
}

/** All leases may be due at once, and with the longest names their lapses would be too long for one entry. */
const LAPSES_MAX = 1024;

/** Lapses of owners that were silent for W of their lease's ttl, and when to look again. */
export function lapses(
  apps: AppLeaseClock,
  view: ClockView,
): { readonly commands: readonly Command[]; readonly wakeAt: Millis } {
  const { ledger, tail, term, now } = view;
  if (ledger.appLeases.size === 0) return { commands: [], wakeAt: Number.POSITIVE_INFINITY };
  const soon = now + view.timing.heartbeat;
  // Keep-alives that arrived during a stall have not been read yet (T5).
  if (view.justWoke) return { commands: [], wakeAt: soon };
  if (now < apps.checkAt) return { commands: [], wakeAt: apps.checkAt };
  const timings = [...ledger.timings, ...tail.timings];
  const commands: Command[] = [];
  let next = Number.POSITIVE_INFINITY;
  for (const { name, token, ttl } of ledger.appLeases.values()) {
    const wait = longestWait([{ ttl, rho: 0 }, ...timings.map(({ rho }) => ({ ttl: 0, rho }))]);
    const due = Math.max(apps.ledSince, apps.confirmedAt.get(name) ?? apps.ledSince) + wait;
    if (due > now) next = Math.min(next, due);
    else if (commands.length < LAPSES_MAX) commands.push({ type: "lapse", name, token, term });
  }
  apps.checkAt = commands.length === 0 ? next : Math.min(next, soon);
  return { commands, wakeAt: apps.checkAt };
}

/** Fails the forwarded keep-alives that the leader has not answered in time. */
export function expireForwarded(apps: AppLeaseClock, timeoutMs: Millis, now: Millis): ReplicaEffect[] {
  const out: ReplicaEffect[] = [];
  for (const [id, since] of apps.forwarded) {
    if (now - since < timeoutMs) continue;
    apps.forwarded.delete(id);
    out.push(unconfirmed({ node: null, id }, "no leader answered in time"));
  }
  return out;
}

/** Relays the leader's answer, unless the keep-alive has timed out or belongs to an earlier incarnation. */
export function answered(apps: AppLeaseClock, id: number, result: KeepAliveResult): ReplicaEffect[] {
  return apps.forwarded.delete(id) ? [kept({ node: null, id }, result)] : [];
}
