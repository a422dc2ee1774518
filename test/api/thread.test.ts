/** The API in its own thread, and what crosses to the engine. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { BroadcastChannel, MessageChannel } from "node:worker_threads";
import type { LeaseState } from "../../api/messages.ts";
import { WINDOW } from "../../api/thread/batches.ts";
import { Bridge } from "../../api/thread/bridge.ts";
import { connectCluster } from "../../client/cluster.ts";
import { connectLeases } from "../../client/leases.ts";
import { ApiThread } from "../../daemon/api/thread.ts";
import { LeaseholdError } from "../../errors.ts";
import { until } from "../lab/shell.ts";
import { closeAll, FixedView, folder } from "./fixture.ts";

class View extends FixedView {
  async packedStatus() {
    const status = await this.status();
    return { ...status, groups: status.groups.map((group) => JSON.stringify(group)) };
  }
  async inquire(): Promise<void> {}
  override move(): () => void {
    throw new LeaseholdError("not-found", "no such group");
  }
}
const view = new View();
const notes: string[] = [];
const socket = join(folder, "thread.sock");
const thread = new ApiThread(new URL("./breakablethread.js", import.meta.url));
const faults = new BroadcastChannel("api-faults");
const cluster = connectCluster(`unix:${socket}`);
const leases = connectLeases({ endpoints: [`unix:${socket}`] });
const soon = (what: string, so: () => boolean) => until(what, 60_000, 5, () => so() || null);
const held = (name: string): LeaseState => ({ name, held: true, token: "6", note: "", event: "held" });

before(() => {
  const daemon = {
    note: (text: string) => void notes.push(text),
    onRefused: () => {},
    processBehind: () => 1,
  };
  const tls = { ca: "", certificate: "", key: "" };
  return thread.open({ view, leases: view, daemon }, () => ({ socket, addresses: [], port: 0, tls }));
});
after(async () => {
  cluster.close();
  faults.close();
  await thread.close();
  await closeAll();
});

test("results, progress and errors reach a client across the threads", async () => {
  assert.equal((await cluster.status()).node, "alpha");
  assert.equal((await cluster.stop({ group: "web", requestId: "", by: "me" }, () => {})).text, "done so");
  await assert.rejects(cluster.document(9), { code: "not-found" });
  await assert.rejects(
    cluster.move({ group: "web", to: "beta", requestId: "" }, () => {}),
    { code: "not-found" },
  );
});

test("all watchers share one subscription in the engine, and a late one gets the present state", async () => {
  const [early, late] = [leases.watch(""), leases.watch("")];
  await early.next();
  for (const tell of view.watchers) {
    tell({ ...held("job"), held: false, event: "released" });
    tell(held("other"));
  }
  await early.next();
  await early.next();
  assert.deepEqual((await late.next()).value, held("other"));
  assert.equal(view.watchers.size, 1);
  await Promise.all([early.return?.(), late.return?.()]);
  await soon("the end of the subscription", () => view.watchers.size === 0);
});

for (const [fault, logged] of [
  ["throws", /a bug/],
  ["runs out of memory", /memory/],
  ["hangs", /no longer took/],
] as const) {
  test(`a thread that ${fault} is started again, and leaves nothing in the engine`, async () => {
    view.free = false;
    view.gone.length = 0;
    // After half the TTL the client would need a longer renewal than the fixture gives.
    const waiting = leases.acquire("job", { wait: 120_000, ttl: 120_000 });
    const watch = leases.watch("");
    await watch.next();
    await soon("the wait", () => view.gone.length === 1);
    const [tell] = view.watchers;
    view.free = true;
    faults.onmessage = () => {
      for (let i = 0; i < 60_000; i++) tell!(held("job"));
    };
    faults.postMessage(fault);
    assert.equal(await (await waiting).release(), true);
    assert.match(notes.at(-1)!, logged);
    assert.ok(view.gone[0]!.aborted && !view.watchers.has(tell!));
    await watch.return?.();
    await soon("the end of the subscription", () => view.watchers.size === 0);
  });
}

test("the engine takes a bounded number of calls in a turn, in order; what cannot cross fails alone", async (t) => {
  const { port1, port2 } = new MessageChannel();
  t.after(() => port1.close());
  const taken: number[] = [];
  const engine = { take: (n: number) => void taken.push(n), unfit: () => ({ code: () => {} }) };
  new Bridge(port1).offer({ engine });
  let largest = 0;
  port1.on("message", ({ items }) => (largest = Math.max(largest, items.length)));
  const remote = new Bridge<{ engine: typeof engine }>(port2).remote("engine");
  const refused = assert.rejects(async () => remote.unfit(), /could not be cloned/);
  const all = Array.from({ length: 10 * WINDOW }, (_, n) => n);
  for (const n of all) void remote.take(n);
  while (taken.length < all.length) {
    const before = taken.length;
    await new Promise(setImmediate);
    assert.ok(taken.length - before <= WINDOW);
  }
  assert.deepEqual([taken, largest], [all, WINDOW]);
  await refused;
});

test("the engine loads neither the gRPC library nor the API's codec", () => {
  const files = new Set([new URL("../../daemon/command.js", import.meta.url).href]);
  for (const file of files) {
    for (const [, name = ""] of readFileSync(new URL(file), "utf8").matchAll(
      /^(?:import|export) .*from "(.+)";$/gm,
    )) {
      assert.doesNotMatch(name, /^@grpc|^grpc-|api\/methods/, `${file} imports ${name}`);
      if (name.startsWith(".")) files.add(new URL(name, file).href);
    }
  }
  assert.ok(files.size > 100);
});
