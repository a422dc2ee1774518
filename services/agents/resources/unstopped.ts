/**
 * Notes in the data folder which resources this node has not stopped, because some outlast a boot, as a link does
 * (X1). A note that is lost only leaves the resource to an operator, so nothing waits for the disk.
 */
import { createHash } from "node:crypto";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isStorage } from "../../disknames.ts";
import type { ResourceSpec } from "../../port.ts";
import { bootId, namesIn } from "../storage/kernelfiles.ts";

const keyOf = ({ name, shape }: ResourceSpec): string =>
  `${name}@${createHash("sha256").update(shape).digest("hex").slice(0, 16)}@`;

export class UnstoppedResources {
  readonly #folder: string | undefined;
  readonly #ofEarlierBoots: Set<string>;
  #writing: Promise<unknown> = Promise.resolve();

  constructor(dataDirectory: string | undefined) {
    this.#folder = dataDirectory && join(dataDirectory, "unstopped");
    const notes = this.#folder === undefined ? [] : namesIn(this.#folder);
    this.#ofEarlierBoots = new Set(notes.filter((note) => !note.endsWith(bootId())));
  }

  /** Mounts end with the boot, so something else has started those that are found after one. */
  add(spec: ResourceSpec): void {
    if (isStorage(spec)) return;
    this.#inOrder(async (folder) => {
      await mkdir(folder, { recursive: true });
      await writeFile(join(folder, keyOf(spec) + bootId()), "");
    });
  }

  delete(spec: ResourceSpec): void {
    this.#remove(keyOf(spec) + bootId());
  }

  /** Whether an earlier boot has left a note of it. Answers so only once. */
  takeEarlier(spec: ResourceSpec): boolean {
    const notes = [...this.#ofEarlierBoots].filter((note) => note.startsWith(keyOf(spec)));
    for (const note of notes) this.#remove(note);
    return notes.length > 0;
  }

  #remove(note: string): void {
    this.#ofEarlierBoots.delete(note);
    this.#inOrder((folder) => rm(join(folder, note), { force: true }));
  }

  #inOrder(write: (folder: string) => Promise<void>): void {
    const folder = this.#folder;
    if (folder !== undefined) this.#writing = this.#writing.then(() => write(folder)).catch(() => {});
  }
}
