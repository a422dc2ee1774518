/** Lends a member's tag to its tasks, so that what they leave in a login session ends with that member (G14). */
import { mkdirSync, readdirSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { processesIn } from "../cgroup.ts";
import { RUNTIME_UNITS, systemctl } from "../systemctl.ts";
import { attempt, hasDefaultSlack } from "../tags.ts";
import { monotonicNow, reloadSystemd, type UnitState } from "../unit.ts";

const folderOf = (unit: string): string => join(RUNTIME_UNITS, `${unit}.d`);

const dropInsOf = (unit: string, tag: number): string[] =>
  attempt(() => readdirSync(folderOf(unit)), []).flatMap((name) =>
    new RegExp(`^zz-task-\\d+-${tag}\\.conf$`).test(name) ? join(folderOf(unit), name) : [],
  );

/** systemd forgets an idle unit that no other names, and reads its files again by itself. */
async function takeEffect(units: readonly string[], isOutdated: (slack: number) => boolean): Promise<void> {
  if (units.length === 0) return;
  const slacks = await systemctl(["show", "--value", "--property=TimerSlackNSec", "--", ...units]);
  if (slacks.match(/\d+/g)?.map(Number).some(isOutdated)) await reloadSystemd();
}

/** Of several members, the last to ask has its way, because systemd reads drop-ins in the order of their names. */
export async function tagTasks(tasks: ReadonlyMap<string, UnitState>, tag: number): Promise<void> {
  const name = `zz-task-${String(monotonicNow()).padStart(13, "0")}-${tag}.conf`;
  const text = `# Leasehold ends this task with the member that uses it, and then removes this file.
[Service]
TimerSlackNSec=${tag}
LimitLOCKS=${tag}:infinity
`;
  // A name that a script has computed is learnt only from the call.
  for (const pid of [...tasks.values()].flatMap(({ cgroup }) => processesIn(cgroup)).filter(hasDefaultSlack))
    attempt(() => writeFileSync(`/proc/${pid}/timerslack_ns`, String(tag)), undefined);
  const units = [...tasks].flatMap(([unit, { file }]) =>
    file === "transient" || dropInsOf(unit, tag).length > 0 ? [] : unit,
  );
  for (const unit of units) {
    mkdirSync(folderOf(unit), { recursive: true });
    writeFileSync(join(folderOf(unit), name), text);
  }
  await takeEffect(units, (slack) => slack !== tag);
}

export async function untagTasks(tasks: readonly string[], tag: number): Promise<void> {
  const units = [...new Set(tasks)].filter((unit) => dropInsOf(unit, tag).length > 0);
  for (const unit of units) {
    for (const file of dropInsOf(unit, tag)) rmSync(file);
    attempt(() => rmdirSync(folderOf(unit)), undefined);
  }
  await takeEffect(units, (slack) => slack === tag);
}
