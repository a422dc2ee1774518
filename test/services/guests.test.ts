/** What shows that a member has containers run: its calls and its compose files (G14). */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { composeDoubtOf } from "../../services/agents/delegation/compose.ts";
import { guestServerAskedBy } from "../../services/agents/delegation/guests.ts";
import { stepsOf } from "../../services/agents/delegation/texts.ts";

test("G14: only a call that has a server run a guest counts", () => {
  const asked = (line: string) => guestServerAskedBy(line.split(" "));
  for (const line of ["docker run web", "/usr/bin/docker compose -f a.yml up -d", "podman --remote run web"])
    assert.ok(asked(line), line);
  for (const line of ["docker ps", "docker logs -f web", "podman run -c 512 web", "systemctl start docker"])
    assert.equal(asked(line), null, line);
});

function folderWith(t: TestContext, files: Record<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), "compose-"));
  t.after(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}
const at = (folder: string, variables = "") => ({ folder, variables: async () => variables });
const WEB = "services:\n  web:\n    image: web\n";

test("G14: a restart policy is found in each file that compose would read", async (t) => {
  const file = "docker-compose.override.yml";
  const folder = folderWith(t, { "docker-compose.yml": WEB, [file]: `${WEB}    restart: unless-stopped\n` });
  for (const [script, from] of [
    ["/usr/bin/docker compose up -d", folder],
    ['COMPOSE="docker compose"\n$COMPOSE up', folder],
    ['docker compose "$@"', folder],
    [`cd ${folder} && exec docker-compose up`, "/"],
    [`podman-compose -f docker-compose.yml --file=${file} up`, folder],
    [`podman-compose -p run -f${file} up`, folder],
    [`docker --context a compose --project-directory ${folder} start`, "/"],
  ] as const)
    assert.deepEqual(await composeDoubtOf(stepsOf(script), at(from)), {
      restarts: true,
      file: join(folder, file),
    });
  for (const script of ["docker compose -f docker-compose.yml up", "docker compose down", "app up"])
    assert.equal(await composeDoubtOf(stepsOf(script), at(folder)), undefined, script);
});

test("G14: a compose file counts as harmless only if all of it was read", async (t) => {
  const folder = folderWith(t, {
    "plain.yml": `${WEB}    restart: "no"\n    # restart: always\n    depends_on: {db: {restart: true}}\n`,
    "more.yml": "include:\n  - other.yml\n",
  });
  const doubt = (options: string) => composeDoubtOf([`docker compose ${options} up`], at(folder));
  assert.equal(await doubt("-f plain.yml"), undefined);
  for (const options of ["-f more.yml", "-f $FILE", "-f plain.yml -f absent.yml", ""])
    assert.equal((await doubt(options))?.restarts, false, options);
});

test("G14: a variable may name further compose files", async (t) => {
  const folder = folderWith(t, { "compose.yaml": WEB, "prod.env": "COMPOSE_FILE=compose.yaml:prod.yaml\n" });
  const restarts = async (script: string, variables = "") =>
    (await composeDoubtOf(stepsOf(script), at(folder, variables)))?.restarts;
  for (const script of [
    'FILES="-f compose.yaml -f prod.yaml"\ndocker-compose $FILES up',
    "export COMPOSE_FILE=prod.yaml\ndocker compose up",
    ". /etc/default/shop\ndocker compose up",
    "docker compose --env-file prod.env up",
    "env $(cat prod.env) docker compose up",
    "env -C /srv docker compose up",
    "COMPOSE_PROJECT_DIR=/srv podman-compose -f compose.yaml up",
    "docker compose --new-option value up",
  ])
    assert.equal(await restarts(script), false, script);
  assert.equal(await restarts("docker compose up", "COMPOSE_FILE=prod.yaml"), false);
  assert.equal(await restarts("docker compose -p $NAME up $SERVICES", "TZ=UTC"), undefined);
  writeFileSync(join(folder, ".env"), "COMPOSE_FILE=prod.yaml\n");
  assert.equal(await restarts("docker compose up"), false);
  assert.equal(await restarts("docker compose -f compose.yaml up"), undefined);
});

test("G14: a compose file is read as YAML, and a later file overrides an earlier one", async (t) => {
  for (const [base, override, restarts] of [
    [`${WEB}    restart : always\n`, "", true],
    [`x-all: &all {restart: always}\n${WEB}    <<: *all\n`, "", true],
    [`${WEB}    deploy: {restart_policy: {delay: 5s}}\n`, "", true],
    ["web: {image: web, restart: on-failure}\n", "", true],
    [`${WEB}    restart: always\n`, "services: {db: {restart: no}}", true],
    [`${WEB}    restart: always\n`, 'services: {web: {restart: "no"}}', undefined],
    [`${WEB}    restart: always\n`, "services: {web: {restart: !reset null}}", undefined],
    [`${WEB}    labels: {deunhealth.restart: "yes"}\n`, "", undefined],
    [`${WEB}    deploy: {restart_policy: {delay: 5s, condition: none}}\n`, "", undefined],
    [`${WEB}    restart: $\{POLICY:-no}\n`, "", false],
    [`${WEB}    extends: # shared\n      file: common.yml\n`, "", false],
    [`${WEB}    extends: {service: other}\n`, "", false],
    [`${WEB}  - [`, "", false],
  ] as const) {
    const folder = folderWith(t, { "compose.yaml": base, "compose.override.yaml": override });
    assert.equal(
      (await composeDoubtOf(["docker compose up"], at(folder)))?.restarts,
      restarts,
      base + override,
    );
  }
});

test("G14: an override counts only if every kind of Compose applies it", async (t) => {
  const files = {
    "compose.yaml": `${WEB}    restart: always\n`,
    "podman-compose.override.yml": `${WEB}    restart: no\n`,
  };
  assert.equal((await composeDoubtOf(["podman-compose up"], at(folderWith(t, files))))?.restarts, true);
});

test("G14: a pod and a swarm's service restart by default", async (t) => {
  const pod = "kind: Pod\nspec:\n  containers: []\n";
  const folder = folderWith(t, {
    "a.yml": pod,
    "b.yml": `kind: ConfigMap\n---\n${pod}  restartPolicy: Never\n`,
  });
  for (const [step, restarts] of [
    ["podman kube play --replace a.yml", true],
    ["podman play kube b.yml --replace", undefined],
    ["podman kube play $FILE", false],
    ["podman kube down a.yml", undefined],
    ["docker stack deploy -c b.yml shop", true],
  ] as const)
    assert.equal((await composeDoubtOf([step], at(folder)))?.restarts, restarts, step);
});
