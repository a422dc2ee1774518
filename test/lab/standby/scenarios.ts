/** Interfaces, cables and switches fail under machines that have a standby interface. */
import { usualDownAfter } from "../../../network/standby/types.ts";
import type { Cluster } from "../cluster.ts";
import { GROUP } from "../documents.ts";
import type { NodeName } from "../plan.ts";
import type { Bound, Scenario, Stage } from "../scenarios.ts";
import { ip, sleep, until } from "../shell.ts";
import { openConnections } from "./connections.ts";
import {
  failSilently,
  placesOf,
  primaryPort,
  type SilentFault,
  STANDBY,
  setPorts,
  standbyPort,
  UPLINK,
} from "./wiring.ts";

const WITHIN_MS = 120_000;

/** Waits until the nodes have their stationary LAN address on this interface alone. */
export async function carriedBy({ lab }: Cluster, nodes: readonly NodeName[], iface: string): Promise<void> {
  for (const node of nodes) {
    await until(`${iface} of ${node} to have the addresses`, WITHIN_MS, 100, async () =>
      (await placesOf(lab, node, lab.node(node).cards.lan.ip)) === iface ? true : null,
    );
  }
}

/** Waits for a warning in the status of `via`, and returns it. */
export const warningOf = (cluster: Cluster, via: NodeName, pattern: RegExp): Promise<string> =>
  until(`${via} to warn of ${pattern}`, WITHIN_MS, 200, async () => {
    const status = await cluster.status(via);
    return status?.warnings.find((text) => pattern.test(text)) ?? null;
  });

/** Waits until no interface of any node is down, damped or switched. */
export async function allWell(cluster: Cluster): Promise<void> {
  await carriedBy(cluster, cluster.names, "lan0");
  await until("all interfaces to work", WITHIN_MS, 200, async () => {
    const status = await cluster.status(cluster.names[0]!);
    return status?.warnings.some((text) => /\blan[01]\b/.test(text)) === false ? true : null;
  });
}

export async function grantOf(cluster: Cluster, via: NodeName): Promise<string> {
  const group = (await cluster.status(via))?.groups.find(({ name }) => name === GROUP);
  return `${group?.holder} with token ${group?.token}`;
}

/** How often each node's lan0 has failed since its daemon started. */
const failures = new WeakMap<Cluster, Map<NodeName, number>>();
/** One more failure would count as flapping, and the lab would wait for up to 32 times `downAfter`. */
const UNDAMPED = 2;

function countFailure(cluster: Cluster, nodes: readonly NodeName[]): void {
  const counts = failures.get(cluster) ?? new Map<NodeName, number>();
  for (const node of nodes) counts.set(node, (counts.get(node) ?? 0) + 1);
  failures.set(cluster, counts);
}

/** Prepares a run with so many failures. A reload makes a daemon forget the earlier ones. */
const roomFor = (coming: number) => async (cluster: Cluster) => {
  for (const [node, count] of failures.get(cluster) ?? []) {
    if (count + coming <= UNDAMPED) continue;
    await cluster.reload(node);
    await cluster.settled(WITHIN_MS);
    failures.get(cluster)?.delete(node);
  }
  return async () => {};
};

const COMMON = { leaderIs: "holder", guard: "on", standbys: true, prepare: roomFor(1) } as const;

/** A note of `saw`, which the benchmark reads. */
export const CONNECTIONS_LOST = /^(\d+) of \d+ TCP connections lost/;

/** Plays faults that must cost no connection and no lease. */
async function unnoticed({ cluster, holder, saw }: Stage, faults: () => Promise<void>): Promise<void> {
  await allWell(cluster);
  const before = await grantOf(cluster, holder);
  const connections = await openConnections(cluster.lab, holder);
  await faults();
  const lost = await connections.lost();
  await connections.close();
  const after = await grantOf(cluster, holder);
  if (after !== before) throw new Error(`${GROUP} went from ${before} to ${after}`);
  const text = `${lost} of ${connections.count} TCP connections lost; ${GROUP} stayed on ${after}.`;
  if (lost > 0) throw new Error(text);
  saw(text);
}

const pullCables = (stage: Stage, nodes: readonly NodeName[], fault: string, repair: string): Promise<void> =>
  unnoticed(stage, async () => {
    const { cluster, did } = stage;
    countFailure(cluster, nodes);
    did(fault);
    await setPorts(cluster.lab, nodes.map(primaryPort), "down");
    // The lab's own programs must not compete with the switch that it measures.
    await sleep(300);
    await carriedBy(cluster, nodes, STANDBY);
    did(repair);
    await setPorts(cluster.lab, nodes.map(primaryPort), "up");
    await carriedBy(cluster, nodes, "lan0");
  });

