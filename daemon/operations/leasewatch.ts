/** Sends the changes of application leases to watchers, each once and in the ledger's order. */
import type { LeaseState } from "../../api/messages.ts";
import type { AppLease, DecidedEvent } from "../../consensus/ledger/types.ts";
import type { Proposer } from "./proposal.ts";

interface Watcher {
  readonly name: string;
  readonly listener: (state: LeaseState) => void;
}

/** Leases sent in one turn to a new watcher of all leases. */
const SENT_PER_TURN = 200;
/** The ledger keeps this many lease changes. After more at once, watchers get only the net result. */
const CHANGES_KEPT = 200;

export class LeaseWatch {
  readonly #proposer: Proposer;
  readonly #watchers = new Set<Watcher>();
  /** The state that the watchers last got. */
  readonly #known = new Map<string, AppLease>();
  #seen = 0;
  #unlisten: (() => void) | null = null;

  constructor(proposer: Proposer) {
    this.#proposer = proposer;
  }

  join(name: string, listener: (state: LeaseState) => void): () => void {
    if (this.#unlisten === null) this.#begin();
    else this.#look();
    const watcher: Watcher = { name, listener };
    this.#watchers.add(watcher);
    if (name === "") this.#sendAll(watcher, this.#known.values());
    else {
      const lease = this.#known.get(name);
      listener(lease === undefined ? free(name, "", "released") : taken(lease));
    }
    return () => {
      this.#watchers.delete(watcher);
      if (this.#watchers.size > 0) return;
      this.#unlisten?.();
      this.#unlisten = null;
    };
  }

  #begin(): void {
    const { appLeases, applied } = this.#proposer.ledger();
    this.#known.clear();
    for (const [name, lease] of appLeases) this.#known.set(name, lease);
    this.#seen = applied;
    this.#unlisten = this.#proposer.onChange(() => this.#look());
  }

  /** The iterator is live, so a lease that changes meanwhile is sent in its newest state. */
  #sendAll(watcher: Watcher, rest: Iterator<AppLease>): void {
    for (let sent = 0; sent < SENT_PER_TURN; sent++) {
      const next = rest.next();
      if (!this.#watchers.has(watcher)) return;
      if (next.done === true) {
        watcher.listener({ name: "", held: false, token: "", note: "", event: "all" });
        return;
      }
      watcher.listener(taken(next.value));
    }
    setImmediate(() => this.#sendAll(watcher, rest));
  }

  #look(): void {
    const { history, applied } = this.#proposer.ledger();
    if (applied <= this.#seen) return;
    const fresh: DecidedEvent[] = [];
    for (let i = history.length - 1; i >= 0 && history[i]!.index > this.#seen; i--) {
      const { event } = history[i]!;
      if (event.type === "acquired" || event.type === "yielded") fresh.push(event);
    }
    this.#seen = applied;
    if (fresh.length >= CHANGES_KEPT) this.#compare();
    else for (const event of fresh.reverse()) this.#take(event);
  }

  #take(event: DecidedEvent): void {
    if (event.type === "acquired") {
      this.#known.set(event.lease.name, event.lease);
      this.#notify(taken(event.lease));
    } else if (event.type === "yielded") {
      this.#known.delete(event.name);
      this.#notify(free(event.name, event.token.toString(), event.how));
    }
  }

  #compare(): void {
    const { appLeases } = this.#proposer.ledger();
    for (const [name, lease] of [...this.#known]) {
      if (appLeases.has(name)) continue;
      this.#known.delete(name);
      this.#notify(free(name, lease.token.toString(), "released"));
    }
    for (const [name, lease] of appLeases) {
      if (this.#known.get(name)?.token === lease.token) continue;
      this.#known.set(name, lease);
      this.#notify(taken(lease));
    }
  }

  #notify(state: LeaseState): void {
    for (const { name, listener } of [...this.#watchers])
      if (name === "" || name === state.name) listener(state);
  }
}

const taken = ({ name, token, note }: AppLease): LeaseState => ({
  name,
  held: true,
  token: token.toString(),
  note,
  event: "held",
});
const free = (name: string, token: string, event: "released" | "lapsed"): LeaseState => ({
  name,
  held: false,
  token,
  note: "",
  event,
});
