/**
 * Takes the restart policy off a member's containers, because their engine would start them at boot, without a lease
 * (G14). Only the engine knows a policy, and only the member's call says which containers are its own.
 */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { promisify } from "node:util";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { ownTurn } from "../spawnqueue.ts";
import { type Call, type CallWatch, PROGRAM_FOLDERS, watchCalls } from "./calls.ts";

const ENGINES = ["docker", "podman", "nerdctl"];
const STARTS = /^(run|create|start|restart|up|update|watch|scale)$/;
const OTHER_VERBS = /^(exec|logs|inspect|ps|stop|kill|rm|down|build|pull|cp|wait)$/;
const USUAL_FILE = /^((docker|podman|container)-)?compose\.ya?ml$/;
const COMPOSE = "com.docker.compose";
const STEP_MS: Millis = 100;
const LOOK_MS: Millis = 10_000;
/** For how long after a call its containers may appear, as after the pull of an image. */
const PATIENCE_MS: Millis = 600_000;
const ASK_MS: Millis = 10_000;
const TRIES = 5;
/** The answer about more containers would hold up the guards' deadlines. */
const PER_TURN = 20;
/** How late the news of a call may arrive. */
const NEWS_MS: Millis = 2000;

/** The part of an engine's `inspect` that matters here. */
export interface Container {
  readonly Id: string;
  readonly Name: string;
  readonly Created: string;
  readonly State: { readonly StartedAt: string; readonly FinishedAt: string };
  readonly HostConfig?: { readonly RestartPolicy?: { readonly Name: string } };
  readonly Config: { readonly Image: string; readonly Labels: Readonly<Record<string, string>> | null };
}

export interface EngineCall extends Pick<Call, "words" | "folder" | "composeFile"> {
  /** Not after its beginning, by the engine's clock: milliseconds since 1970. */
  readonly since: number;
}

