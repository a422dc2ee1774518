/** Reports work that a group runs outside its guard, where it would outlive the lease. */

import { mustProveGuests } from "../../consensus/ledger/allowances.ts";
import { impliesHardProofs } from "../../consensus/ledger/fencepolicy.ts";
import {
  type ClusterDocument,
  type GroupName,
  type GroupSpec,
  groupName,
  type MemberSpec,
  servicesOf,
} from "../../consensus/ledger/types.ts";
import { unitsStartedBy } from "../../services/agents/delegation/askedunits.ts";
import { bootDoubtOf, describePolicy } from "../../services/agents/delegation/bootguests.ts";
import { laterGuestIn } from "../../services/agents/delegation/laterguests.ts";
import {
  certainStepsOf,
  isShell,
  shellStepsIn,
  textsOfCommands,
} from "../../services/agents/delegation/texts.ts";
import { describeLaterUnleased } from "../../services/agents/delegation/unleased.ts";
import {
  comesBack,
  containerStepsAmong,
  delegationOf,
  RESTART_POLICY,
} from "../../services/agents/unguarded.ts";
import type { Runner } from "../../services/runner.ts";
import type { Finding } from "../../services/types.ts";
import { type AskUnits, type UnitStates, unitsOf } from "../outliving/units.ts";
import { unleasedWorkOf } from "../outliving/unleased.ts";
import type { Foreign } from "./foreign.ts";

const SEE =
  'where no guard stops it when the lease ends; see docs/services.md, "Processes outside the cgroup"';

/** A warning if the command delegates its work to another program, otherwise null. */
export function describeDelegation(service: string, command: string): string | null {
  const program = delegationOf(command);
  return program === null ? null : `${service} has ${program} run what it serves, ${SEE}`;
}

/** Its containers provably end before a takeover, or the node is unfit for it (G14). */
export const isProven = (group: GroupSpec, { name }: MemberSpec): boolean =>
  !group.accepts.includes("guard") && mustProveGuests(group, name);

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
  for (const group of groups)
    for (const member of group.members) {
      if (member.type !== "command" || !mustProveGuests(group, member.name)) continue;
      const fault = await laterGuestIn([member.command], !group.accepts.includes("guard"));
      if (fault !== null) found.push({ group: group.name, address: null, text: `${member.name}: ${fault}` });
    }
  return found;
}

/** An upgrade or an edit may add what `--force` has not allowed. An older unit gets only advice (G8). */
export async function unleasedWorkIn(
  { groups }: ClusterDocument,
  type: MemberSpec["type"],
  states: UnitStates = new Map(),
): Promise<Foreign[]> {
  const found: Foreign[] = [];
  for (const group of groups)
    for (const member of group.members.filter(
      (each) => each.type === type && (type === "unit" || group.guarded?.includes(each.name)),
    ))
      for (const work of await unleasedWorkOf(group, member, [states])) {
        const about = { group: group.name, address: null };
        found.push(
          group.guarded?.includes(member.name)
            ? { ...about, text: `${member.name}: ${describeLaterUnleased(work)}` }
            : { ...about, text: `${member.name}: ${work.fault}, unless ${work.unless}`, advice: true },
        );
      }
  return found;
}

/** Only wrappers and their options precede the call. Behind `ssh` or `docker exec`, it is for another systemd. */
const CALLS_HERE =
  /^\s*(((\S*\/)?(sudo|exec|env|timeout|nice|(ba)?sh)|root|[-\d]\S*|\w+=\S*) +)*(\S*\/)?(systemctl|service) /;

/** A static unit that an earlier member has pulled in is not refused. */
const mayStartUnits = (member: MemberSpec): boolean =>
  member.type === "unit" || (member.type === "resource" && member.kind !== "filesystem");

/** The commands whose start would be refused, because their script begins by starting a server's unit (G14). */
export async function commandsWithUnits(document: ClusterDocument, unitStates: AskUnits): Promise<Foreign[]> {
  const found: Foreign[] = [];
  for (const group of document.groups)
    for (const [i, member] of servicesOf(group).entries()) {
      if (member.type !== "command" || !group.guarded?.includes(member.name)) continue;
      const { run } = await textsOfCommands([member.command], process.env.PATH ?? "");
      // Nothing follows the `exec` of a program.
      const steps = run
        .filter(isShell)
        .flatMap((text) =>
          certainStepsOf(text.replace(/((?:^|[;\n])\s*exec +[a-z/"$][^;\n]*)[\s\S]*/, "$1")),
        );
      const asked = unitsStartedBy(steps.filter((step) => CALLS_HERE.test(step)));
      if (asked.length === 0) continue;
      const members = unitsOf(document);
      // Without an answer, the start finds it.
      const states: UnitStates = await unitStates([...new Set([...asked, ...members])]).catch(
        () => new Map(),
      );
      const guarded = members.flatMap((unit) => [unit, ...(states.get(unit)?.parts.keys() ?? [])]);
      for (const unit of asked.filter((each) => each.endsWith(".service"))) {
        const state = states.get(unit);
        if (
          state === undefined ||
          state.type === "oneshot" ||
          state.names.some((name) => guarded.includes(name))
        )
          continue;
        if (
          state.file !== "disabled" &&
          (servicesOf(group).slice(0, i).some(mayStartUnits) ||
            state.file !== "static" ||
            state.active !== "inactive")
        )
          continue;
        const text = `it has systemd run ${unit}, where no guard ends it with the lease; write {unit: ${unit}}`;
        found.push({
          group: group.name,
          address: null,
          text: `${group.name}.${member.name}: ${text} in its place`,
        });
      }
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
