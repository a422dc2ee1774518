/** Stores leases so that all have the same object layout. */
import type { Lease, Ledger } from "./types.ts";

type Written = { -readonly [Name in keyof Lease]: Lease[Name] };

/**
 * Replaces a group's lease. The fields are listed because V8 creates a hidden class for each spread site and
 * source layout. Code that reads leases would see dozens of them and be recompiled for each.
 */
export function putLease(ledger: Ledger, lease: Lease): void {
  const written: Written = {
    group: lease.group,
    state: lease.state,
    token: lease.token,
    holder: lease.holder,
    reason: lease.reason,
    grantedOn: lease.grantedOn,
    stopped: lease.stopped,
    claim: lease.claim,
    mayAnswer: lease.mayAnswer,
    move: lease.move,
    heir: lease.heir,
    promised: lease.promised,
    lastMoveRequest: lease.lastMoveRequest,
    report: lease.report,
    failures: lease.failures,
  } satisfies Required<Omit<Lease, "accepts" | "disks" | "refusedOn" | "freedOn">>;
  if (lease.accepts !== undefined) written.accepts = lease.accepts;
  if (lease.disks !== undefined) written.disks = lease.disks;
  if (lease.freedOn !== undefined) written.freedOn = lease.freedOn;
  // A refusal ends with its failure.
  const refusedOn = lease.refusedOn?.filter((node) => lease.failures.has(node));
  if (refusedOn?.length) written.refusedOn = refusedOn;
  ledger.leases.set(written.group, written);
}
