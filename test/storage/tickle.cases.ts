/** Runs in a network namespace of its own. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { test } from "node:test";
import { tickle } from "../../services/agents/storage/tickle.ts";
import { run } from "../lab/shell.ts";

const SILENCE = "add table inet t; add chain inet t c { type filter hook input priority 0; policy drop; }";

for (const ip of ["127.0.0.1", "::1"])
  test(`a silent client of ${ip} learns at once that its server is gone`, { timeout: 60_000 }, async () => {
    await run(["ip", "link", "set", "lo", "up"]);
    const server = createServer().listen(0, ip);
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    const client = connect(port, ip).resume();
    const [[accepted]] = await Promise.all([once(server, "connection"), once(client, "connect")]);
    await run(["nft", SILENCE]);
    await once(accepted.resetAndDestroy(), "close");
    await run(["nft", "delete table inet t"]);
    assert.ok(!client.destroyed);
    const reset = once(client, "error");
    const host = ip.includes(":") ? `[${ip}]` : ip;
    server.unref();
    await tickle(ip, `torn li\0\0\n${host}:${port} ${host}:${client.localPort}\n`);
    assert.equal((await reset)[0].code, "ECONNRESET");
  });
