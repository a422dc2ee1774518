/** Starts a node: opens its parts in order, and connects them to the event loop. */

import { randomUUID } from "node:crypto";
import { join } from "node:path";
import type { Logger } from "pino";
import { kindOf } from "../../configuration/addresses.ts";
import { writeExitReason } from "../../configuration/exitreason.ts";
import type { NodeFile } from "../../configuration/node.ts";
import { version } from "../../configuration/version.ts";
import { WHOLE_DEVICE } from "../../consensus/ledger/outlets.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import type { Replica } from "../../consensus/replica.ts";
import { heardOf } from "../../consensus/sessions/liveness.ts";
import { messageOf } from "../../errors.ts";
import type { DeviceWatch } from "../../fencing/edges/devicewatch.ts";
import { watchDevices } from "../../fencing/edges/devicewatch.ts";
import type { Identity } from "../../identity/identity.ts";
import { hasPermit, useUpPermit } from "../../identity/permit.ts";
import type { GuardCheck } from "../../network/gate.ts";
import { createGate } from "../../network/gate.ts";
import { createAlarm } from "../../network/kernel/alarm.ts";
import { bootNow, timerNow, wallClock } from "../../network/kernel/clock.ts";
import { addressesOn, readLinks } from "../../network/links.ts";
import { setAside } from "../../network/mac/setaside.ts";
import { countPackets } from "../../network/packetcounter.ts";
import { allInterfaceNames } from "../../network/port.ts";
import { spotLocalMoves } from "../../network/standby/localmoves.ts";
import { openWatch } from "../../network/watch.ts";
import { encodeEnvelopes } from "../../proto/codec.ts";
import { createHolder } from "../../services/holder.ts";
import type { HandedOver } from "../../services/types.ts";
import type { ApiThread } from "../api/thread.ts";
import { firstQueries } from "../fence/firstqueries.ts";
import { inspectOutlet } from "../fence/outlets.ts";
import { hearOutlets, reportOutlets } from "../fence/peeroutlets.ts";
import { hearSpentShots } from "../fence/spentshots.ts";
import { directPolling } from "../interfaces/engineside.ts";
import { watchUnaddressed } from "../interfaces/unaddressed.ts";
import { keepRenewing } from "../keys/renewal.ts";
import { EventLoop } from "../loop.ts";
import type { OpenCondition } from "../machine/condition.ts";
import { openClockWatch, openCondition } from "../machine/condition.ts";
import { serviceOf } from "../machine/names.ts";
import { hasDaemonRun } from "../machine/ownedaddresses.ts";
import { leftoverAddresses, patrol } from "../machine/patrol.ts";
import { whyStationary } from "../machine/stationary.ts";
import { watchForSuspend } from "../machine/suspend.ts";
import { orderOnThread } from "../machine/thread/addressorder.ts";
import { bootId as readBootId } from "../machine/withdraw.ts";
import { Deferred } from "../operations/deferred.ts";
import { RESTART_TOPIC, type RestartRequest } from "../operations/restart.ts";
import type { NodeParts } from "../parts.ts";
import { type FollowedPaths, followPaths } from "../paths/follow.ts";
import { staleFileWarnings, withCurrentAddresses } from "../paths/stalefiles.ts";
import { trimAfterLoad, tuneForDocument } from "../process/memory.ts";
import { keepNotifying, type ServiceManager } from "../process/servicemanager.ts";
import type { Started } from "../process/signals.ts";
import { reportRemoval } from "../removal.ts";
import { watchConnections } from "../restart/connections.ts";
import { awaitAdoption } from "../restart/handover.ts";
import { keepInherited } from "../restart/inherited.ts";
import { greetOlderPeer } from "../restart/older-peer.ts";
import { noteOutcome } from "../restart/older-releases.ts";
import { watchArrival } from "../restart/outcome.ts";
import { type RestartDeps, Restarts } from "../restart/restarts.ts";
import { createEnding } from "../restart/shutdown.ts";
import type { Takeover } from "../restart/takeover.ts";
import { adviseOnUnit } from "../restart/unit.ts";
import { openSelfFence } from "../selffence/open.ts";
import { shareCounters } from "../status/droppedtraffic.ts";
import { summaryOf } from "../status/status.ts";
import { keepActiveMembers, shareActiveMembers } from "../storage/activemembers.ts";
import { Snapshots } from "../storage/snapshots.ts";
import { followDocument } from "../storage/storedstate.ts";
import { alsoOverSerial, createFencing } from "../twonodes/fencing.ts";
import type { IpReachability } from "../twonodes/ipreachability.ts";
import { createIpReachability } from "../twonodes/ipreachability.ts";
import { listenIfAlone } from "./founding.ts";
import {
  type MachineParts,
  openApi,
  openMachine,
  openStorage,
  openSweeper,
  openTransports,
  restoreReplica,
  type StartDeps,
  type Storage,
  type Transports,
} from "./open.ts";

