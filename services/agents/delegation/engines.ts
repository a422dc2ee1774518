/** Asks Docker, Podman or nerdctl about its containers. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { basename } from "node:path";
import { promisify } from "node:util";
import type { Millis } from "../../../consensus/core/types.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { ownTurn } from "../spawnqueue.ts";
import { PROGRAM_FOLDERS } from "./calls.ts";
import type { Container } from "./containers.ts";

const ENGINES = ["docker", "podman", "nerdctl"];
const ASK_MS: Millis = 10_000;
/** The answer about more containers would hold up the guards' deadlines. */
const PER_TURN = 20;

/** The program that answers for this client, such as `docker` for `docker-compose`. */
export const engineOf = (client: string): string | undefined =>
  ENGINES.find((name) => basename(client).startsWith(name));

export const pathOf = (engine: string): string | undefined =>
  PROGRAM_FOLDERS.map((folder) => `${folder}/${engine}`).findLast((path) => existsSync(path));

export const hasEngine = (): boolean => ENGINES.some(pathOf);

export async function ask(program: string, args: readonly string[], env = process.env): Promise<string> {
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

const answers = new Map<string, { readonly askedAt: Millis; readonly all: Promise<Container[] | null> }>();

/** Null if the engine does not answer. Members that look at the same time share one question. */
export function containersAfter(engine: string, time: Millis): Promise<Container[] | null> {
  if ((answers.get(engine)?.askedAt ?? 0) <= time)
    answers.set(engine, { askedAt: bootNow(), all: containersOf(engine).catch(() => null) });
  return answers.get(engine)!.all;
}
