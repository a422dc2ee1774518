/** Shots on record: which voters may be without power because of an order of ours (F8). */

import type { LogIndex, Millis, NodeId } from "../core/types.ts";
import { type FenceDeviceSpec, reachOfDevice } from "./devices.ts";
import { type Exposed, exposureOf, noteOutlived, spare, withExposed } from "./exposure.ts";
import { findingOf, isDoubt } from "./outlets.ts";
import { currentSession, nodeSpecOf } from "./query.ts";
import { type EntryPosition, refuse } from "./refuse.ts";
import type { ClusterDocument, Ledger, LedgerEvent } from "./types.ts";

/** From this level on, the ledger has shots and what is known of outlets. */
export const SHOTS_FROM = 4;

export interface ShotRecord {
  readonly by: NodeId;
  /** Tells the node that fires which of its announcements this is. */
  readonly id: string;
  /** Every shot announced so far has acted, or never will, this long after a node has the record. */
  readonly lasts: Millis;
  /** An operator wants the machine to stay off. */
  readonly staysOff: boolean;
  readonly index: LogIndex;
  /** The nodes that one of these shots may have hit instead (F3). Absent if there is none. */
  readonly bystanders?: readonly NodeId[];
  /** Those of them that ran then, until each has outlived the shot (F10). Absent if there is none. */
  readonly exposed?: readonly Exposed[];
  /** The node was up at an operator's order to stay off, so its silence since then speaks for its outlets. */
  readonly wasUp?: true;
  /** That node's kernel still holds a part of an order. Its next record without this ends that. */
  readonly heldBy?: NodeId;
}

export type ShotCommand =
  | ({
      readonly type: "shot";
      readonly node: NodeId;
      /** An operator fires whatever is in the way, so the record is never refused for that. */
      readonly forced?: true;
      /** The daemons that `by` hears. One may run without a session, or with a suspected one. */
      readonly heard?: readonly Exposed[];
    } & Omit<ShotRecord, "index" | "bystanders" | "exposed" | "wasUp">)
  /** The node, or else its `bystander`, has outlived the record at `index`. */
  | {
      readonly type: "shot-outlived";
      readonly node: NodeId;
      readonly index: LogIndex;
      readonly bystander?: NodeId;
      /** The daemons that the node hears when it ends its record. */
      readonly heard?: readonly Exposed[];
    }
  /** An operator no longer wants the machine to stay off. */
  | { readonly type: "may-switch-on"; readonly node: NodeId };

export type ShotEvent =
  | { readonly type: "shot-announced"; readonly node: NodeId; readonly by: NodeId }
  | { readonly type: "shot-outlived"; readonly node: NodeId; readonly bystander?: NodeId }
  | { readonly type: "may-switch-on"; readonly node: NodeId };

function devicesOf(ledger: Ledger, node: NodeId): FenceDeviceSpec[] {
  const used = new Set(
    nodeSpecOf(ledger, node)?.power?.flatMap((level) => level.map(({ device }) => device)),
  );
  return ledger.document?.devices?.filter(({ name }) => used.has(name)) ?? [];
}

/** The longest time from the start of an off order for the node until its device has acted. */
export const reachOf = (ledger: Ledger, node: NodeId): Millis =>
  Math.max(0, ...devicesOf(ledger, node).map(reachOfDevice));

/** The same over a network that works. A device that takes longer is late. */
export const promptTimeOf = (ledger: Ledger, node: NodeId): Millis =>
  Math.max(0, ...devicesOf(ledger, node).flatMap(({ bound, timeout }) => [bound, timeout]));

/** The voters whose records forbid that `by` fires at `target` now. Empty if it may. */
export function shotsInTheWay(
  { document, shots }: Pick<Ledger, "document"> & { readonly shots: Pick<Set<NodeId>, "has"> },
  by: NodeId,
  target: NodeId,
): NodeId[] {
  const voters = (document?.nodes ?? []).filter(({ voter }) => voter).map(({ name }) => name);
  if (!voters.includes(target)) return [];
  const others = voters.filter((name) => name !== target && shots.has(name));
  // The survivor of a pair goes solo, so only it is needed.
  if (voters.length === 2) return others.filter((name) => name === by);
  return 2 * (voters.length - others.length - 1) > voters.length ? [] : others;
}

