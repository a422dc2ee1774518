/** What a node finds of disks that no member names, and which groups they tie (X12). */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { mountOf as memberMountOf, mountedNameOf } from "../../consensus/ledger/disks.ts";
import { ANYWHERE } from "../../consensus/ledger/ties.ts";
import { agentPath } from "../../services/agents/resources/path.ts";
import { mountsOfMachine } from "../../services/agents/storage/bootmounts.ts";
import { type Mount, mountIn } from "../../services/agents/storage/mounts.ts";
import { UnnamedDisks } from "../../services/agents/storage/unnameddisks.ts";
import type { ResourceSpec, ServiceSpec } from "../../services/port.ts";
import { resourceSpecOf } from "../../services/resources.ts";
import type { FoundMounts } from "../../services/types.ts";
import { groupWith } from "../services/resources/documents.ts";

const unit = (group: string): ServiceSpec => ({
  type: "unit",
  name: `${group}.app`,
  unit: `${group}.service`,
  startTimeout: 30_000,
});
const mountOf = (at: string, number = "4001:16", rest = "rw - ext4"): Mount =>
  mountIn(`30 1 ${number} / ${at} ${rest} /dev/shared rw`);
const ROOT = mountOf("/", "8:1");
const nothing = async (): Promise<void> => {};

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
  const state = {
    now: 0,
    table: [ROOT],
    isRemote: false,
    isSlow: false,
    stops: [] as (() => boolean)[],
    tasks: [] as string[],
    devices: [] as string[],
    said: null as FoundMounts | null,
  };
  const boot = (resources: ResourceSpec[] = []): UnnamedDisks => {
    const deps = {
      runtimeDirectory,
      now: () => state.now,
      onTrouble: (_: string, text: string) => assert.fail(text),
      onMounts: (said: FoundMounts) => void Object.assign(state, { said }),
    };
    const disks = new UnnamedDisks(deps, {
      listMounts: () => state.table,
      mountsOfMachine: () => [
        { what: "/dev/late", where: "/late", isOptional: true },
        { what: "/dev/local", where: "/local" },
        { what: "/srv/app", where: "/local" },
      ],
      pathOf: (number) => (number === "9:9" ? undefined : "/dev/shared"),
      identify: async ({ number }) =>
        state.isSlow ? new Promise(() => {}) : { id: number, isRemote: state.isRemote },
      canReach: async (id) => state.devices.includes(id),
      devicesNow: () => state.devices.join(),
      tasksLeftBy: async () => state.tasks,
      isStoppingFor: async () => state.stops.shift()?.() === true,
      startingServices: async () => state.tasks,
    });
    daemons.push(disks);
    disks.follow(resources);
    return disks;
  };
  const mounts =
    (...more: Mount[]) =>
    async (): Promise<void> => {
      state.now += 1000;
      state.table = [...state.table, ...more];
    };
  /** For each disk: the groups that it ties, and its owners. */
  const ties = async (disks: UnnamedDisks): Promise<string[]> => {
    await disks.tick();
    await turn();
    return state.said?.disks.map(({ groups, owners }) => `${groups} / ${owners}`) ?? [];
  };
  const outlast = async (disks: UnnamedDisks): Promise<void> => {
    state.now += 60_000;
    await disks.tick();
  };
  return { state, boot, mounts, ties, outlast, runtimeDirectory };
}

test("X12: a starting group owns a new disk until that outlasts its stop, also for the next daemon", async (t) => {
  const { state, boot, mounts, ties, outlast } = node(t);
  const first = boot();
  await first.during(unit("old"), false, nothing);
  await outlast(first);
  await first.during(unit("web"), false, mounts(mountOf("/srv/app")));
  assert.deepEqual(await ties(first), ["old,web / web"]);
  assert.equal(state.said?.disks[0]?.text, "/dev/shared mounted at /srv/app");
  first.close();
  const next = boot();
  await next.during(unit("old"), true, nothing);
  await next.ending("web.app", true, nothing);
  assert.deepEqual(await ties(next), ["old,web / web"]);
  await next.ending("web.app", false, nothing);
  assert.deepEqual(await ties(next), ["old,web / "]);
  state.table = [ROOT];
  assert.deepEqual(await ties(next), []);
});

test("X12: a disk from before a start, or from long after it, ties every group that runs meanwhile", async (t) => {
  const { boot, mounts, ties, outlast } = node(t);
  const disks = boot();
  await mounts(mountOf("/before"))();
  await disks.during(unit("web"), false, nothing);
  await outlast(disks);
  await mounts(mountOf("/after", "4001:32"))();
  assert.deepEqual(await ties(disks), ["web / ", "web / "]);
});

