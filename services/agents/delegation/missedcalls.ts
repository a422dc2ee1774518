/**
 * Makes up for a call of systemd that the watcher was too late to read (G14). A unit that has begun beside it without
 * a known cause counts as asked for by each member that is starting.
 */
import { rmSync } from "node:fs";
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { hasSystemd } from "../systemctl.ts";
import { monotonicNow } from "../unit.ts";
import { type Call, type CallWatch, type Miss, settleCalls, watchCalls } from "./calls.ts";
import { LAUNCH_MS } from "./launchedwork.ts";
import { fileOfOpenStart, noteOpenStart } from "./openstarts.ts";
import { noteRuns } from "./runhistory.ts";
import { callsSince, type OwnCall, unitsBeside, unitsWithoutCause } from "./uncausedunits.ts";
import { isUsersOrder, userUnitsBegunSince } from "./userunits.ts";

/** How long the verdict on a call that was read may take. */
const VERDICT_MS: Millis = 2000;

export interface InferredCall extends Pick<Call, "words" | "ids" | "begunAt"> {
  readonly isInferred: true;
}

export interface Suspect extends Pick<CallWatch, "tag" | "youth" | "until"> {
  readonly name: string;
  readonly runtimeDirectory: string;
  readonly cgroups: readonly string[];
  /** The operator's word covers what it orders. */
  readonly mayOrder?: boolean;
  /** Later, a stranger's unit would take a sound service down. */
  isStarting(miss: Miss): boolean;
  /** The units that its text starts. */
  spelt(): Promise<readonly string[]>;
  heard(call: InferredCall): void;
}

/** The calls that would explain what has begun. Each is dated by its unit. */
async function callsFor(begunAt: Millis): Promise<InferredCall[]> {
  const toBootTime = bootNow() - monotonicNow();
  const ofSystem = [...(await unitsWithoutCause(begunAt))].map(([unit, { startedAt }]) => ({
    words: ["systemctl", "start", unit],
    ids: [],
    begunAt: startedAt + toBootTime >= begunAt ? startedAt + toBootTime : bootNow(),
  }));
  const isExplained = callsSince(begunAt).some(({ words }) => isUsersOrder(words));
  const ofUsers = (isExplained ? [] : await userUnitsBegunSince(begunAt - toBootTime)).map(
    ({ uid, unit }) => ({
      words: ["systemctl", "--user", "start", unit],
      ids: [uid],
      begunAt,
    }),
  );
  return [...ofSystem, ...ofUsers].map((call) => ({ ...call, isInferred: true }));
}

let looking: Promise<unknown> = Promise.resolve();
let nextLook: { since: Millis; readonly calls: Promise<InferredCall[]> } | null = null;

/** Many members may start at once, and share one look. */
function sharedCallsFor(since: Millis): Promise<InferredCall[]> {
  if (nextLook === null) {
    const calls = looking.then(() => {
      const earliest = nextLook!.since;
      nextLook = null;
      return callsFor(earliest);
    });
    looking = calls.catch(() => {});
    nextLook = { since, calls };
  }
  nextLook.since = Math.min(nextLook.since, since);
  return nextLook.calls;
}

export class MissedCalls {
  static readonly #all = new Set<MissedCalls>();
  /** The files of the starts that are open. */
  static #noted = new Set<string>();
  static #isRenewing = false;
  readonly #suspect: Suspect;
  readonly #over: AbortSignal;
  readonly #beganAt = bootNow();
  readonly #told = new Set<string>();
  /** By the text of the call, which a member may repeat without end. */
  readonly #unclear = new Map<string, Promise<unknown>>();
  /** Since when a missed call may have begun units that no look has seen. */
  #since: Millis | null = null;
  #missedAt: Millis = Number.NEGATIVE_INFINITY;
  #looking: Promise<unknown> = Promise.resolve();
  #isFollowing = false;

