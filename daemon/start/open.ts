/** Opens the storage, sockets and helper processes of a node. `assemble.ts` decides the order. */

import { randomInt } from "node:crypto";
import { EventEmitter } from "node:events";
import { join } from "node:path";
import type { Logger } from "pino";
import { REFUSALS } from "../../admission/tlslistener.ts";
import type { NodeFile } from "../../configuration/node.ts";
import { withZone, zoneOf } from "../../configuration/zones.ts";
import type { CoreOptions, NodeId } from "../../consensus/core/types.ts";
import {
  type ClusterDocument,
  incarnation as incarnationOf,
  type Timing,
} from "../../consensus/ledger/types.ts";
import type { Replica } from "../../consensus/replica.ts";
import { createReplica } from "../../consensus/replica.ts";
import { openStore } from "../../consensus/store/open.ts";
import { countOf } from "../../consensus/store/records.ts";
import { PeerCalls } from "../../consensus/transport/calls.ts";
import { DropCounters } from "../../consensus/transport/dropcounters.ts";
import { openHeartbeats } from "../../consensus/transport/heartbeats.ts";
import { messageOf } from "../../errors.ts";
import { openSerialLine } from "../../fencing/edges/serial.ts";
import type { Identity } from "../../identity/identity.ts";
import { Keyring } from "../../identity/keyring.ts";
import type { KernelGate } from "../../network/gate.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { datagramsOf, socketAddress } from "../../network/kernel/datagrams.ts";
import { raisePriority, rankSession } from "../../network/kernel/priority.ts";
import { processBehind } from "../../network/kernel/syscalls.ts";
import { withGatedIndexes } from "../../network/mac/setaside.ts";
import { decodeEnvelopes, decodeHeartbeat, encodeHeartbeat } from "../../proto/codec.ts";
import { diskNotesOf } from "../../services/agents/storage/disknotes.ts";
import { neighboursOf } from "../../services/neighbours.ts";
import { createPlanner } from "../../services/placement/planner.ts";
import type { EngineObjects } from "../api/port.ts";
import type { ApiThread } from "../api/thread.ts";
import type { EventLoop } from "../loop.ts";
import { Dispatch } from "../machine/dispatch.ts";
import { openOwnAddresses, recordIn } from "../machine/ownedaddresses.ts";
import { noSweeper, type Sweeper, startSweeper } from "../machine/sweeper.ts";
import { MachineThread } from "../machine/thread/handle.ts";
import type { AskOwners } from "../operations/addressconflicts.ts";
import type { Deferred } from "../operations/deferred.ts";
import { exchangeMachineKinds } from "../operations/forcible.ts";
import { exchangeUnits } from "../operations/peerunits.ts";
import { exchangeRoom } from "../operations/reloadroom.ts";
import type { NodeParts } from "../parts.ts";
import { Callers } from "../peers.ts";
import type { Inheritance } from "../restart/nextprocess.ts";
import type { Restarts } from "../restart/restarts.ts";
import type { AskGroups } from "../status/holders.ts";
import { PeerCounters } from "../status/peercounters.ts";
import { restoreActiveMembers } from "../storage/activemembers.ts";
import { openAudit } from "../storage/audit.ts";
import { claimForMachine, readAwaitedCopies, readOthersVoted } from "../storage/copies.ts";
import { COMPACTION } from "../storage/snapshots.ts";
import { storedStateOf } from "../storage/storedstate.ts";
import { envelopesOf } from "../twonodes/fencing.ts";
import { NodeView } from "../view.ts";
import { openStreams, type StreamReceiver, type Streams } from "./peer-streams.ts";

const GUARD_OFF =
  "the kernel guard is switched off: two machines may answer for one address; for measurements only";

/** Shared by all steps of the start. */
export interface StartDeps {
  readonly file: NodeFile;
  readonly identity: Identity;
  readonly log: Logger;
  readonly note: (level: "info" | "warn", text: string) => void;
  readonly bootId: string;
  /** Another daemon has run since the machine booted. */
  readonly hasPredecessor: boolean;
  /** The handover of the previous process. Null unless this is a restart in place. */
  readonly inherited: Inheritance | null;
  readonly loop: EventLoop;
  /** Aborted when the daemon begins to stop or to hand over. */
  readonly ending: AbortSignal;
}

export type Storage = Awaited<ReturnType<typeof openStorage>>;
export type MachineParts = ReturnType<typeof openMachine>;
export type Transports = Awaited<ReturnType<typeof openTransports>>;

/** Call it once the threads exist. */
export function putFirst({ urgent }: NodeFile, log: Logger, session: "first" | "second"): void {
  if (!urgent) return;
  rankSession(session);
  try {
    raisePriority();
  } catch (error) {
    log.warn(`heartbeats are not scheduled before other work: ${messageOf(error)}`);
  }
}

