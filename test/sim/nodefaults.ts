/** Faults of machines, daemons, disks and services. */
import {
  anyNode,
  block,
  down,
  duration,
  type Fault,
  freeze,
  heldGroup,
  maySpare,
  others,
  victim,
} from "./faultcontext.ts";

export const NODE_FAULTS = {
  crash: (context) => {
    const node = victim(context);
    context.say(`crash of ${node.name}`);
    down(context, node, false);
  },
  powerCut: (context) => {
    const node = victim(context);
    context.say(`power cut of ${node.name}`);
    down(context, node, true);
  },
  shutdown: (context) => {
    const node = victim(context);
    const { machine, daemon } = node;
    const { judge, random } = context.world;
    if (daemon === null || daemon.loop.frozen) return;
    context.say(`shutdown of ${node.name}`);
    judge.seen.shutdowns++;
    daemon.loop.arrive(() =>
      daemon.shutdown((clean) => {
        const left = machine.addresses.size - machine.foreign.size + machine.services.size;
        if (clean && left + machine.provisional.size > 0) {
          judge.broken("drain", `${node.name} drained, and something is still there`);
        }
        if (node.daemon === daemon) node.crash();
      }),
    );
    context.lasting(random.between(0.5, 8) * context.ttl, () => {
      if (node.daemon === daemon) node.crash();
      node.start();
    });
  },
  blackout: (context) => {
    const { world } = context;
    context.say("power cut of every node");
    world.judge.seen.coldStarts++;
    const missing = world.random.chance(0.7) ? anyNode(context) : null;
    for (const node of world.nodes) down(context, node, node === missing || world.random.chance(0.7));
    if (missing === null || missing.daemon !== null || missing.machine.suspended) return;
    context.say(`${missing.name} does not come back`);
    missing.powerCut();
    world.absent = missing.name;
  },
  freeze: (context) => {
    const node = victim(context);
    const lasts = duration(context);
    context.say(`freeze of ${node.name} for ${lasts.toFixed(0)} ms`);
    freeze(context, node, lasts);
  },
  /** The machine sleeps, and goes on as if nothing had been; its daemon has its first turn a moment later. */
  suspend: (context) => {
    const { world } = context;
    const node = victim(context);
    const { machine } = node;
    if (!machine.powered || machine.suspended || node.daemon?.loop.frozen === true) return;
    const lasts = duration(context);
    context.say(`${node.name} is suspended for ${lasts.toFixed(0)} ms`);
    world.judge.seen.suspends++;
    node.daemon?.loop.freeze();
    machine.suspend();
    context.lasting(lasts, () => {
      context.say(`${node.name} resumes`);
      machine.resume();
      const { daemon } = node;
      world.timeline.after(world.random.between(0, 5), () => {
        if (!machine.suspended) daemon?.loop.thaw();
      });
    });
  },
  stalls: (context) => {
    context.say("short stalls everywhere");
    for (const node of context.world.nodes)
      freeze(context, node, context.world.random.between(0, 0.5) * context.ttl);
  },
  ambush: (context) => {
    const { daemon, name } = victim(context);
    if (daemon === null) return;
    const before = context.world.random.pick([
      "gate",
      "gate",
      "gate",
      "add-address",
      "announce",
      "start-service",
      "extend-service",
      "arm-gate",
    ] as const);
    context.say(`${name} will be stopped before it performs ${before}`);
    daemon.ambush = { before, lasts: duration(context), left: Number.POSITIVE_INFINITY };
  },
  /** Cut off, and stopped in its last act before the deadline (G1). */
  lastAct: (context) => {
    const { world, ttl } = context;
    const node = victim(context);
    if (node.daemon === null) return;
    const lasts = world.random.between(0.2, 0.5) * ttl;
    node.daemon.ambush = { before: "gate", lasts, left: world.random.between(0.4, 0.75) * ttl };
    context.say(`${node.name} is cut off, and will be stopped for ${lasts.toFixed(0)} ms near its deadline`);
    world.judge.seen.partitions++;
    const pairs = others(context, node).flatMap((other): [string, string][] => [
      [node.name, other.name],
      [other.name, node.name],
    ]);
    block(context, pairs, [0, 1], world.random.between(2, 5) * ttl);
  },
  slowLoop: (context) => {
    const { daemon, name } = victim(context);
    if (daemon === null) return;
    const { loop } = daemon;
    loop.slow = context.world.random.between(0.05, 0.006 * context.ttl);
    context.say(`${name} needs ${loop.slow.toFixed(2)} ms for everything`);
    context.lasting(duration(context), () => {
      loop.slow = 0;
    });
  },
  hiccups: (context) => {
    const { daemon, name } = victim(context);
    if (daemon === null) return;
    const { loop } = daemon;
    context.say(`the loop of ${name} stops again and again`);
    loop.hiccups = context.world.random.between(0.005, 0.05);
    context.lasting(duration(context) * 2, () => {
      loop.hiccups = 0;
    });
  },
  /** A full disk or a failed sync. The daemon acknowledges nothing more, may hang, and exits (D2). */
  poison: (context) => {
    const node = victim(context);
    const { random, judge } = context.world;
    const { daemon, disk } = node;
    if (daemon === null) return;
    const full = random.chance(0.5);
    context.say(`the disk of ${node.name} ${full ? "is full" : "fails a sync"}`);
    judge.seen.poisoned++;
    if (full) judge.seen.fullDisks++;
    else judge.seen.failedSyncs++;
    disk.failed = true;
    disk.full = full;
    if (full)
      context.lasting(random.between(0.5, 6) * context.ttl, () => {
        disk.full = false;
        node.start();
      });
    const ends = random.chance(0.7) ? 0 : random.between(0, 2) * context.ttl;
    context.world.timeline.after(ends, () => {
      if (node.daemon !== daemon) return;
      node.crash();
      context.lasting(random.between(0.2, 6) * context.ttl, node.start);
    });
  },
  /** A crash after which the store finds itself damaged, or shorter than it was: the daemon refuses to run on it. */
  rot: (context) => {
    const { world } = context;
    const node = victim(context);
    if (node.daemon === null || !maySpare(world, node)) return;
    node.disk.damage = world.random.pick(["rotten", "cut", "gone"] as const);
    context.say(`${node.name} crashes, and its disk is ${node.disk.damage}`);
    world.judge.seen.crashes++;
    node.crash();
    context.lasting(world.random.between(0.2, 2) * context.ttl, node.start);
  },
  slowDisk: (context) => {
    const { disk, name } = victim(context);
    context.say(`the disk of ${name} is slow`);
    disk.slow = context.world.random.between(0.01, context.world.random.chance(0.8) ? 0.5 : 2) * context.ttl;
    context.lasting(duration(context), () => {
      disk.slow = 0;
    });
  },
  serviceDies: (context) => {
    const found = heldGroup(context);
    if (found === null) return;
    const { machine, daemon, name } = found.node;
    const running = [...machine.services].filter(([key]) => key.startsWith(`${found.group}.`));
    if (running.length === 0) return;
    const [key, service] = context.world.random.pick(running);
    context.say(`service ${key} on ${name} dies`);
    machine.kill(key);
    daemon?.serviceDied(key, service.runId, "exit code 1");
  },
  /** A restart in place: the next incarnation starts at once, or after a while, and is handed what was held. */
  restart: (context) => {
    const node = victim(context);
    const { daemon } = node;
    const { random, judge } = context.world;
    if (daemon === null || daemon.loop.frozen) return;
    context.say(`restart of ${node.name} in place`);
    daemon.loop.arrive(() =>
      daemon.handOver((state) => {
        if (node.daemon !== daemon) return;
        judge.seen.handovers++;
        node.handOver(state);
        const lasts = random.chance(0.7) ? random.between(0, 0.3) : random.between(0.3, 1.5);
        context.lasting(lasts * context.ttl, node.start);
      }),
    );
  },
  serviceTrouble: (context) => {
    const { trouble, name } = victim(context);
    const { random } = context.world;
    const kind = random.pick(["startFails", "stopFails", "addressFails", "gateFails"] as const);
    trouble[kind] = random.pick([0.3, 1]);
    context.say(`${kind} on ${name}`);
    context.lasting(duration(context) * 2, () => {
      trouble[kind] = 0;
    });
  },
} satisfies Record<string, Fault>;
