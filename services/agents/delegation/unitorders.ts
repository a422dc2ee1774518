/** Refuses a unit without a process whose start gives an order, and ends what that order has started (G14). */
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { unguarded } from "../../resources.ts";
import { filesOf } from "../files.ts";
import { attempt } from "../tags.ts";
import { monotonicNow } from "../unit.ts";
import { type Call, watchCalls } from "./calls.ts";
import { stopLeftUnits } from "./leftunits.ts";
import { whyOrderRefused } from "./orders.ts";
import { type OpenRequests, type Requester, requestsNoted, resumeRequests, runsBefore } from "./requests.ts";

export interface Starter extends Pick<Requester, "name" | "cgroup" | "runtimeDirectory" | "tag" | "warn"> {
  readonly cgroups: readonly string[];
  /** For the stop of what it has ordered. */
  readonly timeout: Millis;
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
async function endOrdered(member: Starter, requests: OpenRequests): Promise<void> {
  const [units, tasks] = [new Set<string>(), new Set<string>()];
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
  await stopLeftUnits(member.runtimeDirectory, asked, member.timeout);
}

/** Runs the start. Throws if that has given an order, however it has ended. */
export async function refusingOrders<T>(member: Starter, start: () => Promise<T>): Promise<T> {
  const { starting } = filesOf(member.runtimeDirectory, member.name);
  const noted = member.isResumed ? notedIn(starting) : [];
  const beganAt = noted[0]?.beganAt ?? bootNow();
  const calls = new Map(noted.flatMap((each) => each.calls).map((call) => [call.words.join(" "), call]));
  function listener({ words, ids, begunAt }: Call): void {
    const [line, call] = [words.join(" "), { words, ids, begunAt }];
    if (calls.has(line)) return;
    calls.set(line, call);
    const note = `${JSON.stringify({ beganAt, calls: [call] })}\n`;
    if (existsSync(starting)) attempt(() => appendFileSync(starting, note), undefined);
  }
  const over = new AbortController();
  const watch = { tag: member.tag, youth: 0, until: Number.POSITIVE_INFINITY, listener };
  await Promise.all(member.cgroups.map((cgroup) => watchCalls(cgroup, watch, over.signal)));
  return start().finally(async () => {
    // The watcher's last line may be unread.
    await nextTurn();
    over.abort();
    const caller = { own: [], since: monotonicNow() - bootNow() + beganAt };
    for (const { words } of calls.values()) {
      const why = await whyOrderRefused(words, caller);
      if (why === null) continue;
      await endOrdered(member, { beganAt, calls: [...calls.values()] }).catch((error) =>
        member.warn(`what it has had systemd start may still run: ${messageOf(error)}`),
      );
      throw unguarded(why);
    }
  });
}
