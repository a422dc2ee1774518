/** What `apply` says of a member whose work would outlive its lease (G8). */

import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { parseYaml } from "../../configuration/yaml.ts";
import { nodeId } from "../../consensus/core/types.ts";
import { PeerCalls } from "../../consensus/transport/calls.ts";
import { exchangeUnits } from "../../daemon/operations/peerunits.ts";
import { withOutlivingChecks } from "../../daemon/outliving/check.ts";
import { jobFault, mountFault } from "../../daemon/outliving/mounts.ts";
import { sharedUnitFault, stopCommandFault } from "../../daemon/outliving/units.ts";
import { stepsOf } from "../../services/agents/delegation/texts.ts";
import { supervisedWork } from "../../services/agents/delegation/unleased.ts";
import { stateOf } from "../../services/agents/unitstate.ts";
import { documentOf, verdictOf, yamlWith } from "../services/resources/documents.ts";

const STOP = "ExecStop={ path=/sbin/unexport ; status=0/0 }\n";
const EXPORT = `Type=oneshot\nRemainAfterExit=yes\n${STOP}`;
const yamlOf = (proofs: string): string => yamlWith("{unit: export.service}", proofs && `proofs: ${proofs}`);

async function said(shown: string, proofs = "", inForce: string | null = null): Promise<string> {
  const yaml = yamlOf(proofs);
  const current = inForce === null ? null : documentOf(yamlOf(inForce));
  const states = new Map([["export.service", stateOf("export.service", shown, "/", "", new Map())]]);
  const source = parseYaml("c.yaml", yaml);
  const verdict = await withOutlivingChecks(verdictOf(yaml), source, current, async () => states);
  if (!verdict.ok) return `refused: ${verdict.problems[0]?.text}`;
  return verdict.warnings.filter((text) => text.includes("export.service")).join();
}

test("G8: a new unit without a process needs hard proofs and an ExecStopPost=, or proofs: any", async () => {
  assert.match(await said(EXPORT), /^refused: .*write proofs: hard/);
  assert.match(await said(EXPORT, "hard"), /^refused: .*give it an ExecStopPost=/);
  assert.equal(await said(EXPORT.replace("ExecStop", "ExecStopPost"), "hard"), "");
  assert.equal(await said(EXPORT, "any"), "");
});

test("G8: such a unit that is in force gets a warning, unless its group gives up hard proofs", async () => {
  assert.match(await said(EXPORT, "", ""), /^group web: /);
  assert.match(await said(EXPORT, "hard", ""), /^group web: /);
  assert.match(await said(EXPORT, "", "hard"), /^refused: /);
});

test("a unit with User= is told to start Podman's pause process outside itself", async () => {
  const line = (key: string, words: string) =>
    `${key}={ path=/x ; argv[]=${words} ; ignore_errors=no ; status=0/0 }\n`;
  const start = line("ExecStart", "podman run --cgroups=split --replace --name db db");
  assert.equal(await said(start), "");
  const [, advised = ""] = (await said(`User=app\n${start}`)).split("ExecStartPre=+");
  assert.match(advised, /^su - app /);
  assert.equal(await said(`User=app\n${line("ExecStartPre", advised)}${start}`), "");
});

test("G14: a job that a unit's timer starts by a target must be a part or a member", () => {
  const state = { ...stateOf("a.service", "", "/", "", new Map()), furtherJobs: ["bill.service"] };
  const faultOf = (members: string) =>
    stopCommandFault(documentOf(yamlWith(members)).groups[0]!, "a.service", state);
  assert.match(faultOf("{unit: a.service}") ?? "", /bill\.service, .*give that PartOf=a\.service/);
  assert.equal(faultOf("{unit: a.service}, {unit: bill.service}"), null);
});

test("R15: a new group cannot name a part of a unit that is in force", async () => {
  const old = yamlWith("{unit: db.service}");
  const yaml =
    old +
    old
      .slice(old.lastIndexOf("groups:") + 7)
      .replace("web", "crm")
      .replace("db.", "crm.");
  const named = (unit: string) => stateOf(unit, `Names=${unit}`, "/", "", new Map());
  const parts = new Map([["crm.service", named("crm.service")]]);
  const states = new Map([...parts, ["db.service", { ...named("db.service"), parts }] as const]);
  const isTaken = async (current: string) =>
    (
      await withOutlivingChecks(
        verdictOf(yaml),
        parseYaml("c.yaml", yaml),
        documentOf(current),
        async () => states,
      )
    ).ok;
  assert.deepEqual([await isTaken(old), await isTaken(yaml)], [false, true]);
});

