/** The examples that check fencing tokens, with a real PostgreSQL and a holder that freezes. */
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";
import { program } from "../lab/documents.ts";
import { run, stopped } from "../lab/shell.ts";
import { closeAll, serve } from "./fixture.ts";
import { documentOf, facade, openNodes } from "./nodes.ts";

const VERSIONS = "/usr/lib/postgresql";

/** A server of its own, on a Unix socket only. Removes the folder at the end. Returns how to connect. */
async function startPostgres(t: TestContext, folder: string): Promise<string> {
  const bin = join(VERSIONS, readdirSync(VERSIONS).sort().at(-1)!, "bin");
  const user =
    process.getuid?.() === 0 ? ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"] : [];
  const call = (name: string, ...argv: string[]) =>
    run([...user, join(bin, name), "-D", join(folder, "data"), ...argv], { timeoutMs: 120_000 });
  chmodSync(folder, 0o777);
  t.after(() => call("pg_ctl", "stop", "-m", "immediate").finally(() => rmSync(folder, { recursive: true })));
  await call("initdb", "--no-sync", "--no-locale", "-A", "trust", "-U", "test");
  await call("pg_ctl", "start", "-l", join(folder, "log"), "-o", `-h '' -k ${folder} -F`);
  return `host=${folder} user=test dbname=postgres`;
}

async function startService(t: TestContext, file: string): Promise<string> {
  const child = spawn(process.execPath, [program("examples/fenced-service.js"), file, "0"]);
  t.after(() => child.kill());
  return String(await once(child.stdout, "data")).trim();
}

test("a frozen holder's late write is refused by the table and by the HTTP service", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "leasehold-tokens-"));
  // psql and the server would speak the user's language, or warn that it is not installed.
  process.env.LC_ALL = "C";
  const database = await startPostgres(t, folder);
  const psql = (...argv: string[]) => run(["psql", "-XAtq", "-v", "ON_ERROR_STOP=1", database, ...argv]);
  await psql("-f", program("../examples/fenced-table.sql"));
  const url = await startService(t, join(folder, "report.json"));
  const nodes = openNodes(documentOf(["alpha", "beta", "gamma"], []));
  t.after(async () => {
    await closeAll();
    for (const node of nodes.values()) node.stop();
  });
  const { socket } = await serve(facade(nodes.get("alpha")!.view));
  const writer = (...argv: string[]) =>
    promisify(execFile)(process.execPath, [
      program("test/api/latewriter.js"),
      `unix:${socket}`,
      url,
      database,
      ...argv,
    ]);

  const first = writer("first", "freeze");
  t.after(() => first.child.kill("SIGKILL"));
  await stopped(first.child.pid!);
  assert.equal((await writer("second")).stdout, "second: 200, INSERT 0 1\n");
  first.child.kill("SIGCONT");
  assert.match((await first).stdout, /^first: 200, INSERT 0 1\nlate: 409, ERROR: +token \d+ is stale/);

  assert.equal((await psql("-c", "SELECT page FROM report ORDER BY 1")).trim(), "first\nsecond");
  await assert.rejects(psql("-c", "DELETE FROM report"), /set leasehold.token/);
  const restarted = await startService(t, join(folder, "report.json"));
  assert.equal((await fetch(restarted, { method: "PUT", headers: { "Fencing-Token": "0" } })).status, 409);
  assert.equal((await fetch(restarted, { method: "PUT" })).status, 400);
  assert.equal(await (await fetch(restarted)).text(), "second");
});
