/** What a member can make systemd start, beside its parts (G14). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { unitsStartedBy, waitsForItsUnit } from "../../services/agents/delegation/askedunits.ts";
import { stepsOf, withoutStart } from "../../services/agents/delegation/texts.ts";
import { type Reached, walkFrom } from "../../services/agents/reach.ts";
import { allPartsOf, listProperty, stateOf, steadyPartsOf } from "../../services/agents/unitstate.ts";

const TASK = "Type=oneshot";
const SERVER = "Type=simple";
const AT_BOOT = "WantedBy=multi-user.target";
const PACKAGED = "FragmentPath=/usr/lib/systemd/system/any.service";
const TIMER = { "app.service": "Wants=job.timer", "job.timer": "Triggers=job.service" };

/** Each unit's properties are separated by commas. `Calls=` and `StopCalls=` stand for its commands. */
function reachOf(units: Readonly<Record<string, string>>) {
  const texts = new Map(
    Object.entries(units).map(([unit, text]) => [
      unit,
      [`Id=${unit}`, `Names=${unit}`, "LoadState=loaded", ...text.split(", ")].join("\n"),
    ]),
  );
  const known = new Map<string, Reached>(
    [...texts].map(([unit, text]) => {
      const [calls, stopCalls] = [listProperty(text, "Calls"), listProperty(text, "StopCalls")];
      return [unit, { ...stateOf(unit, text, "", "", new Map()), calls, stopCalls, delegates: false }];
    }),
  );
  const steady = steadyPartsOf("app.service", texts);
  const onDemand = allPartsOf("app.service", texts).filter((each) => !steady.includes(each));
  const member = { ...known.get("app.service")!, family: { steady, onDemand } };
  const found = walkFrom(member, known, (unit) => unit === "member.service");
  return Object.fromEntries(Object.entries(found).filter(([, names]) => names.length > 0));
}

