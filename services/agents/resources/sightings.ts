/** The resources that were found active and not stopped since, for any daemon of this boot (X3). */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ResourceSpec } from "../../port.ts";

type Resource = Pick<ResourceSpec, "name" | "shape">;

const NOTE = /^@(?:active|doubt)-([0-9a-f]+)-(.+)$/;

export class Sightings {
  readonly #folder: string;
  readonly #bootId: string;
  /** Stands in for the files while the folder is full. */
  readonly #unwritten = new Set<string>();

  constructor(folder: string, bootId: string) {
    this.#folder = folder;
    this.#bootId = bootId;
  }

  has(resource: Resource): boolean {
    const file = this.#fileOf("active", resource);
    return this.#unwritten.has(file) || existsSync(file);
  }

  add(resource: Resource): void {
    const file = this.#fileOf("active", resource);
    if (tryToWrite(file, "")) this.#unwritten.delete(file);
    else this.#unwritten.add(file);
    rmSync(this.#fileOf("ended", resource), { force: true });
  }

  /** Takes over what the incarnation `reporter` has reported, unless that or a later one has seen it end. */
  inherit(resource: Resource, reporter: number): void {
    if (reporter > numberIn(this.#fileOf("ended", resource))) this.add(resource);
  }

  /** No report of `incarnation`, or of an earlier one, counts from now on. */
  end(resource: Resource, incarnation: number): void {
    const file = this.#fileOf("active", resource);
    tryToWrite(this.#fileOf("ended", resource), String(incarnation));
    this.#unwritten.delete(file);
    rmSync(file, { force: true });
  }

  /** Notes that a probe has failed. False if an operator has said since that the member has stopped (X9). */
  doubt(resource: Resource): boolean {
    if (existsSync(this.#fileOf("excused", resource))) return false;
    tryToWrite(this.#fileOf("doubt", resource), "");
    return true;
  }

  /** A probe has had an answer, so the operator's word does not cover the next one that fails. */
  endDoubt(resource: Resource): void {
    for (const state of ["doubt", "excused"] as const) rmSync(this.#fileOf(state, resource), { force: true });
  }

  #fileOf(state: "active" | "ended" | "doubt" | "excused", { name, shape }: Resource): string {
    const key = createHash("sha256").update(`${this.#bootId} ${shape}`).digest("hex").slice(0, 32);
    return join(this.#folder, `@${state}-${key}-${name}`);
  }
}

export interface Note {
  readonly name: string;
  /** Like `Sightings.end`, on an operator's word. */
  end(incarnation: number): void;
}

export const sightingsIn = (folder: string): Note[] =>
  readdirSync(folder).flatMap((file) => {
    const [, key, name] = NOTE.exec(file) ?? [];
    if (name === undefined) return [];
    const end = (incarnation: number): void => {
      tryToWrite(join(folder, `@ended-${key}-${name}`), String(incarnation));
      tryToWrite(join(folder, `@excused-${key}-${name}`), "");
      rmSync(join(folder, file), { force: true });
    };
    return { name, end };
  });

function tryToWrite(file: string, text: string): boolean {
  try {
    writeFileSync(file, text, { mode: 0o600 });
    return true;
  } catch {
    return false;
  }
}

function numberIn(file: string): number {
  try {
    return Number(readFileSync(file, "utf8")) || 0;
  } catch {
    return 0;
  }
}
