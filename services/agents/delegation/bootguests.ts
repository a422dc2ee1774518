/** Reads the files of `compose` and `kube play`. A restart policy there starts a container at boot (G14). */
import { readFile } from "node:fs/promises";
import { basename, isAbsolute, resolve } from "node:path";
import { containerOf, withPrograms } from "../unguarded.ts";
import { textWithin } from "./texts.ts";

/** The file that has a restart policy, or else the place where Leasehold could not read all. */
export interface ComposeDoubt {
  readonly restarts: boolean;
  readonly file: string;
  /** What to do about a policy that is a default. */
  readonly remedy?: string;
}

/** Where a unit or command begins. */
export interface Surroundings {
  readonly folder: string;
  /** Its variables, as text. */
  variables(): Promise<string>;
}

interface Service {
  readonly restart?: unknown;
  readonly extends?: unknown;
  readonly deploy?: { readonly restart_policy?: { readonly condition?: unknown } | null };
}

const CALL = /(?:^|[\s/])(?:docker|podman|nerdctl)(?:-|\s(?:.*\s)?)compose\s(.*)/;
const KUBE = /(?:^|[\s/])podman\s(?:.*\s)?(?:kube +play|play +kube)\s(.*)/;
const SWARM = /(?:^|[\s/])docker\s(?:.*\s)?(stack +(deploy|up)|service +create)\s/;
const TAKES_VALUE =
  /^(-[fp]|--(file|project-(name|directory)|env-file|profile|ansi|progress|parallel|log-level))$/;
const FLAGS = /^--(verbose|compatibility|no-ansi|all-resources)$/;
/** The options by which `env`, `su` and `sudo` change the folder. */
const LEAVES_FOLDER = /\s-(\s|[CD]|[il]\b|-chdir|-login)/;
const STARTS = /^(up|start|restart|run)$/;
const usual = (kind: string): string[] =>
  ["compose", "docker-compose", "podman-compose", "container-compose"].flatMap((name) =>
    ["yaml", "yml"].map((end) => `${name}${kind}.${end}`),
  );
