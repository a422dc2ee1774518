/**
 * Records each peer's heartbeats, and builds the reports and echoes that this node sends.
 *
 * *Heard* is a fact: an authentic heartbeat arrived at some time. An *echo* is a promise, because the holder
 * computes its deadline from it. So a node echoes only sessions that it supports. For the proof of silence,
 * it remembers the last heartbeat that it could have echoed (N3).
 */
import type { Millis, NodeId } from "../core/types.ts";
import { compareSessions, type Incarnation, type SessionId } from "../ledger/types.ts";
import type { Heartbeat, PeerReport, StoreDoubt } from "./types.ts";

interface Echoable {
  readonly session: SessionId;
  at: Millis;
}

/** One peer as this node hears it. */
export interface Heard {
  readonly newest: Heartbeat;
  readonly session: SessionId;
  readonly receivedAt: Millis;
  /** That heartbeat's report on this node, if it names this incarnation. */
  readonly ofUs: PeerReport | null;
  readonly reports: readonly PeerReport[];
}

/** A heartbeat's report on one node. If there are several, the last one counts. */
export function reportOf(reports: readonly PeerReport[], node: NodeId): PeerReport | undefined {
  for (let at = reports.length - 1; at >= 0; at -= 1) if (reports[at]!.node === node) return reports[at];
  return undefined;
}

interface PeerRecord {
  heard: Heard | null;
  /**
   * The newest incarnation of the peer that has shown that it hears this incarnation of ours. A recording of an
   * earlier conversation cannot show that, so nothing replayed after our restart counts as heard.
   */
  proven: Incarnation | null;
  /** The newest start that the peer has reported as certified (R13.4). */
  counted: { readonly generation: string; readonly incarnation: Incarnation } | null;
  /** The newest heartbeat of an unproven incarnation. Our reports name it, so that it can prove itself. */
  unproven: Heartbeat | null;
  unprovenAt: Millis;
  /** When a new incarnation last took the place of one that was heard. */
  restartedAt: Millis;
  echo: {
    readonly incarnation: Incarnation;
    readonly number: number;
    readonly seq: number;
    readonly sentAt: Millis;
  } | null;
  /** Per session, oldest first: when the last heartbeat that could have been echoed came (N3). */
  echoable: Echoable[];
  /** The latest such moment among sessions no longer listed. */
  echoableBefore: Millis;
}

export interface PeerLiveness {
  readonly self: NodeId;
  readonly incarnation: Incarnation;
  readonly startedAt: Millis;
  readonly peers: Map<NodeId, PeerRecord>;
  /** Own heartbeats as voters echoed them: the latest own send time per voter, for the present session number. */
  readonly echoes: Map<NodeId, Millis>;
  /** Grows whenever `echoes` changes. */
  echoed: number;
  /** How many peers object to this node's disk in their newest heartbeat (R13.4). */
  objections: number;
  /**
   * A peer that has heard a later incarnation of this node, which thus runs twice or on an old copy (R13.4).
   */
  laterSelf: NodeId | null;
}

/** The age reported for an incarnation that has proven nothing yet: far beyond any timing. */
const NEVER_HEARD: Millis = 1e9;
/** How many sessions of one peer are listed before the oldest are folded together. */
const SESSIONS_LISTED = 8;

export function createPeerLiveness(self: NodeId, incarnation: Incarnation, now: Millis): PeerLiveness {
  return {
    self,
    incarnation,
    startedAt: now,
    peers: new Map(),
    echoes: new Map(),
    echoed: 0,
    objections: 0,
    laterSelf: null,
  };
}

function recordOf(liveness: PeerLiveness, node: NodeId): PeerRecord {
  let record = liveness.peers.get(node);
  if (record === undefined) {
    record = {
      heard: null,
      proven: null,
      counted: null,
      unproven: null,
      unprovenAt: liveness.startedAt,
      restartedAt: Number.NEGATIVE_INFINITY,
      echo: null,
      echoable: [],
      echoableBefore: liveness.startedAt,
    };
    liveness.peers.set(node, record);
  }
  return record;
}

/**
 * Records one authentic heartbeat. `supported` says whether a session is neither suspected nor ended. Only
 * echoes of this node's session `ownNumber` count.
 *
 * `heard` is false if the heartbeat is outdated or its incarnation is unproven. `met` is true when an
 * incarnation first appears or first proves itself. An immediate reply then saves one period each time.
 */
