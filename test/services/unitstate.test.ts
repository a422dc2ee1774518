/** Parses verbatim output of systemctl 252. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { foreignUnit, missingUnit, whyEnded } from "../../services/agents/unit.ts";
import { behindDaemon, describeOrderingCycle } from "../../services/agents/unitorder.ts";
import {
  allPartsOf,
  paragraphsOf,
  partsOf,
  slicePath,
  stateOf,
  type UnitState,
} from "../../services/agents/unitstate.ts";

const END = "ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=0 ; code=(null) ; status=0/0 }";
const SAID = String.raw`ExecStart={ path=/bin/sh ; argv[]=/bin/sh -c f() { true; }

LoadState=not-found
exec sleep 1000 ; ${END}
Slice=system.slice
Id=blank.service
LoadState=loaded
ActiveState=inactive
UnitFileState=static

ExecStart={ path=/bin/true ; argv[]=/bin/true ; ${END}
ExecStart={ path=/bin/false ; argv[]=/bin/false ; ${END}
Id=all.service
Wants="part@a\\x2db.service" other.service
ConsistsOf="part@a\\x2db.service"
LoadState=loaded
ActiveState=active
DropInPaths="/etc/systemd/system/a\\x2db.service.d/zz-leasehold.conf"
`;

const read = (unit: string, said: string, root = "/"): UnitState =>
  stateOf(unit, said, "/sys/fs/cgroup", root, new Map());

test("the advice to disable a unit does not take away the alias by which the document names it", () => {
  const state = read(
    "red.service",
    "Names=redis.service red.service\nLoadState=loaded\nUnitFileState=enabled",
  );
  assert.match(
    foreignUnit("red.service", state, false) ?? "",
    /write unit: redis\.service in the document, .*systemctl disable redis\.service$/,
  );
});

test("blank lines in a command do not split its unit's paragraph", () => {
  const said = paragraphsOf(["blank.service", "all.service"], SAID);
  const [blank, all] = [...said].map(([unit, output]) => read(unit, output));
  assert.deepEqual([blank?.loaded, blank?.active, blank?.file], [true, "inactive", "static"]);
  assert.match(blank?.command ?? "", /sh -c f\(\) \{ true; \} LoadState=not-found exec sleep 1000 ;/);
  assert.deepEqual([all?.loaded, all?.active], [true, "active"]);
});

test("names that systemctl quotes are the names of units and files", () => {
  const said = paragraphsOf(["blank.service", "all.service"], SAID).get("all.service") ?? "";
  assert.deepEqual(partsOf(said), [String.raw`part@a\x2db.service`]);
  assert.deepEqual(read("all.service", said).dropIns, [
    String.raw`/etc/systemd/system/a\x2db.service.d/zz-leasehold.conf`,
  ]);
});

test("the cgroup of a unit that has not run yet is where systemd will make it", () => {
  const at = (id: string, slice = "system.slice", root = "/"): string =>
    read(id, `Id=${id}\nSlice=${slice}\nControlGroup=`, root).cgroup;
  assert.equal(at("nginx.service"), "/sys/fs/cgroup/system.slice/nginx.service");
  assert.equal(at("memory.service"), "/sys/fs/cgroup/system.slice/_memory.service");
  assert.equal(at("memoryd.service"), "/sys/fs/cgroup/system.slice/memoryd.service");
  assert.equal(at("_x.service", "io-fast.slice"), "/sys/fs/cgroup/_io.slice/io-fast.slice/__x.service");
  assert.equal(at("a.service", "-.slice", "/lxc/one"), "/sys/fs/cgroup/lxc/one/a.service");
});

test("a slice's folder lies in those its name is made of", () => {
  assert.equal(slicePath("system.slice"), "/system.slice");
  assert.equal(slicePath("a-b.slice"), "/a.slice/a-b.slice");
  assert.equal(slicePath("-.slice"), "");
});

test("a unit that refreshes what it is made of has not ended", () => {
  assert.equal(whyEnded(read("a.service", "ActiveState=refreshing\nResult=success")), null);
});

test("a masked unit is called so, with the way out of it", () => {
  const masked = read("a.service", "LoadState=masked\nUnitFileState=masked");
  assert.equal(
    foreignUnit("a.service", masked, false),
    "the unit a.service is masked; run: systemctl unmask a.service",
  );
  assert.match(missingUnit("a.service", { ...masked, file: "masked-runtime" }) ?? "", /unmask --runtime a/);
  assert.match(missingUnit("a.service", read("a.service", "LoadState=not-found")) ?? "", /is not known/);
});

test("a unit waits for the daemon also where others stand between them", async () => {
  const waits: Record<string, readonly string[]> = {
    "direct.service": ["basic.target", "multi-user.target"],
    "far.service": ["database.service"],
    "database.service": ["storage.service"],
    "storage.service": ["graphical.target", "far.service"],
    "usual.service": ["network-online.target", "other.service"],
    "other.service": ["usual.service", "system.slice"],
  };
  const of = (units: readonly string[]) => new Map(units.map((unit) => [unit, { after: waits[unit] ?? [] }]));
  const units = ["direct.service", "far.service", "usual.service"];
  const behind = await behindDaemon(of(units), async (more) => of(more));
  assert.deepEqual(
    units.filter((unit) => behind.has(unit)),
    ["direct.service", "far.service"],
  );
  assert.match(
    describeOrderingCycle("direct.service", { after: waits["direct.service"]! }) ?? "",
    /take multi-user.target out/,
  );
  assert.equal(describeOrderingCycle("usual.service", { after: waits["usual.service"]! }), null);
});

test("R15: an instance that a generator has linked into its umbrella is not enabled at boot", () => {
  const unit = "postgresql@15-main.service";
  const said = (by: string) =>
    foreignUnit(unit, read(unit, `LoadState=loaded\nUnitFileState=enabled-runtime\nWantedBy=${by}`), false);
  assert.equal(said("postgresql.service"), null);
  assert.match(said("multi-user.target") ?? "", /is enabled/);
});

test("a service that a unit upholds and stops is its part", () => {
  assert.deepEqual(partsOf("Upholds=a.service b.service\nConsistsOf=a.service"), ["a.service"]);
});

test("G14: a timer's job and the instances named after it are parts, and what the machine uses too is none", () => {
  const outputs = new Map(
    Object.entries({
      "app.service": "Names=app.service\nWants=dump.timer rotate.timer",
      "dump.timer": "Triggers=dump.service",
      "dump.service": "Id=dump.service\nTriggeredBy=dump.timer\nOnFailure=full@dump.service mail.service",
      "rotate.timer": "Triggers=logrotate.service",
      "logrotate.service": "TriggeredBy=rotate.timer logrotate.timer",
      "logrotate.timer": "WantedBy=timers.target",
    }),
  );
  assert.deepEqual(allPartsOf("app.service", outputs), [
    "dump.timer",
    "rotate.timer",
    "dump.service",
    "full@dump.service",
  ]);
});

test("a unit that is frozen through a slice is thawed from the top", () => {
  const frozenBy = (state: string) =>
    stateOf("a.service", `FreezerState=${state}\nSlice=app-web.slice\n`, "/", "", new Map()).frozenBy;
  assert.deepEqual(frozenBy("running"), []);
  assert.deepEqual(frozenBy("frozen"), ["a.service"]);
  assert.deepEqual(frozenBy("frozen-by-parent"), ["app.slice", "app-web.slice", "a.service"]);
});
