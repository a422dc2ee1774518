/** The real machine thread ends and is replaced (M4), and stops when it is told (M5). Needs root. */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { groupName, token } from "../../consensus/ledger/types.ts";
import type { ThreadAction } from "../../daemon/machine/actions.ts";
import { MachineThread } from "../../daemon/machine/thread/handle.ts";
import { Signals } from "../../daemon/machine/thread/signals.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { filesOf } from "../../services/agents/files.ts";
import type { HolderEvent } from "../../services/types.ts";
import { until } from "../lab/shell.ts";

const SERVICE = { group: groupName("web"), member: "run" } as const;

function open(t: TestContext, now = bootNow) {
  const runtime = mkdtempSync(join(tmpdir(), "leasehold-thread-"));
  const events: HolderEvent[] = [];
  const broken: unknown[] = [];
  const thread = new MachineThread({
    settings: { node: `thread-${process.pid}`, runtime, bootId: "", cards: [], urgent: false },
    now,
    onEvents: (some) => events.push(...some),
    log: () => {},
    onBroken: (error) => broken.push(error),
  });
  t.after(async () => {
    await thread.close();
    rmSync(runtime, { recursive: true, force: true });
  });
  const perform = async (action: ThreadAction & { readonly id: number }): Promise<void> => {
    thread.send({ type: "actions", actions: [action] });
    const result = await until("a result", 60_000, 5, () => events.shift() ?? null);
    assert.deepEqual(result, { type: "done", action: action.id, ok: true, detail: "" });
  };
  const fail = async (): Promise<void> => {
    await thread.call("units");
    thread.send({ type: "actions", actions: [null as never] });
    await assert.rejects(thread.call("units"));
  };
  return { thread, runtime, broken, perform, fail };
}

test("M4: the next thread adopts a running service, and the third error in a minute ends the daemon", async (t) => {
  const { thread, runtime, broken, perform, fail } = open(t);
  const command = ["sleep", "120"];
  const spec = { type: "command", name: "web.run", command, environment: {}, startTimeout: 60_000 } as const;
  const start = {
    type: "start-service",
    ...SERVICE,
    spec,
    token: token(1n),
    deadline: bootNow() + 120_000,
  } as const;
  const main = (): string => readFileSync(filesOf(runtime, spec.name).main, "utf8");
  await perform({ ...start, id: 1, adopt: false });
  const before = main();
  await fail();
  await perform({ ...start, id: 2, adopt: true });
  assert.equal(main(), before);
  await perform({ type: "kill-service", id: 3, ...SERVICE });
  assert.deepEqual(await thread.call("running"), []);
  await fail();
  assert.equal(broken.length, 0);
  await fail();
  assert.equal(broken.length, 1);
});

test("M4: a thread that takes no work ends the daemon, but a pause of the whole process does not", async (t) => {
  let now = 0;
  const { thread, broken } = open(t, () => now);
  await thread.close();
  thread.send({ type: "actions", actions: [] });
  for (now of [0, 60_000]) thread.checkProgress();
  assert.equal(broken.length, 0);
  for (; now < 66_000; now += 200) thread.checkProgress();
  assert.match(String(broken[0]), /has taken no work/);
});

test("M5: no batch begins after the halt", () => {
  const engine = new Signals();
  const thread = new Signals(engine.memory);
  const ran: string[] = [];
  thread.unlessHalted(() => ran.push("before"));
  engine.halt();
  thread.unlessHalted(() => ran.push("after"));
  assert.deepEqual(ran, ["before"]);
});
