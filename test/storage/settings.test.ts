/** What the storage members read from /etc, and pass to exportfs. */
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { mountAtBoot } from "../../services/agents/storage/bootmounts.ts";
import { exportArguments } from "../../services/agents/storage/nfs.ts";

test("X5: fstab and enabled units are found if they would mount the disk or use its place", (t) => {
  const etc = mkdtempSync(join(tmpdir(), "leasehold-etc-"));
  t.after(() => rmSync(etc, { recursive: true }));
  const found = (fstab: string): string | null => {
    writeFileSync(join(etc, "fstab"), fstab);
    return mountAtBoot("LABEL=data", null, "/srv/my data", etc);
  };
  assert.equal(
    found("#x /srv/my\\040data xfs\n\nLABEL=data /mnt xfs ro,noauto\r\nLABEL=other /srv xfs"),
    null,
  );
  for (const line of [
    " LABEL=data\t/mnt xfs",
    "x /srv/my\\040data/",
    "LABEL=data /a xfs noauto,x-systemd.automount",
  ])
    assert.match(found(line) ?? "", /remove that line/);
  const units = join(etc, "systemd/system");
  mkdirSync(join(units, "local-fs.target.wants"), { recursive: true });
  writeFileSync(join(units, "mnt.mount"), "[Mount]\nWhat = LABEL=data\nWhere=/mnt\n");
  assert.equal(found(""), null);
  symlinkSync("../mnt.mount", join(units, "local-fs.target.wants/mnt.mount"));
  assert.match(found("") ?? "", /systemctl disable --now 'mnt.mount'/);
});

test("an export keeps its default fsid in every version", () => {
  assert.deepEqual(exportArguments({ path: "/srv/data", clients: ["fd00::/64"], options: "ro", fsid: "" }), [
    "rw,sync,no_subtree_check,ro,fsid=96b53e47e3fc7c29db4c5a4c6977decf",
    "[fd00::]/64:/srv/data",
  ]);
});
