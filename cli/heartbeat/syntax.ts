/** Splits ha.cf, haresources and authkeys as heartbeat did, also where that surprised its users. */
import { LeaseholdError } from "../../errors.ts";

export interface Directive {
  readonly line: number;
  readonly name: string;
  readonly options: readonly string[];
  /** A `#` inside a word has cut the line. */
  readonly cut: boolean;
}

export interface Word {
  readonly line: number;
  readonly text: string;
  readonly cut: boolean;
}

export interface ResourceLine {
  readonly node: Word;
  readonly resources: readonly Word[];
}

/** heartbeat passed the rest of these lines on, so a password may have commas. */
const WITH_COMMAS = ["stonith", "stonith_host", "respawn", "failfast", "apiauth"];

const isCut = (row: string): boolean => /^[^#]*[^\s#\\]#/.test(row);
const uncommented = (row: string): string => row.split("#")[0]!;
export const wordsOf = (text: string): string[] => text.split(/\s+/).filter(Boolean);

/** Comments may be in any encoding. The message shows no text, because the line may hold a password. */
export function rowsOf(file: string, text: string): string[] {
  const rows = text.split(/\r*\n|\r/);
  const at = rows.findIndex((row) => /(?!\s)[\p{Cc}\p{Cf}\ufffd]/u.test(uncommented(row)));
  if (at < 0) return rows;
  throw new LeaseholdError(
    "config-invalid",
    `${file}:${at + 1}: has an invisible character or a byte that is not UTF-8; type the line again`,
  );
}

export function readDirectives(text: string): Directive[] {
  return rowsOf("ha.cf", text).flatMap((row, at) => {
    const [first, ...rest] = wordsOf(uncommented(row));
    if (first === undefined) return [];
    const name = first.toLowerCase();
    const options = WITH_COMMAS.includes(name) ? rest : wordsOf(rest.join(" ").replaceAll(",", " "));
    return [{ line: at + 1, name, options, cut: isCut(row) }];
  });
}

/** Only the first row of a group loses its comment, and rows are joined without a blank. */
export function readResourceLines(text: string): ResourceLine[] {
  const rows = rowsOf("haresources", text);
  const lines: ResourceLine[] = [];
  for (let at = 0; at < rows.length; at++) {
    const first = at;
    const starts = [0];
    let joined = uncommented(rows[at]!);
    while (joined.endsWith("\\") && at + 1 < rows.length) {
      starts.push(joined.length - 1);
      joined = joined.slice(0, -1) + rows[++at];
    }
    const [node, ...resources] = [...joined.matchAll(/\S+/g)].map((match, i, all) => ({
      line: first + 1 + starts.findLastIndex((start) => start <= match.index),
      text: i === 0 ? match[0].toLowerCase() : match[0],
      cut: i === all.length - 1 && isCut(rows[first]!),
    }));
    if (node !== undefined) lines.push({ node, resources });
  }
  return lines;
}

/** An empty argument is dropped, as by the shell that called the script. */
export function splitResource(text: string): { readonly script: string; readonly args: string[] } {
  const [script = "", ...args] = (/^\d+\.\d+\.\d+\.\d/.test(text) ? `IPaddr::${text}` : text).split("::");
  return { script, args: script === "IPv6addr" ? [args.join("::")] : args.filter(Boolean) };
}

/** Returns the lines without their keys. The method of an `auth` line is "auth"; of an unknown line, null. */
export function readKeyLines(text: string): { line: number; number: number; method: string | null }[] {
  return text.split(/\r*\n|\r/).flatMap((row, at) => {
    const active = uncommented(row).trim().toLowerCase();
    if (active === "") return [];
    const chosen = /^auth\s*(\d+)$/.exec(active);
    const key = /^(\d+)\s+(crc|md5|sha1)(\s|$)/.exec(active);
    return [
      { line: at + 1, number: Number((chosen ?? key)?.[1]), method: chosen ? "auth" : (key?.[2] ?? null) },
    ];
  });
}

export function millisecondsOf(text: string): number | null {
  const match = /^(\d+\.?\d*|\.\d+)(ms|us|s)?(?:ec)?$/i.exec(text);
  if (match === null) return null;
  const unit = match[2]?.toLowerCase();
  return Math.ceil(Number(match[1]) * (unit === "ms" ? 1 : unit === "us" ? 0.001 : 1000));
}

export const booleanOf = (text = ""): boolean | null =>
  /^(true|on|yes|y|1)$/i.test(text) ? true : /^(false|off|no|n|0)$/i.test(text) ? false : null;
