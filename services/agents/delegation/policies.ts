/**
 * Takes the restart policy off a member's containers, because their engine would start them at boot, without a lease
 * (G14). Only the engine knows a policy, and only the member's call says which containers are its own.
 */
import { execFile } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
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
  identitiesOf,
  nameOf,
  parseCall,
} from "./containers.ts";
import { environmentOfRoot } from "./rootcaller.ts";
import { textWithin } from "./texts.ts";

const ENGINES = ["docker", "podman", "nerdctl"];
const STEP_MS: Millis = 100;
const IDLE_STEP_MS: Millis = 500;
const LOOK_MS: Millis = 10_000;
/** For how long after a call its containers may appear, as after the pull of an image. */
const PATIENCE_MS: Millis = 600_000;
const ASK_MS: Millis = 10_000;
const TRIES = 5;
/** A member may give each container a new name. */
const IDENTITIES_MAX = 1000;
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

const answers = new Map<string, { readonly askedAt: Millis; readonly all: Promise<Container[]> }>();

/** Members without a call look at the same times, and share one answer. */
function containersAfter(engine: string, time: Millis): Promise<Container[]> {
  if ((answers.get(engine)?.askedAt ?? 0) <= time)
    answers.set(engine, { askedAt: bootNow(), all: containersOf(engine) });
  return answers.get(engine)!.all;
}

export interface PolicyOptions extends Pick<CallWatch, "tag" | "youth" | "until"> {
  /** Keeps what the calls have shown for the next daemon. */
  readonly record: string;
  readonly isAdopted: boolean;
  /** A revision may give a running group hard proofs, so the containers of the others are noted too. */
  isHard(): boolean;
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
  listed: readonly string[] | null;
  services: readonly string[];
  /** It has named a container, so no other counts by its time alone. */
  hasNamed?: boolean;
}

/** Compose finds its project in many ways, so it is asked as the member has asked it. */
async function listProject(call: Noted): Promise<void> {
  const env = await call.environment;
  if (env === null || call.hasNamed) return;
  // A folder may hang, so another process enters it.
  const client = ["-C", call.folder, ...parseCall(call.words)!.before];
  const list = async (...args: readonly string[]) =>
    (await ask("/usr/bin/env", [...client, ...args], env).catch(() => null))?.split(/\s+/).filter(Boolean);
  const [listed = null, services = []] = await Promise.all([
    list("ps", "-a", "-q"),
    list("--profile", "*", "config", "--services"),
  ]);
  [call.listed, call.services] = [listed, services];
}

/** The containers that the calls name, and those that count only because they have begun during one. */
async function ownAmong(all: readonly Container[], calls: readonly Noted[]) {
  for (const call of all.length === 0 ? [] : calls) await listProject(call);
  const now = Date.now();
  const doneAt = ({ since, endedAt }: Noted) => endedAt ?? (now > since + NEWS_MS + ATTACHED_MS ? now : null);
  const real = new Map<string, string>();
  const ofCall = (call: Noted, doneAt: number | null) =>
    containersOfCall(all, { ...call, doneAt }, (path) => {
      if (!real.has(path)) real.set(path, path);
      return real.get(path)!;
    });
  // A path may hang, so the first pass only collects them.
  for (const call of calls) ofCall(call, doneAt(call));
  await Promise.all(
    [...real.keys()].map(async (path) => real.set(path, (await textWithin(realpath(path))) || path)),
  );
  const named = calls.flatMap((call) => {
    const found = ofCall(call, null);
    call.hasNamed ||= found.length > 0;
    return found;
  });
  return { named, timed: calls.flatMap((call) => (call.hasNamed ? [] : ofCall(call, doneAt(call)))) };
}

function recall(record: string): [string, string[]][] {
  try {
    return JSON.parse(readFileSync(record, "utf8"));
  } catch {
    // The member has started no container, or the daemon that could not write this has warned.
    return [];
  }
}

/** It takes a last look after `over`, because a stopped container may return too. */
export class PolicyWatch {
  readonly #options: PolicyOptions;
  readonly #over: AbortSignal;
  readonly #cgroups = new Set<string>();
  /** By their process and text. */
  readonly #calls = new Map<string, Noted>();
  /** By engine, the identities of the containers that calls have named. Anybody may make those anew, with a policy. */
  readonly #own: Map<string, readonly string[]>;
  /** By container, because the engine also refuses one that Compose is just replacing. */
  readonly #failures = new Map<string, number>();
  #calledAt = 0;
  #isLooking = false;

  constructor(options: PolicyOptions, over: AbortSignal) {
    this.#options = options;
    this.#over = over;
    this.#own = new Map(options.isAdopted ? recall(options.record) : []);
    this.#keepLooking();
  }

