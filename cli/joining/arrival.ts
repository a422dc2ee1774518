/** The end of `create` and `join`: waits until the new node works, and says what to do next. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { StatusReply } from "../../api/messages.ts";
import { connectCluster } from "../../client/cluster.ts";
import { readExitReason } from "../../configuration/exitreason.ts";
import { print } from "../output.ts";
import { refused } from "./conversation.ts";
import type { Places } from "./files.ts";
import type { Launched } from "./launch.ts";

const LOOK_MS = 200;
/** After this long, the prompt says what it waits for. */
const QUIET_MS = 10_000;
const PATIENCE_MS = 120_000;

/** Returns what is still missing, or null. */
type Goal = (status: StatusReply) => string | null;

function unheard({ members, node }: StatusReply): string | null {
  const names = members.filter(({ alive, name }) => !alive && name !== node).map(({ name }) => name);
  if (names.length === 0) return null;
  return `no heartbeat has come from ${names.join(", ")}; check the daemon there, and that UDP passes its firewall`;
}

export const founded: Goal = (status) => {
  if (status.revision === 0) return unheard(status) ?? "the nodes have not elected a leader";
  const unready = status.members.find(({ ready, role }) => !ready && role !== "witness");
  if (unready !== undefined)
    return `${unready.name} is not ready${unready.reason ? `: ${unready.reason}` : " yet"}`;
  const idle = status.groups.find(({ state }) => state !== "running");
  if (idle === undefined) return null;
  return `${idle.name} does not run: ${idle.trouble || idle.reason || `leasehold explain ${idle.name} says why`}`;
};

export const joined =
  (votes: boolean): Goal =>
  (status) => {
    const own = status.members.find(({ name }) => name === status.node);
    if (status.revision > 0 && (votes ? own?.voter : own?.ready) === true) return null;
    const resume = `\`leasehold node promote ${status.node}\` continues`;
    return unheard(status) ?? `this node does not vote yet; if the inviting machine was lost, ${resume}`;
  };

export async function waitUntil(goal: Goal, { runtime }: Places, daemon: Launched): Promise<StatusReply> {
  const cluster = connectCluster(`unix:${join(runtime, "api.sock")}`);
  const since = performance.now();
  let said = "";
  try {
    for (; ; await sleep(LOOK_MS)) {
      const status = await cluster.status().catch(() => null);
      const missing =
        status === null ? (readExitReason(runtime) ?? "the daemon does not answer") : goal(status);
      if (missing === null) return status!;
      const waited = performance.now() - since;
      if (waited > PATIENCE_MS || daemon.hasFailed())
        throw refused(`this node is set up, but ${missing}\nSee \`leasehold status\` and ${daemon.log}`);
      if (waited < QUIET_MS || missing === said) continue;
      print(`Waiting: ${missing}`);
      said = missing;
    }
  } finally {
    cluster.close();
  }
}

export function reportFounding({ cluster, members, groups, warnings, outlook }: StatusReply): void {
  print(`\nCluster ${cluster} is founded: ${members.map(({ name }) => name).join(", ")}.`);
  for (const { address, holder } of groups) print(`${address} answers on ${holder}.`);
  for (const warning of warnings) print(`Warning: ${warning}`);
  if (outlook?.survives === false && members.length < 3) print(`Warning: ${outlook.sentence}`);
  const ip = groups[0]?.address.split("/")[0] ?? "ADDRESS";
  print(`
Next, on any one node, run \`leasehold config > cluster.yaml\`, add to it, and \`leasehold apply -f cluster.yaml\`:
  a service, below the address:  - unit: nginx.service
  a check, below the service:      check: {http: "http://${ip.includes(":") ? `[${ip}]` : ip}/"}
  a power device:                see fencing.md in the manual, then: leasehold fence test NODE --really
\`leasehold doctor\` says whether the cluster would survive the next failure.`);
}
