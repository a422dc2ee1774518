/** Finds what a revision adds that a silent node or a witness may run now, or start at its boot (X3). */
import { currentSession, nodeSpecOf } from "../../consensus/ledger/query.ts";
import type { ClusterDocument, GroupSpec, Ledger, NodeSpec } from "../../consensus/ledger/types.ts";
import { startableIn } from "../../consensus/ledger/uncleared.ts";
import { mayBeActive } from "../../services/agents/processless.ts";
import { packageUnitsOf } from "../../services/agents/resources/packageunit.ts";
import type { UnitState } from "../../services/agents/unit.ts";
import type { AskUnits } from "./peerunits.ts";

const unitsIn = ({ members }: GroupSpec): string[] =>
  members.flatMap((member) => {
    if (member.type === "unit") return member.unit;
    return member.type === "resource" && member.kind === "lsb"
      ? packageUnitsOf(member).map((name) => `${name}.service`)
      : [];
  });

/** A witness may run a web server of its own, so only groups with hard proofs concern it. */
function addedFor(
  { name, role }: NodeSpec,
  ledger: Ledger,
  next: ClusterDocument,
  list: (group: GroupSpec) => string[],
): string[] {
  const listOf = (document: ClusterDocument | null) =>
    new Set(document?.groups.filter(({ proofs }) => role !== "witness" || proofs === "hard").flatMap(list));
  // A node that becomes a witness gives its reservations up.
  const isNewWitness = role === "witness" && nodeSpecOf(ledger, name)?.role !== "witness";
  const known = listOf(isNewWitness ? null : ledger.document);
  return [...listOf(next)].filter((each) => !known.has(each));
}

const isInUse = (state: UnitState): boolean =>
  mayBeActive(state) || state.file === "enabled" || state.wantedBy.length > 0;

/** A sentence for each finding. `--force` overrules them. */
export async function unprobedMembers(
  ledger: Ledger,
  next: ClusterDocument,
  askUnits: AskUnits,
): Promise<string[]> {
  const found: string[] = [];
  for (const node of next.nodes) {
    const { name, role } = node;
    const isLive = currentSession(ledger, name) !== null;
    const unprobed = isLive ? [] : addedFor(node, ledger, next, startableIn);
    if (unprobed.length > 0)
      found.push(
        `${name} is silent and cannot probe the ${unprobed.join(", the ")}; ` +
          "start its daemon, or make sure that it does not use that, also at boot",
      );
    const units = isLive && role === "witness" ? addedFor(node, ledger, next, unitsIn) : [];
    for (const [unit, state] of units.length === 0 ? [] : ((await askUnits([name], units)).get(name) ?? []))
      if (isInUse(state))
        found.push(
          `the witness ${name} runs ${unit}, would start it, or has failed to stop it; ` +
            `disable and stop it there, and see: systemctl status ${unit}. ` +
            "Or make sure that it uses no shared disk",
        );
  }
  return found;
}
