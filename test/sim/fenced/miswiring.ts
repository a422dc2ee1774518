/** Runs in which two machines have exchanged their cables, perhaps after their tests have passed (F3, F10). */

import { findingOf, outletsOf, recordOf } from "../../../consensus/ledger/outlets.ts";
import type { ReplicaEvent } from "../../../consensus/types.ts";
import type { StrayFinding } from "../../../fencing/bystanders.ts";
import { COMMIT_PATIENCE_MS, type Order } from "../../../fencing/succession.ts";
import { asNode } from "../judge.ts";
import { describeUnserved, unserved } from "../served.ts";
import type { World } from "../world.ts";
import { hardLeases, isolate, type Run, recordTests, shootByHand } from "./run.ts";

const SETTLE_MS = 4000;
const RETRY_MS = 250;

/** As `daemon/fence/findings.ts` does it, with a journal that outlasts the daemon. */
export function recordStray(world: World, by: string, { node, outlets, finding, hit }: StrayFinding): void {
  const { document } = world.scene;
  const commands = [
    ...outlets.map((outlet) => recordOf(document, node, outlet, finding)),
    ...hit.flatMap((name) =>
      outletsOf(document, name).map((each) => ({ ...each, finding: "obeyed" as const })),
    ),
  ].map((record) => ({ type: "outlet" as const, ...record }));
  const propose = (): void => {
    const { daemon } = world.node(by);
    if (daemon !== null && daemon.now() < daemon.replica.validUntil) daemon.propose(commands, () => {});
    else world.timeline.after(RETRY_MS, propose);
  };
  propose();
}

/** The answer of a daemon that does not use one of the order's outlets, or null (F10). */
export function refusalOf(
  world: World,
  by: string,
  { id, node, action, outlets }: Order,
): ReplicaEvent | null {
  const { outlets: records, document } = world.node(by).daemon!.replica.ledger;
  if (action === "on" || !outlets.some((each) => findingOf(records, document, node, each) === "wrong"))
    return null;
  const attempts = outlets.map((each) => ({ ...each, action, duration: 0, accepted: false, status: null }));
  return { type: "powered", id, attempts, askedAt: null };
}

/** The judge in `rules.ts` reports each proof about a machine that runs. */
export function miswire(run: Run, seed: number): void {
  // The first shot is an operator's, at a silent node without groups, and hits the holder, which fires it.
  const byHand = seed % 12 === 9;
  const isDeaf = seed % 36 === 15 && run.world.nodes.length > 3;
  const { world, switches, cables, tell } = run;
  const { random, judge } = world;
  if (random.chance(0.7) || isDeaf) recordTests(world, world.names());
  const { group, holder: session } = hardLeases(world)[0]!;
  const idle = world.names().filter((name) => hardLeases(world).every(({ holder }) => holder?.node !== name));
  const holder = byHand ? asNode(random.pick(idle)) : session!.node;
  const other = byHand
    ? session!.node
    : random.pick(isDeaf ? idle : world.names().filter((name) => name !== holder));
  tell(`${holder} and ${other} exchange their cables`);
  cables.set(holder, other).set(other, holder);
  if (isDeaf) {
    tell(`${other} hears nobody`);
    for (const name of world.names().filter((each) => each !== other))
      for (const path of [0, 1]) world.wires.link(name, other, path).blocked++;
    world.run(1000);
  }
  isolate(run, [holder]);
  if (byHand) {
    world.run(1000);
    shootByHand(run, other, holder);
  }
  if (!world.run(SETTLE_MS, () => switches.dark(other))) {
    judge.broken("P4", `no node fires at ${holder}`);
    return;
  }
  judge.seen.wrongOutlets++;
  world.run(random.pick([random.between(0, 300), random.between(0, 3000), COMMIT_PATIENCE_MS + 3000]));
  world.wires.heal();
  if (random.chance(0.5) || byHand) switches.byHand(other);
  world.run(SETTLE_MS);
  world.leader()?.daemon?.propose([{ type: "move", group, to: holder, requestId: "back" }], () => {});
  world.run(1000);

  // No shot can show now that it hits the other machine, so only what the first has taught prevents a false proof.
  tell(`${other} is away`);
  world.node(other).powerCut();
  world.run(1000);
  isolate(run, [holder]);
  world.run(SETTLE_MS);

  tell("an operator puts the cables right");
  cables.clear();
  world.wires.heal();
  switches.heal();
  for (const node of world.nodes) node.start();
  if (!world.run(3 * SETTLE_MS, () => unserved(world) === null))
    judge.broken("P4", `after the cables are right again, ${describeUnserved(world)}`);
}