/** A witness holds nothing, so there is nothing to guard. */
const WITNESS_GUARD = {
  ok: false,
  detail: "its daemon has started as a witness, and needs a restart",
  ipv6: { ok: true, detail: "" },
};

/** What the command has made before the start. */
export interface Prepared {
  readonly file: NodeFile;
  readonly identity: Identity;
  readonly log: Logger;
  readonly logSink: { readonly trouble: string | null };
  readonly manager: ServiceManager;
  readonly apiThread: ApiThread;
}

/** `takeover` is null unless this is a restart in place. */
export async function assemble(prepared: Prepared, takeover: Takeover | null): Promise<Started> {
  const { file, identity, log, logSink, manager, apiThread } = prepared;
  const self = file.node;
  const inherited = takeover?.state ?? null;
  const bootId = readBootId();
  const note = (level: "info" | "warn", text: string): void => log[level](text);
  const loop = new EventLoop();
  const ending = new AbortController();
  const hasPredecessor = hasDaemonRun(file.runtime, bootId);
  const first: StartDeps = {
    file,
    identity,
    log,
    note,
    bootId,
    hasPredecessor,
    inherited,
    loop,
    ending: ending.signal,
  };

  const { macTakeover = [] } = file;
  for (const problem of setAside(macTakeover)) log.warn(problem);
  const dedicated = macTakeover.filter((each) => each.dedicated).map(({ card }) => card);
  const gate = createGate({ node: self, cards: [...interfaceNames(file), ...dedicated], guard: file.guard });
  const takeHandover = await keepInherited(inherited, bootId, gate, file.runtime);
  const storage = takeover?.ahead?.storage ?? (await openStorage(first));
  const deps = {
    ...first,
    file: withCurrentAddresses(file, storage.document, () => addressesOn(readLinks())),
  };
  const replica = restoreReplica(deps, storage);
  const document = followDocument(replica, storage);
  const machine = openMachine(
    deps,
    gate,
    takeover?.sweeper ?? openSweeper(file, log),
    fatalExits(deps).onBroken,
  );
  const transports = await openTransports(deps, storage, takeover?.ahead?.streams ?? null);
  const paths = followPaths(deps, storage, replica, transports);
  const deviceWatch: DeviceWatch = watchDevices({
    known: inherited?.deviceAnswers,
    document,
    inspect: (node, outlet) => inspectOutlet(parts, node, outlet),
    afterRound: () => reportOutlets(parts, deviceWatch.facts()),
    note,
    now: bootNow,
  });
  const reachability = watchIpTraffic(deps, replica, transports);
  const clock = openClockWatch(identity.tls.cert, () => replica.timing.rho);
  const condition = openCondition(deps.file.cards, clock, () => logSink.trouble, note);
  const opened = {
    paths,
    storage,
    replica,
    document,
    machine,
    transports,
    deviceWatch,
    reachability,
    condition,
  };
  const basic = nodeParts(deps, opened);
  const selfFence = openSelfFence(deps, replica, basic.holder);
  const parts = {
    ...basic,
    selfFence,
    peerOutlets: hearOutlets(basic),
    hasPeerSpentShotsAt: hearSpentShots(basic),
  };
  loop.connect(parts);
  // The store may fail while no write is pending. That must not stay hidden until the next failover.
  void storage.store.failed.then((error) => parts.onPoisoned(error.message));

  const guard = await initializeHolder(deps, opened, takeHandover);
  const watchers = await startWatchers(deps, opened, parts);
  const proposer = new Deferred(loop, (error) =>
    log.error(`the API had an internal error: ${error instanceof Error ? error.stack : String(error)}`),
  );
  const restarts = openRestarts(deps, parts, transports, proposer, manager);
  transports.receive();
  // systemd's watchdog runs on from the previous process.
  const stopNotifying = keepNotifying(manager, loop, () => summaryOf(replica, self));
  // A handover has a deadline, so the loop starts before the API. Otherwise the API opens first, so that
  // a daemon whose port is taken never holds a group.
  if (inherited !== null) {
    loop.start();
    await awaitAdoption(loop, replica);
    // No process watched the addresses for a part of the gap.
    machine.actions.perform({ type: "look" });
    machine.actions.flush();
  }
  const api = await openApi(deps, parts, machine, transports, apiThread, restarts, proposer);
  if (inherited === null) loop.start();
  const permit = { isThere: () => hasPermit(file.secrets), useUp: () => useUpPermit(file.secrets) };
  listenIfAlone(replica, transports.heartbeats, loop, permit, note, bootNow);
  log.info(
    { incarnation: storage.incarnation, bootId, guard: file.guard, entries: storage.contents.entries.length },
    `leaseholdd ${self} is up, version ${version()}; ${file.guard === "on" ? guard.detail : "the guard is OFF"}`,
  );
  trimAfterLoad(loop);
  tuneForDocument(loop);
  manager.ready(`${self} is up`);

  const closing = partsToClose(opened, watchers, api, stopNotifying);
  const end = createEnding({
    ...closing,
    holder: parts.holder,
    file,
    keys: () => ({ tls: identity.tls, heartbeatKeys: transports.keyring.keys }),
    loop,
    replica,
    log,
    manager,
    document,
    bootId,
    guard,
    selfFence,
    ending,
  });
  restarts.open(end);
  const restart = (by: string): void =>
    void restarts.request({ requestId: randomUUID(), by, unattended: true });
  const renew = (): void => restart("the renewal of its certificate");
  keepRenewing({ secrets: file.secrets, wallClock, note }, identity.tls.cert, renew, ending.signal);
  return { shutdown: end.shutdown, restart };
}

