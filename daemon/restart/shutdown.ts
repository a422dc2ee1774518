/** Ends a daemon: it either stops and releases its groups, or hands them to its next incarnation (G4). */

import { setTimeout as sleep } from "node:timers/promises";
import type { Logger } from "pino";
import { interfaceFor } from "../../configuration/interfaces.ts";
import type { NodeFile } from "../../configuration/node.ts";
import { leastSerialOf } from "../../consensus/ledger/keys.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import type { Replica } from "../../consensus/replica.ts";
import type { Store } from "../../consensus/store/port.ts";
import { messageOf } from "../../errors.ts";
import type { DeviceAnswers } from "../../fencing/edges/devicewatch.ts";
import type { Identity } from "../../identity/identity.ts";
import type { GuardCheck, KernelGate } from "../../network/gate.ts";
import { bootNow, timerNow } from "../../network/kernel/clock.ts";
import type { Holder } from "../../services/holder.ts";
import type { EventLoop } from "../loop.ts";
import { distanceOf } from "../machine/suspend.ts";
import type { Sweeper } from "../machine/sweeper.ts";
import type { MachineThread } from "../machine/thread/handle.ts";
import type { ServiceManager } from "../process/servicemanager.ts";
import type { SelfFence } from "../selffence/selffence.ts";
import { awaitOtherStops, drain } from "./drain.ts";
import {
  awaitFreshEcho,
  awaitOperations,
  awaitRestartingPeer,
  farewellCounts,
  letPeerBeCertified,
  shortenLog,
} from "./handover.ts";
import { heldBackBy } from "./hazards.ts";
import {
  type NextProcess,
  prepareNextProcess,
  type ReadyProcess,
  SETTINGS,
  type Unfinished,
} from "./nextprocess.ts";
import { takeBackForNext } from "./older-releases.ts";
import { type Settings, settingsOf } from "./settings.ts";

/** The two ways in which a daemon ends. */
export interface Ending {
  /** Aborted when either has begun. */
  readonly signal: AbortSignal;
  /** Stops everything in order, releases, and ends the process. */
  shutdown(why: string): Promise<void>;
  /** Starts the next process. That changes nothing yet. */
  prepareNext(): Promise<NextProcess>;
  /** Hands over, and ends the process. */
  handOver(next: ReadyProcess, course: Course): Promise<never>;
}

export interface Course {
  /** The groups are stopped in order first. */
  readonly stopsFirst: boolean;
  /** The next process opens the store and the peer streams before the gap (H1). */
  readonly opensAhead: boolean;
  /** Called at the handover. */
  readonly unfinished: () => Unfinished;
}

interface Closes {
  close(): unknown;
}

/** The parts that a stop or a handover uses and closes. */
export interface Shutdown {
  readonly loop: EventLoop;
  readonly replica: Replica;
  readonly holder: Holder;
  readonly log: Logger;
  readonly manager: ServiceManager;
  /** The document in force. */
  readonly document: () => ClusterDocument;
  readonly file: Pick<NodeFile, "node" | "runtime" | "cluster" | "cards">;
  readonly deviceAnswers: () => DeviceAnswers;
  /** The keys in use now. */
  readonly keys: () => Pick<Identity, "tls" | "heartbeatKeys">;
  /** Puts on record what has become active here since the last probe (X3). */
  readonly probeOnceMore: () => Promise<void>;
  /** The API and the periodic scans, which close first. */
  readonly front: Closes;
  readonly streams: Closes;
  /** The heartbeat sockets and the serial line. */
  readonly transports: readonly Closes[];
  /** The listeners on the loop and on the kernel. */
  readonly listeners: Closes;
  readonly audit: { flush(): Promise<void> };
  readonly store: Store;
  readonly gate: Pick<KernelGate, "close" | "remove" | "keepNetdevTablesOnly">;
  readonly sweeper: Pick<Sweeper, "handOn" | "awaitSuccession" | "close">;
  /** The machine thread. */
  readonly thread: Pick<MachineThread, "call" | "close">;
  /** The sockets on the interfaces. */
  readonly sockets: readonly Closes[];
  readonly selfFence?: Pick<SelfFence, "close" | "leave" | "release" | "settle">;
  readonly bootId: string;
  readonly guard: GuardCheck;
  /** Aborted when the end begins. Snapshot failures are expected afterwards. */
  readonly ending: AbortController;
}

