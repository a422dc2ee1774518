/** The nodes that a shot at another must not stop. One that falls silent may be on that outlet (F3). */
import type { Millis, NodeId } from "../consensus/core/types.ts";
import type { Incarnation, Outlet } from "../consensus/ledger/types.ts";
import { describeOutlets } from "./evidence.ts";

export interface Bystander {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
  /** It has run at this time or later. */
  readonly ranAt: Millis;
}

/** A shot whose bystanders stayed silent until its outlets were switched on. */
export interface Stray {
  /** Of the target. */
  readonly incarnation: Incarnation;
  readonly revision: number;
  readonly outlets: readonly Outlet[];
  readonly bystanders: readonly Bystander[];
  /** The outlets had passed their test. This shot ends that pass. */
  readonly wereProven: boolean;
}

/** What the ledger is to keep of a stray shot (F10). */
export interface StrayFinding {
  readonly type: "stray";
  readonly node: NodeId;
  readonly outlets: readonly Outlet[];
  readonly finding: "failed" | "wrong";
  readonly hit: readonly NodeId[];
}

/** Those that have not run throughout: they are not heard with the same incarnation, or have not run since `after`. */
export const unheard = (
  bystanders: readonly Bystander[],
  heard: readonly Bystander[],
  after: Millis = Number.NEGATIVE_INFINITY,
): Bystander[] =>
  bystanders.filter(
    ({ node, incarnation }) =>
      !heard.some((each) => each.node === node && each.incarnation === incarnation && each.ranAt > after),
  );

export const isAmong = (bystanders: readonly Bystander[], { node }: Bystander): boolean =>
  bystanders.some((each) => each.node === node);

export const describeStray = (
  { bystanders, outlets }: Pick<Stray, "bystanders" | "outlets">,
  target: NodeId,
): string =>
  `${bystanders.map(({ node }) => node).join(" and ")} fell silent when ${describeOutlets(outlets)} was ` +
  `switched off, so that may not feed ${target}: check its power in the document`;
