/**
 * Notes the timers, paths and sockets among the parts of a member. An edit can take one out of the unit. It
 * then stays active, and would go on starting its job after the member's stop (G8).
 */
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import type { Millis } from "../../consensus/core/types.ts";
import type { ServiceFiles } from "./files.ts";
import { systemctl } from "./systemctl.ts";
import { plainStates, runs, stateWithin } from "./unit.ts";
import { startsAtBoot } from "./unitstate.ts";

export const armedIn = ({ armed }: ServiceFiles): string[] =>
  existsSync(armed) ? readFileSync(armed, "utf8").split("\n").filter(Boolean) : [];

export function noteArmed(files: ServiceFiles, triggers: readonly string[]): void {
  const known = triggers.length === 0 ? [] : armedIn(files);
  const lines = triggers.flatMap((unit) => (known.includes(unit) ? [] : `${unit}\n`));
  if (lines.length > 0) appendFileSync(files.armed, lines.join(""), { mode: 0o600 });
}

/**
 * Leaves the unit's present ones to its own stop, those of `others` to theirs, and those that the boot now starts.
 * Throws if one does not stop.
 */
export async function stopFormerTriggers(
  { files, others }: { readonly files: ServiceFiles; readonly others: () => readonly ServiceFiles[] },
  unit: string,
  timeout: Millis,
): Promise<void> {
  const noted = armedIn(files);
  if (noted.length === 0) return;
  const { armed = [] } = await stateWithin(unit, timeout);
  const taken = [...armed, ...others().flatMap(armedIn)];
  await disarm(
    noted.filter((each) => !taken.includes(each)),
    timeout,
  );
}

/** Call it before these units are freed. A start that a standby has skipped has still started their triggers (R15). */
export async function stopTriggersOf(units: readonly string[]): Promise<void> {
  const isTemplate = (unit: string): boolean => unit.endsWith("@.service");
  const plain = units.filter((unit) => !isTemplate(unit));
  const states = plain.length === 0 ? [] : [...(await plainStates(plain)).values()];
  const sockets = units.filter(isTemplate).map((unit) => unit.replace(/@\.service$/, ".socket"));
  await disarm([...new Set([...states.flatMap(({ triggers }) => triggers), ...sockets])]);
}

async function disarm(triggers: readonly string[], timeout?: Millis): Promise<void> {
  if (triggers.length === 0) return;
  const active = [...(await plainStates(triggers))].filter(
    ([, state]) => runs(state) && !startsAtBoot(state),
  );
  if (active.length > 0) await systemctl(["stop", "--", ...active.map(([each]) => each)], timeout);
}
