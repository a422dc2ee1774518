/** The result that an operator sees matches the outcome of the request. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeId } from "../../consensus/core/types.ts";
import { createLedger } from "../../consensus/ledger/apply.ts";
import {
  groupName,
  incarnation,
  type Lease,
  type Proof,
  type SessionId,
  type SessionRecord,
  token,
} from "../../consensus/ledger/types.ts";
import { follow, type Proposer, type Step } from "../../daemon/operations/proposal.ts";
import { move, operate } from "../../daemon/operations/requests.ts";
import { restart as requestRestart, restartByLog } from "../../daemon/operations/restart.ts";
import { LeaseholdError } from "../../errors.ts";

const session = (node: string, start: number): SessionId => ({
  node: nodeId(node),
  incarnation: incarnation(start),
  number: 1,
});
const before = session("n1", 1);
const lease = (holder: SessionId, grantedOn: Proof): Lease =>
  ({ group: groupName("web"), state: "held", token: token(7n), holder, grantedOn }) as Lease;
const proof = (kind: "guard" | "released") =>
  ({ kind, session: before, token: token(5n) }) as unknown as Proof;

/** What `leasehold restart n1` of an older release ends with where the lease is this one afterwards. */
function ending(now: Lease): Step<string> | undefined {
  const ledger = createLedger();
  ledger.restarts.set(nodeId("n1"), { requestId: "r", session: before });
  const record = { id: session("n1", 2), suspect: null, ready: null };
  ledger.sessions.set("n1", record as never);
  ledger.leases.set(now.group, now);
  const steps: Step<string>[] = [];
  follow(
    {
      ledger: () => ledger,
      propose: (_, done) => done({ ok: true, index: 1, events: [] }),
      onChange: () => () => {},
    },
    restartByLog(before.node, "r", "root"),
    (step) => steps.push(step),
  )();
  return steps.at(-1);
}

test("a restart that came too late for the lease is no success, wherever the group is now", () => {
  const [away, back] = [session("n2", 1), session("n1", 2)].map((holder) =>
    ending(lease(holder, proof("guard"))),
  );
  assert.deepEqual([away?.ok, away?.done, back?.ok], [false, true, false]);
  assert.match(
    away?.text ?? "",
    /^n1 has restarted, but too late: its lease on web had run out; now web is on n2$/,
  );
});

test("a restart succeeds if it keeps the lease, or if the group was moved away before", () => {
  const never: Proof = { kind: "never-held" };
  assert.equal(ending(lease(session("n1", 2), never))?.text, "n1 has restarted and keeps web");
  assert.equal(
    ending(lease(session("n2", 1), proof("released")))?.text,
    "n1 has restarted and holds nothing",
  );
});

type Ask = (proposer: Proposer, report: (step: Step<string>) => void) => () => void;
const retry: Ask = (proposer, report) =>
  operate(proposer, { type: "start", group: "web", requestId: "r", by: "root" }, () => "", report);
const moveToN2: Ask = (proposer, report) =>
  move(proposer, { group: "web", to: "n2", requestId: "r" }, report);

const on = (node: string, more: object = {}): Lease => ({
  ...lease(session(node, 1), { kind: "never-held" }),
  failures: new Map(),
  ...more,
});
const FAILING = { report: { state: "running", reason: "HTTP 500", failing: true } };
const MOVING = { move: { to: "n2", requestId: "r" } };

/** The last line of a command, and how it has ended, after the lease went through these states. */
function lastLine(ask: Ask, first: Lease, ...later: Lease[]): string {
  const ledger = createLedger();
  ledger.leases.set(first.group, first);
  let changed = (): void => {};
  let line = "";
  const proposer: Proposer = {
    ledger: () => ledger,
    propose: (_, done) => done({ ok: true, index: 1, events: [] }),
    onChange: (listener) => {
      changed = listener;
      return () => {};
    },
  };
  const stop = ask(proposer, ({ text, done, ok }) => {
    line = `${done ? (ok ? "success" : "failure") : "waiting"}: ${text}`;
  });
  for (const next of later) {
    ledger.leases.set(next.group, next);
    changed();
  }
  stop();
  return line;
}

