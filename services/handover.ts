/**
 * Both sides of the handover in a restart in place (G4). Pure.
 *
 * The predecessor's session may serve until its V. Either process may act for that session, but only one at a
 * time, so the predecessor does nothing after the handover.
 */
import type { Millis } from "../consensus/core/types.ts";
import type { GroupName } from "../consensus/ledger/types.ts";
import { assert } from "../errors.ts";
import { pastOf } from "./checks.ts";
import { WITHDRAWN } from "./externalchanges.ts";
import { gateDiesAt, inheritGate } from "./gating.ts";
import { enter, type LocalGroup, newLocalGroup } from "./localgroup.ts";
import {
  awaitsCompletion,
  isAddress,
  isService,
  isUp,
  type LocalMember,
  membersOf,
  newMember,
} from "./member.ts";
import { basisWith, mayServe } from "./servingright.ts";
import type { Holder } from "./state.ts";
import { newStray, type Stray } from "./strays.ts";
import type { FoundAddress, HandedOver, HolderAction } from "./types.ts";

/** Whether a handover would interrupt addresses that answer provisionally (M6). */
export const isCompleting = ({ localGroups }: Holder): boolean =>
  [...localGroups.values()].some(({ members }) => members.some(awaitsCompletion));

/**
 * Whether a stop is under way, or a start that has an agent or a unit still before it. A starting unit can be
 * adopted, but 0.5.0 would take it for started.
 */
export function hasOperation({ phase, members }: LocalGroup, unitsToo = true): boolean {
  if (phase === "stopping" || members.some(({ resource }) => resource.undoing !== null)) return true;
  const isSlow = ({ spec, resource }: LocalMember): boolean =>
    (spec?.type === "resource" || (unitsToo && spec?.type === "unit")) &&
    (resource.presence !== "present" || resource.making.size > 0);
  const isUnderWay = ({ resource, probe }: LocalMember): boolean =>
    resource.making.size > 0 || (probe.id !== null && resource.presence !== "present");
  const first = members.findIndex(isUnderWay);
  return first >= 0 && members.slice(first).some(isSlow);
}

/** A group with a resource that has failed and is left as it is, as under maintenance. 0.5.0 would forget that (X1). */
export const groupWithFailure = ({ localGroups }: Holder): GroupName | undefined =>
  [...localGroups.values()].find(({ members }) =>
    members.some(({ spec, resource }) => spec?.type === "resource" && resource.awaited),
  )?.name;

/** Hands over every group that this daemon may serve. The holder emits no action afterwards. */
export function handOver(holder: Holder, now: Millis): HolderAction[] {
  const { basis, gating } = holder;
  const { session, validUntil } = basis;
  holder.handOver = "over";
  const right = session !== null && now < validUntil;
  // A group that was handed over and not yet adopted is not handed over again. It ends at its own V.
  const groups = [...holder.localGroups.values()].flatMap((local) =>
    right && !local.carried && local.spec !== null && mayServe(basis, local, now) ? [partsOf(local)] : [],
  );
  const state: HandedOver = {
    session: right ? session : null,
    validUntil: right ? validUntil : now,
    gateDies: groups.length > 0 ? gateDiesAt(gating) : null,
    managed: [...(gating.armed ?? [])],
    groups,
  };
  return [{ type: "handed-over", state }];
}

function partsOf(local: LocalGroup): HandedOver["groups"][number] {
  const members = local.members.filter((member) => member.spec !== null);
  return {
    spec: local.spec!,
    token: local.token,
    members: members.map((member) => ({
      name: member.name,
      up: isUp(member),
      exits: member.exits,
      check: pastOf(member),
    })),
  };
}

/** Receives the handover in the next incarnation, before the machine is inspected. */
export function takeInheritance(holder: Holder, handed: HandedOver, now: Millis): HolderAction[] {
  assert(!holder.started && holder.inheritance === null, "an inheritance comes once, before the leftovers");
  const { session, validUntil } = handed;
  holder.inheritance = handed;
  if (session === null || now >= validUntil) return [];
  assert(session.node === holder.basis.self, "only this node's own daemon hands over to it");
  holder.basis = basisWith(holder.basis, { handed: { session, validUntil } });
  inheritGate(holder.gating, handed.gateDies !== null && now < handed.gateDies ? handed.gateDies : null);
  for (const { spec, token, members } of handed.groups) {
    const local = newLocalGroup(spec.name, holder.localGroups.size, now);
    local.spec = spec;
    local.token = token;
    local.carried = true;
    local.members = membersOf(spec, []);
    for (const member of local.members) {
      const known = members.find((other) => other.name === member.name);
      member.handed = known?.up === true;
      member.wasUp = member.handed;
      // It may work now because an operator has started it by hand, outside its guard (X1).
      if (known?.up === false && member.spec?.type === "resource")
        member.exitedWhileStarting = `${member.name} had failed before the restart`;
      member.past = member.handed ? (known?.check ?? null) : null;
      member.exits = [...(known?.exits ?? [])];
      member.probe = { ...member.probe, clear: member.handed };
    }
    enter(local, "granted", "the previous daemon handed it over", now);
    holder.localGroups.set(spec.name, local);
  }
  const names = handed.groups.map(({ spec }) => spec.name).join(", ") || "nothing";
  const left = Math.round(validUntil - now);
  const text = `the previous daemon handed these groups over, for ${left} ms at most: ${names}`;
  return [{ type: "note", level: "info", group: null, text }];
}

/** Matches the addresses and services found on the machine with the handover. The rest are leftovers. */
export function sortLeftovers(
  holder: Holder,
  addresses: readonly FoundAddress[],
  services: readonly { readonly group: GroupName; readonly member: string }[],
  ensureLocalGroup: (name: GroupName) => LocalGroup,
): void {
  const handed = new Map<string, LocalMember>();
  for (const { members } of holder.localGroups.values()) {
    for (const member of members) if (isAddress(member) && member.handed) handed.set(member.spec.ip, member);
  }
  const strays: Stray[] = [];
  for (const address of addresses) {
    const { ip, prefix } = address;
    holder.externalChanges.there.set(ip, address);
    const member = handed.get(ip);
    if (member === undefined) strays.push(newStray(ip, prefix, "left by an earlier daemon"));
    else if (address.card !== WITHDRAWN) member.resource.presence = "present";
  }
  holder.strays = [...holder.strays, ...strays];
  for (const { group, member: name } of services) {
    const local = ensureLocalGroup(group);
    const known = local.members.find((other) => other.name === name && isService(other));
    if (known !== undefined) known.resource.presence = "left";
    else local.members = [...local.members, leftMember(name)];
  }
}

function leftMember(name: string): LocalMember {
  const member = newMember(name, null);
  member.resource.presence = "left";
  return member;
}
