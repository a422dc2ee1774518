/** Which containers belong to a member's call, and lose their restart policy (G14). */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Call } from "../../services/agents/delegation/calls.ts";
import {
  type Container,
  containersOfCall,
  identitiesOf,
  isSurelyOf,
  likenessOf,
} from "../../services/agents/delegation/containers.ts";
import { reachesEngine } from "../../services/agents/delegation/engines.ts";
import { containerNamedBy } from "../../services/agents/delegation/namedcontainers.ts";
import { type Noted, ownAmong } from "../../services/agents/delegation/notedcalls.ts";
import { claimedAmong, followed } from "../../services/agents/delegation/owncontainers.ts";

const [BEFORE, CALLED, AFTER] = [
  "2026-01-01T10:00:00Z",
  "2026-01-01T11:00:00Z",
  "2026-01-01T11:00:01.123456789Z",
];

function container(name: string, at: string, file?: string, stoppedAt = BEFORE): Container {
  const labels = {
    "com.docker.compose.project": "shop",
    "com.docker.compose.service": name,
    "com.docker.compose.project.working_dir": "/opt/shop",
    "com.docker.compose.project.config_files": file ?? "",
  };
  return {
    Id: "4f2a9c0de1b7",
    Name: `/${name}`,
    Created: at,
    State: { StartedAt: at, FinishedAt: stoppedAt },
    Config: { Image: "docker.io/library/redis:latest", Labels: file === undefined ? null : labels },
  };
}

function ownedBy(
  all: readonly Container[],
  call: string,
  folder = "/",
  composeFile = "",
  doneAt: number | null = null,
) {
  const real = (path: string) => path.replace("/opt/shop", "/opt/releases/2");
  const asked = {
    words: call.split(" "),
    folder: real(folder),
    composeFile,
    since: Date.parse(CALLED),
    doneAt,
    listed: null,
    services: [],
  };
  return containersOfCall(all, asked, real).map(({ Name }) => Name);
}
const isOf = (each: Container, call: string, folder?: string, composeFile?: string): boolean =>
  ownedBy([each], call, folder, composeFile).length > 0;

test("G14: a call owns the container that it names, and one of its image that it has made", () => {
  const [old, young] = [container("db", BEFORE), container("db", AFTER)];
  for (const call of [
    "docker start -a db",
    "docker unpause db",
    "podman container start 4f2a",
    "docker run --restart always --name=db redis",
  ])
    assert.ok(isOf(old, call), call);
  for (const call of [
    "docker start web",
    "docker exec db start db",
    "docker run --restart=always redis",
    "docker update --memory 1g db",
    "docker run etcd --name db",
    "docker volume create --name db",
  ])
    assert.ok(!isOf(old, call), call);
  assert.ok(isOf(young, "docker run --restart=always redis"));
  assert.ok(!isOf(young, "docker run --restart=always --name cache redis"));
});

test("G14: a call without a name owns the containers with its image and command, or the image's own", () => {
  const made = (name: string, ...Cmd: string[]): Container => {
    const { Config, ...rest } = container(name, AFTER);
    return { ...rest, Config: { ...Config, Cmd } };
  };
  const all = [made("worker", "work", "--fast=1"), made("etcd", "--name", "n1"), made("web", "serve")];
  const call = {
    folder: "/",
    composeFile: "",
    since: 0,
    doneAt: Date.parse(AFTER) + 1,
    listed: null,
    services: [],
  };
  for (const [text, usualCommand, owned] of [
    ["docker run --rm redis work --fast=1", undefined, ["/worker"]],
    ["docker run redis --name n1", undefined, ["/etcd"]],
    ["docker run redis", ["serve"], ["/web"]],
    ["docker run redis", undefined, ["/worker", "/etcd", "/web"]],
    ["docker run redis sleep", undefined, []],
  ] as const) {
    const found = containersOfCall(all, { ...call, words: text.split(" "), usualCommand }, String);
    assert.deepEqual(
      found.map(({ Name }) => Name),
      owned,
      text,
    );
  }
});

test("G14: of two such containers, a call is more like the one with its volumes, ports and variables", () => {
  const made = (bind: string, HostPort: string, variable: string) => {
    const { Config, ...rest } = container("db", AFTER);
    const HostConfig = { Binds: [bind], PortBindings: { "80/tcp": [{ HostPort }] } };
    return { ...rest, HostConfig, Config: { ...Config, Env: [variable] } } as Container;
  };
  const words = "docker run -v /srv/a:/data -p 81:80 --env=Q=a redis".split(" ");
  const own = likenessOf(made("/srv/a:/data", "81", "Q=a"), { words });
  for (const other of [
    made("/srv/b:/data", "81", "Q=a"),
    made("/srv/a:/data", "82", "Q=a"),
    made("/srv/a:/data", "81", "Q=b"),
  ])
    assert.ok(likenessOf(other, { words }) < own);
  const byMount = { words: "docker run --mount type=bind,src=/srv/a,dst=/data redis".split(" ") };
  assert.ok(
    likenessOf(made("/srv/b:/data", "", ""), byMount) < likenessOf(made("/srv/a:/data", "", ""), byMount),
  );
});