test("X12: a read-only view of a writable disk counts, and so does another disk at a place of fstab", async (t) => {
  const { boot, mounts, ties } = node(t);
  const disks = boot();
  await disks.during(
    unit("web"),
    false,
    mounts(mountOf("/view", "4001:16", "ro - ext4"), mountOf("/local", "4001:32")),
  );
  assert.deepEqual(await ties(disks), ["web / web", "web / web"]);
});

test("X12: a stop waits for the unmount that systemd has queued with it", async (t) => {
  const { state, boot, mounts } = node(t);
  const disks = boot();
  await disks.during(unit("web"), false, mounts(mountOf("/srv/app")));
  const unmount = (): boolean => {
    state.table = [ROOT];
    return false;
  };
  state.stops = [() => true, unmount];
  await disks.ending("web.app", false, nothing);
  assert.deepEqual([state.said?.disks, state.said?.unread], [[], []]);
});

test("X12: a line with nofail exempts no disk that comes with a start, and read-only is not unmounted", async (t) => {
  const { state, boot, mounts, ties, outlast } = node(t);
  const disks = boot();
  const late = (mode: string) => mountIn(`30 1 8:3 / /late ${mode} - ext4 /dev/late ${mode}`);
  await disks.during(unit("web"), false, mounts(late("rw")));
  await outlast(disks);
  state.table = [ROOT, late("ro")];
  assert.deepEqual(await ties(disks), ["web / web"]);
  state.table = [ROOT];
  await outlast(disks);
  await mounts(late("rw"))();
  await disks.during(unit("web"), false, mounts());
  assert.deepEqual(await ties(disks), []);
});

test("X12: a stop makes its group wait for a disk that no tick has found yet", async (t) => {
  const { state, boot, mounts } = node(t);
  const disks = boot();
  await mounts(mountOf("/srv/app"))();
  state.isSlow = true;
  await disks.ending("web.app", false, nothing);
  assert.deepEqual(state.said?.unread, ["web"]);
});

test("X12: an adopted group owns a disk that came while no daemon watched", async (t) => {
  const { boot, mounts, ties } = node(t);
  await mounts(mountOf("/srv/app"))();
  const disks = boot();
  await disks.during(unit("web"), true, nothing);
  assert.deepEqual(await ties(disks), ["web / web"]);
});

test("X12: an agent's disk ties no group, unless one was starting too", async (t) => {
  const { boot, mounts, ties } = node(t);
  const disks = boot();
  const agent = resourceOf("{ocf: my:slow}");
  await disks.during(agent, false, mounts(mountOf("/own")));
  await disks.during(unit("web"), false, nothing);
  assert.deepEqual(await ties(disks), [" / db"]);
  await disks.during(agent, false, mounts(mountOf("/srv/app", "4001:32")));
  assert.deepEqual(await ties(disks), [" / db", "db,web / db,web"]);
});

test("X12: a disk that an agent mounts ties no group that has merely started beside it", async (t) => {
  const { boot, mounts, ties, runtimeDirectory } = node(t);
  const disks = boot();
  const env = { PATH: agentPath(runtimeDirectory), LEASEHOLD_MEMBER: "db.data" };
  await disks.during(unit("web"), false, nothing);
  await disks.during({ ...resourceOf("{ocf: my:other}"), name: "mail.spool" }, false, () =>
    disks.during(resourceOf("{ocf: my:slow}"), false, async () => {
      assert.equal(spawnSync("sh", ["-c", "mount --version /own/"], { env }).status, 0);
      await mounts(mountOf("/own"))();
    }),
  );
  await disks.ending("mail.spool", false, nothing);
  assert.deepEqual(await ties(disks), [" / db"]);
});

test("X12: an agent's disk ties its group once it has outlasted the agent's stop", async (t) => {
  const { boot, mounts, ties } = node(t);
  const disks = boot();
  await disks.during(resourceOf("{ocf: my:sloppy}"), false, mounts(mountOf("/own")));
  await disks.ending("db.data", false, nothing);
  assert.deepEqual(await ties(disks), ["db / "]);
});

test("X12: any node may attach a disk on the network that a start has brought, but not a backup's", async (t) => {
  const { state, boot, mounts, ties, outlast } = node(t);
  state.isRemote = true;
  const disks = boot();
  await disks.during(unit("web"), false, mounts(mountOf("/srv/app")));
  await outlast(disks);
  await mounts(mountOf("/backup", "4001:32"))();
  await ties(disks);
  assert.deepEqual(
    state.said?.disks.map(({ id }) => id),
    [ANYWHERE, "4001:32"],
  );
});

