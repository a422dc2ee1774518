/**
 * Runs one `fenced` seed. First holders are lost while all devices work, and the cluster must recover by itself.
 * Then a storm also breaks the devices, and an operator helps afterwards. Every sixth seed has slow devices,
 * and another sixth has swapped cables.
 */

import { currentSession } from "../../../consensus/ledger/query.ts";
import { type Command, sameSession } from "../../../consensus/ledger/types.ts";
import { awaitsProof } from "../../../consensus/ledger/unproven.ts";
import type { ReplicaEvent } from "../../../consensus/types.ts";
import { asNode } from "../judge.ts";
import { createSwitches, type Switches } from "../pair/switches.ts";
import { createRandom } from "../random.ts";
import type { Scene } from "../scene.ts";
import type { SeedOptions, SeedResult } from "../seed.ts";
import { eventsIn } from "../seen.ts";
import { describeUnserved, unserved } from "../served.ts";
import { type Climate, startWeather } from "../weather.ts";
import { createWorld, type World } from "../world.ts";
import { crossfire } from "./crossfire.ts";
import { miswire, recordStray, refusalOf } from "./miswiring.ts";
import { judged } from "./rules.ts";
import { hardLeases, isolate, type Run, recordTests } from "./run.ts";
import { drawFencedScene, relayOf } from "./scene.ts";
import { fitWatchdog } from "./watchdogs.ts";

/** Without suspends, which stop a watchdog. */
const STORM: Climate = {
  crash: 3,
  powerCut: 2,
  freeze: 4,
  stalls: 1,
  partition: 4,
  oneWay: 2,
  flapping: 1,
  lossy: 1,
  laggy: 2,
  breakStreams: 1,
  slowDisk: 1,
  restart: 1,
  standby: 0.5,
  maintain: 1,
  stopGroup: 0.5,
  move: 2,
  transfer: 1,
};
const CHARACTERS = ["right", "right", "right", "slow", "dead", "idle", "deaf", "late", "stray"] as const;
/** Longer than the wait for a watchdog. */
const RECOVERY_MS = 12_000;

const hasSlowDevices = (seed: number): boolean => seed % 6 === 0;
const isMiswired = (seed: number): boolean => seed % 6 === 3;

export function playFenced(seed: number, options: SeedOptions): SeedResult {
  const run = build(seed, options);
  const { judge, timeline, random } = run.world;
  let healed: number | null = null;
  try {
    if (hasSlowDevices(seed) || isMiswired(seed)) {
      const play = isMiswired(seed) ? () => miswire(run, seed) : () => crossfire(run);
      if (recovers(run, "the start")) play();
      healed = judge.violations.length === 0 ? 0 : null;
    } else if (recovers(run, "the start") && losesHolders(run)) {
      random.pick([storm, storm, storm, relapses, deadDevices])(run);
      const from = timeline.now;
      if (recoversWithHelp(run)) healed = timeline.now - from;
      if (healed !== null && run.world.scene.document.nodes.every(({ power }) => !power)) nearMisses(run);
    }
  } catch (error) {
    judge.broken(
      "assertion",
      String((error as Error).stack)
        .split("\n", 4)
        .join(" "),
    );
  }
  const { violations, seen, lost } = judge;
  return { seed, violations, seen, lost, events: eventsIn(seen), time: timeline.now, healed };
}

function build(seed: number, { sabotage, system, trace }: SeedOptions): Run {
  const random = createRandom(seed);
  const { scene, relays } = drawFencedScene(random, sabotage, {
    isSlow: hasSlowDevices(seed),
    hasWatchdogs: !hasSlowDevices(seed) && !isMiswired(seed),
  });
  const cables = new Map<string, string>();
  const named = (event: ReplicaEvent): ReplicaEvent =>
    event.type === "powered"
      ? {
          ...event,
          attempts: event.attempts.map((each) => ({ ...each, device: each.device.split("/")[0]! })),
        }
      : event;
  const mains: Scene["mains"] = {
    dark: (node) => switches.dark(node),
    stray: (by, found) => recordStray(world, by, found),
    power: (asker, order) => {
      const refusal = refusalOf(world, asker.name, order);
      if (refusal !== null) return asker.loop.arrive(() => asker.handle(refusal));
      switches.carryOut(
        { ...asker, handle: (event) => asker.handle(named(event)) },
        {
          ...order,
          outlets: order.outlets.map(({ device, outlet }) => ({
            device: relayOf(device, cables.get(outlet) ?? outlet),
            outlet,
          })),
        },
      );
    },
  };
  const world: World = createWorld(
    { ...scene, mains },
    judged(system, () => world),
    random.fork(),
    trace,
  );
  const { timeline } = world;
  const tell = (text: string) => trace?.(timeline.now, "weather", text);
  const switches: Switches = createSwitches({
    scene: { devices: relays, names: scene.names, ttl: scene.document.timing.ttl },
    timeline,
    random: random.fork(),
    seen: world.judge.seen,
    tell: (node, text) => trace?.(timeline.now, node, text),
    machine: (name) => {
      const node = world.node(name);
      return { name, powered: () => node.machine.powered, cut: node.powerCut, boot: node.start };
    },
  });
  for (const node of world.nodes) {
    node.start();
    fitWatchdog(world, node, tell);
  }
  return { world, switches, relays: relays.map(({ name }) => name), cables, tell };
}