export function hear(
  liveness: PeerLiveness,
  heartbeat: Heartbeat,
  supported: (session: SessionId) => boolean,
  ownNumber: number,
  now: Millis,
): { readonly heard: boolean; readonly echoed: boolean; readonly met: boolean } {
  const nothing = { heard: false, echoed: false, met: false };
  if (heartbeat.from === liveness.self) return nothing;
  const record = recordOf(liveness, heartbeat.from);
  const previous = record.heard?.newest;
  if (previous !== undefined) {
    if (heartbeat.incarnation < previous.incarnation) return nothing;
    if (heartbeat.incarnation === previous.incarnation && heartbeat.seq <= previous.seq) return nothing;
  }
  const { reports } = heartbeat;
  const about = reportOf(reports, liveness.self);
  // A report on a later incarnation of this node reveals an old disk copy (R13.4).
  if (about !== undefined && about.incarnation > liveness.incarnation) liveness.laterSelf = heartbeat.from;
  const ofUs = about !== undefined && about.incarnation === liveness.incarnation ? about : null;
  if (ofUs !== null) record.proven = heartbeat.incarnation;
  if (record.proven !== heartbeat.incarnation) {
    const met = record.unproven === null || record.unproven.incarnation < heartbeat.incarnation;
    if (met || record.unproven?.incarnation === heartbeat.incarnation) {
      record.unproven = heartbeat;
      record.unprovenAt = now;
    }
    return { ...nothing, met };
  }
  record.unproven = null;
  const met = previous?.incarnation !== heartbeat.incarnation;
  if (met && previous !== undefined) record.restartedAt = now;
  const session: SessionId = {
    node: heartbeat.from,
    incarnation: heartbeat.incarnation,
    number: heartbeat.number,
  };
  noteCounted(record, heartbeat);
  if (record.heard?.ofUs?.doubt !== undefined) liveness.objections -= 1;
  if (ofUs?.doubt !== undefined) liveness.objections += 1;
  record.heard = { newest: heartbeat, session, receivedAt: now, ofUs, reports };
  if (supported(session)) {
    record.echo = {
      incarnation: heartbeat.incarnation,
      number: heartbeat.number,
      seq: heartbeat.seq,
      sentAt: heartbeat.sentAt,
    };
    noteEchoable(record, session, now);
  } else {
    record.echo = null;
  }
  return { heard: true, echoed: takeEcho(liveness, heartbeat.from, ofUs, ownNumber), met };
}

function noteCounted(record: PeerRecord, { incarnation, store }: Heartbeat): void {
  if (store?.standing !== "certified" || record.counted?.incarnation === incarnation) return;
  record.counted = { generation: store.generation, incarnation };
}

function noteEchoable(record: PeerRecord, session: SessionId, now: Millis): void {
  const last = record.echoable.at(-1);
  if (last !== undefined && compareSessions(last.session, session) === 0) {
    last.at = now;
    return;
  }
  record.echoable.push({ session, at: now });
  if (record.echoable.length > SESSIONS_LISTED) {
    const oldest = record.echoable.shift();
    if (oldest !== undefined) record.echoableBefore = Math.max(record.echoableBefore, oldest.at);
  }
}

function takeEcho(liveness: PeerLiveness, from: NodeId, ofUs: PeerReport | null, ownNumber: number): boolean {
  const echo = ofUs?.echo ?? null;
  if (echo === null || echo.number !== ownNumber) return false;
  const before = liveness.echoes.get(from) ?? Number.NEGATIVE_INFINITY;
  if (echo.sentAt <= before) return false;
  liveness.echoes.set(from, echo.sentAt);
  liveness.echoed += 1;
  return true;
}

/** Support withdrawn: the echo stops at once, on append (N5). */
export function withdraw(liveness: PeerLiveness, session: SessionId): void {
  const record = liveness.peers.get(session.node);
  if (record?.echo == null) return;
  if (record.echo.incarnation === session.incarnation && record.echo.number === session.number)
    record.echo = null;
}

/** Expired: neither this session nor an earlier one of its node is echoed again (N5), whichever was heard last. */
export function neverAgain(liveness: PeerLiveness, session: SessionId): void {
  const record = liveness.peers.get(session.node);
  if (record?.echo == null) return;
  const { incarnation, number } = record.echo;
  if (compareSessions({ node: session.node, incarnation, number }, session) <= 0) record.echo = null;
}

