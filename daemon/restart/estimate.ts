/**
 * Estimates the gap of a restart in place: from the last heartbeat of one process until the next has adopted its
 * leases (H2). docs/performance.md says how the factors were measured.
 */
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import type { Ledger } from "../../consensus/ledger/types.ts";

/** One reading of all interfaces and addresses of the machine. A host of containers has thousands. */
export interface Listing {
  readonly took: Millis;
  readonly entries: number;
}

export interface Measures {
  /** How long the next process took to get ready. */
  readonly loading: Millis;
  /** How long its rehearsal took, which shows how fast this machine is now. Null for 0.5.0 and before. */
  readonly rehearsal: Millis | null;
  /** What a listing takes for the entries that are not this node's own floating addresses. */
  readonly listing?: Millis;
  /** Whether store and peer streams are opened before the gap (H1). */
  readonly opensAhead: boolean;
  /** How long the cluster has just taken to commit an entry. */
  readonly commit: Millis;
  /** How long this node's disk has just taken for a sync. A commit may not wait for it. */
  readonly sync: Millis;
  /** The time for an election, if this node leads others and could not pass that on. */
  readonly election: Millis;
  /** The members in the document, and the groups and members that this node serves. */
  readonly members: number;
  readonly groups: number;
  readonly served: number;
  /** The served members that need a new service guard. */
  readonly services: number;
  /** Those of them that are units. */
  readonly units?: number;
  /** What applications' leases take in the store. */
  readonly leaseBytes?: number;
}

/** The record of the start on the disk, the Open and the Adopt. */
const COMMITS = 3;
/** The record of the start behind an append, and more if the store is closed and opened in the gap. */
const SYNCS = { ahead: 2, inGap: 7 };
/** For the gate, the leftovers, the watch, the interfaces' faults, the patrol and the local switch. */
const LISTINGS = 7;
/** The work of a handover, in rehearsals. */
const WORK = {
  fixed: 2.5,
  store: 1.5,
  member: 0.0003,
  served: 0.0016,
  group: 0.011,
  service: 0.5,
  byte: 1e-6,
};
/** Those of a lease beside its texts. */
const LEASE_BYTES = 60;
/** An older release rewrites the units' drop-ins, and waits for a reload of systemd before it guards them. */
const RELOAD_MS = 1000;
/** An older release runs its code for the first time in the gap. */
const REHEARSALS_PER_LOADING = 0.05;

export function expectedGap(measures: Measures): Millis {
  const { loading, rehearsal, opensAhead, commit, sync, election, members, groups, served, services } =
    measures;
  const size = WORK.member * members + WORK.group * groups + WORK.served * served;
  const store = WORK.store + size + WORK.byte * (measures.leaseBytes ?? 0);
  const work = WORK.fixed + size + WORK.service * services + (opensAhead ? 0 : store);
  const waits = COMMITS * commit + (opensAhead ? SYNCS.ahead : SYNCS.inGap) * sync;
  const reload = rehearsal === null && (measures.units ?? 0) > 0 ? RELOAD_MS : 0;
  const listings = LISTINGS * (measures.listing ?? 0);
  return work * (rehearsal ?? REHEARSALS_PER_LOADING * loading) + listings + waits + reload + election;
}

/** The median of three measurements. The estimate multiplies it, so a single pause would otherwise move groups. */
export async function typicalOf<Time extends Millis | null>(measure: () => Promise<Time>): Promise<Time> {
  const times: Time[] = [];
  while (times.length < 3) {
    const time = await measure();
    if (time === null) return time;
    times.push(time);
  }
  return times.sort((a, b) => a! - b!)[1]!;
}

/** A follower's commit takes one more round trip than its leader's. The next process will follow. */
export const asFollower = (commit: Millis, sync: Millis): Millis => commit + Math.max(0, commit - sync);

/** The addresses that the node serves count in `served` already, and leave with their groups. */
export const foreignShare = (
  { took, entries }: Listing,
  { served, services }: Pick<Measures, "served" | "services">,
): Millis => took * Math.max(0, 1 - (served - services) / Math.max(1, entries));

/** The API closes before the streams are passed on, and opens after the adoption. */
export const expectedWithoutApi = (gap: Millis, opensAhead: boolean): Millis => (opensAhead ? 3 : 2) * gap;

export function sizeOf(
  { document, leases, appLeases }: Ledger,
  self: NodeId,
): Pick<Measures, "members" | "groups" | "served" | "services" | "units" | "leaseBytes"> {
  const size = { members: 0, groups: 0, served: 0, services: 0, units: 0, leaseBytes: 0 };
  for (const { name, owner, note } of appLeases.values())
    size.leaseBytes += LEASE_BYTES + Buffer.byteLength(name + owner + note);
  for (const { name, members } of document?.groups ?? []) {
    const lease = leases.get(name);
    size.members += members.length;
    if (lease?.state !== "held" || lease.holder?.node !== self) continue;
    size.groups += 1;
    size.served += members.length;
    size.services += members.filter(({ type }) => type !== "address").length;
    size.units += members.filter(({ type }) => type === "unit").length;
  }
  return size;
}
