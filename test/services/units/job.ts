/** A job under a lease in a unit of the test's machine, and its work. */
import { setTimeout as wait } from "node:timers/promises";
import { built, has, machine, until } from "./machine.ts";

/** Runs its arguments as a job under a lease that never ends by itself. SIGUSR2 takes the lease away. */
export const SUPERVISING = `
import { appendFileSync } from "node:fs";
import { supervise } from "${built}/cli/leaserun.js";
const lost = new AbortController();
let end = Infinity;
process.on("SIGUSR2", () => { end = performance.now() + 2000; lost.abort(new Error("gone")); });
const lease = { token: 1n, signal: lost.signal, timeToStop: () => Math.min(8000, end - performance.now()) };
const run = { name: "job", command: process.argv.slice(2), linger: !!process.env.LINGER };
await supervise(lease, run, (_, text) => appendFileSync("/run/told", text));
`;
export const WORK = "/usr/bin/sleep 4711";
export const works = async (): Promise<boolean> =>
  (await machine.tryRun(["pgrep", "-fx", WORK])).status === 0;

/** Resolves once the guard has had several looks at the job. */
export async function startJob(line: string, settings: readonly string[] = []): Promise<void> {
  await machine.write("/run/supervising.mjs", SUPERVISING);
  await machine.run([
    "systemd-run",
    "-G",
    "-u",
    "waiter",
    ...settings,
    process.execPath,
    "/run/supervising.mjs",
    "sh",
    "-c",
    line,
  ]);
  await until("the work", works);
  await wait(1500);
}

export const untilGone = () =>
  until("the end of its unit", async () => !(await has("/run/systemd/transient/waiter.service")));

export async function endJob(signal: string): Promise<void> {
  await machine.run(["systemctl", "kill", "--kill-whom=main", `-s${signal}`, "waiter"]);
  await until(
    "the end of leasehold",
    async () => (await machine.tryRun(["pgrep", "-f", "supervising"])).status !== 0,
  );
  await untilGone();
  // systemd may kill the guard's parent, and the guard then outlives the unit.
  if (signal === "KILL")
    await until(
      "the guard's end",
      async () => (await machine.tryRun(["pgrep", "-x", "job-guard"])).status !== 0,
    );
}

export const install = (name: string, type: string) =>
  machine.write(`/etc/systemd/system/${name}.service`, `[Service]\nType=${type}\nExecStart=${WORK}\n`);