test("R15: an init script and the unit of its name are not both members", async () => {
  const yaml = `${yamlWith("{unit: nginx.service}")}  - {name: twin, members: [{lsb: nginx}]}\n`;
  const checked = await withOutlivingChecks(
    verdictOf(yaml),
    parseYaml("c.yaml", yaml),
    null,
    async () => new Map(),
  );
  assert.match(JSON.stringify(checked), /group twin has the same service.*group web has the same service/);
});

test("G14: the template of a socket's connections belongs to one group, and has a slice of its own", () => {
  const [web] = documentOf(yamlWith("{unit: a.service}")).groups;
  const [shop] = documentOf(yamlWith("{unit: b.service}").replace("name: web", "name: shop")).groups;
  const connections = [{ template: "sh@.service", slice: "system-sh.slice", cgroup: "/" }];
  const stateFor = (unit: string) => ({ ...stateOf(unit, `Names=${unit}`, "/", "", new Map()), connections });
  const states = new Map(["a.service", "b.service"].map((unit) => [unit, stateFor(unit)]));
  assert.match(sharedUnitFault([web!, shop!], web!, "a.service", states) ?? "", /both have sh@\.service/);
  const unbound = { ...stateFor("a.service"), furtherJobs: ["sh@CONNECTION.service"] };
  assert.match(stopCommandFault(web!, "a.service", unbound) ?? "", /give sh@\.service PartOf=.*no Slice=/);
});

test("R15: a part belongs to one group", () => {
  const [web] = documentOf(yamlWith("{unit: a.service}")).groups;
  const [shop] = documentOf(yamlWith("{unit: b.service}").replace("name: web", "name: shop")).groups;
  const withPart = (unit: string, part: string) =>
    [
      unit,
      stateOf(unit, `Names=${unit}`, "/", "", new Map([[part, stateOf(part, "", "/", "", new Map())]])),
    ] as const;
  const faultOf = (part: string) =>
    sharedUnitFault(
      [web!, shop!],
      web!,
      "a.service",
      new Map([withPart("a.service", "ship.service"), withPart("b.service", part)]),
    );
  assert.match(faultOf("ship.service") ?? "", /and shop both have ship\.service/);
  assert.equal(faultOf("other.service"), null);
});

test("a server, an init script's unit and a unit without a stop command need nothing", async () => {
  for (const shown of [
    `Type=simple\n${STOP}`,
    EXPORT.replace("oneshot", "forking"),
    EXPORT.replace(STOP, ""),
  ])
    assert.equal(await said(shown), "");
});

const post = (words: string) =>
  `ExecStopPost={ path=/x ; argv[]=${words} ; ignore_errors=no ; start_time=[n/a] ; status=0/0 }\n`;

test("G8: a command only tidies if it plainly names files that are not the kernel's", async () => {
  for (const words of ["/bin/rmdir /run/x", "rm -f /var/lock/a /tmp/b", "/usr/bin/logger /sys/x"]) {
    assert.equal(await said(post(words), "hard"), "");
    assert.match(await said(EXPORT + post(words), "hard"), /^refused: .*give it an ExecStopPost= that ends/);
  }
  for (const path of ["/sys/kernel/config/nvmet/ports/1", "$DIR", "ports/1", "/run/../sys/x", "/config/x"])
    assert.match(await said(post(`/bin/rmdir ${path}`), "hard"), /keeps its group down/, path);
});

test("G8: with hard proofs, the unit that systemd makes of an init script is refused for the script", async () => {
  const made =
    `${EXPORT.replace("oneshot", "forking")}FragmentPath=/run/systemd/generator.late/export.service\n` +
    "ExecStart={ path=/etc/init.d/export ; argv[]=/etc/init.d/export start ; ignore_errors=no ; status=0/0 }\n";
  assert.match(await said(made, "hard"), /^refused: .*write \{lsb: export\} in its place/);
  assert.equal(await said(made), "");
  assert.equal(await said(made.replace("RemainAfterExit=yes", "RemainAfterExit=no"), "hard"), "");
});

