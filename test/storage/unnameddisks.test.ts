/** A disk that is mounted while a group starts, and that no member names (X12). */
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { mountedAtBoot } from "../../services/agents/storage/bootmounts.ts";
import { type Mount, mountIn } from "../../services/agents/storage/mounts.ts";
import { type UnnamedDisk, UnnamedDisks } from "../../services/agents/storage/unnameddisks.ts";
import type { ResourceSpec, ServiceSpec } from "../../services/port.ts";
import { resourceSpecOf } from "../../services/resources.ts";
import { groupWith } from "../services/resources/documents.ts";

const UNIT: ServiceSpec = { type: "unit", name: "web.app", unit: "app.service", startTimeout: 30_000 };
const mountOf = (at: string, number = "4001:16", rest = "rw - ext4"): Mount =>
  mountIn(`30 1 ${number} / ${at} ${rest} /dev/shared rw`);

function resourceOf(member: string): ResourceSpec {
  const group = groupWith(member);
  assert.ok(group.members[0]?.type === "resource");
  return { ...resourceSpecOf(group, group.members[0], 0), name: "db.data" };
}

function node(t: TestContext) {
  const runtimeDirectory = mkdtempSync(join(tmpdir(), "leasehold-unnamed-"));
  const daemons: UnnamedDisks[] = [];
  t.after(() => {
    for (const each of daemons) each.close();
    rmSync(runtimeDirectory, { recursive: true });
  });
  const state = { now: 0, isInUse: false, table: [mountOf("/", "8:1")], said: [] as readonly UnnamedDisk[] };
  const boot = (): UnnamedDisks => {
    const deps = {
      runtimeDirectory,
      now: () => state.now,
      onTrouble: (_: string, text: string) => assert.fail(text),
      onUnnamedDisks: (said: readonly UnnamedDisk[]) => void Object.assign(state, { said }),
      isInUse: () => state.isInUse,
    };
    const disks = new UnnamedDisks(deps, () => state.table);
    daemons.push(disks);
    return disks;
  };
  const mounts =
    (...more: Mount[]) =>
    async (): Promise<void> => {
      state.now += 1000;
      state.table = [...state.table, ...more];
    };
  return { state, boot, mounts };
}

test("X12: the group's last stop fails until the disk is unmounted, also for the next daemon", async (t) => {
  const { state, boot, mounts } = node(t);
  const first = boot();
  await first.during(UNIT, mounts(mountOf("/srv/app")));
  assert.match(state.said[0]?.text ?? "", /^\/dev\/shared was mounted at \/srv\/app while web started/);
  // An earlier member may still unmount it.
  state.isInUse = true;
  first.require("web.app");
  state.isInUse = false;
  assert.throws(() => first.require("web.other"), { cause: "found-active" });
  first.close();
  state.said = [];
  const next = boot();
  assert.deepEqual([state.said.length, next.unstopped([])], [1, ["web.app"]]);
  state.table = [mountOf("/", "8:1"), mountOf("/mnt")];
  assert.throws(() => next.require("web.app"), /umount \/mnt/);
  state.table = [mountOf("/", "8:1")];
  next.require("web.app");
  assert.deepEqual([state.said, next.unstopped([])], [[], []]);
});

test("X12: a mount after the start's end counts within startTimeout, and no later one", async (t) => {
  const { state, boot, mounts } = node(t);
  const disks = boot();
  await disks.during(UNIT, mounts());
  await disks.during({ ...UNIT, name: "late.app", startTimeout: 1 }, mounts());
  await mounts(mountOf("/srv/app"))();
  disks.require("late.app");
  assert.throws(() => disks.require("web.app"));
  assert.deepEqual(
    state.said.map(({ group }) => group),
    ["web"],
  );
});

test("X12: neither a restart in place nor another group's agent hides a mount", async (t) => {
  const { state, boot, mounts } = node(t);
  const first = boot();
  await first.during(UNIT, mounts());
  first.close();
  await boot().during(resourceOf("{ocf: my:slow}"), mounts(mountOf("/srv/app")));
  assert.deepEqual(
    state.said.map(({ group }) => group),
    ["web"],
  );
});

test("X12: a mount that waits for a service or an access is not the boot's", (t) => {
  const etc = join(mkdtempSync(join(tmpdir(), "leasehold-unnamed-")), "etc");
  t.after(() => rmSync(dirname(etc), { recursive: true }));
  for (const [folder, place] of [
    ["local-fs.target.wants", "unit"],
    ["app.service.requires", "app"],
  ]) {
    mkdirSync(join(etc, "systemd/system", folder!), { recursive: true });
    writeFileSync(
      join(etc, "systemd/system", folder!, `${place}.mount`),
      `[Mount]\nWhat=/dev/sdb\nWhere=/${place}\n`,
    );
  }
  const options = { line: "nofail", idle: "noauto", access: "x-systemd.automount" };
  writeFileSync(
    join(etc, "fstab"),
    Object.entries(options)
      .map(([at, list]) => `/dev/sdc /${at} ext4 ${list}\n`)
      .join(""),
  );
  assert.deepEqual(mountedAtBoot(etc), ["/line", "/unit"]);
});

test("X12: neither a member's disk counts, nor what may be mounted twice, nor a disk from before", async (t) => {
  const { state, boot, mounts } = node(t);
  const disks = boot();
  const member = resourceOf("{filesystem: /dev/nowhere, at: /srv/data}");
  disks.follow([member]);
  const harmless = [
    mountOf("/bound", "8:1"),
    mountOf("/snap", "7:0", "ro - squashfs"),
    mountOf("/both", "8:32", "rw - ocfs2"),
    mountOf("/nas", "0:50", "rw - nfs4"),
  ];
  await disks.during(UNIT, mounts(...harmless));
  await disks.during(member, mounts(mountOf("/srv/data")));
  await disks.during(resourceOf("{ocf: my:pool}"), mounts(mountOf("/tank", "0:60", "rw - zfs")));
  disks.require("web.app");
  assert.deepEqual(state.said, []);
});
