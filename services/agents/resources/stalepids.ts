/** Some stock agents, such as rsyncd, neither start nor clean up while a killed server's pid file is left. */
import { existsSync } from "node:fs";
import { lstat, readdir, readFile, unlink } from "node:fs/promises";
import { join } from "node:path";

async function isStale(path: string): Promise<boolean> {
  if (!path.endsWith(".pid") || !(await lstat(path)).isFile()) return false;
  const pid = (await readFile(path, "utf8")).trim();
  return /^\d+$/.test(pid) && !existsSync(`/proc/${pid}`);
}

/** Those that have the server's name, or whose folder has, and whose process is gone. Returns whether there was one. */
export async function removeStalePidFiles(server: string): Promise<boolean> {
  const stale: string[] = [];
  for (const entry of await readdir("/run", { withFileTypes: true })) {
    if (!entry.name.includes(server.toLowerCase().replace(/d$/, ""))) continue;
    const top = join("/run", entry.name);
    for (const path of entry.isDirectory() ? (await readdir(top)).map((name) => join(top, name)) : [top])
      if (await isStale(path)) stale.push(path);
  }
  await Promise.all(stale.map((path) => unlink(path)));
  return stale.length > 0;
}