test("G8: a new container outside the guard is refused, and one in force gets a warning", async () => {
  const check = (command: string, more = "", isInForce = false) => {
    const yaml = yamlWith(`{command: [${command}]}`, more);
    const current = isInForce ? documentOf(yaml) : null;
    return withOutlivingChecks(verdictOf(yaml), parseYaml("c.yaml", yaml), current, async () => new Map());
  };
  assert.equal((await check("docker, run, db")).ok, false);
  for (const engine of ["/usr/sbin/dockerd, --debug", 'sh, -c, "exec libvirtd"'])
    assert.equal((await check(engine)).ok, false, engine);
  assert.equal((await check("du, /var/lib/containerd")).ok, true);
  assert.equal((await check('sh, -c, "systemctl restart a; docker run db"')).ok, false);
  assert.equal((await check("docker, run, db", "proofs: any")).ok, true);
  assert.equal((await check("podman, run, --cgroups=split, db")).ok, true);
  for (const policy of ["--restart=always", "--health-on-failure, restart"])
    assert.equal((await check(`podman, run, --cgroups=split, ${policy}, db`)).ok, false);
  assert.equal((await check("podman, run, --cgroups=split, --restart=no, db")).ok, true);
  const inForce = await check("docker, run, db", "", true);
  assert.match(inForce.ok ? inForce.warnings.join() : "", /docker runs its container where no guard/);
});

test("G14: with storage, a new member needs --force for work in a guest whose end is not proven", async () => {
  const check = async (call: string, force = false, command = `sh, -c, "${call}"`) => {
    const yaml = yamlWith(`{filesystem: /dev/sdb, at: /srv/app}, {command: [${command}], name: job}`, "");
    return JSON.stringify(
      await withOutlivingChecks(
        verdictOf(yaml),
        parseYaml("c.yaml", yaml),
        null,
        async () => new Map(),
        new Map(),
        force,
      ),
    );
  };
  for (const call of [
    "docker exec tools work",
    "exec docker compose exec tools work",
    "docker run --name a db",
  ]) {
    assert.match(await check(call), /cannot prove that this ends/, call);
    assert.doesNotMatch(await check(call, true), /cannot prove/, call);
  }
  assert.doesNotMatch(await check("exec podman run tools exec work"), /cannot prove/);
  assert.match(await check("", false, "docker, run, --rm, db"), /cannot prove.*--name NAME/);
  assert.match(await check("", false, "docker, run, --rm, --name, a, db"), /"ok":true/);
  const binding = (option: string) => `docker, run, --rm, --name, a, ${option}, db`;
  for (const option of [
    '-v, "/var/run/docker.sock:/var/run/docker.sock:ro"',
    '"--volume=/run:/host/run"',
    '--mount, "type=bind,source=/run/dbus,target=/run/dbus"',
  ]) {
    assert.match(await check("", false, binding(option)), /can start others.*--force/, option);
    assert.match(await check("", true, binding(option)), /"ok":true/, option);
  }
  assert.match(await check("", false, binding('-v, "/srv/app:/run/docker", -v, "/run/app:/a"')), /"ok":true/);
  assert.match(await check("", false, "docker, run, --name, a, db"), /add --rm/);
  assert.match(await check("", false, "docker, run, -d, --rm, --name, a, db"), /remove -d/);
});

test("G14: a new unit with hard proofs needs --force for a guest that its engine may start at boot", async () => {
  const yaml = yamlOf("hard");
  async function check(restarts: boolean, force: boolean): Promise<string> {
    const state = stateOf("export.service", EXPORT.replace("ExecStop", "ExecStopPost"), "/", "", new Map());
    const states = new Map([
      [
        "export.service",
        {
          ...state,
          bootDoubt: {
            step: "docker compose up",
            ...(restarts && { remedy: "remove each restart: from /a/compose.yaml" }),
          },
        },
      ],
    ]);
    const [verdict, source] = [verdictOf(yaml), parseYaml("c.yaml", yaml)];
    const checked = await withOutlivingChecks(verdict, source, null, async () => states, new Map(), force);
    return checked.ok ? "" : checked.problems[0]!.text;
  }
  assert.match(await check(true, true), /remove each restart: from \/a\/compose\.yaml/);
  assert.match(await check(false, false), /it runs "docker compose up", .* at boot.*--force/);
  assert.equal(await check(false, true), "");
});

