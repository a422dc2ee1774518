/** Records the containers of a member, also for the next daemon, and ends them with it (G14). */
import { readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { LeaseholdError, messageOf } from "../../../errors.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { cgroupMount } from "../cgroup.ts";
import { CONTAINERS, FOR_GUARD } from "../files.ts";
import { textOf } from "../storage/kernelfiles.ts";
import { type Container, identitiesOf, nameOf } from "./containers.ts";
import { ask, containersOf, inspect, stopByEngine } from "./engines.ts";
import { guestsSince } from "./guests.ts";
import { allProcesses } from "./launchers.ts";

/** At least, if the member's processes have used up its `stopTimeout`. */
const GRACE_MS: Millis = 3000;
const KILL_MS: Millis = 5000;
/** A `run` starts its container this soon after it has made it. */
const RUN_MS: Millis = 10_000;
const KILL_PAUSE_MS: Millis = 50;

/** A member has started the containers with this id, or this name, service or compose file. */
export interface Claim {
  readonly key: string;
  readonly isId: boolean;
  /** Otherwise they may be another member's. */
  readonly isSure: boolean;
  /** Each call makes it anew. */
  readonly isRun?: boolean;
}

interface Running {
  readonly id: string;
  readonly name: string;
  readonly pid: number;
  readonly keys: readonly string[];
}

export interface OfEngine {
  /** Of the containers that the member's calls have named. Anybody may make those anew. */
  readonly identities: readonly string[];
  readonly claims: readonly Claim[];
  /** As of the last answer, because a container may outlive its engine. */
  readonly running: readonly Running[];
  /** The time of that answer, or else of the member's start, by the boot-time clock. */
  readonly seenAt?: Millis;
  /** The containers of a call are not known yet. */
  readonly hasOpenCall?: boolean;
  /** Its group has hard proofs. */
  readonly isHard?: boolean;
}

/** By the engine's program. */
export type OwnContainers = Record<string, OfEngine>;

const keysOf = (container: Container): string[] => [container.Id, ...identitiesOf(container)];
const claimsOn = (keys: readonly string[], claims: readonly Claim[]): Claim[] =>
  claims.filter(({ key }) => keys.includes(key));

/** One claim for each key, and one for the id of each container that has a claimed name, which may change. Pure. */
export function followed(claims: readonly Claim[], all: readonly Container[]): Claim[] {
  const ofIds = all.flatMap((each) =>
    claimsOn(keysOf(each), claims).map(({ isSure }) => ({ key: each.Id, isId: true, isSure })),
  );
  const byKey = new Map<string, Claim>();
  for (const claim of [...claims.filter(({ isId }) => !isId), ...ofIds])
    if (!byKey.get(claim.key)?.isSure) byKey.set(claim.key, claim);
  return [...byKey.values()];
}

/** Those that run, or wait for their restart. Pure. */
export const claimedAmong = (claims: readonly Claim[], all: readonly Container[]): Running[] =>
  all
    .filter(({ State }) => State.Pid || State.Restarting)
    .map((each) => ({ id: each.Id, name: nameOf(each), pid: each.State.Pid ?? 0, keys: keysOf(each) }))
    .filter(({ keys }) => claimsOn(keys, claims).length > 0);

export function recallContainers(record: string): OwnContainers {
  try {
    return JSON.parse(readFileSync(record, "utf8"));
  } catch {
    // The member has started no container, or the daemon that could not write this has warned.
    return {};
  }
}

/** The names that no answer has shown running yet. */
const awaitedIn = ({ claims, running }: OfEngine): string[] =>
  claims.flatMap(({ key, isRun }) => (isRun && !running.some(({ keys }) => keys.includes(key)) ? key : []));

/** With hard proofs no takeover relies on the guard, so the containers get their orderly stop. */
const listForGuard = (own: OwnContainers): string =>
  Object.entries(own)
    .filter(([, { isHard }]) => !isHard)
    .flatMap(([engine, known]) => [
      ...known.running.map(({ id, pid }) => `${engine} ${id} ${pid}\n`),
      ...awaitedIn(known).map((name) => `${engine} ${name} 0\n`),
    ])
    .join("");

export function recordContainers(record: string, own: OwnContainers, warn: (text: string) => void): void {
  try {
    for (const [file, text] of [
      [record, JSON.stringify(own)],
      [record + FOR_GUARD, listForGuard(own)],
    ] as const) {
      writeFileSync(`${record}.new`, text, { mode: 0o600 });
      renameSync(`${record}.new`, file);
    }
  } catch (error) {
    warn(`the next daemon would not know its containers: ${messageOf(error)}`);
  }
}

export const membersWithContainers = (runtimeDirectory: string): string[] =>
  readdirSync(runtimeDirectory).flatMap((file) =>
    file.endsWith(CONTAINERS) ? basename(file, CONTAINERS) : [],
  );

/** Of the members other than that of this record. */
const claimsOfOthers = (record: string): Claim[] =>
  membersWithContainers(dirname(record))
    .map((member) => join(dirname(record), member + CONTAINERS))
    .flatMap((other) => (other === record ? [] : Object.values(recallContainers(other))))
    .flatMap(({ claims }) => claims);

/** The ids of those that surely belong to other members. */
export const containersOfOthers = (record: string): string[] =>
  claimsOfOthers(record).flatMap(({ key, isId, isSure }) => (isId && isSure ? key : []));

/** Each engine names a container's cgroup after its id. */
const stillRuns = ({ id, pid }: Running): boolean => textOf(`/proc/${pid}/cgroup`).includes(id);

function isPaused({ pid }: Running): boolean {
  const cgroup = /^0::(.*)/m.exec(textOf(`/proc/${pid}/cgroup`))?.[1];
  return cgroup !== undefined && /^frozen 1/m.test(textOf(join(cgroupMount(), cgroup, "cgroup.events")));
}

/** Call it before an orderly stop, which Podman refuses for a paused container. Never rejects: a kill follows. */
export async function unpauseContainers(own: OwnContainers): Promise<void> {
  for (const [engine, { running }] of Object.entries(own))
    for (const { id } of running.filter(isPaused)) await ask(engine, ["unpause", id]).catch(() => {});
}

/** Podman cannot remove a container that was killed while paused until the next boot, and `run` needs its name. */
async function freeStuckNames(
  engine: string,
  ended: readonly Running[],
  all: readonly Container[],
): Promise<void> {
  for (const { id, name } of ended) {
    const { State, Config, Created } = all.find(({ Id }) => Id === id)!;
    const isFirstRun = Date.parse(State.StartedAt) - Date.parse(Created) < RUN_MS;
    const isMadeAnew = Config.CreateCommand?.some(
      (word) => /^--(replace|rm)$/.test(word) || (word === "run" && isFirstRun),
    );
    // Otherwise the next start reports it.
    if (State.Status === "paused" && isMadeAnew)
      await ask(engine, ["rename", id, `${name}-${id.slice(0, 12)}`]).catch(() => {});
  }
}

/** The end of its first process ends all others. */
async function kill(container: Running): Promise<void> {
  for (const end = bootNow() + KILL_MS; stillRuns(container); await wait(KILL_PAUSE_MS)) {
    if (bootNow() > end) throw new LeaseholdError("service", `its container ${container.name} does not die`);
    try {
      process.kill(container.pid, "SIGKILL");
    } catch {
      // It has just ended.
    }
  }
}

/** An engine that `hangs` may yet carry out a start. */
type Answer = readonly Container[] | "hangs" | "fails";

/** By their names if it can, because an engine is silent about all containers while a stranger's hangs. */
function askAbout(engine: string, { claims, hasOpenCall }: OfEngine): Promise<Answer> {
  const keys = claims.map(({ key }) => key);
  const isOfCompose = keys.some((key) => key.includes(" "));
  return (hasOpenCall || isOfCompose ? containersOf(engine) : inspect(engine, keys)).then(
    (all) => [...new Map(all.map((each) => [each.Id, each])).values()],
    (error) => (error.killed ? "hangs" : "fails"),
  );
}

/** Without an answer, the kernel must show that no container has begun since the last one. */
async function mayRunUnseen(record: string, known: OfEngine, hangs: boolean): Promise<boolean> {
  if (hangs && (known.hasOpenCall || awaitedIn(known).length > 0)) return true;
  return guestsSince(await allProcesses(dirname(record)), known.seenAt ?? 0, false).length > 0;
}

/** The engine may still have the order to start these, although their client is dead. */
async function removeUnstarted(
  engine: string,
  { claims }: OfEngine,
  all: readonly Container[],
): Promise<void> {
  const ids = all.flatMap((each) =>
    each.State.Status === "created" && claimsOn(keysOf(each), claims).some(({ isRun }) => isRun)
      ? each.Id
      : [],
  );
  if (ids.length > 0) await ask(engine, ["rm", "--force", ...ids]).catch(() => {}); // the next question tells
  if (ids.length > 0 && (await inspect(engine, ids)).length > 0)
    throw new LeaseholdError(
      "service",
      `${basename(engine)} may yet start its container ${ids[0]}; remove that`,
    );
}

/** Call it when the member's processes have ended. Throws while one of its containers runs, or may run. */
export async function endContainers(
  record: string,
  own: OwnContainers,
  graceUntil: Millis,
  warn: (text: string) => void,
): Promise<void> {
  for (const [engine, known] of Object.entries(own)) {
    if (known.claims.length === 0 && !known.hasOpenCall) continue;
    const answer = await askAbout(engine, known);
    const isSilent = typeof answer === "string";
    const running = isSilent ? known.running.filter(stillRuns) : claimedAmong(known.claims, answer);
    // Two members may share a project of Compose. What either may have started ends with the last.
    const others = claimsOfOthers(record);
    const shared = running.filter(
      ({ keys }) =>
        claimsOn(keys, others).length > 0 && !claimsOn(keys, known.claims).some(({ isSure }) => isSure),
    );
    const left = running.filter((each) => !shared.includes(each));
    const claims = known.claims.filter(({ key }) => !shared.some(({ keys }) => keys.includes(key)));
    if (shared.length > 0)
      recordContainers(record, Object.assign(own, { [engine]: { ...known, claims, running: left } }), warn);
    if (left.length > 0) {
      warn(
        `its containers have outlasted its stop, and are stopped: ${left.map(({ name }) => name).join(", ")}`,
      );
      const grace = Math.max(graceUntil - bootNow(), GRACE_MS);
      if (!isSilent)
        await stopByEngine(
          engine,
          left.map(({ id }) => id),
          grace,
        );
      await Promise.all(left.map(kill));
      if (!isSilent) await freeStuckNames(engine, left, answer);
    }
    if (!isSilent) await removeUnstarted(engine, known, answer);
    else if (known.isHard && (await mayRunUnseen(record, known, answer === "hangs")))
      throw new LeaseholdError(
        "service",
        `${basename(engine)} does not answer, so its containers may still run; restart that engine or this machine`,
      );
  }
}
