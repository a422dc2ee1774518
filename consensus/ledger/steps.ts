/** Long work as a generator that yields wherever it may be interrupted. daemon/slices.ts runs it in slices. */
import type { GroupSpec } from "./types.ts";

export type Steps<Result = void> = Generator<void, Result, void>;

/** Runs the work without a pause. */
export function atOnce<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

const MEMBERS_IN_STEP = 100;

/** Visits the groups in order. An ordinary document takes one step. */
export function* eachGroup(groups: Iterable<GroupSpec>, visit: (group: GroupSpec) => void): Steps {
  let members = 0;
  for (const group of groups) {
    visit(group);
    members += group.members.length;
    if (members < MEMBERS_IN_STEP) continue;
    members = 0;
    yield;
  }
}