test("G14: a command line names its container only by a spelt-out --name before the image of a run", () => {
  const nameIn = (call: string, environment = {}) => containerNamedBy(call.split(" "), environment)?.name;
  for (const call of [
    "/usr/bin/docker run --rm -it -v /a:/b --network=host -p80:80 --name db etcd --name n1",
    "nerdctl container run --name=old -dp 80:80 --name=db redis",
  ])
    assert.equal(nameIn(call), "db", call);
  for (const call of [
    "docker run --rm etcd --name db",
    "docker run -e --name db",
    "docker run --name $NAME redis",
    "docker run $OPTIONS --name db redis",
    "docker -H ssh://other run --name db redis",
    "docker compose run --name db redis",
    "sh -c docker run --name db redis",
  ])
    assert.equal(nameIn(call), undefined, call);
  assert.equal(nameIn("docker run --name db redis", { DOCKER_HOST: "ssh://other" }), undefined);
});

test("G14: a restart owns only a container that was stopped", () => {
  const all = [
    container("stopped", AFTER, "compose.yaml"),
    container("running", AFTER, "compose.yaml", AFTER),
    container("untouched", BEFORE, "compose.yaml"),
  ];
  for (const call of ["docker restart stopped running untouched", "docker compose restart"])
    assert.deepEqual(ownedBy(all, call, "/opt/shop", "", Date.parse(AFTER) + 1), ["/stopped"], call);
});

test("G14: a call of Compose owns its project, however it names that", () => {
  const db = container("db", BEFORE, "/opt/shop/compose.yaml");
  assert.ok(isOf(db, "docker compose up -d", "/opt/shop"));
  assert.ok(isOf(db, "docker compose -p shop start db"));
  assert.ok(isOf(db, "docker compose --file=shop/compose.yaml up", "/opt"));
  assert.ok(isOf(db, "docker compose up", "/", "/opt/shop/compose.yaml:/opt/more.yaml"));
  assert.ok(
    isOf(container("db", BEFORE, "compose.yaml"), "/usr/bin/docker-compose --project-directory /opt/shop up"),
  );
  assert.ok(isOf(db, "docker compose --profile logs up --pull always", "/opt/shop"));
});

test("G14: a call of Compose spares another project", () => {
  assert.ok(!isOf(container("db", AFTER, "compose.yaml"), "docker compose up", "/opt/blog"));
  assert.ok(!isOf(container("db", AFTER, "watch.yaml"), "docker compose -f app.yaml up", "/opt/shop"));
  assert.ok(!isOf(container("db", BEFORE, "watch.yaml"), "docker compose up", "/opt/shop"));
  assert.ok(!isOf(container("db", AFTER), "docker compose up", "/opt/shop"));
});

test("G14: a call of Compose whose project is not found owns the projects that began during it", () => {
  const crashed = { ...container("crashed", AFTER, "compose.yaml"), RestartCount: 2 };
  const looping = { ...crashed, Created: BEFORE };
  const owned = (all: readonly Container[], doneAt: number | null) =>
    ownedBy([...all, container("alone", AFTER)], "docker compose up -d", "/etc/shop", "", doneAt);
  const [old, end] = [container("old", BEFORE, "compose.yaml"), Date.parse(AFTER) + 1];
  assert.deepEqual(owned([old, crashed], end), ["/old", "/crashed"]);
  assert.deepEqual(
    [owned([crashed], null), owned([crashed], Date.parse(CALLED)), owned([old, looping], end)],
    [[], [], []],
  );
});

test("G14: a call of Compose owns the services that Compose lists, and no namesake's", () => {
  const db = container("db", BEFORE, "compose.yaml");
  const call = {
    words: ["docker-compose", "up", "web"],
    folder: "/",
    composeFile: "",
    since: Date.parse(CALLED),
  };
  const stranger = { ...container("exporter", BEFORE, "/opt/watch/shop/compose.yaml"), Id: "77" };
  const answers = { doneAt: null, listed: [db.Id, stranger.Id], services: ["db", "web"] };
  assert.deepEqual(containersOfCall([db, stranger], { ...call, ...answers }, String), [db]);
});