/** Why the voters of `next` would lack a majority once the shots on record have landed; or null. */
export function shotFault({ document, shots }: Ledger, next: ClusterDocument): string | null {
  const [before, after] = [document, next].map((each) =>
    (each?.nodes ?? []).flatMap(({ name, voter }) => (voter ? name : [])),
  ) as [NodeId[], NodeId[]];
  const shot = after.filter((name) => shots.has(name));
  const isSame = before.length === after.length && before.every((name) => after.includes(name));
  if (isSame || 2 * shot.length < after.length) return null;
  return (
    `${shot.join(" and ")} may be off or about to go off by a shot, so the new voters would have no majority; ` +
    `first bring ${shot[0]} back, or remove it`
  );
}

export const describeInTheWay = (target: NodeId, others: readonly NodeId[]): string =>
  `${others.join(" and ")} may be off or about to go off by an earlier shot, and without ${target} too ` +
  "no majority would have power";

/** Whether an operator has confirmed the node's last incarnation as off. A person may be at work on it (F9). */
export function isConfirmedOff(ledger: Ledger, node: NodeId): boolean {
  const last = currentSession(ledger, node)?.id ?? ledger.ended.get(node);
  return ledger.stops.some(
    (stop) => stop.node === node && stop.kind === "operator" && stop.incarnation >= (last?.incarnation ?? 0),
  );
}

/** Whether the order may still be sent at any time, so that its record must not end. */
export function isHeld(ledger: Ledger, { heldBy, index }: ShotRecord): boolean {
  if (heldBy === undefined || nodeSpecOf(ledger, heldBy) === null) return false;
  return !ledger.stops.some(
    (stop) =>
      stop.node === heldBy && stop.index > index && (stop.kind === "fenced" || stop.kind === "operator"),
  );
}

function isUp(ledger: Ledger, node: NodeId): boolean {
  const record = currentSession(ledger, node);
  return record !== null && record.suspect === null && record.ready?.leaving !== true;
}

/** By device level. */
const findingsOf = (ledger: Ledger, node: NodeId) =>
  (nodeSpecOf(ledger, node)?.power ?? []).map((level) =>
    level.map((outlet) => findingOf(ledger.outlets, ledger.document, node, outlet)),
  );

/** Whether the node has gone off by its own outlets: in a test, or for its present absence. */
function hasKnownOutlets(ledger: Ledger, node: NodeId): boolean {
  const findings = findingsOf(ledger, node).flat();
  if (findings.length === 0 || findings.some(isDoubt)) return false;
  if (!findings.includes(null)) return true;
  const last = ledger.ended.get(node)?.incarnation;
  const isFenced = ledger.stops.some(
    (stop) => stop.node === node && stop.kind === "fenced" && stop.incarnation === last,
  );
  return currentSession(ledger, node) === null && (isFenced || ledger.shots.get(node)?.wasUp === true);
}

/** A level with a wrong outlet is not used. */
export const mayBeSwapped = (ledger: Ledger, target: NodeId, other: NodeId): boolean =>
  findingsOf(ledger, target).some(
    (level) => !level.includes("wrong") && level.some((each) => each !== "proven"),
  ) && !hasKnownOutlets(ledger, other);

/** The nodes that a shot at `target` could hit unnoticed, because they are away (F3). */
export const awayAndUntested = (ledger: Ledger, target: NodeId): NodeId[] =>
  (ledger.level < SHOTS_FROM ? [] : (ledger.document?.nodes ?? []))
    .map(({ name }) => name)
    .filter((name) => name !== target && !isUp(ledger, name) && mayBeSwapped(ledger, target, name));

/** The same for a pair, which commits nothing in a split. It listens for the nodes that have a session instead. */
export const lostBesidePair = (ledger: Ledger, target: NodeId): NodeId[] =>
  awayAndUntested(ledger, target).filter(
    (name) =>
      !nodeSpecOf(ledger, name)?.voter && ledger.ended.has(name) && currentSession(ledger, name) === null,
  );

export const describeUntested = (target: NodeId, others: readonly NodeId[]): string =>
  `while ${others.join(" and ")} ${others.length === 1 ? "is" : "are"} away, a shot at ${target} could hit the ` +
  `wrong machine unnoticed, because its outlets have not passed leasehold fence test ${target} --really`;

export const withBystanders = (
  { bystanders: _, ...shot }: ShotRecord,
  bystanders: readonly NodeId[],
): ShotRecord =>
  withExposed(
    bystanders.length === 0 ? shot : { ...shot, bystanders },
    shot.exposed?.filter(({ node }) => bystanders.includes(node)) ?? [],
  );

