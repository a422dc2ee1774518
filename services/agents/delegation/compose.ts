/** Reads the files of `docker compose` and its kin. A restart policy there starts a container at boot (G14). */
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { containerOf, withPrograms } from "../unguarded.ts";
import { textWithin } from "./texts.ts";

/** The file that has a restart policy, or else the place where Leasehold could not read all. */
export interface ComposeDoubt {
  readonly restarts: boolean;
  readonly file: string;
}

const CALL = /(?:^|[\s/])(?:docker|podman|nerdctl)(?:-|\s(?:.*\s)?)compose\s(.*)/;
const STARTS = /^(up|start|restart|run)$/;
const USUAL = ["compose", "docker-compose", "podman-compose", "container-compose"].flatMap((name) =>
  ["yaml", "yml", "override.yaml", "override.yml"].map((end) => `${name}.${end}`),
);
/** `depends_on` has a `restart: true` of another meaning. */
const POLICY = /\brestart(_policy)?["']?:(?!\s*(["']?(no|true|false)\b|condition: *["']?none))/;
const READS_FURTHER = /^include:|\bextends:\s*\{?\s*(service:.*\s*)?file:/m;

const valuesOf = (words: readonly string[], ...options: readonly string[]): string[] =>
  words.filter((_, i) => options.includes(words[i - 1] ?? ""));

async function doubtOf(words: readonly string[], current: string): Promise<ComposeDoubt | undefined> {
  const named = valuesOf(words, "-f", "--file").map((file) => resolve(current, file));
  const folder = resolve(current, ...valuesOf(words, "--project-directory"));
  const files = named.length > 0 ? named : USUAL.map((name) => resolve(folder, name));
  const texts = await Promise.all(files.map((file) => textWithin(readFile(file, "utf8"))));
  const restarting = files.find((_, i) => POLICY.test(texts[i]!.replace(/(^|\s)#.*/g, "")));
  if (restarting !== undefined) return { restarts: true, file: restarting };
  const unread = files.find((_, i) => READS_FURTHER.test(texts[i]!) || (named.length > 0 && texts[i] === ""));
  const file = unread ?? (texts.join("") === "" ? files[0] : undefined);
  return file === undefined ? undefined : { restarts: false, file };
}

/** `steps` are those of one unit or command, which begins in `folder`. */
export async function composeDoubtOf(
  steps: readonly string[],
  folder: string,
): Promise<ComposeDoubt | undefined> {
  const doubts: ComposeDoubt[] = [];
  let current = folder;
  for (const step of withPrograms(steps)) {
    current = resolve(current, /^\s*(?:cd|pushd)\s+(\S+)/.exec(step)?.[1] ?? ".");
    const words = CALL.exec(step)?.[1]?.split(/[\s=]+/) ?? [];
    const verb = words.findIndex((word) => STARTS.test(word));
    const mayStart = verb >= 0 || (words.length > 0 && containerOf(step) !== null && !words.includes("exec"));
    const doubt = mayStart ? await doubtOf(verb < 0 ? words : words.slice(0, verb), current) : undefined;
    if (doubt !== undefined) doubts.push(doubt);
  }
  return doubts.find(({ restarts }) => restarts) ?? doubts[0];
}
