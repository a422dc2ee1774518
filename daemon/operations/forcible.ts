/** What `--force` overrules beyond a document's text. It overrules all of it at once, so a refusal names all (X3). */

import { isDeepStrictEqual } from "node:util";
import type { NodeId } from "../../consensus/core/types.ts";
import { activeFault } from "../../consensus/ledger/activemembers.ts";
import { allowedTo, GUESTS, ORDERS } from "../../consensus/ledger/allowances.ts";
import { weakenedBy } from "../../consensus/ledger/outlets.ts";
import { groupSpecOf } from "../../consensus/ledger/query.ts";
import type { ClusterDocument, GroupName, Lease, Ledger, MemberSpec } from "../../consensus/ledger/types.ts";
import type { PeerCalls } from "../../consensus/transport/calls.ts";
import {
  describePausable,
  isPhysicalMachine,
  pausableIn,
  UNLESS_NEVER_PAUSED,
} from "../../fencing/devices/pauses.ts";
import { describeSuppliesApart, withSuppliesApart } from "../../fencing/devices/supplies.ts";
import { isRefusedOn, whyHeldByRefusal } from "../../services/placement/verdicts.ts";
import { allowedBefore } from "../outliving/unleased.ts";
import { list } from "./names.ts";
import type { AskUnits } from "./peerunits.ts";
import { unprobedMembers } from "./unprobed.ts";

interface Forcible {
  /** Without `--force`. */
  readonly refusals: readonly string[];
  /** With it. */
  readonly warnings: readonly string[];
}

const IS_PHYSICAL = "is-physical";

export type IsPhysical = (node: NodeId) => Promise<boolean>;

/** A node that does not answer may be virtual. */
export function exchangeMachineKinds(calls: PeerCalls, self: NodeId): IsPhysical {
  calls.serve(IS_PHYSICAL, isPhysicalMachine);
  return async (node) =>
    node === self
      ? isPhysicalMachine()
      : (await calls.ask(node, IS_PHYSICAL, null).catch(() => false)) === true;
}

/** All that may choose the service which a member runs. */
function programOf(member: MemberSpec): unknown[] {
  if (member.type === "address") return [];
  if (member.type === "unit") return [member.unit];
  const { name, check, startTimeout, stopTimeout, ...rest } = member;
  return [{ ...rest, monitor: undefined }];
}

const isHeldByRefusal = (lease: Lease): boolean =>
  whyHeldByRefusal(lease) !== null || (lease.state !== "vacant" && isRefusedOn(lease, lease.holder!.node));

/** Of several, those that are not stopped, so that an operator can single one out. */
export function refusedGroups({ leases, stopped }: Ledger): GroupName[] {
  const all = [...leases.values()].filter(isHeldByRefusal).map(({ group }) => group);
  return all.length === 1 ? all : all.filter((group) => !stopped.has(group));
}

/** A refusal holds only its own group, and no name shows that another's new service is not the same (G14). */
function refusalsEvadedBy(ledger: Ledger, { groups }: ClusterDocument): string[] {
  const gainers = groups.filter(({ name, members }) => {
    const own = groupSpecOf(ledger, name)?.members.flatMap(programOf) ?? [];
    return members.flatMap(programOf).some((each) => !own.some((known) => isDeepStrictEqual(known, each)));
  });
  return [...ledger.leases.values()].filter(isHeldByRefusal).flatMap(({ group, refusedOn = [] }) => {
    const others = gainers.flatMap(({ name }) => (name === group ? [] : name));
    if (groups.some(({ name }) => name === group) && others.length === 0) return [];
    const whose = others.length === 0 ? "a later group" : `a new service of ${list(others)}`;
    return `${list(refusedOn)} has refused a member of ${group}, and ${whose} would not wait for its work to end`;
  });
}

export async function forcibleIn(
  ledger: Ledger,
  next: ClusterDocument,
  askUnits: AskUnits,
  isPhysical: IsPhysical = isPhysicalMachine,
): Promise<Forcible> {
  const active = ledger.active.flatMap(
    (record) => activeFault({ ...ledger, active: [record] }, next, { force: false }) ?? [],
  );
  const unprobed = await unprobedMembers(ledger, next, askUnits);
  const weakened = weakenedBy(ledger.outlets, ledger.document, next).map(
    (node) =>
      `${node} has passed its test with more outlets in a level, or with longer times, and might now run on ` +
      `after its "off". If a test had failed before, it cannot be fenced until the next. ` +
      `Repeat leasehold fence test ${node} --really after this change`,
  );
  const evaded = refusalsEvadedBy(ledger, next);
  const refused = refusedGroups(ledger);
  const several = `--force allows no unseen order while ${list(refused)} are refused; first stop all but one of them`;
  const apart = withSuppliesApart(next, ledger.document).map(describeSuppliesApart);
  const pausable = pausableIn(next, ledger.document);
  const physical = await Promise.all(pausable.map(isPhysical));
  const pause = describePausable(pausable.filter((_, i) => !physical[i]));
  return {
    refusals: [
      ...new Set(active),
      ...unprobed.map((text) => `${text}, and add --force`),
      ...weakened.map((text) => `${text}, which needs --force`),
      ...apart.map((text) => `${text}. If each alone cuts all its power, add --force`),
      ...evaded.map((text) => `${text}. Make sure that none of it is left there, and add --force`),
      ...(pause ? [`${pause}. ${UNLESS_NEVER_PAUSED}`] : []),
    ],
    warnings: [
      ...unprobed,
      ...weakened,
      ...apart,
      ...evaded,
      ...(pause ? [pause] : []),
      ...(refused.length > 1 ? [several] : []),
    ],
  };
}

/** What the `forced` document would allow the members in force (G8). */
export const describeExcused = (ledger: Ledger, forced: ClusterDocument): string[] =>
  forced.groups.flatMap((group) => {
    const was = groupSpecOf(ledger, group.name) ?? undefined;
    return group.members
      .filter(({ name }) => was?.guarded?.includes(name))
      .flatMap((member) =>
        allowedTo(group, member.name)
          .filter((work) => !allowedBefore(was, member).includes(work))
          .map((work) => describeWord(work, `${group.name}.${member.name}`)),
      );
  });

function describeWord(work: string, member: string): string {
  if (work === ORDERS)
    return `--force is also your word that the stop of ${member} ends all that it has systemd start`;
  return work === GUESTS
    ? `--force is also your word that any container or virtual machine of ${member} keeps a disk of the group ` +
        "busy, and that neither a job of at nor its check leaves other work"
    : `--force is also your word that ${member} may have ${work} without a lease`;
}
