/** Parses YAML and finds the line of each field. It knows nothing about the fields' meaning. */
import { readFileSync, statSync } from "node:fs";
import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type Pair,
  parseDocument,
  type YAMLMap,
} from "yaml";
import { LeaseholdError } from "../errors.ts";
import { causesBefore, causesNear, visible } from "./lookalikes.ts";
import { decodeText, halfCharacter } from "./text.ts";

/** The largest document that is read, in bytes. */
export const DOCUMENT_BYTES_MAX = 4 * 1024 * 1024;
/** Further problems are only counted. */
const PROBLEMS_MAX = 1000;

export type PathSegment = string | number;

export interface Problem {
  /** Null if the problem concerns the whole document. */
  readonly line: number | null;
  readonly field: string;
  readonly text: string;
}

/** A parsed document with line numbers. YAML maps are `Map`s, in the order of the document. */
export interface Source {
  readonly file: string;
  readonly value: unknown;
  /** Syntax and encoding errors. If there are any, `value` is null. */
  readonly faults: readonly Problem[];
  /** The line of the field, or of its nearest ancestor if it is absent. */
  lineOf(path: readonly PathSegment[]): number | null;
  /** A scalar as it was typed: "0750" where the value is 750. */
  typed(path: readonly PathSegment[]): string | null;
  /** Finds invisible characters in or next to these lines that may explain their problems. */
  causesNear(lines: readonly (number | null)[]): Problem[];
}

/** Reads and parses; throws `config-invalid` when the file cannot be read. */
export function readYaml(file: string): Source {
  let bytes: Buffer;
  try {
    const { size } = statSync(file);
    // A UTF-16 file may be twice as large as its text in UTF-8.
    if (size > 2 * DOCUMENT_BYTES_MAX) return unreadable(file, [tooLarge(size)]);
    bytes = readFileSync(file);
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new LeaseholdError("config-invalid", `${file}: cannot be read: ${why}`, { cause });
  }
  const decoded = decodeText(bytes);
  return decoded.ok ? parseYaml(file, decoded.text) : unreadable(file, decoded.faults);
}

/** Never throws: what is wrong with the text is in `faults`. */
export function parseYaml(file: string, text: string): Source {
  const bytes = Buffer.byteLength(text);
  if (bytes > DOCUMENT_BYTES_MAX) return unreadable(file, [tooLarge(bytes)]);
  const lines = new LineCounter();
  try {
    // `oddities` finds duplicate keys. The parser's own check takes quadratic time.
    const document = parseDocument(text, { lineCounter: lines, uniqueKeys: false, prettyErrors: false });
    const lineAt = (offset: number): number => lines.linePos(offset).line;
    const faults = [
      ...withoutSequels([...document.errors, ...document.warnings]).map(({ pos, message }) => ({
        line: lineAt(pos[0]),
        field: "",
        text: message,
      })),
      ...oddities(document, lineAt),
    ];
    if (faults.length > 0) {
      const first = faults.reduce((least, { line }) => Math.min(least, line ?? 1), Number.POSITIVE_INFINITY);
      const causes = causesBefore(text, first);
      const sure = causes.some(({ line }) => line !== null && line >= first);
      return unreadable(file, sure ? causes : [...causes, ...faults]);
    }
    return {
      file,
      value: document.toJS({ mapAsMap: true }),
      faults,
      lineOf: lineFinder(document, lineAt),
      typed(path) {
        const node = path.reduce(childOf, document.contents);
        return isScalar(node) ? (node.source ?? null) : null;
      },
      causesNear: (places) => causesNear(text, places),
    };
  } catch (error) {
    const deep = error instanceof RangeError;
    const why = deep ? "is nested too deeply" : error instanceof Error ? error.message : String(error);
    return unreadable(file, [{ line: null, field: "", text: why }]);
  }
}

/** Also looks into the maps of a merge key, which `%YAML 1.1` allows. */
function childOf(node: unknown, step: PathSegment): unknown {
  if (isSeq(node)) return node.items[Number(step)];
  if (!isMap(node)) return undefined;
  const merged = node.items
    .filter(({ key }) => isScalar(key) && key.source === "<<")
    .flatMap(({ value }) => (isSeq(value) ? value.items : [value]));
  return node.get(step, true) ?? merged.map((map) => childOf(map, step)).find((child) => child !== undefined);
}

const tooLarge = (bytes: number): Problem => ({
  line: null,
  field: "",
  text: `has ${bytes} bytes; expected at most ${DOCUMENT_BYTES_MAX} (${DOCUMENT_BYTES_MAX / 1024 / 1024} MiB)`,
});

const unreadable = (file: string, faults: readonly Problem[]): Source => ({
  file,
  value: null,
  faults,
  lineOf: () => null,
  typed: () => null,
  causesNear: () => [],
});

