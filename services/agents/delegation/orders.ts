/**
 * A member that answers by its own stop may have systemd start only what is known to need no stop (G14). No node can
 * follow all that another unit leads to, so any other call is an order, and needs the operator's word.
 */
import type { Millis } from "../../../consensus/core/types.ts";
import { hasOwnGuard } from "../reserved.ts";
import { hasBootedBy, hasSystemd, systemctl } from "../systemctl.ts";
import { monotonicNow, plainStates, type UnitState } from "../unit.ts";
import { isOfBoot, listProperty, property } from "../unitstate.ts";
import { makesLastingUnit, namesToStart, unitsStartedBy } from "./askedunits.ts";
import { isHelper, isOfSystem } from "./begununits.ts";
import { allLinks, disableSince, type Link } from "./enabledunits.ts";
import { describeLaterUnleased, handOver, handOvers, type Unleased } from "./unleased.ts";
import { isUsersOrder } from "./userunits.ts";

/** A monitor or a reload may make a link to the boot this long before it starts that unit. */
export const LINK_MS: Millis = 10_000;

const ITS_STOP_ENDS_ALL = "its stop ends all that follows from that call";

/** It stands for other units on each node. */
const isPattern = (name: string): boolean => /[*?[]/.test(name);

const stemOf = (unit: string): string => unit.replace(/(@.*)?\.service$/, "");

const isAsPackaged = ({ isSites, dropIns = [] }: UnitState): boolean =>
  !isSites && dropIns.every((path) => /^(\/usr)?\/lib\/|leasehold[^/]*$/.test(path));

const BY_LINK = ["WantedBy", "RequiredBy", "UpheldBy"];
const BY_TEXT = ["BoundBy", "TriggeredBy", "OnSuccessOf"];

/** systemd also lists a link that the member has made, even after the node has taken it away. */
async function startsAtEachBoot(
  name: string,
  links: readonly Link[],
  below: readonly string[] = [],
): Promise<boolean> {
  const text = await systemctl([
    "show",
    `--property=Id,Names,UnitFileState,${BY_LINK},${BY_TEXT}`,
    "--",
    name,
  ]);
  const unit = property("Id", text);
  if (hasOwnGuard(unit)) return false;
  const names = listProperty(text, "Names");
  const own = links.filter((link) => names.includes(link.unit));
  async function lastsFor(owner: string): Promise<boolean> {
    if (own.some((link) => link.lasts && (link.owner === owner || isOfBoot(link.owner)))) return true;
    if (own.some((link) => link.owner === owner)) return false;
    if (/^(static|generated)$/.test(property("UnitFileState", text))) return true;
    const written = await systemctl(["cat", "--", owner]).catch(() => "");
    return names.some((each) => written.includes(each.replace(/@.*/, "@")));
  }
  for (const owner of listProperty(text, ...BY_LINK, ...BY_TEXT).filter((each) => !below.includes(each))) {
    if (!listProperty(text, ...BY_TEXT).includes(owner) && !(await lastsFor(owner))) continue;
    if (isOfBoot(owner) || (await startsAtEachBoot(owner, links, [...below, unit]))) return true;
  }
  return false;
}

const CONDITION = /^\s*((Condition|Assert)\w+|ExecCondition)\s*=\s*\S/m;

/** An enabled unit that was down after the boot, and has a condition which the member may have made true. */
async function maySkipBoot(unit: string, state: UnitState, since: Millis): Promise<boolean> {
  const hasRun = state.stoppedAt >= since || (state.active !== "inactive" && state.startedAt < since);
  if (hasRun || state.triggers.length > 0 || !(await hasBootedBy(since))) return false;
  return CONDITION.test(await systemctl(["cat", "--", unit]).catch(() => ""));
}

/** A target of the boot also starts what has been linked to it since. */
const newlyWantedBy = (targets: readonly string[], links: readonly Link[]): string[] =>
  links.flatMap(({ owner, unit, lasts }) =>
    !lasts && targets.some((each) => each === owner || /^(default|graphical|multi-user)\.target$/.test(each))
      ? unit
      : [],
  );

export interface Caller {
  /** The units of its package, without `.service`. The node reserves them, and stops them with it (R15). */
  readonly own: readonly string[];
  /** When its start began, by systemd's clock. */
  readonly since: Millis;
}

/** Throws if systemd does not answer. */
async function orderedAmong(names: readonly string[], { own, since }: Caller): Promise<string[]> {
  const ordered = names.filter(isPattern);
  const links = names.length === 0 ? [] : await allLinks(since);
  const plain = [
    ...names.filter((name) => !ordered.includes(name)),
    ...newlyWantedBy(names.filter(isOfBoot), links),
  ];
  for (const [name, state] of plain.length === 0 ? [] : await plainStates(plain)) {
    const [unit = name] = state.names;
    const startsNothing = !state.loaded && state.active === "inactive";
    if (startsNothing || isOfBoot(unit) || hasOwnGuard(unit) || isOfSystem(unit, state)) continue;
    const isKnown = isAsPackaged(state) && (own.includes(stemOf(unit)) || isHelper(unit));
    if (isKnown) continue;
    if (!(await startsAtEachBoot(unit, links)) || (await maySkipBoot(unit, state, since))) ordered.push(unit);
  }
  return ordered;
}

const orderOf = (unit: string): Unleased => ({
  name: unit,
  fault:
    `it has systemd start ${unit}, which needs no lease. ` +
    "Make that a member, or enable it without a condition if each node may run it",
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

export interface Order {
  /** Why the member is refused. */
  readonly why: string;
  /** Those that are known by name. */
  readonly units: readonly string[];
}

/** Null if the call is no order. A link that would hide it next time is removed. Throws if systemd does not answer. */
export async function orderIn(call: readonly string[], caller: Caller): Promise<Order | null> {
  const ordered = await orderedAmong(namesToStart(call), caller);
  const units = ordered.filter((unit) => !isPattern(unit));
  await disableSince(units, caller.since).catch(() => []);
  if (ordered[0] !== undefined) return { why: describeLaterUnleased(orderOf(ordered[0])), units };
  const client = isUsersOrder(call) ? "systemctl --user" : makesLastingUnit(call) ? "systemd-run" : null;
  return client && { why: describeLaterUnleased(handOver(client, ITS_STOP_ENDS_ALL)), units };
}
