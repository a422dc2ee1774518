/** Disks, the kernel's NFS server and LVM. They change the machine, so only test/vm/disks.scene.ts runs them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { homeOf } from "../../services/agents/cgroup.ts";
import type { Operation } from "../../services/agents/resources/agent.ts";
import { ocfAgent } from "../../services/agents/resources/ocf.ts";
import { keepersIn, keptDevices } from "../../services/agents/storage/keeper.ts";
import { sendRestartNotice } from "../../services/agents/storage/restartnotice.ts";
import { withVolumeGroupRules } from "../../services/agents/storage/volumegroup.ts";
import { tryRun, until } from "../lab/shell.ts";
import {
  failure,
  folder,
  isMounted,
  node,
  outsider,
  PATIENCE_MS,
  resource,
  runner,
  sh,
  start,
  stop,
  warning,
} from "./bench.ts";

async function newDisk(name: string, every?: number) {
  const made = `truncate -s 16M ${name}.img; mkfs.ext4 -q -e remount-ro -L ${name} ${name}.img`;
  const device = (await sh(`${made}; losetup -f --show ${name}.img`)).trim();
  const at = `${folder}/${name}`;
  return { device, at, member: resource(`${name}.data`, "filesystem", device, { at }, every) };
}

test("X5: a disk that fstab names, or that is mounted elsewhere, is refused; one in its place is taken", async () => {
  const { device, at, member: byPath } = await newDisk("early");
  const member = { ...byPath, subject: "LABEL=early" };
  await sh(`echo '${device} /mnt ext4 defaults' >/etc/fstab`);
  await assert.rejects(start(member), /fstab mounts .* remove that line/);
  await sh(`: >/etc/fstab; mkdir other early; mount ${device} other`);
  await assert.rejects(start(member), /in use by the mount at .*other/);
  await sh(`umount other; mount ${device} early`);
  await start(member);
  await stop(member);
  assert.ok(!isMounted(at));
});

test("X6: a loop device on the disk, and a container's copy of the mount, hold back the stop", async (t) => {
  const { at, member } = await newDisk("held");
  await start(member);
  const loop = await sh("truncate -s 1M held/guest; losetup -f --show held/guest");
  const container = await outsider(t, ":", ["unshare", "--mount"]);
  const stopped = stop(member);
  await warning(/outside the group by \/dev\/loop/);
  await sh(`losetup -d ${loop}`);
  await warning(/the mount namespace of sleep/);
  assert.ok(!isMounted(at) && (await runner.running()).includes(member.name));
  container.kill();
  await stopped;
});

test("X3: a disk that is mounted by hand stays active when its name vanishes or means another", async () => {
  const { device, member: byPath } = await newDisk("named");
  const clone = await newDisk("clone");
  const member = { ...byPath, subject: "/dev/named" };
  for (const change of ["rm /dev/named", `ln -sf ${clone.device} /dev/named`]) {
    await sh(`ln -sf ${device} /dev/named; mkdir -p byhand`);
    assert.equal(await runner.probe(member), null);
    await sh(`mount /dev/named byhand; ${change}`);
    assert.match(
      (await runner.probe(member))?.why ?? "",
      /was \/dev\/named is in use by the mount at .*byhand/,
    );
    await sh("umount byhand");
    assert.equal(await runner.probe(member, true), null);
  }
});

test("X6: a name that passes from one path to the device above it keeps no report", async () => {
  const { device, member: byPath } = await newDisk("paths");
  const member = { ...byPath, subject: "/dev/paths" };
  await sh(`ln -s ${device} /dev/paths`);
  assert.equal(await runner.probe(member), null);
  await sh(`dmsetup create --noudevsync paths --table '0 32768 linear ${device} 0'; dmsetup mknodes paths`);
  await sh("ln -sf /dev/mapper/paths /dev/paths");
  assert.equal(await runner.probe(member), null);
  await start(member);
  await stop(member);
  await sh("dmsetup remove --noudevsync paths");
});

test("X6: the stop waits for every mount of the disk that was mounted, whatever its name means now", async () => {
  const { device, at, member: byPath } = await newDisk("moved");
  const clone = await newDisk("twin");
  const member = { ...byPath, subject: "/dev/moved" };
  await sh(`ln -s ${device} /dev/moved`);
  await start(member);
  await sh(`mkdir copy; mount --bind moved copy; ln -sf ${clone.device} /dev/moved`);
  const stopped = stop(member);
  await warning(/outside the group by the mount at .*copy/);
  assert.ok(!isMounted(at));
  await sh("umount copy");
  await stopped;
});

test("an error of ext4, and a path that is gone, are failures after which the disk is unmounted", async () => {
  const { device, at, member } = await newDisk("frail", 1000);
  await sh(`ln -s ${device} /dev/frail`);
  for (const [fault, why] of [
    [`echo test >/sys/fs/ext4/${device.slice(5)}/trigger_fs_error`, /read-only/i],
    ["rm /dev/frail", /the path to .* is gone/],
  ] as const) {
    await start({ ...member, subject: "/dev/frail" });
    await sh(fault);
    assert.match(await failure(), why);
    await stop(member);
    assert.ok(!isMounted(at));
  }
});

function serverOf(group: string, path: string, every?: number) {
  const exports = JSON.stringify([
    { path, clients: ["127.0.0.0/8", "fd00::/64"], options: "no_root_squash", fsid: "" },
  ]);
  return resource(`${group}.nfs`, "nfs", path, { exports }, every);
}

test("NFS: a busy export is no release, and rpc_pipefs below the state folder is unmounted", async () => {
  const { at, member } = await newDisk("pool");
  const server = serverOf("pool", at, 2000);
  await start(member);
  await sh("rpc.statd --no-notify");
  await assert.rejects(start(server), /rpc.statd runs outside the group/);
  for (const ip of ["127.0.0.1", "::1"])
    assert.deepEqual(
      await sendRestartNotice({ ip, state: 3, isCurrent: () => true }, `0 0 0 0 0 ${ip} left`),
      [],
    );
  await sh("pid=$(cat /run/rpc.statd.pid); kill $pid; while kill -0 $pid; do sleep 0.2; done");
  await start(server);
  await sh(`mkdir client pool/.leasehold-nfs/rpc_pipefs; mount -t rpc_pipefs none pool/.leasehold-nfs/rpc_pipefs
mount -o vers=4.2 127.0.0.1:${at} client; echo kept >client/file; umount client`);
  const stopped = stop(member);
  await warning(/the NFS export/);
  assert.match(await failure(), /has ended/);
  assert.ok(isMounted(at));
  await stop(server);
  await stopped;
});

test("NFS: an unmount whose server is gone fails at its time-out, and stalls no other group", async (t) => {
  const { at, member } = await newDisk("far");
  const server = serverOf("far", at);
  const remote = resource("near.data", "filesystem", `127.0.0.1:${at}`, {
    at: `${folder}/near`,
    options: "vers=4.2",
  });
  const bound = resource("near.bind", "filesystem", `${folder}/near`, {
    at: `${folder}/bound`,
    options: "bind",
  });
  for (const each of [member, server, remote, bound]) await start(each);
  const bystander = await outsider(t, "cd /");
  await sh(`echo line >near/file
nft 'add table ip gone; add chain ip gone in { type filter hook input priority 0; }'
nft 'add rule ip gone in tcp dport 2049 drop'`);
  await outsider(t, `(echo more >>${folder}/near/file) >/dev/null 2>&1 & :`);
  await stop(bound);
  const hanging = assert.rejects(stop(remote, 8000), /did not end|is busy/);
  const other = resource("other.data", "filesystem", "memory", { at: `${folder}/aside`, type: "tmpfs" });
  await start(other);
  await stop(other);
  await hanging;
  assert.ok((await runner.running()).includes(remote.name) && bystander.signalCode === null);
  await sh("nft delete table ip gone");
  for (const each of [remote, server, member]) await stop(each);
});

test("X5: LVM is refused with activation at boot, degraded without one disk, and not active without two", async () => {
  const disks = (await sh("for i in 1 2 3; do truncate -s 32M pv$i; losetup -f --show pv$i; done")).split(
    "\n",
  );
  await sh(`vgcreate -q shared ${disks.join(" ")}
lvcreate -qy --type raid1 -m 2 --nosync -L 8M -n data shared; mkfs.ext4 -q /dev/shared/data; vgchange -an shared`);
  const group = resource("lvm.group", "ocf", "heartbeat:LVM-activate", {
    vgname: "shared",
    vg_access_mode: "tagging",
  });
  const mount = resource("lvm.data", "ocf", "heartbeat:Filesystem", {
    device: "/dev/shared/data",
    directory: `${folder}/lvm`,
    fstype: "ext4",
  });
  const run: Operation["run"] = async (command) => {
    const { status, stdout } = await tryRun(command, { timeoutMs: PATIENCE_MS });
    return { status, output: stdout, summary: "" };
  };
  const objection = () => withVolumeGroupRules(group, ocfAgent).objection!({ run } as Operation);
  assert.match((await objection()) ?? "", /vgchange --setautoactivation n shared/);
  await sh("vgchange --setautoactivation n shared");
  assert.equal(await objection(), null);
  await sh(`echo 'activation { volume_list=[] }' >/etc/lvm/lvmlocal.conf; losetup -d ${disks[0]}`);
  await start(group);
  await warning(/lacks 1 of its 3 disks, and runs degraded/);
  const { activeLayer } = await runner.survey(mount, { sought: [], isKnown: false });
  assert.match(activeLayer ?? "", /lvchange -an \/dev\/mapper\/shared-data/);
  await start(mount);
  await sh("mountpoint lvm; echo line >lvm/file");
  for (const each of [mount, group]) await stop(each);
  await sh(`losetup -d ${disks[1]}`);
  await assert.rejects(start(group), /lacks 2 of its 3 disks, and needs a majority/);
  assert.doesNotMatch(await sh("dmsetup ls"), /shared/);
});

test("X11: all paths to a disk are reserved by its WWID, and on its holder all but the mounted one", async (t) => {
  await sh("modprobe sd_mod; modprobe scsi_debug add_host=2 vpd_use_hostno=0 dev_size_mb=16");
  await until("two paths", PATIENCE_MS, 200, () => sh("test -b /dev/sda -a -b /dev/sdb").catch(() => null));
  await sh("mkfs.ext4 -qF /dev/sda");
  const member = resource("paths.data", "filesystem", "/dev/sda", { at: `${folder}/paths` });
  const { found } = await runner.survey(member, { sought: [], isKnown: false });
  assert.match(found?.medium ?? "", /^wwid naa\./);
  const disk = { group: "paths", name: "/dev/sda", ...found! };
  const areKept = (...paths: string[]) =>
    until(`${paths} alone to be kept`, PATIENCE_MS, 100, () =>
      isDeepStrictEqual(keptDevices(keepersIn(homeOf(node))).sort(), paths) ? true : null,
    );
  t.after(() => runner.reserveDisks([]));
  for (const each of [disk, { ...disk, name: "" }, { ...disk, medium: "" }]) {
    await runner.reserveDisks([]);
    await runner.reserveDisks([each]);
    await areKept("/dev/sda", "/dev/sdb");
  }
  await runner.reserveDisks([{ ...disk, fileSystem: "ext4 former" }]);
  await areKept("/dev/sda");
  await runner.reserveDisks([{ ...disk, medium: "wwid naa.1" }]);
  await areKept();
  await runner.reserveDisks([{ ...disk, freeUntil: Number.POSITIVE_INFINITY }]);
  await start(member);
  await areKept("/dev/sdb");
  await stop(member);
  await areKept();
});
