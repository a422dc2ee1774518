/**
 * One incarnation on a simulated machine. It drives the production replica and holder as the real daemon
 * does, with a simulated disk, network and kernel.
 */

import type { Millis, NodeId, WriteSeq } from "../../consensus/core/types.ts";
import { NEWEST_LEVEL } from "../../consensus/ledger/levels.ts";
import type { Handoff } from "../../consensus/ledger/types.ts";
import { type Command, type GroupName, incarnation, type Token } from "../../consensus/ledger/types.ts";
import { firstConfiguration, newestDocument } from "../../consensus/logdocuments.ts";
import type { Heartbeat } from "../../consensus/sessions/types.ts";
import type { Envelope, KeepAliveResult, ReplicaEffect, ReplicaEvent } from "../../consensus/types.ts";
import {
  deadlineDelivered,
  isBusy,
  ledgerHasChanged,
  newPace,
  noteDeadline,
  type Rhythm,
  tickIsDue,
} from "../../daemon/pace.ts";
import { silenceFor } from "../../daemon/start/founding.ts";
import { describeDisk } from "../../daemon/status/disk.ts";
import type { NetworkChange } from "../../network/port.ts";
import type { HandedOver, HolderAction, HolderEvent } from "../../services/types.ts";
import type { DaemonDeps } from "./deps.ts";
import { votesAlone } from "./disk.ts";
import { createGateEye } from "./invariants/gate.ts";
import { asNode } from "./judge.ts";
import { createLoop, type Loop } from "./loop.ts";
import type { Asker } from "./pair/equipment.ts";
import { createPending, type ProposalResult } from "./pending.ts";
import { perform } from "./perform.ts";
import { digest } from "./same.ts";
import { tickGapMax } from "./scene.ts";
import { createSenderFilter } from "./senderfilter.ts";
import { createSnapshotDesk, ledgerOf } from "./snapshots.ts";
import type { SimulatedReplica } from "./system.ts";