/** Requests come from this node's API and from other nodes as calls, and from older releases through the log. */
function openRestarts(
  { file, loop, log, inherited }: StartDeps,
  { replica, holder, fencing, selfFence, isKeyRevoked }: NodeParts & Required<Pick<RestartDeps, "selfFence">>,
  { streams, calls }: Transports,
  proposer: Deferred,
  manager: ServiceManager,
): Restarts {
  const advise = async (): Promise<string | null> => (manager.present ? await adviseOnUnit() : null);
  const tryConnections = watchConnections(file.node, streams, calls);
  const arrival = inherited === null ? null : watchArrival({ loop, replica, holder, log }, inherited);
  const onOutcome = (text: string): void => noteOutcome(file.runtime, text);
  const restarts = new Restarts(
    {
      file,
      replica,
      holder,
      loop,
      proposer,
      log,
      onOutcome,
      selfFence,
      tryConnections,
      isKeyRevoked,
      advise,
      switching: fencing.requested,
    },
    arrival,
  );
  calls.serve(RESTART_TOPIC, (_, request) => restarts.request(request as RestartRequest));
  loop.onRestartWanted((requestId, by) => setImmediate(() => restarts.request({ requestId, by })));
  return restarts;
}

/** The parts that exist before the loop is connected. */
interface Opened {
  readonly storage: Storage;
  readonly replica: Replica;
  /** The document in force, or the stored one until the log is replayed. */
  readonly document: () => ClusterDocument;
  readonly machine: MachineParts;
  readonly transports: Transports;
  readonly paths: FollowedPaths;
  readonly deviceWatch: DeviceWatch;
  readonly reachability: IpReachability;
  readonly condition: OpenCondition;
}

