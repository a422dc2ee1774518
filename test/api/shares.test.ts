/** K6: keys that take all that they can get leave enough for another key and for the Unix socket. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { LeaseCall } from "../../api/messages.ts";
import { CLUSTER, LEASES, type Method } from "../../api/methods.ts";
import { Shares } from "../../api/shares.ts";
import { connectLeases } from "../../client/index.ts";
import { Wire } from "../../client/wire.ts";
import type { LeaseholdError } from "../../errors.ts";
import { makeClientCertificate } from "../../identity/authority.ts";
import { authority, closeAll, FixedView, serve } from "./fixture.ts";

after(closeAll);
const keys = await Promise.all(
  Array.from({ length: 9 }, async (_, at) => {
    const { certificate: cert, key } = await makeClientCertificate(authority, `key-${at}`);
    return { ca: authority.certificate, cert, key };
  }),
);
const STOP = { group: "web", requestId: "", by: "" };
const LEASE = { name: "job", owner: "12345678", ttlMs: 1000, waitMs: 0, note: "" };

async function node() {
  const view = new FixedView();
  const { port, socket } = await serve(view);
  const as = (key: number): Wire => new Wire(`127.0.0.1:${port}`, keys[key]!, false);
  return { view, port, as, others: [as(8), new Wire(`unix:${socket}`)] };
}

/** Opens 512 streams, and resolves with the codes of the refusals when each has been answered. */
async function takeStreams<Request, Reply>(
  connect: () => Wire,
  method: Method<Request, Reply>,
  request: Request,
) {
  const wires = Array.from({ length: 4 }, connect);
  const open = (wire: Wire) =>
    new Promise<string | undefined>((resolve) => {
      wire
        .stream(method, request, () => resolve(undefined))
        .catch(({ code }: LeaseholdError) => resolve(code));
    });
  const codes = new Set<string>();
  // In turn, because a node also limits the calls whose request has not arrived.
  const fill = async (wire: Wire): Promise<void> => {
    for (let count = 0; count < 128; count++) codes.add((await open(wire)) ?? "");
  };
  await Promise.all(wires.map(fill));
  codes.delete("");
  return codes;
}

test("K6: of streams", async () => {
  const { as, others } = await node();
  await takeStreams(() => as(0), LEASES.watch, { name: "" });
  const refusals = await takeStreams(() => as(1), LEASES.watch, { name: "" });
  for (const wire of others) await wire.unary(CLUSTER.stop, STOP);
  assert.deepEqual([...refusals], ["busy"]);
});

test("a new watch says when its key's share stays full", async () => {
  const { port, as } = await node();
  await takeStreams(() => as(0), LEASES.watch, { name: "" });
  const client = connectLeases({ endpoints: [`127.0.0.1:${port}`], credentials: keys[0]! });
  await assert.rejects(
    client.watch("job", () => {}, AbortSignal.timeout(60_000)),
    { code: "busy" },
  );
});

test("K6: of watches of the status", async () => {
  const { as, others } = await node();
  assert.deepEqual([...(await takeStreams(() => as(0), CLUSTER.watchStatus, {}))], ["busy"]);
  for (const wire of others)
    await new Promise((resolve, reject) => wire.stream(CLUSTER.watchStatus, {}, resolve).catch(reject));
});

test("K6: of connections, also from the same address", async () => {
  const { as, others } = await node();
  for (const key of [0, 1]) for (let count = 0; count < 64; count++) await as(key).unary(CLUSTER.status, {});
  for (const wire of others) await wire.unary(CLUSTER.status, {});
});

test("K6: of waits for leases", async () => {
  const { view, as, others } = await node();
  view.free = false;
  const waits: LeaseCall[] = Array.from({ length: 512 }, (_, id) => ({
    id,
    acquire: { ...LEASE, waitMs: 1 },
  }));
  // The last call has no request, and is answered after the others have begun.
  for (let key = 0; key < 8; key++)
    await new Promise((resolve) =>
      as(key)
        .converse(LEASES.calls, resolve, resolve)
        .send({ calls: [...waits, { id: 512 }] }),
    );
  assert.ok(view.gone.length < 4096);
  for (const wire of others) await wire.unary(LEASES.acquire, LEASE);
});

test("K6: of the memory for unread answers", async () => {
  const { view, as } = await node();
  const wire = as(0);
  for (let count = 0; count < 20; count++)
    await new Promise((resolve) => wire.stream(LEASES.watch, { name: "" }, resolve).catch(resolve));
  const state = { name: "job", held: true, token: "5", note: "n".repeat(255), event: "held" } as const;
  for (const listener of [...view.watchers]) for (let sent = 0; sent < 10_000; sent++) listener(state);
  assert.ok(view.watchers.size < 10);
  wire.close();
});

test("K6: of the engine's work, which a cancellation does not end", async () => {
  const { view, as, others } = await node();
  let begun = (): void => {};
  view.history = () => new Promise(() => begun());
  const wire = as(0);
  for (let count = 0; count < 512; count++) {
    const gone = new AbortController();
    begun = () => gone.abort();
    await wire.unary(CLUSTER.history, {}, { signal: gone.signal }).catch(() => {});
  }
  await assert.rejects(wire.unary(CLUSTER.status, {}), { code: "busy" });
  for (const other of others) await other.unary(CLUSTER.status, {});
});

test("a stream that has ended gives its place back", async () => {
  const wire = (await node()).as(0);
  for (let count = 0; count < 600; count++) await wire.unary(CLUSTER.stop, STOP);
});

test("K6: any number of greedy keys leaves the least share to the next, and all to a local process", () => {
  const shares = new Shares({ of: "things", total: 64, least: 2 });
  const takeAll = (pool: "keys" | "local", name: string): number => {
    for (let taken = 0; ; taken++) {
      try {
        shares.take({ pool, name });
      } catch {
        return taken;
      }
    }
  };
  assert.deepEqual(
    [..."abcdefg"].map((name) => takeAll("keys", name)),
    [32, 16, 8, 4, 2, 2, 2],
  );
  assert.equal(takeAll("local", "a"), 32);
});
