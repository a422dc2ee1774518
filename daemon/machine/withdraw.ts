/**
 * Removes the addresses that a daemon leaves when it exits without stopping its groups. The closed gate
 * silences them only until the packet filter is flushed. This runs at the daemon's exit, from its unit
 * afterwards, and at the next start before any step that can fail.
 */

import { readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { readSettings } from "../../configuration/node.ts";
import { messageOf } from "../../errors.ts";
import { createAddresses } from "../../network/addresses.ts";
import { createGate } from "../../network/gate.ts";
import { addressesOn, readLinks } from "../../network/links.ts";
import { ProvisionalAddresses } from "../../network/provisional.ts";
import { deleteRetiredLinks, withdrawUpkeep } from "../../network/upkeep/withdraw.ts";
import { bootId } from "../../services/agents/storage/kernelfiles.ts";
import { readRecord, recordIn } from "./ownedaddresses.ts";

/** The runtime folder and the node's name. Each is null if unknown. */
export interface RuntimeFiles {
  readonly runtime: string | null;
  readonly node: string | null;
}

/** Works even if the rest of the node file is invalid. Never throws. */
export function runtimeFilesIn(config: string): RuntimeFiles {
  try {
    return readSettings(config);
  } catch {
    // The start reports an invalid file.
  }
  // systemd sets this from RuntimeDirectory=.
  let runtime = process.env.RUNTIME_DIRECTORY?.split(":")[0] ?? null;
  try {
    const written = /^runtime:[ \t]*(["']?)([^"'#\n]+)\1/m.exec(readFileSync(config, "utf8"))?.[2]?.trim();
    if (written !== undefined && written !== "") runtime = resolve(dirname(config), written);
  } catch {
    // There may be no file at all.
  }
  return { runtime, node: null };
}

export const pidFile = (runtime: string): string => join(runtime, "leaseholdd.pid");

/** The pid of another running daemon of this node, or null. */
export function runningDaemon(runtime: string): number | null {
  try {
    const pid = Number(readFileSync(pidFile(runtime), "utf8"));
    const argv = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
    const isDaemon = argv.some((arg) => /(^|\/)(leaseholdd|daemon\/main\.js)$/.test(arg));
    // /proc also answers for the id of a thread, which an old file may name by chance.
    const isProcess = readFileSync(`/proc/${pid}/status`, "utf8").includes(`\nTgid:\t${pid}\n`);
    return isDaemon && isProcess && pid !== process.pid ? pid : null;
  } catch {
    return null;
  }
}

/** Stops this node's daemon, and each next process that takes over meanwhile. Resolves with an error, or null. */
export async function stopDaemon({ runtime }: RuntimeFiles): Promise<string | null> {
  if (process.geteuid?.() !== 0) return "--stop needs root";
  if (runtime === null) return "the node file cannot be read, or names no `runtime`; check --config";
  const running = (): number | null => runningDaemon(runtime);
  for (let pid = running(); pid !== null; pid = running()) {
    try {
      for (const signal of ["SIGTERM", "SIGCONT"]) process.kill(pid, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
    while (running() === pid) await new Promise((resolve) => setTimeout(resolve, 50));
  }
  return null;
}

/**
 * Removes every address that a daemon of this node added in this boot, and then the gate. Does nothing while
 * another daemon runs. Never throws, and returns the errors.
 */
export function withdraw({ runtime, node }: RuntimeFiles): readonly string[] {
  if (runtime === null || runningDaemon(runtime) !== null) return [];
  const ours = new Set(readRecord(recordIn(runtime), bootId()));
  const problems: string[] = [];
  const attempt = (act: () => void): void => {
    try {
      act();
    } catch (error) {
      problems.push(messageOf(error));
    }
  };
  if (ours.size === 0) {
    attempt(deleteRetiredLinks);
    return problems;
  }
  attempt(() => {
    const left = addressesOn(readLinks()).filter(({ ip }) => ours.has(ip));
    const addresses = createAddresses();
    for (const name of new Set(left.map(({ card }) => card))) {
      const here = left.filter(({ card }) => card === name);
      attempt(() => addresses.removeAll(name, here));
    }
    addresses.close();
  });
  attempt(() => {
    const provisionals = new ProvisionalAddresses();
    attempt(() => provisionals.removeAll(() => ours));
    provisionals.close();
  });
  attempt(() => withdrawUpkeep(ours));
  if (node !== null && problems.length === 0) {
    attempt(() => {
      const gate = createGate({ node, cards: [], guard: "on" });
      // This fails if another program has configured a managed address. The gate then stays to silence it.
      void gate.remove().catch(() => {});
      gate.close();
    });
  }
  return problems;
}

export { bootId };
