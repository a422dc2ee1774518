/** The lasting stream of a client, and its watches. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { Duplex } from "node:stream";
import { after, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Server, ServerCredentials, type ServerDuplexStream } from "@grpc/grpc-js";
import type { CallContext } from "../../api/calls.ts";
import { callStreams } from "../../api/callstream.ts";
import type { KeepAliveReply, KeepAliveRequest, LeaseAnswer, LeaseCall } from "../../api/messages.ts";
import { LEASES } from "../../api/methods.ts";
import { makeShares } from "../../api/shares.ts";
import { connectCluster } from "../../client/cluster.ts";
import { connectLeases } from "../../client/leases.ts";
import { Wire } from "../../client/wire.ts";
import { run, sleep, until } from "../lab/shell.ts";
import { closeAll, FixedView, folder, serve } from "./fixture.ts";

after(closeAll);
const soon = (what: string, so: () => boolean) => until(what, 60_000, 5, () => so() || null);

async function node() {
  const view = new FixedView();
  const seen = { connections: 0, beats: 0 };
  view.keepAlive = async ({ name, beat }) => {
    seen.beats += 1;
    return { name, beat, held: true, ttlMs: 60_000, reason: "" };
  };
  const processBehind = (): number => {
    seen.connections += 1;
    return 1;
  };
  const target = `unix:${(await serve(view, { processBehind })).socket}`;
  return { view, seen, target, connect: () => connectLeases({ endpoints: [target] }) };
}

test("all calls of a program share one connection, and a refused one fails alone", async () => {
  const { seen, connect } = await node();
  const [lease] = await Promise.all([
    connect().acquire("job"),
    assert.rejects(connect().acquire("job", { ttl: 1 }), { code: "invalid-argument" }),
  ]);
  await soon("a keep-alive", () => seen.beats > 0);
  await lease.release();
  const note = "語".repeat(255);
  await Promise.all(
    Array.from({ length: 200 }, async () => (await connect().acquire(note, { note })).release()),
  );
  assert.equal(seen.connections, 1);
  const huge = connect().acquire("job", { note: "x".repeat(100_000) });
  const beside = connect().acquire("job");
  await assert.rejects(huge, { code: "invalid-argument" });
  assert.equal(await (await beside).release(), true);
});

test("a program waits for its calls, and exits when it is done", async () => {
  const { target } = await node();
  const program = `
    import { connectLeases } from "${new URL("../../client/leases.js", import.meta.url)}";
    const leases = connectLeases({ endpoints: ["${target}"] });
    for await (const state of leases.watch("job")) break;
    for (const name of ["a", "b"]) console.log(await (await leases.acquire(name)).release());`;
  // The timeout ends before an unused stream would close by itself.
  const printed = await run([process.execPath, "--input-type=module", "-e", program], { timeoutMs: 25_000 });
  assert.equal(printed.trim(), "true\ntrue");
});

test("a client's waits are limited over all its streams, and never block its keep-alives", async () => {
  const { view, target } = await node();
  view.free = false;
  const wire = new Wire(target);
  const got = new Map<number, LeaseAnswer>();
  const open = () =>
    wire.converse(
      LEASES.calls,
      ({ answers }) => {
        for (const answer of answers) got.set(answer.id, answer);
      },
      () => {},
    );
  const owned = { name: "job", owner: "12345678" };
  const wait = (id: number): LeaseCall => ({
    id,
    acquire: { ...owned, ttlMs: 1000, waitMs: 60_000, note: "" },
  });
  const first = open();
  first.send({ calls: Array.from({ length: 512 }, (_, id) => wait(id)) });
  await soon("the waits", () => view.gone.length === 512);
  const second = open();
  second.send({ calls: [wait(600), { id: 601, keepAlive: { ...owned, token: "5", beat: 1 } }, { id: 602 }] });
  await soon("three answers", () => got.size === 3);
  assert.deepEqual(
    [600, 601, 602].map((id) => got.get(id)?.code),
    [8, 0, 3],
  );
  first.send({ calls: [{ id: 7, cancel: true }] });
  await soon("the cancelled wait", () => got.has(7));
  second.send({ calls: [wait(603)] });
  await soon("the next wait", () => view.gone.length === 513);
  wire.close();
  await soon("the end of all waits", () => view.gone.every(({ aborted }) => aborted));
});

test("a client that reads on keeps its stream although it never catches up, and one that stops loses it", async () => {
  const unread: (() => void)[] = [];
  const stream = new Duplex({ objectMode: true, read: () => {}, write: (_, __, done) => unread.push(done) });
  const refusals: string[] = [];
  stream.on("error", (error) => refusals.push(Reflect.get(error, "details")));
  const access = {
    admit: (_: string, __: object, request: object) => request,
    partyOf: (name: string) => ({ pool: "local", name }),
  };
  const context = { access, shares: makeShares(), open: new Set() };
  const serveCalls = callStreams(context as unknown as CallContext, new FixedView());
  serveCalls(Object.assign(stream, { getPeer: () => "client" }) as never);
  const release = { name: "job", owner: "12345678", token: "5" };
  const calls = LEASES.calls.requestSerialize({
    calls: Array.from({ length: 500 }, (_, id) => ({ id, release })),
  });
  for (const reads of [true, false]) {
    for (let round = 0; round < 20; round++) {
      stream.push(calls);
      await nextTurn();
      if (reads && round > 0) unread.shift()?.();
    }
    assert.deepEqual(refusals, reads ? [] : ["8192 answers wait to be read, so the stream was dropped"]);
  }
});

test("a lease moves on to an older daemon, which gets the calls that it knows", async (t) => {
  const older = new Server();
  t.after(() => older.forceShutdown());
  const { acquire, release, keepAlive } = LEASES;
  const answer = (reply: object) => (_: unknown, done: (error: null, reply: object) => void) =>
    done(null, reply);
  let beats = 0;
  older.addService(
    { acquire, release, keepAlive },
    {
      acquire: answer({ acquired: true, token: "7", ttlMs: 60_000 }),
      release: answer({ released: true }),
      keepAlive: (call: ServerDuplexStream<KeepAliveRequest, KeepAliveReply>) =>
        call.on("data", ({ name, beat }: KeepAliveRequest) => {
          beats += 1;
          call.write({ name, beat, held: true, ttlMs: 60_000, reason: "" });
        }),
    },
  );
  const target = `unix:${join(folder, "older.sock")}`;
  await new Promise((bound) => older.bindAsync(target, ServerCredentials.createInsecure(), bound));
  const newer = await node();
  newer.view.keepAlive = async ({ name, beat }) => ({
    name,
    beat,
    held: true,
    ttlMs: 0,
    reason: "no leader",
  });
  for (const endpoints of [[newer.target, target], [target]]) {
    beats = 0;
    const lease = await connectLeases({ endpoints }).acquire("job", { ttl: 60_000, onWaiting: assert.fail });
    await soon("a keep-alive", () => beats > 0);
    assert.equal(await lease.release(), true);
  }
});

test("a slow answer of the only local node is awaited, not discarded", async () => {
  const { view, seen, connect } = await node();
  view.keepAlive = async ({ name, beat }) => {
    await sleep(1200);
    return { name, beat, held: true, ttlMs: 60_000, reason: "" };
  };
  const lease = await connect().acquire("job", { ttl: 6000 });
  await soon("a renewal or the loss", () => !lease.held || lease.remaining() > 6000);
  assert.deepEqual([await lease.release(), seen.connections], [true, 1]);
});

test("a watch is an async iterator that ends with its loop or its signal, and throws a refusal", async () => {
  const { view, connect, target } = await node();
  const stop = new AbortController();
  const events: string[] = [];
  for await (const state of connect().watch("job", { signal: stop.signal })) {
    events.push(state.event);
    if (state.held) for (const tell of view.watchers) tell({ ...state, held: false, event: "lapsed" });
    else setImmediate(() => stop.abort());
  }
  assert.deepEqual(events, ["held", "lapsed"]);
  for await (const _ of connect().watch("job")) break;
  await soon("the end of the watches", () => view.watchers.size === 0);
  await assert.rejects(connect().watch("a\nb").next(), { code: "invalid-argument" });
  const cluster = connectCluster(target);
  const statuses = cluster.watch();
  assert.equal((await statuses.next()).value.node, "alpha");
  await statuses.return?.();
  cluster.close();
});

test("a listener's exception ends the watch and reaches the caller", async () => {
  const { connect } = await node();
  const bug = new TypeError("a bug in the listener");
  const listener = (): void => {
    throw bug;
  };
  await assert.rejects(
    connect().watch("job", listener, AbortSignal.timeout(30_000)),
    (error) => error === bug,
  );
});

test("a lease that is granted while its caller gives up is released", async () => {
  const { view, connect } = await node();
  const caller = new AbortController();
  const [grant, owners] = [view.acquire.bind(view), new Set<string>()];
  let released = false;
  view.acquire = (request, signal) => {
    owners.add(request.owner);
    caller.abort();
    return grant(request, signal);
  };
  view.release = async () => {
    released = true;
    return { released, reason: "" };
  };
  await assert.rejects(connect().acquire("job", { signal: caller.signal }), { name: "AbortError" });
  await soon("the release", () => released);
  assert.equal(owners.size, 1);
});
