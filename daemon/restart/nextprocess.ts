/**
 * The protocol of a restart in place. The next process starts and gets ready while this one still serves.
 * A failure up to that point changes nothing. This process then passes on the store and the peer streams
 * while it keeps its session alive (H1), and last the groups (G4).
 */
import { type ChildProcess, fork } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { Millis } from "../../consensus/core/types.ts";
import { FIRST_LEVEL, NEWEST_LEVEL } from "../../consensus/ledger/levels.ts";
import { LeaseholdError } from "../../errors.ts";
import type { DeviceAnswers } from "../../fencing/edges/devicewatch.ts";
import type { PairHandover } from "../../fencing/pair-handover.ts";
import type { Armed } from "../../fencing/watchdog.ts";
import type { GuardCheck } from "../../network/gate.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { spawnPromptly } from "../../network/kernel/priority.ts";
import type { Finding, HandedOver } from "../../services/types.ts";
import type { RestartRequest, RestartStep } from "../operations/restart.ts";
import type { Away } from "./detour.ts";
import type { Listing } from "./estimate.ts";
import { fromText, toText, whyNotUnderstood } from "./handovertext.ts";
import type { Settings } from "./settings.ts";

/** The handover. It is valid on one machine within one boot. */
export interface Inheritance {
  readonly bootId: string;
  /** The result of the guard check. */
  readonly guard: GuardCheck;
  readonly holding: HandedOver;
  /** The pid of the sweeper, which the next sweeper kills (G11). Earlier builds kill their own. */
  readonly sweeper?: number | null;
  /** Absent in 0.5.0 and before. */
  readonly restart?: Unfinished;
  /** When the previous process stopped its heartbeats, on the boot-time clock. Absent in 0.5.0 and before. */
  readonly letGoAt?: Millis;
  /** Null unless the node is one of a pair, and eligible (H6). Absent in 0.5.0 and before. */
  readonly pair?: PairHandover | null;
  /** Shows the next process a suspend during the gap (T1). Absent in 0.5.0 and before. */
  readonly clockDistance?: Millis;
  /** The deadline that all service guards have at least. Absent in 0.5.0 and before. */
  readonly guardedUntil?: Millis;
  /** What keeps groups from this machine (R15). It counts until the next scan. Absent in 0.5.0 and before. */
  readonly findings?: readonly Finding[];
  /** Without them, the fence devices would count as silent until they are asked. Absent in 0.5.0 and before. */
  readonly deviceAnswers?: DeviceAnswers;
  /** The watchdog that was left running. It may be off the record by now (F6). Absent in 0.5.0 and before. */
  readonly watchdog?: Armed | null;
}

/** What the next process needs to finish the restart. */
export interface Unfinished {
  /** The requests that this restart answers. A client repeats its request when the connection breaks. */
  readonly requests: readonly RestartRequest[];
  /** A client may not have fetched the last ones. */
  readonly steps: readonly RestartStep[];
  /** Requests that came after the next process had read its files. */
  readonly later: readonly RestartRequest[];
  /** The groups to take back. */
  readonly away: readonly Away[];
  /** The groups that were stopped for the restart. */
  readonly stopped: readonly string[];
  /** The groups whose lease ran out between the plan and the handover. */
  readonly lapsed: readonly string[];
  /** The other nodes' groups whose leases need this node's echoes. */
  readonly dependent?: readonly string[];
  /** The gap that was expected. */
  readonly expected: Millis;
}

export const UNPLANNED: Unfinished = {
  requests: [],
  steps: [],
  later: [],
  away: [],
  stopped: [],
  lapsed: [],
  expected: 0,
};

type FromNextProcess =
  /**
   * The capabilities of the next process. `everyCard`: it knows the gate's tables for all interfaces.
   * `speaks`: its newest level. `text`: it reads the text format. `sweeps`: its sweeper kills this daemon's.
   * `listens`: it handles signals while it takes over. The first release sends none of these. `rehearsal`: how
   * long its rehearsal took. A build that sends it also opens ahead, and takes groups back.
   */
  | {
      readonly type: "ready";
      readonly everyCard?: boolean;
      readonly speaks?: number;
      readonly text?: boolean;
      readonly sweeps?: boolean;
      readonly listens?: boolean;
      readonly rehearsal?: Millis;
      readonly listing?: Listing;
    }
  | { readonly type: "opened" }
  | { readonly type: "taken" }
  /** Instead of `ready`. Earlier builds ignore it. */
  | { readonly type: "failed"; readonly reason: string };
/** What the next process opens before the gap, in this order. */
type Part = "store" | "streams";

type ToNextProcess =
  | { readonly type: "open-ahead"; readonly part: Part }
  /** Early builds, including the first release, exchange the object. Later ones exchange text. */
  | { readonly type: "inherit"; readonly state: Inheritance | string };