/** These may choose other files than the usual ones. */
const CHOOSES_FILES = /^[^#\n]*\bCOMPOSE_(FILE|ENV_FILES|PROJECT_DIR)\b/m;
/** Stands for variables that cannot be read. */
export const ANY_VARIABLE = "COMPOSE_FILE";
const SOURCES = /^\s*(\.|source|eval)\s|\b(export|env)\s+[$`]/;
const RESTARTS = /^(always|unless-stopped|on-failure|any)/;
const NEVER = /^(no|none|false|null|)$/;

export const textOfFile = (file: string): Promise<string> => textWithin(readFile(file, "utf8"));

interface Call {
  readonly values: ReadonlyMap<string, readonly string[]>;
  /** The first word that is no option known here. It may be the verb. */
  readonly next: string;
}

function callOf(text: string): Call {
  const words = text.split(/[\s=]+/).flatMap((word) => /^(-[fp])(.+)/.exec(word)?.slice(1) ?? word);
  const values = new Map<string, string[]>();
  for (;;) {
    const word = words.shift();
    if (word === undefined || !(word === "" || FLAGS.test(word) || TAKES_VALUE.test(word)))
      return { values, next: word ?? "" };
    const option = word === "-f" ? "--file" : word;
    if (TAKES_VALUE.test(word)) values.set(option, [...(values.get(option) ?? []), words.shift() ?? ""]);
  }
}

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
          [file]: service?.extends && "?",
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

/** The kinds of Compose prefer different files, and agree only on the one override beside a file of its name. */
async function usualProjectsIn(folder: string): Promise<string[][]> {
  const present = async (kind: string): Promise<string[]> => {
    const files = usual(kind).map((name) => resolve(folder, name));
    const texts = await Promise.all(files.map(textOfFile));
    return files.filter((_, i) => /^\s*[^#\s]/m.test(texts[i]!));
  };
  const [bases, overrides] = await Promise.all([present(""), present(".override")]);
  if (bases.length === 0) return [[resolve(folder, "compose.yaml")]];
  const stems = [...bases, ...overrides].map((file) => basename(file).split(".")[0]).join(" ");
  const isPair = bases.length === 1 && /^((docker-)?compose) \1$/.test(stems);
  return isPair ? [[...bases, ...overrides]] : [...bases, ...overrides].map((file) => [file]);
}

/** `settings` gives whatever may set the call's variables. */
async function doubtsOfCompose(
  step: string,
  current: string,
  settings: () => Promise<string>,
): Promise<ComposeDoubt[]> {
  const found = CALL.exec(step);
  if (found === null) return [];
  const { values, next } = callOf(found[1]!);
  const isUnknown = /^-|[$`]/.test(next);
  if (!STARTS.test(next) && !(isUnknown && containerOf(step) !== null && !/\sexec\s/.test(found[1]!)))
    return [];
  const paths = (option: string): string[] =>
    (values.get(option) ?? []).map((each) => resolve(current, each));
  const [named, [folder = current]] = [paths("--file"), paths("--project-directory")];
  const projects = named.length > 0 ? [named] : await usualProjectsIn(folder);
  const doubts = (await Promise.all(projects.map(doubtsAbout))).flat();
  const and = (file: string): ComposeDoubt[] => [...doubts, { restarts: false, file }];
  if (isUnknown) return and(`the files that ${next} may name`);
  if (values.get("--file")?.every(isAbsolute)) return doubts;
  if (LEAVES_FOLDER.test(`${step.slice(0, found.index)} `)) return and("the files in its working folder");
  const lists = await Promise.all([resolve(folder, ".env"), ...paths("--env-file")].map(textOfFile));
  const all = [await settings(), ...lists].join("\n");
  const mayChoose = named.length > 0 ? all.includes("COMPOSE_PROJECT_DIR") : CHOOSES_FILES.test(all);
  return mayChoose ? and("the files that its variables may choose") : doubts;
}

/** A pod and a swarm's service have a restart policy by default. */
async function doubtsOfOthers(step: string, current: string): Promise<ComposeDoubt[]> {
  if (SWARM.test(step)) return [{ restarts: true, file: "its swarm", remedy: "run them without a swarm" }];
  const words = KUBE.exec(step)?.[1]?.trim().split(/\s+/);
  if (words === undefined || words.includes("--down")) return [];
  const file = resolve(current, words.findLast((word) => !word.startsWith("-")) ?? "-");
  const pods = (await textOfFile(file))
    .split(/^---/m)
    .filter((text) => /^kind: *["']?(Pod|Deployment|DaemonSet|Job)\b/m.test(text));
  if (pods.length === 0) return [{ restarts: false, file }];
  const restarts = pods.some((text) => !/^\s*restartPolicy: *["']?Never\b/m.test(text));
  return restarts ? [{ restarts, file, remedy: `write restartPolicy: Never in ${file}` }] : [];
}

/** `written` are the steps of one unit or command. */
export async function composeDoubtOf(
  written: readonly string[],
  { folder, variables }: Surroundings,
): Promise<ComposeDoubt | undefined> {
  const doubts: ComposeDoubt[] = [];
  const steps = withPrograms(written);
  // A script that it reads in may set any variable.
  const readsIn = steps.some((each) => SOURCES.test(each)) ? ANY_VARIABLE : "";
  const settings = async () => [...steps, readsIn, await variables()].join("\n");
  let current = folder;
  for (const step of steps) {
    current = resolve(current, /^\s*(?:cd|pushd)\s+(\S+)/.exec(step)?.[1] ?? ".");
    doubts.push(
      ...(await doubtsOfCompose(step, current, settings)),
      ...(await doubtsOfOthers(step, current)),
    );
  }
  return doubts.find(({ restarts }) => restarts) ?? doubts[0];
}
