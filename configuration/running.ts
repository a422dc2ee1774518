/** Records the running daemon's version beside its socket. After an upgrade the installed one differs. */
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const FILE = "version";

/**
 * Identifies the daemon by its API socket, which each daemon creates for itself. A pid would mean nothing to
 * a reader in another PID namespace. Inode numbers are reused, so the time is included.
 */
function socketId(runtime: string): string {
  const { ino, mtimeNs } = statSync(join(runtime, "api.sock"), { bigint: true });
  return `${ino}-${mtimeNs}`;
}

/** The daemon calls this once its API listens. Never throws, because the file is only informative. */
export function noteVersion(runtime: string, version: string): void {
  try {
    writeFileSync(join(runtime, FILE), `${socketId(runtime)} ${version}\n`);
  } catch {
    // The log has the version too.
  }
}

/** Null if the daemon behind the socket has not recorded its version. The first release records none. */
export function runningVersion(runtime: string): string | null {
  try {
    const [, id, version] = /^(\S+) (.+)$/m.exec(readFileSync(join(runtime, FILE), "utf8")) ?? [];
    return version !== undefined && id === socketId(runtime) ? version : null;
  } catch {
    return null;
  }
}

/** Whether the last daemon, running or not, was 0.5.0 or before. True also if there was none. */
export function wasOlderRelease(runtime: string): boolean {
  try {
    return / 0\.[0-5]\./.test(readFileSync(join(runtime, FILE), "utf8"));
  } catch {
    return true;
  }
}
