/** Decides which disks this node keeps from being mounted (X11). */
import { isDeepStrictEqual } from "node:util";
import type { NodeId } from "../../consensus/core/types.ts";
import { knownDiskOf } from "../../consensus/ledger/knowndisks.ts";
import { groupSpecOf } from "../../consensus/ledger/query.ts";
import type { MemberSpec } from "../../consensus/ledger/spec.ts";
import type { Ledger } from "../../consensus/ledger/types.ts";
import { isStorage, isWorldwide, mountedNameOf, mountOf } from "../../services/disknames.ts";
import type { DiskReservation } from "../../services/port.ts";
import { resourcesIn } from "../../services/resources.ts";
import { hasRounds } from "./takendisks.ts";

/** Any other may be active on a standby by mistake, and could not be stopped while a keeper has its disk open. */
const bringsNoDisk = (member: MemberSpec): boolean =>
  member.type !== "resource" || mountOf(member) !== null || !isStorage(member);

/** The ledger must be that of a valid session. */
export function diskReservationsOf(ledger: Ledger, self: NodeId): DiskReservation[] {
  const { document } = ledger;
  if (document === null) return [];
  return resourcesIn(document).flatMap(({ group, specs }) => {
    const lease = ledger.leases.get(group);
    if (lease?.disks === undefined || !hasRounds(ledger, group)) return [];
    const isWitness = document.nodes.some(({ name, role }) => name === self && role === "witness");
    const isFree = lease.state === "vacant" || (lease.state === "held" && lease.holder?.node === self);
    const members = groupSpecOf(ledger, group)?.members ?? [];
    const direct = specs.filter(({ position }) => members.slice(0, position).every(bringsNoDisk));
    return [...new Set(direct.map(mountedNameOf))].flatMap((name) => {
      const { fileSystem = "", medium = "" } = knownDiskOf(lease, name) ?? {};
      // On a witness, the name means nothing.
      if (fileSystem === "" || (isWitness && !isWorldwide(medium))) return [];
      return { group, name: isWitness ? "" : name, fileSystem, medium, isFree };
    });
  });
}

type Reservations = readonly DiskReservation[] | null;

/** A session runs out without any change of the ledger. */
const LOOK_MS = 500;

/** Passes on each change. `wanted` is null while this node has no valid session. */
export function followReservations(wanted: () => Reservations, send: (disks: Reservations) => Promise<void>) {
  let sent: Reservations | undefined;
  const look = (): void => {
    const disks = wanted();
    if (isDeepStrictEqual(disks, sent)) return;
    sent = disks;
    // The call fails only while the machine thread restarts or ends.
    send(disks).catch(() => {});
  };
  const timer = setInterval(look, LOOK_MS).unref();
  const repeat = (): void => {
    sent = undefined;
    look();
  };
  return { look, repeat, close: () => clearInterval(timer) };
}
