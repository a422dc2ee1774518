/**
 * The local state of this machine's interfaces, clock and log. On a node that is cut off the operator needs
 * it first, because the ledger's view of the interfaces is stale.
 */

import { X509Certificate } from "node:crypto";
import type { StatusReply } from "../../api/messages.ts";
import { pollingFaults } from "../../consensus/ledger/polled.ts";
import { bootNow, rawNow, timerNow, wallClock } from "../../network/kernel/clock.ts";
import { describeFault, faultsOf, type LinkState, readLinks } from "../../network/links.ts";
import type { NetworkInterface } from "../../network/port.ts";
import type { PollingReport } from "../../network/standby/types.ts";
import { showInterfaces } from "../status/interfaces.ts";
import { watchChrony } from "./chrony.ts";
import { ClockWatch, watchRate } from "./clock.ts";

export interface Condition {
  /** This node's interfaces as they are now. */
  cards(): StatusReply["members"][number]["cards"];
  /** "this machine is cut off: eth0 has no cable"; null while one of its interfaces works. */
  cutOff(): string | null;
  /** Other warnings about this machine, a sentence each. */
  troubles(): string[];
  /** Refreshes the facts that are slow to read. */
  inquire(): Promise<void>;
}

export interface ConditionOptions {
  readonly cards: readonly NetworkInterface[];
  /** All interfaces of this machine as they are now; may throw. */
  readonly links: () => readonly LinkState[];
  readonly clock: Pick<ClockWatch, "warnings" | "inquire">;
  /** Why log lines are being lost, or null. */
  readonly log: () => string | null;
  readonly note: (level: "info" | "warn", text: string) => void;
}

/** Warnings of one kind share a prefix of this length, whatever their figures. */
const KIND_CHARACTERS = 30;

export class MachineCondition implements Condition {
  readonly #options: ConditionOptions;
  /** Null: they could not be read yet. */
  #links: readonly LinkState[] | null = null;
  #outdated = true;
  #polling: PollingReport = { links: [], unanswered: [] };
  #logged: readonly string[] = [];
  readonly #loggedOfClock = new Set<string>();

  constructor(options: ConditionOptions) {
    this.#options = options;
  }

  cards(): ReturnType<Condition["cards"]> {
    return showInterfaces(this.#primaries());
  }

  /** Whether the kernel shows the interface with carrier and its address. */
  looksWell(name: string): boolean {
    return !this.#faults().some(({ card, dead }) => dead && card === name);
  }

  polled(report: PollingReport): void {
    this.#polling = report;
    this.#outdated = true;
  }

  cutOff(): string | null {
    const { cards } = this.#options;
    const faults = this.#faults().filter(({ dead }) => dead);
    const works = cards.some(({ name }) => faults.every(({ card }) => card !== name));
    if (cards.length === 0 || works) return null;
    return `this machine is cut off: ${faults.map(describeFault).join(", ")}`;
  }

  troubles(): string[] {
    const isCutOff = this.cutOff() !== null;
    const faults = this.#faults().filter(({ dead }) => !(dead && isCutOff));
    const { clock, log } = this.#options;
    const unlogged = log();
    const unanswered = this.#polling.unanswered.map(
      (ip) => `${ip} does not answer on its net although its node runs; check that node's cable and address`,
    );
    return [
      ...faults.map(describeFault),
      ...pollingFaults(this.#primaries()),
      ...unanswered,
      ...clock.warnings(),
      ...(unlogged === null ? [] : [unlogged]),
    ];
  }

  /** Call when interfaces or addresses change. Logs a lost address once. The holder logs link changes. */
  changed(): void {
    this.#outdated = true;
    const { note } = this.#options;
    const now = this.#faults()
      .filter(({ about }) => about === "address")
      .map(describeFault);
    for (const text of now) if (!this.#logged.includes(text)) note("warn", text);
    if (now.length === 0 && this.#logged.length > 0)
      note("info", "this node's interfaces have their stationary addresses again");
    this.#logged = now;
  }

  async inquire(): Promise<void> {
    await this.#options.clock.inquire();
  }

  /** Call every few seconds. Logs each kind of clock problem once. */
  lookAtClock(): void {
    for (const text of this.#options.clock.warnings()) {
      const kind = text.slice(0, KIND_CHARACTERS);
      if (!this.#loggedOfClock.has(kind)) this.#options.note("warn", text);
      this.#loggedOfClock.add(kind);
    }
  }

  #primaries() {
    return this.#options.cards.map(({ name }) => {
      const polled = this.#polling.links.find(({ card }) => card === name)?.polled;
      return { name, up: this.looksWell(name), ...(polled && { polled }) };
    });
  }

  #faults(): ReturnType<typeof faultsOf> {
    if (this.#outdated) {
      try {
        this.#links = this.#options.links();
        this.#outdated = false;
      } catch {
        // The kernel's tables changed during the read. Keep the previous state until the next call.
      }
    }
    return this.#links === null ? [] : faultsOf(this.#options.cards, this.#links);
  }
}

/** A time service may finish a slew within seconds. */
const CLOCK_MS = 5_000;

/** Watches the real clock. `certificate` is PEM. `rho` comes from the document in force. */
export function openClockWatch(certificate: string, rho: () => number): ClockWatch {
  const { validFrom, validTo } = new X509Certificate(certificate);
  return new ClockWatch({
    validity: { from: Date.parse(validFrom), to: Date.parse(validTo) },
    wallClock,
    rate: watchRate(timerNow, rawNow),
    limit: watchChrony(),
    rho,
    now: bootNow,
  });
}

export interface OpenCondition extends Condition, Pick<MachineCondition, "looksWell" | "polled"> {
  changed(): void;
  close(): void;
}

/** Watches the real machine. */
export function openCondition(
  interfaces: readonly NetworkInterface[],
  clock: ClockWatch,
  log: ConditionOptions["log"],
  note: ConditionOptions["note"],
): OpenCondition {
  const condition = new MachineCondition({ cards: interfaces, links: readLinks, clock, log, note });
  const timer = setInterval(() => condition.lookAtClock(), CLOCK_MS).unref();
  void condition.inquire().then(() => condition.lookAtClock());
  return Object.assign(condition, { close: () => clearInterval(timer) });
}
