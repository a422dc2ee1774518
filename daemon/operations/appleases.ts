/**
 * Serves leases for applications. Clients queue on this node, which proposes for them when the name is free.
 * The ledger decides who holds a lease, and the leader decides until when (N1).
 */

import type { Gone } from "../../api/cancellation.ts";
import type {
  AcquireReply,
  AcquireRequest,
  KeepAliveReply,
  KeepAliveRequest,
  LeaseState,
  ReleaseReply,
  ReleaseRequest,
} from "../../api/messages.ts";
import type { LeaseView } from "../../api/port.ts";
import { REVOCATION_FROM_LEVEL } from "../../consensus/ledger/keys.ts";
import type { AppLease, Token } from "../../consensus/ledger/types.ts";
import { token as tokenFrom } from "../../consensus/ledger/types.ts";
import type { KeepAliveResult } from "../../consensus/types.ts";
import { type ErrorCode, LeaseholdError } from "../../errors.ts";
import { Leaderless } from "./leaderless.ts";
import { LeaseWatch } from "./leasewatch.ts";
import { Pool } from "./pool.ts";
import { type Proposer, propose, proposeAndWait, refusalIn, requesterOf, type Verdict } from "./proposal.ts";

/** Renews a lease at the leader. Calls back at most once. */
export type KeepAlive = (
  beat: { readonly name: string; readonly owner: string; readonly token: Token },
  done: (result: KeepAliveResult) => void,
) => void;

interface Waiter {
  readonly request: AcquireRequest;
  readonly resolve: (reply: AcquireReply) => void;
  readonly reject: (error: Error) => void;
  readonly until: number;
  /** Runs until the wait is over. A client that gets its lease at once needs none. */
  timer: NodeJS.Timeout | null;
  mayWait: boolean;
  /** Cancels the pending proposal. Null if there is none. */
  giveUp: (() => void) | null;
}

/** How long a leader may take to answer, apart from the client's wait for the name. */
const ANSWER_MS = 4_000;
const ERROR_CODES: Readonly<Record<string, ErrorCode>> = { full: "busy", revoked: "forbidden" };

export class AppLeases implements LeaseView {
  readonly #proposer: Pool;
  readonly #keepAlive: KeepAlive;
  readonly #watch: LeaseWatch;
  readonly #leaderless: Leaderless;
  /** By name, in the order in which they came. */
  readonly #queues = new Map<string, Waiter[]>();
  #waiting = 0;
  #unlisten: (() => void) | null = null;
  #unlistenLeaderless: (() => void) | null = null;

  constructor(proposer: Proposer, keepAlive: KeepAlive, hasLeader: () => boolean) {
    this.#leaderless = new Leaderless(hasLeader);
    this.#proposer = new Pool(proposer);
    this.#keepAlive = keepAlive;
    this.#watch = new LeaseWatch(proposer);
  }

