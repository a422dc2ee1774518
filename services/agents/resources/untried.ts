/** The scripts that 0.5.0 has started. No start has shown that their guard reaches their service (G14). */
import type { ResourceSpec } from "../../port.ts";
import { unitsAtWork } from "../delegation/begununits.ts";
import { unitsWrappedBy } from "../delegation/wrappedunits.ts";
import { groupOf } from "../files.ts";
import { mayWrapUnits, programOf } from "./kinds.ts";
import type { ResourceRecord } from "./records.ts";

/** `groups` accept the proof `guard`. Only a later release records `mayHaveUnit`. */
export const untriedAmong = (records: readonly ResourceRecord[], groups: readonly string[]): ResourceSpec[] =>
  records.flatMap(({ spec, phase, mayHaveUnit }) =>
    phase === "up" && mayHaveUnit === undefined && groups.includes(groupOf(spec.name)) && mayWrapUnits(spec)
      ? spec
      : [],
  );

/** Why its next start would be refused, as far as its text shows that; or null. */
export async function foreseenRefusalOf(spec: ResourceSpec): Promise<string | null> {
  const wrapped = await unitsWrappedBy([[programOf(spec), "start"]], [[programOf(spec), "stop"]]);
  const { unit } =
    (await unitsAtWork(wrapped, new Map())).find(({ state }) => state?.type !== "oneshot") ?? {};
  return unit === undefined
    ? null
    : `${spec.name} has systemd run ${unit}, where no guard ends it with the lease; write {unit: ${unit}} in its place`;
}
