/** The scripts that 0.5.0 has started. No start has shown that their guard reaches their service (G14). */
import { join } from "node:path";
import { isPopulated } from "../cgroup.ts";
import { unitsAtWork } from "../delegation/begununits.ts";
import { unitsWrappedBy } from "../delegation/wrappedunits.ts";
import { groupOf } from "../files.ts";
import { mayWrapUnits, programOf } from "./kinds.ts";
import type { ResourceRecord } from "./records.ts";

/** Why one of them must not be adopted, or null. `groups` accept the proof `guard`. */
export async function whyUntried(
  records: readonly ResourceRecord[],
  home: string,
  groups: readonly string[],
): Promise<string | null> {
  for (const { spec, phase, mayHaveUnit } of records) {
    const [{ name }, group] = [spec, groupOf(spec.name)];
    if (phase !== "up" || mayHaveUnit !== undefined || !groups.includes(group) || !mayWrapUnits(spec))
      continue;
    const wrapped = await unitsWrappedBy([[programOf(spec), "start"]], [[programOf(spec), "stop"]]);
    const server = (await unitsAtWork(wrapped, new Map())).find(({ state }) => state?.type !== "oneshot");
    if (server !== undefined)
      return (
        `${name} has systemd run ${server.unit}, where no guard ends it with the lease; ` +
        `write {unit: ${server.unit}} in its place, and reload again`
      );
    if (!isPopulated(join(home, name)))
      return (
        `${name} has no process under its guard, and only a new start shows whether its service ends with the ` +
        `lease; run \`leasehold move ${group}\` and reload again, or run \`systemctl restart leaseholdd\``
      );
  }
  return null;
}