/** Makes the client, which is on switch B, a gateway of every node. Returns how to undo that. */
export async function routeByClient({ lab, names }: Cluster): Promise<() => Promise<void>> {
  const change = async (verb: string): Promise<void> => {
    const route = `route ${verb} 10.99.0.0/16 via ${lab.plan.client.icmp.ip}`;
    for (const node of names) await ip([route], lab.node(node).namespace);
  };
  await change("add");
  return () => change("del");
}

function silentBound({ timing }: Cluster): Bound {
  const downAfter = usualDownAfter(timing.ttl);
  return { ms: downAfter + 50, words: `downAfter ${downAfter} + 50` };
}

const SILENT: readonly (readonly [SilentFault, string])[] = [
  ["deaf", "all frames to it"],
  ["mute", "all frames from it"],
  ["no-unicast", "its unicast frames"],
  ["still", "all its frames"],
];

/** Each run continues with the next kinds of fault. */
let silentPlayed = 0;

export const STANDBYS: readonly Scenario[] = [
  {
    ...COMMON,
    name: "card-fails",
    story: "The holder's interface loses its carrier. Its standby interface takes the addresses.",
    play: (stage) =>
      pullCables(stage, [stage.holder], `pulls the cable of ${stage.holder}'s lan0`, "plugs it in again"),
  },
  {
    ...COMMON,
    name: "switch-fails",
    story: "One of two switches loses power. Every machine changes to its interface on the other.",
    play: (stage) =>
      pullCables(
        stage,
        stage.cluster.names,
        "cuts the power of the switch that has every lan0",
        "switches it on again",
      ),
  },
  {
    ...COMMON,
    name: "uplink-fails",
    story: "The cable between two switches is cut. Every machine changes to the side that has the router.",
    bound: silentBound,
    async prepare(cluster) {
      await roomFor(1)(cluster);
      return await routeByClient(cluster);
    },
    play: (stage) =>
      unnoticed(stage, async () => {
        const { cluster, holder, did, saw } = stage;
        countFailure(cluster, cluster.names);
        did("cuts the uplink of the switch that has every lan0");
        await setPorts(cluster.lab, [UPLINK], "down");
        await carriedBy(cluster, cluster.names, STANDBY);
        saw(`status: ${await warningOf(cluster, holder, /^lan0 /)}`);
        did("repairs it");
        await setPorts(cluster.lab, [UPLINK], "up");
        await carriedBy(cluster, cluster.names, "lan0");
      }),
  },
  {
    ...COMMON,
    name: "one-way-card",
    story: "The holder's interface keeps its carrier, but passes frames only one way, or only some, or none.",
    bound: silentBound,
    prepare: roomFor(UNDAMPED),
    play: (stage) =>
      unnoticed(stage, async () => {
        const { cluster, holder, times, did, saw } = stage;
        for (let i = 0; i < Math.min(times, UNDAMPED); i++) {
          const [fault, frames] = SILENT[silentPlayed++ % SILENT.length]!;
          countFailure(cluster, [holder]);
          did(`makes the switch port of ${holder}'s lan0 drop ${frames}`);
          await failSilently(cluster.lab, [primaryPort(holder)], fault);
          await carriedBy(cluster, [holder], STANDBY);
          saw(`status: ${await warningOf(cluster, holder, /^lan0 /)}`);
          did("repairs the port");
          await failSilently(cluster.lab, []);
          await carriedBy(cluster, [holder], "lan0");
        }
      }),
  },
  {
    ...COMMON,
    name: "standby-lost",
    story: "The holder's standby dies silently, and all nodes learn of it. Then its primary fails too.",
    async play({ cluster, holder, did, saw }) {
      const other = cluster.names.find((name) => name !== holder)!;
      await allWell(cluster);
      did(`makes the switch port of ${holder}'s ${STANDBY} drop all frames`);
      await failSilently(cluster.lab, [standbyPort(holder)]);
      saw(
        `status on ${other}: ${await warningOf(cluster, other, new RegExp(`^${holder}: .*has no standby`))}`,
      );
      countFailure(cluster, [holder]);
      did(`pulls the cable of ${holder}'s lan0`);
      await setPorts(cluster.lab, [primaryPort(holder)], "down");
      await until(`${GROUP} to leave ${holder}`, WITHIN_MS, 200, async () =>
        (await grantOf(cluster, other)).startsWith(holder) ? null : true,
      );
      await carriedBy(cluster, [holder], "lan0");
      did("repairs both");
      await setPorts(cluster.lab, [primaryPort(holder)], "up");
      await failSilently(cluster.lab, []);
      await allWell(cluster);
    },
  },
];