const interfaceNames = ({ cards }: NodeFile): string[] => allInterfaceNames(cards);

function watchIpTraffic(
  { file, log }: StartDeps,
  replica: Replica,
  { ownAddresses, heartbeats }: Transports,
): IpReachability {
  return createIpReachability({
    document: () => replica.ledger.document,
    // Only IPv4 is counted, so a node that lives by IPv6 would appear to receive nothing (R10a).
    count:
      file.guard === "off" || file.cards.some(({ stationary }) => kindOf(stationary.ip) === "IPv6")
        ? null
        : (near) => countPackets(file.node, interfaceNames(file), near),
    silenceOf: (peer) =>
      Math.min(Number.POSITIVE_INFINITY, ...ownAddresses.map((_, path) => heartbeats.silenceOf(peer, path))),
    now: bootNow,
    trouble: (text) => log.warn(text),
  });
}

function nodeParts(deps: StartDeps, opened: Opened): NodeParts {
  const { file, log, note, loop, ending } = deps;
  const { storage, replica, machine, transports, deviceWatch, reachability, condition } = opened;
  const { store, contents, audit } = storage;
  const { streams, heartbeats, peerCounters, apiDrops } = transports;
  const { timing } = storage.document;
  const self = file.node;
  const { onBroken, onPoisoned } = fatalExits(deps);
  return {
    self,
    replica,
    holder: createHolder({
      self,
      ttl: timing.ttl,
      cards: file.cards,
      predecessor: contents.identity.vetted,
    }),
    store,
    log,
    now: bootNow,
    wallClock,
    replayedTo: contents.last,
    isFirstOfBoot: !deps.hasPredecessor,
    // Longer than a heartbeat, so that a follower wakes only for its leader's heartbeats. Rarer ticks would
    // look like pauses (Raft rule 48).
    tickGapMax: Math.min(1.25 * timing.heartbeat, timing.electionMin / 2),
    createAlarm,
    streams,
    calls: transports.calls,
    keys: opened.paths.keys,
    isKeyRevoked: opened.paths.isKeyRevoked,
    staleFiles: () => staleFileWarnings(file, opened.document()),
    heartbeats,
    ...(deps.inherited && { amendHeartbeat: greetOlderPeer(replica) }),
    readHeartbeats: () => heartbeats.read(),
    devices: () => deviceWatch.facts(),
    inspectDevices: deviceWatch.round,
    dropCounters: () => [
      { where: "heartbeats", dropped: heartbeats.dropSources() },
      { where: "peers", dropped: streams.dropSources() },
      { where: "api", dropped: apiDrops.dropped },
    ],
    peerCounters,
    condition,
    perform: (action) => machine.actions.perform(action),
    flush: () => machine.actions.flush(),
    // A move works without preparation, and reports its own failures.
    prepare: (ip) => void machine.thread.call("prepare", ip).catch(() => {}),
    fencing: createFencing({
      document: () => replica.ledger.document,
      ledger: () => replica.ledger,
      commit: (commands) => new Promise((resolve) => loop.propose(commands, ({ ok }) => resolve(ok))),
      incarnationOf: (node) => heardOf(replica.liveness, node)?.newest.incarnation,
      self: file.node,
      bootOf: (node) => heardOf(replica.liveness, node)?.newest.bootId,
      heardAt: (node) => heardOf(replica.liveness, node)?.receivedAt,
      journal: join(file.data, "fencing.jsonl"),
      log,
      now: bootNow,
      wallClock,
      feed: (event) => loop.toReplica(event),
      reachability,
    }),
    ...serialFallback(replica, transports),
    snapshots: new Snapshots({
      store,
      feed: (event) => loop.toReplica(event),
      beforeSaving: async (ledger) => {
        await loop.linesWritten();
        await Promise.all([audit.flush(), keepActiveMembers(deps.file.data, ledger)]);
      },
      failed: (error) => {
        if (!ending.aborted) onPoisoned(messageOf(error));
      },
      note,
      now: bootNow,
    }),
    audit,
    slept: watchForSuspend(bootNow, timerNow, deps.inherited?.clockDistance),
    onBroken,
    onPoisoned,
  };
}

