/** Notes which disks the next boot must reserve (X11). */
import { rename, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { DiskReservation } from "../../port.ts";
import { namesIn, textOf } from "./kernelfiles.ts";

/** The data folder may be unmounted early in a boot, and the configuration may be read-only. */
export const diskNotesOf = (file: Readonly<Record<"node" | "data" | "secrets", string>>): string[] => [
  join(file.data, "reserved-disks"),
  join(dirname(file.secrets), `reserved-disks.${file.node}`),
];

/** The names that this machine has had before it joined again. Each has left a note, and may have keepers. */
export function formerNamesOf(notes: readonly string[]): { readonly node: string; readonly note: string }[] {
  const folder = dirname(notes.at(-1) ?? "/");
  return namesIn(folder)
    .map((file) => ({ node: /^reserved-disks\.([\w-]+)$/.exec(file)?.[1] ?? "", note: join(folder, file) }))
    .filter(({ node, note }) => node !== "" && !notes.includes(note));
}

export const lasting = ({ group, name, fileSystem, medium, follows }: DiskReservation): DiskReservation => ({
  group,
  name,
  fileSystem,
  medium,
  ...(follows && { follows }),
});

/** Those of all notes. A disk may come twice. */
export const notedDisks = (notes: readonly string[]): DiskReservation[] =>
  notes.flatMap((note) => {
    try {
      return JSON.parse(textOf(note) || "[]");
    } catch {
      return []; // The daemon writes it anew when it has a session.
    }
  });

/** Rejects if no note could be written. */
export async function noteDisks(notes: readonly string[], disks: readonly DiskReservation[]): Promise<void> {
  const text = JSON.stringify(disks.map(lasting));
  const write = async (note: string): Promise<void> => {
    if (disks.length === 0) return rm(note, { force: true });
    if (textOf(note) === text) return;
    await writeFile(`${note}.new`, text, { mode: 0o600, flush: true });
    await rename(`${note}.new`, note);
  };
  const failures = (await Promise.allSettled(notes.map(write))).filter((each) => each.status === "rejected");
  if (failures.length > 0 && failures.length === notes.length) throw failures[0]!.reason;
}
