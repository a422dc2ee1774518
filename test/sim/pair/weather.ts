/**
 * Draws a pair's faults: those of any cluster, and those of devices, ping targets, the serial line and power.
 * All are repaired at the end. Clocks stay within rho, and disks keep acknowledged writes.
 */

import { nodeId } from "../../../consensus/core/types.ts";
import type { Command } from "../../../consensus/ledger/types.ts";
import { heardOf } from "../../../consensus/sessions/liveness.ts";
import { hasSurrendered } from "../../../fencing/surrender.ts";
import { block, duration, type Fault, type FaultContext, freeze, victim } from "../faultcontext.ts";
import { LINK_FAULTS } from "../linkfaults.ts";
import { readmit } from "../membership.ts";
import { NODE_FAULTS } from "../nodefaults.ts";
import type { Random } from "../random.ts";
import { REQUESTS } from "../requests.ts";
import { later } from "../rulefaults.ts";
import type { SimulatedNode, World } from "../world.ts";
import type { PairKind, PairScene } from "./scene.ts";
import { bothWays, equipmentOf, PAIR_SEQUENCES, sceneOf, theOther, told } from "./sequences.ts";
import type { Character } from "./switches.ts";
import { THIRD_PLOTS } from "./third.ts";

/** Long enough for everything that a split leads to, or short. */
const long = (context: FaultContext): number =>
  context.world.random.chance(0.7) ? context.world.random.between(1, 10) * context.ttl : duration(context);

/** Draws a device's behaviour. Only seeds of the kind "lied" get a liar, and they mostly do. */
function drawCharacter(random: Random, { kind }: PairScene): Character {
  if (kind === "lied" && random.chance(0.85)) return "liar";
  return random.pick(["late", "slow", "dead", "idle", "deaf", "late", "self", "stray"] as const);
}

function lanCut(context: FaultContext, node: SimulatedNode): void {
  const lasts = long(context);
  const end = equipmentOf(context).targets.cut(node.name, sceneOf(context).arbitration.targets);
  context.lasting(lasts, equipmentOf(context).stacks.deafen(node.name));
  block(context, bothWays(node, theOther(context, node)), [0], lasts);
  context.lasting(lasts, end);
}

