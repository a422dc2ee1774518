/** Watches and waits of a client whose node fails without closing the connection. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import { connectLeases } from "../../client/leases.ts";
import { until } from "../lab/shell.ts";
import { closeAll, FixedView, folder, serve } from "./fixture.ts";
import { documentOf, eventually, facade, openNodes } from "./nodes.ts";

after(closeAll);
const soon = (what: string, so: () => boolean) => until(what, 30_000, 5, () => so() || null);

/** Watches and waits at `first`. After `fail`, both must continue at a second node. */
async function leaves(first: string, isWaiting: () => boolean, fail: () => void): Promise<void> {
  const second = new FixedView();
  second.keepAlive = async ({ name, beat }) => ({ name, beat, held: true, ttlMs: 600_000, reason: "" });
  const endpoints = [first, (await serve(second)).socket].map((socket) => `unix:${socket}`);
  const leases = connectLeases({ endpoints });
  const over = new AbortController();
  let states = 0;
  const watching = leases.watch("job", () => states++, over.signal);
  const waiting = leases.acquire("job", { wait: 600_000, signal: over.signal });
  waiting.catch(() => {});
  try {
    await soon("the watch and the wait", () => states > 0 && isWaiting());
    fail();
    await soon("the watch and the wait to move", () => second.watchers.size > 0 && second.gone.length > 0);
    assert.equal(await (await waiting).release(), true);
  } finally {
    over.abort();
    await watching;
  }
}

describe("a watch and a wait", { concurrency: true }, () => {
  test("leave a node that has gone silent", async (t) => {
    const view = new FixedView();
    view.free = false;
    const { socket } = await serve(view);
    let silent = false;
    const cable = createServer((near) => {
      const far = connect(socket);
      t.after(() => [near.destroy(), far.destroy()]);
      for (const [from, to] of [
        [near, far],
        [far, near],
      ] as const) {
        from.on("data", (bytes) => silent || to.write(bytes));
        from.on("error", () => {}).on("close", () => silent || to.destroy());
      }
    });
    const path = join(folder, "cable.sock");
    await once(cable.listen(path), "listening");
    t.after(() => cable.close());
    await leaves(
      path,
      () => view.gone.length > 0,
      () => {
        silent = true;
      },
    );
  });

  test("leave a node that has lost its leader", async (t) => {
    const [alpha, ...others] = openNodes(documentOf(["alpha", "beta", "gamma"], [])).values();
    assert.ok(alpha !== undefined);
    t.after(() => alpha.stop());
    await eventually(alpha, () => alpha.parts.replica.leader !== null, "there is a leader");
    const held = { name: "job", owner: "the-holder", ttlMs: 600_000, waitMs: 60_000, note: "" };
    await alpha.view.leases.acquire(held, new AbortController().signal);
    const view = facade(alpha.view);
    let waits = false;
    view.acquire = (request, gone) => {
      waits = true;
      return alpha.view.leases.acquire(request, gone);
    };
    const stays = new AbortController();
    const staying = alpha.view.leases.acquire({ ...held, owner: "has-no-other-node" }, stays.signal);
    const stayed = assert.rejects(staying, /the client has gone/);
    await leaves(
      (await serve(view)).socket,
      () => waits,
      () => {
        for (const node of others) node.stop();
      },
    ).finally(() => stays.abort());
    await stayed;
  });
});

test("more watches than a client may have connections all work, and so does a lock beside them", async (t) => {
  const view = new FixedView();
  const { socket } = await serve(view, { processBehind: () => 1 });
  const leases = connectLeases({ endpoints: [`unix:${socket}`] });
  const watches = Array.from({ length: 100 }, (_, i) => leases.watch(`job-${i}`));
  t.after(() => Promise.all(watches.map((watch) => watch.return?.())));
  for (const watch of watches) void watch.next();
  await soon("all watches", () => view.watchers.size === watches.length);
  assert.equal(await (await leases.acquire("job")).release(), true);
});
