/** Some stock agents, such as rsyncd, neither start nor clean up while a killed server's pid file is left. */
import { existsSync } from "node:fs";
import { lstat, readdir, readFile, unlink } from "node:fs/promises";
import { join } from "node:path";

async function removeIfStale(path: string): Promise<void> {
  if (!path.endsWith(".pid") || !(await lstat(path)).isFile()) return;
  const pid = (await readFile(path, "utf8")).trim();
  if (/^\d+$/.test(pid) && !existsSync(`/proc/${pid}`)) await unlink(path);
}

/** Removes the pid files that have the server's name, or whose folder has, and whose process is gone. */
export async function removeStalePidFiles(server: string): Promise<void> {
  for (const entry of await readdir("/run", { withFileTypes: true })) {
    if (!entry.name.includes(server.toLowerCase().replace(/d$/, ""))) continue;
    const path = join("/run", entry.name);
    for (const name of entry.isDirectory() ? await readdir(path) : [""])
      await removeIfStale(join(path, name));
  }
}
