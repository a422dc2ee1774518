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
import { type Call, type CallWatch, PROGRAM_FOLDERS, watchCalls } from "./calls.ts";

const ENGINES = ["docker", "podman", "nerdctl"];
const STARTS = /^(run|create|start|restart|up|update|watch|scale)$/;
const OTHER_VERBS = /^(exec|logs|inspect|ps|stop|kill|rm|down|build|pull|cp|wait)$/;
const USUAL_FILE = /^((docker|podman|container)-)?compose\.ya?ml$/;
const COMPOSE = "com.docker.compose";
const FIRST_LOOK_MS: Millis = 100;
const LOOK_MS: Millis = 10_000;
/** For how long after a call its containers may appear, as after the pull of an image. */
const PATIENCE_MS: Millis = 600_000;
const ASK_MS: Millis = 10_000;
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
const hasPolicy = ({ HostConfig }: Container): boolean =>
  !/^(no)?$/.test(HostConfig?.RestartPolicy?.Name ?? "");

/** The call's verb, and the words on each side of it. Null if it starts nothing. */
function parse({ words }: Pick<Call, "words">): { verb: string; before: string[]; after: string[] } | null {
  const all = words.flatMap(
    (word) => /^(--[\w-]+)=(.*)/s.exec(word)?.slice(1) ?? /^(-f)(.+)/s.exec(word)?.slice(1) ?? word,
  );
  const at = all.findIndex((word) => STARTS.test(word) || OTHER_VERBS.test(word));
  return STARTS.test(all[at] ?? "")
    ? { verb: all[at]!, before: all.slice(0, at), after: all.slice(at + 1) }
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
  if (named) return file === resolve(call.folder, named);
  const folder = resolve(call.folder, valuesOf(options, "--project-directory")[0] ?? ".");
  // Compose looks for its usual file upwards. A file `.env` may name any other.
  return USUAL_FILE.test(basename(file))
    ? home === folder || (folder.startsWith(`${dirname(file)}/`) && isSince(container.State.StartedAt, call))
    : home === folder && isSince(container.State.StartedAt, call);
}

/** Whether the call has made or started the container, or would have if it had not been running. Pure. */
export function isOfCall(container: Container, call: EngineCall): boolean {
  const parsed = parse(call);
  if (parsed === null) return false;
  const { verb, before, after } = parsed;
  // A member may restart a container that the machine runs anyway, such as a proxy.
  if (verb === "restart" && isSince(container.State.FinishedAt, call)) return false;
  if (before.some((word) => /(^|-)compose$/.test(word))) {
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
  return (await promisify(execFile)(engine, args, { timeout: ASK_MS, maxBuffer: 1 << 26 })).stdout;
}

async function containersOf(engine: string): Promise<Container[]> {
  const ids = (await ask(engine, "ps", "-aq")).split(/\s+/).filter(Boolean);
  if (ids.length === 0) return [];
  // It fails if one has gone meanwhile, and still lists the others.
  return JSON.parse(await ask(engine, "inspect", ...ids).catch(({ stdout }) => stdout));
}

export interface PolicyWatch extends Pick<CallWatch, "tag" | "youth" | "until"> {
  readonly cgroups: readonly string[];
  warn(text: string): void;
  /** The policy of one of its containers has stayed. */
  refused(why: string): void;
}

async function removePolicies(
  engine: string,
  calls: readonly EngineCall[],
  watch: PolicyWatch,
): Promise<void> {
  // The member's own call reports an engine that does not answer.
  const all = await containersOf(engine).catch(() => []);
  for (const container of all.filter(
    (each) => hasPolicy(each) && calls.some((call) => isOfCall(each, call)),
  )) {
    const subject = `its container ${nameOf(container)}`;
    await ask(engine, "update", "--restart=no", container.Id).then(
      () =>
        watch.warn(
          `${subject} would have started at boot without a lease, so it has lost its restart policy`,
        ),
      async (error: unknown) => {
        if (!(await containersOf(engine).catch(() => [])).some(({ Id }) => Id === container.Id)) return;
        const why = messageOf(error).replace(/^.*\n/, "").replace(/\s+/g, " ").trim();
        watch.refused(`${subject} would start at boot without a lease; remove its restart policy (${why})`);
      },
    );
  }
}

/** Call it before the member starts. It takes a last look after `over`, because a stopped container may return too. */
export async function watchPolicies(watch: PolicyWatch, over: AbortSignal): Promise<void> {
  if (!ENGINES.some(pathOf)) return;
  /** By their text, which a member may repeat without end. */
  const calls = new Map<string, EngineCall & { readonly engine: string; readonly until: Millis }>();
  let pause = 0;
  async function look(): Promise<void> {
    for (let isLast = false; calls.size > 0 && !isLast; ) {
      await wait(pause, null, { signal: over, ref: false }).catch(() => {});
      pause = Math.min(1.5 * pause, LOOK_MS);
      isLast = over.aborted;
      const [now, all] = [bootNow(), [...calls.values()]];
      for (const engine of new Set(all.map((call) => call.engine)))
        await removePolicies(
          engine,
          all.filter((call) => call.engine === engine),
          watch,
        );
      for (const [text, { until }] of calls) if (until < now) calls.delete(text);
    }
  }
  function listener(call: Call): void {
    const engine = pathOf(engineOf(call.words[0] ?? "") ?? "-");
    if (engine === undefined || parse(call) === null || (call.phase !== "start" && bootNow() > watch.until))
      return;
    const [text, isIdle] = [[call.folder, ...call.words].join(" "), calls.size === 0];
    if (!calls.has(text)) pause = FIRST_LOOK_MS;
    const since = calls.get(text)?.since ?? Date.now() - NEWS_MS;
    calls.set(text, { ...call, engine, since, until: bootNow() + PATIENCE_MS });
    if (isIdle) void look();
  }
  await Promise.all(watch.cgroups.map((cgroup) => watchCalls(cgroup, { ...watch, listener }, over)));
}
