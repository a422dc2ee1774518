/**
 * The sets that open and shut a gate, `armed` and `live`, whose elements have a timeout that the kernel
 * enforces. Every opening and renewal is one transaction that fails once the element it replaces has lapsed,
 * so a process that was paused between deciding and acting cannot bring an address back (G1, G2).
 */
import type { Millis } from "../../consensus/core/types.ts";
import type { GateAnswer, GateOperation } from "../port.ts";
import type { NetlinkSocket } from "./netlink.ts";
import {
  type Batch,
  type Change,
  type ElementChange,
  elementChanges,
  performBatch,
  SHORTEST_TIMEOUT,
  setExists,
  type Table,
  transaction,
} from "./nfnetlink.ts";
import { KernelError } from "./syscalls.ts";

/** A table's elements that open and shut together. */
export interface Members {
  readonly table: Table;
  readonly keys: readonly Buffer[];
}

/** `join`: a renewal that brings the other tables' elements along, whether they are alive or not. */
type Step = GateOperation["type"] | "join";
export interface LeaseSets {
  /** Every table that has a set `live`; the first has `armed` too. */
  readonly tables: readonly Table[];
  readonly changes: Readonly<Record<Step, readonly Change[]>>;
  /** The same, encoded once. */
  readonly batches: Readonly<Record<Step, Batch>>;
}

/**
 * The elements of `first` decide. Those of `others` follow in the same transaction. In a `join`, so do the keys
 * of `first` that are `added`; at least one must not be.
 */
export function leaseSets(
  first: Members,
  others: readonly Members[],
  added: readonly Buffer[] = [],
): LeaseSets {
  const change = (type: ElementChange["type"], set: string, { table, keys }: Members): ElementChange => ({
    type,
    table,
    set,
    keys,
  });
  // A refused transaction costs the kernel a grace period (tens of milliseconds); an element that may be
  // absent is therefore put there first and taken away in the same transaction, which no packet ever sees.
  const without = (set: string, members: Members): ElementChange[] => [
    change("ensure", set, members),
    change("delete", set, members),
  ];
  const alive = (members: Members): ElementChange => change("add", "live", members);
  const follow = others.flatMap((members) => [...without("live", members), alive(members)]);
  const renewal = (members: Members): ElementChange[] => [change("delete", "live", members), alive(members)];
  const older = { ...first, keys: first.keys.filter((key) => !added.some((each) => each.equals(key))) };
  const changes = {
    arm: elementChanges([...without("armed", first), change("add", "armed", first)]),
    // Replace the previous incarnation's element atomically, so clients see no gap.
    open: elementChanges([
      change("delete", "armed", first),
      ...without("live", first),
      alive(first),
      ...follow,
    ]),
    renew: elementChanges([first, ...others].flatMap(renewal)),
    join: elementChanges([
      change("delete", "live", older),
      ...(added.length === 0 ? [] : without("live", { ...first, keys: added })),
      alive(first),
      ...follow,
    ]),
    close: elementChanges([
      ...[first, ...others].flatMap((members) => without("live", members)),
      ...without("armed", first),
    ]),
  };
  return {
    tables: [first, ...others].map(({ table }) => table),
    changes,
    batches: {
      arm: transaction(changes.arm),
      open: transaction(changes.open),
      renew: transaction(changes.renew),
      join: transaction(changes.join),
      close: transaction(changes.close),
    },
  };
}

const failed = (detail: string): GateAnswer => ({ ok: false, reason: "failed", detail });

/**
 * Performs one operation, in tens of microseconds. If `joining` is not null, the other tables may lag behind
 * the first, and its changes go into the same transaction. Kernel errors are returned, not thrown.
 */
export function performOnSets(
  socket: NetlinkSocket,
  sets: LeaseSets,
  operation: GateOperation,
  joining: readonly Change[] | null = null,
): GateAnswer {
  const { type } = operation;
  const step = type === "renew" && joining !== null ? "join" : type;
  const before = joining ?? [];
  const batch = before.length === 0 ? sets.batches[step] : transaction([...before, ...sets.changes[step]]);
  // A close needs a timeout for the elements that it adds and deletes at once.
  const timeout = operation.type === "close" ? SHORTEST_TIMEOUT : operation.timeout;
  // Tables that this transaction creates do not exist if it is refused.
  const tables = before.length === 0 ? sets.tables : sets.tables.slice(0, 1);
  try {
    return transact(socket, tables, batch, { type, timeout });
  } catch (error) {
    if (error instanceof KernelError) return failed(error.message);
    throw error;
  }
}

function transact(
  socket: NetlinkSocket,
  tables: readonly Table[],
  batch: Batch,
  operation: { readonly type: string; readonly timeout: Millis },
): GateAnswer {
  const timeout = Math.floor(operation.timeout); // rounding up could pass the deadline (G1)
  if (timeout < SHORTEST_TIMEOUT) {
    return failed(`${timeout} ms are too short for the kernel's timers; what is open ends by itself`);
  }
  const result = performBatch(socket, batch, timeout, `${operation.type} of the gate`);
  if (result.ok) return result;
  if (result.errno !== "ENOENT")
    return failed(`${operation.type} of the gate: ${result.errno} ${result.hint}`);
  return (
    tablesGone(socket, tables) ?? { ok: false, reason: "expired", detail: "the kernel's element had lapsed" }
  );
}

/** ENOENT may also mean that another program flushed the tables, which leaves the addresses unguarded. */
function tablesGone(socket: NetlinkSocket, tables: readonly Table[]): GateAnswer | null {
  const lost = tables.find((table) => !setExists(socket, table, "live"));
  const [first] = tables;
  if (lost === undefined && first !== undefined && setExists(socket, first, "armed")) return null;
  const { family, name } = lost ?? first!;
  return failed(`the table ${family} ${name} is gone: another program flushed the packet filter`);
}
