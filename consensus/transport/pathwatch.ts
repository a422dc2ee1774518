/** Names the state of each path to each peer, and logs its changes. No decision depends on it. */
import type { Millis, NodeId } from "../core/types.ts";
import type { ClusterDocument } from "../ledger/types.ts";
import type { Heartbeat } from "../sessions/types.ts";
import type { DropCounters } from "./dropcounters.ts";
import type { PathState } from "./port.ts";

export interface PathTimes {
  readonly heartbeat: Millis;
  readonly warnAfter: Millis;
  readonly suspectAfter: Millis;
}

export function pathTimesOf({
  timing,
  heartbeats,
}: Pick<ClusterDocument, "timing" | "heartbeats">): PathTimes {
  const { heartbeat, suspectAfter } = timing;
  return { heartbeat, suspectAfter, warnAfter: heartbeats?.warnAfter ?? (heartbeat + suspectAfter) / 2 };
}

export const pathStateOf = (silence: Millis, { warnAfter, suspectAfter }: PathTimes): PathState =>
  silence < warnAfter ? "up" : silence < suspectAfter ? "late" : "lost";

export const describePath = (path: number, address: string | undefined): string =>
  address === undefined ? "the serial line" : `path ${path} (${address})`;

/** What this node knows of one path to one peer. */
export interface PathRecord {
  /** Undefined for the serial line. */
  address: string | undefined;
  heardAt: Millis;
  /** The smoothed round trip; -1 until it is measured. */
  delay: Millis;
  logged: PathState;
}

export const newPathRecord = (): PathRecord => ({
  address: undefined,
  heardAt: Number.NEGATIVE_INFINITY,
  delay: -1,
  logged: "up",
});

/** The weight of a new sample, as in TCP's smoothed round-trip time (RFC 6298). */
const GAIN = 1 / 8;

/**
 * An echo names the send time of our heartbeat, and its report says how long the peer kept it. The rest is
 * the way there by the fastest path and the way back by this one. That needs no packet and no common clock.
 */
export function measureDelay(record: PathRecord, { reports }: Heartbeat, own: Heartbeat, now: Millis): void {
  for (const { node, incarnation, seq, age, echo } of reports) {
    if (node !== own.from || incarnation !== own.incarnation || echo?.seq !== seq) continue;
    const sample = Math.max(0, now - echo.sentAt - age);
    record.delay = record.delay < 0 ? sample : record.delay + GAIN * (sample - record.delay);
  }
}

/** In heartbeat periods. A follower may take 1.25. */
const OVERDUE_PERIODS = 1.3;

export class PathWatch {
  readonly #records: ReadonlyMap<NodeId, readonly PathRecord[]>;
  readonly #drops: DropCounters;
  readonly #now: () => Millis;
  #lookedAt = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;

  constructor(records: ReadonlyMap<NodeId, readonly PathRecord[]>, drops: DropCounters, now: () => Millis) {
    this.#records = records;
    this.#drops = drops;
    this.#now = now;
  }

  /** Call with each heartbeat that is sent. A timer runs only while a peer's heartbeat is overdue. */
  look(times: PathTimes): void {
    const now = this.#now();
    const stalled = now - this.#lookedAt > 1.5 * times.heartbeat;
    this.#lookedAt = now;
    // After a stall of this node, the peers' heartbeats wait unread (T5).
    if (stalled) return;
    let lateIn = Number.POSITIVE_INFINITY;
    for (const [node, records] of this.#records) {
      for (const record of records) {
        if (record.heardAt === Number.NEGATIVE_INFINITY) continue;
        const silence = now - record.heardAt;
        const state = pathStateOf(silence, times);
        if (state !== record.logged) this.#log(node, records.indexOf(record), record, state, silence);
        if (state === "up" && silence > OVERDUE_PERIODS * times.heartbeat)
          lateIn = Math.min(lateIn, times.warnAfter - silence);
      }
    }
    this.close();
    if (Number.isFinite(lateIn)) this.#timer = setTimeout(() => this.look(times), Math.ceil(lateIn));
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #log(node: NodeId, path: number, record: PathRecord, state: PathState, silence: Millis): void {
    record.logged = state;
    const what = `heartbeats of ${node} on ${describePath(path, record.address)}`;
    const text =
      state === "up" ? `${what} arrive again` : `${what} are ${state}: none for ${Math.round(silence)} ms`;
    this.#drops.say(`${node} ${path} ${state}`, state === "up" ? "info" : "warn", () => text);
  }
}
