/** Which calls in the text of a check need `--force` (G14). */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { unleasedCallsOfCheck } from "../../services/agents/checks/unleased.ts";
import { pathAsCommands } from "../../services/agents/delegation/texts.ts";

const folder = mkdtempSync(join(tmpdir(), "checks-"));
after(() => rmSync(folder, { recursive: true }));

const workOf = async (...command: string[]): Promise<string> =>
  (await unleasedCallsOfCheck([command]))
    .map(({ name }) => name.replace(/^work by | in its check$/g, ""))
    .join();

const ORDERS = {
  docker: [
    "docker ps | grep -qw w || docker run -d --name w app bundle exec sidekiq",
    "docker run --rm -dp 8080:80 app",
    "docker run --rm app pg_isready",
    "docker --debug run wait",
    "docker $VERB app",
    "docker compose -f /x/c.yml run -d app bundle exec sidekiq",
    "docker exec -u app -d db worker",
    "docker inspect `docker run -d app`",
    'D=$(command -v docker); "$D" start exec',
  ],
  pm2: [
    "pm2 describe w | grep -q online || pm2 startOrRestart /x/eco.config.js",
    "if ! pm2 -s scale w 2; then exit 1; fi",
    "su - app -c 'pm2 startOrReload status'",
    "$SHELL -c 'pm2 startOrReload w'",
    "su -- app -c 'pm2 startOrReload w'",
    "sudo -u app npx pm2 gracefulReload all",
    "P=$(which pm2); $P startOrRestart w",
  ],
  monit: ["monit monitor w", "/usr/bin/monit -c /etc/monitrc validate"],
  supervisorctl: ["echo start w | supervisorctl", "SC=/usr/bin/supervisorctl; $SC start w"],
  tmux: ["tmux has -t w || tmux source-file /x/w.conf", "tmux run-shell -b worker"],
};

const QUESTIONS = [
  "docker ps -q -f name=deploy",
  "docker top watch",
  "docker exec db pg_isready -d shop",
  "docker compose -f /x/c.yml exec -T db psql -d shop -c 'select 1'",
  "docker inspect -f '{{.State.Running}}' start",
  "exec docker exec -u postgres db /bin/run",
  'FILES="-f /opt/a.yml -f /opt/b.yml"; docker compose $FILES exec -T db pg_isready',
  "sudo -g docker docker exec db pg_isready",
  "ps ax | grep -v grep | grep -c pm2",
  "pkill -0 -f /usr/bin/monit && wc -c tmux",
  "pm2 jlist | grep -q online",
  "pm2 describe app > /dev/null && pm2 ping",
  "SC=/usr/bin/supervisorctl; $SC -c /etc/s.conf status app",
  "command -v supervisorctl && test -x /usr/bin/pm2 && pgrep monit",
  "P=$(which pm2); $P ls",
  "systemctl is-active monit && monit -B summary",
  "su - pm2 -c true; curl -fu monit http://localhost/",
  "tmux -L game has-session -t w",
];

test("G14: a check's call of a server counts as an order, unless it is a known question", async () => {
  for (const [server, lines] of Object.entries(ORDERS))
    for (const line of lines) assert.equal(await workOf("sh", "-c", line), server, line);
  for (const line of QUESTIONS) assert.equal(await workOf("sh", "-c", line), "", line);
});

test("G14: a script without #! is read however a shell gets it, and a file of settings is not", async () => {
  const file = join(folder, "check");
  writeFileSync(file, "kill -0 $(cat pid) || echo worker | at now\n");
  for (const command of [
    ["bash", "-e", file],
    ["bash", "-euo", "pipefail", file],
    ["timeout", "5", "/bin/bash", "-x", file],
    ["sh", "-c", `cd /; . ${file}`],
    ["sh", "-c", `cd / && ${file}`],
    ["su", "-", "app", "-c", file],
  ])
    assert.equal(await workOf(...command), "at", command.join(" "));
  assert.equal(await workOf("sh", "-c", `cd ${folder} && exec supervisord -n -c check -c ./check`), "");
  assert.equal(await workOf("sh", "-c", `cd ${folder}; su app -c 'exec gunicorn -c ./check'`), "");
  assert.equal(await workOf("grep", "-q", "ready", file), "");
  assert.equal(await workOf("redis-cli", "--config", file), "");
  assert.equal(await workOf("sh", "-c", `nginx -t -c ${file} && cp . ${file}`), "");
});

test("G14: a script is read that PATH finds behind a wrapper, or that is named after a cd", async () => {
  writeFileSync(join(folder, "appcheck"), "#!/bin/sh\necho worker | at now\n", { mode: 0o755 });
  for (const command of [
    ["appcheck"],
    ["timeout", "4", "appcheck"],
    ["sh", "-c", "true && nice -n 5 appcheck -q"],
  ])
    assert.equal(
      (await unleasedCallsOfCheck([command, ...pathAsCommands({ PATH: `/bin:${folder}` })])).length,
      1,
    );
  for (const line of [
    `cd ${folder} && ./appcheck`,
    `cd ${folder}; bash -e ./appcheck`,
    `PATH=${folder}:$PATH appcheck`,
  ])
    assert.equal(await workOf("sh", "-c", line), "at", line);
  assert.equal(await workOf("sh", "-c", `PATH=${folder}; pgrep appcheck`), "");
});
