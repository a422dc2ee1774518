/** Polls the status of every fence device, to find a dead one before it is needed. Never switches power. */
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import type { ClusterDocument, Outlet } from "../../consensus/ledger/types.ts";
import { messageOf } from "../../errors.ts";
import type { DeviceFacts } from "../failoverreadiness.ts";
import type { Inspection } from "../port.ts";

type Answer = Pick<DeviceFacts, "answeredAt" | "trouble" | "failedAt" | "isDoubted">;

/** The newest answer of each outlet, as plain data. */
export type DeviceAnswers = readonly (readonly [key: string, Answer])[];

export interface DeviceWatchOptions {
  /** Those of the previous process, in a restart in place. They count until the first round. */
  readonly known?: DeviceAnswers | undefined;
  /** The document in force. */
  readonly document: () => ClusterDocument | null;
  readonly inspect: (node: NodeId, outlet: Outlet) => Promise<Inspection>;
  /** The daemon's one clock, milliseconds. */
  readonly now: () => Millis;
  /** Told when an outlet begins to fail, and when it works again. */
  readonly note?: (level: "info" | "warn", text: string) => void;
  readonly afterRound?: () => void;
  /** Milliseconds between two rounds; when something did not answer, a tenth of it. */
  readonly every?: Millis;
}
export interface OutletReading {
  readonly outlet: Outlet;
  readonly read: Inspection;
}
export interface DeviceWatch {
  /** One for each outlet that the document names. If one is new, the next round begins at once. */
  facts(): readonly DeviceFacts[];
  /** Asks all outlets, or those of one node; resolves when each has answered or was given up. */
  round(only?: NodeId): Promise<OutletReading[]>;
  answers(): DeviceAnswers;
  close(): void;
}

const EVERY_MS = 5 * 60_000;
/** Delay of the first round, so that heartbeats and leases settle first. */
const FIRST_MS = 5000;
/** How often the document is looked at for new outlets. */
const LOOK_MS = 2000;

/** An answer counts only for the settings with which it was obtained, so they are part of the key. */
const outletsOf = (document: ClusterDocument | null) =>
  (document?.nodes ?? []).flatMap(({ name: node, power = [] }) =>
    power.flatMap((level, i) =>
      level.map((outlet) => {
        const spec = document?.devices?.find(({ name }) => name === outlet.device);
        return { outlet, node, level: i + 1, key: JSON.stringify([node, outlet.outlet, spec]) };
      }),
    ),
  );

/** Starts polling. A round queries one outlet at a time. */
export function watchDevices({
  known: handed = [],
  document,
  inspect,
  now,
  note,
  afterRound,
  every = EVERY_MS,
}: DeviceWatchOptions): DeviceWatch {
  const answers = new Map<string, Answer>(handed);
  let timer: NodeJS.Timeout | undefined;
  let betweenRounds = false;
  let closed = false;

  const round = async (only?: NodeId): Promise<OutletReading[]> => {
    const readings: OutletReading[] = [];
    for (const { outlet, node, key } of outletsOf(document())) {
      if (only !== undefined && node !== only) continue;
      const read = await inspect(node, outlet).catch(
        (error: unknown): Inspection => ({ status: null, trouble: messageOf(error), gaveWay: false }),
      );
      const before = answers.get(key) ?? { answeredAt: null };
      const which = `fence device ${outlet.device}, which switches ${node} off,`;
      if (read.status !== null) {
        if (before.trouble !== undefined) note?.("info", `${which} works again`);
        answers.set(key, { answeredAt: now() });
      } else {
        if (before.trouble === undefined && !read.gaveWay) note?.("warn", `${which} fails: ${read.trouble}`);
        const failure = { trouble: read.trouble, failedAt: now() };
        if (read.isWrong) answers.set(key, { ...failure, answeredAt: now(), isDoubted: true });
        else answers.set(key, read.gaveWay ? before : { ...failure, answeredAt: before.answeredAt });
      }
      readings.push({ outlet, read });
    }
    const known = new Set(outletsOf(document()).map(({ key }) => key));
    for (const key of answers.keys()) if (!known.has(key)) answers.delete(key);
    if (!closed) afterRound?.();
    return readings;
  };

  const later = (ms: Millis): void => {
    clearTimeout(timer);
    if (closed) return;
    timer = setTimeout(async () => {
      betweenRounds = false;
      const readings = await round();
      betweenRounds = true;
      // Nodes that ask in step would keep each other from a switch that admits one session.
      const pause = readings.every(({ read }) => read.status !== null) ? every : every / 10;
      later(pause * (1 - Math.random() / 3));
    }, ms).unref();
  };
  later(FIRST_MS);

  let seen: ClusterDocument | null = null;
  const askNew = (): void => {
    if (!betweenRounds || seen === document()) return;
    seen = document();
    if (outletsOf(seen).some(({ key }) => !answers.has(key))) later(0);
  };
  const looking = setInterval(askNew, LOOK_MS).unref();

  return {
    facts() {
      askNew();
      return outletsOf(document()).map(({ outlet, node, level, key }) => ({
        name: outlet.device,
        node,
        outlet: outlet.outlet,
        level,
        answeredAt: null,
        ...answers.get(key),
      }));
    },
    round,
    answers: () => [...answers],
    close() {
      closed = true;
      clearInterval(looking);
      clearTimeout(timer);
    },
  };
}
