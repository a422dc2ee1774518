/**
 * A LAN of two switches, and its faults.
 *
 *   each node's lan0 -- switch A == trunk == switch B -- each node's lan1, the client, the ping targets
 */
import type { Lab } from "../lab.ts";
import { bridgeOf, type NodeName, type NodePlan } from "../plan.ts";
import { inside, ip, ipForce, run } from "../shell.ts";

export const STANDBY = "lan1";
const SWITCH_A = "br-lan-a";
/** Short, so that a scenario ends as it began. */
export const STANDBY_FIELDS = `standby: ${STANDBY}, failback: {after: 1s}`;

/** Switch A's port towards switch B. */
export const UPLINK = "trunk-a";
export const primaryPort = (node: NodeName): string => `${node}-lan`;
export const standbyPort = (node: NodeName): string => `${node}-standby`;
export const standbyMac = ({ cards }: NodePlan): string => cards.lan.mac.replace(":00:01:", ":00:11:");

/** The standby stays down, as an interface without configuration does. */
export async function wireStandbys(lab: Lab): Promise<void> {
  const { switchNamespace } = lab.plan;
  await ip(
    [
      `link add ${SWITCH_A} up type bridge stp_state 0 forward_delay 0 mcast_snooping 0`,
      `link add ${UPLINK} type veth peer name trunk-b`,
      `link set ${UPLINK} master ${SWITCH_A} up`,
      `link set trunk-b master ${bridgeOf("lan")} up`,
    ],
    switchNamespace,
  );
  await lab.atEveryBoot((node) => makeStandby(lab, node));
}

/** Replaces the node's standby if it has one. */
export async function makeStandby({ plan: { switchNamespace } }: Lab, node: NodePlan): Promise<void> {
  const port = standbyPort(node.name);
  await ipForce([`link del ${port}`], switchNamespace);
  await ip(
    [
      `link add ${port} type veth peer name ${STANDBY} address ${standbyMac(node)} netns ${node.namespace}`,
      `link set ${port} master ${bridgeOf("lan")} up`,
      `link set ${primaryPort(node.name)} master ${SWITCH_A}`,
    ],
    switchNamespace,
  );
}

/** Pulls or plugs in cables at the switch. */
export const setPorts = (lab: Lab, ports: readonly string[], state: "up" | "down"): Promise<void> =>
  ip(
    ports.map((port) => `link set ${port} ${state}`),
    lab.plan.switchNamespace,
  );

const UNICAST = "ether daddr & 01:00:00:00:00:00 == 00:00:00:00:00:00";
/** What a port drops of the frames from its node, and of those to it. Null: nothing. */
const DROPS = {
  deaf: [null, ""],
  mute: ["", null],
  "no-unicast": [UNICAST, UNICAST],
  still: ["", ""],
} as const;
export type SilentFault = keyof typeof DROPS;

/** Makes ports fail with their carrier on. It replaces the faults of the last call, so an empty list heals. */
export async function failSilently(
  lab: Lab,
  ports: readonly string[],
  fault: SilentFault = "still",
): Promise<void> {
  const [from, to] = DROPS[fault];
  const chain = (hook: string, way: string, which: string | null): string[] => [
    `chain ${hook} { type filter hook ${hook} priority -300;`,
    ...(which === null ? [] : ports.map((port) => `${way} "${port}" ${which} drop`)),
    "}",
  ];
  const table = "table bridge silent";
  const lines = [
    table,
    `delete ${table}`,
    `${table} {`,
    ...chain("prerouting", "iifname", from),
    ...chain("postrouting", "oifname", to),
    "}\n",
  ];
  await run(inside(lab.plan.switchNamespace, ["nft", "-f", "-"]), { input: lines.join("\n") });
}

/** The interfaces of a node that have this address, as its kernel says. */
export async function placesOf(lab: Lab, node: NodeName, address: string): Promise<string> {
  const listed = await run(["ip", "-n", lab.node(node).namespace, "-o", "address", "show", "to", address]);
  return [...listed.matchAll(/^\d+: (\S+)/gm)].map((match) => match[1]).join();
}
