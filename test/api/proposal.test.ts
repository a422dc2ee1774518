/** Requests are followed to completion against a test ledger, across leader changes. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Progress } from "../../api/messages.ts";
import { logIndex, nodeId, term } from "../../consensus/core/types.ts";
import { apply, createLedger } from "../../consensus/ledger/apply.ts";
import { type Command, groupName, incarnation, type SessionId } from "../../consensus/ledger/types.ts";
import { Deferred } from "../../daemon/operations/deferred.ts";
import {
  follow,
  type Proposer,
  proposeAndWait,
  refusalIn,
  type Step,
} from "../../daemon/operations/proposal.ts";
import { move, operate } from "../../daemon/operations/requests.ts";
import { restartByLog } from "../../daemon/operations/restart.ts";
import { command } from "../holder/specs.ts";
import { documentOf, group } from "./nodes.ts";

/** A group of one: whatever is proposed is applied at once, unless it is to be lost. */
class Alone implements Proposer {
  readonly #ledger = createLedger();
  readonly #listeners = new Set<() => void>();
  #index = 0;
  /** How many proposals get lost yet, and whether they were applied all the same. */
  lost = 0;
  lostAfterApply = false;
  proposed = 0;

  constructor(spec = group("web", "10.0.0.100")) {
    const document = documentOf(["alpha", "beta"], [spec]);
    this.commit([{ type: "configure", baseRevision: 0, document, by: "", note: "" }]);
  }
  readonly ledger = () => this.#ledger;
  commit(commands: readonly Command[]) {
    const events = apply(this.#ledger, logIndex(++this.#index), term(1), { at: 0, commands });
    for (const listener of this.#listeners) listener();
    return events;
  }
  propose(commands: readonly Command[], done: Parameters<Proposer["propose"]>[1]): void {
    this.proposed++;
    if (this.lost > 0) {
      this.lost--;
      if (this.lostAfterApply) this.commit(commands);
      done({ ok: false, reason: "no leader answered in time" });
      return;
    }
    done({ ok: true, index: this.#index + 1, events: this.commit(commands) });
  }
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
  get listening(): number {
    return this.#listeners.size;
  }
}

const session = (node: string, starts: number): SessionId => ({
  node: nodeId(node),
  incarnation: incarnation(starts * 2 ** 20),
  number: 1,
});
const open = (id: SessionId): Command[] => [
  { type: "open", session: id, bootId: "b" },
  { type: "ready", session: id, revision: 1, guard: true, reason: "" },
];
const web = groupName("web");

/** beta holds web. */
function serving(alone = new Alone()): { alone: Alone; before: SessionId } {
  const before = session("beta", 1);
  const { token } = alone.ledger().leases.get(web)!;
  alone.commit([
    ...open(before),
    { type: "claim", group: web, successor: before, fromToken: token, reason: "" },
    { type: "grant", group: web, session: before, fromToken: token, reason: "" },
  ]);
  assert.equal(alone.ledger().leases.get(web)?.state, "held");
  return { alone, before };
}

test("a restart of an older release is done when the next incarnation has adopted what the last one held", () => {
  const { alone, before } = serving();
  const steps: Step<string>[] = [];
  const plan = restartByLog(before.node, "r1", "root");
  follow(alone, plan, (step) => steps.push(step));
  assert.deepEqual(
    steps.map(({ stage }) => stage),
    ["wanted", "handing-over"],
  );
  const next = session("beta", 2);
  alone.commit(open(next));
  assert.match(steps.at(-1)!.text, /is back; it has yet to adopt web/);
  const { token } = alone.ledger().leases.get(web)!;
  alone.commit([{ type: "adopt", group: web, token, from: before, to: next }]);
  assert.deepEqual([steps.at(-1)?.stage, steps.at(-1)?.ok], ["done", true]);
  assert.match(steps.at(-1)!.text, /has restarted and keeps web/);
  assert.equal(alone.listening, 0);

  const again: Step<string>[] = [];
  follow(alone, plan, (step) => again.push(step));
  assert.equal(again.at(-1)?.stage, "done", "a repeat of the request restarts nobody again");
});

test("a stop that cannot be finished says what it waits for, and is not done while the group may still run", () => {
  const { alone, before } = serving();
  const steps: Progress[] = [];
  const stop = operate(
    alone,
    { type: "stop", group: "web", requestId: "s", by: "root" },
    () => "",
    (s) => steps.push(s),
  );
  const { token } = alone.ledger().leases.get(web)!;
  const report = { type: "report", group: web, session: before, token } as const;
  alone.commit([{ ...report, state: "stop-failed", reason: "a process does not die" }]);
  assert.match(steps.at(-1)!.text, /web is stop-failed on beta: a process does not die/);
  assert.equal(steps.at(-1)?.done, false);
  stop();
  assert.equal(alone.listening, 0);
});

test("a lost proposal is repeated, and one that was applied is found done", async () => {
  const alone = new Alone();
  alone.lost = 2;
  const command: Command = { type: "standby", node: nodeId("beta"), on: true, by: "root" };
  assert.equal((await proposeAndWait(alone, [command])).ok, true);
  assert.equal(alone.proposed, 3);
  alone.lost = 1;
  alone.lostAfterApply = true;
  const steps: Progress[] = [];
  await new Promise<void>((resolve) => {
    operate(
      alone,
      { type: "online", node: "beta", requestId: "", by: "root" },
      () => "",
      (step) => {
        steps.push(step);
        if (step.done) resolve();
      },
    );
  });
  assert.equal(steps.at(-1)?.ok, true);
});

test("without a leader a request times out with the reason", async () => {
  const alone = new Alone();
  alone.lost = Number.POSITIVE_INFINITY;
  const verdict = await proposeAndWait(alone, [{ type: "want", group: web, running: false, by: "" }], 0);
  assert.deepEqual(verdict, { ok: false, reason: "no leader answered in time" });
});

test("a request that is appended and never committed ends, and says that it may take effect", (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const alone = new Alone();
  alone.propose = () => {};
  const steps: Progress[] = [];
  const request = { type: "online", node: "beta", requestId: "", by: "root" } as const;
  operate(alone, request, () => "", steps.push.bind(steps));
  t.mock.timers.tick(60_000);
  assert.deepEqual([steps.length, steps[0]?.done, steps[0]?.ok], [1, true, false]);
  assert.match(steps[0]!.text, /no majority has confirmed the request, which may still take effect/);
});

test("a move waits for as long as the group's stop may take", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const slow = command("db", { startTimeout: 20_000, stopTimeout: 100_000 });
  const { alone } = serving(new Alone({ ...group("web", "10.0.0.100"), members: [slow] }));
  alone.commit(open(session("alpha", 1)));
  const ends: string[] = [];
  move(alone, { group: "web", to: "alpha", requestId: "m" }, ({ done, text }) => done && ends.push(text));
  t.mock.timers.tick(110_000);
  assert.equal(ends.length, 0);
  t.mock.timers.tick(10_000);
  assert.match(ends.join(), /^nothing has changed for 120 s/);
});

test("a leader's refusal reaches the client as a sentence, not as a code", async () => {
  for (const reason of ["not-leader", "term-changed", "transferring", "too-much-uncommitted"]) {
    const alone = new Alone();
    alone.propose = (_commands, done) => done({ ok: false, reason });
    const verdict = await proposeAndWait(alone, [], 0);
    assert.match(verdict.ok ? "" : verdict.reason, /^the leader /);
  }
});

test("a refused move says interface to the client, and card in the ledger's event", () => {
  const alone = new Alone();
  const beta = session("beta", 1);
  alone.commit(open(beta));
  alone.commit([{ type: "raise-level", to: 2, by: "" }]);
  const addresses = [{ ip: "10.0.0.2", prefix: 24 }];
  alone.commit([
    { type: "cards", session: beta, cards: [{ name: "eth0", role: "primary", up: false, addresses }] },
  ]);
  const events = alone.commit([{ type: "move", group: web, to: beta.node, requestId: "r" }]);
  assert.equal(refusalIn(events)?.detail, "beta cannot take it: the interface eth0 is down there.");
  assert.match(JSON.stringify(events), /the card eth0/);
});

test("waiting for a stalled request ends, and the last step says that it stays in force", async () => {
  const alone = new Alone();
  const last = await new Promise<{ stage: string; text: string; ok: boolean }>((resolve) => {
    follow(
      alone,
      {
        commands: [{ type: "want", group: web, running: false, by: "" }],
        wanted: "web should not run",
        look: () => null,
      },
      (step) => {
        if (step.done) resolve(step);
      },
      10,
    );
  });
  assert.deepEqual([last.stage, last.ok], ["refused", false]);
  assert.match(last.text, /nothing has changed for 0\.01 s: web should not run\. The request stays in force/);
  assert.equal(alone.listening, 0);
});

test("a client's listener runs after the loop's turn, once for all of it, and its failure is its own", async () => {
  const alone = new Alone();
  const failures: unknown[] = [];
  const aside = new Deferred(alone, (error) => failures.push(error));
  let calls = 0;
  const stopBroken = aside.onChange(() => {
    throw new Error("broken listener");
  });
  const stop = aside.onChange(() => calls++);
  for (let i = 0; i < 5; i++) alone.commit([]);
  assert.equal(calls, 0);
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(calls, 1);
  assert.equal(failures.length, 1);
  stopBroken();
  stop();
  assert.equal(alone.listening, 0);
});

test("a client hears of its write only after the listeners have heard of the change", async () => {
  const alone = new Alone();
  const aside = new Deferred(alone, assert.ifError);
  const heard: string[] = [];
  const stop = aside.onChange(() => heard.push("change"));
  await new Promise((resolve) => aside.propose([], () => resolve(heard.push("outcome"))));
  stop();
  assert.deepEqual(heard, ["change", "outcome"]);
});
