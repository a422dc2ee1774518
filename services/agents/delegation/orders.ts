/**
 * A member that answers by its own stop may have systemd start only what is known to need no stop (G14). No node can
 * follow all that another unit leads to, so any other call is an order, and needs the operator's word.
 */
import type { Millis } from "../../../consensus/core/types.ts";
import { hasOwnGuard } from "../reserved.ts";
import { hasSystemd } from "../systemctl.ts";
import { monotonicNow, plainStates, type UnitState } from "../unit.ts";
import { isOfBoot } from "../unitstate.ts";
import { makesLastingUnit, namesToStart, unitsStartedBy } from "./askedunits.ts";
import { HELPER, isOfSystem } from "./begununits.ts";
import { linkedUnits } from "./enabledunits.ts";
import { describeLaterUnleased, handOver, handOvers, type Unleased } from "./unleased.ts";
import { isUsersOrder } from "./userunits.ts";
import { bootStartersOf } from "./wrappedunits.ts";

const ITS_STOP_ENDS_ALL = "its stop ends all that follows from that call";

const stemOf = (unit: string): string => unit.replace(/(@.*)?\.service$/, "");

const isAsPackaged = ({ isSites, dropIns = [] }: UnitState): boolean =>
  !isSites && dropIns.every((path) => /^(\/usr)?\/lib\/|leasehold[^/]*$/.test(path));

/** A link from `since` on may be the member's own, which the node takes away. */
async function startsAtEachBoot(unit: string, since: Millis): Promise<boolean> {
  const starters = await bootStartersOf(unit);
  if (starters.length === 0) return false;
  const [{ lasting, passing }, states] = await Promise.all([linkedUnits(since), plainStates(starters)]);
  // Without any link, it is wanted in the text of a target.
  return [...states].some(
    ([each, { file }]) =>
      lasting.includes(each) || (/^(static|generated)$/.test(file) && !passing.includes(each)),
  );
}

export interface Caller {
  /** The units of its package, without `.service`. The node reserves them, and stops them with it (R15). */
  readonly own: readonly string[];
  /** When its start began, by systemd's clock. */
  readonly since: Millis;
}

/** Throws if systemd does not answer. */
async function orderedAmong(names: readonly string[], { own, since }: Caller): Promise<string[]> {
  // A pattern stands for other units on each node.
  const ordered = names.filter((name) => /[*?[]/.test(name));
  const plain = names.filter((name) => !ordered.includes(name));
  for (const [name, state] of plain.length === 0 ? [] : await plainStates(plain)) {
    const [unit = name] = state.names;
    const startsNothing = !state.loaded && state.active === "inactive";
    if (startsNothing || isOfBoot(unit) || hasOwnGuard(unit) || isOfSystem(unit, state)) continue;
    const isKnown = isAsPackaged(state) && (own.includes(stemOf(unit)) || HELPER.test(unit));
    if (!isKnown && !(await startsAtEachBoot(unit, since))) ordered.push(unit);
  }
  return ordered;
}

const orderOf = (unit: string): Unleased => ({
  name: unit,
  fault: `it has systemd start ${unit}, which needs no lease. Make that a member, or enable it if each node may run it`,
  unless: ITS_STOP_ENDS_ALL,
});

/** The orders in the steps of a text. Without an answer of systemd, the start shows them. */
export async function ordersIn(steps: readonly string[], own: readonly string[]): Promise<Unleased[]> {
  if (!hasSystemd()) return [];
  // The call of an init script reads as the start of its unit.
  const named = unitsStartedBy(steps).filter((unit) => !own.includes(stemOf(unit)));
  const units = await orderedAmong(named, { own, since: monotonicNow() }).catch(() => []);
  const ofNewUnits = handOvers(steps, ITS_STOP_ENDS_ALL).filter(({ name }) => name.startsWith("system"));
  return [...units.map(orderOf), ...ofNewUnits].map((each) => ({ ...each, isOrder: true }));
}

/** Why a member is refused for this call; or null. Throws if systemd does not answer. */
export async function whyOrderRefused(call: readonly string[], caller: Caller): Promise<string | null> {
  const [unit] = await orderedAmong(namesToStart(call), caller);
  if (unit !== undefined) return describeLaterUnleased(orderOf(unit));
  const client = isUsersOrder(call) ? "systemctl --user" : makesLastingUnit(call) ? "systemd-run" : null;
  return client && describeLaterUnleased(handOver(client, ITS_STOP_ENDS_ALL));
}
