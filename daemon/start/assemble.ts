/** Starts a node: opens its parts in order, and connects them to the event loop. */

import { randomUUID } from "node:crypto";
import type { Logger } from "pino";
import { kindOf } from "../../configuration/addresses.ts";
import type { NodeFile } from "../../configuration/node.ts";
import { version } from "../../configuration/version.ts";
import type { Replica } from "../../consensus/replica.ts";
import type { DeviceWatch } from "../../fencing/edges/devicewatch.ts";
import { watchDevices } from "../../fencing/edges/devicewatch.ts";
import type { Identity } from "../../identity/identity.ts";
import { hasPermit, useUpPermit } from "../../identity/permit.ts";
import type { GuardCheck } from "../../network/gate.ts";
import { createGate } from "../../network/gate.ts";
import { bootNow, wallClock } from "../../network/kernel/clock.ts";
import { addressesOn, readLinks } from "../../network/links.ts";
import { setAside } from "../../network/mac/setaside.ts";
import { countPackets } from "../../network/packetcounter.ts";
import { allInterfaceNames } from "../../network/port.ts";
import type { HandedOver } from "../../services/types.ts";
import type { ApiThread } from "../api/thread.ts";
import { inspectOutlet } from "../fence/outlets.ts";
import { hearOutlets, reportOutlets } from "../fence/peeroutlets.ts";
import { hearSpentShots } from "../fence/spentshots.ts";
import { keepRenewing } from "../keys/renewal.ts";
import { EventLoop } from "../loop.ts";
import { openClockWatch, openCondition } from "../machine/condition.ts";
import { serviceOf } from "../machine/names.ts";
import { hasDaemonRun } from "../machine/ownedaddresses.ts";
import { leftoverAddresses } from "../machine/patrol.ts";
import { bootId as readBootId } from "../machine/withdraw.ts";
import { Deferred } from "../operations/deferred.ts";
import { RESTART_TOPIC, type RestartRequest } from "../operations/restart.ts";
import type { NodeParts } from "../parts.ts";
import { followPaths } from "../paths/follow.ts";
import { withCurrentAddresses } from "../paths/stalefiles.ts";
import { trimAfterLoad, tuneForDocument } from "../process/memory.ts";
import { keepNotifying, type ServiceManager } from "../process/servicemanager.ts";
import type { Started } from "../process/signals.ts";
import { watchConnections } from "../restart/connections.ts";
import { awaitAdoption } from "../restart/handover.ts";
import { keepInherited } from "../restart/inherited.ts";
import { noteOutcome } from "../restart/older-releases.ts";
import { watchArrival } from "../restart/outcome.ts";
import { type RestartDeps, Restarts } from "../restart/restarts.ts";
import { createEnding } from "../restart/shutdown.ts";
import type { Takeover } from "../restart/takeover.ts";
import { adviseOnUnit } from "../restart/unit.ts";
import { openSelfFence } from "../selffence/open.ts";
import { summaryOf } from "../status/status.ts";
import { followDocument } from "../storage/storedstate.ts";
import type { IpReachability } from "../twonodes/ipreachability.ts";
import { createIpReachability } from "../twonodes/ipreachability.ts";
import { listenIfAlone } from "./founding.ts";
import { fatalExits, nodeParts, type Opened } from "./nodeparts.ts";
import {
  openApi,
  openMachine,
  openStorage,
  openSweeper,
  openTransports,
  restoreReplica,
  type StartDeps,
  type Transports,
} from "./open.ts";
import { startWatchers } from "./watchers.ts";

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
  const gate = createGate({
    node: self,
    cards: [...allInterfaceNames(file.cards), ...dedicated],
    guard: file.guard,
  });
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
        : (near) => countPackets(file.node, allInterfaceNames(file.cards), near),
    silenceOf: (peer) =>
      Math.min(Number.POSITIVE_INFINITY, ...ownAddresses.map((_, path) => heartbeats.silenceOf(peer, path))),
    now: bootNow,
    trouble: (text) => log.warn(text),
  });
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