/** Loads the checks of `apply` only if they have something to list. */
async function withListedMembers(
  first: ClusterDocument,
  sayAny: readonly string[] = [],
): Promise<ClusterDocument> {
  if (first.groups.every(({ members }) => members.every(({ type }) => type === "address"))) return first;
  const { withFirstMembers } = await import("../outliving/firstdocument.ts");
  return withFirstMembers(first, sayAny);
}

/** Opens the store and the audit file, and chooses the incarnation. */
export async function openStorage({ file, note }: Pick<StartDeps, "file" | "note">) {
  const owner = { cluster: file.cluster.document.cluster, node: file.node };
  const store = await openStore(join(file.data, "store"), owner);
  const { contents } = store;
  const move = await claimForMachine(file.data, contents.identity.blank);
  const stored = await storedStateOf(contents, file.cluster.document);
  if (stored.restored !== null) await restoreActiveMembers(file.data, stored.restored.ledger);
  const incarnation = incarnationOf(countOf(contents.identity) * 2 ** 20 + randomInt(2 ** 20));
  const audit = await openAudit(join(file.data, "audit.jsonl"), (error) =>
    note("warn", `the audit file cannot be written, so decisions are missing from it: ${messageOf(error)}`),
  );
  const mayFound = stored.document === file.cluster.document;
  const listedBootstrap = mayFound ? await withListedMembers(stored.document, file.sayAny) : undefined;
  return { ...stored, store, contents, incarnation, audit, move, listedBootstrap };
}

export const coreOptionsOf = (self: NodeId, timing: Timing): CoreOptions => ({
  self,
  electionTimeoutMin: timing.electionMin,
  electionTimeoutMax: timing.electionMax,
  heartbeatInterval: timing.raftHeartbeat,
  maxInflightMessages: 64,
  maxAppendBytes: 256 * 1024,
  maxUncommittedBytes: 64 * 1024 * 1024,
  maxTickLateness: 0.6 * timing.electionMin,
});

export function restoreReplica({ file, bootId, inherited }: StartDeps, storage: Storage): Replica {
  const { contents, restored, document, configuration, incarnation } = storage;
  return createReplica(
    {
      core: coreOptionsOf(file.node, document.timing),
      incarnation,
      bootId,
      continues: inherited !== null,
      followsGap: contents.entries.length > 0 || restored !== null,
      pair: inherited?.bootId === bootId ? (inherited.pair ?? null) : null,
      bootstrap: file.cluster.document,
      listedBootstrap: storage.listedBootstrap,
      planner: createPlanner(),
      seed: randomInt(2 ** 31),
      compaction: COMPACTION,
    },
    {
      hardState: contents.hardState,
      entries: contents.entries,
      snapshot: restored,
      base: contents.base,
      store: {
        ...contents.identity,
        othersVotedAt: readOthersVoted(file.secrets),
        awaitedCopies: readAwaitedCopies(file.data),
      },
      configuration,
    },
    bootNow(),
  );
}

export const openSweeper = ({ guard, cards }: NodeFile, log: Logger): Sweeper =>
  guard === "off" || cards.length === 0 ? noSweeper : startSweeper((text) => log.warn(text));

/** Opens the parts that manage addresses and services on this machine. */
export function openMachine(
  { file, log, bootId, inherited, loop }: StartDeps,
  gate: KernelGate,
  sweeper: Sweeper,
  onBroken: NodeParts["onBroken"],
) {
  const { node: self, cards } = file;
  const record = openOwnAddresses(recordIn(file.runtime), bootId);
  const lastUntil = inherited?.bootId === bootId ? inherited.holding.validUntil : 0;
  sweeper.succeed(record.all?.() ?? [], lastUntil, inherited?.sweeper ?? null);
  const ours = sweeper.following(record);
  const thread: MachineThread = new MachineThread({
    settings: {
      node: self,
      runtime: file.runtime,
      data: file.data,
      secrets: file.secrets,
      diskNotes: diskNotesOf(file),
      bootId,
      cards,
      macTakeover: withGatedIndexes(file.macTakeover ?? []),
      urgent: file.urgent,
    },
    now: bootNow,
    onEvents: (events) => actions.answered(events),
    log: (level, fields, text) => log[level](fields, text),
    onBroken,
  });
  const actions = new Dispatch({ gate, sweeper, ours, thread, cards, feed: (event) => loop.answer(event) });
  return { actions, thread, gate, sweeper, ours };
}

async function openSerial({ file, note, loop }: StartDeps) {
  if (file.serial === null) return null;
  const { device, baud, peer } = file.serial;
  const line = await openSerialLine({ device, baud, now: bootNow, note });
  const onMessage = envelopesOf(decodeEnvelopes, (from, envelope) =>
    loop.toReplica({ type: "envelope", from, envelope }),
  );
  return { peer, line, onMessage };
}

