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

/** Where a unit or command begins. */
export interface Surroundings {
  readonly folder: string;
  /** Its variables, as text. */
  variables(): Promise<string>;
}

interface Service {
  readonly restart?: unknown;
  readonly extends?: { readonly file?: unknown };
  readonly deploy?: { readonly restart_policy?: { readonly condition?: unknown } | null };
}

const CALL = /(?:^|[\s/])(?:docker|podman|nerdctl)(?:-|\s(?:.*\s)?)compose\s(.*)/;
const STARTS = /^(up|start|restart|run)$/;
const usual = (kind: string): string[] =>
  ["compose", "docker-compose", "podman-compose", "container-compose"].flatMap((name) =>
    ["yaml", "yml"].map((end) => `${name}${kind}.${end}`),
  );
/** These may choose other files than the usual ones. */
const CHOOSES_FILES = /^[^#\n]*\bCOMPOSE_(FILE|ENV_FILES)\b/m;
const SOURCES = /^\s*(\.|source|eval)\s|\bexport\s+\$/;
const RESTARTS = /^(always|unless-stopped|on-failure|any)/;
const NEVER = /^(no|none|false|null|)$/;

export const textOfFile = (file: string): Promise<string> => textWithin(readFile(file, "utf8"));

const valuesOf = (words: readonly string[], ...options: readonly string[]): string[] =>
  words.filter((_, i) => options.includes(words[i - 1] ?? ""));

/** Each policy that the text sets, by its place. What cannot be read has the policy "?". */
async function policiesIn(text: string, file: string): Promise<(readonly [string, string])[]> {
  const { parse } = await import("yaml");
  try {
    const project = parse(text, { merge: true, logLevel: "error" });
    const services = Object.entries<Service | null>(project.services ?? project);
    return [
      ...(project.include === undefined ? [] : [[file, "?"] as const]),
      ...services.flatMap(([name, service]) => {
        const policy = service?.deploy?.restart_policy;
        return Object.entries({
          restart: service?.restart,
          deploy: policy && (policy.condition ?? "any"),
          [file]: service?.extends?.file && "?",
        }).flatMap(([key, value]) => (value === undefined ? [] : [[`${name} ${key}`, `${value}`] as const]));
      }),
    ];
  } catch {
    return [[file, "?"]];
  }
}

/** A later file overrides an earlier one. */
async function doubtsAbout(files: readonly string[]): Promise<ComposeDoubt[]> {
  const policies = new Map<string, { readonly value: string; readonly file: string }>();
  for (const file of files)
    for (const [place, value] of await policiesIn(await textOfFile(file), file))
      policies.set(place, { value, file });
  return [...policies.values()].flatMap(({ value, file }) =>
    NEVER.test(value) ? [] : { restarts: RESTARTS.test(value), file },
  );
}

/** The versions of Compose differ in which they prefer, so each pair counts. */
async function usualProjectsIn(folder: string): Promise<string[][]> {
  const present = async (kind: string): Promise<string[]> => {
    const files = usual(kind).map((name) => resolve(folder, name));
    const texts = await Promise.all(files.map(textOfFile));
    return files.filter((_, i) => /^\s*[^#\s]/m.test(texts[i]!));
  };
  const [bases, overrides] = await Promise.all([present(""), present(".override")]);
  if (bases.length === 0) return [[resolve(folder, "compose.yaml")]];
  return bases.flatMap((base) => (overrides.length === 0 ? [[base]] : overrides.map((each) => [base, each])));
}

/** `options` are the words before the verb. `settings` is whatever may set the call's variables. */
async function doubtsOf(
  options: readonly string[],
  current: string,
  settings: string,
): Promise<ComposeDoubt[]> {
  const named = valuesOf(options, "-f", "--file").map((file) => resolve(current, file));
  const folder = resolve(current, ...valuesOf(options, "--project-directory"));
  const projects = named.length > 0 ? [named] : await usualProjectsIn(folder);
  const doubts = (await Promise.all(projects.map(doubtsAbout))).flat();
  const names = valuesOf(options, "-p", "--project-name", "--profile");
  const variable = options.find((word) => /[$`]/.test(word) && !names.includes(word));
  if (variable !== undefined) return [...doubts, { restarts: false, file: `the files in ${variable}` }];
  if (named.length > 0) return doubts;
  const lists = [
    resolve(folder, ".env"),
    ...valuesOf(options, "--env-file").map((it) => resolve(current, it)),
  ];
  const mayChoose = [settings, ...(await Promise.all(lists.map(textOfFile)))].some((it) =>
    CHOOSES_FILES.test(it),
  );
  return mayChoose ? [...doubts, { restarts: false, file: "the files in COMPOSE_FILE" }] : doubts;
}

/** `steps` are those of one unit or command. */
export async function composeDoubtOf(
  written: readonly string[],
  { folder, variables }: Surroundings,
): Promise<ComposeDoubt | undefined> {
  const doubts: ComposeDoubt[] = [];
  const steps = withPrograms(written);
  let current = folder;
  for (const step of steps) {
    current = resolve(current, /^\s*(?:cd|pushd)\s+(\S+)/.exec(step)?.[1] ?? ".");
    const words = CALL.exec(step)?.[1]?.split(/[\s=]+/) ?? [];
    const verb = words.findIndex((word) => STARTS.test(word));
    const mayStart = verb >= 0 || (words.length > 0 && containerOf(step) !== null && !words.includes("exec"));
    if (!mayStart) continue;
    // A script that it reads in may set any variable.
    const readsIn = steps.some((each) => SOURCES.test(each)) ? "COMPOSE_FILE" : "";
    const settings = [...steps, readsIn, await variables()].join("\n");
    doubts.push(...(await doubtsOf(verb < 0 ? words : words.slice(0, verb), current, settings)));
  }
  return doubts.find(({ restarts }) => restarts) ?? doubts[0];
}
