import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { configuredMounts } from "../../services/agents/storage/bootmounts.ts";
import { mountStepOf } from "../../services/agents/storage/selfmounts.ts";

const stepIn = (script: string) => mountStepOf([["sh", "-c", script]]);

test("X5: a mount of a disk is found in its usual spellings", async () => {
  for (const script of [
    "mountpoint /a || /bin/mount LABEL=a /a",
    "if ! mount $DISK; then :; fi",
    "timeout 30 mount /a",
    "LC_ALL=C env mount /a",
    "$MOUNT $DISK /a",
    "said=`mount /a 2>&1`",
    "retry 3 mount /dev/sdb /a",
    "mount -L nfs /a",
    "mount -va",
    "mount -t xfs -o noatime $1 /a",
    "zpool import tank",
    "systemctl start /srv/app",
    "systemctl enable --now srv-app.mount",
    "$SYSTEMCTL reload-or-restart srv-app.automount",
    "M=srv-app.mount; systemctl start $M",
    'systemctl start "$(systemd-escape -p --suffix=mount /srv/app)"',
  ])
    assert.ok(await stepIn(script), script);
  assert.equal(await stepIn("/bin/systemctl start srv-app.mount; app"), "/bin/systemctl start srv-app.mount");
  assert.equal(await mountStepOf([["appctl", "up"]], [["umount", "/a"]]), "umount /a");
});

test("X5: a query, a message and a mount without a disk are not", async () => {
  for (const script of [
    "mount 2>/dev/null | grep /a",
    "MOUNT=/bin/mount",
    "die Cannot mount /a",
    'logger "no data; mount /a first"',
    "rclone mount a /b",
    "mount -B /a /b",
    "mount -o ro,bind /a /b",
    "mount -t hugetlbfs none /dev/hugepages",
    "mount nas:/a /a",
    "mount -o remount,rw /a",
    "/bin/systemctl start $TASK > /var/log/task 2>/dev/null",
    "systemctl is-active srv-app.mount && systemctl restart rsyslog",
  ])
    assert.equal(await stepIn(script), undefined, script);
  assert.equal(await mountStepOf([["mount", "--bind", "/a", "/b"]], [["umount", "/b"]]), undefined);
});

test("X5: a script is read wherever the command line names it", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "leasehold-mounts-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const script = join(folder, "start");
  writeFileSync(script, "#!/bin/sh\nmount /a\n", { mode: 0o644 });
  for (const command of [
    ["bash", "-e", script],
    ["bash", "-c", `${script} >>/var/log/a`],
    ["flock", "/a", script],
  ])
    assert.equal(await mountStepOf([command]), "mount /a");
});

test("X5: a command that mounts a member's disk or place at boot is found", async (t) => {
  const etc = mkdtempSync(join(tmpdir(), "leasehold-mounts-"));
  t.after(() => rmSync(etc, { recursive: true }));
  const files = {
    "systemd/system/multi-user.target.wants/san.service": "[Service]\nExecStart=-mount LABEL=san /mnt\n",
    "cron.d/san": "@reboot root mount /vault/\n",
    "rc3.d/S01san": 'AT=/vault\nmount -t xfs /dev/none "$AT"\n',
    "rc.local": "mount LABEL=other /other\n# mount /vault\nmount LABEL=san /vault\n",
  };
  for (const [name, text] of Object.entries({
    ...files,
    "rc3.d/K01san": "mount /vault",
    "rc3.d/S01off": "mount /vault",
    "rc3.d/S01late": "exit 0\nmount /vault",
    "cron.d/san.bak": files["cron.d/san"],
  })) {
    mkdirSync(dirname(join(etc, name)), { recursive: true });
    writeFileSync(join(etc, name), text, { mode: name.endsWith("off") ? 0o644 : 0o755 });
  }
  const found = await configuredMounts(
    "LABEL=san",
    { at: "/vault", disk: null, image: null },
    () => assert.fail(),
    etc,
  );
  assert.deepEqual(
    found.map(({ remedy }) => remedy?.split(" mounts ")[0]),
    Object.keys(files).map((name) => join(etc, name)),
  );
});
