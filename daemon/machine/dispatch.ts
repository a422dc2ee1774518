/**
 * The engine's side of the holder's actions. It operates the gate itself (G1, G2), and exchanges everything
 * else with the machine thread in batches.
 */
import { messageOf } from "../../errors.ts";
import { fixedAddresses, type Gate, type NetworkChange, type NetworkInterface } from "../../network/port.ts";
import type { HolderEvent } from "../../services/types.ts";
import type { MachineAction, ThreadAction } from "./actions.ts";
import type { OwnAddresses } from "./ownedaddresses.ts";
import { whyStationary } from "./stationary.ts";
import type { Sweeper } from "./sweeper.ts";
import type { MachineThread } from "./thread/handle.ts";
import { PendingActions } from "./thread/pending.ts";

export interface DispatchOptions {
  readonly gate: Gate;
  /** Gets the deadline for the addresses. */
  readonly sweeper: Pick<Sweeper, "extend">;
  readonly ours: Pick<OwnAddresses, "adding" | "removed">;
  readonly thread: Pick<MachineThread, "send" | "onRestart" | "checkProgress">;
  readonly cards: readonly NetworkInterface[];
  /** Gives the holder an event. */
  readonly feed: (event: HolderEvent) => void;
}

/** The engine reads its heartbeats between two turns. */
const EVENTS_PER_TURN = 128;

export class Dispatch {
  readonly #options: DispatchOptions;
  readonly #outbox: ThreadAction[] = [];
  readonly #inbox: HolderEvent[] = [];
  readonly #removed: string[] = [];
  readonly #pending = new PendingActions(
    (event) => this.#inbox.push(event),
    (ip) => this.#removed.push(ip),
  );
  #turnIsUsed = false;

  constructor(options: DispatchOptions) {
    this.#options = options;
    options.thread.onRestart(() => {
      options.thread.send({ type: "actions", actions: this.#pending.lost() });
      this.#deliver();
    });
  }

  /** Call `flush` after the last action of an event. */
  perform(action: MachineAction): void {
    const { gate, sweeper, feed } = this.#options;
    if (action.type === "gate") {
      const { operation, validUntil } = action;
      const answer = gate.perform(operation);
      if (answer.ok && (operation.type === "open" || operation.type === "renew")) sweeper.extend(validUntil);
      feed({ type: "gate-answer", operation, answer });
    } else if (action.type === "arm-gate") {
      this.#arm(action).then(
        (detail) => feed({ type: "done", action: action.id, ok: true, detail }),
        (error: unknown) => feed({ type: "done", action: action.id, ok: false, detail: messageOf(error) }),
      );
    } else this.#outbox.push(action);
  }

  flush(): void {
    const { thread } = this.#options;
    thread.checkProgress();
    if (this.#outbox.length === 0) return;
    const actions = this.#outbox.splice(0);
    for (const action of actions) this.#pending.asked(action);
    const detail = this.#record(actions);
    if (detail === null) {
      thread.send({ type: "actions", actions });
      return;
    }
    thread.send({ type: "actions", actions: actions.filter(({ type }) => type !== "add-address") });
    const refused = actions.filter((action) => action.type === "add-address");
    this.answered(refused.map(({ id }) => ({ type: "done", action: id, ok: false, detail })));
  }

  /** Takes the machine thread's events. */
  answered(events: readonly HolderEvent[]): void {
    for (const event of events) this.#pending.answered(event);
    this.#deliver();
    this.#record([]);
  }

  /** Takes a notification of the kernel. */
  notified(change: NetworkChange): void {
    if (change.type === "gate-disturbed") {
      this.#options.feed({ type: "network", change });
      return;
    }
    this.#pending.notified(change);
    this.#deliver();
  }

  /** Records past removals and coming additions (M5). Returns why that failed, or null. */
  #record(actions: readonly ThreadAction[]): string | null {
    const { ours, cards } = this.#options;
    const coming: string[] = [];
    for (const action of actions)
      if (action.type === "add-address" && whyStationary(cards, action.ip) === null) coming.push(action.ip);
    try {
      if (this.#removed.length > 0) ours.removed(...this.#removed.splice(0));
      if (coming.length > 0) ours.adding(...coming);
      return null;
    } catch (error) {
      return messageOf(error);
    }
  }

  #deliver(): void {
    if (this.#turnIsUsed || this.#inbox.length === 0) return;
    this.#turnIsUsed = true;
    setImmediate(() => {
      this.#turnIsUsed = false;
      this.#deliver();
    });
    this.#options.feed({ type: "several", events: this.#inbox.splice(0, EVENTS_PER_TURN) });
  }

  async #arm(action: Extract<MachineAction, { type: "arm-gate" }>): Promise<string> {
    const { gate, cards } = this.#options;
    for (const { ip } of cards.flatMap(fixedAddresses)) {
      const clash = action.addresses.includes(ip) ? whyStationary(cards, ip) : null;
      if (clash !== null) throw new Error(clash);
    }
    return await gate.arm(action.addresses, action.keep, action.atOnce);
  }
}