const PAIR_FAULTS = {
  /** Not the other's heartbeats, and everything else: only a switch settles that. */
  heartbeatsCut: (context) => {
    const [a, b] = context.world.nodes;
    context.say("the two do not hear each other, and see the network");
    context.world.judge.seen.partitions++;
    if (context.world.random.chance(0.7)) cutLine(context, null);
    block(context, bothWays(a!, b!), [0, 1], long(context));
  },
  lanCut: (context) => {
    const node = victim(context);
    context.say(`${node.name} is cut off from the network`);
    lanCut(context, node);
  },
  /** Its network, and every path to the other. */
  isolated: (context) => {
    const node = victim(context);
    context.say(`${node.name} is alone, but for the line`);
    const { line } = equipmentOf(context);
    if (line.up()) context.world.judge.seen.serialOnly++;
    const lasts = long(context);
    context.lasting(lasts, equipmentOf(context).targets.cut(node.name, sceneOf(context).arbitration.targets));
    context.lasting(lasts, equipmentOf(context).stacks.deafen(node.name));
    block(context, bothWays(node, theOther(context, node)), [0, 1], lasts);
  },
  someTargets: (context) => {
    const { random } = context.world;
    const who = random.chance(0.6) ? victim(context).name : null;
    const targets = sceneOf(context).arbitration.targets.filter(() => random.chance(0.6));
    context.say(`${who ?? "nobody"} ${who === null ? "reaches" : "does not reach"} ${targets.join(" ")}`);
    context.lasting(long(context), equipmentOf(context).targets.cut(who, targets));
  },
  lineCut: (context) => {
    const from = context.world.random.chance(0.4) ? victim(context).name : null;
    context.say(`the line carries nothing from ${from ?? "anybody"}`);
    cutLine(context, from);
  },
  badSwitch: (context) => {
    const { random } = context.world;
    const scene = sceneOf(context);
    if (scene.devices.length === 0) return;
    const { name } = random.pick(scene.devices);
    const character = drawCharacter(random, scene);
    context.say(`${name} is ${character}`);
    const { characters } = equipmentOf(context).switches;
    characters.set(name, character);
    context.lasting(random.between(2, 25) * context.ttl, () => {
      if (characters.get(name) === character) characters.delete(name);
    });
  },
  /** A node dies in whatever way, and comes back early or late. */
  die: (context) => {
    const node = victim(context);
    const cut = context.world.random.chance(0.6);
    context.say(`${node.name} ${cut ? "loses its power" : "crashes"}`);
    downFor(context, node, cut, context.world.random.chance(0.5) ? 8 : 2);
  },
  /** Both lose their power, and come back in either order, or one long after the other. */
  blackout: (context) => {
    context.say("both lose their power");
    context.world.judge.seen.totalPowerLosses++;
    for (const node of context.world.nodes)
      downFor(context, node, true, context.world.random.chance(0.5) ? 1 : 12);
  },
  /** The one of two that a split leaves, and dies as well. */
  bothInTurn: (context) => {
    const { random } = context.world;
    const node = victim(context);
    const rest = theOther(context, node);
    context.say(`${node.name} loses its power, and ${rest.name} in a while`);
    downFor(context, node, true, 8);
    later(context, random.between(0.5, 4) * context.ttl, () => downFor(context, rest, random.chance(0.6), 8));
  },
  farewell: (context) => {
    const node = victim(context);
    const { daemon, machine } = node;
    const { judge, random, timeline } = context.world;
    if (daemon === null || daemon.loop.frozen) return;
    context.say(`orderly shutdown of ${node.name}`);
    judge.seen.shutdowns++;
    const ends = () => {
      if (node.daemon !== daemon) return;
      node.crash();
      if (random.chance(0.4)) machine.powerCut();
    };
    daemon.loop.arrive(() =>
      daemon.shutdown((clean) => {
        if (!clean) {
          ends();
          return;
        }
        // Messages in flight arrive before the farewell.
        timeline.after(50, () =>
          daemon.loop.arrive(() => {
            daemon.farewell();
            daemon.loop.follow(ends);
          }),
        );
      }),
    );
    context.lasting(random.between(1, 10) * context.ttl, () => {
      if (node.daemon === daemon) node.crash();
      node.start();
    });
  },
  /** An operator inspects the machines and confirms truthfully. */
  person: (context) => {
    for (const node of context.world.nodes)
      if (node.daemon?.replica.arbitration.phase === "apart") told(context, node, theOther(context, node));
  },
  /**
   * An operator confirms a node that its peer hears. That is refused, or void from the next heartbeat (R1).
   */
  slip: (context) => {
    const { random, timeline, judge } = context.world;
    const node = victim(context);
    const peer = theOther(context, node);
    context.say(`a person says to ${node.name} again and again that ${peer.name} is down, whom it hears`);
    const say = (left: number) => {
      const { daemon } = node;
      if (left === 0 || context.healed()) return;
      // The phase can be a tick old, and nothing can refuse a confirmation after a real silence.
      const heardAt = (daemon && heardOf(daemon.replica.liveness, nodeId(peer.name))?.receivedAt) ?? 0;
      const isHeard = daemon && daemon.now() - heardAt < daemon.replica.timing.suspectAfter;
      if (isHeard && !daemon.loop.frozen && daemon.replica.arbitration.phase === "together")
        daemon.loop.arrive(() => {
          if (daemon.replica.arbitration.phase !== "together") return;
          daemon.confirm(peer.name, ({ ok }) => {
            if (!ok) judge.seen.wordsRefused++;
          });
        });
      timeline.after(random.between(0.05, 0.5) * context.ttl, () => say(left - 1));
    };
    say(random.integer(3, 20));
  },
  /** An operator switches a machine on, whatever its peer is about to decide. */
  byHand: (context) => {
    for (const { name } of context.world.nodes) equipmentOf(context).switches.byHand(name);
  },
  /** The fenced node boots before the shooter goes solo. The shooter hears it but cannot reach it. */
  revived: (context) => {
    const { random, timeline } = context.world;
    const node = context.near === null ? victim(context) : context.world.node(context.near);
    const peer = theOther(context, node);
    const lasts = random.between(2, 7) * context.ttl;
    context.say(
      `${peer.name} gets its power back, and does not hear ${node.name}, which is cut off for a while`,
    );
    const ends = equipmentOf(context).targets.cut(node.name, sceneOf(context).arbitration.targets);
    context.lasting(lasts * random.between(0.3, 1), ends);
    block(context, [[node.name, peer.name]], [0, 1], lasts);
    context.lasting(lasts, equipmentOf(context).line.cut(null));
    timeline.after(random.between(0, 0.5) * context.ttl, () => PAIR_FAULTS.byHand(context));
  },
  /** While its peer is solo, a node loses its disk. An operator readmits an empty one. */
  diskLost: (context) => {
    const { world } = context;
    for (const node of world.nodes) {
      const rest = theOther(context, node).daemon?.replica;
      if (node.daemon !== null || rest === undefined || world.reform !== null) continue;
      if (rest.arbitration.phase !== "alone" || rest.configurations.length > 1) continue;
      world.judge.seen.diskLosses++;
      readmit(world, node, context.say);
    }
  },
  /** The machine sleeps over the moment at which the other does what it may. */
  doze: (context) => {
    const node = victim(context);
    context.say(`freeze of ${node.name} over a split`);
    block(context, bothWays(node, theOther(context, node)), [0, 1], long(context));
    freeze(context, node, context.world.random.between(0.1, 1.5) * context.ttl);
  },
} satisfies Record<string, Fault>;

