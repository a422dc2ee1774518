/** Asks and orders a user's own systemd, with that user's rights. */

import { execFile } from "node:child_process";
import { existsSync, lstatSync } from "node:fs";
import { basename, dirname } from "node:path";
import { promisify } from "node:util";
import type { Millis } from "../../../consensus/core/types.ts";
import { namesIn } from "../storage/kernelfiles.ts";

const ASK_MS: Millis = 10_000;

export type State = Readonly<Record<string, string | undefined>>;

/** The ids of the users whose manager may run. */
export const usersWithManager = (): number[] =>
  namesIn("/run/user").flatMap((name) => (/^\d+$/.test(name) ? Number(name) : []));

/** Whether the boot starts that user's manager. */
export const lingers = (uid: number): Promise<boolean> =>
  promisify(execFile)("id", ["-un", `${uid}`], { timeout: ASK_MS }).then(
    ({ stdout }) => existsSync(`/var/lib/systemd/linger/${stdout.trim()}`),
    () => false,
  );

export const hasHung = (error: { readonly killed?: boolean }): boolean => error.killed === true;

/** Empty if that user's manager does not run. */
async function runAs(uid: number, [program, ...args]: readonly string[], timeout = ASK_MS): Promise<string> {
  const runtime = `/run/user/${uid}`;
  const socket = lstatSync(`${runtime}/systemd/private`, { throwIfNoEntry: false });
  if (socket === undefined) return "";
  const env = { PATH: "/usr/bin:/bin", XDG_RUNTIME_DIR: runtime };
  const options = { uid, gid: lstatSync(runtime).gid, env, cwd: "/", timeout, maxBuffer: 2 ** 26 };
  return (await promisify(execFile)(program!, args, { ...options, killSignal: "SIGKILL" })).stdout;
}

export const order = (uid: number, args: readonly string[], timeout?: Millis): Promise<string> =>
  runAs(uid, ["systemctl", "--user", ...args], timeout);

/** A unit may be a pattern. */
export async function statesOf(
  uid: number,
  fields: readonly string[],
  units: readonly string[],
): Promise<State[]> {
  if (units.length === 0) return [];
  const shown = await order(uid, ["show", "--all", `--property=${fields}`, "--", ...units]);
  const fieldsOf = (text: string) =>
    [...text.matchAll(/^(\w+)=(.*)/gm)].map(([, key, value]) => [key, value]);
  return shown.split("\n\n").flatMap((text) => (text === "" ? [] : Object.fromEntries(fieldsOf(text))));
}

/**
 * Removes the links by which that manager would start units at its own start, if they were made since that wall time
 * and one is among the `names`. The others are then those of its `Also=`. Returns their units.
 */
export async function removeNewLinks(
  uid: number,
  names: readonly string[],
  since: number,
): Promise<string[]> {
  const path = await order(uid, ["show", "--value", "--property=UnitPath"]);
  const folder = /^(\S+\/user)\.control\s/.exec(path)?.[1];
  if (folder === undefined) return [];
  const search = ["find", `${folder}/`, "-maxdepth", "2", "-type", "l", "-newerct", `@${since / 1000}`];
  // It fails where the user has no such folder.
  const found = await runAs(uid, search).catch((error) => (hasHung(error) ? Promise.reject(error) : ""));
  const links = found
    .split("\n")
    .filter((link) => /\/(basic|default|sockets|timers|paths)\.target\.\w+\//.test(link));
  const units = links.map((link) => basename(link));
  if (!names.some((name) => units.includes(name) || units.includes(`${name}.service`))) return [];
  await runAs(uid, ["rm", "-f", "--", ...links]);
  await runAs(uid, ["sync", "--", ...links.map(dirname)]);
  await order(uid, ["daemon-reload"]);
  return units;
}
