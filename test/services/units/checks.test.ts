/** What the command of a check starts outside its cgroup (G14). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { built, has, machine, property, until } from "./machine.ts";
import { hasLogind, isRunning } from "./members.ts";

const CHECKING = `
import { createCheckRunner } from "${built}/services/agents/checkrunner.js";
import { unleasedCallsOfCheck } from "${built}/services/agents/checks/unleased.js";
const command = ["sh", "-c", process.argv[2]];
const warnings = [];
const onTrouble = (text) => warnings.push(text);
const runner = createCheckRunner({ node: "unit-test", runtimeDirectory: "/run/checking", onTrouble });
const check = { timeout: 60000, question: { type: "command", command, codes: [], text: "" } };
const named = (await unleasedCallsOfCheck([command])).map(({ name }) => name);
const waiting = setInterval(() => {}, 1000);
const listed = process.argv[3] === undefined ? {} : { allowed: process.argv.slice(3) };
runner.ask(1, { name: "group.unit", check, environment: {}, ...listed }, (answer) => {
  console.log(JSON.stringify({ ...answer, named, warnings }));
  runner.close();
  clearInterval(waiting);
});
`;

const inSession = (program: string): string => `env -i /bin/su -c "setsid -f ${program}"`;

async function checkBy(
  line: string,
  ...allowed: string[]
): Promise<{ ok: boolean; summary: string; named: string[]; warnings: string[] }> {
  await machine.write("/run/checking.mjs", CHECKING);
  return JSON.parse(await machine.run([process.execPath, "/run/checking.mjs", line, ...allowed]));
}

test("G14: what a check leaves in a login session ends with it, and a stranger's session stays", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  await machine.run(["sh", "-c", `${inSession("sleep 4722")} < /dev/null > /dev/null 2>&1`]);
  const { ok, summary, warnings } = await checkBy(
    `${inSession("sleep 4721")}; pgrep -fx "sleep 4721" || sleep 1`,
  );
  assert.equal(ok, true);
  assert.match(summary, /what it left running was killed/);
  assert.match(String(warnings), /^the check of group\.unit has left a process/);
  assert.deepEqual([await isRunning("sleep 4721"), await isRunning("sleep 4722")], [false, true]);
});

test("G14: the node also says that it has killed a check's plain background process", async () => {
  const { summary, warnings } = await checkBy("sleep 4724 &");
  assert.match(
    `${summary} ${warnings}`,
    /what it left running was killed the check of .* has left a process/,
  );
  assert.deepEqual((await checkBy("true | true")).warnings, []);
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

test("G14: a session ends also if its check is cut short by the end of the daemon", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  for (const ended of ["checking.mjs", "checking.mjs|leasehold-checks"]) {
    await machine.write("/run/checking.mjs", CHECKING);
    const line = `${inSession("sleep 4723")}; sleep 1000`;
    await machine.run(["systemd-run", "-pKillMode=process", process.execPath, "/run/checking.mjs", line]);
    await until("the worker", () => isRunning("sleep 4723"));
    await machine.run(["pkill", "-STOP", "-f", ended]);
    await machine.run(["pkill", "-KILL", "-f", ended]);
    // The next daemon, which runs no check.
    if (ended.includes("|")) await checkBy("tmux new worker", "nothing");
    await until("its end", async () => !(await isRunning("sleep 4723")));
  }
});

test("G14: a listed member's check does not run while its text hands work over, unless that is allowed", async () => {
  for (const call of [
    "tmux new -d worker",
    "docker start db",
    "pm2 start app",
    "docker run -d --rm db",
    "at -f job now",
  ]) {
    const { summary, named } = await checkBy(`: > /run/ran || ${call}`, "nothing");
    assert.match(summary, /^not run: in its check, .*--force/, call);
    assert.equal(await has("/run/ran"), false);
    assert.equal((await checkBy(`true || ${call}`, ...named)).ok, true);
  }
  const asks = "true || docker exec db ready || tmux has -t worker || pm2 jlist";
  assert.equal((await checkBy(asks, "nothing")).ok, true);
});

test("G14: a check runs with a warning if its systemctl cannot be made", async (t) => {
  await machine.run(["sh", "-c", "rm -rf /run/checking; touch /run/checking"]);
  t.after(() => machine.run(["rm", "/run/checking"]));
  const { ok, warnings } = await checkBy("true");
  assert.equal(ok, true);
  assert.match(String(warnings), /^checks run without the systemctl .* make \/run\/checking writable$/);
});
