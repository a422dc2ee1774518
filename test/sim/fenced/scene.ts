/** The setup of a `fenced` seed: three or five voters, groups with hard proofs, fence devices and watchdogs. */
import { hardAccepts } from "../../../configuration/groups.ts";
import { PROFILES } from "../../../configuration/profiles.ts";
import type { GroupSpec, NodeSpec } from "../../../consensus/ledger/types.ts";
import type { SimulatedDevice } from "../pair/scene.ts";
import type { Random } from "../random.ts";
import { drawScene, type Sabotage, type Scene } from "../scene.ts";

/** All nodes share these. An outlet is named after its node. */
const SUPPLIES = ["left", "right"];
const CONTROLLER = "chassis";
const LAYOUTS = [[["left"]], [SUPPLIES], [[CONTROLLER], SUPPLIES]];
const DEVICE = { type: "lab", socket: "/run/switch", bound: 200, timeout: 300 } as const;

/** The bound of a device that takes longer than two takeovers. */
export const SLOW_MS = 3000;

/** `pair/switches.ts` simulates each outlet as a device of its own. */
export const relayOf = (device: string, outlet: string): string => `${device}/${outlet}`;

export function drawFencedScene(
  random: Random,
  sabotage: Sabotage,
  { isSlow, hasWatchdogs }: { readonly isSlow: boolean; readonly hasWatchdogs: boolean },
): { scene: Scene; relays: SimulatedDevice[] } {
  const drawn = drawScene(random, {
    timing: PROFILES.fast,
    sabotage,
    profile: "fenced",
    size: random.pick([3, 3, 5]),
  });
  const layout = random.pick(LAYOUTS);
  const kind = hasWatchdogs ? random.pick(["power", "power", "watchdog", "both"]) : "power";
  const device = isSlow ? { ...DEVICE, bound: SLOW_MS, timeout: SLOW_MS } : DEVICE;
  const nodes = drawn.document.nodes.map(
    (node): NodeSpec => ({
      ...node,
      ...(kind !== "watchdog" && {
        power: layout.map((level) => level.map((name) => ({ device: name, outlet: node.name }))),
      }),
      ...(kind !== "power" && { watchdog: { device: "/dev/watchdog", timeout: 2000, software: false } }),
    }),
  );
  const groups = drawn.document.groups.map(
    (group, i): GroupSpec => (i < 2 ? { ...group, proofs: "hard", accepts: hardAccepts(nodes) } : group),
  );
  const devices = layout.flat().map((name) => ({ name, ...device }));
  const relays = drawn.names.flatMap((node) =>
    devices.map(
      ({ name }): SimulatedDevice => ({
        ...device,
        name: relayOf(name, node),
        node,
        kind: name === CONTROLLER ? "controller" : "supply",
      }),
    ),
  );
  return { scene: { ...drawn, document: { ...drawn.document, nodes, groups, devices } }, relays };
}
