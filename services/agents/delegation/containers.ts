/** Says which of an engine's containers belong to a call of its client (G14). Pure. */
import { basename, dirname, resolve } from "node:path";
import type { Call } from "./calls.ts";

const STARTS = /^(run|create|start|restart|up|update|watch|scale|play|unpause|restore|runlabel)$/;
const OTHER_VERBS = /^(exec|logs|inspect|ps|stop|kill|rm|down|build|pull|cp|wait)$/;
/** The options before a verb whose value may look like one. */
const HAS_VALUE =
  /^(-[cfnp]|--(context|config|file|env-file|namespace|profile|project-name|project-directory))$/;
const UP_HAS_VALUE = /^(-t|--(timeout|wait-timeout|pull|scale|exit-code-from|attach|no-attach))$/;
const USUAL_FILE = /^((docker|podman|container)-)?compose\.ya?ml$/;

/** The part of an engine's `inspect` that matters here. */
export interface Container {
  readonly Id: string;
  readonly Name: string;
  readonly Created: string;
  readonly RestartCount?: number;
  readonly State: {
    readonly Status?: string;
    readonly StartedAt: string;
    readonly FinishedAt: string;
    readonly Pid?: number;
    readonly Restarting?: boolean;
  };
  readonly HostConfig?: { readonly RestartPolicy?: { readonly Name: string } };
  readonly Config: {
    readonly Image: string;
    readonly Labels: Readonly<Record<string, string>> | null;
    /** Only of Podman. */
    readonly CreateCommand?: readonly string[];
    readonly Cmd?: readonly string[] | null;
  };
}

/** Times are by the engine's clock: milliseconds since 1970. */
export interface EngineCall extends Pick<Call, "words" | "folder" | "composeFile"> {
  /** Not after its beginning. */
  readonly since: number;
  /** By when it has done its work. Null while it may not have made its containers. */
  readonly doneAt: number | null;
  /** The containers and services that Compose has listed for the call's project. Null if it has not answered. */
  readonly listed: readonly string[] | null;
  readonly services: readonly string[];
  /** That of the image, if the call ends with one and the engine has said it. */
  readonly usualCommand?: readonly string[] | undefined;
}

/** Follows the links of a path. Compose records a folder as the shell has named it, and the kernel does not. */
export type RealPath = (path: string) => string;

