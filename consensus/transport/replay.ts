/**
 * The replay filter for authentic heartbeats. Pure. A sequence number arrives once per path and is new only
 * if it is the highest so far. A repeat on one path is a replay, and so is an incarnation earlier than the path's
 * newest. Paths are judged apart, because one may be read long before another.
 */
import type { NodeId } from "../core/types.ts";

/** Sequence numbers behind the newest of a path that may still arrive late, once each. */
export const WINDOW = 32;

export type Freshness =
  /** Newer than anything from this node on any path. */
  | { readonly type: "new"; readonly latestOnPath: true }
  /** Genuine and the newest on this path; another path brought it, or a later one, before. */
  | { readonly type: "copy"; readonly latestOnPath: true }
  /** Overtaken on its own path, or by a later incarnation on another. */
  | { readonly type: "stale"; readonly latestOnPath: false }
  | { readonly type: "replayed"; readonly latestOnPath: false };

interface PathWindow {
  incarnation: number;
  newest: number;
  /** Bit i: `newest - i` was seen. */
  seen: number;
}
interface Known {
  incarnation: number;
  newest: number;
  paths: PathWindow[];
}

const NEW: Freshness = { type: "new", latestOnPath: true };
const COPY: Freshness = { type: "copy", latestOnPath: true };
const STALE: Freshness = { type: "stale", latestOnPath: false };
const REPLAYED: Freshness = { type: "replayed", latestOnPath: false };

export class ReplayFilter {
  readonly #paths: number;
  readonly #known = new Map<NodeId, Known>();

  constructor(paths: number) {
    this.#paths = paths;
  }

  /** Judges one authentic heartbeat, and remembers it. `seq` starts at 1 or later in each incarnation. */
  judge(from: NodeId, incarnation: number, seq: number, path: number): Freshness {
    let known = this.#known.get(from);
    if (known === undefined) {
      known = { incarnation, newest: -1, paths: [] };
      for (let i = 0; i < this.#paths; i++) known.paths.push({ incarnation: -1, newest: -1, seen: 0 });
      this.#known.set(from, known);
    }
    const window = known.paths[path];
    if (window === undefined || incarnation < window.incarnation) return REPLAYED;
    if (incarnation > window.incarnation) Object.assign(window, { incarnation, newest: -1, seen: 0 });
    if (incarnation > known.incarnation) Object.assign(known, { incarnation, newest: -1 });
    const ahead = seq - window.newest;
    if (ahead <= 0) {
      const behind = -ahead;
      if (behind >= WINDOW || (window.seen >>> behind) & 1) return REPLAYED;
      window.seen |= 1 << behind;
      return STALE;
    }
    window.seen = ahead >= WINDOW ? 1 : (window.seen << ahead) | 1;
    window.newest = seq;
    // A later incarnation supersedes all earlier ones (R1).
    if (incarnation < known.incarnation) return STALE;
    if (seq <= known.newest) return COPY;
    known.newest = seq;
    return NEW;
  }
}
