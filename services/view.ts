/** One node's view of the ledger. It is a copy, since the replica's object must not be kept across events. */

import type { NodeId } from "../consensus/core/types.ts";
import { macsOf } from "../consensus/ledger/addressoptions.ts";
import { FIRST_LEVEL, levelOf } from "../consensus/ledger/levels.ts";
import { currentSession, isBetweenSessions, needsGuard, RESTART_TURN } from "../consensus/ledger/query.ts";
import { inSubnet } from "../consensus/ledger/subnet.ts";
import { isTiedElsewhere } from "../consensus/ledger/ties.ts";
import type { Handoff } from "../consensus/ledger/types.ts";
import {
  addressesOf,
  type ClusterDocument,
  compareSessions,
  type GroupName,
  type GroupSpec,
  type InterfaceFact,
  type Lease,
  type Ledger,
  type ProofKind,
  type SessionId,
  type SessionRecord,
  type StoreFact,
  subnetsOf,
  type Token,
} from "../consensus/ledger/types.ts";

export interface LeaseView {
  /** The record that this is a view of: records are replaced, never changed. */
  readonly of: Lease;
  readonly token: Token;
  /** Null unless held. */
  readonly holder: SessionId | null;
  readonly grantedOn: ProofKind | null;
  readonly reason: string;
  readonly moveTo: NodeId | null;
  readonly reported: string | null;
  /** Reported as running and not working. */
  readonly failing: boolean;
  readonly failedOn: ReadonlyMap<NodeId, Token>;
  /** The planned successor. Also null if it was lost without a proof: the holder then keeps serving. */
  readonly plannedSuccessor: SessionId | null;
  /** A Promise was made under this token, so the lease cannot be adopted (S5). */
  readonly promised: boolean;
  /** The handoff that makes this node the holder ahead of the ledger (S3), if any. */
  readonly handoff: Handoff | null;
}

/** The facts that decide whether another node could take a group. */
interface Peer {
  readonly node: NodeId;
  readonly record: SessionRecord;
  readonly standby: boolean;
  readonly cards: readonly InterfaceFact[] | null;
}

export interface LedgerView {
  /** The protocol level in force. */
  readonly level: number;
  readonly revision: number;
  readonly document: ClusterDocument | null;
  readonly groups: ReadonlyMap<GroupName, GroupSpec>;
  /** Every floating IP and MAC address of the document. */
  readonly addresses: ReadonlySet<string>;
  /** The group of each IP address. */
  readonly owners: ReadonlyMap<string, GroupName>;
  readonly leases: ReadonlyMap<GroupName, LeaseView>;
  /** This node's live sessions. */
  readonly sessions: readonly SessionRecord[];
  /** The ledger's record of this node's store. */
  readonly store: StoreFact | null;
  /** The operator who put this node on standby, or null. */
  readonly standby: string | null;
  readonly stopped: ReadonlyMap<GroupName, string>;
  readonly maintained: ReadonlyMap<GroupName | null, string>;
  /** The ledger's record of this node's interfaces. */
  readonly cards: readonly InterfaceFact[] | null;
  readonly peers: readonly Peer[];
  readonly active: Ledger["active"];
  readonly mounts: Ledger["mounts"];
  /** The peer whose session has ended in the gap of a restart. */
  readonly expected: NodeId | null;
}

export const emptyView: LedgerView = {
  level: FIRST_LEVEL,
  revision: 0,
  document: null,
  groups: new Map(),
  addresses: new Set(),
  owners: new Map(),
  leases: new Map(),
  sessions: [],
  store: null,
  standby: null,
  stopped: new Map(),
  maintained: new Map(),
  cards: null,
  peers: [],
  active: [],
  mounts: [],
  expected: null,
};

/**
 * Builds the next view. It reuses the unchanged parts of `before`, so callers can compare by identity.
 * `changed` lists the groups whose leases were added, removed or replaced.
 */
export function viewOf(
  ledger: Ledger,
  self: NodeId,
  before: LedgerView,
): { readonly view: LedgerView; readonly changed: readonly GroupName[] } {
  const { leases, changed } = leasesOf(ledger, before.leases);
  const { document } = ledger;
  const { groups, addresses, owners } = document === before.document ? before : namesOf(document);
  const view: LedgerView = {
    level: levelOf(ledger),
    revision: ledger.revision,
    document,
    groups,
    addresses,
    owners,
    leases,
    sessions: sessionsOf(ledger, self, before.sessions),
    store: ledger.stores.get(self) ?? null,
    standby: ledger.standby.get(self) ?? null,
    stopped: sameMap(ledger.stopped, before.stopped) ? before.stopped : new Map(ledger.stopped),
    maintained: sameMap(ledger.maintained, before.maintained)
      ? before.maintained
      : new Map(ledger.maintained),
    cards: ledger.cards.get(self) ?? null,
    peers: peersOf(ledger, self, before.peers),
    active: ledger.active.length + before.active.length === 0 ? before.active : ledger.active,
    mounts: ledger.mounts.length + before.mounts.length === 0 ? before.mounts : ledger.mounts,
    expected: expectedPeer(ledger, self),
  };
  return { view: sameView(view, before) ? before : view, changed };
}

/** Most entries change nothing in this node's view. */
const sameView = (a: LedgerView, b: LedgerView): boolean =>
  a.level === b.level &&
  a.revision === b.revision &&
  a.document === b.document &&
  a.leases === b.leases &&
  a.sessions === b.sessions &&
  a.store === b.store &&
  a.standby === b.standby &&
  a.stopped === b.stopped &&
  a.maintained === b.maintained &&
  a.cards === b.cards &&
  a.peers === b.peers &&
  a.active === b.active &&
  a.mounts === b.mounts &&
  a.expected === b.expected;