function cutLine(context: FaultContext, from: string | null): void {
  context.lasting(long(context), equipmentOf(context).line.cut(from));
}
function downFor(context: FaultContext, node: SimulatedNode, cut: boolean, ttls: number): void {
  const { judge, random } = context.world;
  if (node.daemon === null && !node.machine.powered) return;
  if (cut) {
    judge.seen.powerCuts++;
    node.powerCut();
    // An operator may notice it.
    if (random.chance(0.4))
      context.world.timeline.after(random.between(1, 4) * context.ttl, () => PAIR_FAULTS.person(context));
  } else {
    judge.seen.crashes++;
    node.crash();
  }
  context.lasting(random.between(0.1, ttls) * context.ttl, () => {
    context.say(`${node.name} starts again`);
    node.start();
  });
}

const FAULTS = {
  ...NODE_FAULTS,
  ...LINK_FAULTS,
  ...REQUESTS,
  ...PAIR_FAULTS,
  ...PAIR_SEQUENCES,
  ...THIRD_PLOTS,
} satisfies Record<string, Fault>;
export type PairFaultName = keyof typeof FAULTS;
export type PairClimate = Readonly<Partial<Record<PairFaultName, number>>>;

const STORM: PairClimate = {
  heartbeatsCut: 5,
  lanCut: 3,
  isolated: 2,
  someTargets: 2,
  lineCut: 1,
  badSwitch: 3,
  die: 5,
  blackout: 1,
  bothInTurn: 1.5,
  farewell: 1.5,
  person: 3,
  byHand: 2,
  diskLost: 2,
  doze: 1,
  freeze: 1,
  stalls: 0.7,
  suspend: 0.7,
  ambush: 1,
  lastAct: 0.5,
  slowLoop: 0.5,
  hiccups: 1,
  slowDisk: 0.7,
  poison: 0.5,
  serviceDies: 0.5,
  serviceTrouble: 0.5,
  restart: 1,
  cutPair: 1.5,
  oneWay: 2,
  flapping: 1,
  lossy: 1,
  laggy: 1,
  doubling: 0.7,
  breakStreams: 0.5,
  move: 2,
  transfer: 1,
  standby: 0.7,
  maintain: 0.4,
  client: 1,
  read: 1,
  dawn: 0.4,
  lateAnswer: 0.7,
  standstill: 0.3,
  outscored: 0.4,
  laidUp: 0.3,
  phoenix: 0.4,
  turnabout: 0.4,
  ownStack: 3,
  third: 0.7,
};
/** One plot, again and again, each time played to its end. */
const DRILLS: readonly PairClimate[] = [...Object.keys(PAIR_SEQUENCES), ...Object.keys(THIRD_PLOTS)].map(
  (plot) => ({
    [plot]: 6,
    die: 0.5,
    person: 1,
    byHand: 1,
    move: 0.5,
  }),
);
export const isDrill = (climate: PairClimate): boolean => DRILLS.includes(climate);

/** Both live on and lose sight of each other: only then does a switch lie that says off and does nothing. */
const SPLITS: PairClimate = { heartbeatsCut: 6, isolated: 1, die: 0.5, byHand: 0.5, move: 1 };

/** Draws a mix of faults. One act in six is a drill. Where devices may lie, most acts are splits. */
export function drawPairClimate(random: Random, kind: PairKind): PairClimate {
  if (kind === "lied" && random.chance(0.7)) return SPLITS;
  if (random.chance(1 / 6)) return random.pick(DRILLS);
  if (random.chance(0.3)) return STORM;
  const kinds = Object.entries(STORM).filter(() => random.chance(0.5));
  const weighed = kinds.map(([kind, weight]) => [kind, weight * random.exponential(1)] as const);
  return weighed.length === 0 ? STORM : Object.fromEntries(weighed);
}

