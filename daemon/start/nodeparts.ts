/** Gives the event loop its view of the parts that a start has opened. */
import { join } from "node:path";
import { writeExitReason } from "../../configuration/exitreason.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import type { Replica } from "../../consensus/replica.ts";
import { heardOf } from "../../consensus/sessions/liveness.ts";
import { messageOf } from "../../errors.ts";
import type { DeviceWatch } from "../../fencing/edges/devicewatch.ts";
import { createAlarm } from "../../network/kernel/alarm.ts";
import { bootNow, timerNow, wallClock } from "../../network/kernel/clock.ts";
import { encodeEnvelopes } from "../../proto/codec.ts";
import { createHolder } from "../../services/holder.ts";
import type { OpenCondition } from "../machine/condition.ts";
import { watchForSuspend } from "../machine/suspend.ts";
import type { NodeParts } from "../parts.ts";
import type { FollowedPaths } from "../paths/follow.ts";
import { staleFileWarnings } from "../paths/stalefiles.ts";
import { greetOlderPeer } from "../restart/older-peer.ts";
import { keepActiveMembers } from "../storage/activemembers.ts";
import { Snapshots } from "../storage/snapshots.ts";
import { alsoOverSerial, createFencing } from "../twonodes/fencing.ts";
import type { IpReachability } from "../twonodes/ipreachability.ts";
import type { MachineParts, StartDeps, Storage, Transports } from "./open.ts";

/** The parts that exist before the loop is connected. */
export interface Opened {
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

export function nodeParts(deps: StartDeps, opened: Opened): NodeParts {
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
    move: storage.move,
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
      calls: transports.calls,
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

export function fatalExits({ file, log, loop }: StartDeps): Pick<NodeParts, "onBroken" | "onPoisoned"> {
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
