/** The PATH of agents, in which `su` and `runuser` keep a service inside its cgroup (X4). */
import { existsSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const SU = fileURLToPath(new URL("./su.sh", import.meta.url));

export function agentPath(runtimeDirectory: string): string {
  const folder = join(runtimeDirectory, "@programs");
  // Links, because programs in /run may not be executed.
  for (const link of ["su", "runuser"].map((name) => join(folder, name))) {
    if (existsSync(link) || !existsSync("/sbin/runuser")) continue;
    mkdirSync(folder, { recursive: true });
    rmSync(link, { force: true });
    symlinkSync(SU, link);
  }
  return `${folder}:${process.env.PATH ?? "/usr/bin:/bin"}:/usr/sbin:/sbin`;
}