/** Set only for a next process: BY_TEXT, or the pid of a previous process without the text format. */
const MARK = "LEASEHOLD_SUCCESSOR";
const BY_TEXT = "text";
/** The pid of a previous process that plans its restart. An older release passes the variable on unchanged. */
const PLANNER = "LEASEHOLD_RESTART_PLANNER";
/** The `Settings` of such a process, as JSON. */
export const SETTINGS = "LEASEHOLD_RESTART_SETTINGS";
/** How long the next process may take to load and check its configuration, and again to open the store. */
const READY_MS = 60_000;
/** How long the next process may take to start serving. This one then exits anyway. */
const TAKEN_MS = 10_000;

export type NextProcess =
  | {
      readonly ok: true;
      readonly pid: number;
      readonly everyCard: boolean;
      readonly sweeps: boolean;
      readonly listens: boolean;
      /** How long it took to get ready. */
      readonly loading: Millis;
      /** How long its rehearsal took. Null for 0.5.0 and before. */
      readonly rehearsal: Millis | null;
      readonly listing?: Listing | undefined;
      /** Has a next process that has rehearsed open what this one has closed. Resolves with false if it fails. */
      openAhead(part: Part): Promise<boolean>;
      /**
       * Why the next process cannot take over at `level`, or null. A build that does not speak the level
       * cannot read the store, and would exit after the handover. Check again at the last moment: the level
       * may rise, and the process may exit, at any time.
       */
      whyUnfit(level: number): string | null;
      /** Hands over. Resolves with true when the next process serves or time is up, and false if it exits. */
      take(state: Inheritance): Promise<boolean>;
      /** Stops the next process cleanly once it has started. Resolves at its exit. */
      stop(): Promise<void>;
      /** Kills the next process before a handover. */
      dismiss(): void;
    }
  | { readonly ok: false; readonly reason: string };

export type ReadyProcess = Extract<NextProcess, { ok: true }>;

/** The package's own Node.js, or the installer's link. A newer one may be in another folder than the running one. */
const INSTALLED_NODE = fileURLToPath(new URL("../../node", import.meta.url));
const NODE_IS_GONE =
  `this daemon's Node.js, ${process.execPath}, has been removed; put it back, ` +
  "or run packaging/install.mjs with the new one. The daemon could not start otherwise (docs/upgrades.md)";

/** Starts this same program anew, as installed now, and waits until it is ready to inherit. */
export async function prepareNextProcess(
  environment: Readonly<Record<string, string>>,
): Promise<NextProcess> {
  const refused = (reason: string): NextProcess => {
    child.kill("SIGKILL");
    return { ok: false, reason };
  };
  const node = [INSTALLED_NODE, process.execPath].find((path) => existsSync(path));
  if (node === undefined) return { ok: false, reason: NODE_IS_GONE };
  const why = await whyNotUnderstood(node);
  // Every Node.js reads JSON. Tokens are bigints, which the text format encodes.
  const startedAt = bootNow();
  const child = spawnPromptly(() => start(node, environment, why === null ? "advanced" : "json"));
  const readiness = await readinessOf(child);
  if (typeof readiness === "string") return refused(`the next incarnation did not come up: ${readiness}`);
  const { speaks = FIRST_LEVEL, text: byText = false } = readiness;
  if (!byText && why !== null) return refused(why);
  return {
    ok: true,
    pid: child.pid!,
    everyCard: readiness.everyCard === true,
    sweeps: readiness.sweeps === true,
    listens: readiness.listens === true,
    loading: bootNow() - startedAt,
    rehearsal: readiness.rehearsal ?? null,
    listing: readiness.listing,
    openAhead: async (part) => {
      const outcome = await exchange(child, { type: "open-ahead", part }, "opened", READY_MS);
      if (outcome === "late") child.kill("SIGKILL");
      return outcome === "answered";
    },
    whyUnfit: (level) => {
      if (hasEnded(child)) return "the next incarnation ended before it could take over; its log says why";
      if (speaks >= level) return null;
      return (
        `the version installed here speaks level ${speaks} of the protocol, ` +
        `and level ${level} is in force: install the version that the other nodes run, and reload again`
      );
    },
    dismiss: () => {
      child.kill("SIGKILL");
    },
    take: async (state) => {
      const message = { type: "inherit", state: byText ? toText(state) : state } as const;
      return (await exchange(child, message, "taken", TAKEN_MS)) !== "ended";
    },
    stop: () =>
      new Promise((resolve) => {
        if (hasEnded(child)) return resolve();
        child.once("exit", () => resolve());
        // The first release handles signals only after it has disconnected.
        if (child.connected) child.once("disconnect", () => child.kill("SIGTERM"));
        else child.kill("SIGTERM");
      }),
  };
}

const hasEnded = ({ exitCode, signalCode }: ChildProcess): boolean =>
  exitCode !== null || signalCode !== null;

