/**
 * An sbd that ends in order disarms its watchdog, and its machine runs on. A node that is cut off can say so only on
 * sbd's own disks: by a second slot, which `strict.py` reads (R8). systemd writes it, because the daemon may hang.
 */
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { RUNTIME_UNITS } from "../../services/agents/systemctl.ts";
import { attempt } from "../../services/agents/tags.ts";
import { reloadSystemd, type UnitState, unitState } from "../../services/agents/unit.ts";

const SCRIPT = "/run/leasehold-sbd-stopped";
const DROP_IN = `# Tells the other nodes of Leasehold that a message on sbd's disks no longer switches this machine off.
[Service]
ExecStopPost=-+/bin/sh ${SCRIPT}
`;

export const markOf = (slot: string): string => `${slot}.stopped`;

const quoted = (words: readonly string[]): string =>
  words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(" ");

/** Only the message `exit` is written without a wait. A killed sbd leaves its watchdog armed. Pure. */
export const markingScript = (disks: readonly string[], slots: readonly string[]): string => `\
case $EXIT_CODE in killed | dumped) exit 0 ;; esac
for disk in ${quoted(disks)}; do
  for slot in ${quoted(slots.map(markOf))}; do
    timeout -s KILL 20 sh -c 'sbd -d "$0" allocate "$1" && sbd -d "$0" message "$1" exit' "$disk" "$slot"
  done &
done
wait
`;

function put(path: string, text: string): boolean {
  if (attempt(() => readFileSync(path, "utf8"), "") === text) return false;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  // systemd complains of any other mode at each reading.
  chmodSync(path, 0o644);
  return true;
}

/** Such a unit runs no ExecStopPost= when sbd ends by itself, as on the message `exit`. Pure. */
export const outlastsSbd = (
  { remainsAfterExit, mainPid }: Pick<UnitState, "remainsAfterExit" | "mainPid">,
  pids: readonly string[],
): boolean => remainsAfterExit === true || (mainPid !== 0 && !pids.includes(String(mainPid)));

/** Has the unit of sbd leave the mark when it stops. Throws if that cannot be set up. */
export async function markAtStop(
  unit: string,
  pids: readonly string[],
  disks: readonly string[],
  slots: readonly string[],
): Promise<void> {
  if (outlastsSbd(await unitState(unit), pids))
    throw new Error(
      `${unit} outlasts it; give that unit Type=forking and a PIDFile=, and no RemainAfterExit=`,
    );
  const path = join(RUNTIME_UNITS, `${unit}.d`, "leasehold-sbd.conf");
  put(SCRIPT, markingScript(disks, slots));
  if (put(path, DROP_IN)) chmodSync(dirname(path), 0o755);
  if (!(await unitState(unit)).dropIns.includes(path)) await reloadSystemd();
}

/** Those of the slots that this answer of `sbd list` shows as marked. Pure. */
export const markedIn = (list: string, slots: readonly string[]): string[] =>
  slots.filter((slot) =>
    list.split("\n").some((line) => {
      const [, name, message] = line.toLowerCase().split("\t");
      return name === markOf(slot).toLowerCase() && message === "exit";
    }),
  );