function serialFallback(replica: Replica, transports: Transports): Pick<NodeParts, "alsoSend"> {
  const { serial, ownAddresses, heartbeats, streams } = transports;
  if (serial === null) return {};
  return {
    alsoSend: alsoOverSerial({
      peer: serial.peer,
      paths: ownAddresses.length,
      quiet: () => 3 * replica.timing.heartbeat,
      silenceOf: (peer, path) => heartbeats.silenceOf(peer, path),
      answers: (peer) => {
        const stream = streams.status().get(peer);
        return stream !== undefined && stream.path !== null && !stream.silent;
      },
      encode: encodeEnvelopes,
      send: (to, bytes) => heartbeats.sendMessage(to, bytes),
    }),
  };
}

function fatalExits({ file, log, loop }: StartDeps): Pick<NodeParts, "onBroken" | "onPoisoned"> {
  let poisoned = false;
  return {
    onBroken: (error) => {
      const what = error instanceof Error ? error.stack : String(error);
      log.fatal(`this daemon exits after an internal error, and the guards stop its groups: ${what}`);
      writeExitReason(file.runtime, `it had an internal error: ${messageOf(error)}`, new Date(wallClock()));
      process.exit(70);
    },
    onPoisoned: (why) => {
      // The store reports its failure, and so does every pending write.
      if (poisoned) return;
      poisoned = true;
      const text =
        `the store failed and accepts no more writes: ${why}. ` +
        "This daemon exits; check the disk of its data folder";
      log.fatal(text);
      writeExitReason(file.runtime, text, new Date(wallClock()));
      loop.stop();
      // The session is no longer renewed, so the guards end all service at its deadline.
      setTimeout(() => process.exit(74), 100);
    },
  };
}

/** Checks the guard, then gives the holder the handover and the leftovers of earlier incarnations. */
async function initializeHolder(
  { file, log, bootId, inherited, loop }: StartDeps,
  { storage, machine }: Opened,
  takeHandover: (() => HandedOver) | null,
): Promise<GuardCheck> {
  const { document, contents, restored } = storage;
  const { gate, thread, ours } = machine;
  const witness = document.nodes.some(({ name, role }) => name === file.node && role === "witness");
  const checked = witness ? WITNESS_GUARD : null;
  // In a restart in place the guard was checked while the previous process still served.
  const guard = checked ?? (inherited?.bootId === bootId ? inherited.guard : await gate.checkGuard());
  if (!guard.ok && !witness) log.warn(guard.detail);
  const services = (await thread.call("running")).map(serviceOf);
  if (takeHandover !== null) loop.toHolder({ type: "inherit", handed: takeHandover() });
  loop.toHolder({
    type: "leftovers",
    addresses: leftoverAddresses(file, contents.entries, restored?.ledger ?? null, ours),
    services,
    guard: { ok: guard.ok, detail: guard.detail, isUntested: witness },
  });
  return guard;
}

