/** What `status` says about a pair's next shot (R11, F4). */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeParts } from "../../daemon/parts.ts";
import { pairNow } from "../../daemon/status/readiness.ts";
import { a, Pair } from "./pair.ts";

/** Node b has lost its peer, and the device accepts each command without acting. */
async function survivor() {
  const pair = new Pair();
  await pair.together();
  pair.switches.set("switch-a", "lies");
  pair.cut();
  pair.switches.set("switch-b", "dead");
  const { replica } = pair.at("b");
  const shots = (): number => pair.asked.filter((each) => each === "b: off a").length;
  const doing = (): string => pairNow({ replica, now: () => pair.now } as unknown as NodeParts)!.doing;
  return { pair, shots, doing };
}

test("status says when the next shot comes, and why it waits", async () => {
  const { pair, shots, doing } = await survivor();
  await pair.until("the first shot", () => shots() === 1);
  await pair.live(200);
  assert.match(doing(), /may still carry out the last command/);
  const [from, seconds] = [pair.now, Number(/next shot is in (\d+) s/.exec(doing())?.[1])];
  while (shots() === 1) {
    assert.match(doing(), /next shot is in/, "also while the outlets are read");
    await pair.live(5);
  }
  assert.ok(Math.abs(pair.now - from - (seconds - 0.5) * 1000) <= 550, `${seconds} s, ${pair.now - from} ms`);
});

test("F4: status says when a node that has used up its shots fires again", async () => {
  const { pair, shots, doing } = await survivor();
  while (shots() < 3) await pair.live(50);
  await pair.live(200);
  assert.match(doing(), /shot at 3 times.*next shot is in (59|60)\d s/);
});

test("R11: a daemon that follows a crash holds its fire while its peer's shot could land", async () => {
  async function shotsAfter(followsGap: boolean): Promise<string> {
    const pair = new Pair({ bound: 5000 });
    if (followsGap) pair.followGaps.add(a);
    await pair.together();
    pair.switches.set("switch-a", "dead");
    pair.cut();
    await pair.live(1000);
    return pair.asked.filter((each) => each === "a: off b").join();
  }
  assert.equal(await shotsAfter(false), "a: off b");
  assert.equal(await shotsAfter(true), "");
});
