/** Services that have others do the work, where no guard ends it with the lease. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as wait } from "node:timers/promises";
import { delegatingCommands, describeDelegation, watchUnguarded } from "../../daemon/machine/unguarded.ts";
import { stepsOf } from "../../services/agents/delegation/texts.ts";
import { containerStepsAmong, type UnguardedProcess } from "../../services/agents/unguarded.ts";
import { read, withGroups } from "../configuration/complaints.ts";

test("containers and work delegated to systemd are reported, with a link to the manual", () => {
  const { document } = read(
    withGroups(
      "  - name: web\n    command: [/usr/bin/docker, run, --rm, nginx]\n  - name: db\n    command: [postgres]\n",
    ),
  );
  const [found, ...more] = delegatingCommands(document);
  assert.deepEqual(more, []);
  assert.deepEqual([found?.group, found?.advice], ["web", true], "the node may have the group all the same");
  assert.match(
    found?.text ?? "",
    /^web\.service has docker run what it serves, where no guard .* docs\/services\.md/,
  );
  const handing = [
    "sh -c docker compose up",
    "sh -c exec /usr/bin/podman run -it nginx",
    "systemd-run --scope /usr/bin/web",
    "sh -c 'systemctl start nginx && exec sleep infinity'",
    "{ path=/usr/bin/docker ; argv[]=/usr/bin/docker start -a web ; ignore_errors=no }",
    "/usr/bin/dockerd -H fd://",
    "podman compose up",
    "podman-compose run --rm web",
    "podman kube play --replace web.yaml",
    "podman run -d $IMAGE; podman run --cgroups=split $IMAGE",
    "docker exec db pg_dump",
    "docker service create web",
    "incus exec db -- backup",
    "podman -r run --cgroups=split web",
    "virsh start web; virsh event --loop",
  ];
  for (const text of handing) assert.notEqual(describeDelegation("web", text), null, text);
  const own = [
    "podman run --cgroups=split nginx",
    "podman create --name web --cgroups=split nginx; podman start -a web",
    "OPTIONS='--cgroups=split'; podman run $OPTIONS nginx",
    "podman exec web manage run",
    "command -v docker && exec proxy",
    "docker ps",
    "docker image prune -f; exec app start",
    "sh -c 'systemctl is-active nginx && exec proxy'",
    "/srv/docker/web run",
    "nginx -g 'daemon off;'",
  ];
  for (const text of own) assert.equal(describeDelegation("web", text), null, text);
});

test("a script's container is found behind a variable", () => {
  const found = (script: string) => containerStepsAmong(stepsOf(script)).length;
  for (const script of [
    "PODMAN=/usr/bin/podman\n$PODMAN run web",
    'exec docker compose -f "$(dirname "$0")/compose.yaml" up',
    'docker-compose -p "shop-$(hostname -s)" up',
    "virsh <<END\nstart web\nEND",
    'd() { docker "$@"; }\nd run web',
    'docker compose -f "$HERE/compose.yaml" "$VERB"',
    'timeout 60 docker "$@"',
    'dk() { sudo -n docker "$@"; }',
    'DOCKER_HOST=unix:///a command docker "$@"',
    'OPTS="--restart=always"\npodman run --cgroups=split $OPTS web',
    "podman run --cgroups=split --restart $POLICY web",
    'D=$(command -v docker)\nC="$D compose"\n$C up',
    '"$' + '{ENGINE:-docker}" run web',
  ])
    assert.equal(found(script), 1, script);
  assert.equal(found('docker -H "$HOST" rm "$NAME"\nchgrp docker "$FILE"\nD=$(which docker)'), 0);
  assert.equal(found("virsh dumpxml $VM\ndocker update --restart=no $C\npodman unshare chown 9 $DATA"), 0);
  assert.equal(
    found('virsh domifaddr "$VM"\ndocker=$(command -v docker)\n$docker ps\npodman secret create x $F'),
    0,
  );
  assert.equal(found("podman container checkpoint $N\nif command -v docker >$LOG; then :; fi"), 0);
  assert.equal(found("app --restart always\nctr=$((ctr+1))\npct=$(df /)\nqm=$1\nread pct <$FILE"), 0);
  assert.equal(found('P=podman\n$P rm web\n$P run -e "A=1;2" --cgroups=split web\napp start'), 0);
});

test("a process outside its service's cgroup is reported once, and so is its exit", async () => {
  let there: UnguardedProcess[] = [1, 2].map((pid) => ({
    pid,
    group: "db",
    member: "db.main",
    program: "postgres",
  }));
  const told: string[][] = [];
  const watch = watchUnguarded(
    { outsiders: async () => there },
    (findings) => told.push(findings.map(({ group, text }) => `${group}: ${text.split(",")[0]}`)),
    5,
  );
  const awake = setInterval(() => {}, 1_000);
  while (told.length < 1) await wait(5);
  await wait(30);
  there = [];
  while (told.length < 2) await wait(5);
  watch.close();
  clearInterval(awake);
  assert.deepEqual(told, [["db: db has started postgres"], []]);
});
