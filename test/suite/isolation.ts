/**
 * Keeps a run apart from other labs on this machine. The run has its own temporary folder, where its labs record
 * themselves, and its own list of named network namespaces. Whatever remains in either was left by this run.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readdirSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { cgroupRoot } from "../lab/machine.ts";
import { sweepDeadRuns } from "../lab/runs.ts";

const NAMESPACES = "/run/netns";
const OWN_LIST = `mkdir -p ${NAMESPACES} && mount -t tmpfs -o mode=755 netns ${NAMESPACES} && exec "$@"`;
const APART = ["unshare", "--mount", "sh", "-c", OWN_LIST, "sh"];

/** Why no lab can be built here, and what to do. Null if one can. `command` is what the person typed. */
export function whyNoLabs(command: string): string | null {
  if (process.getuid?.() !== 0) return `these tests need root. Run \`sudo ${command}\`.`;
  const remedy = `Run \`${command}\` on a machine, or in a container started with --privileged.`;
  const [program, ...args] = [...APART, "unshare", "--net", "--pid", "--fork", "--mount-proc", "true"];
  if (spawnSync(program!, args).status !== 0)
    return `these tests make namespaces, which this system does not allow. ${remedy}`;
  try {
    rmdirSync(mkdtempSync(join(cgroupRoot(), "leasehold-suite-")));
  } catch {
    return `these tests need a writable cgroup v2, which this system does not have. ${remedy}`;
  }
  return null;
}

/** Runs a command apart, and resolves with its exit status. A failed run keeps its folder, which has its logs. */
export async function runApart(command: readonly string[], hasLabs: boolean): Promise<number> {
  // The name is short, because the path of a Unix socket has at most 107 bytes.
  const parent = [tmpdir(), "/tmp", "/var/tmp", "/dev/shm"].find(
    (each) => each.length <= 20 && runsPrograms(each),
  );
  if (parent === undefined) {
    console.error(
      "The tests run programs from a temporary folder. Set TMPDIR to a short path without noexec.",
    );
    return 2;
  }
  const folder = mkdtempSync(join(parent, "lh"));
  // Some tests start programs as another user.
  chmodSync(folder, 0o1777);
  const [program, ...args] = hasLabs ? [...APART, ...command] : command;
  const child = spawn(program!, args, { stdio: "inherit", env: { ...process.env, TMPDIR: folder } });
  for (const signal of STOPS) process.on(signal, () => child.kill(signal));
  const [status, signal] = (await once(child, "exit")) as [number | null, NodeJS.Signals];
  if (status !== 1 || readdirSync(folder).length === 0) rmSync(folder, { recursive: true, force: true });
  return status ?? 128 + constants.signals[signal];
}

/** False if the folder cannot be written, or is mounted with `noexec`. */
function runsPrograms(folder: string): boolean {
  const trial = join(folder, `lh-trial-${process.pid}`);
  try {
    writeFileSync(trial, "#!/bin/sh\n", { mode: 0o700, flag: "wx" });
  } catch {
    return false;
  }
  const { status } = spawnSync(trial);
  rmSync(trial);
  return status === 0;
}

export const STOPS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Inside `runApart` with labs: removes the labs that outlived their tests, and names all that was left. */
export async function leftovers(): Promise<string[]> {
  const labs = await sweepDeadRuns();
  return [...labs.map((lab) => `lab ${lab}`), ...readdirSync(NAMESPACES).map((name) => `namespace ${name}`)];
}
