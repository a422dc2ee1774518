/** Reads this node's journal of shots. An order is one line before the devices act, and one after. */

import { open } from "node:fs/promises";
import type { FenceRecord } from "../../api/fence.ts";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import type { OutletRecord } from "../../consensus/ledger/outlets.ts";
import type { FenceAttempt, Incarnation, Outlet } from "../../consensus/ledger/types.ts";
import { includes } from "../../fencing/policy.ts";
import { bootId } from "../../services/agents/storage/kernelfiles.ts";
import { describeOutlet } from "./outlets.ts";

/** How long a shot that has left its outlet on is still expected to land. */
export const LANDING_MS: Millis = 5 * 60_000;
/** After a longer time, a person may have switched the machine off. */
export const RECALL_MS = 30 * 60_000;

export interface SlowShot {
  readonly node: NodeId;
  readonly outlets: readonly Outlet[];
  readonly incarnation: Incarnation | undefined;
  readonly targetBoot: string | undefined;
  /** By the wall clock. */
  readonly firedAt: number;
  /** A document that allows for a longer time may be right again. */
  readonly outlasted: Millis;
  state: "sent" | "taken" | "failed";
}

interface Line {
  readonly at: number;
  readonly node: string;
  readonly action: FenceAttempt["action"];
  readonly by?: string;
  readonly reason?: string;
  /** The machine is to be switched on again. */
  readonly returns?: boolean;
  readonly outlets?: readonly Outlet[];
  /** Those of them that had read as off before the order (F10). */
  readonly doubted?: readonly Outlet[];
  readonly outcome?: readonly FenceAttempt[];
  readonly off?: boolean;
  readonly trouble?: string;
  readonly boot?: string;
  /** Of a node that was read as off: the one that was last heard before the order. */
  readonly incarnation?: Incarnation;
  /** The boot id of that incarnation. */
  readonly targetBoot?: string | undefined;
  /** An operator wants the node off until it has a later incarnation than this. Null ends that wish (F9). */
  readonly offUpTo?: Incarnation | null;
  /** The failed and wrong outlets that the ledger lacks (F10). Such a line is about no single node. */
  readonly failures?: readonly OutletRecord[];
  /** Nor is one with the shots that may have been late. */
  readonly slowShots?: readonly SlowShot[];
  /** This machine has outlived its unfinished shots at the node, or their passes have ended (F10). */
  readonly isJudged?: true;
  /** Until when a shot may land on `heldFor`, or else on this machine, by the clock of that `boot` (F8). */
  readonly heldUntil?: number;
  readonly heldFor?: string;
}

const TAIL_BYTES = 256 * 1024;
const RECORDS_MAX = 100;

export const keyOfOrder = (node: string, action: Line["action"], by = ""): string =>
  `${node} ${action} ${by}`;

/** The newest orders to switch, oldest first. `from`: this node. `underWay`: as `Power` keeps it up to date. */
export async function readJournal(
  path: string,
  from: string,
  underWay: readonly string[] = [],
): Promise<FenceRecord[]> {
  const records: FenceRecord[] = [];
  const begun = new Map<string, number>();
  const atFirst = [...underWay];
  for (const line of await linesOf(path)) {
    const { at, node, action, by = "", reason = "", outlets = [], outcome, off, trouble } = line;
    if (action !== "off" && action !== "on") continue;
    const key = keyOfOrder(node, action, by);
    const order = { at, node, action, from, by, reason };
    if (outcome === undefined) {
      begun.set(key, records.length);
      const text = `${outlets.map(describeOutlet).join(", ")}: no result`;
      records.push({ ...order, ok: false, text });
      continue;
    }
    const ok = action === "off" ? off === true : outcome.every(({ accepted }) => accepted);
    // Dated by its start, so that it is listed before the proof that it has led to.
    const place = begun.get(key) ?? records.length;
    const text = describeAttempts(outcome) + (ok || trouble === undefined ? "" : ` (${trouble})`);
    records[place] = { ...order, at: records[place]?.at ?? at, ok, text };
    begun.delete(key);
  }
  // An order may have begun or ended while the file was read.
  for (const [key, place] of begun)
    if (atFirst.includes(key) || underWay.includes(key))
      records[place] = { ...records[place]!, underWay: true };
  return records.slice(-RECORDS_MAX);
}

/** The nodes that are owed an "on" after a shot since `since`, which this node has fired or noted (F9). */
export async function leftOff(path: string, since: number): Promise<Set<string>> {
  const [nodes, noted] = [new Set<string>(), new Set<string>()];
  for (const line of await linesOf(path)) {
    const { at, node, action, by = "", returns = by === "", outcome, heldFor } = line;
    if (heldFor !== undefined && line.returns !== undefined)
      noted[returns && at > since ? "add" : "delete"](heldFor);
    const isOrder = action === "off" && outcome === undefined;
    if (isOrder && returns && at > since) nodes.add(node);
    else if (isOrder || (action === "on" && outcome?.every(({ accepted }) => accepted)))
      for (const each of [nodes, noted]) each.delete(node);
  }
  return new Set([...nodes, ...noted]);
}

/** Of those, the ones that a shot since `since` has left on. An "on" may have come before it lands (F9). */
export async function yetToGoOff(path: string, since: number): Promise<Set<string>> {
  const nodes = new Set<string>();
  for (const { at, node, action, by = "", returns = by === "", outcome = [] } of await linesOf(path)) {
    if (action !== "off") continue;
    if (!returns) nodes.delete(node);
    else if (at > since && outcome.some(({ status }) => status === "on")) nodes.add(node);
  }
  return nodes;
}

