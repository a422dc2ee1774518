/** One of three voters is away, and another restarts: the third depends on its echoes (H7). */
import assert from "node:assert/strict";
import test from "node:test";
import { PROFILES } from "../../configuration/profiles.ts";
import { Group, NEVER } from "./group.ts";

const timing = PROFILES.default;

test("H7: the holder has a new echo at once, wherever in its interval the voter returns", async () => {
  for (let offset = 0; offset < timing.heartbeat; offset += timing.heartbeat / 4) {
    const group = new Group(["a", "b", "c"], NEVER, { timing });
    for (const name of ["a", "b", "c"]) await group.start(name);
    await group.led();
    await group.live(2 * timing.ttl);
    const holder = group.leader.replica;
    const [away, needed] = ["a", "b", "c"].filter((name) => name !== holder.self) as [string, string];
    await group.stop(away);
    await group.live(2 * timing.ttl + offset);
    await group.stop(needed);
    await group.live(100);
    const returnedAt = group.now;
    await group.start(needed);
    await group.until(
      "an echo of the next process",
      () => holder.validUntil > returnedAt + 0.95 * timing.ttl,
    );
    assert.ok(group.now - returnedAt <= timing.heartbeat / 4, `${group.now - returnedAt} ms at ${offset}`);
  }
});