/** Sends a message to the next process, and waits for its answer. */
function exchange(
  child: ChildProcess,
  message: ToNextProcess,
  answer: FromNextProcess["type"],
  timeoutMs: Millis,
): Promise<"answered" | "ended" | "late"> {
  return new Promise((resolve) => {
    if (hasEnded(child)) return resolve("ended");
    const end = (outcome: "answered" | "ended" | "late"): void => {
      clearTimeout(timer);
      resolve(outcome);
    };
    const timer = setTimeout(end, timeoutMs, "late");
    child.once("exit", () => end("ended"));
    child.on("message", ({ type }: FromNextProcess) => type === answer && end("answered"));
    child.send(message);
  });
}

function start(
  execPath: string,
  environment: Readonly<Record<string, string>>,
  serialization: "json" | "advanced",
): ChildProcess {
  const [, program = "", ...args] = process.argv;
  return fork(program, args, {
    execPath,
    execArgv: process.execArgv,
    env: { ...process.env, ...environment, [MARK]: BY_TEXT, [PLANNER]: `${process.pid}` },
    stdio: ["ignore", "inherit", "inherit", "ipc"],
    serialization,
    detached: true,
  });
}

type Ready = Extract<FromNextProcess, { type: "ready" }>;

/** Resolves with the child's ready message, or with the reason why none came. */
function readinessOf(child: ChildProcess): Promise<Ready | string> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve(`not ready within ${READY_MS / 1000} s`), READY_MS);
    const end = (outcome: Ready | string): void => {
      clearTimeout(timer);
      child.removeAllListeners();
      child.on("error", () => {});
      resolve(outcome);
    };
    child.once("error", (error) => end(error.message));
    // Unlike "exit", this follows the child's last message.
    child.once("close", (code, signal) =>
      end(`it ended with ${signal ?? `status ${code}`}; its log says why`),
    );
    child.on("message", (message: FromNextProcess) => {
      if (message.type === "ready") end(message);
      else if (message.type === "failed") end(message.reason);
    });
  });
}

const READY = {
  type: "ready",
  everyCard: true,
  speaks: NEWEST_LEVEL,
  text: true,
  sweeps: true,
  listens: true,
} as const;

export const isNextProcess = (): boolean => process.env[MARK] !== undefined && process.send !== undefined;

const leave = (): void => process.exit(0);

/**
 * Until the handover, a next process ends with the previous one. That either keeps running without it, or is
 * started anew by the service manager.
 */
export function leaveWithPrevious(): void {
  if (!process.connected) leave();
  process.off("disconnect", leave).once("disconnect", leave);
}

/** Whether the previous process finds out by itself if the restart fits into its lease. */
export const previousPlans = (): boolean => process.env[PLANNER] === `${process.ppid}`;

export function previousSettings(): Settings | undefined {
  const text = previousPlans() ? process.env[SETTINGS] : undefined;
  return text === undefined ? undefined : (JSON.parse(text) as Settings);
}

/** Tells the previous process why this one cannot start. Does nothing once this one has reported ready. */
export function reportFailedStart(reason: string): void {
  if (process.env[MARK] === BY_TEXT && process.connected)
    process.send?.({ type: "failed", reason } satisfies FromNextProcess);
}

export interface Readiness {
  /** How long the rehearsal took. */
  readonly rehearsal: Millis;
  readonly listing: Listing;
  /** Called when the previous process has closed the part, and still serves. 0.5.0 does not do that. */
  readonly openAhead: (part: Part) => Promise<unknown>;
}

export interface Inherited {
  readonly state: Inheritance;
  /** Lets the previous process exit. */
  taken(): void;
}

/**
 * Reports ready and waits for the handover. Throws LeaseholdError "refused" if the previous process could not read
 * this process's messages.
 */
export async function awaitInheritance({ openAhead, ...measures }: Readiness): Promise<Inherited> {
  const mark = process.env[MARK];
  delete process.env[MARK];
  delete process.env[PLANNER];
  delete process.env[SETTINGS];
  // An unreadable message would crash the previous process while it serves.
  const why = mark === BY_TEXT ? null : await whyNotUnderstood(`/proc/${mark}/exe`);
  if (why !== null) throw new LeaseholdError("refused", why);
  return new Promise((resolve, reject) => {
    leaveWithPrevious();
    process.on("message", (message: ToNextProcess) => {
      if (message.type === "open-ahead")
        openAhead(message.part).then(
          () => process.send?.({ type: "opened" } satisfies FromNextProcess),
          reject,
        );
      if (message.type !== "inherit") return;
      process.off("disconnect", leave);
      const taken = (): void => {
        // The previous process may have exited already.
        if (!process.connected) return;
        process.send?.({ type: "taken" } satisfies FromNextProcess, undefined, undefined, () =>
          process.disconnect?.(),
        );
      };
      const { state } = message;
      resolve({ state: typeof state === "string" ? (fromText(state) as Inheritance) : state, taken });
    });
    process.send?.({ ...READY, ...measures } satisfies FromNextProcess);
  });
}
