/** The journal of this machine's own resets. It keeps them from looping, and tells an operator why (F7). */
import { open } from "node:fs/promises";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SHOT_LIMITS } from "../../fencing/policy.ts";

/** A disk that hangs may be the reason for the reset, so it must not prevent it. */
const DISK_PATIENCE_MS = 5_000;

/** Records a reset at the wall-clock time `at`. Resolves with false, and records nothing, at the limit. */
export const admitReset = (path: string, why: string, at: number): Promise<boolean> =>
  Promise.race([append(path, why, at).catch(() => true), sleep(DISK_PATIENCE_MS, true, { ref: false })]);

async function append(path: string, why: string, at: number): Promise<boolean> {
  const file = await open(path, "a+", 0o600);
  try {
    const dates = (await file.readFile("utf8"))
      .split("\n")
      .map((line) => Date.parse(line.split(" ")[0] ?? ""));
    if (dates.filter((date) => Math.abs(at - date) < SHOT_LIMITS.window).length >= SHOT_LIMITS.shots)
      return false;
    await file.appendFile(`${new Date(at).toISOString()} ${why.replaceAll("\n", " ")}\n`);
    await file.sync();
  } finally {
    await file.close();
  }
  const folder = await open(dirname(path), "r");
  await folder.sync().finally(() => folder.close());
  return true;
}
