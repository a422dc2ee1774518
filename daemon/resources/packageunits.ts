/** Reports the units that would do a resource's work: an agent's server (R15), or a mount (X5). */

import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { describeBlockedJobs } from "../../services/agents/blockedunits.ts";
import {
  enabledUnitOf,
  mayBeAnotherInstance,
  startedAtBoot,
} from "../../services/agents/resources/packageunit.ts";
import { resourcesIn } from "../../services/resources.ts";
import type { Foreign } from "../machine/foreign.ts";

export function enabledPackageUnits(document: ClusterDocument, enabled = startedAtBoot): Foreign[] {
  const agents = resourcesIn(document).flatMap(({ group, specs }) =>
    specs.filter(({ kind }) => kind === "ocf").map((spec) => ({ group, spec })),
  );
  const atBoot = agents.length === 0 ? [] : enabled();
  return agents.flatMap(({ group, spec }) => {
    const unit = enabledUnitOf(spec, atBoot);
    if (unit === undefined) return [];
    const { name } = spec;
    const mayDiffer = mayBeAnotherInstance(spec);
    const text =
      `${unit}.service is enabled, and ${mayDiffer ? "may" : "would"} start the server of ${name} at boot ` +
      `without a lease; ${mayDiffer ? "unless that is another instance, " : ""}run: systemctl disable --now ${unit}`;
    return { group, address: null, text, ...(mayDiffer && { advice: true }) };
  });
}

/** Nothing else tells a person why a backup no longer runs (X5). */
export function blockedJobs(document: ClusterDocument): Foreign[] {
  const groups = resourcesIn(document);
  if (describeBlockedJobs(groups.flatMap(({ specs }) => specs)).length === 0) return [];
  return groups.flatMap(({ group, specs }) =>
    describeBlockedJobs(specs).map((text) => ({ group, address: null, text, advice: true }) as const),
  );
}