/** Opens the serial line, the heartbeat sockets and, unless they were opened `ahead`, the peer streams. */
export async function openTransports(deps: StartDeps, storage: Storage, ahead: Streams | null) {
  const { document } = storage;
  const { file, identity, note, loop } = deps;
  const { ports } = file.cluster;
  const self = file.node;
  const ownAddresses = document.nodes.find((n) => n.name === self)?.addresses ?? [];
  const peers = document.nodes.map((n) => ({ node: n.name, addresses: n.addresses }));
  const serial = await openSerial(deps);
  const callers = new Callers();
  const afterHeartbeat = new Set<() => void>();
  const heartbeats = await openHeartbeats({
    self,
    cluster: document.cluster,
    addresses: ownAddresses,
    port: ports.heartbeat,
    peers,
    keys: identity.heartbeatKeys,
    codec: { encodeHeartbeat, decodeHeartbeat },
    datagrams: {
      together: (readable) => datagramsOf(readable, (ip) => zoneOf(ip, file.cards)),
      address: socketAddress,
    },
    onHeartbeat: (heartbeat) => {
      loop.toReplica({ type: "heartbeat", heartbeat });
      for (const listener of afterHeartbeat) listener();
    },
    onCaller: (from, path, ip) => callers.called(from, path, ip),
    note,
    now: bootNow,
    ...(serial === null ? {} : { serial }),
  });
  const peerCounters = new PeerCounters();
  const keyring = new Keyring(identity.heartbeatKeys);
  keyring.onChange((keys) => heartbeats.useKeys(keys));
  const events = new EventEmitter<{ hello: [node: NodeId, speaks: number]; addresses: [] }>();
  const calls: PeerCalls = new PeerCalls({
    self,
    send: (to, envelope) => streams.send(to, envelope),
    level: () => loop.ledger().level,
  });
  const { streams, deliverTo } = ahead ?? (await openStreams(deps, storage));
  const receiver: StreamReceiver = {
    heartbeats,
    onSpoke: (from, spoken) => {
      loop.toReplica({ type: "spoke", from, spoken });
      events.emit("hello", from, spoken.speaks);
    },
    onEnvelope: (from, envelope) => {
      if (envelope.type === "counters") peerCounters.take(from, envelope, bootNow());
      else if (envelope.type === "call") calls.receive(from, envelope);
      else if (envelope.type === "let-go") loop.onHandoff(from, envelope);
      else loop.toReplica({ type: "envelope", from, envelope });
    },
  };
  const apiDrops = new DropCounters([...REFUSALS, "unread"], note, bootNow);
  return {
    ownAddresses,
    serial,
    callers,
    afterHeartbeat,
    heartbeats,
    streams,
    /** Call it when all that answers the peers exists. */
    receive: () => deliverTo(receiver),
    calls,
    keyring,
    events,
    peerCounters,
    apiDrops,
  };
}

export async function openApi(
  { file, identity, note, loop }: StartDeps,
  parts: NodeParts,
  machine: MachineParts,
  { heartbeats, events, apiDrops, calls }: Transports,
  apiThread: ApiThread,
  restarts: Restarts,
  proposer: Deferred,
) {
  const { ports } = file.cluster;
  const { replica, self } = parts;
  const ask: AskGroups = (target) => apiThread.calls.askGroups(target);
  const warnings = (): string[] => [...(file.guard === "off" ? [GUARD_OFF] : []), ...restarts.warnings];
  const askOwners: AskOwners = (ips) =>
    machine.thread.call("ownersOf", ips, neighboursOf(replica.ledger, self));
  const askUnits = exchangeUnits(calls, (units) => machine.thread.call("unitStates", units));
  const isPhysical = exchangeMachineKinds(calls, parts.self);
  const lacksRoom = exchangeRoom(calls, parts.self);
  const view = new NodeView(
    { loop, proposer, parts, ports, warnings, ask, askOwners, askUnits, isPhysical, lacksRoom },
    parts.store.contents.entries,
  );
  const daemon: EngineObjects["daemon"] = {
    note: (text) => note("warn", text),
    onRefused: (reason, from, why) =>
      apiDrops.record(
        reason,
        "warn",
        () =>
          reason === "unread"
            ? `the API cut off ${from}: ${why}`
            : `the API refused a connection of ${from}: ${reason} (${why})`,
        from,
      ),
    processBehind,
  };
  const addresses = () => heartbeats.addresses.map((ip) => withZone(ip, ip, file.cards));
  await apiThread.open({ view, leases: view.leases, daemon }, () => ({
    socket: join(file.runtime, "api.sock"),
    addresses: addresses(),
    port: ports.api,
    tls: { ca: identity.tls.ca, certificate: identity.tls.cert, key: identity.tls.key },
  }));
  // A thread that is down reads the addresses at its next start. A link-local address may appear late.
  const listen = (): void => void Promise.allSettled([apiThread.calls.listenAt(addresses())]);
  events.on("addresses", listen).on("hello", listen);
  const close = async (): Promise<void> => {
    view.close();
    await apiThread.close();
  };
  return { view, close };
}
