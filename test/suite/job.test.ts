/** No way in which a test file goes wrong may count as a pass. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { type Outcome, runJob } from "./job.ts";
import { summary } from "./summary.ts";

const folder = mkdtempSync(join(tmpdir(), "leasehold-job-"));
after(() => rmSync(folder, { recursive: true }));

function runFile(text: string, limitMs?: number): Promise<Outcome> {
  const file = join(folder, "sample.mjs");
  writeFileSync(file, `import { after, describe, test } from "node:test";\n${text}`);
  return runJob({ name: "sample", argv: [file], type: "file", nice: 0 }, limitMs);
}

test("the summary names the failed and skipped tests, what was left out, and the duration", async () => {
  const outcome = await runFile(`describe("a suite", () => {
    test("good", () => {});
    test("bad", () => { throw new Error("the reason"); });
    test("lazy", { skip: true }, () => {});
  });`);
  assert.match(outcome.output, /the reason/);
  assert.deepEqual(summary([outcome], [{ files: ["other"], why: "it needs root." }], 119.6).split("\n"), [
    "",
    "── summary",
    "Left out: it needs root.",
    "  other",
    "Failed:",
    "  sample: bad",
    "    the reason",
    "  sample: lazy (skipped)",
    "Duration: 2 min 0 s",
    "1 passed, 2 failed",
  ]);
});

for (const [what, text] of Object.entries({
  "has no test": "",
  "throws while it loads": `throw new Error("broken");`,
  "has a hook that throws": `test("good", () => {}); after(() => { throw new Error("broken"); });`,
  "has a suite whose hook throws": `describe("a", () => { test("good", () => {}); after(() => null.x); });`,
  "is killed after a test": `test("good", () => {}); test("dies", () => process.kill(process.pid, "SIGKILL"));`,
  "exits with 0 in the middle": `test("good", () => {});
    test("exits", () => new Promise(() => setTimeout(() => process.exit(0), 100)));`,
}))
  test(`a file that ${what} has failed`, async () => {
    assert.notDeepEqual((await runFile(text)).failed, []);
  });

test("a file that hangs is ended and has failed", async () => {
  const { failed } = await runFile(
    `test("hangs", () => new Promise(() => setInterval(() => {}, 1000)));`,
    200,
  );
  assert.deepEqual(failed, ["it did not end within 0.2 s"]);
});

test("a tool counts as one test, by its exit status", async () => {
  const exitingWith = (status: number): Promise<Outcome> =>
    runJob({ name: "tool", argv: ["-e", `process.exit(${status})`], type: "tool", nice: 0 });
  const [good, bad] = [await exitingWith(0), await exitingWith(3)];
  assert.deepEqual([good.passed, good.failed], [1, []]);
  assert.deepEqual([bad.passed, bad.failed], [0, ["it ended with status 3"]]);
});
