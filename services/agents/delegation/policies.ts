/**
 * Takes the restart policy off a member's containers, because their engine would start them at boot, without a lease
 * (G14). Only the engine knows a policy, and only the member's call says which containers are its own.
 */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { realpath } from "node:fs/promises";
import { basename } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { promisify } from "node:util";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { ownTurn } from "../spawnqueue.ts";
import { describePolicy, swarmRemedy } from "./bootguests.ts";
import { type Call, type CallWatch, PROGRAM_FOLDERS, watchCalls } from "./calls.ts";
import {
  type Container,
  containersOfCall,
  type EngineCall,
  hasPolicy,
  nameOf,
  parseCall,
} from "./containers.ts";
import { environmentOfRoot } from "./rootcaller.ts";
import { textWithin } from "./texts.ts";

const ENGINES = ["docker", "podman", "nerdctl"];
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
/** A client that lasts so long may stay attached to its containers. */
const ATTACHED_MS: Millis = 5000;

/** The program that answers for this client, such as `docker` for `docker-compose`. */
export const engineOf = (client: string): string | undefined =>
  ENGINES.find((name) => basename(client).startsWith(name));

const pathOf = (engine: string): string | undefined =>
  PROGRAM_FOLDERS.map((folder) => `${folder}/${engine}`).findLast((path) => existsSync(path));

async function ask(program: string, args: readonly string[], env = process.env): Promise<string> {
  await ownTurn();
  const running = promisify(execFile)(program, args, { env, timeout: ASK_MS, maxBuffer: 1 << 26 });
  running.child.stdin?.end();
  return (await running).stdout;
}

async function containersOf(engine: string): Promise<Container[]> {
  const ids = (await ask(engine, ["ps", "-aq"])).split(/\s+/).filter(Boolean);
  const all: Container[] = [];
  // It fails if one has gone meanwhile, and still lists the others.
  const inspect = () => ask(engine, ["inspect", ...ids.splice(0, PER_TURN)]).catch(({ stdout }) => stdout);
  while (ids.length > 0) all.push(...JSON.parse(await inspect()));
  return all;
}

export interface PolicyWatch extends Pick<CallWatch, "tag" | "youth" | "until"> {
  readonly cgroups: readonly string[];
  warn(text: string): void;
  /** The policy of one of its containers has stayed. */
  refused(why: string): void;
}

interface Noted extends Call, Pick<EngineCall, "since"> {
  readonly engine: string;
  readonly until: Millis;
  /** By the same clock as `since`. */
  endedAt?: number;
  /** The caller's, if that is a call of Compose by root without any confinement. */
  readonly environment: Promise<NodeJS.ProcessEnv | null>;
  listed: readonly string[];
  services: readonly string[];
}

/** Compose finds its project in many ways, so it is asked as the member has asked it. */
async function listProject(call: Noted): Promise<void> {
  const env = await call.environment;
  if (env === null || call.listed.length > 0) return;
  // A folder may hang, so another process enters it.
  const client = ["-C", call.folder, ...parseCall(call.words)!.before];
  const list = async (...args: readonly string[]) =>
    (await ask("/usr/bin/env", [...client, ...args], env).catch(() => "")).split(/\s+/).filter(Boolean);
  [call.listed, call.services] = await Promise.all([
    list("ps", "-a", "-q"),
    list("--profile", "*", "config", "--services"),
  ]);
}

async function ownAmong(all: readonly Container[], calls: readonly Noted[]): Promise<Set<Container>> {
  if (!all.some(hasPolicy)) return new Set();
  for (const call of calls) await listProject(call);
  const now = Date.now();
  const doneAt = ({ since, endedAt }: Noted) => endedAt ?? (now > since + NEWS_MS + ATTACHED_MS ? now : null);
  const real = new Map<string, string>();
  // A path may hang, so the first pass only collects them.
  const own = () =>
    calls.flatMap((call) =>
      containersOfCall(all, { ...call, doneAt: doneAt(call) }, (path) => {
        if (!real.has(path)) real.set(path, path);
        return real.get(path)!;
      }),
    );
  own();
  await Promise.all(
    [...real.keys()].map(async (path) => real.set(path, (await textWithin(realpath(path))) || path)),
  );
  return new Set(own());
}