const SCENES: readonly (readonly [string, Record<string, string>, object])[] = [
  ["a timer's job is a part", { ...TIMER, "job.service": `${TASK}, Wants=member.service app.service` }, {}],
  [
    "a server that a failure starts is refused, whatever its name",
    { "app.service": "OnFailure=sorry@app.service", "sorry@app.service": SERVER },
    { furtherJobs: ["sorry@app.service"] },
  ],
  [
    "a report is named, unless it is an instance for the unit",
    {
      "app.service": "OnFailure=mail.service tell@app.service reboot.target",
      "mail.service": TASK,
      "tell@app.service": `${TASK}, OnFailure=tell@tell@app.service`,
    },
    { leftUnits: ["mail.service"] },
  ],
  [
    "a report that starts a server is refused",
    {
      "app.service": "OnFailure=tell@app.service",
      "tell@app.service": `${TASK}, Calls=sorry.service`,
      "sorry.service": SERVER,
    },
    { furtherJobs: ["tell@app.service"] },
  ],
  [
    "a timer behind a task is refused, by the name of that task",
    {
      ...TIMER,
      "app.service": "Wants=setup.service, After=setup.service",
      "setup.service": `${TASK}, Wants=job.timer`,
      "job.service": TASK,
    },
    { furtherJobs: ["setup.service"] },
  ],
  [
    "such a timer is a part once its task is one",
    {
      ...TIMER,
      "app.service": "Wants=setup.service, ConsistsOf=setup.service",
      "setup.service": `${TASK}, Wants=job.timer`,
      "job.service": TASK,
    },
    {},
  ],
  [
    "a package's task is named, and the machine's own units are harmless",
    {
      "app.service":
        "Wants=keygen.service log.service db@main.service network-online.target, After=keygen.service",
      "db@main.service": `${SERVER}, WantedBy=app.service log.service`,
      "keygen.service": `${TASK}, ${PACKAGED}, Wants=trim.timer`,
      "trim.timer": "Triggers=trim.service, WantedBy=timers.target",
      "log.service": `${SERVER}, ${AT_BOOT}`,
    },
    { leftUnits: ["keygen.service"] },
  ],
  [
    "what follows a task that is a part belongs to the start",
    {
      "app.service": "Wants=one.service, ConsistsOf=one.service",
      "one.service": `${TASK}, OnSuccess=two.service`,
      "two.service": TASK,
    },
    { furtherJobs: ["two.service"] },
  ],
  [
    "a task of the boot is named if each start runs it again",
    {
      "app.service": "Requires=migrate.service firewall.service",
      "migrate.service": `${TASK}, ${AT_BOOT}`,
      "firewall.service": `${TASK}, ${AT_BOOT}, RemainAfterExit=yes`,
    },
    { leftUnits: ["migrate.service"] },
  ],
  [
    "what a job calls, needs or leaves to another unit is refused",
    {
      ...TIMER,
      "job.service": `${TASK}, Calls=a.service, Requires=b.service, OnSuccess=c.service, OnFailure=d.service`,
      ...Object.fromEntries([..."abcd"].map((name) => [`${name}.service`, TASK])),
    },
    { furtherJobs: ["b.service", "a.service", "c.service", "d.service"] },
  ],
  [
    "a task of the site is refused, also one that is over when the unit runs",
    {
      "app.service":
        "Wants=beside.service lasting.service first.service, After=lasting.service first.service",
      "beside.service": TASK,
      "lasting.service": `${TASK}, RemainAfterExit=yes, MainPID=0`,
      "first.service": TASK,
    },
    { furtherJobs: ["beside.service", "lasting.service", "first.service"] },
  ],
  [
    "a job's next step that is enabled is named",
    { ...TIMER, "job.service": `${TASK}, OnSuccess=next.service`, "next.service": `${TASK}, ${AT_BOOT}` },
    { bootStarters: ["next.service"] },
  ],
  [
    "a server behind a slice or a mount is refused, and systemd's check of that disk is not",
    {
      ...TIMER,
      "app.service": "Wants=job.timer, Requires=shop.slice",
      "shop.slice": "Wants=a.service",
      "job.service": `${TASK}, Requires=opt.mount`,
      "opt.mount": "Wants=b.service, Requires=systemd-fsck@sdb.service dev-sdb.device",
      "a.service": `${SERVER}, WantedBy=shop.slice`,
      "b.service": SERVER,
    },
    { furtherJobs: ["a.service", "b.service"] },
  ],
  [
    "a package's server is refused for a unit of the site, also while it runs",
    { "app.service": "Requires=db.service", "db.service": `${SERVER}, ${PACKAGED}, ActiveState=active` },
    { furtherJobs: ["db.service"] },
  ],
  [
    "between packages, a task beside the start is named, and a helper's timer is refused",
    {
      ...TIMER,
      "app.service": `Wants=warm.service helper.service, ${PACKAGED}`,
      "warm.service": `${TASK}, ${PACKAGED}`,
      "helper.service": `${SERVER}, ${PACKAGED}, Wants=job.timer`,
      "job.service": TASK,
    },
    { furtherJobs: ["helper.service"], leftUnits: ["warm.service", "helper.service"] },
  ],
  [
    "a task behind a target that the unit does not await is refused",
    {
      "app.service": "Wants=all.target",
      "all.target": "Wants=a.service, After=a.service",
      "a.service": TASK,
    },
    { furtherJobs: ["all.target"] },
  ],
  [
    "a server that a stop command starts is refused",
    { "app.service": "StopCalls=sorry.service", "sorry.service": SERVER },
    { furtherJobs: ["sorry.service"] },
  ],
  [
    "what systemd adds to a job is harmless",
    { ...TIMER, "job.service": `${TASK}, Wants=modprobe@loop.service systemd-journald-sync@app.service` },
    {},
  ],
  [
    "a Quadlet's volume is harmless",
    {
      "app.service": "Requires=data-volume.service",
      "data-volume.service": `${TASK}, ExecStart={ argv[]=/usr/bin/podman volume create data ; ignore_errors=no }`,
    },
    {},
  ],
  [
    "a job that is enabled is named",
    { ...TIMER, "job.service": `${TASK}, ${AT_BOOT}` },
    { bootStarters: ["job.service"] },
  ],
  [
    "a timer that is enabled is named",
    { ...TIMER, "job.timer": "Triggers=job.service, WantedBy=timers.target", "job.service": TASK },
    { bootStarters: ["job.timer"] },
  ],
  [
    "the boot's own timer of a job is named",
    {
      ...TIMER,
      "job.service": `${TASK}, TriggeredBy=job.timer daily.timer`,
      "daily.timer": "Triggers=job.service, WantedBy=timers.target",
    },
    { bootStarters: ["daily.timer"] },
  ],
  [
    "a package's server behind a socket that is no part is named",
    {
      "app.service": `Requires=db.socket, ${PACKAGED}`,
      "db.socket": "Triggers=db.service",
      "db.service": `${SERVER}, ${PACKAGED}`,
    },
    { leftUnits: ["db.service"] },
  ],
  [
    "a server of the site that a unit wants is refused",
    { "app.service": "Wants=worker.service", "worker.service": SERVER },
    { furtherJobs: ["worker.service"] },
  ],
  [
    "a part task's report of its success is free",
    {
      "app.service": "Wants=mig.service, After=mig.service, ConsistsOf=mig.service",
      "mig.service": `${TASK}, OnSuccess=tell@mig.service`,
      "tell@mig.service": TASK,
    },
    {},
  ],
  [
    "another member's unit is named if the start waits for it behind a target",
    {
      "app.service": "Wants=ready.target, After=ready.target",
      "ready.target": "Wants=member.service, After=member.service",
    },
    { awaited: ["member.service"] },
  ],
];

for (const [title, units, expected] of SCENES)
  test(`G14: ${title}`, () => assert.deepEqual(reachOf(units), expected));

test("G14: of a script for start and stop, all counts for the stop that is not only the start's", () => {
  const script = `#!/bin/sh
do_start() {
  systemctl start cache
}
do_stop() { systemctl start flush; }
case "$1" in
  start|master)
    case $2 in *) do_start ;; esac
    systemctl start warm ;;
  restart|force-reload) systemctl start again ;;
  stop|backup) do_stop; systemctl start --no-block sorry ;;
esac
if [ "$1" = stop ]; then systemctl start note; fi`;
  const started = (start: string, stop: string) =>
    unitsStartedBy(stepsOf(withoutStart(script, [start], [stop]))).map((unit) => unit.split(".")[0]);
  assert.deepEqual(started("start", "stop"), ["flush", "sorry", "note"]);
  assert.deepEqual(started("master", "backup"), ["flush", "sorry", "note"]);
  assert.ok(started("start", "restart").includes("again"));
});

test("systemd-run lasts as long as its program with each option that attaches it", () => {
  const waits = (options: string) => waitsForItsUnit(["systemd-run", ...options.split(" "), "dump"]);
  for (const options of ["--wait", "-qP", "-T", "-vt", "--pty-late", "--same-root-dir --pipe", "--scope"])
    assert.equal(waits(options), true, options);
  for (const options of ["-q", "-u Test", "-pType=exec"]) assert.equal(waits(options), false, options);
});
