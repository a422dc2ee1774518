/**
 * Running totals over this node's groups: which addresses are behind the gate, under which right, and for
 * which group. They let the holder renew the gate at each event without visiting every group. Pure.
 */
import { addressesOf, type GroupName, type GroupSpec } from "../consensus/ledger/types.ts";
import {
  addressesHere,
  type Contribution,
  type GroupGoal,
  type LocalGroup,
  type Right,
} from "./localgroup.ts";
import { isService, sameShape } from "./member.ts";
import { rightOf, type ServingBasis } from "./servingright.ts";

interface Sum {
  here: number;
  counting: number;
}

export interface ServedAddresses {
  readonly sums: Readonly<Record<Right, Sum>>;
  /** The groups that need the gate, not counting those carried over from the previous daemon. */
  own: number;
  /** How many groups have, or may have, this address on an interface. */
  readonly here: Map<string, number>;
  /** The groups whose goal names this address. */
  readonly wanting: Map<string, readonly LocalGroup[]>;
  /** The groups that have a service, in order of insertion. */
  readonly serving: Set<LocalGroup>;
}

const noSum = (): Sum => ({ here: 0, counting: 0 });

export const newServedAddresses = (): ServedAddresses => ({
  sums: { ours: noSum(), carried: noSum(), none: noSum() },
  own: 0,
  here: new Map(),
  wanting: new Map(),
  serving: new Set(),
});

/** Runs at each event, where a keyed lookup would cost more than the comparisons. */
export function sumOf({ sums }: ServedAddresses, right: Right): Sum {
  if (right === "ours") return sums.ours;
  return right === "carried" ? sums.carried : sums.none;
}

/** The spec that a goal serves or keeps. */
export const specOf = (goal: GroupGoal): GroupSpec | null =>
  goal.type === "serve" || goal.type === "keep" ? goal.spec : null;

/** Updates the group's contribution. Call it after computing its goal and after each step. */
export function recount(
  servedAddresses: ServedAddresses,
  basis: ServingBasis,
  local: LocalGroup,
  goal: GroupGoal,
): void {
  const before = local.contribution;
  const here = addressesHere(local);
  const opens = goal.type === "serve" && addressesOf(goal.spec).length > 0;
  const contribution: Contribution = {
    goal,
    right: rightOf(basis, local),
    here,
    counts: here.length > 0 || opens,
    carried: local.carried,
    serves: local.members.some(isService),
  };
  local.contribution = contribution;
  // Usually only the goal object is new.
  if (before === null || !sameSums(before, contribution)) {
    if (before !== null) add(servedAddresses, before, -1);
    add(servedAddresses, contribution, 1);
    countAddresses(servedAddresses, before?.here ?? [], here);
  }
  want(servedAddresses, local, before === null ? null : specOf(before.goal), specOf(goal));
  if (contribution.serves === (before?.serves ?? false)) return;
  if (contribution.serves) servedAddresses.serving.add(local);
  else servedAddresses.serving.delete(local);
}

const sameSums = (a: Contribution, b: Contribution): boolean =>
  a.right === b.right &&
  a.counts === b.counts &&
  a.carried === b.carried &&
  a.here.length === b.here.length &&
  a.here.every((ip, index) => ip === b.here[index]);

/** Moves the group's entries in `wanting` from the addresses of `before` to those of `spec`. */
function want(
  servedAddresses: ServedAddresses,
  local: LocalGroup,
  before: GroupSpec | null,
  spec: GroupSpec | null,
): void {
  if (spec === before || (spec !== null && before !== null && sameShape(before, spec))) return;
  const { wanting } = servedAddresses;
  for (const { ip } of before === null ? [] : addressesOf(before)) {
    const others = wanting.get(ip)?.filter((other) => other !== local) ?? [];
    if (others.length === 0) wanting.delete(ip);
    else wanting.set(ip, others);
  }
  for (const { ip } of spec === null ? [] : addressesOf(spec))
    wanting.set(ip, wanting.get(ip)?.concat(local) ?? [local]);
}

function add(servedAddresses: ServedAddresses, contribution: Contribution, by: 1 | -1): void {
  const sum = sumOf(servedAddresses, contribution.right);
  if (contribution.here.length > 0) sum.here += by;
  if (contribution.counts) sum.counting += by;
  if (contribution.counts && !contribution.carried) servedAddresses.own += by;
}

/** Addresses come in order, so the two lists mostly begin alike. */
function countAddresses(
  { here }: ServedAddresses,
  before: readonly string[],
  after: readonly string[],
): void {
  let alike = 0;
  while (alike < before.length && before[alike] === after[alike]) alike += 1;
  for (const ip of after.slice(alike)) here.set(ip, (here.get(ip) ?? 0) + 1);
  for (const ip of before.slice(alike)) {
    const count = here.get(ip)! - 1;
    if (count === 0) here.delete(ip);
    else here.set(ip, count);
  }
}

/** The groups whose goal names this address with this prefix. */
export function* ownersOf(
  servedAddresses: ServedAddresses,
  { ip, prefix }: { readonly ip: string; readonly prefix: number },
): Generator<LocalGroup> {
  for (const local of servedAddresses.wanting.get(ip) ?? []) {
    const spec = local.contribution === null ? null : specOf(local.contribution.goal);
    if (spec !== null && addressesOf(spec).some((each) => each.ip === ip && each.prefix === prefix))
      yield local;
  }
}

/** The groups that depend on whether this address is present. */
export function* concernedBy(
  servedAddresses: ServedAddresses,
  basis: ServingBasis,
  ip: string,
): Generator<GroupName> {
  const owner = basis.view.owners.get(ip);
  if (owner !== undefined) yield owner;
  for (const local of servedAddresses.wanting.get(ip) ?? []) yield local.name;
}
