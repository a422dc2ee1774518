/** One run of a `fenced` seed, and what its parts share. */
import { recordOf } from "../../../consensus/ledger/outlets.ts";
import type { Replica } from "../../../consensus/replica.ts";
import { announce, isOnRecord } from "../../../fencing/announcement.ts";
import { asNode } from "../judge.ts";
import type { Switches } from "../pair/switches.ts";
import type { World } from "../world.ts";

export interface Run {
  readonly world: World;
  readonly switches: Switches;
  readonly relays: readonly string[];
  /** The machines that these nodes' outlets feed instead. */
  readonly cables: Map<string, string>;
  readonly tell: (text: string) => void;
}

/** The leases with hard proofs, as the leader knows them. */
export const hardLeases = (world: World) =>
  [...(world.leader()?.daemon?.replica.ledger.leases.values() ?? [])].slice(0, 2);

/** Cuts the nodes off from all others. The devices still obey them. */
export function isolate({ world, tell }: Run, names: readonly string[]): void {
  tell(`${names.join(" and ")}: cut off`);
  for (const name of names)
    for (const other of world.names().filter((each) => each !== name))
      for (const path of [0, 1]) {
        world.wires.link(name, other, path).blocked++;
        world.wires.link(other, name, path).blocked++;
      }
}

export function recordTests(world: World, nodes: readonly string[]): void {
  const { document } = world.scene;
  const passed = document.nodes
    .filter(({ name }) => nodes.includes(name))
    .flatMap(({ name, power = [] }) =>
      power.flat().map((outlet) => recordOf(document, name, outlet, "proven")),
    );
  if (passed.length === 0) return;
  world.leader()?.daemon?.propose(
    passed.map((record) => ({ type: "outlet", ...record })),
    () => {},
  );
  world.run(300);
}

/** An operator's shot, as `daemon/fence/clearance.ts` fires it. */
export function shootByHand({ world, tell }: Run, shooter: string, target: string): void {
  const [from, node] = [world.node(shooter), asNode(target)];
  const { daemon } = from;
  if (daemon === null) return;
  const facts = (daemon.replica as Replica).shotFacts();
  const announced = announce(null, node, facts, daemon.now());
  if (announced === null) return;
  tell(`an operator on ${shooter} shoots ${target}`);
  daemon.propose([announced.command], () => {});
  if (!world.run(300, () => isOnRecord(announced, facts, daemon.now())) || from.daemon !== daemon) return;
  const outlets = world.scene.document.nodes.find(({ name }) => name === target)?.power?.[0] ?? [];
  world.scene.mains?.power(
    { name: from.name, loop: daemon.loop, now: daemon.now, handle: () => {} },
    { type: "power", id: 0, node, action: "off", outlets, until: announced.until },
  );
}
