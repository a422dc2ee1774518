/** What a run prints. Pure. */
import type { Outcome } from "./job.ts";

export interface LeftOut {
  readonly files: readonly string[];
  /** Why they did not run, and how to run them. */
  readonly why: string;
}

export function progress({ name, passed, failed, seconds, output }: Outcome, verbose: boolean): string {
  const isGood = failed.length === 0;
  const counts = isGood ? `${passed} passed` : `${passed} passed, ${failed.length} failed`;
  const line = `${isGood ? "ok    " : "FAILED"} ${name} (${counts}, ${seconds.toFixed(1)} s)`;
  return isGood && !verbose ? line : `${line}\n${output}`;
}

export function summary(outcomes: readonly Outcome[], leftOut: readonly LeftOut[], seconds: number): string {
  const passed = outcomes.reduce((sum, outcome) => sum + outcome.passed, 0);
  const failed = outcomes.flatMap(({ name, failed, reasons }) =>
    failed.map((test) => [`  ${name}: ${test}`, reasons?.get(test) ?? []].flat().join("\n    ")),
  );
  const whole = Math.round(seconds);
  return [
    "\n── summary",
    ...leftOut.flatMap(({ files, why }) => [`Left out: ${why}`, ...files.map((file) => `  ${file}`)]),
    ...(failed.length > 0 ? ["Failed:", ...failed] : []),
    `Duration: ${Math.floor(whole / 60)} min ${whole % 60} s`,
    `${passed} passed, ${failed.length} failed`,
  ].join("\n");
}
