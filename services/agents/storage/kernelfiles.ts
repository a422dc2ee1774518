/** Reads files and folders that may be absent. Only for /proc, /sys, /dev, /run and /etc, which do not hang. */
import { readdirSync, readFileSync, realpathSync } from "node:fs";

function orElse<T>(read: () => T, absent: T): T {
  try {
    return read();
  } catch (error) {
    if (/^(ENOENT|ENOTDIR|ESRCH)$/.test((error as NodeJS.ErrnoException).code ?? "")) return absent;
    throw error;
  }
}

export const textOf = (file: string): string => orElse(() => readFileSync(file, "utf8").trim(), "");
export const namesIn = (folder: string): string[] => orElse(() => readdirSync(folder), []);
export const realPathOf = (path: string): string | null => orElse(() => realpathSync(path), null);

export const bootId = (): string =>
  process.env.LEASEHOLD_BOOT_ID ?? readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();

/** The paths of the systemd units that another unit pulls in. */
export function enabledUnits(etc = "/etc"): string[] {
  const top = `${etc}/systemd/system`;
  return namesIn(top)
    .filter((folder) => /\.(wants|requires)$/.test(folder))
    .flatMap((folder) => namesIn(`${top}/${folder}`).map((unit) => ({ folder, unit })))
    .filter(({ unit }) => realPathOf(`${top}/${unit}`) !== "/dev/null")
    .map(({ folder, unit }) => `${top}/${folder}/${unit}`);
}