export function createEnding(parts: Shutdown): Ending {
  const { ending, manager } = parts;
  /** A stop that arrived while this daemon was ending. After a handover the next process performs it. */
  let stoppedBy: string | null = null;
  return {
    signal: ending.signal,
    shutdown: async (why) => {
      if (ending.signal.aborted) {
        stoppedBy ??= why;
        return;
      }
      ending.abort();
      await shutDown(parts, why);
    },
    prepareNext: () =>
      prepareNextProcess({ ...manager.environment, [SETTINGS]: JSON.stringify(settingsInUse(parts)) }),
    handOver: (next, course) => {
      ending.abort();
      return handOver(parts, next, course, () => stoppedBy);
    },
  };
}

/** Linux limits a variable of the environment to 128 KiB. */
const HELD_MAX = 2000;

function settingsInUse({ file, replica, document, keys }: Shutdown): Settings {
  const worksWithOthers = document().nodes.length > 1 && replica.validUntil > bootNow();
  const members = document()
    .groups.filter(({ name }) => {
      const lease = replica.ledger.leases.get(name);
      return lease?.state === "held" && lease.holder?.node === file.node;
    })
    .flatMap((group) => group.members);
  const guardsServices = members.some(({ type }) => type !== "address");
  const held = members
    .flatMap((member) => (member.type === "address" ? member.ip : []))
    .slice(0, HELD_MAX)
    .filter((ip) => interfaceFor(file.cards, ip) !== null);
  const interfaces = file.cards.map(({ name }) => name);
  const leastSerial = leastSerialOf(replica.ledger.keys ?? [], replica.self);
  return {
    ...settingsOf(file, worksWithOthers ? keys() : null),
    interfaces,
    held,
    guardsServices,
    leastSerial,
  };
}

async function shutDown(parts: Shutdown, why: string): Promise<void> {
  const { loop, log } = parts;
  log.info(`${why}: stopping this node's groups, in reverse order`);
  if (parts.replica.validUntil > bootNow()) await parts.probeOnceMore();
  const heldBack = heldBackBy(parts.replica);
  if (heldBack !== undefined)
    log.warn(
      `a member of ${heldBack} is active here without Leasehold. A node that runs 0.5.0 may start it too once ` +
        `this daemon has stopped; to prevent that, run \`leasehold stop ${heldBack}\` on another node`,
    );
  let clean = await releaseAll(parts);
  await parts.selfFence?.leave();
  await awaitOtherStops(parts, () => parts.replica.validUntil > bootNow());
  for (let tries = 1; clean; tries++) {
    // The leader may be about to grant a group, and has yet to tell the peer of its last commit.
    await sleep(FAREWELL_DELAY_MS);
    if (farewellCounts(parts.replica)) await letPeerBeCertified(parts.replica);
    if (tries === FAREWELL_TRIES || farewellCounts(parts.replica)) break;
    clean = await releaseAll(parts);
  }
  if (clean) loop.toReplica({ type: "farewell" });
  loop.stop();
  if (clean && parts.replica.arbitration.peer !== null) {
    // A message that was in flight may arrive after the farewell, and would void it (R1).
    await sleep(FAREWELL_DELAY_MS);
    loop.repeatFarewell();
  }
  log[clean ? "info" : "warn"](
    clean
      ? "everything is stopped and released"
      : "this daemon has stopped, but not everything could be released",
  );
  await parts.front.close();
  parts.listeners.close();
  await Promise.allSettled([parts.streams, ...parts.transports].map((transport) => transport.close()));
  await parts.audit.flush();
  await parts.store.close();
  // An exit that cuts the thread's own short can abort the process.
  await parts.thread.close("exit");
  for (const socket of parts.sockets) socket.close();
  if (clean) await parts.gate.remove().catch((error: unknown) => log.warn(messageOf(error)));
  parts.gate.close();
  if (clean) parts.sweeper.close();
  process.exit(0);
}

/** Resolves to whether everything is stopped and released. */
async function releaseAll(parts: Shutdown): Promise<boolean> {
  const { loop, replica } = parts;
  // No release commits during the gap of a pair's peer. That gap may also begin during the stops.
  await awaitRestartingPeer(loop, replica);
  return (await drain(parts)) || ((await awaitRestartingPeer(loop, replica)) && (await drain(parts)));
}

/** Closes the store with the commit index in it, so that the next process need not learn that from a leader. */
async function closeStore({ loop, replica, store, audit, log }: Shutdown): Promise<void> {
  loop.leaveStore();
  const known = store.write(replica.hardState, []).catch((error: unknown) => log.warn(messageOf(error)));
  await Promise.all([known, audit.flush()]);
  await store.close();
}

