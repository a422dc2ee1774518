/** The programs of the site through which an agent reads its device. The table does not answer for those (R8). */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { RemoteDeviceSpec } from "../../../consensus/ledger/devices.ts";
import type { Metadata } from "./metadata.ts";
import { findAgent } from "./run.ts";

/** `api_path` is part of a URL. */
const NAMES_PROGRAM = /^(?!api[_-])(.+)[_-]path$/;

/** Such as `/usr/bin/gnutls-cli` for `gnutlscli_path`. */
const isPackages = (program: string, value: string): boolean =>
  /^(?:\/usr)?\/s?bin\/([\w-]+)$/.exec(value)?.[1]?.replaceAll("-", "") === program;

/** The values of the options that name one. Pure. */
export const siteProgramsOf = ({ options, secretFiles }: RemoteDeviceSpec): string[] =>
  Object.entries({ ...options, ...secretFiles }).flatMap(([name, value]) => {
    const program = NAMES_PROGRAM.exec(name)?.[1];
    return program === undefined || isPackages(program, value) ? [] : value;
  });

/** Changes with the agent's file, and with those of these programs. */
export async function versionOf(spec: RemoteDeviceSpec, { digest }: Metadata): Promise<string | undefined> {
  // The agent splits the value at blanks, so a word may be an interpreter, its script, or no file.
  const words = siteProgramsOf(spec).flatMap((value) => value.trim().split(/\s+/));
  if (words.length === 0) return digest;
  const hash = createHash("sha256").update(digest ?? "");
  for (const word of words) {
    const path = await findAgent(word).catch(() => word);
    hash.update(path.startsWith("/") ? await readFile(path).catch(() => word) : word);
  }
  return hash.digest("hex");
}
