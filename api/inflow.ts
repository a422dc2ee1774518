/**
 * Admits client input in pieces, so that no client can starve the others. The client that has cost least goes
 * next.
 *
 * The cost is measured over the whole turn of the event loop, because a call is handled and answered only
 * after its bytes were read.
 */

export interface InflowOptions {
  /** A turn ends after `piecesMax` pieces or `budgetMs`, whichever comes first. */
  readonly piecesMax?: number;
  readonly budgetMs?: number;
  /** True while earlier input is still queued. No piece is admitted then. */
  readonly isBusy?: () => boolean;
  readonly now?: () => number;
}

/** `cost` is the piece's share of its turn, in milliseconds. */
export type Settled = (cost: number) => void;

interface Piece {
  readonly job: () => void;
  readonly settled: Settled;
}
interface Client {
  readonly pieces: Piece[];
  cost: number;
}

const BUSY_PAUSE_MS = 1;
/** The costs of all clients are reset at this interval. */
const WINDOW_MS = 1000;
const nothing: Settled = () => {};
const UNDER_WAY = { cancel: () => {} };

export class Inflow {
  readonly #options: Required<InflowOptions>;
  /** Clients with queued pieces, or with a cost in the current window. */
  readonly #clients = new Map<string, Client>();
  #waiting = 0;
  #windowEnds = Number.NEGATIVE_INFINITY;
  #next: { readonly cancel: () => void } | null = null;
  #closed = false;

  constructor(options: InflowOptions = {}) {
    this.#options = {
      piecesMax: 4,
      budgetMs: 1,
      isBusy: () => false,
      now: () => performance.now(),
      ...options,
    };
  }

  /** Queues a job. It runs at once if no other waits or has run in this turn. */
  run(client: string, job: () => void, settled: Settled = nothing): void {
    if (this.#closed) return;
    let known = this.#clients.get(client);
    if (known === undefined) {
      known = { pieces: [], cost: 0 };
      this.#clients.set(client, known);
    }
    known.pieces.push({ job, settled });
    this.#waiting += 1;
    if (this.#next === null && !this.#options.isBusy()) this.#turn();
    else this.#schedule();
  }

  close(): void {
    this.#closed = true;
    this.#next?.cancel();
    this.#next = null;
    this.#clients.clear();
    this.#waiting = 0;
  }

  #schedule(): void {
    if (this.#next !== null || this.#waiting === 0 || this.#closed) return;
    if (!this.#options.isBusy()) {
      const soon = setImmediate(() => this.#turn());
      this.#next = { cancel: () => clearImmediate(soon) };
    } else {
      const later = setTimeout(() => this.#turn(), BUSY_PAUSE_MS);
      this.#next = { cancel: () => clearTimeout(later) };
    }
  }

  #turn(): void {
    const { piecesMax, budgetMs, isBusy, now } = this.#options;
    const began = now();
    if (began >= this.#windowEnds) this.#forget(began);
    const served: { readonly client: Client; readonly piece: Piece }[] = [];
    // A job may queue another, which must wait for this turn's end.
    this.#next = UNDER_WAY;
    while (served.length < piecesMax && !isBusy()) {
      const client = this.#cheapest(served.map((each) => each.client));
      const piece = client?.pieces.shift();
      if (client === null || piece === undefined) break;
      this.#waiting -= 1;
      served.push({ client, piece });
      piece.job();
      if (now() - began >= budgetMs) break;
    }
    const round = setImmediate(() => this.#settle(began, served));
    this.#next = { cancel: () => clearImmediate(round) };
  }

  #settle(began: number, served: readonly { readonly client: Client; readonly piece: Piece }[]): void {
    const cost = this.#options.now() - began;
    const share = cost / Math.max(1, served.length);
    for (const { client, piece } of served) {
      client.cost += share;
      piece.settled(share);
    }
    this.#next = null;
    this.#schedule();
  }

  /** Picks the waiting client that was served least often in this turn, then the one that has cost least. */
  #cheapest(served: readonly Client[]): Client | null {
    let best: Client | null = null;
    let bestTimes = 0;
    for (const client of this.#clients.values()) {
      if (client.pieces.length === 0) continue;
      const times = served.filter((each) => each === client).length;
      const better = best === null || times < bestTimes || (times === bestTimes && client.cost < best.cost);
      if (!better) continue;
      best = client;
      bestTimes = times;
    }
    return best;
  }

  #forget(now: number): void {
    this.#windowEnds = now + WINDOW_MS;
    for (const [name, client] of this.#clients) {
      if (client.pieces.length === 0) this.#clients.delete(name);
      else client.cost = 0;
    }
  }
}
