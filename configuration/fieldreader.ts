/**
 * Reads a parsed document field by field. An invalid field is reported and read as null. Reading continues,
 * so one pass finds all problems, including conflicts between fields.
 */
import type { Millis } from "../consensus/core/types.ts";
import { DURATION_MAX_MS, parseDuration, withoutUnit } from "./duration.ts";
import { oddityOf } from "./lookalikes.ts";
import { fieldName, inOrder, type PathSegment, type Problem, quoted, type Source } from "./yaml.ts";

/** A field's value and position. The field may be absent. */
export interface FieldLocation {
  /** Undefined or null: not there. */
  readonly value: unknown;
  readonly key: PathSegment | null;
  readonly up: FieldLocation | null;
}

/** The fields of a map. */
export type Fields = (name: string) => FieldLocation;

export const isGiven = (at: FieldLocation): boolean => at.value !== undefined && at.value !== null;

const locationIn = (up: FieldLocation, key: PathSegment, value: unknown): FieldLocation => ({
  value,
  key,
  up,
});

function pathOf(at: FieldLocation): PathSegment[] {
  const path: PathSegment[] = [];
  for (let place: FieldLocation | null = at; place !== null; place = place.up) {
    if (place.key !== null) path.unshift(place.key);
  }
  return path;
}

export class FieldReader {
  readonly #source: Source;
  readonly #problems: Problem[] = [];
  readonly #doubts: Problem[] = [];

  constructor(source: Source) {
    this.#source = source;
    this.#problems.push(...source.faults);
  }

