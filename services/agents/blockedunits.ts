/** Keeps systemd from doing a resource's work: its mount, whatever `noauto` says (X5), or its server's start (R15). */
import { createHash } from "node:crypto";
import { basename } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "../../errors.ts";
import { mountOf } from "../disknames.ts";
import type { Resource, ResourceSpec } from "../port.ts";
import { bootMarkIn, filesOf } from "./files.ts";
import { dropInsWith, keepSpare, needsPermit, removeDropIn, writeDropIn } from "./reserved.ts";
import type { Operation } from "./resources/agent.ts";
import type { BootJob } from "./storage/bootjobs.ts";
import { namesIn } from "./storage/kernelfiles.ts";
import { hasSystemd, systemctl } from "./systemctl.ts";
import { reloadSystemd } from "./unit.ts";

/** A reload of systemd would hold up the adoptions after a restart. */
const ADOPTIONS_MS = 5000;
const RETRY_MS = 10_000;

type Named = Resource & Pick<ResourceSpec, "name" | "reliesOnGuard">;

let isReloadDue = false;
/** The members whose drop-ins wait for a reload, and why the last one has failed. */
const unread = new Map<string, string | null>();

export const whyUnblocked = (name: string): string | null => unread.get(name) ?? null;

const ownerOf = (runtimeDirectory: string): string => `X-Leasehold-Mount=${runtimeDirectory} `;
const hashOf = (value: unknown): string =>
  createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 16);
const keyOf = (resource: Resource): string => hashOf(mountOf(resource));
const serverKeyOf = ({ name, subject, parameters, reliesOnGuard }: Named): string =>
  hashOf([name, subject, parameters, reliesOnGuard]);

/**
 * An assertion also fails the units that need the mount, which would otherwise work on the folder below it. A boot
 * would then end in emergency mode. Does not wait for systemd, which may be busy for longer than the operation has.
 */
export function block(
  unit: string,
  by: "Assert" | "Condition",
  resource: Resource,
  operation: Operation,
): void {
  // The holder runs `mount` without systemd, so it needs no permit.
  restrict(unit, `${by}PathExists=!/`, keyOf(resource), operation);
}

/** cron takes this for a restart, and skips `@reboot`. */
const NO_REBOOT_JOBS = "[Service]\nExecStartPre=touch /run/crond.reboot /run/cron.reboot";

export const unitsOfJob = ({ unit }: BootJob): string[] =>
  unit === null ? ["cron.service", "crond.service"] : [unit];

/**
 * No step may run: the job may check the disk first, or format it when its mount fails. An assertion also fails the
 * units that need the job. A restart by systemd would not test it.
 */
const NO_START = "AssertPathExists=!/\n[Service]\nRestart=no";
/** The boot would end in emergency mode if such a job failed. */
const SKIP = NO_START.replace("Assert", "Condition");
const JOB_REASON = "# Held back because ";

/** The block ends with the mount, so an fsck would run again. A backup would mirror the empty folder. */
export const JOB_REMEDY =
  'remove that mount and any fsck or mkfs, and begin a backup with "mountpoint -q FOLDER || exit 1"';

export const failingJobs = (): string[] => dropInsWith(NO_START).map(({ unit }) => unit);

export const reasonOfJob = ({ file }: BootJob, what: string): string =>
  `${basename(file)} would mount ${what} without a lease`;

export function blockJob(job: BootJob, what: string, resource: Resource, operation: Operation): void {
  const [rule, note] = [
    job.unit === null ? NO_REBOOT_JOBS : job.isEarly ? SKIP : NO_START,
    `${JOB_REASON}${reasonOfJob(job, what)}\n`,
  ];
  for (const unit of unitsOfJob(job)) restrict(unit, rule, keyOf(resource), operation, note);
}

/** Says which jobs are blocked for the sake of these resources. */
export function describeBlockedJobs(resources: readonly Resource[]): string[] {
  const keys = resources.filter(mountOf).map(keyOf);
  const blocks = keys.length > 0 && hasSystemd() ? dropInsWith(JOB_REASON) : [];
  const texts = blocks
    .filter(({ text }) => keys.some((key) => text.includes(key)))
    .map(({ unit, text }) => {
      const isCron = text.includes(NO_REBOOT_JOBS);
      const effect = isCron ? "no @reboot job of cron runs" : `${unit} cannot start`;
      const stop =
        !isCron && startedUnits().includes(unit) ? ". It has started already, so end it before a move" : "";
      return `${effect}, because ${text.split(JOB_REASON)[1]?.split("\n")[0]}; ${JOB_REMEDY}${stop}`;
    });
  return [...new Set(texts)];
}

