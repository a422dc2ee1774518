/** Calls an init script with `start`, `status` and `stop`. */

import { basename, resolve } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import type { Resource } from "../../port.ts";
import { isLasting, PHRASES, ResourceError, wrongHere } from "../../resources.ts";
import { isPopulated } from "../cgroup.ts";
import { realPathOf } from "../storage/kernelfiles.ts";
import { hasSystemd } from "../systemctl.ts";
import { type Health, type Operation, type ResourceAgent, type RunProgram, works } from "./agent.ts";
import { enabledUnitOf, startedAtBoot } from "./packageunit.ts";

export const lsbProgram = (subject: string): string => resolve("/etc/init.d", subject);

/** Without this, a script hands its work to systemd, and the service runs outside its guarded cgroup. */
const DIRECT = { SYSTEMCTL_SKIP_REDIRECT: "true", _SYSTEMCTL_SKIP_REDIRECT: "true", LC_MESSAGES: "C" };
/** Of `status`: dead with a pid file, dead with a lock file, and not running. */
const NOT_RUNNING = [1, 2, 3];
/** Of `start`: wrong arguments, no such action, no permission, not installed, not configured. */
const LASTING = [2, 3, 4, 5, 6];
/** The share of an operation's time for which a stop waits until the service has ended. */
const PATIENCE = 0.75;
const PAUSE_MAX_MS = 1000;

/** Many begin with `test -x $DAEMON || exit 0`. That looks like any silent success, so it must count as one (X1). */
const IF_SILENT =
  " and printed nothing, as a script also does whose program or configuration is missing here";

/** Scripts for heartbeat may always exit with 0, because it read their text. */
const saysStopped = (output: string): boolean =>
  /\b(stopped|not running)\b/i.test(output) && !/(?<!not )\b(running|OK)\b/i.test(output);

/** A fenced holder would start such a script again, beside its successor (R15). */
function startAtBoot(resource: Resource): string | null {
  const [script, name] = [basename(resource.subject), enabledUnitOf(resource, startedAtBoot())];
  if (name === undefined) return null;
  const remedy = hasSystemd() ? `systemctl disable ${name}` : `update-rc.d ${script} disable`;
  return `${script} is enabled, and would start at boot without a lease; run: ${remedy}`;
}

export function lsbAgent(resource: Resource): ResourceAgent {
  const { subject, args } = resource;
  const call = (run: RunProgram, action: string) => run([lsbProgram(subject), ...args, action], DIRECT);
  const unit = `${basename(subject, ".sh")}.service`;
  const isMasked = (): boolean =>
    ["/etc", "/run"].some((top) => realPathOf(`${top}/systemd/system/${unit}`) === "/dev/null");
  const masked = `${subject} does nothing while ${unit} is masked; unmask that unit, and disable it`;
  async function monitor({ run }: Operation): Promise<Health> {
    const { status, summary, output } = await call(run, "status");
    if (/^\W*usage:.*(\n.*)?\b(start|stop)\b/im.test(output))
      return {
        state: "failed",
        why: `${subject} answers status with its usage; ${PHRASES["wrong-here"]}`,
        cause: "wrong-here",
      };
    // Debian's init-functions then end the script with 0, whatever the action.
    if (status === 0 && output === "" && isMasked()) return { state: "failed", why: masked };
    const isStopped = status === 0 ? saysStopped(output) : NOT_RUNNING.includes(status ?? 4);
    return {
      state: isStopped ? "stopped" : status === 0 ? "running" : "failed",
      why: `${subject} status ${summary}${status === 0 && output === "" ? IF_SILENT : ""}`,
    };
  }
  async function stop(operation: Operation, run: RunProgram): Promise<void> {
    const until = performance.now() + PATIENCE * operation.timeout;
    const { status, summary } = await call(run, "stop");
    if (status !== 0) {
      // Its status may cover only a process, while the stop has failed to unmount a disk (X1).
      const isStopped = (await monitor(operation)).state === "stopped";
      const advice =
        "; its status says stopped. If nothing is left, make the script exit with 0 in that case";
      throw new Error(`${subject} stop ${summary}${isStopped ? advice : ""}`);
    }
    let isRepeated = false;
    // Many scripts only send a signal, and return while the service still saves its data.
    for (let pause = 50; ; pause = Math.min(2 * pause, PAUSE_MAX_MS)) {
      const health = await monitor(operation);
      if (!works(health)) return;
      if (performance.now() > until) throw new Error(`${subject} still runs after its stop: ${health.why}`);
      // It is not in its cgroup, so it may have been started by hand just after the stop.
      if (pause === PAUSE_MAX_MS && !isRepeated && !isPopulated(operation.cgroup)) {
        isRepeated = true;
        await call(run, "stop");
      }
      await wait(pause);
    }
  }
  return {
    async start(operation) {
      const before = await monitor(operation);
      if (before.why === masked) throw wrongHere(masked);
      if (isLasting(before.cause)) throw new ResourceError(before.why, before.cause);
      // What runs already has no guard, and the script's start would leave it so.
      if (works(before)) await stop(operation, operation.launch);
      const { status, summary } = await call(operation.launch, "start");
      if (status === 0) return;
      const failure = `${subject} start ${summary}`;
      throw LASTING.includes(status ?? 1) ? wrongHere(failure) : new Error(failure);
    },
    monitor,
    async objection(operation) {
      if (isMasked() && (await monitor(operation)).why === masked) return masked;
      return startAtBoot(resource);
    },
    stop: (operation) => stop(operation, operation.run),
  };
}