const isServed = (world: World, withinMs: number): boolean =>
  world.run(withinMs, () => world.judge.violations.length > 0 || unserved(world) === null);

function recovers({ world }: Run, after: string): boolean {
  if (!isServed(world, RECOVERY_MS)) world.judge.broken("P4", `after ${after}, ${describeUnserved(world)}`);
  return world.judge.violations.length === 0;
}

/** As many holders as the majority can spare are cut off, until their groups have other holders. */
function losesHolders(run: Run): boolean {
  const { world } = run;
  world.run(600); // The watchdogs get on record.
  const lost = [...new Set(hardLeases(world).map(({ holder }) => holder!.node))].slice(
    0,
    world.nodes.length >> 1,
  );
  // Of two untested nodes that are away, neither is shot (F3). The other nodes stay untested for the storm.
  if (lost.length > 1) recordTests(world, lost);
  isolate(run, lost);
  const moved = (): boolean =>
    world.leader() !== null &&
    hardLeases(world).every(({ state, holder }) => state === "held" && !lost.includes(holder!.node));
  if (!world.run(RECOVERY_MS, moved))
    world.judge.broken("P4", `no node takes over from ${lost.join(" and ")}`);
  world.wires.heal();
  return recovers(run, "the loss of a holder");
}

function storm({ world, switches, relays, tell }: Run): void {
  const weather = startWeather(world, STORM, tell);
  for (let spells = 0; spells < 4; spells++) {
    for (const relay of relays) switches.characters.set(relay, world.random.pick(CHARACTERS));
    world.run(1500);
  }
  weather.heal();
  weather.end();
}

/** One machine hangs whenever it has the group (F4). */
function relapses({ world }: Run): void {
  const { group, holder } = hardLeases(world)[0]!;
  const node = world.node(holder!.node);
  for (let times = 0; times < 4; times++) {
    node.daemon?.loop.pause(2500);
    world.run(1000);
    isServed(world, 3000);
    world
      .leader()
      ?.daemon?.propose([{ type: "move", group, to: holder!.node, requestId: `${times}` }], () => {});
    world.run(500);
  }
}

/** Every shot fails, and the successor may be cut off between two of them (F1, F4). */
function deadDevices(run: Run): void {
  const { world, switches, relays } = run;
  for (const relay of relays) switches.characters.set(relay, "idle");
  isolate(run, [hardLeases(world)[0]!.holder!.node]);
  world.run(1500);
  const successor = hardLeases(world)[0]?.claim?.successor.node;
  if (successor !== undefined && world.random.chance(0.5)) isolate(run, [successor]);
  world.run(8000);
}

/** A holder twice returns before its watchdog fires (F5). Then maintenance disarms all watchdogs (F6). */
function nearMisses(run: Run): void {
  const { world } = run;
  const { group } = hardLeases(world)[0]!;
  const to = asNode(world.nodes.find((node) => node !== world.leader())!.name);
  const request = (command: Command): void => {
    world.leader()?.daemon?.propose([command], () => {});
    world.run(600);
  };
  for (const calmMs of [7000, 1000]) {
    request({ type: "move", group, to, requestId: `near ${calmMs}` });
    isolate(run, [to]);
    world.run(700);
    world.wires.heal();
    world.run(calmMs);
  }
  request({ type: "maintain", group: null, on: true, by: "root" });
}

/** An operator repairs all, and confirms for a holder that does not return. One that is back needs no help. */
function recoversWithHelp(run: Run): boolean {
  const { world, switches, tell } = run;
  tell("everything heals");
  const calm = startWeather(world, {}, tell);
  calm.heal();
  for (let visits = 0; visits < 6; visits++) {
    switches.heal();
    for (const node of world.nodes) node.start();
    if (isServed(world, 3000)) break;
    const ledger = world.leader()?.daemon?.replica.ledger;
    const holder = [...(ledger?.leases.values() ?? [])].find((lease) =>
      awaitsProof(ledger!, lease, "operator"),
    )?.holder;
    if (!holder) continue;
    const { node, incarnation } = holder;
    if (currentSession(ledger!, node) !== null) {
      isServed(world, 3000);
      const stays = hardLeases(world).find(
        (lease) => lease.state === "orphaned" && sameSession(lease.holder, holder),
      );
      if (stays !== undefined)
        world.judge.broken("P4", `${node} is back, and leaves ${stays.group} orphaned`);
      continue;
    }
    tell(`an operator switches ${node} off and confirms it`);
    world.node(node).powerCut();
    world.run(1500);
    const stop = {
      type: "prove-stop",
      node,
      incarnation,
      kind: "operator",
      by: node,
      evidence: "",
      attempts: [],
    } as const;
    if (!world.node(node).machine.powered) world.leader()?.daemon?.propose([stop], () => {});
    world.run(300);
  }
  return recovers(run, "everything healed");
}
