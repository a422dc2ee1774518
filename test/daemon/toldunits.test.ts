import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { ToldUnits } from "../../services/agents/delegation/toldunits.ts";

test("G14: a started unit's name counts while its note cannot be written, and is written later", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "told-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const [told, next] = [new ToldUnits(folder), new ToldUnits(folder)];
  for (const daemon of [told, next]) daemon.follow([{ name: "web.cache", subject: "cache" }]);
  const obstacle = join(folder, "told-units");
  writeFileSync(obstacle, "");
  assert.throws(() => told.keep("web.cache", ["redis.service"]));
  assert.deepEqual(told.kept("web.cache"), ["redis.service"]);
  rmSync(obstacle);
  told.keep("web.cache", ["redis.service"]);
  assert.deepEqual(next.kept("web.cache"), ["redis.service"]);
});
