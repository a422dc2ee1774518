/** Commands and init scripts as members, for the machine with systemd. */
import assert from "node:assert/strict";
import { resourceSpecOf } from "../../../services/resources.ts";
import { groupWith } from "../resources/documents.ts";
import { machine } from "./machine.ts";

export const NAME = "group.unit";
export const INSTEAD = /it has systemd run demo\.service, .*write \{unit: demo\.service\} in its place/;

export async function script(start: string, stop: string, status: string, proofs = "any") {
  const text = `#!/bin/sh
    echo $1 >> /run/calls
    case $1 in start) ${start};; stop) ${stop};; status) ${status};; esac`;
  await machine.write("/etc/init.d/thing", text);
  await machine.run(["sh", "-c", "chmod +x /etc/init.d/thing; rm -f /run/calls"]);
  const group = groupWith("{lsb: thing, monitor: {every: 1h}}");
  const [member] = group.members;
  assert.ok(member?.type === "resource");
  const accepts = proofs === "any" ? group.accepts : [];
  return { spec: { ...resourceSpecOf({ ...group, accepts }, member, 0), name: NAME } };
}
/** As Debian's apache2, it keeps nothing of its environment. */
export const SYSTEMCTL = "env -i /bin/systemctl";
/** A busy machine may hide one call from the watcher. */
export const CALLS = `for i in 1 2 3; do ${SYSTEMCTL} start demo; sleep 0.2; done`;
export const DELEGATING = [
  `${SYSTEMCTL} start demo`,
  `${SYSTEMCTL} stop demo`,
  `${SYSTEMCTL} is-active demo`,
] as const;
export const MARKING = [": > /run/on", "rm -f /run/on", "[ -e /run/on ]"] as const;
export const command = (line: string) => ({
  spec: { type: "command", name: NAME, command: ["sh", "-c", line], environment: {}, startTimeout: 30_000 },
});
export const isRunning = async (program: string): Promise<boolean> =>
  (await machine.tryRun(["pgrep", "-fx", program])).status === 0;

export const hasLogind = async (): Promise<boolean> =>
  /session-/.test(await machine.run(["/bin/su", "-c", "cat /proc/self/cgroup"]));
/** Neither a variable nor a parent leads from this daemon to its member. */
export const inSession = (program: string): string => `env -i /bin/su - -c "setsid -f ${program}"`;
