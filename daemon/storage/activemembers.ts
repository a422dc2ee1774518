/** Keeps the ledger's active members in a file beside a snapshot that may not have them, below level 4 (X3). */
import { readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { CAUSES_FROM } from "../../consensus/ledger/causes.ts";
import type { Ledger } from "../../consensus/ledger/types.ts";

type Kept = Pick<Ledger, "applied" | "active">;

const pathIn = (data: string): string => join(data, "active-members.json");

/** Call before the snapshot of `ledger` is saved. */
export async function keepActiveMembers(data: string, { level, applied, active }: Ledger): Promise<void> {
  const path = pathIn(data);
  if (level >= CAUSES_FROM || active.length === 0) return rm(path, { force: true });
  await writeFile(`${path}.new`, JSON.stringify({ applied, active } satisfies Kept), { flush: true });
  await rename(`${path}.new`, path);
}

/**
 * Adds them to the ledger of a snapshot. The file is newer than that after a crash between the two, and the replay
 * of the log then leads to the same records. It is older if another release or node has made the snapshot.
 */
export async function restoreActiveMembers(data: string, ledger: Ledger): Promise<void> {
  if (ledger.level >= CAUSES_FROM) return;
  const kept = await readFile(pathIn(data), "utf8")
    .then((text) => JSON.parse(text) as Kept)
    .catch(() => null);
  if (kept !== null && kept.applied >= ledger.applied) ledger.active = kept.active;
}
