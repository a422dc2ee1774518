/** Keeps the watchdog, and resets the machine when a stop is hopeless: by the watchdog, else by sysrq (F7). */
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../consensus/core/types.ts";
import { fencesItself } from "../../consensus/ledger/fencepolicy.ts";
import { messageOf } from "../../errors.ts";
import { hopelessStop, type Stop } from "../../fencing/selffence.ts";
import { type Armed, wantedWatchdog } from "../../fencing/watchdog.ts";
import type { LocalGroup } from "../../services/localgroup.ts";
import type { ResetHardware } from "./hardware.ts";
import { OwnWatchdog, type OwnWatchdogDeps } from "./ownwatchdog.ts";

export interface SelfFenceDeps extends OwnWatchdogDeps {
  readonly hardware: ResetHardware;
  readonly groups: () => Iterable<Pick<LocalGroup, "name" | "spec" | "phase" | "since" | "why">>;
  /** Writes the reset down. False: there have been too many. Never rejects. */
  readonly admit: (why: string) => Promise<boolean>;
}

type Reset =
  | { readonly type: "recording" }
  /** The watchdog is no longer fed. */
  | { readonly type: "awaited"; readonly sysrqAt: Millis }
  | { readonly type: "impossible"; readonly reason: string };

const TICK_MS = 1_000;
/** How often a stopping daemon looks whether its watchdog is off the record, and for how long. */
const LEAVING = { everyMs: 100, times: 100 };
const SETTLING_TIMES = 30;

export class SelfFence {
  readonly #deps: SelfFenceDeps;
  readonly #watchdog: OwnWatchdog;
  #timer: NodeJS.Timeout | null = null;
  #reset: Reset | null = null;
  #closed = false;

  constructor(deps: SelfFenceDeps) {
    this.#deps = deps;
    this.#watchdog = new OwnWatchdog(deps);
  }

  /** Call when the ledger has changed. No timer runs unless the document asks for one of the two. */
  follow(): void {
    if (this.#closed) return;
    if (this.#reset === null && this.#watchdog.isDueToInherit) this.#watchdog.tick();
    if (this.#timer !== null) return;
    const { ledger, session } = this.#deps.replica;
    const wanted = wantedWatchdog(ledger, session.node) !== null || this.#watchdog.mayRun;
    if (!wanted && !this.#isAsked() && this.#watchdog.trouble === null) return;
    // After a restart the device still counts from the last feed of the previous process, so hurry.
    const hurry = wanted && this.#watchdog.trouble === null ? TICK_MS : Number.POSITIVE_INFINITY;
    this.#timer = setTimeout(
      () => {
        this.tick();
        this.#timer = null;
        this.follow();
      },
      Math.min(TICK_MS, (this.#watchdog.timeout ?? hurry) / 5),
    ).unref();
  }

  tick(): void {
    const reset = this.#reset;
    if (reset?.type === "awaited") {
      if (this.#deps.now() >= reset.sysrqAt) this.#sysrq();
      return;
    }
    this.#watchdog.tick();
    if (reset?.type === "recording") return;
    const why = this.#isAsked() ? this.#hopeless(this.#deps.now()) : null;
    if (why === null) this.#reset = null;
    else if (reset === null) void this.#begin(why);
  }

  /** For status. */
  troubles(): string[] {
    const { trouble } = this.#watchdog;
    const why = this.#hopeless(this.#deps.now());
    return [
      ...(trouble === null ? [] : [trouble]),
      ...(why === null ? [] : [`${why}; ${this.#consequence()}`]),
    ];
  }

  /** Call at the end of a shutdown, while the loop still runs. It takes the watchdog off the record (F6). */
  async leave(): Promise<void> {
    this.#watchdog.leaving = !this.#mayReset();
    for (let i = 0; i < LEAVING.times && (this.#watchdog.mayRun || this.#mayReset()); i++) {
      // A node that keeps a lease and resets itself leaves only the watchdog as a proof.
      this.#watchdog.leaving ||= !this.#mayReset();
      this.tick();
      await sleep(LEAVING.everyMs);
    }
    await this.#watchdog.givenBack;
    if (this.#watchdog.timeout !== null)
      this.#deps.note(
        "warn",
        "the cluster still relies on this node's watchdog, so it will reset the machine",
      );
  }

  /**
   * A next process of 0.5.0 cannot borrow the device, and another program may feed it once it is closed. So it goes
   * off the record first, and stays off until `resume`. Resolves with whether it is disarmed (F6).
   */
  async suspend(): Promise<boolean> {
    this.#watchdog.isSuspended = true;
    await this.#tickWhile(() => this.#watchdog.mayRun);
    return !this.#watchdog.mayRun;
  }

  resume(): void {
    this.#watchdog.isSuspended = false;
  }

  /** Call before a handover, so that the next process inherits no device that the document has dropped. */
  settle(): Promise<void> {
    return this.#tickWhile(() => this.#watchdog.isOutdated);
  }

  async #tickWhile(isUnsettled: () => boolean): Promise<void> {
    for (let i = 0; i < SETTLING_TIMES && isUnsettled(); i++) {
      this.tick();
      await sleep(LEAVING.everyMs);
    }
  }

  /** For a restart in place. Returns how the device runs. It stays open until `release`. */
  close(): Armed | null {
    this.#closed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    return this.#watchdog.handOver();
  }

  /** This process may stay for a while, and only the last close can disarm the device. */
  release(): void {
    this.#watchdog.release();
  }

  #isAsked(): boolean {
    const { ledger, session } = this.#deps.replica;
    return ledger.document !== null && fencesItself(ledger.document, session.node);
  }

  #mayReset(): boolean {
    return (
      this.#isAsked() &&
      this.#reset?.type !== "impossible" &&
      this.#hopeless(Number.POSITIVE_INFINITY) !== null
    );
  }

  #hopeless(at: Millis): string | null {
    const stops: Stop[] = [];
    const { ledger } = this.#deps.replica;
    for (const { name, spec, phase, since, why } of this.#deps.groups())
      if (phase === "stopping" || phase === "stop-failed")
        stops.push({ group: name, started: spec, failed: phase === "stop-failed", since, why });
    return hopelessStop(ledger, stops, at);
  }

  #consequence(): string {
    const impossible = this.#reset?.type === "impossible" ? this.#reset.reason : null;
    const reason = this.#isAsked() ? impossible : "fencing.selfFence is not on";
    return reason === null
      ? "this node resets its machine"
      : `this node does not reset its machine, because ${reason}. The group stays down: ` +
          "free what its stop names, or reboot the machine";
  }

  async #begin(why: string): Promise<void> {
    const { admit, note, now } = this.#deps;
    this.#reset = { type: "recording" };
    note("warn", `${why}; this machine must be reset`);
    const admitted = await admit(why);
    const { timeout } = this.#watchdog;
    if (!admitted) this.#giveUp("it has done so three times in ten minutes");
    else if (timeout === null) this.#sysrq();
    else this.#reset = { type: "awaited", sysrqAt: now() + 2 * timeout };
  }

  #sysrq(): void {
    try {
      this.#deps.hardware.sysrq();
      this.#giveUp("the kernel has ignored sysrq");
    } catch (error) {
      this.#giveUp(`it has neither a watchdog nor sysrq: ${messageOf(error)}`);
    }
  }

  #giveUp(reason: string): void {
    this.#reset = { type: "impossible", reason };
    this.#deps.note("warn", this.#consequence());
  }
}
