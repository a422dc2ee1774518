/**
 * A script with hard proofs may have systemd start only what is known to need no stop (G14). No node can follow all
 * that another unit leads to, so that needs the operator's word.
 */
import type { Millis } from "../../../consensus/core/types.ts";
import { isStorage } from "../../disknames.ts";
import type { Resource } from "../../port.ts";
import { hasOwnGuard } from "../reserved.ts";
import { ownStartOf } from "../resources/kinds.ts";
import { packageUnitsOf } from "../resources/packageunit.ts";
import { hasSystemd } from "../systemctl.ts";
import { monotonicNow, plainStates, type UnitState } from "../unit.ts";
import { isOfBoot } from "../unitstate.ts";
import { makesLastingUnit, namesToStart, unitsStartedBy } from "./askedunits.ts";
import { isOfSystem } from "./begununits.ts";
import { unitsEnabledBefore } from "./enabledunits.ts";
import { handOvers, type Unleased } from "./unleased.ts";
import { isUsersOrder } from "./userunits.ts";
import { bootStartersOf } from "./wrappedunits.ts";

/** What stock agents and agents of storage start is known. */
export const isJudgedScript = (resource: Resource): boolean =>
  ownStartOf(resource) !== null && !isStorage(resource);

const ITS_STOP_ENDS_ALL = "its stop ends all that follows from that call";

const stemOf = (unit: string): string => unit.replace(/(@.*)?\.service$/, "");

/** The node reserves that unit, and stops it with the script (R15). */
const isOfItsPackage = (script: Resource, unit: string, { isSites }: UnitState): boolean =>
  !isSites && packageUnitsOf(script).includes(stemOf(unit));

/** A link from `since` on may be the script's own, which the node takes away. */
async function startsAtEachBoot(unit: string, since: Millis): Promise<boolean> {
  const starters = await bootStartersOf(unit);
  if (starters.length === 0) return false;
  const [linked, states] = await Promise.all([unitsEnabledBefore(since), plainStates(starters)]);
  return [...states].some(([each, { file }]) => linked.includes(each) || !/^(en|dis)abled$/.test(file));
}

/** `since` is by systemd's clock. Throws if systemd does not answer. */
async function unleasedAmong(script: Resource, names: readonly string[], since: Millis): Promise<string[]> {
  // A pattern stands for other units on each node.
  const unleased = names.filter((name) => /[*?[]/.test(name));
  const plain = names.filter((name) => !unleased.includes(name));
  for (const [name, state] of plain.length === 0 ? [] : await plainStates(plain)) {
    const [unit = name] = state.names;
    const startsNothing = !state.loaded && state.active === "inactive";
    if (startsNothing || isOfBoot(unit) || hasOwnGuard(unit) || isOfSystem(unit, state)) continue;
    if (!isOfItsPackage(script, unit, state) && !(await startsAtEachBoot(unit, since))) unleased.push(unit);
  }
  return unleased;
}

const orderOf = (unit: string): Unleased => ({
  name: unit,
  fault: `it has systemd start ${unit}, which needs no lease. Make that a member, or enable it if each node may run it`,
  unless: ITS_STOP_ENDS_ALL,
});

const ofNewUnits = (calls: readonly string[]): Unleased[] =>
  handOvers(calls, ITS_STOP_ENDS_ALL).filter(({ name }) => name.startsWith("system"));

/** The orders in the steps of its text. Without an answer of systemd, its start shows them. */
export async function ordersIn(script: Resource, steps: readonly string[]): Promise<Unleased[]> {
  if (!hasSystemd() || !isJudgedScript(script)) return [];
  // The call of an init script reads as the start of its unit.
  const named = unitsStartedBy(steps).filter((unit) => !packageUnitsOf(script).includes(stemOf(unit)));
  const units = await unleasedAmong(script, named, monotonicNow()).catch(() => []);
  return [...units.map(orderOf), ...ofNewUnits(steps)];
}

/** The order in a call that it was seen to make, if any. Throws if systemd does not answer. */
export async function orderBy(
  script: Resource,
  call: readonly string[],
  { since, isOfMonitor }: { readonly since: Millis; readonly isOfMonitor: boolean },
): Promise<Unleased | undefined> {
  if (!isJudgedScript(script)) return undefined;
  const [unit] = await unleasedAmong(script, namesToStart(call), since);
  if (unit !== undefined) return orderOf(unit);
  if (isUsersOrder(call)) return ofNewUnits(["systemctl --user start "])[0];
  return makesLastingUnit(call, isOfMonitor) ? ofNewUnits(["systemd-run "])[0] : undefined;
}
