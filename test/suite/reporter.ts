/** A reporter for node:test that writes one line of JSON for each test, so that no count is read from prose. */
import type { TestEvent } from "node:test/reporters";

export interface Verdict {
  readonly name: string;
  readonly passed: boolean;
  /** The beginning of its error, on one line. */
  readonly reason?: string;
}

const REASON_MAX = 400;

/** The last line. A file that exits before its tests have ended lacks it. */
export const END = "end";

export default async function* verdicts(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  for await (const { type, data } of events) {
    if (type !== "test:pass" && type !== "test:fail") continue;
    // A skipped test did not run, so it counts as failed.
    const skipped = Boolean(data.skip) || Boolean(data.todo);
    const passed = type === "test:pass" && !skipped;
    // A suite is no test, but its hooks can fail.
    if (passed && data.details.type === "suite") continue;
    const { error } = data.details as { readonly error?: Error & { readonly failureType?: string } };
    if (error?.failureType === "subtestsFailed") continue;
    const reason = error?.message.replace(/\s+/g, " ").slice(0, REASON_MAX);
    const name = skipped ? `${data.name} (skipped)` : data.name;
    const verdict: Verdict = { name, passed, ...(reason && { reason }) };
    yield `${JSON.stringify(verdict)}\n`;
  }
  yield `${END}\n`;
}
