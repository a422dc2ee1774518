/** The combined result of many seeds. */
import { chosenRelease, FIRST_RELEASE } from "../upgrade/released.ts";
import type { Profile } from "./scene.ts";
import type { SeedResult } from "./seed.ts";
import { addSeen, blank, nothingSeen, type Seen, type SeenName } from "./seen.ts";

export interface Report {
  seeds: number;
  events: number;
  violations: { seed: number; invariant: string; detail: string }[];
  seen: Seen;
  lost: Record<string, number>;
  simulatedSeconds: number;
  slowestHealing: { seed: number; ms: number };
  seconds: number;
}

export const emptyReport = (): Report => ({
  seeds: 0,
  events: 0,
  violations: [],
  seen: nothingSeen(),
  lost: {},
  simulatedSeconds: 0,
  slowestHealing: { seed: 0, ms: 0 },
  seconds: 0,
});

function addLost(into: Record<string, number>, from: Readonly<Record<string, number>>): void {
  for (const [name, count] of Object.entries(from)) into[name] = (into[name] ?? 0) + count;
}

export function addSeed(report: Report, result: SeedResult): void {
  report.seeds++;
  report.events += result.events;
  report.simulatedSeconds += result.time / 1_000;
  addSeen(report.seen, result.seen);
  addLost(report.lost, result.lost);
  const first = result.violations[0];
  if (first !== undefined) {
    report.violations.push({ seed: result.seed, invariant: first.invariant, detail: first.detail });
  }
  if (result.healed !== null && result.healed > report.slowestHealing.ms) {
    report.slowestHealing = { seed: result.seed, ms: Math.round(result.healed) };
  }
}

export function addReport(into: Report, from: Report): void {
  into.seeds += from.seeds;
  into.events += from.events;
  into.simulatedSeconds += from.simulatedSeconds;
  into.seconds += from.seconds;
  into.violations.push(...from.violations);
  addSeen(into.seen, from.seen);
  addLost(into.lost, from.lost);
  if (from.slowestHealing.ms > into.slowestHealing.ms) into.slowestHealing = from.slowestHealing;
}

/** Counters that need voter changes or lost disks, which do not occur during an upgrade from the first release. */
const OF_OTHER_VOTERS: ReadonlySet<SeenName> = new Set([
  "refusedStarts",
  "oldImages",
  "outgrown",
  "readmissions",
  "callers",
  "joins",
  "promotions",
  "demotions",
  "removals",
  "joints",
  "replacements",
]);

/** The counters that stayed zero and should not. */
export function asked(seen: Seen, profile: Profile): SeenName[] {
  if (profile === "fenced") return (["shots", "switchedOn"] as const).filter((name) => seen[name] === 0);
  const names = blank(seen, profile === "two-nodes");
  return profile === "two-releases" && chosenRelease() === FIRST_RELEASE
    ? names.filter((name) => !OF_OTHER_VOTERS.has(name))
    : names;
}

/** The required situations that did not occur. In `beyond-rho`, the loss of P1 is one. */
export function notSeen({ seen, lost }: Report, profile: Profile): string[] {
  return [
    ...asked(seen, profile),
    ...(profile === "beyond-rho" && lost.P1 === undefined && lost["P1 right"] === undefined
      ? ["the loss of P1"]
      : []),
  ];
}

/** The exit code: 1 after a violation, or if a required situation never occurred. */
export const verdict = (report: Report, profile: Profile, missed = notSeen(report, profile)): 0 | 1 =>
  report.violations.length > 0 || missed.length > 0 ? 1 : 0;
