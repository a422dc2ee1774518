/**
 * Finds what a task has left in a login session or another scope (G14). Several members may use one task, so it has a
 * tag of its own. That stays until the next boot, because each change may need a reload of systemd.
 */
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { LeaseholdError } from "../../../errors.ts";
import { processesIn, signalAll, waitEmpty } from "../cgroup.ts";
import { endEscapees, relaysAmong } from "../escapees.ts";
import { filesOf } from "../files.ts";
import { RUNTIME_UNITS, systemctl } from "../systemctl.ts";
import { attempt, emptyMember, hasDefaultSlack, OF_TASK, scopesOf, tagOf } from "../tags.ts";
import { reloadSystemd, type UnitState } from "../unit.ts";
import { sharedPoll } from "../unitpoll.ts";
import { instanceOf } from "./askedunits.ts";
import { TRANSIENT } from "./begununits.ts";

/** It sorts before a reservation, whose tag must win if the task becomes a member. */
const DROP_IN = "zy-leasehold-task.conf";
const KILL_MS: Millis = 5000;

export const tagOfTask = (runtimeDirectory: string, unit: string): number =>
  tagOf(runtimeDirectory, OF_TASK + unit);

/** Whether the tag of `owner` is the member's own, or that of one of its tasks. */
export const isTagOf = (runtimeDirectory: string, member: string, owner: string | null): boolean =>
  owner === member ||
  (owner?.startsWith(OF_TASK) === true &&
    attempt(() => readFileSync(filesOf(runtimeDirectory, member).tasks, "utf8"), "").includes(
      `\ntag ${tagOf(runtimeDirectory, owner)}\n`,
    ));

const dropInWith = (
  tag: number,
): string => `# By these, Leasehold finds what this task leaves in a login session.
[Service]
TimerSlackNSec=${tag}
LimitLOCKS=${tag}:infinity
`;

const reloadForAll = sharedPoll(() => reloadSystemd().then(() => new Map()), 0);

/** A task may be a template. The `passing` never start again, so only their processes get the tag. */
export async function tagTasks(
  runtimeDirectory: string,
  tasks: ReadonlyMap<string, UnitState>,
  passing: readonly string[] = [],
): Promise<void> {
  const changed: string[] = [];
  for (const [unit, { cgroup, dropIns, file }] of tasks) {
    // There, systemd removes the file with the unit.
    const folder = file === "transient" ? TRANSIENT : RUNTIME_UNITS;
    const [tag, path] = [tagOfTask(runtimeDirectory, unit), join(folder, `${unit}.d`, DROP_IN)];
    // A name that a script has computed is learnt only from the call.
    for (const pid of processesIn(cgroup).filter(hasDefaultSlack))
      attempt(() => writeFileSync(`/proc/${pid}/timerslack_ns`, String(tag)), undefined);
    const isInForce =
      dropIns.includes(path) && attempt(() => readFileSync(path, "utf8"), "") === dropInWith(tag);
    if (isInForce || passing.includes(unit)) continue;
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, dropInWith(tag));
    // systemd complains of any other mode at each reading.
    chmodSync(dirname(path), 0o755);
    chmodSync(path, 0o644);
    changed.push(unit);
  }
  if (changed.length === 0) return;
  // systemd forgets an idle unit that no other names, and reads its files again by itself.
  const slacks = await systemctl([
    "show",
    "--value",
    "--property=TimerSlackNSec",
    "--",
    ...changed.map(instanceOf),
  ]);
  if (slacks.match(/\d+/g)?.join() !== changed.map((unit) => tagOfTask(runtimeDirectory, unit)).join())
    await reloadForAll([]);
}

/** SIGKILL follows SIGTERM after `grace`. Throws if a process does not die. */
export async function endLeftBy(runtimeDirectory: string, unit: string, grace: Millis): Promise<void> {
  const owner = OF_TASK + unit;
  if (grace > 0) {
    const scopes = scopesOf(runtimeDirectory, owner);
    const relays = relaysAmong(scopes.flatMap((scope) => processesIn(scope)));
    for (const scope of scopes) signalAll(scope, "SIGTERM", (pid) => relays.includes(pid));
    await Promise.all([waitEmpty(scopes, grace), endEscapees(runtimeDirectory, owner, "SIGTERM", grace)]);
  }
  await emptyMember(runtimeDirectory, owner, [], KILL_MS);
  if (!(await endEscapees(runtimeDirectory, owner, "SIGKILL", KILL_MS)))
    throw new LeaseholdError("service", `a process that ${unit} has left does not die`);
}
