/** What `--force` overrules beyond a document's text. It overrules all of it at once, so a refusal names all (X3). */

import { activeFault } from "../../consensus/ledger/activemembers.ts";
import { weakenedBy } from "../../consensus/ledger/outlets.ts";
import { groupSpecOf } from "../../consensus/ledger/query.ts";
import type { ClusterDocument, Ledger } from "../../consensus/ledger/types.ts";
import { describeSuppliesApart, withSuppliesApart } from "../../fencing/devices/supplies.ts";
import { reliesOnGuard } from "../outliving/units.ts";
import { memberOfEntry } from "../outliving/unleased.ts";
import type { AskUnits } from "./peerunits.ts";
import { unprobedMembers } from "./unprobed.ts";

interface Forcible {
  /** Without `--force`. */
  readonly refusals: readonly string[];
  /** With it. */
  readonly warnings: readonly string[];
}

export async function forcibleIn(
  ledger: Ledger,
  next: ClusterDocument,
  askUnits: AskUnits,
): Promise<Forcible> {
  const active = ledger.active.flatMap(
    (record) => activeFault({ ...ledger, active: [record] }, next, { force: false }) ?? [],
  );
  const unprobed = await unprobedMembers(ledger, next, askUnits);
  const weakened = weakenedBy(ledger.outlets, ledger.document, next).map(
    (node) =>
      `${node} has passed its test with more outlets in a level, or with longer times, and might now run on ` +
      `after its "off". If a test had failed before, it cannot be fenced until the next. ` +
      `Repeat leasehold fence test ${node} --really after this change`,
  );
  const apart = withSuppliesApart(next, ledger.document).map(describeSuppliesApart);
  return {
    refusals: [
      ...new Set(active),
      ...unprobed.map((text) => `${text}, and add --force`),
      ...weakened.map((text) => `${text}, which needs --force`),
      ...apart.map((text) => `${text}. If each alone cuts all its power, add --force`),
    ],
    warnings: [...unprobed, ...weakened, ...apart],
  };
}

/** The members in force that the `forced` document would no longer check for guests (G8). */
const describeExcusedGuests = (ledger: Ledger, forced: ClusterDocument): string[] =>
  forced.groups
    .filter((group) => !reliesOnGuard(group))
    .flatMap(({ name: group, members, guarded }) =>
      members
        .filter(({ name }) => groupSpecOf(ledger, group)?.guarded?.includes(name) && !guarded?.includes(name))
        .map(
          ({ name }) =>
            `--force is also your word that any container or virtual machine of ${group}.${name} ` +
            "keeps a disk of the group busy",
        ),
    );

/** What a `--force` for another reason would allow the members in force. */
export const describeExcused = (ledger: Ledger, forced: ClusterDocument): string[] => [
  ...describeExcusedGuests(ledger, forced),
  ...forced.groups.flatMap(({ name, allowed = [] }) => {
    const was = groupSpecOf(ledger, name);
    return allowed
      .filter((entry) => !was?.allowed?.includes(entry) && was?.guarded?.includes(memberOfEntry(entry)))
      .map((entry) => `--force also lets the group ${name} have ${entry} without a lease`);
  }),
];
