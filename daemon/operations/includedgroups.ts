/** Requests that name a group which is part of another, because the two share an address. */
import type { Ledger } from "../../consensus/ledger/types.ts";

/** The group that has the lease of `name`. */
export const wholeGroupOf = ({ document }: Ledger, name: string): string =>
  document?.groups.find(({ includes }) => includes?.some((each) => each === name))?.name ?? name;

/** Stopping a part would stop groups that the operator has not named. Null if `name` is not a part. */
export function whyNotAlone(ledger: Ledger, name: string, verb: string): string | null {
  const whole = wholeGroupOf(ledger, name);
  if (whole === name) return null;
  return `${name} shares an address with ${whole} and runs as part of it; for both: leasehold ${verb} ${whole}`;
}