/** After one unexpected token the parser reports all that follow. Only the first is useful. */
function withoutSequels<E extends { readonly message: string }>(errors: readonly E[]): E[] {
  const lost = /^Unexpected .* in YAML stream/;
  const first = errors.findIndex(({ message }) => lost.test(message));
  return errors.filter(({ message }, i) => i === first || !lost.test(message));
}

/**
 * Finds duplicate keys, lone surrogates and aliases. A few nested aliases could exhaust the memory. It also
 * turns keys such as 010 and TRUE back into the text that was typed.
 */
function oddities(document: Document.Parsed, lineAt: (offset: number) => number): Problem[] {
  const problems: Problem[] = [];
  const report = (node: unknown, text: string): void => {
    const offset = (node as Node | null)?.range?.[0];
    problems.push({ line: offset === undefined ? null : lineAt(offset), field: "", text });
  };
  const waiting: unknown[] = [document.contents];
  for (let node = waiting.pop(); node !== undefined; node = waiting.pop()) {
    if (isAlias(node)) {
      report(node, "is an alias (*name); expected the value itself, written out");
    } else if (isScalar(node)) {
      const half = typeof node.value === "string" ? halfCharacter(node.value) : null;
      if (half !== null) report(node, half);
    } else if (isSeq(node)) {
      for (const item of node.items) waiting.push(item ?? null);
    } else if (isMap(node)) {
      const seen = new Set<string>();
      for (const { key, value } of node.items) {
        if (isScalar(key) && typeof key.value !== "symbol") key.value = key.source ?? key.value;
        const name = isScalar(key) ? String(key.value) : null;
        if (name === null) report(key, "has a key that is not plain text");
        else if (seen.has(name)) report(key, `${quoted(name)} is given twice here`);
        else seen.add(name);
        if (name !== null) waiting.push(key);
        waiting.push(value ?? null);
      }
    }
  }
  return problems;
}

/** Looks each map's keys up in an index made once: documents are large, and have many problems. */
function lineFinder(
  document: Document.Parsed,
  lineAt: (offset: number) => number,
): (path: readonly PathSegment[]) => number | null {
  const indexes = new WeakMap<YAMLMap, Map<string, Pair>>();
  const indexOf = (map: YAMLMap): Map<string, Pair> => {
    let index = indexes.get(map);
    if (index === undefined) {
      index = new Map(map.items.map((pair) => [isScalar(pair.key) ? String(pair.key.value) : "", pair]));
      indexes.set(map, index);
    }
    return index;
  };
  return (path) => {
    let node: unknown = document.contents;
    let offset: number | undefined = document.contents?.range?.[0];
    for (const step of path) {
      let next: unknown;
      if (isMap(node)) {
        const pair = indexOf(node).get(String(step));
        offset = (pair?.key as Node | undefined)?.range?.[0] ?? offset;
        next = pair?.value;
      } else if (isSeq(node) && typeof step === "number") {
        next = node.items[step];
        offset = (next as Node | undefined)?.range?.[0] ?? offset;
      }
      if (next === undefined || next === null) break;
      node = next;
    }
    return offset === undefined ? null : lineAt(offset);
  };
}

/** Quotes untrusted text for a message: shortened, on one line, with invisible characters escaped. */
export function quoted(text: string): string {
  const shown = text.length > 60 ? `${text.slice(0, 60)}...` : text;
  return visible(JSON.stringify(shown));
}

/** `groups[3].members[0].address`. */
export const fieldName = (path: readonly PathSegment[]): string =>
  path
    .map((step, i) => {
      if (typeof step === "number") return `[${step}]`;
      const name = /^[\w.-]{1,60}$/.test(step) ? step : quoted(step);
      return i === 0 ? name : `.${name}`;
    })
    .join("");

/** Sorts problems by line and keeps the first thousand. */
export function inOrder(problems: readonly Problem[]): Problem[] {
  const sorted = [...problems].sort((a, b) => (a.line ?? 0) - (b.line ?? 0));
  if (sorted.length <= PROBLEMS_MAX) return sorted;
  const more = { line: null, field: "", text: `and ${sorted.length - PROBLEMS_MAX} more problems` };
  return [...sorted.slice(0, PROBLEMS_MAX), more];
}

export function invalid(file: string, problems: readonly Problem[]): LeaseholdError {
  return new LeaseholdError("config-invalid", problems.map((p) => describeProblem(file, p)).join("\n"));
}

/** `cluster.yaml:12: groups[0].name: expected a name`. */
export function describeProblem(file: string, { line, field, text }: Problem): string {
  const where = line === null ? file : `${file}:${line}`;
  return field === "" ? `${where}: ${text}` : `${where}: ${field}: ${text}`;
}