/** The last wish about each node. */
export const wishesIn = async (path: string): Promise<Map<string, Incarnation | null>> =>
  new Map(
    (await linesOf(path)).flatMap(({ node, offUpTo }) => (offUpTo === undefined ? [] : [[node, offUpTo]])),
  );

export const unrecordedFailures = async (path: string): Promise<readonly OutletRecord[]> =>
  (await linesOf(path)).findLast(({ failures }) => failures)?.failures ?? [];

export const slowShotsIn = async (path: string): Promise<readonly SlowShot[]> =>
  (await linesOf(path)).findLast(({ slowShots }) => slowShots)?.slowShots ?? [];

/** Oldest first. The time of another boot is left out. */
export const notedShots = async (path: string) =>
  (await linesOf(path)).flatMap(({ heldFor, heldUntil, returns, boot }) =>
    (heldFor ?? heldUntil) === undefined
      ? []
      : { heldFor, returns, heldUntil: boot === bootId() ? heldUntil : undefined },
  );

export interface CutSupplies {
  readonly node: string;
  readonly at: number;
  readonly level: readonly Outlet[];
  /** Those that it may have cut, and that have accepted no "on" since. */
  readonly outlets: readonly Outlet[];
}

/** For each level of several outlets: its last shot, if that has failed since `since`. */
export async function cutSupplies(path: string, since: number): Promise<CutSupplies[]> {
  const shots = new Map<string, CutSupplies>();
  for (const { at, node, action, outlets: level = [], doubted = [], outcome, off } of await linesOf(path)) {
    const key = JSON.stringify([node, level]);
    if (action === "off" && outcome === undefined && level.length > 1 && at > since) {
      // The doubt may come from this node's last shot.
      const own = shots.get(key)?.outlets ?? [];
      const outlets = level.filter((each) => !includes(doubted, each) || includes(own, each));
      shots.set(key, { node, at, level, outlets });
    } else if (off === true) shots.delete(key);
    const restored = action === "on" ? (outcome ?? []).filter(({ accepted }) => accepted) : [];
    for (const [each, shot] of restored.length > 0 ? shots : [])
      shots.set(each, { ...shot, outlets: shot.outlets.filter((outlet) => !includes(restored, outlet)) });
  }
  return [...shots.values()].filter(({ outlets }) => outlets.length > 0);
}

/** What has read as off, oldest first (F10). */
export const readingsOff = async (path: string) =>
  (await linesOf(path)).flatMap(({ node, incarnation, targetBoot, outlets = [] }) =>
    incarnation === undefined ? [] : { node, incarnation, targetBoot, outlets },
  );

/** For each node, the off orders since `since` that no result has followed, as when this machine lost power. */
export async function unfinishedShots(
  path: string,
  since: number,
): Promise<Map<string, (readonly Outlet[])[]>> {
  const shots = new Map<string, (readonly Outlet[])[]>();
  // A restart of the daemon cuts an order short too. A machine goes down once in each earlier boot.
  const counted = new Set<string>();
  for (const { at, node, action, outlets = [], outcome, boot } of await linesOf(path)) {
    if (action !== "off" || at < since) continue;
    const key = `${node} ${boot}`;
    if (outcome !== undefined) {
      shots.delete(node);
      counted.delete(key);
    } else if (boot !== bootId() && !counted.has(key)) {
      shots.set(node, [...(shots.get(node) ?? []), outlets]);
      counted.add(key);
    }
  }
  return shots;
}

/** The targets of the off orders without a result, until that is judged: of an earlier boot, and of this one. */
export async function unjudgedTargets(path: string): Promise<{ earlier: Set<string>; present: Set<string> }> {
  const targets = new Set<string>();
  let begun = new Set<string>();
  let bootOfBegun: string | undefined;
  const goDown = (): void => {
    for (const node of begun) targets.add(node);
    begun = new Set();
  };
  for (const { node, action, outcome, boot, isJudged } of await linesOf(path)) {
    if (boot !== bootOfBegun) goDown();
    bootOfBegun = boot;
    if (isJudged) for (const each of [targets, begun]) each.delete(node);
    if (action === "off") begun[outcome === undefined ? "add" : "delete"](node);
  }
  if (bootOfBegun !== bootId()) goDown();
  return { earlier: targets, present: begun };
}

/** The last answer of each outlet, and how long all its attempts took. */
export function describeAttempts(attempts: readonly FenceAttempt[]): string {
  const outlets = new Map<string, { answer: string; ms: number }>();
  for (const attempt of attempts) {
    const { status, accepted, duration } = attempt;
    const name = describeOutlet(attempt);
    const answer = status !== null ? `read as ${status}` : accepted ? "accepted" : "failed";
    outlets.set(name, { answer, ms: duration + (outlets.get(name)?.ms ?? 0) });
  }
  return [...outlets]
    .map(([name, { answer, ms }]) => `${name} ${answer} after ${Math.round(ms)} ms`)
    .join(", ");
}

async function linesOf(path: string): Promise<Line[]> {
  const file = await open(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return null;
    throw error;
  });
  if (file === null) return [];
  try {
    const position = Math.max(0, (await file.stat()).size - TAIL_BYTES);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(TAIL_BYTES), 0, TAIL_BYTES, position);
    return buffer
      .toString("utf8", 0, bytesRead)
      .split("\n")
      .flatMap((line) => {
        try {
          // A record may follow one that a power cut has torn.
          return [JSON.parse(line.slice(Math.max(0, line.lastIndexOf('{"at":')))) as Line];
        } catch {
          return []; // A power cut or the start of the read has cut this line.
        }
      });
  } finally {
    await file.close();
  }
}