test("G14: a member that leaves proofs: any for hard proofs is checked as a new one", async () => {
  const member = "{command: [docker, run, --restart=always, db]}";
  const [yaml, was] = [yamlWith(member, "proofs: hard"), documentOf(yamlWith(member, "proofs: any"))];
  const checked = await withOutlivingChecks(
    verdictOf(yaml),
    parseYaml("c.yaml", yaml),
    was,
    async () => new Map(),
  );
  assert.match(checked.ok ? "" : checked.problems[0]!.text, /would start again without a lease/);
});

test("G14: a new resource is refused if its text gives a container a restart policy", async (t) => {
  const script = join(mkdtempSync(join(tmpdir(), "leasehold-policy-")), "box");
  t.after(() => rmSync(dirname(script), { recursive: true }));
  for (const [option, isTaken] of [
    ["--restart=always", false],
    ["--init", true],
  ] as const) {
    writeFileSync(script, `#!/bin/sh\ncase $1 in start) docker run -d ${option} db;; esac\n`, {
      mode: 0o755,
    });
    for (const member of [`{lsb: ${script}}`, `{ocf: "heartbeat:docker", params: {run_opts: "${option}"}}`]) {
      const yaml = yamlWith(member, "proofs: hard");
      const checked = await withOutlivingChecks(
        verdictOf(yaml),
        parseYaml("c.yaml", yaml),
        null,
        async () => new Map(),
      );
      assert.equal(checked.ok, isTaken, member);
    }
  }
});

test("G14: a new init script needs --force for a guest whose policy it hides, and may run no swarm", async (t) => {
  const script = join(mkdtempSync(join(tmpdir(), "leasehold-policy-")), "box");
  t.after(() => rmSync(dirname(script), { recursive: true }));
  const yaml = yamlWith(`{lsb: ${script}}`, "proofs: hard");
  async function isTaken(start: string, force: boolean): Promise<boolean> {
    writeFileSync(script, `#!/bin/sh\ncase $1 in start) ${start};; esac\n`, { mode: 0o755 });
    const [verdict, source] = [verdictOf(yaml), parseYaml("c.yaml", yaml)];
    return (await withOutlivingChecks(verdict, source, null, async () => new Map(), new Map(), force)).ok;
  }
  assert.deepEqual(
    [await isTaken("virsh start db", false), await isTaken("virsh start db", true)],
    [false, true],
  );
  assert.equal(await isTaken("docker stack deploy -c a.yaml db", true), false);
});

test("X5: proofs: any does not let a new member mount a disk", async () => {
  const needing = { ...stateOf("db.service", "", "/", "", new Map()), mounts: ["/srv/app"] };
  for (const member of ["{unit: db.service}", "{command: [sh, -c, 'mount /dev/sdb /a; app']}"]) {
    const yaml = yamlWith(member, "proofs: any");
    const check = (current: ReturnType<typeof documentOf> | null) =>
      withOutlivingChecks(
        verdictOf(yaml),
        parseYaml("c.yaml", yaml),
        current,
        async () => new Map([["db.service", needing]]),
      );
    assert.deepEqual([(await check(null)).ok, (await check(documentOf(yaml))).ok], [false, true], member);
  }
});

test("X5: a new command may start no task that leaves a disk mounted", async () => {
  const task = (unit: string, shown = "") => stateOf(unit, `Type=oneshot\n${shown}`, "/", "", new Map());
  const all = new Map([
    ["outer.service", task("outer.service", "ExecStart={ argv[]=systemctl start inner ; ignore_errors=no }")],
    ["inner.service", { ...task("inner.service"), type: "simple", mounts: ["/srv/app"] }],
  ]);
  const check = async (before: string, force = false) => {
    const yaml = yamlWith(`${before}{command: [sh, -c, "service outer start >/dev/null; exec app"]}`);
    const ask = async (units: readonly string[]) =>
      new Map([...all].filter(([unit]) => units.includes(unit)));
    const source = parseYaml("c.yaml", yaml);
    const verdict = await withOutlivingChecks(verdictOf(yaml), source, null, ask, new Map(), force);
    return verdict.ok ? null : verdict.problems[0]?.text;
  };
  assert.match((await check("")) ?? "", /inner\.service has systemd mount \/srv\/app.*--force/);
  assert.equal(await check("", true), null);
  assert.equal(await check("{filesystem: /dev/sdb, at: /srv/app}, "), null);
});

test("X5: a unit may need a disk that is mounted on demand only if a member mounts it", () => {
  const faultWith = (members: string) =>
    mountFault(documentOf(yamlWith(`${members}{unit: db.service}`)).groups[0]!, "db.service", {
      mounts: ["/srv/db"],
    });
  assert.match(faultWith("") ?? "", /write a filesystem member/);
  assert.equal(faultWith("{filesystem: /dev/a, at: /srv/db}, "), null);
});