const nameOf = ({ Name }: Container): string => Name.replace(/^\//, "");
const isSince = (time: string, { since }: EngineCall): boolean => Date.parse(time) >= since;
const hasPolicy = ({ HostConfig, Config }: Container): boolean =>
  !/^(no)?$/.test(HostConfig?.RestartPolicy?.Name || (Config.Labels?.["containerd.io/restart.policy"] ?? ""));

/** The call's verb, and the words on each side of it. Null if it leaves no container with a policy. */
function parse({ words }: Pick<Call, "words">) {
  const all = words.flatMap(
    (word) => /^(--[\w-]+)=(.*)/s.exec(word)?.slice(1) ?? /^(-f)(.+)/s.exec(word)?.slice(1) ?? word,
  );
  const at = all.findIndex((word) => STARTS.test(word) || OTHER_VERBS.test(word));
  const [before, verb = "", after] = [all.slice(0, at), all[at], all.slice(at + 1)];
  const isCompose = before.some((word) => /(^|-)compose$/.test(word));
  const showsPolicy = !isCompose && /^(run|create|update)$/.test(verb);
  return STARTS.test(verb) && (!showsPolicy || after.includes("--restart"))
    ? { verb, before, after, isCompose }
    : null;
}

const valuesOf = (words: readonly string[], ...options: readonly string[]): string[] =>
  words.filter((_, i) => options.includes(words[i - 1] ?? ""));

function isOfProject(container: Container, call: EngineCall, options: readonly string[]): boolean {
  const label = (name: string): string => container.Config.Labels?.[`${COMPOSE}.${name}`] ?? "";
  if (label("project") === "") return false;
  const [project] = valuesOf(options, "-p", "--project-name");
  if (project !== undefined) return project === label("project");
  const home = label("project.working_dir");
  const file = resolve(home, label("project.config_files").split(",")[0]!);
  const named = valuesOf(options, "-f", "--file")[0] ?? call.composeFile.split(":")[0];
  const folder = resolve(call.folder, valuesOf(options, "--project-directory")[0] ?? dirname(named ?? ""));
  // nerdctl records only the project's name, which is that of its folder.
  if (home === "") return label("project") === basename(folder);
  if (named) return file === resolve(call.folder, named);
  // Compose looks for its usual file upwards. A file `.env` may name any other.
  return USUAL_FILE.test(basename(file))
    ? home === folder || (folder.startsWith(`${dirname(file)}/`) && isSince(container.State.StartedAt, call))
    : home === folder && isSince(container.State.StartedAt, call);
}

/** Whether the call has made or started the container, or would have if it had not been running. Pure. */
export function isOfCall(container: Container, call: EngineCall): boolean {
  const parsed = parse(call);
  if (parsed === null) return false;
  const { verb, before, after, isCompose } = parsed;
  // A member may restart a container that the machine runs anyway, such as a proxy.
  if (verb === "restart" && isSince(container.State.FinishedAt, call)) return false;
  if (isCompose) {
    const service = container.Config.Labels?.[`${COMPOSE}.service`] ?? "";
    const isAsked = after.includes(service) || !after.some((word) => /^[a-z]/i.test(word));
    return isOfProject(container, call, before) && (isAsked || isSince(container.State.StartedAt, call));
  }
  if (verb !== "run" && verb !== "create")
    return after.some(
      (word) => word === nameOf(container) || (word.length > 3 && container.Id.startsWith(word)),
    );
  const [name] = valuesOf(after, "--name");
  if (name !== undefined) return name === nameOf(container);
  const isImage = (word: string) => `/${container.Config.Image}`.replace(/:latest$/, "").endsWith(`/${word}`);
  return isSince(container.Created, call) && after.some((word) => isImage(word.replace(/:latest$/, "")));
}

/** The program that answers for this client, such as `docker` for `docker-compose`. */
export const engineOf = (client: string): string | undefined =>
  ENGINES.find((name) => basename(client).startsWith(name));

const pathOf = (engine: string): string | undefined =>
  PROGRAM_FOLDERS.map((folder) => `${folder}/${engine}`).findLast((path) => existsSync(path));

async function ask(engine: string, ...args: readonly string[]): Promise<string> {
  await ownTurn();
  return (await promisify(execFile)(engine, args, { timeout: ASK_MS, maxBuffer: 1 << 26 })).stdout;
}

async function containersOf(engine: string): Promise<Container[]> {
  const ids = (await ask(engine, "ps", "-aq")).split(/\s+/).filter(Boolean);
  const all: Container[] = [];
  // It fails if one has gone meanwhile, and still lists the others.
  const inspect = () => ask(engine, "inspect", ...ids.splice(0, PER_TURN)).catch(({ stdout }) => stdout);
  while (ids.length > 0) all.push(...JSON.parse(await inspect()));
  return all;
}

export interface PolicyWatch extends Pick<CallWatch, "tag" | "youth" | "until"> {
  readonly cgroups: readonly string[];
  warn(text: string): void;
  /** The policy of one of its containers has stayed. */
  refused(why: string): void;
}

interface Noted extends EngineCall {
  readonly engine: string;
  readonly until: Millis;
}

/** `failures` counts by container, because the engine also refuses one that Compose is just replacing. */
async function removePolicies(calls: readonly Noted[], watch: PolicyWatch, failures: Map<string, number>) {
  for (const engine of new Set(calls.map((call) => call.engine))) {
    // The member's own call reports an engine that does not answer.
    for (const container of await containersOf(engine).catch(() => [])) {
      const isOwn = calls.some((call) => call.engine === engine && isOfCall(container, call));
      if (!isOwn || !hasPolicy(container)) continue;
      const fault = `its container ${nameOf(container)} would start at boot without a lease`;
      try {
        await ask(engine, "update", "--restart=no", container.Id);
        watch.warn(`${fault}, so its restart policy was removed`);
      } catch (error) {
        failures.set(container.Id, (failures.get(container.Id) ?? 0) + 1);
        const why = messageOf(error).replace(/^.*\n/, "").replace(/\s+/g, " ").trim();
        if (failures.get(container.Id) === TRIES)
          watch.refused(`${fault}; remove its restart policy (${why})`);
      }
    }
  }
}

/** Call it before the member starts. It takes a last look after `over`, because a stopped container may return too. */
export async function watchPolicies(watch: PolicyWatch, over: AbortSignal): Promise<void> {
  if (!ENGINES.some(pathOf)) return;
  /** By their text, which a member may repeat without end. */
  const calls = new Map<string, Noted>();
  const failures = new Map<string, number>();
  let calledAt = 0;
  async function look(): Promise<void> {
    for (let [lookedAt, isLast] = [bootNow(), false]; calls.size > 0 && !isLast; lookedAt = bootNow()) {
      do await wait(STEP_MS, null, { ref: false });
      while (!over.aborted && bootNow() - lookedAt < Math.min((lookedAt - calledAt) / 2, LOOK_MS));
      isLast = over.aborted;
      const now = bootNow();
      await removePolicies([...calls.values()], watch, failures);
      for (const [text, { until }] of calls) if (until < now) calls.delete(text);
    }
  }
  function listener(call: Call): void {
    const engine = pathOf(engineOf(call.words[0] ?? "") ?? "-");
    const isOfMember = call.phase === "start" || bootNow() < watch.until;
    if (engine === undefined || !isOfMember || parse(call) === null) return;
    const [text, isIdle] = [[call.folder, ...call.words].join(" "), calls.size === 0];
    calledAt = calls.has(text) ? Math.max(calledAt, bootNow() - NEWS_MS) : bootNow();
    const since = calls.get(text)?.since ?? Date.now() - NEWS_MS;
    calls.set(text, { ...call, engine, since, until: bootNow() + PATIENCE_MS });
    if (isIdle) void look();
  }
  await Promise.all(watch.cgroups.map((cgroup) => watchCalls(cgroup, { ...watch, listener }, over)));
}