test("G14: once Compose has answered, neither its file nor the time gives it another project", () => {
  const call = {
    words: "docker compose --env-file prod.env up -d".split(" "),
    folder: "/opt/shop",
    composeFile: "",
    since: Date.parse(CALLED),
    doneAt: Date.parse(AFTER) + 1,
    services: ["db"],
  };
  const others = [container("db", BEFORE, "compose.yaml"), container("db", AFTER, "/opt/blog/compose.yaml")];
  for (const listed of [[], ["gone"]])
    for (const other of others.slice(0, listed.length + 1))
      assert.deepEqual(containersOfCall([other], { ...call, listed }, String), []);
});

test("G14: a container is known again by its name, its service or its compose file", () => {
  const isSame = (a: Container, b: Container) => identitiesOf(a).some((id) => identitiesOf(b).includes(id));
  const db = container("db", BEFORE, "compose.yaml");
  assert.ok(isSame(container("db", BEFORE), container("db", AFTER)));
  assert.ok(isSame(db, container("db", AFTER, "/opt/releases/3/compose.yaml")));
  assert.ok(isSame(db, container("cache", AFTER, "/opt/shop/compose.yaml")));
  assert.ok(!isSame(db, container("exporter", AFTER, "watch.yaml")));
});

test("G14: a call of Compose is sure only of the services that it names, if it names any", () => {
  const isSure = (call: string) =>
    isSurelyOf(container("db", AFTER, "compose.yaml"), { words: call.split(" ") });
  const calls = [
    "docker compose up -d",
    "docker compose up db",
    "docker start db",
    "docker compose up --pull=never -t 3",
  ];
  assert.deepEqual(calls.filter(isSure), calls);
  assert.deepEqual(["docker compose up web", "docker compose run db"].filter(isSure), []);
});

test("G14: a claim covers a container that is renamed, and the one that takes its name", () => {
  const running = (name: string, Id: string): Container => {
    const { State, ...rest } = container(name, AFTER);
    return { ...rest, Id, State: { ...State, Pid: 8 } };
  };
  const first = followed([{ key: "web", isId: false, isSure: true }], [running("web", "1")]);
  const later = [running("web-old", "1"), running("web", "2"), running("stranger", "3")];
  assert.deepEqual(
    claimedAmong(followed(first, later), later).map(({ name }) => name),
    ["web-old", "web"],
  );
  assert.deepEqual(
    followed(first, []).map(({ key }) => key),
    ["web"],
  );
});

test("G14: a call of Compose without services also claims one that is added to its file later", async () => {
  const added = container("cron", AFTER, "compose.yaml");
  for (const [text, count] of [
    ["docker compose up -d", 1],
    ["docker compose up db", 0],
  ] as const) {
    const call = { words: text.split(" "), folder: "/opt/shop", composeFile: "", since: 0, isDirect: true };
    const noted = { ...call, listed: null, services: [], environment: null } as unknown as Noted;
    const { claims } = await ownAmong([container("db", AFTER, "compose.yaml")], [noted]);
    assert.equal(claimedAmong(claims, [{ ...added, State: { ...added.State, Pid: 8 } }]).length, count, text);
  }
});

test("G14: a one-off of Compose owns only the services that have begun with it", async () => {
  const call = {
    words: "docker compose run dump".split(" "),
    folder: "/opt/shop",
    composeFile: "",
    isDirect: true,
  };
  const noted = { ...call, since: Date.parse(CALLED), listed: null, services: [], environment: null };
  const all = [container("web", BEFORE, "compose.yaml"), container("db", AFTER, "compose.yaml")];
  const { named, claims } = await ownAmong(all, [noted as unknown as Noted]);
  assert.deepEqual([named, claims.map(({ key }) => key)], [[], ["shop db"]]);
});

test("G14: a call is taken at its word only if it has reached root's engine", () => {
  const reaches = (options: string, host = "", user = 0) => {
    const words = `docker ${options}`.trim().split(" ");
    return reachesEngine({ words, host, ids: [user, 65_534] } as unknown as Call, words);
  };
  assert.ok(reaches("") && reaches("-H unix:///var/run/docker.sock") && reaches("", "default"));
  assert.ok(!reaches("", "", 65_534) && !reaches("-H ssh://other") && !reaches("", "tcp://other:2375"));
});

test("G14: a call that names a pod owns the containers that began during it", () => {
  const all = [container("old", BEFORE), container("young", AFTER)];
  for (const call of ["podman pod start shop", "podman kube play shop.yaml"])
    assert.deepEqual(ownedBy(all, call, "/", "", Date.parse(AFTER) + 1), ["/young"], call);
});

test("G14: a project keeps a container that was made in another folder", () => {
  const all = [
    container("db", BEFORE, "/opt/releases/1/app.yaml"),
    container("web", AFTER, "/opt/shop/app.yaml"),
  ];
  assert.deepEqual(ownedBy(all, "docker compose -f app.yaml up -d", "/opt/shop"), ["/db", "/web"]);
});