  acquire(request: AcquireRequest, signal: Gone): Promise<AcquireReply> {
    return new Promise((resolve, reject) => {
      const until = performance.now() + request.waitMs;
      const waiter: Waiter = {
        request,
        resolve,
        reject,
        until,
        timer: null,
        mayWait: request.waitMs > 0,
        giveUp: null,
      };
      const queue = this.#queues.get(request.name) ?? [];
      this.#queues.set(request.name, queue);
      queue.push(waiter);
      this.#waiting += 1;
      if (request.needsLeader && waiter.mayWait)
        this.#unlistenLeaderless ??= this.onLeaderless(() => this.#sendAway());
      // Drop a client that disconnects. A lease granted meanwhile expires.
      signal.addEventListener("abort", () => this.#leave(waiter));
      if (queue.length > 1 || this.#proposer.ledger().appLeases.has(request.name)) this.#wait(waiter);
      this.#serve(request.name);
    });
  }

  #wait(waiter: Waiter): void {
    this.#unlisten ??= this.#proposer.onChange(() => this.#lookAgain());
    if (!waiter.mayWait) return;
    const over = (): void => {
      waiter.mayWait = false;
      // Only the cluster can refuse, because the local ledger may be stale. If a proposal is pending, its
      // outcome decides.
      if (waiter.giveUp === null) this.#ask(waiter);
    };
    waiter.timer ??= setTimeout(over, Math.max(0, Math.ceil(waiter.until - performance.now())));
  }

  keepAlive({ name, owner, token, beat }: KeepAliveRequest): Promise<KeepAliveReply> {
    return new Promise((resolve) => {
      let answered = false;
      const answer = (result: KeepAliveResult): void => {
        if (answered) return;
        answered = true;
        clearTimeout(timer);
        // An unconfirmed renewal does not end the lease. The owner keeps its previous deadline.
        if (result.ok) resolve({ name, beat, held: true, ttlMs: result.ttl, reason: "" });
        else resolve({ name, beat, held: !result.lost, ttlMs: 0, reason: result.reason });
      };
      const silent = { ok: false, lost: false, reason: "no leader answered" } as const;
      const timer = setTimeout(() => answer(silent), ANSWER_MS);
      this.#keepAlive({ name, owner, token: tokenFrom(BigInt(token)) }, answer);
    });
  }

  async release({ name, owner, token, revoked }: ReleaseRequest): Promise<ReleaseReply> {
    if (revoked !== undefined) {
      // Any other request of a revoked key would add an entry to the log.
      const lease = this.#proposer.ledger().appLeases.get(name);
      if (lease?.key !== revoked.key || lease.owner !== owner || `${lease.token}` !== token)
        throw new LeaseholdError("forbidden", revoked.why);
    }
    const command = { type: "yield", name, owner, token: tokenFrom(BigInt(token)) } as const;
    const verdict = await proposeAndWait(this.#proposer, [command], ANSWER_MS);
    if (!verdict.ok) throw unavailable(verdict.reason);
    const refused = refusalIn(verdict.events);
    // "duplicate" means that the lease is free already, as after a retry.
    if (refused === null || refused.code === "duplicate")
      return { released: true, reason: refused?.detail ?? "" };
    return { released: false, reason: refused.detail };
  }

  watch(name: string, listener: (state: LeaseState) => void): () => void {
    return this.#watch.join(name, listener);
  }

  onLeaderless(listener: () => void): () => void {
    return this.#leaderless.listen(listener);
  }

  /** From the end of each line, so that no waiter moves up and is proposed for. */
  #sendAway(): void {
    for (const waiter of [...this.#queues.values()].flat().reverse())
      if (waiter.request.needsLeader && waiter.mayWait) this.#leave(waiter, "this node has no leader");
  }

  #lookAgain(): void {
    const { appLeases } = this.#proposer.ledger();
    for (const name of [...this.#queues.keys()]) if (!appLeases.has(name)) this.#serve(name);
  }

  /**
   * Proposes for the first eligible waiter, one at a time. A client that can wait is skipped while another
   * owner holds the name.
   */
  #serve(name: string): void {
    const queue = this.#queues.get(name) ?? [];
    if (queue.some((waiter) => waiter.giveUp !== null)) return;
    for (const waiter of queue) {
      const { owner, waitMs } = waiter.request;
      const holder = this.#proposer.ledger().appLeases.get(name);
      const mayAsk = holder === undefined || holder.owner === owner || waitMs === 0;
      if (!mayAsk) continue;
      this.#ask(waiter);
      return;
    }
  }

  #ask(waiter: Waiter): void {
    const { name, owner, ttlMs, note, key } = waiter.request;
    const timeoutMs = Math.max(ANSWER_MS, waiter.until - performance.now());
    // Set before asking: the answer may come at once.
    waiter.giveUp = () => {};
    const command = {
      type: "acquire",
      name,
      owner,
      ttl: ttlMs,
      note,
      ...requesterOf(this.#proposer, waiter.request),
      ...(key !== undefined && this.#proposer.ledger().level >= REVOCATION_FROM_LEVEL && { key }),
    } as const;
    const giveUp = propose(
      this.#proposer,
      [command],
      (verdict) => this.#answered(waiter, verdict),
      timeoutMs,
    );
    if (waiter.giveUp === null) return;
    waiter.giveUp = () => {
      giveUp();
      this.#proposer.withdraw(command);
    };
  }

  #answered(waiter: Waiter, verdict: Verdict): void {
    waiter.giveUp = null;
    const { name, ttlMs } = waiter.request;
    if (!verdict.ok) {
      this.#settle(waiter, () => waiter.reject(unavailable(verdict.reason)));
      return;
    }
    const acquired = verdict.events.find((event) => event.type === "acquired");
    const refused = refusalIn(verdict.events);
    if (acquired !== undefined) {
      const { token, ttl } = acquired.lease;
      this.#settle(waiter, () =>
        waiter.resolve({ acquired: true, token: token.toString(), ttlMs: ttl, heldBy: "" }),
      );
    } else if (refused?.code === "held-by-another") {
      if (waiter.mayWait) {
        this.#wait(waiter);
        this.#serve(name);
      } else this.#refuse(waiter);
    } else {
      const text = refused?.detail ?? `the ledger did not grant ${name} for ${ttlMs} ms`;
      const code = ERROR_CODES[refused?.code ?? ""] ?? "invalid-argument";
      this.#settle(waiter, () => waiter.reject(new LeaseholdError(code, text)));
    }
  }

  #refuse(waiter: Waiter): void {
    const heldBy = nameOf(this.#proposer.ledger().appLeases.get(waiter.request.name));
    this.#settle(waiter, () => waiter.resolve({ acquired: false, token: "", ttlMs: 0, heldBy }));
  }

  #leave(waiter: Waiter, why = "the client has gone"): void {
    waiter.giveUp?.();
    waiter.giveUp = null;
    this.#settle(waiter, () => waiter.reject(unavailable(why)));
  }

  #settle(waiter: Waiter, finish: () => void): void {
    const { name } = waiter.request;
    const queue = this.#queues.get(name);
    const at = queue?.indexOf(waiter) ?? -1;
    if (queue === undefined || at < 0) return;
    if (waiter.timer !== null) clearTimeout(waiter.timer);
    queue.splice(at, 1);
    this.#waiting -= 1;
    if (queue.length === 0) this.#queues.delete(name);
    if (this.#waiting === 0) {
      this.#unlisten?.();
      this.#unlisten = null;
      this.#unlistenLeaderless?.();
      this.#unlistenLeaderless = null;
    }
    finish();
    this.#serve(name);
  }
}

/** Never reveals the owner's id, which is a secret. */
const nameOf = (lease: AppLease | undefined): string =>
  lease === undefined ? "" : lease.note || "another owner";

const unavailable = (reason: string): LeaseholdError =>
  new LeaseholdError("unavailable", `${reason}; try again, or ask another node`);