test("G8: a unit is refused if only another node has it with that fault", async () => {
  const [beta, yaml] = [nodeId("beta"), yamlOf("")];
  const parts = new Map([["part.service", stateOf("part.service", EXPORT, "/", "", new Map())]]);
  const state = { ...stateOf("export.service", "Type=simple\n", "/", "", new Map()), parts };
  const calls = new PeerCalls({ self: beta, send: () => {}, level: () => 4 });
  const peers = await exchangeUnits(calls, async () => new Map([["export.service", state]]))(
    [beta],
    ["export.service"],
  );
  const verdict = await withOutlivingChecks(
    verdictOf(yaml),
    parseYaml("c.yaml", yaml),
    null,
    async () => new Map(),
    peers,
  );
  assert.match(
    verdict.ok ? "" : verdict.problems[0]!.text,
    /on beta, only its stop command ends what part.service/,
  );
});

test("G8: a unit that only starts a service, and does not stop it, is refused", async () => {
  const umbrella = "Wants=worker.service\nExecStart={ path=/bin/true ; status=0/0 }\n";
  assert.match(await said(umbrella), /^refused: .*give that PartOf=export.service/);
  assert.equal(await said(umbrella.replace("true", "server")), "");
  assert.match(await said(umbrella.replace("Wants", "ConsistsOf")), /^group web: worker.service stops with/);
});

test("X5: a new service that mounts a disk by itself needs --force", async () => {
  const isTaken = async (script: string, force = false) => {
    const yaml = yamlWith(`{command: [sh, -c, '${script}']}`, "proofs: hard");
    return (
      await withOutlivingChecks(
        verdictOf(yaml),
        parseYaml("c.yaml", yaml),
        null,
        async () => new Map(),
        new Map(),
        force,
      )
    ).ok;
  };
  assert.deepEqual(
    [await isTaken("mount /a"), await isTaken("mount /a", true), await isTaken(":")],
    [false, true, true],
  );
});

test("X3: in a fenced pair too, a unit without a process needs proofs: hard", () => {
  const group = { ...documentOf(yamlOf("")).groups[0]!, accepts: ["released", "fenced"] as const };
  const state = stateOf("a.service", EXPORT.replace("ExecStop", "ExecStopPost"), "/", "", new Map());
  assert.match(stopCommandFault(group, "a.service", state) ?? "", /write proofs: hard/);
});

test("G8: apply says what a server's cleanup means, also when its group gets hard proofs", async () => {
  const server = "ExecStopPost={ path=/bin/mv ; argv[]=mv a b ; ignore_errors=no ; status=0/0 }\n";
  assert.match(await said(server), /does not wait for the ExecStopPost=/);
  assert.match(await said(server, "hard", ""), /keeps its group down/);
  assert.equal(await said(server, "hard", "hard"), "");
});

test("G14: a script does not lose the hard proofs of a pair unasked", async () => {
  const yamlFor = (more = "") => yamlWith("{lsb: apache2}", more);
  const plain = documentOf(yamlFor());
  const ofPair = {
    ...plain,
    groups: plain.groups.map((group) => ({ ...group, accepts: ["fenced" as const] })),
  };
  for (const more of ["", "proofs: any", "proofs: hard"]) {
    const yaml = yamlFor(more);
    const { ok } = await withOutlivingChecks(
      verdictOf(yaml),
      parseYaml("c.yaml", yaml),
      ofPair,
      async () => new Map(),
    );
    assert.equal(ok, more !== "");
  }
});

test("X5: a unit that requires a blocked job cannot run, and one that only wants it can", () => {
  const faultBy = (key: string) =>
    jobFault("a.service", stateOf("a.service", `${key}=san.service`, "/", "", new Map()), ["san.service"]);
  assert.match(faultBy("Requires") ?? "", /requires san.service/);
  assert.equal(faultBy("Wants"), null);
});

test("G14: two members cannot give their containers one name", async () => {
  const member = (name: string) => `{name: ${name}, command: [docker, run, --rm, --name, db, ${name}]}`;
  const yaml = yamlWith(`${member("a")}, ${member("b")}`, "proofs: any");
  const verdict = await withOutlivingChecks(verdictOf(yaml), parseYaml("c.yaml", yaml), null);
  assert.match(verdict.ok ? "" : verdict.problems[0]!.text, /has a container db too/);
});

