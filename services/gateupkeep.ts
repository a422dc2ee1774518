/** Maintains what all groups share: the gate, its tables, stray addresses and service deadlines. Pure. */

import type { Millis } from "../consensus/core/types.ts";
import { macOf } from "../consensus/ledger/addressoptions.ts";
import { addressesOf } from "../consensus/ledger/types.ts";
import { touchAddress } from "./dirtygroups.ts";
import { armTables, covers, gateStep, isLive, mayArm, mustWait } from "./gating.ts";
import type { Right } from "./localgroup.ts";
import { serviceDeadline } from "./localgroup.ts";
import { isAddress, isService } from "./member.ts";
import { isGone } from "./resourcestate.ts";
import { ownersOf, sumOf } from "./servedaddresses.ts";
import { isOurs, mayServe, rightUntil, untilOf } from "./servingright.ts";
import type { Holder } from "./state.ts";
import { removeStrays, type Stray } from "./strays.ts";
import type { HolderAction } from "./types.ts";
import { openRecord } from "./view.ts";

const RIGHTS: readonly Right[] = ["ours", "carried", "none"];

/**
 * The gate's next batch. The gate is open only while a group needs it and every managed address here is held
 * (G3). It closes at the earliest deadline of those groups.
 */
export function keepGate(holder: Holder, now: Millis): HolderAction[] {
  const { basis, gating, strays, servedAddresses } = holder;
  if (mustWait(gating)) return [];
  const { ttl } = basis;
  let wanted = true;
  let validUntil = Number.POSITIVE_INFINITY;
  let own = servedAddresses.own > 0;
  let needed = false;
  for (const right of RIGHTS) {
    const { here, counting } = sumOf(servedAddresses, right);
    if (here === 0 && counting === 0) continue;
    const until = untilOf(basis, right);
    if (here > 0 && now >= until) wanted = false;
    if (counting === 0) continue;
    needed = true;
    validUntil = Math.min(validUntil, until);
  }
  for (const stray of strays) {
    let owned = false;
    for (const local of ownersOf(servedAddresses, stray)) {
      if (mayServe(basis, local, now)) owned = true;
      if (local.contribution?.goal.type !== "keep" || local.carried) continue;
      // About to be taken over.
      needed = true;
      own = true;
      validUntil = Math.min(validUntil, rightUntil(basis, local));
    }
    if (!owned) wanted = false;
  }
  // A gate that was handed over may be kept open, but never opened (G4).
  if (!own && !isLive(gating, now)) wanted = false;
  if (!needed) {
    wanted = false;
    validUntil = basis.validUntil;
  }
  return gateStep(gating, { now, validUntil, ttl, wanted });
}

export function cleanStrays(holder: Holder, now: Millis, nextId: () => number): HolderAction[] {
  const { basis, servedAddresses } = holder;
  if (holder.strays.length === 0) return [];
  // A group that adds a stray address is responsible for it from then on.
  const taken = holder.strays.filter((stray) => servedAddresses.here.has(stray.ip));
  if (taken.length > 0) holder.strays = holder.strays.filter((stray) => !servedAddresses.here.has(stray.ip));
  for (const { ip } of taken) touchAddress(holder, ip);
  const contact = openRecord(basis.view, basis.session) !== null;
  const keep = (stray: Stray): boolean => {
    if (basis.draining || basis.unguarded !== null) return false;
    if (!contact) return true;
    for (const _ of ownersOf(servedAddresses, stray)) return true;
    return waitsFor(holder, stray);
  };
  return removeStrays(holder.strays, keep, now, nextId);
}

/** Whether the address belongs to a group that is waiting to learn if this node may serve it. */
function waitsFor({ basis, localGroups }: Holder, { ip, prefix }: Stray): boolean {
  const name = basis.view.owners.get(ip);
  const spec = name === undefined ? undefined : basis.view.groups.get(name);
  if (name === undefined || spec === undefined) return false;
  if (localGroups.get(name)?.contribution?.goal.type !== "wait") return false;
  return addressesOf(spec).some((each) => each.ip === ip && each.prefix === prefix);
}

/** Sends the service guards a later deadline, about ten times per TTL. */
export function extendServices(holder: Holder, now: Millis): HolderAction[] {
  const { basis } = holder;
  const deadline = serviceDeadline(basis);
  const gain = deadline - holder.extendedTo;
  // Near the deadline even a small gain is sent, or the guard would kill before the lease ends.
  const near = holder.extendedTo - now < basis.ttl / 2;
  if (now >= deadline || gain <= 0 || (gain < basis.ttl / 10 && !near)) return [];
  const actions: HolderAction[] = [];
  for (const local of holder.servedAddresses.serving) {
    // A group that was handed over keeps its deadline: the predecessor's V no longer grows (G4).
    if (!isOurs(basis, basis.view.leases.get(local.name)) || !mayServe(basis, local, now)) continue;
    for (const member of local.members) {
      const { presence, making, undoing } = member.resource;
      const awaited =
        member.resource.awaited || (undoing?.how === "orderly" && member.spec?.type === "resource");
      if (!isService(member) || (presence !== "present" && making.size === 0 && !awaited)) continue;
      actions.push({ type: "extend-service", group: local.name, member: member.name, deadline });
    }
  }
  if (actions.length > 0) holder.extendedTo = deadline;
  return actions;
}

/** The addresses to manage. Until the document is known, they come from the handover. */
const configuredIn = ({ basis, inheritance }: Holder): Iterable<string> | undefined =>
  basis.view.document === null ? inheritance?.managed : basis.view.addresses;

/** Whether the tables need no work until they or the managed addresses change. */
export function tablesAreKept(holder: Holder): boolean {
  const configured = configuredIn(holder);
  if (configured === undefined || holder.kernelRefused !== null) return true;
  return covers(holder.gating, configured) && !holder.gating.doubt;
}

/** Makes the tables cover the document's addresses, and any former ones that are still on an interface. */
export function keepTables(holder: Holder, now: Millis, nextId: () => number): HolderAction[] {
  if (!mayArm(holder.gating, now) || tablesAreKept(holder)) return [];
  const all = new Set(configuredIn(holder));
  const macs: string[] = [];
  for (const { members } of holder.localGroups.values()) {
    for (const member of members) {
      if (!isAddress(member) || isGone(member.resource)) continue;
      all.add(member.spec.ip);
      const mac = macOf(member.spec);
      if (mac !== undefined) macs.push(mac);
    }
  }
  for (const each of [...holder.strays.map(({ ip }) => ip), ...macs]) all.add(each);
  return armTables(holder.gating, [...all], nextId);
}