/**
 * Resolves with whether none is left. `failures` counts by container, because the engine also refuses one that Compose
 * is just replacing.
 */
async function removePolicies(calls: readonly Noted[], watch: PolicyWatch, failures: Map<string, number>) {
  let isClean = true;
  for (const engine of new Set(calls.map((call) => call.engine))) {
    // The member's own call reports an engine that does not answer.
    const all = await containersOf(engine).catch(() => null);
    isClean &&= all !== null;
    const own = await ownAmong(
      all ?? [],
      calls.filter((call) => call.engine === engine),
    );
    for (const container of [...own].filter(hasPolicy)) {
      const fault = `its container ${nameOf(container)} would start at boot without a lease`;
      try {
        await ask(engine, ["update", "--restart=no", container.Id]);
        watch.warn(`${fault}, so its restart policy was removed`);
      } catch (error) {
        isClean = false;
        failures.set(container.Id, (failures.get(container.Id) ?? 0) + 1);
        const why = messageOf(error).replace(/^.*\n/, "").replace(/\s+/g, " ").trim();
        if (failures.get(container.Id) === TRIES)
          watch.refused(`${fault}; remove its restart policy (${why})`);
      }
    }
  }
  return isClean;
}

/** Call it before the member starts. It takes a last look after `over`, because a stopped container may return too. */
export async function watchPolicies(watch: PolicyWatch, over: AbortSignal): Promise<void> {
  if (!ENGINES.some(pathOf)) return;
  /** By their process and text. */
  const calls = new Map<string, Noted>();
  const failures = new Map<string, number>();
  let calledAt = 0;
  async function look(): Promise<void> {
    for (let [lookedAt, isLast] = [bootNow(), false]; calls.size > 0 && !isLast; lookedAt = bootNow()) {
      do {
        await wait(STEP_MS, null, { ref: false });
        for (const call of calls.values()) if (!existsSync(`/proc/${call.pid}`)) call.endedAt ??= Date.now();
      } while (!over.aborted && bootNow() - lookedAt < Math.min((lookedAt - calledAt) / 2, LOOK_MS));
      isLast = over.aborted;
      const [now, time] = [bootNow(), Date.now()];
      const isClean = await removePolicies([...calls.values()], watch, failures);
      for (const [key, { until, endedAt = time }] of calls)
        if (until < now || (isClean && endedAt + NEWS_MS < time)) calls.delete(key);
    }
  }
  function listener(call: Call): void {
    const engine = pathOf(engineOf(call.words[0] ?? "") ?? "-");
    const isOfMember = call.phase === "start" || bootNow() < watch.until;
    if (engine === undefined || !isOfMember) return;
    // A later word may be free text.
    const remedy = swarmRemedy(`${call.words.slice(0, 3).join(" ")} `);
    if (remedy !== undefined) watch.refused(describePolicy(remedy));
    const parsed = parseCall(call.words);
    if (parsed === null) return;
    const [text, isIdle] = [call.words.join(" "), calls.size === 0];
    // A member may repeat a call without end.
    const isRepeated = [...calls.values()].some(({ words }) => words.join(" ") === text);
    calledAt = isRepeated ? Math.max(calledAt, bootNow() - NEWS_MS) : bootNow();
    const since = Date.now() - NEWS_MS;
    const environment = parsed.isCompose ? environmentOfRoot(call) : Promise.resolve(null);
    calls.set(`${call.pid} ${text}`, {
      ...call,
      engine,
      since,
      environment,
      listed: [],
      services: [],
      until: bootNow() + PATIENCE_MS,
    });
    if (!isIdle) return;
    // An engine may answer in another form.
    look().catch((error: unknown) => {
      calls.clear();
      watch.warn(`its containers may keep a restart policy, and start at boot: ${messageOf(error)}`);
    });
  }
  await Promise.all(watch.cgroups.map((cgroup) => watchCalls(cgroup, { ...watch, listener }, over)));
}
