/** Refuses a unit without a process whose start gives an order, and ends what that order has started (G14). */
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { setImmediate as nextTurn, setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { unguarded } from "../../resources.ts";
import { filesOf } from "../files.ts";
import { attempt } from "../tags.ts";
import { monotonicNow } from "../unit.ts";
import { type Call, watchCalls } from "./calls.ts";
import { stopLeftUnits } from "./leftunits.ts";
import { type Order, orderIn } from "./orders.ts";
import {
  type OpenRequests,
  type Request,
  type Requester,
  requestsNoted,
  resumeRequests,
  runsBefore,
} from "./requests.ts";

const RETRY_MS: Millis = 1000;

export interface Starter extends Pick<Requester, "name" | "cgroup" | "runtimeDirectory" | "tag" | "warn"> {
  readonly cgroups: readonly string[];
  readonly startTimeout: Millis;
  /** Aborted when the member's stop begins. */
  readonly over: AbortSignal;
  /** For an order after the start. */
  refuse(why: string): void;
  /** An earlier daemon has begun this start. */
  readonly isResumed: boolean;
}

/** A start outlives its daemon, so the file that marks it gets a line for each call. */
function notedIn(file: string): OpenRequests[] {
  const lines = attempt(() => readFileSync(file, "utf8"), "").split("\n");
  return lines.flatMap((line) => attempt<OpenRequests[]>(() => [JSON.parse(line)], []));
}

export const hasNotedCalls = (runtimeDirectory: string, name: string): boolean =>
  notedIn(filesOf(runtimeDirectory, name).starting).length > 0;

/** Spares what ran before the start. */
async function endOrdered(member: Starter, order: Order, requests: OpenRequests): Promise<void> {
  const [units, tasks] = [new Set(order.units), new Set<string>()];
  const requester: Requester = {
    ...member,
    lasts: bootNow() - requests.beganAt,
    ofOthers: [],
    seen(found) {
      for (const unit of found.units) units.add(unit);
      for (const task of found.tasks) tasks.add(task);
    },
    judge: async () => {},
    open: () => {},
  };
  await resumeRequests(requester, requests, { noted: [], spelt: [] }, AbortSignal.abort());
  await requestsNoted(member.name);
  const before = await runsBefore(requests.beganAt);
  const asked = { units: [...units].filter((unit) => !before.has(unit)), tasks: [...tasks] };
  await stopLeftUnits(member.runtimeDirectory, asked, member.startTimeout);
}

/** The first order. Throws if systemd does not answer. */
async function orderAmong({ beganAt, calls }: OpenRequests): Promise<Order | null> {
  const caller = { own: [], since: monotonicNow() - bootNow() + beganAt };
  for (const { words } of calls) {
    const order = await orderIn(words, caller);
    if (order !== null) return order;
  }
  return null;
}

/** Runs the start. Throws if that has given an order, however it has ended. Then watches a daemon that it has left. */
export async function refusingOrders(member: Starter, start: () => Promise<void>): Promise<void> {
  const { starting } = filesOf(member.runtimeDirectory, member.name);
  const noted = member.isResumed ? notedIn(starting) : [];
  const beganAt = noted[0]?.beganAt ?? bootNow();
  const calls = new Map(noted.flatMap((each) => each.calls).map((call) => [call.words.join(" "), call]));
  let hasStarted = false;
  const until = beganAt + 2 * member.startTimeout;
  function listener({ words, ids, begunAt, phase }: Call): void {
    const [line, call] = [words.join(" "), { words, ids, begunAt }];
    if (calls.has(line) || (hasStarted && (phase === "stop" || bootNow() > until))) return;
    calls.set(line, call);
    const note = `${JSON.stringify({ beganAt, calls: [call] })}\n`;
    if (hasStarted) void judgeLater(call);
    else if (existsSync(starting)) attempt(() => appendFileSync(starting, note), undefined);
  }
  const end = (order: Order, requests: OpenRequests): Promise<void> =>
    endOrdered(member, order, requests).catch((error) =>
      member.warn(`what it has had systemd start may still run: ${messageOf(error)}`),
    );
  async function judgeLater(call: Request): Promise<void> {
    const requests = { beganAt, calls: [call] };
    const order = await orderAmong(requests).catch(() => undefined);
    if (order === undefined && !member.over.aborted)
      return wait(RETRY_MS, null, { ref: false }).then(() => judgeLater(call));
    if (!order) return;
    member.refuse(order.why);
    await end(order, requests);
  }
  const watch = { tag: member.tag, youth: 0, until, listener };
  await Promise.all(member.cgroups.map((cgroup) => watchCalls(cgroup, watch, member.over)));
  return start().finally(async () => {
    // The watcher's last line may be unread.
    await nextTurn();
    hasStarted = true;
    const requests = { beganAt, calls: [...calls.values()] };
    const order = await orderAmong(requests);
    if (order === null) return;
    await end(order, requests);
    throw unguarded(order.why);
  });
}
