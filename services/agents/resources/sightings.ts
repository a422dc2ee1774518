/** The resources that were found active and not stopped since, for any daemon of this boot (X3). */
import { createHash } from "node:crypto";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ResourceSpec } from "../../port.ts";
import { bootId } from "../storage/kernelfiles.ts";

type Resource = Pick<ResourceSpec, "name" | "shape">;

export class Sightings {
  readonly #folder: string;
  readonly #bootId: string;
  /** Stands in for the files while the folder is full. */
  readonly #own = new Set<string>();

  constructor(folder: string, boot = bootId()) {
    this.#folder = folder;
    this.#bootId = boot;
  }

  has(resource: Resource): boolean {
    const file = this.#fileOf(resource);
    return this.#own.has(file) || existsSync(file);
  }

  add(resource: Resource): void {
    const file = this.#fileOf(resource);
    this.#own.add(file);
    try {
      writeFileSync(file, "", { mode: 0o600 });
    } catch {
      // The next probe tries again.
    }
  }

  delete(resource: Resource): void {
    const file = this.#fileOf(resource);
    this.#own.delete(file);
    rmSync(file, { force: true });
  }

  #fileOf({ name, shape }: Resource): string {
    const key = createHash("sha256").update(`${this.#bootId} ${name} ${shape}`).digest("hex");
    return join(this.#folder, `@active-${key}`);
  }
}
