/** Below level 4 no snapshot has the ledger's active members. A node keeps them in a file, and tells its peers (X3). */
import { readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type LeftActive, learnActive, leftActive } from "../../consensus/ledger/activemembers.ts";
import { CAUSES_FROM } from "../../consensus/ledger/causes.ts";
import type { Ledger } from "../../consensus/ledger/types.ts";
import type { NodeParts } from "../parts.ts";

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

const TOPIC = "active-members";

/**
 * Tells the peers with every heartbeat, and takes what they tell. Their word is kept, because a ledger that is
 * catching up may agree with it only later. Returns a function that stops this.
 */
export function shareActiveMembers(
  { self, replica, calls }: Pick<NodeParts, "self" | "replica" | "calls">,
  onChange: (listener: () => void) => () => void,
): () => void {
  const { ledger } = replica;
  const told = new Map<string, readonly LeftActive[]>();
  const learn = (): void => {
    for (const records of told.values()) for (const record of records) learnActive(ledger, record);
  };
  calls?.serve(TOPIC, (from, body) => {
    told.set(from, body as LeftActive[]);
    learn();
  });
  const unlisten = onChange(learn);
  const timer = setInterval(() => {
    if (ledger.level >= CAUSES_FROM) return stop();
    const records = leftActive(ledger);
    if (records.length === 0 || calls?.isAllowed !== true) return;
    for (const { name } of ledger.document?.nodes ?? [])
      if (name !== self && !records.some(({ node }) => node === name)) calls.tell(name, TOPIC, records);
  }, replica.timing.heartbeat).unref();
  const stop = (): void => {
    clearInterval(timer);
    unlisten();
  };
  return stop;
}
