/** The entries of a group's `allowed`: what an operator has allowed each member (G8). Pure. */
import type { GroupSpec } from "./spec.ts";

/** Stands for all containers and virtual machines of a member. */
export const GUESTS = "guests";
/** Stands for all that a script or a unit without a process has systemd start. */
export const ORDERS = "units";
/** The group has written `proofs: any`. */
export const ANYTHING = "anything";

const FOR = " for ";

export const allowanceOf = (work: string, member: string): string => work + FOR + member;

export const allowedTo = (group: Pick<GroupSpec, "allowed"> | undefined, member: string): string[] =>
  group?.allowed?.flatMap((entry) =>
    entry.endsWith(FOR + member) ? entry.slice(0, entry.lastIndexOf(FOR)) : [],
  ) ?? [];

/** The member may have no guest whose end is unproven. */
export const mustProveGuests = (group: GroupSpec, member: string): boolean =>
  group.guarded?.includes(member) === true && !allowedTo(group, member).includes(GUESTS);

export const mayNotOrder = (group: GroupSpec, member: string): boolean =>
  group.guarded?.includes(member) === true &&
  !group.accepts.includes("guard") &&
  !allowedTo(group, member).includes(ORDERS);

/** The clients of atd. */
const QUEUERS = ["at", "batch"];

export const mayNotQueue = (group: GroupSpec, member: string): boolean =>
  group.guarded?.includes(member) === true &&
  !allowedTo(group, member).some((work) => QUEUERS.includes(work));

export const allowsAnything = ({ allowed = [] }: GroupSpec): boolean =>
  allowed.some((entry) => entry.startsWith(ANYTHING + FOR));
