/** The journal's writes on a real file system, with and without direct I/O. */
import assert from "node:assert/strict";
import { constants, mkdtempSync, promises, readFileSync, rmSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { MarkFile } from "../../consensus/store/markfile.ts";
import { PAGE_BYTES } from "../../consensus/store/pages.ts";

const pagesOf = (...fills: number[]): Buffer =>
  Buffer.concat(fills.map((fill) => Buffer.alloc(PAGE_BYTES, fill)));

async function writesArrive(t: TestContext): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "markfile-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "mark");
  writeFileSync(path, pagesOf(0, 0, 0, 0, 0, 0));
  const file = await MarkFile.open(path);
  await file.write(2 * PAGE_BYTES, pagesOf(1, 2, 3));
  await file.write(PAGE_BYTES, pagesOf(4));
  await file.close();
  assert.deepEqual(readFileSync(path), pagesOf(0, 4, 1, 2, 3, 0));
}

test("a short write after a long one changes only its own pages", writesArrive);

test("J2: a file system that refuses direct I/O gets synced writes through the page cache", async (t) => {
  const { open } = promises;
  const opened: number[] = [];
  const refusing = t.mock.method(promises, "open", (path: string, flags: number) => {
    if (flags & constants.O_DIRECT) return Promise.reject(Object.assign(new Error(), { code: "EINVAL" }));
    opened.push(flags & constants.O_DSYNC);
    return open(path, flags);
  });
  syncBuiltinESMExports();
  t.after(() => {
    refusing.mock.restore();
    syncBuiltinESMExports();
  });
  await writesArrive(t);
  assert.deepEqual(opened, [constants.O_DSYNC]);
});
