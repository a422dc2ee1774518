/** A container of Podman dies with its job, but `podman-restart.service` would start it at the next boot (G13). */
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { ASK_MS, AT_BOOT, type JobContainers, POLICY, POLICY_REMOVED } from "./container.ts";

/** Each user has a store of their own. The container's monitor, conmon, shows which. */
function engineOf(monitor: string, { ofGuard }: JobContainers) {
  const read = (file: string): string => readFileSync(`/proc/${monitor}/${file}`, "utf8");
  const idOf = (field: string) => Number(new RegExp(`^${field}:\\s+(\\d+)`, "m").exec(read("status"))?.[1]);
  const user = idOf("Uid") === process.getuid?.() ? null : { uid: idOf("Uid"), gid: idOf("Gid") };
  const homes = user === null ? [] : read("environ").matchAll(/(?:^|\0)(HOME|XDG_\w+)=([^\0]*)/g);
  const env = {
    ...(user === null && ofGuard),
    ...Object.fromEntries([...homes].map(([, name, value]) => [name, value])),
    PATH: ofGuard.ENGINE_PATH,
  };
  const store = [...read("cmdline").matchAll(/\0(--(?:run)?root)\0--exit-command-arg\0([^\0]+)/g)];
  const options = store.map(([, name, value]) => `${name}=${value}`);
  return (...words: string[]) =>
    promisify(execFile)("podman", [...options, ...words], { ...user, env, cwd: "/", timeout: ASK_MS });
}

/** Takes the restart policy off. Resolves with a warning, or null. */
export async function securePodman(
  containers: JobContainers,
  id: string,
  monitor: string,
  isAwaited: boolean,
): Promise<string | null> {
  const which = `the job's container ${id.slice(0, 12)}`;
  try {
    const ask = engineOf(monitor, containers);
    if (!AT_BOOT.test((await ask("inspect", POLICY, id)).stdout)) return null;
    const madeAt = Number((await ask("inspect", "--format={{.Created.UnixMilli}}", id)).stdout);
    // It is the machine's, as when a backup stops and starts a server.
    if (!isAwaited && madeAt < performance.timeOrigin)
      return (
        `the container ${id.slice(0, 12)} ends with this job, and starts at boot without the lease. ` +
        "If it is to stay, start it by its unit, or with: systemd-run -p KillMode=process podman start NAME"
      );
    if (await ask("update", "--restart=no", id).catch(() => null)) return POLICY_REMOVED;
    // Podman can change it from 5.1 on. To remove the container would lose its files.
    await ask("stop", "--time=0", id);
    return `${which} was stopped, and would start at boot without the lease; make it anew without --restart`;
  } catch {
    await sleep(1000, undefined, { ref: false });
    return existsSync(`/proc/${monitor}`)
      ? `podman says nothing of ${which}; check that it has no restart policy`
      : null;
  }
}
