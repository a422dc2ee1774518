/** Runs with devices that are slower than a takeover: second cuts, operators' shots, and a lost voter (F8, F9). */

import { COMMIT_PATIENCE_MS } from "../../../fencing/succession.ts";
import { describeUnserved, unserved } from "../served.ts";
import { hardLeases, isolate, type Run, shootByHand } from "./run.ts";
import { SLOW_MS } from "./scene.ts";

/** Long enough for the records of two earlier shots to end, and for a recall. */
const RECOVERY_MS = COMMIT_PATIENCE_MS + 8 * SLOW_MS;

export function crossfire(run: Run): void {
  const { world, switches, relays } = run;
  const { random, judge } = world;
  for (const relay of relays) switches.characters.set(relay, "slow");
  const shooters = new Map<string, string>();
  switches.fell = (node, { shooter }) => {
    shooters.set(node, shooter);
    const dark = world.names().filter(switches.dark);
    if (2 * dark.length > world.nodes.length)
      judge.broken("F8", `the shot of ${shooter} at ${node} leaves ${dark.join(" and ")} off`);
  };
  const operated = new Set<string>();
  for (let blows = world.nodes.length; blows > 0; blows--) {
    if (random.chance(0.3)) operated.add(shootAny(run));
    else cutUntilShot(run);
    world.run(random.between(0, 600));
  }
  // An operator's --reboot ends with this, once the shot has landed.
  world.run(2 * SLOW_MS);
  // The cluster does not need a machine whose shooter was shot, so that is left to an operator too.
  for (const [node, shooter] of shooters) if (shooters.has(shooter)) operated.add(node);
  for (const node of operated) switches.byHand(node);
  if (!recovers(run, "shots that have crossed")) return;
  if (world.nodes.length === 3 && random.chance(0.5)) losesVoter(run);
}

function recovers({ world }: Run, after: string): boolean {
  const isOver = (): boolean => world.judge.violations.length > 0 || unserved(world) === null;
  if (!world.run(RECOVERY_MS, isOver)) world.judge.broken("P4", `after ${after}, ${describeUnserved(world)}`);
  return world.judge.violations.length === 0;
}

/** The holder comes back just after its successor has fired. */
function cutUntilShot(run: Run): void {
  const { world, switches } = run;
  const holder = hardLeases(world).find(({ state }) => state === "held")?.holder?.node;
  if (holder === undefined) return;
  let hasFired = false;
  switches.fired = ({ target }) => {
    hasFired ||= target === holder;
  };
  isolate(run, [holder]);
  world.run(1000, () => hasFired);
  world.wires.heal();
}

/** Returns the target. */
function shootAny(run: Run): string {
  const { world } = run;
  const from = world.random.pick(world.nodes).name;
  const target = world.random.pick(world.names().filter((name) => name !== from));
  shootByHand(run, from, target);
  return target;
}

/** Another voter dies for good just as the holder goes off. That may be the one that has fired. */
function losesVoter(run: Run): void {
  const { world, switches, tell } = run;
  world.run(3 * SLOW_MS);
  const holder = hardLeases(world)[0]?.holder?.node;
  if (holder === undefined || world.names().some(switches.dark)) return;
  isolate(run, [holder]);
  if (!world.run(3 * SLOW_MS, () => switches.dark(holder))) return;
  const lost = world.random.pick(world.nodes.filter(({ name }) => name !== holder));
  tell(`${lost.name} dies`);
  lost.powerCut();
  world.wires.heal();
  if (!world.run(RECOVERY_MS, () => !switches.dark(holder)))
    world.judge.broken("F9", `${holder} stays off, although no majority is left without it`);
  lost.start();
  recovers(run, "the loss of a voter during a shot");
}
