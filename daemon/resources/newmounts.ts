/** Notices a new mount, or a setting for one, within seconds, because this daemon may end soon (X3, X5). */
import { readdir, readFile } from "node:fs/promises";

const LOOK_MS = 2000;
const BOOT_FILES = ["/etc/fstab", "/etc/rc.local", "/etc/crontab", "/var/spool/cron/crontabs/root"];
const BOOT_FOLDERS = ["/etc/systemd/system/multi-user.target.wants", "/etc/rc3.d", "/etc/cron.d"];

async function mountedDevices(): Promise<string[]> {
  const table = await readFile("/proc/self/mounts", "utf8");
  // These also show the mounts of other namespaces, such as a backup's unit has.
  const live = await Promise.all(
    ["/proc/fs/ext4", "/sys/fs/xfs", "/sys/fs/btrfs"].map((folder) => readdir(folder).catch(() => [])),
  );
  const settings = await Promise.all(BOOT_FILES.map((file) => readFile(file, "utf8").catch(() => "")));
  const units = await Promise.all(
    ["/etc", "/run"].map((top) => readdir(`${top}/systemd/system`).catch(() => [])),
  );
  const jobs = await Promise.all(BOOT_FOLDERS.map((folder) => readdir(folder).catch(() => [])));
  const mountUnits = units.flat().filter((name) => /(mount|\.service)$/.test(name));
  return [...settings, ...jobs.flat(), ...mountUnits, ...(table.match(/^\/\S+ \S+/gm) ?? []), ...live.flat()];
}

/**
 * Returns the function that ends the watch. `heldGroups` is null if no group has storage. A change of it counts as
 * a mount, because one by hand may take the place of a group's own between two looks.
 */
export function watchNewMounts(
  heldGroups: () => string | null,
  onNew: () => void,
  read = mountedDevices,
): () => void {
  let known: ReadonlySet<string> | null = null;
  const look = async (): Promise<void> => {
    // The periodic probe follows anyway.
    const mounted = await read().catch(() => null);
    if (mounted === null) return;
    const devices = [...mounted, `held: ${heldGroups()}`];
    if (devices.some((device) => known?.has(device) === false)) onNew();
    known = new Set(devices);
  };
  void look();
  const timer = setInterval(() => heldGroups() !== null && look(), LOOK_MS).unref();
  return () => clearInterval(timer);
}