/** Faults that strike right after a solo step, a shot or a proof, to test R1 to R8. */
const BLOWS: readonly Fault[] = [
  (context) => downFor(context, victim(context), context.world.random.chance(0.5), 4),
  (context) => {
    const node = victim(context);
    freeze(context, node, context.world.random.between(0.05, 1.2) * context.ttl);
  },
  (context) => {
    for (const node of context.world.nodes) if (node.daemon === null) node.start();
  },
  (context) => PAIR_FAULTS.byHand(context),
  (context) => PAIR_FAULTS.revived(context),
  (context) => PAIR_FAULTS.revived(context),
  (context) => PAIR_FAULTS.diskLost(context),
  (context) => PAIR_FAULTS.lanCut(context),
  (context) => PAIR_FAULTS.heartbeatsCut(context),
];
const DECISIVE: ReadonlySet<string> = new Set([
  "alone",
  "shot",
  "proven",
  "stopped",
  "granted",
  "adopted",
  "elected",
  "standby",
]);

export interface PairWeather {
  /** One more fault, of a kind that the climate may not have. */
  strike(kind: PairFaultName): void;
  heal(): void;
  end(): void;
}

export function startPairWeather(
  world: World,
  climate: PairClimate,
  tell: (text: string) => void,
): PairWeather {
  const { timeline, random, judge } = world;
  const { ttl } = world.scene.document.timing;
  const active = new Set<() => void>();
  let healed = false;
  let over = false;
  const context: FaultContext = {
    world,
    say: (text) => {
      judge.seen.faults++;
      tell(text);
    },
    healed: () => healed,
    ttl,
    near: null,
    lasting: (lasts, end) => {
      const once = () => {
        if (!active.delete(once)) return;
        judge.seen.faults++;
        end();
      };
      active.add(once);
      timeline.after(lasts, once);
    },
  };
  // A device's fault shows only when the device is used, so some are faulty for the whole act.
  const { room } = world;
  const { pair } = world.scene;
  for (const { name } of pair?.devices ?? []) {
    const character = random.chance(pair?.kind === "lied" ? 0.7 : 0.3) ? drawCharacter(random, pair!) : null;
    if (character === null) continue;
    context.say(`${name} is ${character}`);
    room?.switches.characters.set(name, character);
  }
  const kinds = Object.entries(climate) as [PairFaultName, number][];
  const total = kinds.reduce((sum, [, weight]) => sum + weight, 0);
  // Mostly one thing at a time, so that what it leads to is played to its end.
  const spacing = random.pick(isDrill(climate) ? [3, 5] : [0.3, 1.5, 3, 5]) * ttl;
  const strike = () => {
    if (healed) return;
    let draw = random.next() * total;
    for (const [kind, weight] of kinds) {
      draw -= weight;
      if (draw >= 0) continue;
      FAULTS[kind](context);
      break;
    }
    const calm = random.chance(0.25);
    timeline.after(calm ? random.between(3, 10) * ttl : random.exponential(spacing), strike);
  };
  timeline.after(random.between(0, 3) * ttl, strike);
  const eagerness = random.chance(0.6) ? random.between(0.05, 0.35) : 0;
  judge.watch = (what, node) => {
    if (healed || !DECISIVE.has(what) || !random.chance(eagerness)) return;
    timeline.after(random.chance(0.5) ? random.between(0, 5) : random.between(0, 1) * ttl, () => {
      if (healed) return;
      if (active.size > 0 && random.chance(0.4)) {
        random.pick([...active])();
        return;
      }
      context.near = node;
      random.pick(BLOWS)(context);
      context.near = null;
    });
  };
  return {
    strike: (kind) => {
      if (!healed) FAULTS[kind](context);
    },
    heal: () => {
      healed = true;
      for (const end of [...active]) end();
      world.room?.heal();
      world.wires.heal();
      for (const node of world.nodes) {
        if (node.daemon !== null) node.daemon.ambush = null;
        node.daemon?.loop.resume();
        if (node.disk.failed) node.crash();
        node.disk.full = false;
        node.start();
      }
      const again = () => {
        if (over) return;
        takeBack(world);
        // An operator switches the node on if its peer is not configured to.
        if (world.scene.pair?.arbitration.switchOn === false)
          for (const { name } of world.nodes) world.room?.switches.byHand(name);
        timeline.after(2 * ttl, again);
      };
      again();
    },
    end: () => {
      over = true;
    },
  };
}

/** Undoes operators' requests until the ledger shows it. A node that surrendered returns by itself. */
function takeBack(world: World): void {
  const daemon = world.leader()?.daemon;
  if (daemon == null) return;
  const { ledger } = daemon.replica;
  const commands: Command[] = [
    ...[...ledger.standby]
      .filter(([, by]) => !hasSurrendered(by))
      .map(([node]): Command => ({ type: "standby", node, on: false, by: "sim" })),
    ...[...ledger.maintained.keys()].map(
      (group): Command => ({
        type: "maintain",
        group,
        on: false,
        by: "sim",
      }),
    ),
  ];
  if (commands.length > 0) daemon.loop.arrive(() => daemon.propose(commands, () => {}));
}
