/** The real runner of services, for cases that mount. They run in a mount namespace or a virtual machine. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { after, beforeEach, type TestContext } from "node:test";
import { bootNow } from "../../network/kernel/clock.ts";
import { cgroupMount, killAll, removeCgroup, waitEmpty } from "../../services/agents/cgroup.ts";
import { listMounts } from "../../services/agents/storage/mounts.ts";
import type { ResourceSpec, ServiceSpec } from "../../services/port.ts";
import { createRunner } from "../../services/runner.ts";
import { run, until } from "../lab/shell.ts";

export const PATIENCE_MS = 180_000;
export const node = `storage-test-${process.pid}`;

/** Below the folder that the caller provides and removes. */
export const folder = mkdtempSync(join(process.env.STORAGE_FOLDER!, "cases-"));
export const troubles: string[] = [];
export const exits: string[] = [];

/** As each daemon of this node has one. */
export const newRunner = () =>
  createRunner({
    node,
    runtimeDirectory: join(folder, "run"),
    onOutput: () => {},
    onTrouble: (_, text) => troubles.push(text),
    now: bootNow,
  });
export const runner = newRunner();
runner.onExit((_, why) => exits.push(why));

// The runner keeps no process alive.
const alive = setInterval(() => {}, PATIENCE_MS);
beforeEach(() => {
  troubles.length = 0;
  exits.length = 0;
});
after(async () => {
  runner.close();
  const home = join(cgroupMount(), "leasehold", node);
  killAll(home);
  await waitEmpty(home, 5000);
  removeCgroup(home);
  clearInterval(alive);
});

export const sh = (script: string): Promise<string> =>
  run(["sh", "-ec", `cd ${folder}\n${script}`], { timeoutMs: PATIENCE_MS });

export const resource = (
  name: string,
  kind: ResourceSpec["kind"],
  subject: string,
  parameters: ResourceSpec["parameters"],
  every = PATIENCE_MS,
): ResourceSpec => ({
  type: "resource",
  name,
  kind,
  subject,
  parameters,
  args: [],
  shape: name,
  position: 0,
  onlyProcesses: false,
  monitor: { every, timeout: PATIENCE_MS, depth: 0 },
  startTimeout: PATIENCE_MS,
  stopTimeout: PATIENCE_MS,
});

export const start = (spec: ServiceSpec): Promise<void> =>
  runner.start(spec, 1n, bootNow() + 3_600_000, false);
export const stop = ({ name }: ServiceSpec, timeout = PATIENCE_MS): Promise<void> =>
  runner.stop(name, timeout);
export const isMounted = (at: string): boolean => listMounts().some((mount) => mount.at === at);

export const failure = (): Promise<string> =>
  until("a failure", PATIENCE_MS, 100, () => exits.shift() ?? null);
export const warning = (pattern: RegExp): Promise<string> =>
  until(
    `the warning ${pattern}`,
    PATIENCE_MS,
    100,
    () => troubles.find((text) => pattern.test(text)) ?? null,
  );

/** A process outside every group. It runs `script` and then sleeps. */
export async function outsider(t: TestContext, script: string, prefix: readonly string[] = []) {
  const [program = "", ...args] = [...prefix, "sh", "-ec", `${script}; echo; exec sleep 600`];
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => child.kill());
  await once(child.stdout, "data");
  return child;
}
