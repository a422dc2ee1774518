/**
 * Checks the rules of docs/safety-two-nodes.md in true time. No node goes solo while its peer runs. An
 * isolated node does not fence. The nodes never both switch each other off. Jeopardy needs hard proofs.
 */
import type { Configuration, NodeId } from "../../../consensus/core/types.ts";
import type { ProofKind } from "../../../consensus/ledger/types.ts";
import type { Heartbeat } from "../../../consensus/sessions/types.ts";
import type { ReplicaEffect } from "../../../consensus/types.ts";
import type { Question } from "../../../fencing/solo.ts";
import {
  goesAlone,
  hadOnDisk,
  isHeardBy,
  type Known,
  Notes,
  type Process,
  type Rules,
  votesAlone,
} from "../invariants/process.ts";
import type { Seen } from "../seen.ts";
import { createEligibility } from "./eligible.ts";
import type { PairEquipment } from "./equipment.ts";
import type { PairScene } from "./scene.ts";
import { createStackRules } from "./stackrules.ts";
import type { Fired } from "./switches.ts";
import { ofTheTwo } from "./third.ts";

type Applied = Extract<ReplicaEffect, { type: "applied" }>;
const HARD: ReadonlySet<ProofKind> = new Set(["never-held", "released", "fenced", "rebooted", "operator"]);
const BY_ITSELF: ReadonlySet<string> = new Set(["ping arbitration", "own IP stack"]);

