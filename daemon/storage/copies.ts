/** Records outside the store, about copies of it or of a peer's that no other node reports (R13.4, R13.6, R13.7). */

import { readFileSync } from "node:fs";
import { open, rename } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { LogIndex, NodeId } from "../../consensus/core/types.ts";
import type { AwaitedCopies } from "../../consensus/diskcertification.ts";
import { LeaseholdError, messageOf } from "../../errors.ts";

/** The firmware's id of this machine. A hypervisor gives a clone another one. */
const HARDWARE_ID = "/sys/class/dmi/id/product_uuid";

const votersFile = (secrets: string): string => join(secrets, "other-voters");
const copiesFile = (data: string): string => join(data, "old-copies");

function read(path: string): string | null {
  try {
    return readFileSync(path, "utf8").trim() || null;
  } catch {
    return null;
  }
}

async function save(path: string, text: string): Promise<void> {
  const file = await open(`${path}.new`, "w", 0o600);
  try {
    await file.writeFile(`${text}\n`);
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(`${path}.new`, path);
  const folder = await open(dirname(path), "r");
  await folder.sync().finally(() => folder.close());
}

/** The index of the newest configuration in which this machine has seen other nodes vote. */
export function readOthersVoted(secrets: string): LogIndex | undefined {
  const text = read(votersFile(secrets));
  return text !== null && /^\d{1,15}$/.test(text) ? (Number(text) as LogIndex) : undefined;
}

/** Returns a function that saves each text that differs from the last. */
function recorder(path: string, purpose: string, warn: (text: string) => void): (text: string) => void {
  let recorded = read(path) ?? "";
  let saving = Promise.resolve();
  const failed = (error: unknown): void =>
    warn(`${path} cannot be written: ${messageOf(error)}. Make that directory writable, so that ${purpose}`);
  return (text) => {
    if (text === recorded) return;
    recorded = text;
    saving = saving.then(() => save(path, text)).catch(failed);
  };
}

/** Returns a function that records such an index, unless it is null. */
export function recordOthersVoted(
  secrets: string,
  warn: (text: string) => void,
): (index: LogIndex | null) => void {
  const record = recorder(votersFile(secrets), "an old copy of the store cannot serve alone", warn);
  return (index) => {
    if (index !== null) record(`${index}`);
  };
}

export const readAwaitedCopies = (data: string): AwaitedCopies =>
  [...(read(copiesFile(data)) ?? "").matchAll(/^(\S+) (.*)$/gm)].map(([, node, boot]) => [
    node as NodeId,
    boot!,
  ]);

export function recordAwaitedCopies(
  data: string,
  warn: (text: string) => void,
): (copies: AwaitedCopies) => void {
  const record = recorder(copiesFile(data), "a restart does not end the wait for an old copy", warn);
  return (copies) => record(copies.map((each) => each.join(" ")).join("\n"));
}

/** Kernels and firmware have changed the case and the byte order of one machine's id. */
const digitsOf = (id: string): string => [...id.toLowerCase()].sort().join("");

/** The store is in another machine than before, and the document may still have that one's outlets (F10). */
export interface Move {
  /** Until then, every start finds this move. */
  readonly forget: () => Promise<void>;
}

/** Throws `refused` if a store that has been certified last ran on another machine. */
export async function claimForMachine(
  data: string,
  isBlank: boolean,
  source = HARDWARE_ID,
): Promise<Move | null> {
  // An operator removes the first, so only the second tells a move from an upgrade.
  const [path, cabled] = [join(data, "machine"), join(data, "cabled")];
  const here = read(source);
  if (here === null) return null;
  const isOther = (id: string | null): boolean => id !== null && !isBlank && digitsOf(id) !== digitsOf(here);
  // A full disk must not prevent a start. The next one writes the record.
  const record = async (file: string): Promise<void> => {
    if (read(file) !== here) await save(file, here).catch(() => {});
  };
  const before = read(path);
  if (isOther(before))
    throw new LeaseholdError(
      "refused",
      `the store in ${data} last ran on the machine ${before}, and this is ${here}. A clone would take the ` +
        `groups of its original while that serves. If that machine is off for good, remove ${path} and start again. ` +
        "Then correct this node's power in the document, if it has any, and repeat its fence test --really",
    );
  await record(path);
  if (isOther(read(cabled))) return { forget: () => record(cabled) };
  await record(cabled);
  return null;
}