test("G14: a new command whose script starts its work by a supervisor needs --force", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "supervised-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const isTaken = async (verb: string, force = false) => {
    writeFileSync(join(folder, verb), `#!/bin/sh\nsupervisorctl ${verb} v\nsleep 999 & wait\n`);
    const yaml = yamlWith(`{command: [${join(folder, verb)}]}`);
    const source = parseYaml("c.yaml", yaml);
    return (await withOutlivingChecks(verdictOf(yaml), source, null, undefined, undefined, force)).ok;
  };
  assert.deepEqual(
    [await isTaken("start"), await isTaken("start", true), await isTaken("status")],
    [false, true, true],
  );
});

test("G14: so does a new unit, unless a takeover waits for its stop command", async () => {
  const start = "ExecStart={ path=/x ; argv[]=supervisorctl start v ; ignore_errors=no ; status=0/0 }\n";
  assert.match(await said(start), /^refused: .*what supervisorctl starts/);
  assert.equal(await said(start + EXPORT.replace("ExecStop", "ExecStopPost"), "hard"), "");
});

test("G14: a supervisor's client counts also behind a variable or a function", () => {
  const hidden = [
    "CTL=/usr/bin/supervisorctl",
    'ctl() { supervisorctl "$@"; }',
    'monit "$1" v',
    "supervisorctl update",
    "ln -s /etc/sv/app /etc/service/",
    "ln -sfn /etc/sv/example.com /etc/service/example.com -f # go",
    "ln -st /etc/service /etc/sv/app 2> /dev/null",
    "ln -s /etc/dnscache /service",
    "update-service --add /etc/sv/app",
  ];
  for (const text of hidden) assert.notDeepEqual(supervisedWork(stepsOf(text)), [], text);
  for (const text of [
    "LANG=sv app --lang sv",
    "cd /etc/monit",
    "ln -s /service/app.conf /etc/app.conf",
    "ln -s /srv/data /service/data",
    "/usr/bin/monit -I",
    "pm2-runtime app.js",
  ])
    assert.deepEqual(supervisedWork(stepsOf(text)), [], text);
});

for (const option of ["upperdir=/srv/b", "degraded", "noload", "norecovery", "barrier=0", "barrier=0x0"])
  test(`X6: a new mount with ${option} needs --force`, async () => {
    const yaml = yamlWith(`{filesystem: /dev/sdb, at: /srv/a, options: [noatime, ${option}]}`);
    const isTaken = async (isInForce: boolean, force: boolean) => {
      const [source, current] = [parseYaml("c.yaml", yaml), isInForce ? documentOf(yaml) : null];
      return (await withOutlivingChecks(verdictOf(yaml), source, current, undefined, undefined, force)).ok;
    };
    assert.deepEqual(
      [await isTaken(false, false), await isTaken(false, true), await isTaken(true, false)],
      [false, true, true],
    );
  });

test("a new unit that asks for a long stop is told that the default stopTimeout cuts it", async () => {
  for (const time of ["infinity", "1h", "15min", "2min 30s"])
    assert.match(await said(`TimeoutStopUSec=${time}\n`, "any"), /a move kills it after 10s; .*stopTimeout/);
  for (const time of ["1min 30s", "5s", "500ms"]) assert.equal(await said(`TimeoutStopUSec=${time}\n`), "");
  assert.equal(await said("TimeoutStopUSec=1h\n", "", ""), "");
});

test("G14: a package's unit that a new member brings up needs --force", async () => {
  const yaml = yamlOf("");
  async function judged(found: object, force: boolean) {
    const states = new Map([
      ["export.service", { ...stateOf("export.service", "", "/", "", new Map()), ...found }],
    ]);
    const source = parseYaml("c.yaml", yaml);
    const verdict = await withOutlivingChecks(
      verdictOf(yaml),
      source,
      null,
      async () => states,
      new Map(),
      force,
    );
    assert.match(JSON.stringify(verdict), /other\.service, which needs no lease.*PartOf=export\.service/);
    return verdict.ok;
  }
  assert.equal(await judged({ leftUnits: ["other.service"] }, false), false);
  assert.equal(await judged({ leftUnits: ["other.service"] }, true), true);
});

