/** What the command of a check starts outside its cgroup (G14). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { built, machine, property } from "./machine.ts";
import { hasLogind, isRunning } from "./members.ts";

const CHECKING = `
import { createCheckRunner } from "${built}/services/agents/checkrunner.js";
import { unleasedCallsOfCheck } from "${built}/services/agents/delegation/unleased.js";
const command = ["sh", "-c", process.argv[2]];
const runner = createCheckRunner({ node: "unit-test", runtimeDirectory: "/run/checking", onTrouble: console.error });
const check = { timeout: 60000, question: { type: "command", command, codes: [], text: "" } };
const named = (await unleasedCallsOfCheck(command, [])).map(({ name }) => name);
const waiting = setInterval(() => {}, 1000);
runner.ask(1, { name: "group.unit", check, environment: {} }, (answer) => {
  console.log(JSON.stringify({ ...answer, named }));
  runner.close();
  clearInterval(waiting);
});
`;

const inSession = (program: string): string => `env -i /bin/su -c "setsid -f ${program}"`;

async function checkBy(line: string): Promise<{ ok: boolean; summary: string; named: string[] }> {
  await machine.write("/run/checking.mjs", CHECKING);
  return JSON.parse(await machine.run([process.execPath, "/run/checking.mjs", line]));
}

test("G14: what a check leaves in a login session ends with it, and a stranger's session stays", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  await machine.run(["sh", "-c", `${inSession("sleep 4722")} > /dev/null 2>&1`]);
  assert.equal((await checkBy(`${inSession("sleep 4721")}; pgrep -fx "sleep 4721" || sleep 1`)).ok, true);
  assert.deepEqual([await isRunning("sleep 4721"), await isRunning("sleep 4722")], [false, true]);
});

test("G14: a check may ask systemd about a unit, and cannot start it", async () => {
  const asking = await checkBy("! systemctl is-active demo && systemd-run -q --wait true");
  assert.deepEqual([asking.ok, asking.named], [true, []]);
  const { ok, summary, named } = await checkBy("systemctl -q is-active demo || systemctl start demo");
  assert.match(summary, /it has systemd run demo\.service/);
  assert.deepEqual(
    [ok, named, await property("ActiveState")],
    [false, ["demo.service in its check"], "inactive"],
  );
});