  /** Call it just before the start. */
  constructor(suspect: Suspect, over: AbortSignal) {
    [this.#suspect, this.#over] = [suspect, over];
    if (!hasSystemd() || over.aborted) return;
    noteRuns();
    MissedCalls.#all.add(this);
    const ended = new AbortController();
    const { tag, youth, until } = suspect;
    const watch = { tag, youth, until, listener() {}, missed: (miss: Miss) => this.#missed(miss) };
    for (const cgroup of suspect.cgroups) void watchCalls(cgroup, watch, ended.signal);
    over.addEventListener("abort", async () => {
      await this.#counted();
      MissedCalls.#all.delete(this);
      ended.abort();
      MissedCalls.#dropNotes();
    });
    if (!this.#isOpen()) return;
    this.#note(this.#beganAt);
    if (!MissedCalls.#isRenewing) void MissedCalls.#renewNotes();
  }

  #isOpen(): boolean {
    return !this.#suspect.mayOrder && (this.#isStarting() || this.#since !== null);
  }

  get #file(): string {
    return fileOfOpenStart(this.#suspect.runtimeDirectory, this.#suspect.name);
  }

  #note(judgedUntil: Millis): void {
    MissedCalls.#noted.add(this.#file);
    noteOpenStart(this.#file, Math.max(this.#beganAt, Math.min(judgedUntil, this.#since ?? judgedUntil)));
  }

  static #dropNotes(): void {
    const open = new Set([...MissedCalls.#all].flatMap((each) => (each.#isOpen() ? each.#file : [])));
    for (const file of MissedCalls.#noted) if (!open.has(file)) rmSync(file, { force: true });
    MissedCalls.#noted = open;
  }

  static async #renewNotes(): Promise<void> {
    MissedCalls.#isRenewing = true;
    while (MissedCalls.#noted.size > 0) {
      await wait(LAUNCH_MS, null, { ref: false });
      const askedAt = bootNow();
      if (await settleCalls())
        for (const each of MissedCalls.#all) if (each.#isOpen()) each.#note(askedAt - VERDICT_MS);
      MissedCalls.#dropNotes();
    }
    MissedCalls.#isRenewing = false;
  }

  /** Resolves once each call so far is read or made up for. Throws if systemd does not answer. */
  async settled(): Promise<void> {
    await this.#counted();
    await Promise.all([this.#look(), ...this.#unclear.values()]);
  }

  /** Takes a call that was read, but whose words do not say what it starts. */
  unclear(call: OwnCall): void {
    const text = call.words.join(" ");
    if (this.#unclear.has(text)) return;
    const tell = (unit: string): void =>
      this.#suspect.heard({
        words: ["systemctl", "start", unit],
        ids: [],
        begunAt: call.begunAt,
        isInferred: true,
      });
    const told = unitsBeside(call).then(
      (units) => units.map(tell),
      () => this.#missed({ since: call.begunAt, phase: "start" }),
    );
    this.#unclear.set(
      text,
      told.finally(() => this.#unclear.delete(text)),
    );
  }

  #isStarting(): boolean {
    return this.#suspect.isStarting({ since: bootNow(), phase: "later" });
  }

  async #counted(): Promise<void> {
    if (MissedCalls.#all.has(this) && this.#isStarting() && !(await settleCalls()))
      this.#missed({ since: this.#beganAt, phase: "later" });
  }

  #missed(miss: Miss): void {
    if (!this.#suspect.isStarting(miss)) return;
    this.#since = Math.min(this.#since ?? bootNow(), Math.max(miss.since, this.#beganAt));
    this.#missedAt = bootNow();
    if (!this.#isFollowing) void this.#follow();
  }

  async #follow(): Promise<void> {
    this.#isFollowing = true;
    while (this.#since !== null && !this.#over.aborted) {
      // The next look asks again, and a stop needs an answer.
      await this.#look().catch(() => {});
      await wait(LAUNCH_MS, null, { ref: false });
    }
    this.#isFollowing = false;
  }

  #look(): Promise<void> {
    const look = this.#looking.then(async () => {
      const [since, missedAt, lookedAt] = [this.#since, this.#missedAt, bootNow()];
      if (since === null) return;
      for (const call of await sharedCallsFor(since)) {
        const text = call.words.join(" ");
        if (call.begunAt < since || this.#told.has(text) || (await this.#isAnothers(call))) continue;
        this.#told.add(text);
        this.#suspect.heard(call);
      }
      // A busy systemd may obey a client that has ended only a moment later.
      if (this.#missedAt !== missedAt || lookedAt < missedAt + LAUNCH_MS) return;
      this.#since = null;
      this.#told.clear();
    });
    this.#looking = look.catch(() => {});
    return look;
  }

  /** Only the text of another member that is starting has that unit. */
  async #isAnothers({ words }: InferredCall): Promise<boolean> {
    const starting = [...MissedCalls.#all].filter((each) => each !== this && each.#isStarting());
    const [own, ...others] = await Promise.all([this, ...starting].map((each) => each.#suspect.spelt()));
    return !own!.includes(words.at(-1)!) && others.flat().includes(words.at(-1)!);
  }
}
