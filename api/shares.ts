/** Divides what a node has only so much of, so that no client can take it from the others (K6). Pure. */
import { LeaseholdError } from "../errors.ts";

/** All certificates of one name, or one local process. Each pool has the whole supply for itself. */
export interface Party {
  readonly pool: "local" | "keys" | "revoked";
  readonly name: string;
}

export interface Supply {
  /** What is counted, in the plural. */
  readonly of: string;
  /** A party may hold as much as it leaves of this. */
  readonly total: number;
  /** A party may hold this much, whatever the others hold. */
  readonly least: number;
  readonly most?: number;
}

export class Shares {
  readonly #supply: Supply;
  readonly #used = { local: 0, keys: 0, revoked: 0 };
  readonly #held = new Map<string, number>();

  constructor(supply: Supply) {
    this.#supply = supply;
  }

  /** Returns a function that gives the amount back, once. Throws `busy`. */
  take(party: Party, amount = 1): () => void {
    const { of, total, least, most = total } = this.#supply;
    const id = `${party.pool} ${party.name}`;
    const held = this.#held.get(id) ?? 0;
    if (held >= least && held >= Math.min(most, total - this.#used[party.pool]))
      throw new LeaseholdError(
        "busy",
        `${party.name} has ${held} ${of} at this node, which is its share; end some, or use another node`,
      );
    const add = (change: number): void => {
      const after = (this.#held.get(id) ?? 0) + change;
      if (after === 0) this.#held.delete(id);
      else this.#held.set(id, after);
      this.#used[party.pool] += change;
    };
    add(amount);
    let left = amount;
    return () => {
      add(-left);
      left = 0;
    };
  }

  /** Holds one while `work` runs. */
  async during<Result>(party: Party, work: () => Promise<Result>): Promise<Result> {
    const giveBack = this.take(party);
    try {
      return await work();
    } finally {
      giveBack();
    }
  }
}

/** docs/security.md has this table. */
export const makeShares = () => ({
  connections: new Shares({ of: "connections", total: 512, least: 4 }),
  streams: new Shares({ of: "streams", total: 1024, least: 16 }),
  calls: new Shares({ of: "calls under way", total: 4096, least: 16, most: 512 }),
  statusWatches: new Shares({ of: "watches of the status", total: 512, least: 4 }),
  queuedBytes: new Shares({ of: "bytes of unread answers", total: 96 * 2 ** 20, least: 2 ** 20 }),
  // Each kind has its own supply, so that waiting for leases never blocks their renewal.
  acquire: new Shares({ of: "acquisitions under way", total: 4096, least: 16, most: 512 }),
  release: new Shares({ of: "releases under way", total: 4096, least: 16, most: 512 }),
  keepAlive: new Shares({ of: "keep-alives under way", total: 16_384, least: 256, most: 1024 }),
});