/**
 * When this node last received a heartbeat that it could have echoed, from `session` or an earlier session of
 * that node. Without one, it is this node's own start (N3).
 */
export function lastEchoable(liveness: PeerLiveness, session: SessionId): Millis {
  const record = liveness.peers.get(session.node);
  if (record === undefined) return liveness.startedAt;
  let at = record.echoableBefore;
  for (const listed of record.echoable) {
    if (compareSessions(listed.session, session) <= 0) at = Math.max(at, listed.at);
  }
  return at;
}

/** The next heartbeat's reports on all peers, proven or not. `doubtOf` supplies objections to their disks. */
export function reportsOf(
  liveness: PeerLiveness,
  suspectAfter: Millis,
  now: Millis,
  doubtOf: (newest: Heartbeat) => StoreDoubt | null = () => null,
): PeerReport[] {
  const reports: PeerReport[] = [];
  for (const [node, { heard, unproven, echo }] of liveness.peers) {
    let report: PeerReport & { doubt?: StoreDoubt };
    if (unproven !== null) {
      const { incarnation, number, seq } = unproven;
      report = { node, incarnation, number, seq, age: NEVER_HEARD, hearsUs: false, echo: null };
    } else if (heard !== null) {
      const { incarnation, number, seq } = heard.newest;
      const current = echo !== null && echo.incarnation === incarnation && echo.number === number;
      report = {
        node,
        incarnation,
        number,
        seq,
        age: now - heard.receivedAt,
        hearsUs: hearsUs(heard, suspectAfter, now),
        echo: current ? { number: echo.number, seq: echo.seq, sentAt: echo.sentAt } : null,
      };
    } else continue;
    const doubt = doubtOf(unproven ?? heard!.newest);
    if (doubt !== null) report.doubt = doubt;
    reports.push(report);
  }
  return reports;
}

/** Whether the peer's newest heartbeat said that it heard us, and that is recent. */
export function hearsUs(heard: Heard, suspectAfter: Millis, now: Millis): boolean {
  return heard.ofUs !== null && heard.ofUs.age + (now - heard.receivedAt) < suspectAfter;
}

export const heardUsAt = ({ ofUs, receivedAt }: Heard): Millis | undefined =>
  ofUs === null || ofUs.age >= NEVER_HEARD ? undefined : receivedAt - ofUs.age;

/** The peer has run at this time or later. Its heartbeat may have been on its way, or lain unread, for a while. */
export const ranAt = ({ ofUs, receivedAt }: Heard, suspectAfter: Millis): Millis =>
  Math.max(ofUs?.echo?.sentAt ?? Number.NEGATIVE_INFINITY, receivedAt - suspectAfter);

export function heardOf(liveness: PeerLiveness, node: NodeId): Heard | null {
  return liveness.peers.get(node)?.heard ?? null;
}

export const isEchoing = (liveness: PeerLiveness, node: NodeId): boolean =>
  liveness.peers.get(node)?.echo != null;

/** The newest heartbeat of a peer that has not shown that it hears this incarnation. It may be a replay. */
export function unprovenOf(
  liveness: PeerLiveness,
  node: NodeId,
): { readonly heartbeat: Heartbeat; readonly at: Millis } | null {
  const record = liveness.peers.get(node);
  return record?.unproven == null ? null : { heartbeat: record.unproven, at: record.unprovenAt };
}

/** The node's newest incarnation that has sent an authentic heartbeat, proven or not, or null. */
export function newestOf(liveness: PeerLiveness, node: NodeId): Incarnation | null {
  const record = liveness.peers.get(node);
  const [heard, half] = [record?.heard?.newest.incarnation, record?.unproven?.incarnation];
  if (heard === undefined) return half ?? null;
  return half === undefined || half < heard ? heard : half;
}

/** The peers that were heard within `recently`, or that are still unproven. */
export function callersIn(liveness: PeerLiveness, recently: Millis, now: Millis): NodeId[] {
  const callers: NodeId[] = [];
  for (const [node, { heard, unproven }] of liveness.peers) {
    if (unproven !== null || (heard !== null && now - heard.receivedAt < recently)) callers.push(node);
  }
  return callers;
}

/** This node's session has a new number, so the echoes of the old one are void. */
export function renumber(liveness: PeerLiveness): void {
  liveness.echoes.clear();
  liveness.echoed += 1;
}
