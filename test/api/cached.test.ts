import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Cached } from "../../api/cached.ts";
import { FixedView } from "./fixture.ts";

test("whoever asks after a change does not get a view that was begun before it", async () => {
  const view = new FixedView();
  let made = 0;
  const cached = new Cached(view, () => nextTurn(++made), Number.POSITIVE_INFINITY);
  const early = [cached.get(), cached.get()];
  view.change();
  assert.deepEqual(await Promise.all([...early, cached.get(), cached.get()]), [1, 1, 2, 2]);
});
