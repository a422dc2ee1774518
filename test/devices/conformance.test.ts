/** What every type of fence device must do. Each stands in front of the same relays, on the loopback network. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { after, before, beforeEach, describe, test } from "node:test";
import { nodeId } from "../../consensus/core/types.ts";
import { carryOut } from "../../fencing/edges/executor.ts";
import { BMC_USER, type Front, startBmc, startWtiFront } from "../lab/power/fronts.ts";
import { sleep } from "../lab/shell.ts";
import { type PowerSwitch, startSwitch } from "../lab/switching.ts";
import { answerOf, deviceWith, fileWith, folder, LONG_MS, passwordFile } from "./fixture.ts";

/** An address of this process alone. */
const host = `127.${64 + (process.pid >> 16)}.${(process.pid >> 8) & 255}.${process.pid & 255}`;
const wti = (front: Front) => startWtiFront(front, ["alpha", "beta"]);
const SUBJECTS: readonly [fields: string, start?: (front: Front) => Promise<ChildProcess>][] = [
  ["type: lab"],
  ["type: wti", wti],
  ["type: agent, agent: fence_wti", wti],
  [`type: ipmi, user: ${BMC_USER}`, (front) => startBmc(front, 1)],
];

for (const [i, [fields, start]] of SUBJECTS.entries()) {
  describe(fields, () => {
    const front = { socket: join(folder, `relays-${i}`), host, port: 16_230 + i, passwordFile };
    const login = (file: string) => `address: ${host}, port: ${front.port}, password-file: ${file}`;
    const deviceFor = (file: string) =>
      deviceWith(`${fields}, ${start ? login(file) : `socket: ${front.socket}`}`);
    const device = deviceFor(passwordFile);
    const off = new Set<string>();
    let relays: PowerSwitch;
    let server: ChildProcess | undefined;

    async function proves(timeout: number): Promise<boolean> {
      const parts = {
        device: () => ({ device, timeout }),
        now: () => performance.now(),
        journal: async () => {},
        sleep,
      };
      const outlets = [{ device: "d", outlet: "1" }];
      return (
        (await carryOut(parts, { node: nodeId("alpha"), action: "off", outlets, until: Infinity }))
          .askedAt !== null
      );
    }

    before(async () => {
      relays = await startSwitch(
        front.socket,
        { 1: "alpha", 2: "beta" },
        {
          isOn: (node) => !off.has(node),
          powerCut: async (node) => void off.add(node),
          powerOn: async (node) => void off.delete(node),
        },
      );
      server = await start?.(front);
    });
    beforeEach(async () => {
      off.clear();
      await relays.behave({ type: "obeys", delay: 0 });
    });
    after(async () => {
      server?.kill("SIGKILL");
      await relays.close();
    });

    test("it switches its outlet and no other, and serves requests in their order", async () => {
      assert.equal(await answerOf(device), "on");
      assert.deepEqual(
        await Promise.all([device.command("1", "off", LONG_MS), device.status("1", LONG_MS)]),
        [true, "off"],
      );
      assert.deepEqual([...off], ["alpha"]);
      assert.equal(await device.command("1", "on", LONG_MS), true);
      assert.deepEqual([...off], []);
    });

    test("R8: a machine that was off already is off", async () => {
      off.add("alpha");
      assert.equal(await proves(LONG_MS), true);
    });

    if (start !== undefined)
      test("R8: a wrong password reads nothing, and the message does not repeat it", async () => {
        off.add("alpha");
        const answer = await answerOf(deviceFor(fileWith("guessed")));
        assert.match(answer, /refuses the (password|login)/);
        assert.doesNotMatch(answer, /guessed/);
      });

    test('R8: "done" is no proof while the outlet reads as on', async () => {
      await relays.behave({ type: "lies", delay: 0 });
      assert.equal(await proves(600), false);
      assert.deepEqual([...off], []);
    });

    test("R8: a timeout is a failure, even if the machine is off", async () => {
      off.add("alpha");
      await relays.behave({ type: "dead" });
      assert.equal(await proves(200), false);
      assert.notEqual(device.trouble(), null);
      if (start !== undefined)
        assert.match(await answerOf(device, "1", 50), /no answer.*has power|no session|not finish/);
    });

    test("a scheduled query that hangs gives way to a shot", async () => {
      await relays.behave({ type: "dead" });
      const scheduled = answerOf(device);
      await sleep(20);
      assert.equal(await device.command("1", "off", 50), false);
      assert.match(await scheduled, /busy with a shot/);
    });
  });
}
