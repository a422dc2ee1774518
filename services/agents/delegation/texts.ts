/** Reads what a member's command lines and scripts say (G14). */
import { open, stat } from "node:fs/promises";
import { basename } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { findProgram } from "../exec.ts";

const SCRIPT_MAX = 1 << 16;
const READ_MS: Millis = 5000;

/** Nothing if the read fails or hangs. A stop waits for the start, and a disk may be dead. */
export const textWithin = (read: Promise<string>): Promise<string> =>
  Promise.race([read.catch(() => ""), wait(READ_MS, "", { ref: false })]);

const COMMENTS = /(^|\s)#.*/g;
const BRANCH = /\b(if|case|while|until|for|function|exit)\b|&&|\|\||\(\s*\)|<</;

/** The steps before the first branch. Only a run shows whether a later one is taken. */
export const certainStepsOf = (text: string): string[] =>
  stepsOf(text.replace(COMMENTS, "").split(BRANCH, 1)[0]!);

export const stepsOf = (text: string): string[] =>
  text
    .replace(COMMENTS, "")
    .replaceAll("\\\n", " ")
    // What a script prints is no step of it.
    .replace(/\b(echo|printf)( +-\w+)* +("[^"\n]*"|'[^'\n]*')/g, "echo")
    .replace(/["']/g, "")
    .split(/[\n;&|()]/);

/** The text of the script that the command runs, or nothing. */
export async function scriptOf([program = "", first = ""]: readonly string[], path: string): Promise<string> {
  const script = /^(ba|da)?sh$/.test(basename(program)) ? first : findProgram(program, path);
  if (!script.startsWith("/") || !(await stat(script)).isFile()) return "";
  const file = await open(script);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(SCRIPT_MAX)).finally(() => file.close());
  const text = buffer.toString("utf8", 0, bytesRead);
  return text.includes("\0") ? "" : text;
}

/** The command lines, and the scripts that they run. They may also run the scripts that they name. */
export async function textsOfCommands(commands: readonly (readonly string[])[], path: string) {
  // As in `su - app -c /opt/start`.
  const paths = commands.flatMap(
    (each) =>
      each
        .slice(1)
        .join(" ")
        .match(/(?<=^|[\s"'])\/[^\s"';&|]+/g) ?? [],
  );
  const inner = Promise.all(paths.map((each) => textWithin(scriptOf(["sh", each], ""))));
  const scripts = Promise.all(commands.map((each) => textWithin(scriptOf(each, path))));
  const lines = commands.map((each) => each.join(" ").replace(/^\S*sh -\w*c /, ""));
  return {
    run: [...lines, ...(await scripts)],
    named: (await inner).filter((text) => /^#!.*sh\b/.test(text)),
  };
}

export const isShell = (text: string): boolean => !/^#!(?!.*sh\b)/.test(text);

/** The steps of these command lines, and of the shell scripts that they name. */
export async function shellStepsIn(commands: readonly (readonly string[])[]): Promise<string[]> {
  const { run, named } = await textsOfCommands(commands, process.env.PATH ?? "");
  return [...run.filter(isShell), ...named].flatMap(stepsOf);
}
