/** Asks and orders a user's own systemd, with that user's rights. */

import { execFile } from "node:child_process";
import { lstatSync } from "node:fs";
import { dirname } from "node:path";
import { promisify } from "node:util";
import type { Millis } from "../../../consensus/core/types.ts";
import { namesIn } from "../storage/kernelfiles.ts";

const ASK_MS: Millis = 10_000;

export type State = Readonly<Record<string, string | undefined>>;

/** The ids of the users whose manager may run. */
export const usersWithManager = (): number[] =>
  namesIn("/run/user").flatMap((name) => (/^\d+$/.test(name) ? Number(name) : []));

/** Empty if there is no such user. */
const factOf = (user: string, fact: "-u" | "-un"): Promise<string> =>
  promisify(execFile)("id", [fact, "--", user], { timeout: ASK_MS }).then(
    ({ stdout }) => stdout.trim(),
    () => "",
  );

export async function uidOf(user: string): Promise<number | null> {
  const uid = /^\d*$/.test(user) ? user : await factOf(user, "-u");
  return uid === "" ? null : Number(uid);
}

/** Whether the boot starts that user's manager. */
export const lingers = async (uid: number): Promise<boolean> =>
  namesIn("/var/lib/systemd/linger").includes(await factOf(`${uid}`, "-un"));

export const hasHung = (error: unknown): boolean => (error as { killed?: boolean }).killed === true;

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

/** The links by which one of that user's units wants another, if they were made since that wall time. */
export async function newLinksIn(uid: number, since: number): Promise<string[]> {
  const path = await order(uid, ["show", "--value", "--property=UnitPath"]);
  const folder = /^(\S+\/user)\.control\s/.exec(path)?.[1];
  if (folder === undefined) return [];
  const changed = ["-newerct", `@${since / 1000}`, "!", "-newerct", "1 second"];
  const births = ["-exec", "stat", "--format=%.3W %n", "--", "{}", "+"];
  const search = ["find", `${folder}/`, "-maxdepth", "2", "-type", "l", ...changed, ...births];
  // It fails where the user has no such folder.
  const found = await runAs(uid, search).catch((error) => (hasHung(error) ? Promise.reject(error) : ""));
  // A chown renews the ctime too. A file system that knows no time of birth says 0.
  return [...found.matchAll(/^([\d.]+) (.*)/gm)].flatMap(([, bornAt, link = ""]) =>
    (1000 * Number(bornAt) || since) >= since && /\.(wants|requires|upholds)$/.test(dirname(link))
      ? link
      : [],
  );
}

export async function removeLinks(uid: number, links: readonly string[]): Promise<void> {
  if (links.length === 0) return;
  await runAs(uid, ["rm", "-f", "--", ...links]);
  await runAs(uid, ["sync", "--", ...links.map(dirname)]);
  await order(uid, ["daemon-reload"]);
}
