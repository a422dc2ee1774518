/** The local switch's copy of the kernel's links, on a real kernel. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { openRoute } from "../../network/kernel/rtnetlink.ts";
import { KernelTables } from "../../network/standby/edges/tables.ts";
import { until } from "../lab/shell.ts";
import { inHere, inPeer, makePair, wire } from "./pair.ts";

makePair();

test("a bridge loses its carrier together with its last port", async (t) => {
  wire("port0");
  inHere("link", "add", "br0", "up", "type", "bridge");
  inHere("link", "set", "port0", "master", "br0", "up");
  const socket = openRoute();
  const tables: KernelTables = new KernelTables(socket, [], () => tables.catchUp());
  t.after(() => {
    tables.close();
    socket.close();
  });
  const has = (name: string, carrier: boolean) =>
    until(name, 20_000, 5, () => tables.link(name)?.carrier === carrier || null);
  for (let round = 0; round < 2; round++) {
    inPeer("link", "set", "port0", "up");
    await has("br0", true);
    inPeer("link", "set", "port0", "down");
    await has("port0", false);
    assert.equal(tables.link("br0")?.carrier, false);
  }
});
