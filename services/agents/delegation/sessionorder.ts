/**
 * Keeps a member's scope until the daemon has stopped. At a shutdown, systemd would end it at once (G14). An empty unit
 * between the two orders them, and ends with the scope. A drop-in would need a reload of systemd for each session.
 */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { basename } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { Millis } from "../../../consensus/core/types.ts";
import { isPopulated } from "../cgroup.ts";
import { unitStates } from "../unit.ts";
import { behindDaemon, DAEMON } from "../unitorder.ts";

const ASK_MS: Millis = 60_000;
const LOOK_MS: Millis = 250;

const nameFor = (unit: string): string => `leasehold-after-${unit.replace(/\W/g, "-")}.service`;

/** Podman asks for the stop of an empty scope and waits. At a shutdown, that job would stand behind the daemon's. */
export async function endOrderOnceEmpty(scope: string): Promise<void> {
  while (isPopulated(scope)) await sleep(LOOK_MS, undefined, { ref: false });
  const args = ["stop", "--no-block", "--job-mode=ignore-dependencies", nameFor(basename(scope))];
  // At other times it has ended with the scope.
  await promisify(execFile)("systemctl", args, { timeout: ASK_MS }).catch(() => {});
}

/** Returns why that order is impossible, or null. Throws if systemd fails. */
export async function stopAfterDaemon(scope: string): Promise<string | null> {
  // A scope of a user's manager ends with that manager.
  const unit = /\/(user@\d+\.service)\//.exec(scope)?.[1] ?? basename(scope);
  const name = nameFor(unit);
  if (existsSync(`/run/systemd/transient/${name}`)) return null;
  // systemd would break a cycle by dropping a job, possibly the daemon's stop.
  if ((await behindDaemon(await unitStates([unit]), unitStates)).has(unit))
    return `${unit} is ordered after ${DAEMON}`;
  const properties = [
    `Description=Leasehold stops before ${unit}`,
    `BindsTo=${unit}`,
    `After=${unit}`,
    `Before=${DAEMON}`,
    "Type=oneshot",
    "RemainAfterExit=yes",
    "IgnoreOnIsolate=yes",
  ].map((each) => `--property=${each}`);
  const args = ["--quiet", "--no-block", "--collect", `--unit=${name}`, ...properties, "true"];
  await promisify(execFile)("systemd-run", args, { timeout: ASK_MS });
  return null;
}
