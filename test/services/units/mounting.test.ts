/** What keeps systemd from mounting a member's disk, or starting a unit without it (X5, X6). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { resourceSpecOf } from "../../../services/resources.ts";
import { groupWith } from "../resources/documents.ts";
import { built, has, machine, newDriver, until } from "./machine.ts";

test("X5: no unit gets a member's mount by a line with noauto, until the document drops that member", async () => {
  const group = groupWith("{filesystem: tmpfs, type: tmpfs, at: /srv/shared}");
  assert.ok(group.members[0]?.type === "resource");
  await machine.write("/etc/fstab", "tmpfs /srv/shared/ tmpfs noauto\n");
  const driver = newDriver();
  assert.equal((await driver.ask("probe", { spec: resourceSpecOf(group, group.members[0], 0) })).value, null);
  const shown = () => machine.run(["systemctl", "show", "--property=FragmentPath", "srv-shared.mount"]);
  await until("the reload", async () => (await shown()).includes("generator"));
  const job = "systemd-run --wait -p RequiresMountsFor=/srv/shared true";
  assert.equal((await machine.tryRun(["sh", "-c", `${job} || findmnt /srv/shared`])).status, 1);
  await driver.ask("reserve", { unit: "demo.service" });
  assert.match(await machine.run(["sh", "-c", `${job} && findmnt /srv/shared`]), /tmpfs/);
});

test("X5: a task that mounts is found at the end of a chain of units", async () => {
  const write = (unit: string, text: string) => machine.write(`/etc/systemd/system/${unit}`, text);
  await write("attach.service", "[Service]\nRemainAfterExit=yes\nExecStart=mount /dev/sdc /srv/c\n");
  await write("store.target", "[Unit]\nRequires=attach.service\n");
  await write("chained.service", "[Unit]\nRequires=store.target\n[Service]\nExecStart=true\n");
  await machine.run(["systemctl", "daemon-reload"]);
  const stepOf = async (unit: string) => (await newDriver().ask("needed-mount", { unit })).value ?? null;
  assert.deepEqual(
    [await stepOf("chained.service"), await stepOf("demo.service")],
    ["mount /dev/sdc /srv/c", null],
  );
});

test("X5: a disk on demand is found behind the units that a unit requires", async () => {
  await machine.write("/etc/fstab", "/a.img /srv/my-db ext4 noauto\n/b.img /srv/b ext4 noauto\n");
  const write = (name: string, lines: string) =>
    machine.write(`/etc/systemd/system/${name}.service`, `[Unit]\n${lines}\n[Service]\nExecStart=true\n`);
  await write("inner", "RequiresMountsFor=/srv/my-db\n[Service]\nExecStartPre=sh /run/attach");
  await machine.write("/run/attach", "mount /dev/sdc /srv/c\n");
  await write("outer", "Requires=inner.service\nAfter=srv-b.mount");
  await machine.run(["systemctl", "daemon-reload"]);
  assert.deepEqual((await newDriver().ask("mounts", { unit: "outer.service" })).value, [
    "/srv/my-db",
    "mount /dev/sdc /srv/c",
  ]);
});

test("X5: systemd checks no member's disk, and a boot survives its line in fstab", async () => {
  const group = groupWith("{filesystem: LABEL=san, at: /srv/san}");
  assert.ok(group.members[0]?.type === "resource");
  await machine.write("/etc/fstab", "LABEL=san /srv/san ext4 defaults 0 2\n");
  await newDriver().ask("probe", { spec: resourceSpecOf(group, group.members[0], 0) });
  const fsck = await machine.run([
    "systemd-escape",
    "-p",
    "--template=systemd-fsck@.service",
    "/dev/disk/by-label/san",
  ]);
  for (const unit of [fsck.trim(), "srv-san.mount"])
    assert.match(
      await machine.run(["cat", `/etc/systemd/system/${unit}.d/zz-leasehold.conf`]),
      /^Condition/m,
    );
});

test("X5: a place is free again when its line names another disk", async () => {
  const group = groupWith("{filesystem: /run/shared.img, at: /srv/image}");
  assert.ok(group.members[0]?.type === "resource");
  const [driver, spec] = [newDriver(), resourceSpecOf(group, group.members[0], 0)];
  await machine.write("/run/shared.img", "");
  for (const [source, isBlocked] of [
    ["/run/shared.img", true],
    ["tmpfs", false],
  ] as const) {
    await machine.write("/etc/fstab", `${source} /data auto noauto\n`);
    await driver.ask("probe", { spec });
    assert.equal(await has("/etc/systemd/system/data.mount.d"), isBlocked);
    await machine.run(["systemctl", "daemon-reload"]);
  }
});

test("X5: no step of a service runs while it would mount a member's disk, enabled or not", async () => {
  const group = groupWith("{filesystem: /run/vault.img, at: /srv/vault}");
  assert.ok(group.members[0]?.type === "resource");
  const [driver, spec] = [newDriver(), resourceSpecOf(group, group.members[0], 0)];
  await machine.write("/run/vault.img", "");
  await machine.write("/etc/fstab", "/run/vault.img /mnt/old ext4 nofail\n");
  await machine.write(
    "/etc/systemd/system/attach.service",
    "[Service]\nType=oneshot\nExecStart=-sh /run/attach\n",
  );
  for (const line of ["mount /run/vault.img /srv/vault", "mount -av", "mount /mnt/old", ""]) {
    await machine.write("/run/attach", `#!/bin/sh\n: >/run/checked\n${line}\n`);
    // The second probe must not take the drop-in for a member's.
    for (const _ of [1, 2]) await driver.ask("probe", { spec });
    const backup = "systemd-run --wait -p Requires=attach.service -p After=attach.service true";
    const { status } = await machine.tryRun(["sh", "-ec", `systemctl daemon-reload; ${backup}`]);
    assert.deepEqual([await has("/run/checked"), status === 0], [line === "", line === ""], line);
    assert.match(
      String((await driver.ask("jobs", { spec })).value),
      line ? /^attach.service cannot start/ : /^$/,
    );
  }
});

test("X5: a job that the boot may require is only skipped", async () => {
  const group = groupWith("{filesystem: LABEL=early, at: /srv/early}");
  assert.ok(group.members[0]?.type === "resource");
  const text = "[Unit]\nDefaultDependencies=no\n[Service]\nType=oneshot\nExecStart=mount LABEL=early /mnt\n";
  await machine.write("/etc/systemd/system/early.service", text);
  await newDriver().ask("probe", { spec: resourceSpecOf(group, group.members[0], 0) });
  const { status } = await machine.tryRun(["sh", "-ec", "systemctl daemon-reload; systemctl start early"]);
  assert.equal(status, 0);
});

test("X5: mount -a blocks no package's unit, and another only while the line lasts", async () => {
  const group = groupWith("{filesystem: LABEL=absent, at: /srv/absent}");
  assert.ok(group.members[0]?.type === "resource");
  const [driver, spec] = [newDriver(), resourceSpecOf(group, group.members[0], 0)];
  const text = "[Service]\nExecStart=mount -a\n[Install]\nWantedBy=multi-user.target\n";
  await machine.write("/etc/systemd/system/late.service", text);
  await machine.write("/run/systemd/system/login.service", `${text}Alias=san.service\n`);
  await machine.run(["systemctl", "enable", "login"]);
  for (const [line, blocked] of [
    ["LABEL=absent /srv/absent ext4 nofail", ["late.service"]],
    ["", []],
  ] as const) {
    await machine.write("/etc/fstab", `LABEL=other /other ext4 nofail\n${line}\n`);
    await driver.ask("probe", { spec });
    const texts = (await driver.ask("jobs", { spec })).value as string[];
    assert.deepEqual(
      texts.map((each) => each.split(" ")[0]),
      blocked,
    );
  }
});

test("X5: a daemon in a sandbox names the setting", async () => {
  const script = `import("${built}/services/agents/storage/sandbox.js")
    .then((found) => found.whySandboxed()).catch(String).then(console.log)`;
  for (const [setting, said] of [
    ["Nice=0", /^null/],
    ["ProtectSystem=yes", /remove PrivateTmp=/],
    ["PrivateDevices=yes", /^Error.*remove PrivateDevices=/],
    ["CapabilityBoundingSet=~CAP_SYS_PTRACE", /^Error.*CAP_SYS_PTRACE/],
  ] as const)
    assert.match(await machine.run(["systemd-run", "-qPp", setting, process.execPath, "-e", script]), said);
});

test("X6: nobody starts a unit on the holder while its disk's place is a bare folder", async () => {
  const [driver, unit, at] = [newDriver(), "writer.service", "/srv/100% $data"];
  await machine.write(`/etc/systemd/system/${unit}`, "[Service]\nExecStart=/bin/sleep 999\n");
  const shell = (script: string) => machine.run(["sh", "-c", script, at]);
  const state = async () => (await shell(`systemctl show --value -pActiveState ${unit}`)).trim();
  await shell('mkdir -p "$0"; mount -t tmpfs disk "$0"');
  await driver.ask("reserve", { unit, mounts: [at] });
  assert.equal((await driver.ask("start", { unit })).ok, true);
  await shell(`systemctl stop ${unit}; umount "$0"; systemctl start ${unit}; true`);
  assert.equal(await state(), "inactive");
  await driver.ask("reserve", { unit, mounts: [at, "/srv/added"] });
  await shell(`mount -t tmpfs disk "$0"; systemctl start ${unit}`);
  assert.equal(await state(), "active");
  assert.equal((await driver.ask("stop")).value, null);
});

test("X5: a start waits for a mount above its place that systemd has queued", async (t) => {
  await machine.write("/etc/fstab", "tmpfs /srv/late tmpfs nofail,x-systemd.requires=checking.service\n");
  await machine.write(
    "/etc/systemd/system/checking.service",
    "[Service]\nType=oneshot\nExecStart=sleep 999\n",
  );
  await machine.run(["sh", "-c", "systemctl daemon-reload; systemctl start --no-block srv-late.mount"]);
  t.after(() => machine.run(["systemctl", "stop", "srv-late.mount", "checking"]));
  const run = `async ([program, ...args]) =>
    ({ status: 0, output: String(require("child_process").execFileSync(program, args)) })`;
  const waitFor = (source: string, at: string) =>
    machine.run([
      process.execPath,
      "-e",
      `const run = ${run};
      import("${built}/services/agents/storage/latemounts.js")
        .then((late) => late.awaitMountsAbove("${source}", "${at}", { timeout: 1000, warn() {}, run }))
        .then(() => "free", String).then(console.log)`,
    ]);
  for (const member of [
    "filesystem: tmpfs, type: tmpfs, at: /srv/late/db",
    "ocf: Filesystem, params: {device: tmpfs, fstype: tmpfs, directory: /srv/late/db}",
  ]) {
    const hasty = groupWith(`{${member}, startTimeout: 10s}`);
    assert.ok(hasty.members[0]?.type === "resource");
    const [starter, spec] = [newDriver(), resourceSpecOf(hasty, hasty.members[0], 0)];
    assert.match(String((await starter.ask("start", { spec })).value), /yet to mount \/srv\/late;/);
    await starter.ask("stop", { name: spec.name });
  }
  await machine.run(["ln", "-s", "late/db", "/srv/linked"]);
  assert.match(await waitFor("LABEL=db", "/srv/linked"), /yet to mount \/srv\/late;/);
  assert.match(await waitFor("/srv/late", "/srv/bound"), /yet to mount \/srv\/late;/);
  assert.match(await waitFor("LABEL=db", "/srv/later"), /^free/);
  await machine.write("/etc/systemd/system/checking.service", "[Service]\nType=oneshot\nExecStart=true\n");
  await machine.run(["sh", "-c", "systemctl stop srv-late.mount checking; systemctl daemon-reload"]);
  const group = groupWith("{filesystem: tmpfs, type: tmpfs, at: /srv/late/db}");
  assert.ok(group.members[0]?.type === "resource");
  const spec = resourceSpecOf(group, group.members[0], 0);
  const objection = async () => JSON.stringify((await newDriver().ask("probe", { spec })).value);
  assert.match(await objection(), /yet to mount \/srv\/late;/, "the boot has missed it");
  await machine.run(["systemctl", "start", "srv-late.mount"]);
  assert.equal(await objection(), "null");
  assert.match(await waitFor("LABEL=db", "/srv/late/db"), /^free/);
});

test("X5: a mount above a member that is masked, or whose condition fails, is not missed", async () => {
  await machine.write("/etc/fstab", "tmpfs /srv/masked tmpfs nofail\ntmpfs /srv/unmet tmpfs nofail\n");
  await machine.run(["mkdir", "/etc/systemd/system/srv-unmet.mount.d"]);
  await machine.write(
    "/etc/systemd/system/srv-unmet.mount.d/if.conf",
    "[Unit]\nConditionPathExists=/absent\n",
  );
  await machine.run(["sh", "-c", "systemctl mask srv-masked.mount; systemctl start srv-unmet.mount"]);
  for (const at of ["/srv/masked", "/srv/unmet", "/var/lib/machines"]) {
    const group = groupWith(`{filesystem: tmpfs, type: tmpfs, at: ${at}/db}`);
    assert.ok(group.members[0]?.type === "resource");
    const spec = resourceSpecOf(group, group.members[0], 0);
    assert.equal((await newDriver().ask("probe", { spec })).value, null, at);
  }
});

test("X5: no unit has a line with noauto mounted over a member", async () => {
  await machine.write("/etc/fstab", "tmpfs /srv/spare tmpfs noauto\n");
  await machine.run(["sh", "-c", "mkdir -p /srv/spare/db; systemctl daemon-reload"]);
  const group = groupWith("{filesystem: tmpfs, type: tmpfs, at: /srv/spare/db}");
  assert.ok(group.members[0]?.type === "resource");
  const driver = newDriver();
  const spec = resourceSpecOf(group, group.members[0], 0);
  assert.equal((await driver.ask("start", { spec })).value, null);
  const job = ["systemd-run", "--wait", "-pRequires=srv-spare.mount", "-pAfter=srv-spare.mount", "true"];
  assert.match(driver.troubles.join(), /a mount of \/srv\/spare would hide \/srv\/spare\/db/);
  assert.notEqual((await machine.tryRun(job)).status, 0, "it would work on the bare folder");
  assert.notEqual((await machine.tryRun(["mountpoint", "/srv/spare"])).status, 0);
  assert.equal((await driver.ask("stop", { name: spec.name })).value, null);
  await machine.run(job);
});
