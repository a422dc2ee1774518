/** Finds the containers of a member's calls, and asks their client what the words alone do not say (G14). */
import { realpath } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import type { Millis } from "../../../consensus/core/types.ts";
import type { Call } from "./calls.ts";
import {
  type Container,
  containersOfCall,
  type EngineCall,
  hasBegunSince,
  identitiesOf,
  isOneOff,
  isSurelyOf,
  likenessOf,
  parseCall,
  servicesIn,
} from "./containers.ts";
import { ask } from "./engines.ts";
import type { Claim } from "./owncontainers.ts";
import { textWithin } from "./texts.ts";

/** A client that lasts so long may stay attached to its containers. */
const ATTACHED_MS: Millis = 5000;

export interface Noted extends Call, Pick<EngineCall, "since"> {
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
  /** What it has asked for runs, so a container that begins later is no service that those need. */
  isUp?: boolean;
  /** Otherwise only a container counts that has begun since. */
  readonly isDirect: boolean;
  usualCommand?: readonly string[] | undefined;
  /** The greatest that a container has had, for a call without a name. */
  likeness?: number;
  /** What it has started as far as the last look could tell. The next may know better. */
  guessed: readonly Claim[];
}

/** Compose finds its project in many ways, so it is asked as the member has asked it. */
async function listProject(call: Noted): Promise<void> {
  const variables = await call.environment;
  if (variables === null || call.hasNamed) return;
  // Docker passes the call on to its plugin, which runs only with that client's socket.
  const [program = "", ...options] = parseCall(call.words)!.before;
  const isPlugin = program.endsWith("/cli-plugins/docker-compose") && options.includes("compose");
  const env = Object.fromEntries(
    Object.entries(variables).filter(([name]) => !name.startsWith("DOCKER_CLI_PLUGIN_")),
  );
  // A folder may hang, so another process enters it.
  const client = ["-C", call.folder, isPlugin ? call.engine : program, ...options];
  const list = async (...args: readonly string[]) =>
    (await ask("/usr/bin/env", [...client, ...args], env).catch(() => null))?.split(/\s+/).filter(Boolean);
  const [listed = null, services = []] = await Promise.all([
    list("ps", "-a", "-q"),
    list("--profile", "*", "config", "--services"),
  ]);
  [call.listed, call.services] = [listed, services];
}

/** A client's child has the same words until its `exec`, and is gone before its environment is read. */
async function withoutForks(calls: readonly Noted[]): Promise<Noted[]> {
  const environments = await Promise.all(calls.map(({ environment }) => environment));
  const read = calls.filter((_, i) => environments[i] !== null);
  const isTwin = (a: Noted, b: Noted): boolean =>
    a.folder === b.folder && isDeepStrictEqual(a.words, b.words);
  return calls.filter((call) => read.includes(call) || !read.some((other) => isTwin(call, other)));
}

async function askForCommand(call: Noted): Promise<void> {
  const order = ["image", "inspect", "--format", "{{json .Config.Cmd}}", "--", call.words.at(-1)!];
  // The last word may be no image.
  call.usualCommand ??= await ask(call.engine, order)
    .then((text) => JSON.parse(text) ?? [])
    .catch(() => undefined);
}

/** Of several that fit equally well, each counts, because the others could outlast the member. */
function mostAlike(call: Noted, found: readonly Container[]): Container[] {
  call.likeness = Math.max(call.likeness ?? 0, ...found.map((each) => likenessOf(each, call)));
  return found.filter((each) => likenessOf(each, call) === call.likeness);
}

/** Returns the containers that the calls name, and the claims that follow. It also renews each call's `guessed`. */
export async function ownAmong(all: readonly Container[], noted: readonly Noted[]) {
  const calls = await withoutForks(noted);
  const now = Date.now();
  const doneAt = ({ since, endedAt }: Noted) => endedAt ?? (now > since + ATTACHED_MS ? now : null);
  const real = new Map<string, string>();
  const ofCall = (call: Noted, doneAt: number | null): Container[] =>
    containersOfCall(all, { ...call, doneAt }, (path) => {
      if (!real.has(path)) real.set(path, path);
      return real.get(path)!;
    }).filter((each) => call.isDirect || hasBegunSince(each, call));
  for (const call of all.length === 0 ? [] : calls) {
    await listProject(call);
    // A path may hang, so this pass only collects them.
    const isFound = ofCall(call, doneAt(call)).length > 0;
    if (isFound && !call.hasNamed && parseCall(call.words)!.isNameless) await askForCommand(call);
  }
  await Promise.all(
    [...real.keys()].map(async (path) => real.set(path, (await textWithin(realpath(path))) || path)),
  );
  const [named, claims]: [Container[], Claim[]] = [[], []];
  for (const call of calls) {
    const { isNameless, isCompose, verb } = parseCall(call.words)!;
    // A restart never counts a container by its time alone.
    const found = ofCall(call, verb === "restart" ? doneAt(call) : null);
    call.hasNamed ||= found.length > 0;
    const isOfRun = (each: Container) =>
      isCompose && verb === "run" && isOneOff(each) && hasBegunSince(each, call);
    const made = mostAlike(call, isNameless ? found : found.filter(isOfRun));
    const guessed = !call.hasNamed && call.isDirect ? ofCall(call, doneAt(call)) : made;
    call.guessed = guessed.map(({ Id }) => ({ key: Id, isId: true, isSure: call.hasNamed === true }));
    const lasting = isNameless ? [] : found.filter((each) => !isCompose || !isOneOff(each));
    // The other services of a one-off's file may be the machine's own.
    if (!isCompose || verb !== "run") named.push(...lasting);
    for (const each of verb === "update" ? [] : lasting) {
      const isSure = isSurelyOf(each, call);
      if (isSure || (!call.isUp && hasBegunSince(each, call)))
        claims.push({ key: identitiesOf(each)[0]!, isId: false, isSure });
      // A service may be added to its file later.
      const ofFile = verb === "up" && servicesIn(call).length === 0 ? identitiesOf(each).slice(1) : [];
      claims.push(...ofFile.map((key) => ({ key, isId: false, isSure: false })));
    }
    const wanted = [...made, ...lasting.filter((each) => isSurelyOf(each, call))];
    call.isUp ||= wanted.length > 0 && wanted.every((each) => each.State.Pid && hasBegunSince(each, call));
  }
  return { named, claims };
}
