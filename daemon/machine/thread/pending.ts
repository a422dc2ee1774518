/** The engine's record of the actions that the machine thread has not answered. Pure: the simulator runs it. */
import type { NetworkChange } from "../../../network/port.ts";
import type { HolderEvent } from "../../../services/types.ts";
import type { ThreadAction } from "../actions.ts";

/** These are safe at any time, and the holder waits for them. */
const REPEATED: ReadonlySet<ThreadAction["type"]> = new Set([
  "remove-address",
  "stop-service",
  "kill-service",
]);

export class PendingActions {
  readonly #actions = new Map<number, ThreadAction>();
  /** The addresses that are being added or removed, with the notifications that wait for that (M3). */
  readonly #changing = new Map<string, { count: number; held: NetworkChange[] }>();
  #looks = 0;
  readonly #heldForLook: NetworkChange[] = [];
  readonly #deliver: (event: HolderEvent) => void;
  readonly #onRemoved: (ip: string) => void;

  /** `onRemoved`: the address is verified gone, and no addition is pending. */
  constructor(deliver: (event: HolderEvent) => void, onRemoved: (ip: string) => void) {
    this.#deliver = deliver;
    this.#onRemoved = onRemoved;
  }

  asked(action: ThreadAction): void {
    if (action.type === "look") this.#looks += 1;
    if ("id" in action) this.#actions.set(action.id, action);
    if (action.type !== "add-address" && action.type !== "remove-address") return;
    const changing = this.#changing.get(action.ip);
    if (changing === undefined) this.#changing.set(action.ip, { count: 1, held: [] });
    else changing.count += 1;
  }

  /** Delivers an event of the machine thread, and then the notifications that have waited for it. */
  answered(event: HolderEvent): void {
    this.#deliver(event);
    if (event.type === "looked") {
      this.#looks -= 1;
      for (const change of this.#heldForLook.splice(0)) this.notified(change);
    }
    if (event.type !== "done") return;
    const action = this.#actions.get(event.action);
    this.#actions.delete(event.action);
    if (action?.type !== "add-address" && action?.type !== "remove-address") return;
    const changing = this.#changing.get(action.ip)!;
    changing.count -= 1;
    if (changing.count > 0) return;
    this.#changing.delete(action.ip);
    if (action.type === "remove-address" && event.ok) this.#onRemoved(action.ip);
    for (const change of changing.held) this.#deliver({ type: "network", change });
  }

  /** Delivers a notification of the kernel, now or after the results that may be older (M3). */
  notified(change: NetworkChange): void {
    const changing = "ip" in change ? this.#changing.get(change.ip) : undefined;
    if (this.#looks > 0 && change.type !== "gate-disturbed") this.#heldForLook.push(change);
    else if (changing !== undefined) changing.held.push(change);
    else this.#deliver({ type: "network", change });
  }

  /** The machine thread has ended. Returns the actions for the next one, and answers the others (M4). */
  lost(): ThreadAction[] {
    const again: ThreadAction[] = [];
    this.#deliver({ type: "machine-restarted" });
    for (const [id, action] of [...this.#actions]) {
      if (REPEATED.has(action.type)) again.push(action);
      else this.answered({ type: "done", action: id, ok: false, detail: "late" });
    }
    for (let i = 0; i < this.#looks; i++) again.push({ type: "look" });
    return again;
  }
}