test("G14: a new unit with a real-time policy opens no login session", async () => {
  const start = (words: string) =>
    `ExecStart={ path=/x ; argv[]=${words} ; ignore_errors=no ; status=0/0 }\n`;
  const [fifo, su] = ["CPUSchedulingPolicy=1\n", start("/bin/su - app -c worker")];
  for (const shown of [fifo + su, `${fifo}PAMName=login\n`, start("chrt -f 5 su - app -c worker")])
    assert.match(await said(shown), /^refused: .*real-time.*setpriv/);
  for (const shown of [su, fifo + start("worker")]) assert.equal(await said(shown), "");
});

test("R15: a part belongs to one member of its group", () => {
  const { groups } = documentOf(yamlWith("{unit: a.service}, {unit: b.service}"));
  const parts = new Map([["migrate.service", stateOf("migrate.service", "", "/", "", new Map())]]);
  const states = new Map(
    ["a.service", "b.service"].map((unit) => [unit, stateOf(unit, `Names=${unit}`, "/", "", parts)]),
  );
  assert.match(sharedUnitFault(groups, groups[0]!, "b.service", states) ?? "", /only PartOf=a\.service/);
});

test("R15: a unit that requires another member's task follows that member", () => {
  const parts = new Map([
    ["migrate.service", stateOf("migrate.service", "Type=oneshot", "/", "", new Map())],
  ]);
  const states = new Map([
    ["a.service", stateOf("a.service", "Names=a.service", "/", "", parts)],
    ["b.service", stateOf("b.service", "Names=b.service\nRequires=migrate.service", "/", "", new Map())],
  ]);
  function faultIn(yaml: string) {
    const { groups } = documentOf(yaml);
    return sharedUnitFault(groups, groups.find(({ name }) => name === "web")!, "b.service", states);
  }
  assert.equal(faultIn(yamlWith("{unit: a.service}, {unit: b.service}")), null);
  for (const yaml of [
    yamlWith("{unit: b.service}, {unit: a.service}"),
    `${yamlWith("{unit: b.service}")}  - {name: other, members: [{unit: a.service}]}\n`,
  ])
    assert.match(faultIn(yaml) ?? "", /runs only with a\.service/);
});

test("G14: a new unit that hands work to a user's systemd or to at needs --force", async () => {
  const saidOf = (words: string) =>
    said(`ExecStart={ path=/x ; argv[]=${words} ; ignore_errors=no ; status=0/0 }\n`);
  for (const call of [
    "su - app -c systemd-run --user worker",
    "systemctl --user restart worker",
    "at -f /x 03:00",
    "sh -c if true; then at -f /x now + 1 minute; fi",
    "sh -c echo x | sudo -u app at teatime",
    "sh -c TZ=UTC at $WHEN",
  ])
    assert.match(await saidOf(call), /^refused: .*needs no lease.*--force/, call);
  for (const call of [
    "systemd-run --scope worker",
    "systemctl --user try-restart worker",
    "worker --mode batch",
    "sh -c exec worker --mode batch",
    "sh -c note started at 10",
  ])
    assert.equal(await saidOf(call), "", call);
});

test("IPsrcaddr is refused for an address member, and gets a warning where it is in force", async () => {
  const check = (ip: string, isInForce = false) => {
    const yaml = yamlWith(`{address: 10.0.0.104/24}, {ocf: IPsrcaddr, params: {ipaddress: ${ip}}}`);
    return withOutlivingChecks(
      verdictOf(yaml),
      parseYaml("c.yaml", yaml),
      isInForce ? documentOf(yaml) : null,
    );
  };
  assert.match(JSON.stringify(await check("10.0.0.104")), /"ok":false.*source: true in its place/);
  const kept = await check("10.0.0.104", true);
  assert.match(kept.ok ? kept.warnings.join() : "", /loses its own routes/);
  assert.ok((await check("10.0.0.105")).ok);
  for (const member of [
    "{ocf: IPsrcaddr, params: {ipaddress: 10.0.0.104}}",
    "{lsb: /etc/ha.d/resource.d/IPsrcaddr, args: [10.0.0.104]}",
  ]) {
    const yaml = `${yamlWith("{address: 10.0.0.104/24}")}\n  - {name: other, members: [${member}]}\n`;
    const verdict = await withOutlivingChecks(verdictOf(yaml), parseYaml("c.yaml", yaml), null);
    assert.match(JSON.stringify(verdict), /"ok":false.*source: true in its place/);
  }
});
