/**
 * Faults aimed at Raft and lease rules: partial replication, requests to an isolated leader, a transfer whose
 * target vanishes, a slow leader disk, and late messages.
 */
import type { Command } from "../../consensus/ledger/types.ts";
import { startClient } from "./clients.ts";
import { block, type Fault, type FaultContext, others, victim } from "./faultcontext.ts";
import { asNode } from "./judge.ts";
import type { SimulatedNode } from "./world.ts";

export type Pair = readonly [string, string];
export const both = (a: string, b: string): Pair[] => [
  [a, b],
  [b, a],
];
export const around = (context: FaultContext, node: SimulatedNode): Pair[] =>
  others(context, node).flatMap((other) => both(node.name, other.name));

/** After a while, unless it is ended before: when everything heals nothing new begins. */
export function later(context: FaultContext, delay: number, deed: () => void): void {
  const { timeline } = context.world;
  const due = timeline.now + delay;
  context.lasting(delay, () => {
    if (timeline.now >= due - 1e-6) deed();
  });
}

/** Asks this node for a read and for something to be done, so often. */
export function ask(context: FaultContext, node: SimulatedNode, times: number, every: number): void {
  const { random, scene, judge } = context.world;
  for (let turn = 0; turn < times; turn++) {
    later(context, random.between(turn, turn + 1) * every, () => {
      const { daemon } = node;
      if (daemon === null || daemon.loop.frozen) return;
      const group = random.pick(scene.document.groups).name;
      const requestId = `a${random.integer(1, 1_000_000)}`;
      const command: Command = {
        type: "move",
        group,
        to: asNode(random.pick(context.world.names())),
        requestId,
      };
      daemon.loop.arrive(() => {
        if (random.chance(0.3)) daemon.propose([command], () => {});
        const known = judge.committed;
        daemon.read((index) => {
          if (index === null) return;
          judge.seen.reads++;
          if (index < known)
            judge.broken("read", `${node.name} read at ${index}, ${known} was committed before`);
        });
      });
    });
  }
}

export const RULE_FAULTS = {
  /** Each leader in turn replicates to one different follower and is then isolated. */
  seesaw: (context) => {
    const { random, scene } = context.world;
    const { electionMax } = scene.document.timing;
    const swing = (left: number) => {
      const leader = context.world.leader();
      if (leader === null || left === 0) return;
      const peers = others(context, leader);
      if (peers.length === 0) return;
      const reached = random.pick(peers);
      const lasts = random.between(0.3, 2) * electionMax;
      context.say(`seesaw: what ${leader.name} says reaches ${reached.name} only`);
      const pairs = peers.filter((peer) => peer !== reached).flatMap(({ name }) => both(leader.name, name));
      block(context, pairs, [0, 1], lasts, random.chance(0.5) ? "muted" : "blocked");
      ask(context, leader, 4, 0.25 * electionMax);
      const isolated = random.between(0.2, 1) * lasts;
      later(context, isolated, () => {
        block(context, around(context, leader), [0, 1], random.between(1, 4) * electionMax);
        if (random.chance(0.3)) leader.daemon?.loop.pause(random.between(0.5, 2) * electionMax);
      });
      later(context, isolated + random.between(0.5, 3) * electionMax, () => swing(left - 1));
    };
    swing(random.integer(2, 5));
  },
  /** An isolated leader receives reads and proposals before it notices its isolation. */
  askDeposed: (context) => {
    const leader = context.world.leader();
    if (leader === null) return;
    const { random, scene } = context.world;
    const { electionMax } = scene.document.timing;
    context.say(`${leader.name}, which leads, is cut off and asked`);
    context.world.judge.seen.partitions++;
    block(context, around(context, leader), [0, 1], random.between(1, 4) * electionMax);
    ask(context, leader, 10, 0.3 * electionMax);
    for (const other of others(context, leader)) ask(context, other, 4, electionMax);
  },
  /** The target of a leadership transfer vanishes midway, possibly in a term that no other node knows. */
  lostTransfer: (context) => {
    const leader = context.world.leader();
    const daemon = leader?.daemon;
    if (leader === null || daemon == null || others(context, leader).length === 0) return;
    const { random, scene } = context.world;
    const target = random.pick(others(context, leader));
    context.say(`${target.name} is to lead, and vanishes`);
    daemon.loop.arrive(() => daemon.transfer(target.name));
    later(context, random.between(0, 6), () => {
      const pairs = others(context, target).flatMap(({ name }): Pair[] =>
        random.chance(0.5) ? [[target.name, name]] : both(target.name, name),
      );
      block(context, pairs, [0, 1], random.between(1, 5) * scene.document.timing.electionMax);
    });
  },
  /** The leader's disk is slower than its followers' while a node falls silent. */
  sluggish: (context) => {
    const leader = context.world.leader();
    if (leader === null) return;
    const { random } = context.world;
    const silent = victim(context);
    context.say(`the disk of ${leader.name}, which leads, is slow while ${silent.name} falls silent`);
    leader.disk.slow = random.between(0.2, 1.5) * context.ttl;
    context.lasting(random.between(1, 3) * context.ttl, () => {
      leader.disk.slow = 0;
    });
    block(context, around(context, silent), [0, 1], random.between(0.6, 3) * context.ttl, "deaf");
  },
  /** Messages of a node's old stream arrive after those of its new one. */
  overtaken: (context) => {
    const { random, wires } = context.world;
    const node = victim(context);
    context.say(`what ${node.name} has sent comes late`);
    const links = others(context, node).flatMap(({ name }) =>
      [0, 1].map((path) => wires.link(node.name, name, path)),
    );
    const lag = random.between(0.02, 0.5) * context.ttl;
    for (const link of links) link.lag += lag;
    context.lasting(random.between(0.3, 1.5) * context.ttl, () => {
      for (const link of links) link.lag = Math.max(0, link.lag - lag);
      wires.breakStreams(node.name, true);
    });
  },
  /** Many clients of one node want a few leases, and their commands share entries. */
  crowd: ({ world, ttl }) => {
    const { random, timeline } = world;
    const node = random.pick(world.nodes);
    for (let n = random.integer(4, 12); n > 0; n--) {
      const lock = random.pick(["backup", "import", "report"]);
      const client = { lock, owner: `client-${random.integer(1, 1e9)}`, node, pooled: true };
      timeline.after(random.between(0, 2) * ttl, () => startClient(world, client));
    }
  },
  /** Several want the same lease while leaders come and go. */
  scramble: (context) => {
    const { world } = context;
    const { random } = world;
    for (let n = random.integer(2, 4); n > 0; n--) {
      const node = random.pick(world.nodes);
      const owner = `client-${random.integer(1, 1e9)}`;
      world.timeline.after(random.between(0, 3) * context.ttl, () =>
        startClient(world, { lock: "import", owner, node }),
      );
    }
    const leader = world.leader();
    if (leader === null || random.chance(0.5)) return;
    later(context, random.between(0.2, 2) * context.ttl, () => {
      context.say(`${leader.name} is cut off while others want its leases`);
      block(context, around(context, leader), [0, 1], random.between(0.5, 3) * context.ttl);
    });
  },
} satisfies Record<string, Fault>;
