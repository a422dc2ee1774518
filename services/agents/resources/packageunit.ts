/** Finds the unit by which systemd would also start an agent's server at boot, as Debian's packages arrange (R15). */
import { basename } from "node:path";
import type { Resource } from "../../port.ts";
import { block, unblockAllBut } from "../blockedunits.ts";
import { isReserved } from "../reserved.ts";
import { enabledUnits } from "../storage/kernelfiles.ts";
import type { Operation } from "./agent.ts";

type Server = Resource & { readonly onlyProcesses?: boolean };

/** Where the unit does not have the agent's name. */
const UNITS: ReadonlyMap<string, readonly string[]> = new Map([
  ["apache", ["apache2", "httpd"]],
  ["mysql", ["mysql", "mysqld", "mariadb"]],
  ["pgsql", ["postgresql"]],
  ["redis", ["redis", "redis-server"]],
  ["rsyncd", ["rsync", "rsyncd"]],
]);

export function packageUnitsOf({ subject, onlyProcesses }: Server): readonly string[] {
  const agent = subject.replace(/.*:/, "").toLowerCase();
  return UNITS.get(agent) ?? (onlyProcesses ? [agent] : []);
}

/** `enabled` has the paths of the enabled units. */
export const enabledUnitOf = (server: Server, enabled: readonly string[]): string | undefined =>
  packageUnitsOf(server).find((unit) => enabled.some((path) => basename(path, ".service") === unit));

/** With settings of its own, the member may be a second instance beside the unit's. */
export const mayBeAnotherInstance = ({ parameters }: Server): boolean =>
  Object.keys(parameters).some((key) => /conf|data/.test(key));

/** The patrol reports the unit, so this has no objection of its own. */
export async function blockPackageUnit(server: Server, operation: Operation): Promise<null> {
  const name = enabledUnitOf(server, enabledUnits());
  // postgresql.service only pulls in the units that run the servers.
  const unit = name === "postgresql" ? "postgresql@.service" : `${name}.service`;
  if (name === undefined || mayBeAnotherInstance(server)) unblockAllBut([], server, operation);
  else if (!isReserved(unit)) block(unit, "Condition", server, operation);
  return null;
}
