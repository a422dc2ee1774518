/**
 * Application leases. Each name has one owner, and each grant has a greater token (P2). The leader measures
 * their TTLs.
 */
import type { Entry } from "../core/types.ts";
import { hasEnded, nameOfKey } from "./keys.ts";
import { dropAppLease, putAppLease, whyNoRoom } from "./leaseshares.ts";
import { tokenOf } from "./query.ts";
import { type CommandOf, type EntryPosition, refuse } from "./refuse.ts";
import type { AppLease, Batch, Command, Ledger, LedgerEvent, Token } from "./types.ts";

/** Longest name, owner and note, in characters. */
const TEXT_LIMIT = 255;

const isText = (text: string): boolean =>
  // biome-ignore lint/suspicious/noControlCharactersInRegex: those are what may not be in it
  text.length <= TEXT_LIMIT && !/[\u0000-\u001f\u007f]/.test(text);

function fault({ name, owner, ttl, note }: CommandOf<"acquire">): string | null {
  if (name === "" || !isText(name)) {
    return `A lease's name must have 1 to ${TEXT_LIMIT} characters and no control characters.`;
  }
  if (owner === "" || !isText(owner)) {
    return `A lease's owner must have 1 to ${TEXT_LIMIT} characters and no control characters.`;
  }
  if (!isText(note)) return `A lease's note may have ${TEXT_LIMIT} characters and no control characters.`;
  return ttl > 0 && Number.isFinite(ttl)
    ? null
    : `A lease's ttl must be a positive number of milliseconds, not ${ttl}.`;
}

/** A repeat by the owner returns the existing lease, with its original ttl and note. */
export function acquire(ledger: Ledger, at: EntryPosition, command: CommandOf<"acquire">): LedgerEvent[] {
  const wrong = fault(command);
  if (wrong !== null) return refuse(command, "invalid", wrong);
  const { name, owner, ttl, note, key } = command;
  // The node that proposed this may not have known of the revocation (K5).
  if (hasEnded(ledger, key)) return refuse(command, "revoked", "This key is revoked.");
  const known = ledger.appLeases.get(name);
  if (known !== undefined) {
    if (known.owner === owner) return repeat(ledger, command, known);
    const who = known.note === "" ? "another owner" : `another owner (${known.note})`;
    return refuse(
      command,
      "held-by-another",
      `The lease "${name}" is held by ${who} with token ${known.token}.`,
    );
  }
  const full = whyNoRoom(ledger, name, key);
  if (full !== null) return refuse(command, "full", full);
  const token = tokenOf(ledger.epoch, at.index);
  const lease: AppLease =
    key === undefined ? { name, owner, token, ttl, note } : { name, owner, token, ttl, note, key };
  putAppLease(ledger, lease);
  return [{ type: "acquired", lease, repeated: false, ...(command.by && { by: command.by }) }];
}

/** A repeat with another certificate of the same name takes the lease along, as after `keys renew`. */
function repeat(ledger: Ledger, command: CommandOf<"acquire">, known: AppLease): LedgerEvent[] {
  const { key } = command;
  // A repeat starts the leader's wait again, so it would renew the lease (K5).
  if (hasEnded(ledger, known.key))
    return refuse(command, "revoked", `The key that acquired "${known.name}" is revoked.`);
  if (
    key === undefined ||
    known.key === undefined ||
    key === known.key ||
    nameOfKey(key) !== nameOfKey(known.key)
  )
    return [{ type: "acquired", lease: known, repeated: true }];
  const lease = { ...known, key };
  putAppLease(ledger, lease);
  return [{ type: "acquired", lease, repeated: true }];
}

/** Returns the lease with this name and token, or a refusal. */
function leaseWithToken(
  ledger: Ledger,
  at: EntryPosition,
  command: Command,
  name: string,
  token: Token,
): { readonly lease: AppLease } | { readonly refusal: LedgerEvent[] } {
  const lease = ledger.appLeases.get(name);
  if (lease === undefined) {
    return { refusal: refuse(command, "duplicate", `Nobody holds "${name}" any more.`) };
  }
  if (lease.token !== token) {
    return {
      refusal: refuse(
        command,
        "stale-token",
        `The lease "${name}" is at token ${lease.token}, not ${token}.`,
      ),
    };
  }
  if (token === tokenOf(ledger.epoch, at.index)) {
    // This entry granted the lease. If it also ended it, a second grant would repeat the token (P2).
    return { refusal: refuse(command, "stale-token", `The lease "${name}" has been granted in this entry.`) };
  }
  return { lease };
}

export function yieldLease(ledger: Ledger, at: EntryPosition, command: CommandOf<"yield">): LedgerEvent[] {
  const { name, owner, token } = command;
  const known = ledger.appLeases.get(name);
  if (known !== undefined && known.owner !== owner) {
    return refuse(
      command,
      "not-owner",
      `The lease "${name}" is held by another owner, with token ${known.token}.`,
    );
  }
  const fit = leaseWithToken(ledger, at, command, name, token);
  if ("refusal" in fit) return fit.refusal;
  dropAppLease(ledger, name);
  return [{ type: "yielded", name, token, how: "released" }];
}

/** Ends the lease of a silent owner. The leader's wait counts only in its own term (N7). */
export function lapse(ledger: Ledger, at: EntryPosition, command: CommandOf<"lapse">): LedgerEvent[] {
  const { name, token } = command;
  const fit = leaseWithToken(ledger, at, command, name, token);
  if ("refusal" in fit) return fit.refusal;
  if (command.term !== at.term) {
    return refuse(
      command,
      "term-mismatch",
      `The silence was waited for in term ${command.term}, the entry is of term ${at.term}.`,
    );
  }
  dropAppLease(ledger, name);
  return [{ type: "yielded", name, token, how: "lapsed" }];
}

const isLock = ({ type }: { readonly type: string }): boolean => type === "acquire" || type === "yield";

/** Such a batch changes nothing for sessions and groups. */
export const hasOnlyLocks = (batch: Batch | null): boolean => batch?.commands.every(isLock) ?? false;

/** The number of commands in an entry that has only locks. It is 0 for any other entry. */
export function locksIn({ payload }: Entry): number {
  if (payload.type !== "command") return 0;
  const batch = payload.command as Batch;
  return hasOnlyLocks(batch) ? batch.commands.length : 0;
}