/** Starts to follow changes of the network, the machine and the membership. */
async function startWatchers(deps: StartDeps, opened: Opened, parts: NodeParts) {
  const { file, log, loop } = deps;
  const { replica, document, condition } = opened;
  const { gate, thread, ours, actions } = opened.machine;
  const { streams } = opened.transports;
  const isLocalMove = spotLocalMoves(file.cards, () => addressesOn(readLinks()));
  const teamed = allInterfaceNames(file.cards.filter(({ standby }) => standby !== undefined));
  const unaddressed = watchUnaddressed({
    cards: file.cards,
    addresses: () => watch.addresses(),
    floats: (ip) => ours.has(ip),
    report: (change) => actions.notified(change),
  });
  const watch = openWatch({
    cards: interfaceNames(file),
    gate: gate.watched,
    order: orderOnThread(file.cards, thread),
    onChange: (change) => {
      // A renewal does not notice a new interface. An overrun has the holder verify the tables (L1).
      if (change.type === "link" && gate.lacksHook(change.card)) actions.notified({ type: "overrun" });
      // The polling reports these, after the local switch (L5).
      if (isLocalMove(change) || (change.type === "link" && teamed.includes(change.card))) return;
      // Reading all interfaces for each of a thousand floating addresses would stall the engine.
      if (!("ip" in change) || whyStationary(file.cards, change.ip) !== null) {
        condition.changed();
        unaddressed.changed();
      }
      actions.notified(change);
    },
  });
  unaddressed.changed();
  const stopPolling = startPolling(deps, opened);
  const foreign = await patrol(
    file,
    {
      document,
      ledger: replica.ledger,
      validUntil: () => replica.confirmedUntil,
      heeds: (device, isHeeded) =>
        void parts.fencing.findings.note(
          parts.self,
          [{ device, outlet: WHOLE_DEVICE }],
          isHeeded ? "heeded" : "unheeded",
        ),
    },
    thread,
    ours,
    watch.addresses,
    loop,
    log,
    { ...deps, incarnation: opened.storage.incarnation, firstDocument: opened.storage.document },
  );
  const stopCounters = shareCounters(parts);
  const onChange = (listener: () => void) => loop.onChange(listener);
  const stopActive = shareActiveMembers(parts, onChange);
  const stopQueries = onChange(firstQueries(parts, opened.storage.incarnation));
  const stopPeers = opened.paths.stop;
  const stopRemoval = reportRemoval(file.node, replica, onChange, streams, log);
  return {
    watch,
    unaddressed,
    stopPolling,
    foreign,
    stopCounters,
    stopActive,
    stopQueries,
    stopPeers,
    stopRemoval,
  };
}

function startPolling({ file, log }: StartDeps, opened: Opened): () => void {
  const { replica, document, condition, machine } = opened;
  const { heartbeats, streams, events, keyring, afterHeartbeat } = opened.transports;
  return directPolling({
    self: file.node,
    cards: file.cards,
    document,
    reported: () => replica.ledger.cards,
    silenceOf: (peer, path) => heartbeats.silenceOf(peer, path),
    looksWell: (name) => condition.looksWell(name),
    thread: machine.thread,
    keyring,
    onHeartbeat: (listener) => {
      afterHeartbeat.add(listener);
      return () => afterHeartbeat.delete(listener);
    },
    now: bootNow,
    toHolder: (change) => machine.actions.notified(change),
    toStatus: (report) => {
      condition.polled(report);
      heartbeats.rejoin();
      streams.followMoves();
      events.emit("addresses");
    },
    warn: (text) => log.warn(text),
  });
}

/** Groups the parts by the step of the shutdown that closes them. */
function partsToClose(
  { storage, machine, transports, deviceWatch, reachability, condition }: Opened,
  watchers: Awaited<ReturnType<typeof startWatchers>>,
  api: { close(): Promise<void> },
  stopNotifying: () => void,
) {
  const { streams, heartbeats, serial } = transports;
  const { gate, sweeper, thread } = machine;
  const { audit, store } = storage;
  return {
    deviceAnswers: deviceWatch.answers,
    probeOnceMore: watchers.foreign.probeOnceMore,
    front: {
      close: async () => {
        watchers.foreign.close();
        watchers.stopQueries();
        deviceWatch.close();
        await api.close();
      },
    },
    streams,
    transports: [heartbeats, ...(serial === null ? [] : [serial.line])],
    listeners: {
      close: () => {
        stopNotifying();
        watchers.stopPeers();
        watchers.stopPolling();
        watchers.stopCounters();
        watchers.stopActive();
        watchers.stopRemoval();
        watchers.watch.close();
        watchers.unaddressed.close();
        condition.close();
      },
    },
    audit,
    store,
    gate,
    sweeper,
    thread,
    sockets: [reachability],
  };
}
