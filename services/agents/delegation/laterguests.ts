/** Finds a guest in the texts of a member that `apply` has taken without one. They can change at any time (G8). */
import { guestFault } from "../unguarded.ts";
import { describeUnended, isProvenRun, unendedAmong } from "./namedcontainers.ts";
import { shellStepsIn } from "./texts.ts";

export const describeLaterGuest = (step: string): string =>
  `${describeUnended(step)} to an apply on this node`;

/** Why `apply` would refuse a member with these command lines now, or null. */
export async function laterGuestIn(
  commands: readonly (readonly string[])[],
  isHard: boolean,
): Promise<string | null> {
  if (!isHard) return guestFault(await shellStepsIn(commands));
  const step = unendedAmong(await shellStepsIn(commands.filter((each) => !isProvenRun(each))));
  return step === undefined ? null : describeLaterGuest(step);
}
