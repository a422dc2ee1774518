/** The checkout that is packaged, and the programs that run in it. */
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";

export const CHECKOUT = fileURLToPath(new URL("../../..", import.meta.url));

/** Returns the program's output. Throws with its errors if it fails. */
export function run(program: string, ...args: string[]): string {
  const ran = spawnSync(program, args, { cwd: CHECKOUT, encoding: "utf8" });
  if (ran.error) throw new Error(`${program} could not be started (${ran.error.message}): install it`);
  if (ran.status !== 0) throw new Error(`${program} ${args.join(" ")} failed: ${ran.stderr.trim()}`);
  return ran.stdout;
}
