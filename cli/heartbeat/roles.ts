/** `hb_standby` and `hb_takeover`. Both only move groups: as in heartbeat, the node can still take over. */
import { randomUUID } from "node:crypto";
import { Argument, Command } from "commander";
import type { ClusterClient } from "../../client/cluster.ts";
import { checkCluster } from "../../configuration/cluster.ts";
import { version } from "../../configuration/version.ts";
import { parseYaml } from "../../configuration/yaml.ts";
import { LeaseholdError, messageOf } from "../../errors.ts";
import { usualConfig, type Where, withCluster } from "../connect.ts";
import { reportSteps } from "../operations.ts";
import { EXIT, print, requester } from "../output.ts";

export const ROLE_COMMANDS = ["hb_standby", "hb_takeover"] as const;
type RoleCommand = (typeof ROLE_COMMANDS)[number];
const SCOPES = ["all", "local", "foreign", "failback"] as const;
type Scope = (typeof SCOPES)[number];

/** A local group prefers this node. `failback` means the groups that the command brings to their preferred node. */
export function inScope(command: RoleCommand, scope: Scope, isLocal: boolean): boolean {
  if (scope === "failback") return isLocal === (command === "hb_takeover");
  return scope === "all" || isLocal === (scope === "local");
}

async function otherNode(
  cluster: ClusterClient,
  group: string,
  self: string,
  best: string[],
): Promise<string> {
  const others = (await cluster.explain(group)).candidates.filter(({ node }) => node !== self);
  const able = others.filter(({ eligible }) => eligible).map(({ node }) => node);
  const found = best.find((node) => able.includes(node)) ?? able[0];
  if (found !== undefined) return found;
  const reasons = others.map(({ node, reason }) => `; ${node}: ${reason}`).join("");
  throw new LeaseholdError("refused", `no other node can take ${group}${reasons}`);
}

async function moveGroups(cluster: ClusterClient, command: RoleCommand, scope: Scope): Promise<void> {
  const { node: self, groups } = await cluster.status();
  const { document } = checkCluster(parseYaml("the document", (await cluster.document(0)).yaml), new Map());
  const preferred = new Map<string, string[]>(
    document.groups.map(({ name, prefers }) => [name, prefers.map(({ node }) => node)]),
  );
  const taking = command === "hb_takeover";
  const chosen = groups.filter(
    ({ name, holder }) =>
      (holder !== self) === taking && inScope(command, scope, preferred.get(name)?.[0] === self),
  );
  if (chosen.length === 0) print(`There is no group to move [${scope}].`);
  for (const { name: group } of chosen) {
    try {
      const to = taking ? self : await otherNode(cluster, group, self, preferred.get(group) ?? []);
      const request = { group, to, requestId: randomUUID(), by: requester() };
      await reportSteps(false, (listener) => cluster.move(request, listener));
    } catch (error) {
      // One group that cannot move does not hold back the others.
      complain(command, error);
    }
  }
}

/** heartbeat's commands had one exit code for every failure. */
function complain(command: RoleCommand, error: unknown): void {
  process.stderr.write(`${command}: ${messageOf(error)}\n`);
  process.exitCode = EXIT.refused;
}

export function roleProgram(command: RoleCommand): Command {
  const which =
    "local groups prefer this node, foreign ones do not; failback moves groups to their preferred node";
  return new Command(command)
    .description(
      `Moves groups ${command === "hb_standby" ? "away from" : "to"} this node, and waits until they run.`,
    )
    .version(`leasehold ${version()}`)
    .addArgument(new Argument("[groups]", which).choices(SCOPES).default("all"))
    .option("-c, --config <file>", "this node's file", usualConfig())
    .action((scope: Scope, where: Where) =>
      withCluster(where, (cluster) => moveGroups(cluster, command, scope)).catch((error) =>
        complain(command, error),
      ),
    );
}
