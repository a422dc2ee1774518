/** Reports work that a group runs outside its guard, where it would outlive the lease. */

import { impliesHardProofs } from "../../consensus/ledger/fencepolicy.ts";
import {
  type ClusterDocument,
  type GroupName,
  type GroupSpec,
  groupName,
  type MemberSpec,
  servicesOf,
} from "../../consensus/ledger/types.ts";
import { bootDoubtOf, describePolicy } from "../../services/agents/delegation/bootguests.ts";
import { laterGuestIn } from "../../services/agents/delegation/laterguests.ts";
import { shellStepsIn } from "../../services/agents/delegation/texts.ts";
import {
  comesBack,
  containerStepsAmong,
  delegationOf,
  RESTART_POLICY,
} from "../../services/agents/unguarded.ts";
import type { Runner } from "../../services/runner.ts";
import type { Finding } from "../../services/types.ts";
import type { Foreign } from "./foreign.ts";

const SEE =
  'where no guard stops it when the lease ends; see docs/services.md, "Processes outside the cgroup"';

/** A warning if the command delegates its work to another program, otherwise null. */
export function describeDelegation(service: string, command: string): string | null {
  const program = delegationOf(command);
  return program === null ? null : `${service} has ${program} run what it serves, ${SEE}`;
}

/** Its containers provably end before a takeover, or the node is unfit for it (G14). */
export const isProven = ({ guarded, accepts }: GroupSpec, { name }: MemberSpec): boolean =>
  !accepts.includes("guard") && guarded?.includes(name) === true;

/** Covers commands only. The patrol gets the commands of units from systemd. */
export const delegatingCommands = ({ groups }: ClusterDocument): Foreign[] =>
  groups.flatMap((group) =>
    servicesOf(group).flatMap((member) => {
      if (member.type !== "command" || isProven(group, member)) return [];
      const text = describeDelegation(`${group.name}.${member.name}`, member.command.join(" "));
      return text === null ? [] : [{ group: group.name, address: null, text, advice: true } as const];
    }),
  );

/** This node's script may differ from the one that `apply` has read (G8). */
export async function commandsWithGuests({ groups }: ClusterDocument): Promise<Foreign[]> {
  const found: Foreign[] = [];
  for (const { name: group, members, guarded, accepts } of groups)
    for (const member of members) {
      if (member.type !== "command" || !guarded?.includes(member.name)) continue;
      const fault = await laterGuestIn([member.command], !accepts.includes("guard"));
      if (fault !== null) found.push({ group, address: null, text: `${member.name}: ${fault}` });
    }
  return found;
}

/** A script or compose file can get a policy after `apply`. Without storage, containers need `proofs: any`. */
export async function restartingCommands({ groups }: ClusterDocument): Promise<Foreign[]> {
  const found: Foreign[] = [];
  for (const { name: group, members } of groups.filter(({ members }) => members.some(impliesHardProofs)))
    for (const member of members) {
      const steps = member.type === "command" ? await shellStepsIn([member.command]) : [];
      const { remedy } = (await bootDoubtOf(steps, "/")) ?? {};
      const fault = containerStepsAmong(steps).some(comesBack)
        ? RESTART_POLICY
        : remedy && describePolicy(remedy);
      if (fault) found.push({ group, address: null, text: `${member.name}: ${fault}`, advice: true });
    }
  return found;
}

/** A process can escape at any time: a service that changes its user may get its own login session. */
const LOOK_MS = 60_000;

/** Scans the processes periodically, and calls `found` when the findings change. */
export function watchUnguarded(
  runner: Pick<Runner, "outsiders">,
  found: (findings: readonly Finding[]) => void,
  every = LOOK_MS,
): { close(): void } {
  let last = "";
  let closed = false;
  const look = async (): Promise<void> => {
    const seen = new Map<string, GroupName>();
    for (const { group, program } of await runner.outsiders())
      seen.set(`${group} has started ${program}, which runs ${SEE}`, groupName(group));
    const now = [...seen.keys()].sort().join("\n");
    if (closed || now === last) return;
    last = now;
    found([...seen].map(([text, group]) => ({ group, text, advice: true })));
  };
  const timer = setInterval(() => void look().catch(() => {}), every).unref();
  return {
    close() {
      closed = true;
      clearInterval(timer);
    },
  };
}
