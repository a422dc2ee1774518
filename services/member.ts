/** The state of one member of a group on this machine: an address or a service. Pure. */

import type { Millis } from "../consensus/core/types.ts";
import { macOf } from "../consensus/ledger/addressoptions.ts";
import { shapeOf } from "../consensus/ledger/resources.ts";
import type { AddressMember, GroupSpec, MemberSpec, ServiceMember } from "../consensus/ledger/types.ts";
import { type CheckHistory, type CheckState, newCheck } from "./checkstate.ts";
import { absentResource, isGone, isQuiet, type ResourceState } from "./resourcestate.ts";

export type MemberState = "stopped" | "starting" | "running" | "restarting" | "stopping" | "failed";

interface Probe {
  readonly id: number | null;
  /** The address may be added. */
  readonly clear: boolean;
  readonly conflicts: number;
  readonly notBefore: Millis;
  /** Describes another machine that answers for the address while it is up here; null if none is known. */
  readonly rival: string | null;
  /** Another machine has claimed the address, and no probe has followed yet. */
  readonly claimed: boolean;
}

export interface LocalMember {
  readonly name: string;
  /** Null for a predecessor's processes that the current document does not name. */
  spec: MemberSpec | null;
  readonly resource: ResourceState;
  probe: Probe;
  /** Its probe has drawn on the start budget, so its addition need not. */
  admitted: boolean;
  /** Its last addition was provisional (M6). */
  provisional: boolean;
  /** The gate opening that the announcements belong to, when they began, and how many were sent. */
  announced: { readonly opening: number; readonly base: Millis; readonly count: number };
  /** When the service exited, within its restart window. */
  exits: readonly Millis[];
  /** An end that counts once the start or the adoption is over. */
  exitedWhileStarting: string | null;
  /** It was up under this token before: being started again is a restart. */
  wasUp: boolean;
  /** When another program removed the address, within the last minute. */
  taken: readonly Millis[];
  /** The handover listed the member as up (G4). */
  handed: boolean;
  /** This daemon has started it, and not only taken it over. */
  isStartedHere: boolean;
  /** The check history from the previous daemon, until this daemon starts checking. */
  past: CheckHistory | null;
  check: CheckState;
}

export const NOT_ANNOUNCED: LocalMember["announced"] = { opening: -1, base: 0, count: 0 };

const UNPROBED: Probe = {
  id: null,
  clear: false,
  conflicts: 0,
  notBefore: Number.NEGATIVE_INFINITY,
  rival: null,
  claimed: false,
};
const CLEAR: Probe = { ...UNPROBED, clear: true };

export const freshProbe = (clear: boolean): Probe => (clear ? CLEAR : UNPROBED);

export const NEVER: readonly Millis[] = [];
/** Members without a check share this. Ending or forgetting a check leaves it as it is. */
const UNCHECKED = newCheck();

export const newMember = (name: string, spec: MemberSpec | null): LocalMember => ({
  name,
  spec,
  resource: absentResource(),
  probe: freshProbe(false),
  admitted: false,
  provisional: false,
  announced: NOT_ANNOUNCED,
  exits: NEVER,
  exitedWhileStarting: null,
  wasUp: false,
  taken: NEVER,
  handed: false,
  isStartedHere: false,
  past: null,
  check: spec?.check === undefined ? UNCHECKED : newCheck(),
});

/** The address is between its two additions (M6). */
export const awaitsCompletion = ({ provisional, resource }: LocalMember): boolean =>
  provisional && resource.presence !== "absent";

/** The member is present, and no action on it is pending. */
export const isUp = ({ resource }: LocalMember): boolean =>
  resource.presence === "present" && isQuiet(resource);

export type LocalAddress = LocalMember & { readonly spec: AddressMember };
export type LocalService = LocalMember & { readonly spec: ServiceMember };

export const isAddress = (member: LocalMember): member is LocalAddress => member.spec?.type === "address";
/** A member without a spec is always a service: unknown addresses are strays. */
export const isService = (member: LocalMember): boolean => member.spec?.type !== "address";

/** The members of `spec` in order, reusing the state of those present. Others still present come last. */
export function membersOf(spec: GroupSpec, known: readonly LocalMember[]): LocalMember[] {
  const rest = new Set(known.filter((member) => !isGone(member.resource)));
  const members = spec.members.map((part): LocalMember => {
    for (const member of rest) {
      const same = member.name === part.name && isService(member) === (part.type !== "address");
      if (!same) continue;
      rest.delete(member);
      member.spec = part;
      if (member.check === UNCHECKED && part.check !== undefined) member.check = newCheck();
      return member;
    }
    return newMember(part.name, part);
  });
  for (const member of rest) if (isService(member)) member.spec = null;
  return [...members, ...rest];
}

export const stateOf = (member: LocalMember): MemberState => {
  const { resource } = member;
  if (resource.undoing !== null) return member.check.restart ? "restarting" : "stopping";
  const asking = member.probe.id !== null && resource.presence !== "present";
  if (resource.making.size > 0 || asking) return member.wasUp ? "restarting" : "starting";
  switch (resource.presence) {
    case "present":
      return "running";
    case "left":
      return "starting";
    case "absent":
      return "stopped";
    case "unknown":
      if (member.provisional) return "starting";
      return resource.failures > 0 || !member.wasUp ? "failed" : "restarting";
  }
};

const sameMember = (a: MemberSpec, b: MemberSpec): boolean => {
  if (a.name !== b.name) return false;
  if (a.type === "address")
    return b.type === "address" && a.ip === b.ip && a.prefix === b.prefix && macOf(a) === macOf(b);
  if (a.type === "resource") return b.type === "resource" && shapeOf(a) === shapeOf(b);
  if (a.type === "unit") return b.type === "unit" && a.unit === b.unit;
  return (
    b.type === "command" &&
    JSON.stringify(a.command) === JSON.stringify(b.command) &&
    JSON.stringify(Object.entries(a.environment).sort()) ===
      JSON.stringify(Object.entries(b.environment).sort())
  );
};

/** Whether `b` can replace `a` without a stop. Limits, timeouts and checks may differ. */
export function sameShape(a: GroupSpec, b: GroupSpec): boolean {
  if (a === b || shapes.get(a) === (shapes.get(b) ?? null)) return true;
  const same =
    a.members.length === b.members.length &&
    a.members.every((member, index) => sameMember(member, b.members[index]!));
  if (same) {
    const shape = shapes.get(a) ?? {};
    shapes.set(a, shape).set(b, shape);
  }
  return same;
}

/** Specs that were found alike share a value. Each revision has all groups compared several times. */
const shapes = new WeakMap<GroupSpec, object>();