/** The node shuts down in order, so its silence says nothing about a shot, unless a BMC has pressed its button. */
export function excuseBystander(ledger: Ledger, node: NodeId): void {
  const { shots } = ledger;
  for (const [target, shot] of shots)
    if (shot.bystanders?.includes(node) && !mayBeSwapped(ledger, target, node))
      shots.set(
        target,
        withBystanders(
          shot,
          shot.bystanders.filter((name) => name !== node),
        ),
      );
}

/** The record of a further shot keeps what the earlier ones have left open. */
function exposedBy(ledger: Ledger, { node, heard = [] }: Extract<ShotCommand, { type: "shot" }>): Exposed[] {
  const before = ledger.shots.get(node);
  return (ledger.document?.nodes ?? []).flatMap(({ name }) => {
    if (name === node) return [];
    const earlier = before && exposureOf(before, name);
    if (earlier !== undefined) return earlier;
    const session = currentSession(ledger, name);
    const other = heard.find((each) => each.node === name);
    if (session === null || (other !== undefined && other.incarnation > session.id.incarnation))
      return other ?? [];
    const runs = session.ready?.leaving !== true && (session.suspect === null || other !== undefined);
    return runs ? { node: name, incarnation: session.id.incarnation } : [];
  });
}

export function applyShot(ledger: Ledger, at: EntryPosition, command: ShotCommand): LedgerEvent[] {
  const { node } = command;
  const before = ledger.shots.get(node);
  switch (command.type) {
    case "shot": {
      if (nodeSpecOf(ledger, node) === null)
        return refuse(command, "unknown-node", `${node} is not a node of revision ${ledger.revision}.`);
      const { by, id } = command;
      if (before?.by === by && before.id === id) return refuse(command, "duplicate", "It is on record.");
      const others = command.forced ? [] : shotsInTheWay(ledger, by, node);
      if (others.length > 0) return refuse(command, "voter-needed", `${describeInTheWay(node, others)}.`);
      const lasts = Math.max(command.lasts, before?.lasts ?? 0);
      const staysOff = command.staysOff || before?.staysOff === true;
      const exposed = exposedBy(ledger, command);
      const bystanders = (ledger.document?.nodes ?? [])
        .map(({ name }) => name)
        .filter((name) => name !== node)
        .filter(
          (name) =>
            exposed.some((each) => each.node === name) ||
            mayBeSwapped(ledger, node, name) ||
            before?.bystanders?.includes(name),
        );
      const wasUp = before?.wasUp ?? (command.staysOff && isUp(ledger, node));
      const isAnothers = before !== undefined && before.heldBy !== by && isHeld(ledger, before);
      const heldBy = command.heldBy ?? (isAnothers ? before.heldBy : undefined);
      ledger.shots.set(
        node,
        withBystanders(
          {
            by,
            id,
            lasts,
            staysOff,
            index: at.index,
            exposed,
            ...(wasUp && { wasUp }),
            ...(heldBy && { heldBy }),
          },
          bystanders,
        ),
      );
      return [{ type: "shot-announced", node, by }];
    }
    case "shot-outlived":
      if (before?.index !== command.index) return refuse(command, "duplicate", "The record has changed.");
      if (command.bystander !== undefined) {
        const { bystander } = command;
        if (exposureOf(before, bystander) === undefined)
          return refuse(command, "duplicate", "That is known.");
        spare(ledger, node, bystander);
        return [{ type: "shot-outlived", node, bystander }];
      }
      noteOutlived(ledger, node, before, command.heard ?? []);
      ledger.shots.delete(node);
      return [{ type: "shot-outlived", node }];
    case "may-switch-on": {
      if (before?.staysOff !== true) return refuse(command, "duplicate", `${node} is not kept off.`);
      const { wasUp: _, ...kept } = before;
      ledger.shots.set(node, { ...kept, staysOff: false });
      return [{ type: "may-switch-on", node }];
    }
  }
}

export function describeShot(event: ShotEvent): string {
  switch (event.type) {
    case "shot-announced":
      return `${event.by} is about to switch ${event.node} off.`;
    case "shot-outlived":
      if (event.bystander !== undefined) return `The shot at ${event.node} has not hit ${event.bystander}.`;
      return `${event.node} runs, and no shot at it is on its way.`;
    case "may-switch-on":
      return `${event.node} may be switched on again.`;
  }
}
