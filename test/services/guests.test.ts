/** What shows that a member has containers run: its calls and its compose files (G14). */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { restartingCommands } from "../../daemon/machine/unguarded.ts";
import { bootDoubtOf } from "../../services/agents/delegation/bootguests.ts";
import { guestServerAskedBy } from "../../services/agents/delegation/guests.ts";
import { stepsOf } from "../../services/agents/delegation/texts.ts";
import { groupWith } from "./resources/documents.ts";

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
const WEB = "services:\n  web:\n    image: web\n";
const doubtOf = (script: string, folder = "/nowhere") => bootDoubtOf(stepsOf(script), folder);

test("G14: only a plain run or exec is known not to return at boot", async (t) => {
  const folder = folderWith(t, { "compose.yaml": WEB });
  for (const script of [
    "docker compose up",
    "docker compose run --rm web",
    "docker compose watch",
    'docker compose -f "$(dirname "$0")/compose.yaml" up',
    'docker compose -p "shop-$(hostname)" up',
    'podman-compose -f "/opt/my app/compose.yaml" up',
    "docker compose create; docker start -a web",
    'docker "$@"',
    "podman kube play $FILE",
    "virsh start web",
  ])
    assert.ok(await doubtOf(script, folder), script);
  for (const script of [
    "/usr/bin/docker run --rm web start",
    "docker --log-level error run --rm web",
    "docker exec db pg_isready",
    "podman create --cgroups=split --name web web; podman start -a web",
    "docker compose down",
    "app up",
  ])
    assert.equal(await doubtOf(script, folder), undefined, script);
});

test("G14: a restart policy is found in each file that compose would read", async (t) => {
  const file = "docker-compose.override.yml";
  const folder = folderWith(t, { "docker-compose.yml": WEB, [file]: `${WEB}    restart: unless-stopped\n` });
  for (const [script, from] of [
    ["/usr/bin/docker compose up -d", folder],
    ['COMPOSE="docker compose"\n$COMPOSE up', folder],
    ['docker compose "$@"', folder],
    [`cd ${folder} && exec docker-compose up`, "/"],
    [`podman-compose -f docker-compose.yml --file=${file} up`, folder],
    [`podman-compose -f${file} run web tail -f log`, folder],
    [`docker --context a compose --project-directory ${folder} start`, "/"],
  ] as const)
    assert.equal(
      (await doubtOf(script, from))?.remedy,
      `remove each restart: from ${join(folder, file)}`,
      script,
    );
  assert.equal((await doubtOf("docker compose -f docker-compose.yml up", folder))?.remedy, undefined);
});

test("G14: a compose file is read as YAML, and a later file overrides an earlier one", async (t) => {
  for (const [base, override, restarts, name = "compose"] of [
    [`${WEB}    restart : always\n`, "", true],
    [`x-all: &all {restart: always}\n${WEB}    <<: *all\n`, "", true],
    [`${WEB}    deploy: {restart_policy: {delay: 5s}}\n`, "", true],
    ["web: {image: web, restart: on-failure}\n", "", true],
    [`${WEB}    restart: always\n`, "services: {db: {restart: no}}", true],
    [`${WEB}    restart: always\n`, "services: {web: {restart: no}}", true, "podman-compose"],
    [`${WEB}    restart: always\n`, 'services: {web: {restart: "no"}}', false],
    [`${WEB}    restart: always\n`, "services: {web: {restart: !reset null}}", false],
    [`${WEB}    labels: {deunhealth.restart: "yes"}\n`, "", false],
    [`${WEB}    deploy: {restart_policy: {delay: 5s, condition: none}}\n`, "", false],
    [`${WEB}    restart: $\{POLICY:-no}\n`, "", false],
    [`${WEB}  - [`, "", false],
  ] as const) {
    const folder = folderWith(t, { "compose.yaml": base, [`${name}.override.yaml`]: override });
    assert.equal(
      (await doubtOf("docker compose up", folder))!.remedy !== undefined,
      restarts,
      base + override,
    );
  }
});

test("G14: a pod and a swarm's service restart by default", async (t) => {
  const pod = "kind: Pod\nspec:\n  containers: []\n";
  const folder = folderWith(t, {
    "a.yml": pod,
    "b.yml": `kind: ConfigMap\n---\n${pod}  restartPolicy: Never\n`,
  });
  assert.match(
    (await doubtOf("podman kube play --replace a.yml", folder))?.remedy ?? "",
    /restartPolicy: Never/,
  );
  assert.equal((await doubtOf("podman play kube b.yml --replace", folder))!.remedy, undefined);
  assert.match((await doubtOf("docker stack deploy -c b.yml shop"))?.remedy ?? "", /without a swarm/);
});

test("G14: each node reports a policy that the script of a command gets later", async (t) => {
  const file = join(folderWith(t, { up: "#!/bin/sh\ndocker run --restart=always db\n" }), "up");
  const groups = [groupWith(`{filesystem: /dev/data, at: /srv/data}, {command: [sh, ${file}]}`)];
  const [found] = await restartingCommands({ groups } as unknown as ClusterDocument);
  assert.match(found?.text ?? "", /would start again without a lease/);
});

test("G14: each node reports a policy that the compose file of a command gets later", async (t) => {
  const file = join(folderWith(t, { "compose.yaml": WEB }), "compose.yaml");
  const document = {
    groups: [
      groupWith(`{filesystem: /dev/data, at: /srv/data}, {command: [docker, compose, -f, ${file}, up]}`),
    ],
  } as unknown as ClusterDocument;
  assert.deepEqual(await restartingCommands(document), []);
  writeFileSync(file, `${WEB}    restart: always\n`);
  assert.match((await restartingCommands(document))[0]?.text ?? "", /would start at boot without a lease/);
});