/** Applications renew their leases through the API and the streams, and without the store. So those close last. */
async function passOnAhead(parts: Shutdown, next: ReadyProcess): Promise<void> {
  await closeStore(parts);
  const hasStore = await next.openAhead("store");
  await Promise.all([parts.front.close(), parts.streams.close()]);
  // A stop may have begun meanwhile. This node has no vote now, so a starting unit is left to the next process.
  if (hasStore && (await next.openAhead("streams")))
    return await awaitOperations(parts.holder, undefined, false);
  parts.log.warn(
    "the next process did not open the store or the peer port, and has logged why; this daemon exits",
  );
}

async function handOver(
  parts: Shutdown,
  next: ReadyProcess,
  { stopsFirst, opensAhead, unfinished }: Course,
  stoppedBy: () => string | null,
): Promise<never> {
  const { loop, replica, log, bootId, guard } = parts;
  // Read while the loop still watches for a suspend, so that the two watches overlap.
  const clockDistance = distanceOf(bootNow, timerNow);
  // The service goes on, so its manager hears of a stop only if it has asked for one meanwhile.
  const stopping = (ms: number): void => (stoppedBy() === null ? undefined : parts.manager.stopping(ms));
  if (stopsFirst) await drain({ ...parts, manager: { stopping } });
  // All of this happens while heartbeats still go out (H1).
  await parts.selfFence?.settle();
  await shortenLog(loop, replica);
  await awaitOperations(parts.holder);
  if (opensAhead) await passOnAhead(parts, next);
  else {
    await parts.front.close();
    await closeStore(parts);
  }
  await awaitFreshEcho(loop, replica);
  // The thread drops what is queued when it halts. Its answer shows that the guards have their last extension.
  const guardedUntil = parts.holder.extendedTo;
  await Promise.race([parts.thread.call("units").catch(() => {}), sleep(replica.timing.ttl / 4)]);
  const holding = await loop.handOver();
  loop.stop();
  const [letGoAt, restart] = [bootNow(), unfinished()];
  const pair = replica.handOverPair(letGoAt);
  const halted = parts.thread.close(); // before the next process looks at the machine (M5)
  parts.listeners.close();
  const watchdog = parts.selfFence?.close() ?? null;
  // A next process of 0.5.0 opens the device by itself, and a newer one borrows it (F6).
  if (next.rehearsal === null) parts.selfFence?.release();
  // The sockets close by the next turn. Do not wait for the peers.
  for (const transport of parts.transports) void transport.close();
  if (!opensAhead) void parts.streams.close();
  if (!next.everyCard) parts.gate.keepNetdevTablesOnly();
  parts.gate.close();
  // Keep the sweeper running, because the next incarnation may freeze before it has its own (G11).
  const sweeper = next.sweeps ? parts.sweeper.handOn(holding.validUntil) : null;
  if (!next.sweeps) parts.sweeper.close();
  await Promise.all([halted, new Promise(setImmediate)]);
  // The service manager signals the main process. That would kill an earlier build while it takes over.
  parts.manager.mainProcess(next.listens ? next.pid : process.pid);
  const machine = {
    bootId,
    guard,
    sweeper,
    clockDistance,
    guardedUntil,
    watchdog,
    findings: parts.holder.foreign,
    deviceAnswers: parts.deviceAnswers(),
  };
  if (await next.take({ ...machine, holding, restart, letGoAt, pair })) {
    parts.selfFence?.release();
    if (!next.listens) parts.manager.mainProcess(next.pid);
    // The sweeper takes this process's exit for a crash, so the next sweeper must have ended it first (G11).
    if (sweeper !== null)
      await parts.sweeper.awaitSuccession(Math.max(0, holding.validUntil - SWEEP_MARGIN_MS - bootNow()));
    // Let pending signal handlers run.
    await new Promise(setImmediate);
    const why = stoppedBy();
    if (why !== null) {
      log.info(`${why}: the next incarnation of this daemon has taken over, and is told to stop`);
      // During a stop the service manager accepts no new main process. It waits for this one to exit.
      await next.stop();
    } else if (next.rehearsal === null && restart.away.length > 0) {
      await takeBackForNext(parts.file, restart.away, log);
    }
    process.exit(0);
  }
  // The dead process was not the service manager's child, so the manager would wait minutes for its exit.
  parts.manager.mainProcess(process.pid);
  // Run the exit handlers before the wait, so that no address stays on an interface meanwhile (G7).
  process.emit("exit", 1);
  // The service manager may start another daemon meanwhile, whose addresses must not be swept.
  parts.sweeper.close();
  await parts.manager.heard();
  process.exit(1);
}

/** From V on, a sweeper removes an address again and again, and the next daemon would give its group up. */
const SWEEP_MARGIN_MS = 20;
const FAREWELL_DELAY_MS = 50;
const FAREWELL_TRIES = 3;
