/** Calls an init script with `start`, `status` and `stop`. */
import { resolve } from "node:path";
import type { Resource } from "../../port.ts";
import { type ResourceAgent, type RunProgram, succeed } from "./agent.ts";

export const lsbProgram = (subject: string): string => resolve("/etc/init.d", subject);

/** Without this, a script hands its work to systemd, and the service runs outside its guarded cgroup. */
const DIRECT = { SYSTEMCTL_SKIP_REDIRECT: "true", _SYSTEMCTL_SKIP_REDIRECT: "true" };
/** Dead with a pid file, dead with a lock file, and not running. */
const NOT_RUNNING = [1, 2, 3];

export function lsbAgent({ subject, args }: Resource): ResourceAgent {
  const call = (run: RunProgram, action: string) => run([lsbProgram(subject), ...args, action], DIRECT);
  return {
    async start({ launch }) {
      await succeed(`${subject} start`, call(launch, "start"));
    },
    async monitor({ run }) {
      const { status, summary } = await call(run, "status");
      const state = status === 0 ? "running" : NOT_RUNNING.includes(status ?? 4) ? "stopped" : "failed";
      return { state, why: `${subject} status ${summary}` };
    },
    async stop({ run }) {
      await succeed(`${subject} stop`, call(run, "stop"));
    },
  };
}