test("a retry of a group whose check fails waits until the group works", () => {
  const works = on("n2", { report: { state: "running", reason: "" } });
  assert.equal(lastLine(retry, on("n1", FAILING)), "waiting: web runs on n1 and does not work: HTTP 500");
  assert.equal(lastLine(retry, on("n1", FAILING), works), "success: web runs on n2 with token 7");
});

test("a move after which the check fails is no success", () => {
  assert.equal(
    lastLine(moveToN2, on("n1", MOVING), on("n2", FAILING)),
    "failure: web runs on n2 and does not work: HTTP 500",
  );
});

test("a move says whether the group failed on its target, was lost there, or never left", () => {
  const failed = {
    failures: new Map([["n2", 5n]]),
    grantedOn: { kind: "released", session: session("n2", 1), token: 5n, evidence: "HTTP 500" },
  };
  assert.equal(
    lastLine(moveToN2, on("n1", MOVING), on("n2"), on("n1", failed)),
    "failure: web failed on n2 (HTTP 500); now it is on n1",
  );
  assert.equal(
    lastLine(moveToN2, on("n1", MOVING), on("n2"), on("n3")),
    "failure: n2 lost web before it ran there; now it is on n3",
  );
  assert.equal(
    lastLine(moveToN2, on("n1", { ...MOVING, ...failed }), on("n1", failed)),
    "failure: web stays on n1: the move was taken back",
  );
});

test("a move whose target turns out unfit says that the group was stopped, and why", () => {
  const back = on("n1", { token: 9n, reason: "/etc/fstab on n2 mounts its disk" });
  assert.equal(
    lastLine(moveToN2, on("n1", MOVING), back),
    "failure: web stays on n1: it was stopped, and starts there again: /etc/fstab on n2 mounts its disk",
  );
  assert.equal(
    lastLine(moveToN2, on("n1", MOVING), on("n3", { token: 9n, reason: "n2 can reach a disk of n1" })),
    "failure: web went to n3, and not to n2: n2 can reach a disk of n1",
  );
});

test("a restart of an older release that does not happen points to the log that has the reason", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const restart: Ask = (proposer, report) => {
    proposer.ledger().restarts.set(before.node, { requestId: "r", session: before });
    const stop = follow(proposer, restartByLog(before.node, "r", "root"), report);
    t.mock.timers.tick(60_000);
    return stop;
  };
  assert.match(lastLine(restart, on("n1")), /The log on n1 says why/);
});

test("a move says that it waits for a slow or failed stop", () => {
  const during = (state: string) =>
    lastLine(moveToN2, on("n1", MOVING), on("n1", { ...MOVING, report: { state, reason: "busy" } }));
  assert.match(during("stopping"), /^waiting: n1 is still stopping web/);
  assert.equal(during("stop-failed"), "waiting: n1 cannot stop web: busy");
});

test("H3: an unattended restart of a node that cannot be asked for its cost is not put into the log", async () => {
  const proposer = { ledger: createLedger, propose: assert.fail } as unknown as Proposer;
  const older = { ask: () => Promise.reject(new LeaseholdError("refused", "n1 cannot answer that now")) };
  const request = { type: "restart", node: "n1", requestId: "r", by: "root", unattended: true } as const;
  const step = await new Promise<Step<string>>((resolve) =>
    requestRestart(proposer, older, request, resolve),
  );
  assert.deepEqual([step.stage, step.done, step.ok], ["wanted", true, false]);
  assert.match(step.text, /waits for an operator.*`leasehold restart n1`/);
});

test("an unattended restart into an older release is followed to its end", async () => {
  const ledger = createLedger();
  ledger.restarts.set(before.node, { requestId: "r", session: before });
  ledger.sessions.set(before.node, { id: session("n1", 2) } as SessionRecord);
  const proposer: Proposer = {
    ledger: () => ledger,
    onChange: () => () => {},
    propose: (_, done) => done({ ok: true, events: [] } as never),
  };
  const older = { ask: () => Promise.reject(new LeaseholdError("refused", "n1 cannot answer that now")) };
  const request = { type: "restart", node: "n1", requestId: "r", by: "root", unattended: true } as const;
  const last = await new Promise<Step<string>>((resolve) =>
    requestRestart(proposer, older, request, (step) => step.done && resolve(step)),
  );
  assert.equal(last.text, "n1 has restarted and holds nothing");
});
