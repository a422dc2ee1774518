/**
 * The protocol of a restart in place. The next process starts and gets ready while this one still serves.
 * Only then does this one hand over and exit. A failure before that point changes nothing (G4).
 */
import { type ChildProcess, fork } from "node:child_process";
import { FIRST_LEVEL, NEWEST_LEVEL } from "../../consensus/ledger/levels.ts";
import { LeaseholdError } from "../../errors.ts";
import type { GuardCheck } from "../../network/gate.ts";
import type { HandedOver } from "../../services/types.ts";
import { fromText, toText, whyNotUnderstood } from "./handovertext.ts";

/** The handover. It is valid on one machine within one boot. */
export interface Inheritance {
  readonly bootId: string;
  /** The result of the guard check. */
  readonly guard: GuardCheck;
  readonly holding: HandedOver;
  /** The pid of the sweeper, which the next sweeper kills (G11). Earlier builds kill their own. */
  readonly sweeper?: number | null;
}

type FromNextProcess =
  /**
   * The capabilities of the next process. `everyCard`: it knows the gate's tables for all interfaces.
   * `speaks`: its newest level. `text`: it reads the text format. `sweeps`: its sweeper kills this daemon's.
   * `listens`: it handles signals while it takes over. The first release sends none of these.
   */
  | {
      readonly type: "ready";
      readonly everyCard?: boolean;
      readonly speaks?: number;
      readonly text?: boolean;
      readonly sweeps?: boolean;
      readonly listens?: boolean;
    }
  | { readonly type: "taken" }
  /** Instead of `ready`. Earlier builds ignore it. */
  | { readonly type: "failed"; readonly reason: string };
/** Early builds, including the first release, exchange the object. Later ones exchange text. */
type ToNextProcess = { readonly type: "inherit"; readonly state: Inheritance | string };

/** Set only for a next process: BY_TEXT, or the pid of a previous process without the text format. */
const MARK = "LEASEHOLD_SUCCESSOR";
const BY_TEXT = "text";
/** How long the next process may take to load and check its configuration. */
const READY_MS = 20_000;
/** How long the next process may take to start serving. This one then exits anyway. */
const TAKEN_MS = 10_000;

export type NextProcess =
  | {
      readonly ok: true;
      readonly pid: number;
      readonly everyCard: boolean;
      readonly sweeps: boolean;
      readonly listens: boolean;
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

/** Starts this same program anew, as installed now, and waits until it is ready to inherit. */
export async function prepareNextProcess(
  environment: Readonly<Record<string, string>>,
): Promise<NextProcess> {
  const refused = (reason: string): NextProcess => {
    child.kill("SIGKILL");
    return { ok: false, reason };
  };
  const why = await whyNotUnderstood(process.execPath);
  // Every Node.js reads JSON. Tokens are bigints, which the text format encodes.
  const child = start(environment, why === null ? "advanced" : "json");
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
    take: (state) =>
      new Promise((resolve) => {
        if (hasEnded(child)) return resolve(false);
        const timer = setTimeout(() => resolve(true), TAKEN_MS);
        child.once("exit", () => {
          clearTimeout(timer);
          resolve(false);
        });
        child.on("message", (message: FromNextProcess) => {
          if (message.type !== "taken") return;
          clearTimeout(timer);
          resolve(true);
        });
        child.send({ type: "inherit", state: byText ? toText(state) : state } satisfies ToNextProcess);
      }),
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

function start(
  environment: Readonly<Record<string, string>>,
  serialization: "json" | "advanced",
): ChildProcess {
  const [, program = "", ...args] = process.argv;
  return fork(program, args, {
    execArgv: process.execArgv,
    env: { ...process.env, ...environment, [MARK]: BY_TEXT },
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

/** Tells the previous process why this one cannot start. Does nothing once this one has reported ready. */
export function reportFailedStart(reason: string): void {
  if (process.env[MARK] === BY_TEXT && process.connected)
    process.send?.({ type: "failed", reason } satisfies FromNextProcess);
}

/**
 * Reports ready and waits for the handover. Exits if the previous process disconnects first: that one either
 * keeps running or is restarted by the service manager. Throws LeaseholdError "refused" if it could not read
 * this process's messages.
 */
export async function awaitInheritance(): Promise<{ readonly state: Inheritance; taken(): void }> {
  const mark = process.env[MARK];
  delete process.env[MARK];
  // An unreadable message would crash the previous process while it serves.
  const why = mark === BY_TEXT ? null : await whyNotUnderstood(`/proc/${mark}/exe`);
  if (why !== null) throw new LeaseholdError("refused", why);
  return new Promise((resolve) => {
    const leave = (): void => process.exit(0);
    process.once("disconnect", leave);
    process.on("message", (message: ToNextProcess) => {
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
    process.send?.(READY satisfies FromNextProcess);
  });
}
