/**
 * Finds guests that their engine may start at boot, without a lease (G14). Only a plain `run` shows its restart policy
 * in the call. Any other has it in a file or in the engine, where it can differ on each node and change at any time.
 */
import { readFile } from "node:fs/promises";
import { basename, resolve } from "node:path";
import { containerStepsAmong, withPrograms } from "../unguarded.ts";
import { textWithin } from "./texts.ts";

export interface BootDoubt {
  readonly step: string;
  /** What to do, if a policy was found. That none was found proves nothing. */
  readonly remedy?: string | undefined;
}

interface Service {
  readonly restart?: unknown;
  readonly deploy?: { readonly restart_policy?: { readonly condition?: unknown } | null };
}

const OPTION = String.raw`(?:-[Hcl]|--(?:host|context|config|log-level))\s+\S+|-\S+`;
const PLAIN = new RegExp(
  String.raw`(?:^|[\s/])(?:docker|podman(?:-remote)?|nerdctl)\s+(?:(?:container|${OPTION})\s+)*(?:run|exec)\s`,
);
const COMPOSE = /(?:^|[\s/])(?:docker|podman|nerdctl)(?:-|\s(?:.*\s)?)compose\s(.*)/;
const KUBE = /(?:^|[\s/])podman\s(?:.*\s)?(?:kube +play|play +kube)\s(.*)/;
const SWARM = /(?:^|[\s/])docker\s(?:.*\s)?(stack +(deploy|up)|service +create)\s/;
const RESTARTS = /^(always|unless-stopped|on-failure|any)/;

/** Of a call that runs a guest. */
const hidesPolicy = (call: string): boolean => COMPOSE.test(call) || !PLAIN.test(call);

const textOf = (file: string): Promise<string> => textWithin(readFile(file, "utf8"));

/** Each policy that the text sets, by its place. */
async function policiesIn(text: string): Promise<(readonly [string, string])[]> {
  const { parse } = await import("yaml");
  try {
    const project = parse(text, { merge: true, logLevel: "error" });
    return Object.entries<Service | null>(project.services ?? project).flatMap(([name, service]) => {
      const policy = service?.deploy?.restart_policy;
      return Object.entries({
        restart: service?.restart,
        deploy: policy && (policy.condition ?? "any"),
      }).flatMap(([key, value]) => (value === undefined ? [] : [[`${name} ${key}`, `${value}`] as const]));
    });
  } catch {
    return []; // the call is in doubt anyway
  }
}

/** A later file overrides an earlier one. */
async function restartingAmong(files: readonly string[]): Promise<string | undefined> {
  const restarting = new Map<string, string | undefined>();
  for (const file of files)
    for (const [place, value] of await policiesIn(await textOf(file)))
      restarting.set(place, RESTARTS.test(value) ? file : undefined);
  return [...restarting.values()].find(Boolean);
}

/** The kinds of Compose prefer different files, and agree only on the one override beside a file of its name. */
async function usualProjectsIn(folder: string): Promise<string[][]> {
  const usual = ["", ".override"].flatMap((kind) =>
    ["compose", "docker-compose", "podman-compose", "container-compose"].flatMap((name) =>
      ["yaml", "yml"].map((end) => resolve(folder, `${name}${kind}.${end}`)),
    ),
  );
  const texts = await Promise.all(usual.map(textOf));
  const files = usual.filter((_, i) => texts[i] !== "");
  const names = files.map((file) => basename(file).replace(/\.ya?ml$/, "")).join(" ");
  return /^((docker-)?compose) \1\.override$/.test(names) ? [files] : files.map((file) => [file]);
}

async function composeRemedy(call: string, current: string): Promise<string | undefined> {
  const words = call
    .replace(/\s(up|start|restart|run|watch)(\s.*)?$/, "")
    .replace(/(^|\s)-f(?=[^\s=])/g, " -f ")
    .split(/[\s=]+/);
  const paths = (...options: readonly string[]): string[] =>
    words.filter((_, i) => options.includes(words[i - 1] ?? "")).map((each) => resolve(current, each));
  const [named, [folder = current]] = [paths("-f", "--file"), paths("--project-directory")];
  const projects = named.length > 0 ? [named] : await usualProjectsIn(folder);
  const file = (await Promise.all(projects.map(restartingAmong))).find(Boolean);
  return file && `remove each restart: from ${file}`;
}

/** A pod restarts by default. */
async function kubeRemedy(call: string, current: string): Promise<string | undefined> {
  const file = resolve(current, call.split(/\s+/).findLast((word) => /^[^-]/.test(word)) ?? "-");
  const restarts = (await textOf(file))
    .split(/^---/m)
    .filter((text) => /^kind: *["']?(Pod|Deployment|DaemonSet|Job)\b/m.test(text))
    .some((text) => !/^\s*restartPolicy: *["']?Never\b/m.test(text));
  return restarts ? `write restartPolicy: Never in ${file}` : undefined;
}

export const swarmRemedy = (call: string): string | undefined =>
  SWARM.test(call) ? "run them without a swarm" : undefined;

async function remedyOf(step: string, current: string): Promise<string | undefined> {
  if (SWARM.test(step)) return swarmRemedy(step);
  const [compose, kube] = [COMPOSE.exec(step)?.[1], KUBE.exec(step)?.[1]];
  if (compose !== undefined) return composeRemedy(` ${compose}`, current);
  return kube === undefined ? undefined : kubeRemedy(kube, current);
}

/** `written` are the steps of one unit or command, which begins in `folder`. */
export async function bootDoubtOf(
  written: readonly string[],
  folder: string,
): Promise<BootDoubt | undefined> {
  const guests = containerStepsAmong(written);
  const doubts: BootDoubt[] = [];
  let current = folder;
  for (const step of withPrograms(written)) {
    current = resolve(current, /^\s*(?:cd|pushd)\s+(\S+)/.exec(step)?.[1] ?? ".");
    if (guests.includes(step) && hidesPolicy(step))
      doubts.push({ step: step.trim(), remedy: await remedyOf(step, current) });
  }
  return doubts.find(({ remedy }) => remedy) ?? doubts[0];
}

export const describePolicy = (remedy: string): string =>
  `its containers would start at boot without a lease; ${remedy}`;