test("X12: a task that a start has left ties the group, and then the disk that it mounts", async (t) => {
  const { state, boot, mounts, ties } = node(t);
  const disks = boot();
  state.tasks = ["fsck.service"];
  await disks.during(unit("web"), false, nothing);
  await disks.ending("web.app", false, nothing);
  assert.deepEqual([await ties(disks), state.said?.disks[0]?.id], [["web / "], ANYWHERE]);
  await mounts(mountOf("/srv/app"))();
  state.tasks = [];
  assert.deepEqual([await ties(disks), state.said?.disks[0]?.id], [["web / "], "4001:16"]);
});

test("X12: a node looks again for another's disk when it gets a device", async (t) => {
  const { state, boot } = node(t);
  const disks = boot();
  await disks.seek(["a", "b"]);
  assert.deepEqual([state.said?.seen, state.said?.unseen], [[], ["a", "b"]]);
  state.devices = ["b"];
  await disks.tick();
  assert.deepEqual([state.said?.seen, state.said?.unseen], [["b"], ["a"]]);
});

test("X12: neither a member's disk counts, nor the machine's, nor what may be mounted twice", async (t) => {
  const { boot, mounts, ties } = node(t);
  const members = [
    resourceOf("{filesystem: /dev/nowhere, at: /srv/data}"),
    { ...resourceOf("{ocf: heartbeat:ZFS, params: {pool: tank}}"), name: "db.pool" },
  ];
  const disks = boot(members);
  for (const member of members) await disks.during(member, false, nothing);
  const harmless = [
    mountOf("/bound", "8:1"),
    mountIn("30 1 8:2 / /local rw - ext4 /dev/local rw"),
    mountOf("/srv/data"),
    mountOf("/volume", "9:9"),
    mountOf("/var/lib/kubelet/pods/1/volumes/data", "8:48"),
    mountIn("30 1 0:60 / /tank rw - zfs tank/data rw"),
    mountIn("30 1 7:0 / /snap ro - squashfs /dev/loop0 ro"),
    mountOf("/both", "8:32", "rw - ocfs2"),
    mountOf("/nas", "0:50", "rw - nfs4"),
  ];
  await disks.during(unit("web"), false, mounts(...harmless));
  assert.deepEqual(await ties(disks), []);
});

test("X12: a script's disk ties its group although a member names it, until that member has started", async (t) => {
  const { state, boot, mounts, ties } = node(t);
  const data = resourceOf("{filesystem: /dev/nowhere, at: /srv/app}");
  const disks = boot();
  await disks.during(unit("web"), false, mounts(mountOf("/srv/app")));
  for (const resources of [[data], [], [data]]) {
    disks.follow(resources);
    assert.deepEqual(await ties(disks), ["web / web"]);
  }
  await assert.rejects(disks.during(data, false, () => Promise.reject(new Error("in use"))));
  await disks.ending(data.name, false, nothing);
  state.table = [ROOT];
  assert.deepEqual(await ties(disks), []);
  await disks.during(unit("web"), false, mounts(mountOf("/srv/app")));
  assert.deepEqual(await ties(disks), ["web / web"]);
  await disks.during(data, false, nothing);
  assert.deepEqual(await ties(disks), []);
});

test("X12: a mount that waits for a service or an access is not the machine's, unless fstab says so", (t) => {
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
  const options = {
    line: "nofail",
    idle: "noauto",
    access: "x-systemd.automount",
    backup: "noauto,x-leasehold.ignore",
  };
  writeFileSync(
    join(etc, "fstab"),
    Object.entries(options)
      .map(([at, list]) => `/dev/sdc /${at} ext4 ${list}\n`)
      .join(""),
  );
  assert.deepEqual(
    mountsOfMachine(etc).map(({ where }) => where),
    ["/line", "/backup", "/unit"],
  );
});

test("X10: the agent Filesystem names its disk also by paths without their first slash", () => {
  const mounted = (params: string) => {
    const resource = resourceOf(`{ocf: "heartbeat:Filesystem", params: {${params}}}`);
    return [mountedNameOf(resource), memberMountOf(resource)?.at];
  };
  assert.deepEqual(mounted("device: dev/sdb, directory: srv/data"), ["/dev/sdb", "/srv/data"]);
  assert.deepEqual(mounted("device: ./disk.img, directory: /srv, fstype: ext4"), ["/disk.img", "/srv"]);
  assert.deepEqual(mounted("device: pool/data, directory: /srv, fstype: zfs"), ["", "/srv"]);
});