export interface Ambush {
  readonly before: HolderAction["type"];
  readonly lasts: Millis;
  /** It waits until less than this is left of the session. */
  readonly left: Millis;
}
export interface Daemon {
  readonly loop: Loop;
  readonly replica: SimulatedReplica;
  readonly watched: Map<string, number>;
  /** A pause that hits between the decision for the next action of this kind and its performance (T4, G1, G2). */
  ambush: Ambush | null;
  /** The machine slept and its gate is open: nothing but shutting it may come first (T1). */
  mustShut: boolean;
  now(): Millis;
  receive(from: string, envelope: Envelope): void;
  hear(heartbeat: Heartbeat): void;
  serviceDied(service: string, runId: number, why: string): void;
  letGo(to: string, handoff: Handoff): void;
  /** A notification from the kernel. */
  network(change: NetworkChange): void;
  /** A restart in place: calls back with what is to be handed over, once. */
  handOver(then: (state: HandedOver) => void): void;
  handedOver: (state: HandedOver) => void;
  propose(commands: readonly Command[], answered: (result: ProposalResult) => void): void;
  read(answered: (index: number | null) => void): void;
  /** An application's keep-alive. */
  keepAlive(name: string, owner: string, token: Token, answered: (result: KeepAliveResult) => void): void;
  transfer(to: string): void;
  /** An operator confirms that `node` is down. */
  confirm(node: string, answered: (result: ProposalResult) => void): void;
  /** Sends the farewell, after everything is released (`daemon/restart/shutdown.ts`). */
  farewell(): void;
  /** SIGTERM. Calls back when the holder has drained. */
  shutdown(drained: (clean: boolean) => void): void;
  drained: (clean: boolean) => void;
  /** Passes the result of an action to the holder. */
  feed(event: HolderEvent): void;
  kill(): void;
  /** Proposals and reads that were asked and not answered yet. */
  unanswered(): number;
}
const NEWEST = { incarnation: incarnation(Number.MAX_SAFE_INTEGER), speaks: NEWEST_LEVEL };
export function startDaemon(around: DaemonDeps): Daemon {
  const { name, scene, system, timeline, random, machine, disk, wires, room, judge, trace } = around;
  disk.starts++;
  const pid = around.processes();
  const self: NodeId = asNode(name);
  const now = () => machine.clock(timeline.now);
  let validUntil: Millis = Number.NEGATIVE_INFINITY;
  let lastTick: Millis = now();
  const replica = system.createReplica(
    {
      core: scene.coreOptions(self),
      incarnation: incarnation(disk.starts * 2 ** 20 + random.integer(0, 2 ** 20 - 1)),
      bootId: `${name}-boot-${machine.boot}`,
      continues: around.handed !== null,
      pair: around.handedPair,
      bootstrap: around.file,
      planner: system.createPlanner(),
      seed: random.integer(1, 2 ** 31),
      compaction: scene.compaction,
    },
    {
      hardState: disk.hardState,
      entries: [...disk.entries],
      base: disk.base,
      snapshot:
        disk.snapshot === null
          ? null
          : { mark: disk.snapshot.mark, ledger: ledgerOf(disk.snapshot, random.chance(0.04)) },
      configuration: firstConfiguration(disk.entries, around.file),
      store: { generation: disk.generation, blank: disk.blank, vetted: disk.vetted },
    },
    now(),
  );
  const witness = around.witness({ name: self, replica, disk, machine, continues: around.handed !== null });
  const eye = createGateEye({ name, machine, session: () => replica.session, broken: judge.broken });
  const holding = system.createHolder({
    self,
    document: newestDocument(disk.entries) ?? replica.ledger.document ?? around.file,
    cards: machine.cards,
    predecessor: disk.vetted,
    ...(scene.bulk && { bulk: scene.bulk }),
  });

  const senderFilter = createSenderFilter(replica, around.file);

  // The pace of the real daemon's loop (daemon/loop.ts).
  const pace = newPace();
  const rhythm = (): Rhythm => {
    const { ttl, heartbeat } = replica.timing;
    return { now: now(), ttl, heartbeat, busy: isBusy(replica.ledger, self) };
  };
  const ask = (event: HolderEvent): void => {
    pace.ranAt = now();
    eye.told(event);
    obey(holding(event, now()));
  };
  const tellSession = (): void => {
    const { heldBack } = pace;
    if (heldBack === null) return;
    deadlineDelivered(pace);
    const { session, validUntil, beyond } = heldBack;
    ask(
      beyond === undefined
        ? { type: "session", session, validUntil }
        : { type: "session", session, validUntil, beyond },
    );
  };
  const obey = (actions: readonly HolderAction[]) => {
    for (const action of actions) {
      eye.decides(action);
      const { ambush } = daemon;
      if (ambush?.before === action.type && validUntil - now() < ambush.left) {
        daemon.ambush = null;
        loop.follow(() => loop.pause(ambush.lasts));
        trace?.(`is stopped for ${ambush.lasts.toFixed(0)} ms right before it performs ${action.type}`);
      }
      loop.follow(performs, action);
    }
  };
  const performs = (action: HolderAction): void =>
    thread?.takes(action) === true ? thread.perform(action) : perform(action, daemon, around);
  const { seen } = judge;
  const handle = (event: ReplicaEvent): boolean => {
    witness.takes(event);
    const effects = replica.handle(event, now());
    witness.turned(event, effects);
    for (const effect of effects) loop.follow(carryOut, effect);
    return effects.length > 0;
  };
  const asked = createPending(name, judge, handle);
  const written = (seq: WriteSeq) => {
    seen.completions++;
    handle({ type: "written", seq });
  };
  const startedAt = now();
  let answered = false;
  /** Beyond the reach of R13.4 (docs/safety.md): it would be a second cluster, and no promise holds for that. */
  const isUndetectable = (): boolean =>
    disk.old && !answered && votesAlone(scene, disk) && now() - startedAt >= 2 * replica.timing.heartbeat;
  const carryOut = (effect: ReplicaEffect) => {
    witness.leaves(effect);
    switch (effect.type) {
      case "write":
        disk.put(effect, () => loop.arrive(written, effect.seq));
        return;
      case "restored":
        seen.installs++;
        judge.restored(name, replica.ledger);
        trace?.(`goes on from a snapshot of entry ${effect.index}`);
        daemon.feed({ type: "ledger", ledger: replica.ledger });
        return;
      case "save-snapshot":
        judge.saving(name, effect.ledger);
        desk.perform(effect);
        return;
      case "admit":
        if (isUndetectable()) {
          trace?.("no node has answered this old copy, which votes alone: its disk stalls before it counts");
          return;
        }
        disk.put(effect, () => loop.arrive(() => handle({ type: "admitted" })));
        return;
      case "vouched":
        trace?.(describeDisk(effect.vouched, self) ?? "this node's disk is certified");
        if (effect.vouched.type === "old-image" && disk.starts > around.remembered()) seen.outgrown++;
        if (effect.vouched.type !== "certified") return;
        seen.certified++;
        if (disk.old) judge.broken("R13", `${name} counts on an old copy of its disk`);
        return;
      case "compact":
        seen.compactions++;
        desk.perform(effect);
        return;
      case "read-snapshot":
      case "close-snapshot":
      case "take-chunk":
      case "install-snapshot":
      case "discard-snapshot":
        desk.perform(effect);
        return;
      case "send":
        wires.letter(name, effect.to, effect.envelope);
        room?.letter(name, effect.to, effect.envelope);
        return;
      case "beat":
        for (const to of effect.to) {
          wires.datagram(name, to, effect.heartbeat);
          room?.beat(name, to, effect.heartbeat);
        }
        return;
      case "probe":
        room?.probe(asker, effect);
        return;
      case "listen":
        room?.listen(asker, effect);
        return;
      case "power":
        (room ?? scene.mains)?.power(asker, effect);
        return;
      case "stray":
        scene.mains?.stray(name, effect);
        return;
      case "arbitration":
        trace?.(`two nodes: ${effect.state.phase}, ${effect.state.doing}`);
        return;
      case "applied":
        judge.applied(name, effect, replica.ledger);
        if (trace !== null && replica.role === "leader")
          for (const { index, text } of replica.ledger.history)
            if (index === effect.index) trace(`decided: ${text}`);
        trace?.(
          `applied ${effect.index} (term ${effect.term}) ${effect.events.map((e) => digest(e)).join(" ")}`,
        );
        if (ledgerHasChanged(pace, replica.ledger)) daemon.feed({ type: "ledger", ledger: replica.ledger });
        return;
      case "session":
        validUntil = effect.validUntil;
        judge.session(name, effect.session, machine.trueTime(effect.validUntil));
        {
          const { session, beyond } = effect;
          if (noteDeadline(pace, { session, validUntil: effect.validUntil, beyond }, rhythm())) tellSession();
        }
        return;
      case "outcome":
      case "read-ready":
      case "read-refused":
      case "kept":
        asked.answer(effect);
        return;
      case "role":
        judge.role(name, pid, effect, disk.hardState.term >= effect.term);
        return;
      case "note":
        trace?.(`note: ${effect.text}`);
        return;
    }
  };
  const tick = (): Millis => {
    lastTick = now();
    if (handle({ type: "tick", wallClock: Math.floor(timeline.now) })) seen.timers++;
    loop.follow(() => {
      const hasBacklog = holding.hasBacklog?.() === true;
      if (!hasBacklog && !tickIsDue(pace, rhythm())) return;
      if (hasBacklog || pace.heldBack === null) daemon.feed({ type: "tick" });
      else tellSession();
    });
    const due = Math.min(replica.dueAt(lastTick), lastTick + tickGapMax(replica.timing));
    return (
      machine.trueTime(lastTick + Math.max(1, Math.ceil(due - lastTick))) -
      timeline.now +
      random.between(0, 0.3)
    );
  };
  const loop = createLoop(timeline, random.fork(), random.between(0, 5), {
    tick,
    beforeTurn: () => {
      const ms = machine.slept(); // Kernel timers stop during a suspend (T1).
      if (ms === 0) return;
      daemon.mustShut = machine.oversleeps();
      ask({ type: "suspended", ms });
      handle({ type: "clock-gap" }); // A gap voids the eligibility certificate (R7).
    },
    worthwhile: () => now() - lastTick >= tickGapMax(replica.timing) / 2,
  });

  const received = (event: Extract<ReplicaEvent, { type: "envelope" }>) => {
    const { from, envelope } = event;
    if (!senderFilter.listensTo(from)) return;
    seen.messages++;
    if (envelope.type === "let-go") {
      const { release, successor, token } = envelope;
      daemon.feed({ type: "let-go", from, word: { release, successor, token } });
    } else handle(event);
  };
  const heard = (heartbeat: Heartbeat) => {
    const { from } = heartbeat;
    answered ||= heartbeat.reports.some(
      (report) => report.node === self && report.incarnation >= replica.session.incarnation,
    );
    if (!senderFilter.listensTo(from)) {
      senderFilter.calls(from);
      if (!senderFilter.listensTo(from)) return;
      seen.callers++;
    }
    seen.messages++;
    handle({ type: "heartbeat", heartbeat });
  };

  const asker: Asker = { name, loop, now, handle };
  const desk = createSnapshotDesk({
    disk,
    random: random.fork(),
    later: (delay, task) => timeline.after(delay, () => loop.arrive(task)),
    feed: (event) => {
      seen.completions++;
      handle(event);
    },
    piece: scene.piece,
    saved: () => seen.snapshots++,
  });
  const daemon: Daemon = {
    loop,
    replica,
    watched: new Map(),
    ambush: null,
    mustShut: false,
    now,
    receive: (from, envelope) => loop.arrive(received, { type: "envelope", from: asNode(from), envelope }),
    hear: (heartbeat) => {
      if (senderFilter.isReplay(heartbeat)) seen.copies++;
      else loop.arrive(heard, heartbeat);
    },
    serviceDied: (service, runId, why) => {
      if (daemon.watched.get(service) !== runId) return;
      daemon.watched.delete(service);
      const byGuard = why.startsWith("killed by its guard");
      const event = { type: "service-exited", ...memberOf(service), why, byGuard } as const;
      if (thread !== null) thread.report(event);
      else loop.arrive(() => daemon.feed(event));
    },
    letGo: (to, handoff) => {
      const envelope = { type: "let-go", ...handoff } as const;
      witness.leaves({ type: "send", to: asNode(to), envelope });
      wires.letter(name, to, envelope);
    },
    network: (change) =>
      loop.arrive(() =>
        thread !== null ? thread.notified(change) : daemon.feed({ type: "network", change }),
      ),
    handOver: (then) => {
      daemon.handedOver = then;
      daemon.feed({ type: "hand-over" });
    },
    handedOver: () => {},
    propose: asked.propose,
    read: asked.read,
    keepAlive: asked.keepAlive,
    transfer: (to) => handle({ type: "transfer", to: asNode(to) }),
    confirm: asked.confirm,
    farewell: () => handle({ type: "farewell" }),
    shutdown: (drained) => {
      daemon.drained = drained;
      daemon.feed({ type: "shutdown" });
    },
    drained: () => {},
    feed: (event) => {
      tellSession();
      ask(event);
    },
    kill: () => {
      if (machine.listener === daemon.network) machine.listener = null;
      loop.stop();
      disk.crash();
      wires.breakStreams(name, true);
      judge.processDied(name);
      witness.died();
    },
    unanswered: asked.unanswered,
  };
  const thread = scene.Thread === undefined ? null : new scene.Thread(daemon, around);
  trace?.(
    `daemon ${pid} starts in boot ${machine.boot} with ${disk.entries.length} entries after index ` +
      `${disk.base.index}, clock ${now().toFixed(3)}`,
  );
  machine.listener = daemon.network;
  const { handed } = around;
  if (around.handedPair === null) machine.slept();
  // As the real daemon does it: the only founder listens for a while (daemon/start/founding.ts).
  const listen = () => {
    const { vouched } = replica;
    if (vouched.type !== "founding" || vouched.missing.length > 0) return;
    const before = senderFilter.known();
    // Its first disk has the permit beside its keys.
    timeline.after(silenceFor(disk.before === null), () =>
      loop.arrive(() => {
        if (senderFilter.known() === before) handle({ type: "listened-alone" });
        else listen();
      }),
    );
  };
  listen();
  // Peer streams connect before the first election, so each node knows its peers' levels by then.
  for (const { name: other } of around.file.nodes)
    if (other !== self) handle({ type: "spoke", from: other, spoken: NEWEST });
  if (handed !== null) loop.arrive(() => daemon.feed({ type: "inherit", handed }));
  loop.arrive(() =>
    daemon.feed({
      type: "leftovers",
      addresses: machine.found(),
      services: [...machine.services.keys()].map(memberOf),
      guard: machine.guardWorks ? { ok: true, detail: "" } : { ok: false, detail: "no netdev tables" },
    }),
  );
  loop.arrive(() => {
    for (const link of machine.links()) daemon.feed({ type: "network", change: { type: "link", ...link } });
  });
  return daemon;
}

/** "GROUP.MEMBER" as two names. */
export function memberOf(service: string): { readonly group: GroupName; readonly member: string } {
  const [group = "", member = ""] = service.split(".");
  return { group: group as GroupName, member };
}