  get root(): FieldLocation {
    return { value: this.#source.value, key: null, up: null };
  }

  /** Sorted by line. Within a line, invisible characters come first, as the likely cause. */
  get problems(): Problem[] {
    const causes = this.#source.causesNear(this.#problems.map(({ line }) => line));
    return inOrder([...causes, ...this.#problems]);
  }

  /** Valid fields that are unlikely to mean what their writer meant, sorted by line. */
  get doubts(): Problem[] {
    return inOrder(this.#doubts);
  }

  get ok(): boolean {
    return this.#problems.length === 0;
  }

  lineOf(at: FieldLocation): number | null {
    return this.#source.lineOf(pathOf(at));
  }

  /** A number or a flag as it was typed. */
  typed(at: FieldLocation): string {
    return this.#source.typed(pathOf(at)) ?? String(at.value);
  }

  /** For a field that is text whatever it looks like: 010, 1.10 and true stay as they were typed. */
  asText(at: FieldLocation): FieldLocation {
    return typeof at.value === "number" || typeof at.value === "boolean"
      ? { ...at, value: this.typed(at) }
      : at;
  }

  complain(at: FieldLocation, text: string): void {
    this.#problems.push(this.#problemAt(at, text));
  }

  doubt(at: FieldLocation, text: string): void {
    this.#doubts.push(this.#problemAt(at, text));
  }

  #problemAt(at: FieldLocation, text: string): Problem {
    const path = pathOf(at);
    return { line: this.#source.lineOf(path), field: fieldName(path), text };
  }

  /** Complains that `at` is not what was `expected`. */
  wrong(at: FieldLocation, expected: string): null {
    const given = typeof at.value === "number" ? quoted(this.typed(at)).slice(1, -1) : shown(at.value);
    if (isGiven(at)) this.complain(at, `expected ${expected}, not ${given}`);
    else this.complain(at, `is ${at.key === null ? "empty" : "missing"}; expected ${expected}`);
    return null;
  }

  /** A map with these fields and no others. */
  fields(at: FieldLocation, expected: string, known: readonly string[]): Fields | null {
    if (!(at.value instanceof Map)) return this.wrong(at, expected);
    const values = at.value as ReadonlyMap<unknown, unknown>;
    for (const key of values.keys()) {
      const name = String(key);
      if (known.includes(name)) continue;
      const why = oddityOf(name) === "" ? "; is it misspelt?" : `${oddityOf(name)}.`;
      this.complain(locationIn(at, name, undefined), `is not known here${why} Known are ${known.join(", ")}`);
    }
    return (name) => locationIn(at, name, values.get(name));
  }

  /** A map with arbitrary keys. */
  entries(at: FieldLocation, expected: string): FieldLocation[] | null {
    if (!(at.value instanceof Map)) return this.wrong(at, expected);
    return [...(at.value as ReadonlyMap<unknown, unknown>)].map(([key, value]) =>
      locationIn(at, String(key), value),
    );
  }

  items(at: FieldLocation, expected: string, min: number, max: number): FieldLocation[] | null {
    if (!Array.isArray(at.value)) return this.wrong(at, expected);
    const { length } = at.value;
    if (length < min || length > max) {
      this.complain(at, `has ${length}; expected ${expected}, ${min} to ${max} of them`);
      return null;
    }
    return at.value.map((value, i) => locationIn(at, i, value));
  }

  text(at: FieldLocation, expected: string, fits: (text: string) => boolean = () => true): string | null {
    return typeof at.value === "string" && fits(at.value) ? at.value : this.wrong(at, expected);
  }

  choice<T extends string>(at: FieldLocation, choices: readonly T[], otherwise: T): T | null {
    if (!isGiven(at)) return otherwise;
    return choices.find((choice) => choice === at.value) ?? this.wrong(at, choices.join(" or "));
  }

  flag(at: FieldLocation, otherwise: boolean): boolean | null {
    if (!isGiven(at)) return otherwise;
    return typeof at.value === "boolean" ? at.value : this.wrong(at, "true or false");
  }

  whole(at: FieldLocation, min: number, max: number, otherwise: number): number | null {
    if (!isGiven(at)) return otherwise;
    const { value } = at;
    const fits = typeof value === "number" && Number.isInteger(value) && value >= min && value <= max;
    return fits ? value : this.wrong(at, `a whole number from ${min} to ${max}`);
  }

  duration(at: FieldLocation, min: Millis, otherwise: Millis): Millis | null {
    if (!isGiven(at)) return otherwise;
    const ms = parseDuration(at.value);
    // `config` prints `timing` in milliseconds, and no profile has a time below 10.
    if (typeof at.value === "number" && at.value > 0 && (at.up?.key !== "timing" || at.value < 10))
      this.doubt(at, withoutUnit(at.value));
    if (ms !== null && ms >= min && ms <= DURATION_MAX_MS) return ms;
    const seconds = /^\d{1,4}$/.test(`${at.value}`) && Number(at.value) > 0 ? at.value : 10;
    if (typeof at.value === "string" && seconds === at.value)
      return this.wrong(at, `a time with its unit, such as ${seconds}s or ${seconds}ms`);
    return this.wrong(
      at,
      `a time from ${min} ms to 24 h: whole milliseconds, or text such as 500ms, ${seconds}s, 2m`,
    );
  }
}

function shown(value: unknown): string {
  if (typeof value === "string") return `${quoted(value)}${oddityOf(value)}`;
  if (Array.isArray(value)) return "a list";
  if (value instanceof Map) return "a map";
  return quoted(String(value)).slice(1, -1);
}

/** Detects names and addresses that are used twice. */
export class UniqueValues {
  readonly #owners = new Map<string, { readonly owner: string; readonly at: FieldLocation }>();
  readonly #reading: FieldReader;

  constructor(reading: FieldReader) {
    this.#reading = reading;
  }

  /** Complains at `at` when `key` of this kind is taken; `text` is how the person wrote it. */
  take(kind: string, key: string, owner: string, at: FieldLocation, text = key): boolean {
    const other = this.#owners.get(`${kind} ${key}`);
    if (other === undefined) {
      this.#owners.set(`${kind} ${key}`, { owner, at });
      return true;
    }
    const line = this.#reading.lineOf(other.at);
    const where = line === null ? "" : ` (line ${line})`;
    this.#reading.complain(at, `${text} is already used by ${other.owner}${where}`);
    return false;
  }
}

export const NAME = /^[a-z0-9](?:[a-z0-9-]{0,30}[a-z0-9])?$/;
export const A_NAME = "a name of 1 to 32 letters a-z, digits and dashes, with no dash at either end";

export const readName = (reading: FieldReader, at: FieldLocation): string | null =>
  reading.text(at, A_NAME, (text) => NAME.test(text));