function expectedPeer(ledger: Ledger, self: NodeId): NodeId | null {
  if (!ledger.appLeases.has(RESTART_TURN)) return null;
  const nodes = ledger.document?.nodes ?? [];
  const peers = nodes.filter(({ name, role }) => name !== self && role !== "witness");
  return peers.find(({ name }) => isBetweenSessions(ledger, name))?.name ?? null;
}

function namesOf(document: ClusterDocument | null): Pick<LedgerView, "groups" | "addresses" | "owners"> {
  const specs = document?.groups ?? [];
  const owners = new Map<string, GroupName>();
  const addresses = new Set<string>();
  for (const spec of specs) {
    for (const { ip } of addressesOf(spec)) {
      owners.set(ip, spec.name);
      addresses.add(ip);
    }
    for (const mac of macsOf(spec)) addresses.add(mac);
  }
  return { groups: new Map(specs.map((spec) => [spec.name, spec])), addresses, owners };
}

function leasesOf(
  ledger: Ledger,
  before: LedgerView["leases"],
): { readonly leases: LedgerView["leases"]; readonly changed: readonly GroupName[] } {
  const changed: GroupName[] = [];
  let kept = 0;
  // This runs for each entry, and an iterator would allocate for each of a thousand leases.
  ledger.leases.forEach((lease, name) => {
    const known = before.get(name);
    if (known !== undefined) kept += 1;
    if (known?.of !== lease) changed.push(name);
  });
  if (kept < before.size) for (const name of before.keys()) if (!ledger.leases.has(name)) changed.push(name);
  if (changed.length === 0) return { leases: before, changed };
  const leases = new Map<GroupName, LeaseView>();
  ledger.leases.forEach((lease, name) => {
    const known = before.get(name);
    leases.set(name, known?.of === lease ? known : leaseView(lease));
  });
  return { leases, changed };
}

export const leaseView = (lease: Lease): LeaseView => ({
  of: lease,
  token: lease.token,
  holder: lease.state === "held" ? lease.holder : null,
  grantedOn: lease.grantedOn?.kind ?? null,
  reason: lease.reason,
  moveTo: lease.move?.to ?? null,
  reported: lease.report?.state ?? null,
  failing: lease.report?.failing === true,
  failedOn: lease.failures,
  plannedSuccessor: lease.heir === null || lease.heir.lost ? null : lease.heir.session,
  promised: lease.promised,
  handoff: null,
});

function sameMap<K, V>(a: ReadonlyMap<K, V>, b: ReadonlyMap<K, V>): boolean {
  if (a.size !== b.size) return false;
  if (a.size === 0) return true;
  for (const [key, value] of a) if (b.get(key) !== value) return false;
  return true;
}

/** Like `peersOf`, this runs for each entry and allocates only after a change. */
function sessionsOf(
  ledger: Ledger,
  self: NodeId,
  before: readonly SessionRecord[],
): readonly SessionRecord[] {
  let count = 0;
  let same = true;
  for (const record of ledger.sessions.values()) {
    if (record.id.node !== self) continue;
    if (before[count] !== record) same = false;
    count += 1;
  }
  if (same && count === before.length) return before;
  return [...ledger.sessions.values()].filter((record) => record.id.node === self);
}

function peersOf(ledger: Ledger, self: NodeId, before: readonly Peer[]): readonly Peer[] {
  let count = 0;
  let peers: Peer[] | null = null;
  for (const { name, role } of ledger.document?.nodes ?? []) {
    const record = name === self ? null : currentSession(ledger, name);
    if (record === null) continue;
    const interfaces = ledger.cards.get(name) ?? null;
    const standby = role === "witness" || ledger.standby.has(name);
    const known = before[count];
    const same =
      known !== undefined &&
      known.node === name &&
      known.record === record &&
      known.standby === standby &&
      known.cards === interfaces;
    if (!same) peers ??= before.slice(0, count);
    peers?.push(same ? known : { node: name, record, standby, cards: interfaces });
    count += 1;
  }
  return peers ?? (count === before.length ? before : before.slice(0, count));
}

/** The record of `session`, if it is this node's newest. The local ledger is then no older than it. */
export function openRecord(view: LedgerView, session: SessionId | null): SessionRecord | null {
  if (session === null) return null;
  let record: SessionRecord | null = null;
  for (const other of view.sessions) {
    const order = compareSessions(other.id, session);
    if (order > 0) return null;
    if (order === 0) record = other;
  }
  return record;
}

export const maintainedBy = (view: LedgerView, group: GroupName): string | null =>
  view.maintained.get(group) ?? view.maintained.get(null) ?? null;

/** A node that could take the group now, as far as the ledger shows; null when there is none. */
export function takerOf(view: LedgerView, spec: GroupSpec): NodeId | null {
  const failedOn = view.leases.get(spec.name)?.failedOn;
  const fit = view.peers.find(
    ({ node, record, standby, cards }) =>
      !standby &&
      record.suspect === null &&
      record.ready?.revision === view.revision &&
      record.ready.leaving !== true &&
      (record.ready.guard || !needsGuard(spec)) &&
      record.ready.unfit?.some(({ group }) => group === spec.name) !== true &&
      failedOn?.has(node) !== true &&
      !isTiedElsewhere(view.mounts, spec.name, record.id) &&
      (cards === null || carries(cards, spec)),
  );
  return fit?.node ?? null;
}

const carries = (interfaces: readonly InterfaceFact[], spec: GroupSpec): boolean =>
  subnetsOf(spec).every(({ ip }) =>
    interfaces.some((iface) => iface.up && iface.addresses.some((address) => inSubnet(ip, address))),
  );