  /** Call it before anything starts in these cgroups. */
  async cover(cgroups: readonly string[]): Promise<void> {
    if (!ENGINES.some(pathOf) || this.#over.aborted) return;
    const further = cgroups.filter((cgroup) => !this.#cgroups.has(cgroup));
    for (const cgroup of further) this.#cgroups.add(cgroup);
    const watch = { ...this.#options, listener: (call: Call) => this.#note(call) };
    await Promise.all(further.map((cgroup) => watchCalls(cgroup, watch, this.#over)));
  }

  #note(call: Call): void {
    const engine = pathOf(engineOf(call.words[0] ?? "") ?? "-");
    const isOfMember = call.phase === "start" || bootNow() < this.#options.until;
    if (engine === undefined || !isOfMember) return;
    // A later word may be free text.
    const remedy = swarmRemedy(`${call.words.slice(0, 3).join(" ")} `);
    if (remedy !== undefined && this.#options.isHard()) this.#options.refused(describePolicy(remedy));
    const parsed = parseCall(call.words);
    if (parsed === null) return;
    const text = call.words.join(" ");
    // A member may repeat a call without end.
    const isRepeated = [...this.#calls.values()].some(({ words }) => words.join(" ") === text);
    this.#calledAt = isRepeated ? Math.max(this.#calledAt, bootNow() - NEWS_MS) : bootNow();
    this.#calls.set(`${call.pid} ${text}`, {
      ...call,
      engine,
      since: Date.now() - NEWS_MS,
      environment: parsed.isCompose ? environmentOfRoot(call) : Promise.resolve(null),
      listed: null,
      services: [],
      until: bootNow() + PATIENCE_MS,
    });
    this.#keepLooking();
  }

  #keepLooking(): void {
    if (!this.#isLooking) void this.#lookWhileNeeded();
  }

  async #lookWhileNeeded(): Promise<void> {
    const calls = this.#calls;
    let warned = "";
    this.#isLooking = true;
    for (let isLast = false; calls.size + this.#own.size > 0 && !isLast; ) {
      const dueAt = await this.#pause();
      isLast = this.#over.aborted;
      const [now, time] = [bootNow(), Date.now()];
      // An engine may answer in another form.
      const isClean = await this.#look(calls.size > 0 || isLast ? now : dueAt).catch((error: unknown) => {
        const text = `its containers may keep a restart policy, and start at boot: ${messageOf(error)}`;
        if (text !== warned && this.#options.isHard()) this.#options.warn(text);
        warned = text;
        return false;
      });
      for (const [key, { until, endedAt = time }] of calls)
        if (until < now || (isClean && endedAt + NEWS_MS < time)) calls.delete(key);
    }
    this.#isLooking = false;
  }

  /** The longer ago the last call was, the longer it waits. Resolves with the time at which the look was due. */
  async #pause(): Promise<Millis> {
    const lookedAt = bootNow();
    const dueAt = () =>
      lookedAt + Math.min(Math.max(lookedAt - this.#calledAt, 0) / 2, LOOK_MS - (lookedAt % LOOK_MS));
    do {
      await wait(this.#calls.size > 0 ? STEP_MS : IDLE_STEP_MS, null, { ref: false });
      for (const call of this.#calls.values())
        if (!existsSync(`/proc/${call.pid}`)) call.endedAt ??= Date.now();
    } while (!this.#over.aborted && bootNow() < dueAt());
    return dueAt();
  }

  /** Resolves with whether no policy is left that should go. */
  async #look(after: Millis): Promise<boolean> {
    const [calls, isHard] = [[...this.#calls.values()], this.#options.isHard()];
    let isClean = true;
    for (const engine of new Set([
      ...calls.map((call) => call.engine),
      ...(isHard ? this.#own.keys() : []),
    ])) {
      // The member's own call reports an engine that does not answer.
      const all = await containersAfter(engine, after).catch(() => null);
      isClean &&= all !== null;
      const ofEngine = calls.filter((call) => call.engine === engine);
      const { named, timed } = await ownAmong(all ?? [], ofEngine);
      const known = this.#remember(engine, named);
      const isOwn = (each: Container): boolean =>
        named.includes(each) || timed.includes(each) || identitiesOf(each).some((id) => known.includes(id));
      for (const container of isHard ? (all ?? []).filter(hasPolicy).filter(isOwn) : [])
        isClean = (await this.#removePolicy(engine, container)) && isClean;
    }
    return isClean;
  }

  #remember(engine: string, containers: readonly Container[]): readonly string[] {
    const before = this.#own.get(engine) ?? [];
    const added = new Set(containers.flatMap(identitiesOf).filter((id) => !before.includes(id)));
    if (added.size === 0) return before;
    const known = [...before, ...added].slice(-IDENTITIES_MAX);
    this.#own.set(engine, known);
    try {
      if (!this.#over.aborted)
        writeFileSync(this.#options.record, JSON.stringify([...this.#own]), { mode: 0o600 });
    } catch (error) {
      this.#options.warn(`the next daemon would not know its containers: ${messageOf(error)}`);
    }
    return known;
  }

  async #removePolicy(engine: string, container: Container): Promise<boolean> {
    const fault = `its container ${nameOf(container)} would start at boot without a lease`;
    try {
      await ask(engine, ["update", "--restart=no", container.Id]);
      this.#failures.delete(container.Id);
      this.#options.warn(`${fault}, so its restart policy was removed`);
      return true;
    } catch (error) {
      const failures = (this.#failures.get(container.Id) ?? 0) + 1;
      this.#failures.set(container.Id, failures);
      const why = messageOf(error).replace(/^.*\n/, "").replace(/\s+/g, " ").trim();
      if (failures === TRIES) this.#options.refused(`${fault}; remove its restart policy (${why})`);
      return false;
    }
  }
}