/** What one process knows of the other, in true time. */
interface View {
  /** The newest incarnation that was heard, in whatever way. */
  newest: number;
  /** When the newest heartbeat came of one that hears this incarnation; -Infinity: none did. */
  heardAt: number;
  /** The same for a shot, or when a peer that has gone deaf last heard this process. */
  mutualAt: number;
  /** Per target: when the newest probe that was answered had been sent. */
  readonly answered: Map<string, number>;
  farewellOf: number;
  beyond: boolean;
  /** When anything of it last came, by this process's clock. */
  contactAt: number;
  /** An operator has since confirmed, correctly, that the peer is down. */
  told: boolean;
  /** A device is being asked, and has not answered. */
  asking: boolean;
  /** Since when every device has shown the other off, and nothing has come of it since; null: not so. */
  shownAt: number | null;
}
export function createPairRules(
  known: Known,
  scene: PairScene,
  room: PairEquipment,
  seen: Seen,
  tell: (what: "alone" | "shot" | "proven", node: string) => void,
): Rules {
  const { timeline, processes, broken } = known;
  const views = new Notes<View>();
  const stacks = createStackRules(known, scene, room, seen);
  const eligibility = createEligibility(timeline);
  const needed = Math.floor(scene.arbitration.targets.length / 2) + 1;
  /** Machines that a shot switched off, and by which. */
  const down = new Map<string, Fired>();
  let applied = 0;

  const other = (name: string): string => scene.names.find((each) => each !== name) ?? name;
  /** It does what R11 counts on: what it does at all it does within its bound. */
  const punctual = ({ character }: Fired): boolean =>
    character === "right" || character === "slow" || character === "deaf" || character === "liar";

  room.switches.fired = (shot) => {
    seen.shots++;
    tell("shot", shot.shooter);
    const rival = processes.get(shot.target as NodeId);
    if (rival?.alive !== true) return;
    const { phase, pingQuorum, eligible } = rival.replica.arbitration;
    if (phase === "apart" && pingQuorum.ok && eligible.ok) seen.races++;
  };
  room.switches.fell = (node, shot) => {
    seen.shotOff++;
    // The peer is the shooter, which may be a third node that has become a voter. A wrong cable hits the shooter.
    const peer = shot.shooter === node ? other(node) : shot.shooter;
    const others = down.get(peer);
    down.set(node, shot);
    if (others === undefined || !room.switches.dark(peer)) return;
    if (punctual(shot) && punctual(others))
      broken("both off", `${node} was shot by ${shot.shooter}, and ${peer} is off by its shot`);
    else seen.bothOffLate++;
  };
  room.switches.lied = (target) => scene.stated.lied(`a device has read ${target} as off`);

  const viewOf = (process: Process): View => views.get(process)!;
  const reached = (process: Process, since = viewOf(process).heardAt): number =>
    [...viewOf(process).answered.values()].filter((at) => at > since).length;

  const shoots = (process: Process): void => {
    const { name, replica } = process;
    const { heardAt, mutualAt } = viewOf(process);
    if (heardAt === Number.NEGATIVE_INFINITY)
      broken("wait for all", `${name} shoots ${other(name)}, which it has not heard since it started`);
    if (reached(process, mutualAt) < needed)
      broken(
        "gate",
        `${name} shoots, and reaches ${reached(process, mutualAt)} targets; ${needed} are needed`,
      );
    if (replica.ledger.maintained.has(null))
      broken("maintenance", `${name} shoots while everything is under maintenance`);
  };

  /** Going solo needs a stopped peer, a ping quorum, and a certificate newer than the last gap. */
  const alone = (process: Process): void => {
    const { name } = process;
    seen.solos++;
    tell("alone", name);
    const view = viewOf(process);
    const peer = processes.get(other(name) as NodeId);
    const lives = peer?.alive === true && peer.machine.powered && peer.machine.boot === peer.boot;
    const incarnation = peer?.replica.session.incarnation ?? 0;
    if (reached(process) < needed)
      broken("gate", `${name} goes on alone, and reaches ${reached(process)} targets; ${needed} are needed`);
    const uncertified = eligibility.against(process);
    if (uncertified !== null) broken("R7", `${name} goes on alone: ${uncertified}`);
    const both = peer !== undefined && standsAlone(peer);
    if (scene.kind === "risk") {
      waits(process, view);
      if (both) {
        seen.doubleSurvivals++;
        scene.stated.bothAlone(`${name} went on alone beside ${other(name)}`);
      }
      return;
    }
    if (lives && incarnation <= view.newest && view.farewellOf !== incarnation)
      broken("proof", `${name} goes on alone, and ${other(name)}, which it has heard, is alive`);
    if (view.farewellOf === incarnation) seen.soloFarewells++;
    if (lives && both) broken("split", `${name} goes on alone, and so has ${other(name)}`);
  };
  /** If silence is the only evidence, the process must wait all of W on its own clock (N1). */
  const waits = (process: Process, { contactAt, told, farewellOf, newest }: View): void => {
    const { ttl, rho } = process.replica.timing;
    // The process's own stall does not count as its peer's silence (T5).
    const silent = process.now() - Math.max(contactAt, eligibility.stoodStillUntil(process));
    if (!told && farewellOf !== newest && silent < (ttl * (1 + rho)) / (1 - rho))
      broken(
        "N1",
        `${process.name} goes on alone after ${silent.toFixed(1)} ms of silence; the TTL is ${ttl}`,
      );
  };
  /** Whether its log makes the process solo, durably or not yet. */
  const standsAlone = (process: Process): boolean => {
    const last = process.replica.configurations.at(-1);
    return last?.outgoing === null && last.voters.length === 1 && last.voters[0] === process.name;
  };

  /** A holder may serve past its deadline only if all its groups need hard proofs (N10). */
  const serves = (process: Process, effect: Extract<ReplicaEffect, { type: "session" }>): void => {
    const view = viewOf(process);
    const on = effect.beyond && effect.validUntil > Number.NEGATIVE_INFINITY;
    if (on && !view.beyond) seen.jeopardies++;
    view.beyond = on;
    if (!on) return;
    const { ledger, session } = process.replica;
    for (const { group, state, holder, accepts } of ledger.leases.values()) {
      if (state !== "held" || holder?.node !== session.node || holder.incarnation !== session.incarnation)
        continue;
      const soft = (accepts ?? []).find((kind) => !HARD.has(kind));
      if (soft !== undefined)
        broken("N10", `${process.name} serves ${group} on, which may be taken over on "${soft}"`);
    }
  };

  const first = ({ events }: Applied): void => {
    for (const event of events) {
      if (event.type === "stop-proven") {
        seen.stopsProven++;
        if (event.kind === "operator") seen.personsWords++;
        tell("proven", event.node);
        const process = processes.get(event.node);
        const lives = process?.alive === true && process.machine.powered;
        if (lives && process.replica.session.incarnation <= event.incarnation)
          broken("proof", `${event.node} is proven stopped (${event.kind}), and is alive`);
      } else if (event.type === "standby" && BY_ITSELF.has(event.by)) {
        if (event.on) seen.surrenders++;
        else seen.comebacks++;
      }
    }
  };

  /** Something of the other has come. */
  const met = (process: Process): View => {
    const view = viewOf(process);
    view.shownAt = null;
    view.contactAt = process.now();
    view.told = false;
    return view;
  };
  const hears = (process: Process, heartbeat: Heartbeat): void => {
    const view = met(process);
    const { incarnation, arbitration } = heartbeat;
    if (incarnation < view.newest) return;
    view.newest = incarnation;
    if (arbitration?.farewell === true) {
      if (view.farewellOf !== incarnation) seen.farewells++;
      view.farewellOf = incarnation;
    }
    if (!isHeardBy(process, heartbeat)) return;
    view.heardAt = timeline.now;
    const { age } = heartbeat.reports.find(({ node }) => node === process.name)!;
    if (age <= process.replica.timing.heartbeat) view.mutualAt = timeline.now;
    else if (age <= process.now()) view.mutualAt = process.machine.trueTime(process.now() - age);
  };

  return ofTheTwo(scene.names, {
    starts: (process) => {
      // What the previous process of a restart in place has heard still holds (H6).
      const before = process.previous === null ? undefined : views.get(process.previous);
      views.set(process, {
        newest: before?.newest ?? 0,
        heardAt: before?.heardAt ?? Number.NEGATIVE_INFINITY,
        mutualAt: before?.mutualAt ?? Number.NEGATIVE_INFINITY,
        contactAt: process.now(),
        told: false,
        asking: false,
        answered: new Map(),
        farewellOf: before?.farewellOf ?? -1,
        beyond: false,
        shownAt: null,
      });
      eligibility.starts(process);
      stacks.starts(process);
      if (!room.switches.dark(process.name)) down.delete(process.name);
    },
    takes: {
      ...eligibility.takes,
      heartbeat: (process, event) => {
        hears(process, event.heartbeat);
        eligibility.takes.heartbeat(process, event);
      },
      envelope: (process, event) => {
        met(process);
        eligibility.takes.envelope(process, event);
      },
      "confirm-stop": (process, { node }) => {
        viewOf(process).told = processes.get(node)?.machine.powered === false;
      },
      powered: (process, { askedAt, attempts }) => {
        const view = viewOf(process);
        view.asking = false;
        if (askedAt !== null) view.shownAt = timeline.now;
        // A machine that was read as off and then as on must be shot again, in turn (R11).
        else if (attempts.some(({ status }) => status === "on")) view.shownAt = null;
      },
      probed: (process, { answers }) => {
        for (const { target, sentAt, answered } of answers)
          if (answered) viewOf(process).answered.set(target, process.machine.trueTime(sentAt));
      },
    },
    resolved: (process) => {
      if (goesAlone(process) && isOfTheTwo(process.configurations.at(-1))) alone(process);
    },
    decides: {
      ...eligibility.decides,
      send: (process, effect) => {
        eligibility.decides.send(process, effect);
        if (effect.envelope.type === "certificate") certifies(process, effect.envelope.certificate.question);
      },
      power: (process, { action }) => {
        viewOf(process).asking = true;
        if (action === "off") shoots(process);
      },
      session: serves,
      note: stacks.notes,
      applied: (_, effect) => {
        if (effect.index <= applied) return;
        applied = effect.index;
        first(effect);
        stacks.applied(effect);
      },
    },
    turned: (process, event) => {
      if (event.type === "tick") hesitates(process);
      if (event.type === "confirm-stop") heeds(process);
      eligibility.turned(process);
      stacks.turned(process, event);
      eligible(process);
      if (votesAlone(process) && viewOf(process).newest > 0 && scene.kind !== "risk") livesAlone(process);
    },
    leaves: {
      beat: ({ name, replica }, { heartbeat }) => {
        if (heartbeat.arbitration?.alone == null || replica.vouched.type === "certified") return;
        broken(
          "R13",
          `${name} says that it votes alone, and its disk does not count (${replica.vouched.type})`,
        );
      },
    },
  });

  /** A third voter may replace one of the pair for a while. These checks skip such configurations. */
  function isOfTheTwo(configuration: Configuration | undefined): boolean {
    return configuration?.voters.every((voter) => scene.names.includes(voter)) === true;
  }

  /** A node that considers itself eligible to go solo must be eligible (R2, R3, R4, R7). */
  function eligible(process: Process): void {
    const { name, replica } = process;
    if (!replica.arbitration.eligible.ok || !isOfTheTwo(replica.configurations.at(-1))) return;
    const wrong = eligibility.against(process);
    if (wrong !== null) broken("R7", `${name} believes that it may go on alone: ${wrong}`);
    else if (replica.configurations.length > 1)
      broken("R3", `${name} believes that it may go on alone, by a configuration that is not committed`);
  }

  /** An eligible node with a ping quorum must go solo once it has read its peer as off (R10). */
  function hesitates(process: Process): void {
    const { shownAt } = viewOf(process);
    const { phase, pingQuorum, eligible } = process.replica.arbitration;
    if (!isOfTheTwo(process.replica.configurations.at(-1))) return;
    if (shownAt === null || timeline.now - shownAt < 3 * scene.ttl) return;
    // The shot may have hit a third node that has fallen silent, so the proof waits for that (F3).
    const isLost = ({ name, machine, alive }: Process): boolean =>
      !scene.names.includes(name) &&
      !(machine.powered && alive) &&
      process.replica.ledger.document!.nodes.some((node) => node.name === name);
    if ([...processes.values()].some(isLost)) {
      viewOf(process).shownAt = null;
      return;
    }
    if (phase === "apart" && pingQuorum.ok && eligible.ok)
      broken("hesitates", `${process.name} has seen ${other(process.name)} off, may go on, and does not`);
  }

  /**
   * After a confirmation, a node must go solo whatever ping targets its peer reached (R10). It refuses one
   * while a device is being asked, or while it is isolated or uncertified, and does not remember that one.
   * It need not accept one before a TTL of silence, because a peer that just died looks alive.
   */
  function heeds(process: Process): void {
    const view = viewOf(process);
    const { arbitration, timing } = process.replica;
    const { phase, pingQuorum, eligible } = arbitration;
    const since = Math.max(view.contactAt, eligibility.stoodStillUntil(process));
    const silent = timeline.now - process.machine.trueTime(since) >= timing.ttl;
    // A shot at a deaf peer counts older pings too, and so does `pingQuorum`. This node may be cut off since.
    const may =
      isOfTheTwo(process.replica.configurations.at(-1)) &&
      reached(process) >= needed &&
      silent &&
      phase === "apart" &&
      pingQuorum.ok &&
      eligible.ok;
    if (view.told && !view.asking && may)
      broken(
        "hesitates",
        `${process.name} was told that ${other(process.name)} is down, may go on, and does not`,
      );
  }

  /** A leader certifies only a peer that has all committed entries on its disk (R3). */
  function certifies({ name, replica, journal }: Process, { node, incarnation }: Question): void {
    const asker = processes.get(node);
    if (asker === undefined || asker.replica.session.incarnation !== incarnation) return;
    const term = journal.termAt(replica.commit);
    if (term !== undefined && !hadOnDisk(asker.disk, replica.commit, term))
      broken("R3", `${name} certifies ${node}, whose disk does not have ${replica.commit}`);
    if (replica.configurations.length > 1)
      broken("R3", `${name} certifies ${node} under a configuration that is not committed`);
  }

  /** Never two that vote alone, both alive. */
  function livesAlone(process: Process): void {
    const peer = processes.get(other(process.name) as NodeId);
    if (peer?.alive === true && peer.machine.powered && votesAlone(peer))
      broken("split", `${process.name} votes alone, and so does ${peer.name}`);
  }
}