export const nameOf = ({ Name }: Container): string => Name.replace(/^\//, "");
export const hasPolicy = ({ HostConfig, Config }: Container): boolean =>
  !/^(no)?$/.test(HostConfig?.RestartPolicy?.Name || (Config.Labels?.["containerd.io/restart.policy"] ?? ""));
const labelOf = ({ Config }: Container, name: string): string =>
  Config.Labels?.[`com.docker.compose.${name}`] ?? "";

/** What a container shares with those that take its place, or are added to its compose file. */
export function identitiesOf(container: Container): string[] {
  const [project, service] = [labelOf(container, "project"), labelOf(container, "service")];
  const [home, files] = [
    labelOf(container, "project.working_dir"),
    labelOf(container, "project.config_files"),
  ];
  if (project === "" || isOneOff(container)) return [nameOf(container)];
  return [`${project} ${service}`, ...(files === "" ? [] : [`${project} ${resolve("/", home, files)}`])];
}

const isSince = (time: string, { since }: EngineCall): boolean => Date.parse(time) >= since;
/** The engine counts only the starts that a policy has made. */
const isDuring = ({ Created, State, RestartCount }: Container, call: EngineCall): boolean =>
  [Created, RestartCount ? "" : State.StartedAt].some(
    (time) => isSince(time, call) && Date.parse(time) <= (call.doneAt ?? 0),
  );
export const hasBegunSince = (
  { Created, State, RestartCount }: Container,
  { since }: Pick<EngineCall, "since">,
): boolean => [Created, RestartCount ? "" : State.StartedAt].some((time) => Date.parse(time) >= since);
const optionIn = (words: readonly string[], ...options: readonly string[]): string | undefined =>
  words.find((_, i) => options.includes(words[i - 1] ?? ""));

const splitOption = (word: string): string[] =>
  /^(--[\w-]+(?==)|-f(?=.))=?(.*)/s.exec(word)?.slice(1) ?? [word];

/** The call's verb, and the words on each side of it. Null if it starts no container and sets no policy. */
export function parseCall(words: readonly string[]) {
  const all = words.flatMap(splitOption);
  const at = all.findIndex(
    (word, i) => (STARTS.test(word) || OTHER_VERBS.test(word)) && !HAS_VALUE.test(all[i - 1] ?? ""),
  );
  const [before, verb = "", after] = [all.slice(0, at), all[at], all.slice(at + 1)];
  const isCompose = before.some((word) => /(^|[-/])compose$/.test(word));
  const showsPolicy = !isCompose && /^(run|create|update)$/.test(verb);
  const hasNone = showsPolicy && !after.includes("--restart");
  const makesOne = showsPolicy && verb !== "update";
  const isNameless = makesOne && !after.includes("--name");
  return STARTS.test(verb) && (!hasNone || makesOne)
    ? { verb, before, after, isCompose, hasNone, isNameless }
    : null;
}

function isOfProject(
  container: Container,
  call: EngineCall,
  options: readonly string[],
  real: RealPath,
): boolean {
  const project = optionIn(options, "-p", "--project-name");
  if (project !== undefined) return project === labelOf(container, "project");
  const named = optionIn(options, "-f", "--file") ?? call.composeFile.split(":")[0]!;
  const folder = real(resolve(call.folder, optionIn(options, "--project-directory") ?? dirname(named)));
  const home = labelOf(container, "project.working_dir");
  // nerdctl records only the project's name, which is that of its folder.
  if (home === "") return labelOf(container, "project") === basename(folder);
  const file = resolve(home, labelOf(container, "project.config_files").split(",")[0]!);
  if (named !== "") return real(file) === real(resolve(call.folder, named));
  return real(home) === folder && USUAL_FILE.test(basename(file));
}

function isNamedBy(container: Container, call: EngineCall, verb: string, words: readonly string[]): boolean {
  if (verb !== "run" && verb !== "create")
    return words.some(
      (word) => word === nameOf(container) || (word.length > 3 && container.Id.startsWith(word)),
    );
  const isNew = isSince(container.Created, call);
  // The option may be that of a volume, or of the container's program. An older container makes the call fail.
  const precedesImage = words.slice(words.indexOf("--name") + 2).some((word) => isImageOf(container, word));
  const hasName = optionIn(words, "--name") === nameOf(container) && (isNew || precedesImage);
  return hasName || (isNew && isMadeBy(container, words, call));
}

const untagged = (image: string): string => `/${image}`.replace(/:latest$/, "");
const isImageOf = ({ Config }: Container, word: string): boolean =>
  untagged(Config.Image).endsWith(untagged(word));

function isMadeBy(container: Container, words: readonly string[], { usualCommand }: EngineCall): boolean {
  const { Config } = container;
  const textOf = (command: readonly string[] | null = []): string =>
    (command ?? []).flatMap(splitOption).join("\0");
  const command = textOf(Config.Cmd);
  // With --entrypoint, the image's command is left out.
  const isUsual = usualCommand === undefined || [textOf(usualCommand), ""].includes(command);
  const isImage = (word: string, i: number): boolean =>
    isImageOf(container, word) &&
    (Config.Cmd === undefined ||
      (i === words.length - 1 ? isUsual : words.slice(i + 1).join("\0") === command));
  const at = words.findIndex(isImage);
  // After the image, that option is the program's own.
  return at >= 0 && !words.slice(0, at).includes("--name");
}

const OF_MOUNT = /^(src|source|dst|destination|target)=/;
const textsIn = (value: unknown): string[] =>
  typeof value === "string"
    ? value.split(/[:,]/).map((each) => each.replace(OF_MOUNT, ""))
    : Object.values(value ?? {}).flatMap(textsIn);

/** How many of a call's values are among a container's settings. Other members may run the same image and command. */
export function likenessOf({ Config, HostConfig }: Container, { words }: Pick<Call, "words">): number {
  const settings = new Set(textsIn([Config, HostConfig]));
  return textsIn(parseCall(words)!.after).filter((each) => settings.has(each)).length;
}

/** Those that a call of Compose names. */
export const servicesIn = ({ words }: Pick<Call, "words">): string[] =>
  parseCall(words)!.after.filter(
    (word, i, all) => !word.startsWith("-") && !UP_HAS_VALUE.test(all[i - 1] ?? ""),
  );

/** A call of Compose that names services may have found the project's others begun by another call. */
export function isSurelyOf(container: Container, { words }: Pick<Call, "words">): boolean {
  const { isCompose, verb } = parseCall(words)!;
  const services = servicesIn({ words });
  return (
    !isCompose ||
    (verb !== "run" && (services.length === 0 || services.includes(labelOf(container, "service"))))
  );
}

/** `compose run` makes it beside those of its service. */
export const isOneOff = (container: Container): boolean => labelOf(container, "oneoff") === "True";

/** Those that the call has made or started, or would have if they had not been running. */
export function containersOfCall(all: readonly Container[], call: EngineCall, real: RealPath): Container[] {
  const parsed = parseCall(call.words);
  if (parsed === null) return [];
  const { verb, before, after, isCompose, hasNone } = parsed;
  // A member may restart a container that the machine runs anyway, such as a proxy.
  const candidates = all.filter(
    (each) => verb !== "restart" || (isDuring(each, call) && !isSince(each.State.FinishedAt, call)),
  );
  const possible = candidates.filter((each) => !isCompose || labelOf(each, "project") !== "");
  // Another project may come from the same file. Some versions of Compose list no service that has a profile.
  const isListed = (each: Container): boolean =>
    call.listed?.includes(each.Id) ||
    (isOfProject(each, call, before, real) &&
      (call.listed === null || (call.listed.length === 0 && hasBegunSince(each, call))));
  const named = possible.filter((each) => (isCompose ? isListed(each) : isNamedBy(each, call, verb, after)));
  // Podman has more ways to name them, such as a pod.
  const isPlain = !isCompose && /^(start|unpause)$/.test(verb) && basename(before[0] ?? "") === "docker";
  const isKnown = named.length > 0 || isPlain || call.listed !== null || verb === "restart" || hasNone;
  const found = isKnown ? named : possible.filter((each) => isDuring(each, call));
  if (!isCompose) return found;
  // A container may keep the folder of an earlier release. A stranger's folder may give its project the same name.
  const projects = found.map((each) => labelOf(each, "project"));
  const isService = (each: Container): boolean =>
    call.services.length === 0 || [...call.services, ...after].includes(labelOf(each, "service"));
  return possible.filter(
    (each) => projects.includes(labelOf(each, "project")) && (isService(each) || isDuring(each, call)),
  );
}