/** Lets the unit start only on the holder, where a script may call it. One that needs a permit keeps it. */
export function tieToPermit(unit: string, resource: Omit<Named, "name">, operation: Operation): void {
  const { runtimeDirectory, name } = operation;
  const { permit, starting, direct } = filesOf(runtimeDirectory, name);
  // No guard ends the unit. During the member's start, G14 finds it and says what to write instead.
  const paths = [bootMarkIn(runtimeDirectory), resource.reliesOnGuard ? starting : `!${direct}`, permit];
  // `Reservations` takes a plain ConditionPathExists= for its own.
  const lines = (kind: string): string => paths.map((path) => `${kind}PathExistsGlob=${path}\n`).join("");
  // A later drop-in that lifts one condition lifts all.
  const conditions = lines("Condition") + lines("Assert");
  // A restart by systemd tests no condition.
  const rule = `${conditions}[Service]\nRestart=no`;
  if (!needsPermit(unit) || dropInsWith(rule).some((each) => each.unit === unit))
    restrict(unit, rule, serverKeyOf({ ...resource, name }), operation);
}

export const startedUnits = (): string[] =>
  namesIn("/run/systemd/units").flatMap((file) => /^invocation:(.*)/.exec(file)?.[1] ?? []);

/** Somebody may have started such a unit beside the member, while it had the permit. */
export async function stopTiedUnits({ runtimeDirectory, name, timeout }: Operation): Promise<void> {
  const tied = hasSystemd() ? dropInsWith(`Glob=${filesOf(runtimeDirectory, name).permit}\n`) : [];
  const units = startedUnits().filter((each) => tied.some(({ unit }) => unit === each));
  if (units.length > 0) await systemctl(["stop", "--job-mode=ignore-dependencies", "--", ...units], timeout);
}

function restrict(unit: string, rule: string, key: string, operation: Operation, note = ""): void {
  if (!hasSystemd()) return;
  const known = dropInsWith(rule).find((each) => each.unit === unit);
  if (known !== undefined) {
    keepSpare(unit, known.text);
    return;
  }
  const text = `# Written by Leasehold. Only the member ${operation.name} of its cluster may do this.
# This file goes when the cluster's document has that member no more.
${note}[Unit]
${rule}
${ownerOf(operation.runtimeDirectory)}${key}
`;
  writeDropIn(unit, text);
  unread.set(operation.name, whyUnblocked(operation.name));
  reloadSoon(operation);
}

/** A place that now has another disk must not stay blocked. */
export function unblockAllBut(
  stays: (unit: string, text: string) => boolean,
  resource: Resource,
  operation: Operation,
): void {
  const own = hasSystemd() ? dropInsWith(ownerOf(operation.runtimeDirectory) + keyOf(resource)) : [];
  for (const { file } of own.filter(({ unit, text }) => !stays(unit, text))) {
    removeDropIn(file);
    reloadSoon(operation);
  }
}

function reloadSoon({ warn }: Pick<Operation, "warn">, after = ADOPTIONS_MS - process.uptime() * 1000): void {
  if (isReloadDue) return;
  isReloadDue = true;
  sleep(Math.max(0, after), null, { ref: after < RETRY_MS })
    .then(async () => {
      isReloadDue = false;
      const names = [...unread.keys()];
      await reloadSystemd();
      for (const name of names) unread.delete(name);
    })
    .catch((error) => {
      const why = `systemd may start it without a lease, until it reloads: ${messageOf(error)}`;
      if (after < RETRY_MS) warn(why);
      for (const name of unread.keys()) unread.set(name, why);
      reloadSoon({ warn }, RETRY_MS);
    });
}

/** Frees the units that were blocked for other resources than these. */
export async function keepBlocksOf(resources: readonly Named[], runtimeDirectory: string): Promise<void> {
  const blocks = hasSystemd() ? dropInsWith(ownerOf(runtimeDirectory)) : [];
  const keys = blocks.length === 0 ? [] : resources.flatMap((each) => [keyOf(each), serverKeyOf(each)]);
  const stale = blocks.filter(({ text }) => !keys.some((key) => text.includes(key)));
  for (const { file } of stale) removeDropIn(file);
  if (stale.length > 0) await reloadSystemd();
}
