/** Disks under several names, on loop devices. test/e2e/shareddisk.test.ts runs this in a mount namespace. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { afterEach, test } from "node:test";
import { parseYaml } from "../../configuration/yaml.ts";
import { disksNamedTwice, mountsNestedHere } from "../../daemon/resources/twonames.ts";
import type { ResourceSpec } from "../../services/port.ts";
import { until } from "../lab/shell.ts";
import { installAgents } from "../services/resources/agents.ts";
import { documentOf, yamlWith } from "../services/resources/documents.ts";
import {
  exits,
  folder,
  isMounted,
  outsider,
  PATIENCE_MS,
  resource,
  runner,
  sh,
  start,
  stop,
  warning,
} from "./bench.ts";
import {
  ALONE,
  attach,
  identityIn,
  isContainer,
  loops,
  memberOn,
  newDisk,
  noAgents,
  noBtrfs,
} from "./loops.ts";

// `installAgents` hides the stock agents.
afterEach(() => void delete process.env.OCF_ROOT);

test("X6: a stop names the overlay that keeps its disk in use", async () => {
  const member = memberOn("layers.data", await newDisk("layers"));
  await start(member);
  const [lower, upper, work] = ["l", "u", "w"].map((each) => `${folder}/layers.data/${each}`);
  await sh(`mkdir ${lower} ${upper} ${work} merged`);
  await sh(`mount -t overlay -o lowerdir=${lower},upperdir=${upper},workdir=${work} overlay merged`);
  const stopped = stop(member);
  await warning(/the overlay at .*merged/);
  await sh("umount merged");
  await stopped;
  await start(member);
  await sh("cd layers.data; mount -t overlay -o lowerdir=l,upperdir=u,workdir=w overlay ../merged");
  const again = stop(member);
  await warning(/an overlay with a layer on it \(here: \S*merged/);
  await sh("umount merged");
  await again;
});

test("X6: an option in the superblock that defeats the journal must be in the document too", async () => {
  const device = await newDisk("stored");
  for (const [option, set] of [
    ["nobarrier", "-o nobarrier"],
    ["noload", "-o ^nobarrier -E mount_opts=noload"],
  ]) {
    await sh(`tune2fs ${set} ${device}`);
    const [member, forced] = [memberOn("stored.data", device), memberOn("stored.data", device, option)];
    await assert.rejects(start(member), new RegExp(`superblock .* has the option ${option}, `));
    await stop(member);
    await start(forced);
    await stop(forced);
  }
  await sh(`tune2fs -E mount_opts= -o nobarrier ${device}`);
  await start(memberOn("stored.data", device, "barrier"));
  await stop(memberOn("stored.data", device, "barrier"));
  await sh(`tune2fs -o ^nobarrier ${device}`);
  await start(memberOn("stored.data", device));
  await stop(memberOn("stored.data", device));
});

test("X6: a file system without a journal is checked after a crash, and not mounted if that fails", async () => {
  const device = await newDisk("plain");
  const change = (order: string) => sh(`debugfs -w -R '${order}' ${device} 2>&1`);
  await sh(`tune2fs -O ^has_journal ${device}`);
  const parameters = { device, directory: `${folder}/plain`, fstype: "ext4" };
  const ofAgent = noAgents ? [] : [resource("plain.data", "ocf", "heartbeat:Filesystem", parameters)];
  for (const member of [memberOn("plain.data", device), ...ofAgent]) {
    await change("ssv state 0");
    await start(member);
    await warning(/has no journal, so a takeover must check it first/);
    await stop(member);
    assert.match(await sh(`dumpe2fs -h ${device} 2>&1`), /state: +clean$/m);
    // A file without a name needs a person's decision.
    for (const order of ["write /etc/passwd lost", "unlink lost", "ssv state 0"]) await change(order);
    await assert.rejects(start(member), /not unmounted, .*Unattached inode \d+.*run e2fsck -f/s);
    await stop(member);
    await sh(`e2fsck -fy ${device} 2>&1 || [ $? = 1 ]`);
  }
  // As after a journal was added to the mounted disk.
  await sh(`tune2fs -j ${device}`);
  await change("ssv state 0");
  await start(memberOn("plain.data", device));
  await stop(memberOn("plain.data", device));
  assert.match(await sh(`dumpe2fs -h ${device} 2>&1`), /state: +clean$/m);
});

test("X6: a disk is not stopped while it is mounted by another device, here or in a container", async (t) => {
  const device = await newDisk("paths");
  const member = memberOn("paths.data", device);
  await sh("mkdir byhand");
  for (const other of [await attach("paths.img"), await attach(device)]) {
    await sh(`mount ${other} byhand`);
    assert.match((await runner.probe(member))?.why ?? "", /in use by the mount at .*byhand/);
    await assert.rejects(start(member), /in use/);
    await stop(member);
    await sh("umount byhand");
  }
  await start(member);
  const container = await outsider(
    t,
    `umount ${folder}/paths.data; mount -o ro,noload ${loops.at(-2)} ${folder}/byhand`,
    ["unshare", "--mount"],
  );
  const stopped = stop(member);
  await warning(/the mount namespace of/);
  container.kill();
  await stopped;
});

test("X8: a partition is part of its disk, and apart from the next one", async (t) => {
  await sh("truncate -s 8M parted.img");
  const whole = await attach("-P parted.img");
  await sh(`addpart ${whole} 1 2048 4096; addpart ${whole} 2 8192 4096`);
  if (!existsSync(`${whole}p2`)) return t.skip("this machine makes no nodes for partitions");
  const around = { ...ALONE, taken: [{ group: "one", disk: `${whole}p1` }] };
  assert.equal((await runner.probe(memberOn("whole.data", whole), false, around))?.type, "unclear");
  assert.equal(await runner.probe(memberOn("next.data", `${whole}p2`), false, around), null);
});

test("X6: a link outside /dev and an image are disks too", async () => {
  const device = await newDisk("linked");
  await sh(`ln -s ${device} link; mkdir aside; mount ${device} aside`);
  const members = [memberOn("link.data", `${folder}/link`), memberOn("image.data", `${folder}/linked.img`)];
  for (const member of members) assert.equal((await runner.probe(member))?.type, "active");
  await sh("umount aside");
  for (const member of members) {
    await start(member);
    await stop(member);
    assert.equal(await runner.probe(member), null);
  }
});

test("X6: a mount of only a folder of the disk is not taken over", async () => {
  const device = await newDisk("part");
  await sh(
    `mkdir whole part.data; mount ${device} whole; mount --bind whole/lost+found part.data; umount whole`,
  );
  await assert.rejects(start(memberOn("part.data", device)), /the folder \/lost\+found of/);
  await sh("umount part.data");
});

test("X6: Btrfs on two devices starts and stops by either", { skip: noBtrfs }, async () => {
  await sh("truncate -s 128M leg1 leg2");
  const legs = [await attach("leg1"), await attach("leg2")];
  await sh(`mkfs.btrfs -q -d raid1 -m raid1 ${legs.join(" ")}`);
  for (const leg of legs) {
    const member = memberOn("mirror.data", leg, legs.map((each) => `device=${each}`).join());
    await start(member);
    await stop(member);
    assert.ok(!isMounted(`${folder}/mirror.data`));
  }
  const taken = [{ group: "other", disk: legs[0]! }];
  assert.equal(
    (await runner.probe(memberOn("leg.data", legs[1]!), false, { ...ALONE, taken }))?.type,
    "unclear",
  );
});

test("X6: a group mounts two subvolumes, and its last stop waits for the whole disk", {
  skip: noBtrfs,
}, async () => {
  await sh("truncate -s 128M pool.img; mkfs.btrfs -q pool.img");
  const device = await attach("pool.img");
  await sh(`mkdir pool; mount ${device} pool; for each in a b; do btrfs subvolume create pool/$each; done`);
  await sh("umount pool");
  const [a, b] = [memberOn("sub.a", device, "subvol=a"), memberOn("sub.b", device, "subvol=b")];
  await sh(`mkdir sub.a; mount -o subvol=b ${device} sub.a`);
  await assert.rejects(start(a), /the folder \/b of/);
  await sh("umount sub.a");
  for (const each of [a, b]) await start(each);
  await sh(`mount ${device} pool`);
  await stop(b);
  const stopped = stop(a);
  await warning(/the mount at .*pool/);
  assert.equal(await runner.probe(b), null, "the stop under way answers for the disk");
  await sh("umount pool");
  await stopped;
  await sh(`mount ${device} pool`);
  assert.equal((await runner.probe(b))?.type, "active");
  await sh("umount pool");
});

test("X8: another group's disk is known under any name, and its clone is another disk", async () => {
  const device = await newDisk("twice");
  await sh(`cp twice.img clone.img; ln -s ${device} alias`);
  const [second, clone] = [await attach("twice.img"), await attach("clone.img")];
  const around = { ...ALONE, taken: [{ group: "one", disk: device }] };
  for (const [name, isSame] of [
    [second, true],
    [`${folder}/alias`, true],
    [`${folder}/twice.img`, true],
    [clone, false],
  ] as const) {
    const found = await runner.probe(memberOn("two.data", name), false, around);
    assert.equal(found?.type, isSame ? "unclear" : undefined, name);
    const two = `  - {name: two, members: [{filesystem: ${name}, at: /srv/b}]}`;
    const yaml = yamlWith(`{filesystem: ${device}, at: /srv/a}`) + two;
    const problems = await disksNamedTwice(documentOf(yaml), parseYaml("c.yaml", yaml), null);
    assert.equal(problems.length, isSame ? 1 : 0, name);
    const inOne = yamlWith(`{filesystem: ${device}, at: /srv/a}, {filesystem: ${name}, at: /srv/b}`);
    const [twice] = await disksNamedTwice(documentOf(inOne), parseYaml("c.yaml", inOne), null);
    assert.equal(/of this group/.test(twice?.text ?? ""), isSame, name);
  }
});

test("X6: a link does not hide a mount in that of another group", async () => {
  await sh("ln -s /srv/a shortcut");
  const inside = `${folder}/shortcut/html`;
  for (const member of [`${inside}, at: /srv/b, options: bind`, `/dev/sdc, at: ${inside}`]) {
    const two = `  - {name: two, members: [{filesystem: ${member}}]}`;
    const [nested] = await mountsNestedHere(documentOf(yamlWith("{filesystem: /dev/sdb, at: /srv/a}") + two));
    assert.match(nested?.text ?? "", /^two mounts .* \/srv\/a/);
  }
});

test("X9: a disk that is mounted by hand is found while the runtime folder is full", async (t) => {
  const device = await newDisk("full");
  const member = memberOn("full.data", device);
  await sh(
    `mkdir cramped; mount ${device} cramped; mount -t tmpfs -o size=4k full run; head -c 4096 /dev/zero >run/all`,
  );
  t.after(() => sh("umount run"));
  assert.equal((await runner.probe(member))?.type, "active");
  await sh("umount cramped");
  const found = await runner.probe(member, false, ALONE);
  assert.equal(found?.type, "unclear");
  assert.match(found.why, /is full; make room/);
});

test("a mount passes its monitor and stops while the runtime folder is full", async (t) => {
  const usual = memberOn("crowded.data", await newDisk("crowded"));
  const member = { ...usual, monitor: { ...usual.monitor, every: 100 } };
  await sh("mount -t tmpfs -o size=1M small run");
  t.after(() => sh("umount -l run"));
  await start(member);
  await sh("cat /dev/zero >run/all || true; sleep 2");
  assert.deepEqual(exits, []);
  await stop(member);
});

test("X6: the agent Filesystem is not stopped while its disk is mounted elsewhere", {
  skip: noAgents,
}, async () => {
  const device = await newDisk("agent");
  const parameters = { device, directory: `${folder}/agent`, fstype: "ext4" };
  const member = resource("agent.data", "ocf", "heartbeat:Filesystem", parameters);
  await sh("mkdir agent elsewhere");
  await start(member);
  await sh(`mount -o ro,noload ${await attach("agent.img")} elsewhere`);
  await assert.rejects(stop(member), /is still there after its stop/);
  await sh("umount elsewhere");
  await stop(member);
  await sh(`mount ${device} elsewhere`);
  const found = await runner.probe(member, false, ALONE);
  assert.match(found?.why ?? "", /in use by the mount at .*elsewhere/);
  assert.deepEqual([found?.type, found?.isDoubt], ["active", undefined]);
  await sh("umount elsewhere");
});

test("X6: no member is stopped while its disk is written after a lazy unmount, by any device", async (t) => {
  const device = await newDisk("lazy");
  const uuid = (await sh(`mkdir lazy; blkid -p -o value -s UUID ${device}`)).trim();
  const agentOn = (source: string) =>
    resource("lazy.agent", "ocf", "heartbeat:Filesystem", { device: source, directory: `${folder}/lazy` });
  const image = `${folder}/lazy.img`;
  const membersOn = (source: string) => [
    memberOn("lazy.data", source),
    ...(noAgents ? [] : [agentOn(source)]),
  ];
  const ofImage = membersOn(image);
  const members = [...membersOn(device), ...ofImage, ...(noAgents ? [] : [agentOn(`-U ${uuid}`)])];
  for (const isSecond of [false, true]) {
    const by = isSecond ? await attach("lazy.img") : device;
    await sh(`mount ${by} lazy`);
    const writer = await outsider(t, `exec 3>${folder}/lazy/log`);
    await sh("umount -l lazy");
    for (const member of isSecond && isContainer ? ofImage : members)
      assert.match(
        (await runner.probe(member, false, ALONE))?.why ?? "",
        // Containers on this machine may fill the list.
        new RegExp(`in use by a lazy unmount .* is open in .*(pid ${writer.pid}|and \\d+ more)`),
      );
    writer.kill();
    await once(writer, "exit");
  }
  for (const member of members) assert.equal(await runner.probe(member, false, ALONE), null);
});

test("X6: an agent Filesystem that cannot look is not taken for stopped while its disk is mounted", async () => {
  const device = await newDisk("blind");
  await sh(`mkdir blind; printf '#!/bin/sh\nexit 5' >blind.sh; chmod +x blind.sh; mount ${device} blind`);
  installAgents(folder);
  await sh(`cp blind.sh ${process.env.OCF_ROOT}/resource.d/test/Filesystem`);
  const member = resource("blind.data", "ocf", "test:Filesystem", { device, directory: `${folder}/blind` });
  assert.equal((await runner.probe(member, false, ALONE))?.type, "active");
  await sh("umount blind");
  assert.equal((await runner.probe(member, false, ALONE))?.type, "unfit");
});

function thing(name: string, onMonitor: string): ResourceSpec {
  installAgents(folder);
  mkdirSync(`${folder}/${name}`);
  writeFileSync(`${folder}/${name}/on-monitor`, onMonitor);
  return resource(`${name}.thing`, "ocf", "test:thing", { at: `${folder}/${name}` }, 50);
}

test("X9: only an agent that lacks its software or an earlier member may fail its probe", async () => {
  const failing = thing("failing", "exit 1");
  assert.equal((await runner.probe(failing, false, ALONE))?.type, "unclear");
  assert.equal(
    await runner.probe({ ...failing, position: 1 }, false, { ...ALONE, followsResource: true }),
    null,
  );
  assert.equal((await runner.probe(thing("lacking", "exit 5"), false, ALONE))?.type, "unfit");
  assert.equal(await runner.probe({ ...failing, subject: "test:absent" }, false, ALONE), null);
  const hanging = {
    ...thing("hanging", "sleep 600"),
    position: 1,
    monitor: { every: 1000, timeout: 200, depth: 0 },
  };
  assert.equal((await runner.probe(hanging, false, { ...ALONE, followsResource: true }))?.type, "unclear");
});

test("an agent that rejects a depth is monitored at the next lower one", async () => {
  const shallow = thing("shallow", `case $OCF_CHECK_LEVEL in 0) ;; 10) : >"$at/deep" ;; *) exit 6 ;; esac`);
  await start({ ...shallow, monitor: { ...shallow.monitor, depth: 20 } });
  await warning(/rejects monitor.depth 20, so it is monitored at 10/);
  await until("the monitor", PATIENCE_MS, 20, () => existsSync(`${folder}/shallow/deep`) || null);
  await stop(shallow);
});

test("X6, X8: an image is one disk by every hard link and bind mount", async () => {
  const device = await newDisk("inode");
  await sh(`ln inode.img hard.img; touch bound.img; mount --bind inode.img bound.img; mkdir inode`);
  for (const name of ["hard.img", "bound.img"]) {
    const member = memberOn("inode.data", `${folder}/${name}`);
    const taken = [{ group: "one", disk: `${folder}/inode.img` }];
    assert.equal((await runner.probe(member, false, { ...ALONE, taken }))?.type, "unclear");
    await sh(`mount ${device} inode`);
    assert.equal((await runner.probe(member))?.type, "active");
    await sh("umount inode");
  }
  await sh("umount bound.img");
});

test("X5: fstab keeps every kind of member from a disk or an image, under any name", async (t) => {
  const device = await newDisk("boot");
  const image = `${folder}/boot.img`;
  await sh(`mkdir boot; ln boot.img boot.hard; : >fstab; mount --bind fstab /etc/fstab`);
  t.after(() => sh("umount /etc/fstab"));
  const parameters = { device, directory: `${folder}/boot`, fstype: "ext4" };
  const agents = noAgents ? [] : [resource("boot.agent", "ocf", "heartbeat:Filesystem", parameters)];
  const members = [memberOn("boot.data", device), memberOn("boot.data", image), ...agents];
  for (const what of [device, `${folder}/boot.hard`]) {
    writeFileSync(`${folder}/fstab`, `${what} /mnt ext4 defaults`);
    for (const member of members) assert.match((await runner.probe(member))?.why ?? "", /fstab mounts/);
  }
  for (const member of members) {
    await assert.rejects(start(member), /fstab mounts/);
    await stop(member);
  }
  writeFileSync(`${folder}/fstab`, `${folder}/fstab /mnt ext4 loop\n${device} /mnt ext4 noauto`);
  for (const member of members) assert.equal(await runner.probe(member), null);
  await start(members[0]!);
  writeFileSync(`${folder}/fstab`, `${device} /mnt ext4 defaults`);
  assert.match((await runner.probe(members[0]!))?.why ?? "", /fstab mounts/, "also on the holder");
  await stop(members[0]!);
});

test("X6: the agent Filesystem takes no other disk for its own, and unmounts none", {
  skip: noAgents,
}, async () => {
  const [device, other, directory] = [await newDisk("mine"), await newDisk("theirs"), `${folder}/mine`];
  const member = resource("mine.agent", "ocf", "heartbeat:Filesystem", { device, directory, fstype: "ext4" });
  await sh(`mkdir mine; mount ${other} mine`);
  assert.equal((await runner.probe(member, false, ALONE))?.type, "unfit");
  await assert.rejects(start(member), /is mounted at .*; unmount it/);
  await stop(member);
  await sh("umount mine");
  await start(member);
  await sh(`mount ${other} mine`);
  await assert.rejects(stop(member), /its mount is hidden/);
  await sh(`umount mine; umount mine; mount ${other} mine`);
  await stop(member);
  await sh("umount mine");
});

test("X6: a sandbox's copy of a bind mount inside the disk does not keep the stop from ending", async (t) => {
  const at = `${folder}/peers/disk`;
  const member = resource("sandbox.data", "filesystem", await newDisk("sandbox"), { at });
  await sh(
    "mkdir peers; mount --make-shared -t tmpfs peers peers; cd peers; mkdir -p disk home/a; : >disk/marker",
  );
  await sh("mount -t tmpfs a peers/home/a");
  const sandbox = await sh("unshare -m --propagation slave sh -c 'sleep 300 >/dev/null 2>&1 & echo $!'");
  t.after(() => process.kill(Number(sandbox)));
  // As systemd 252 makes one: the former root stays below the new.
  await sh("mkdir root");
  const moved =
    "mount --rbind / root; cd root; mount -c --move . /; chroot . sleep 300 >/dev/null 2>&1 & echo $!";
  const hiding = await sh(`unshare -m --propagation slave sh -ec '${moved}'`);
  t.after(() => process.kill(Number(hiding)));
  await start(member);
  await sh(`mkdir -m 751 ${at}/home; : >${at}/home/.below; mount --rbind peers/home ${at}/home`);
  await stop(member);
  assert.ok(isMounted(`${folder}/peers/home/a`));
  await sh(`grep peers/home/a /proc/${Number(sandbox)}/mounts`);
  await start(member);
  assert.match(await sh(`stat -c %a ${at}/home*`), /^751\s*$/);
  assert.ok(existsSync(`${at}/home/.below`));
  await stop(member);
});

/** The same mount by `filesystem` and by the agent. */
const bothKinds = (name: string, device: string, fstype: string): ResourceSpec[] => [
  memberOn(name, device),
  ...(noAgents
    ? []
    : [resource(name, "ocf", "heartbeat:Filesystem", { device, directory: `${folder}/${name}`, fstype })]),
];

test("X6: a frozen file system is thawed, so that its unmount frees the disk", async (t) => {
  const device = await newDisk("frozen");
  t.after(() => sh(`mount ${device} frozen.data; fsfreeze -u frozen.data || :; umount frozen.data`));
  for (const member of bothKinds("frozen.data", device, "ext4")) {
    await start(member);
    await sh("fsfreeze --freeze frozen.data");
    await stop(member);
  }
  await warning(/was frozen/);
  const watched = resource("frozen.data", "filesystem", device, { at: `${folder}/frozen.data` }, 50);
  await start(watched);
  await sh("fsfreeze --freeze frozen.data; sleep 1");
  await stop(watched);
});

test("Btrfs starts with a device that another machine has added", { skip: noBtrfs }, async () => {
  await sh("truncate -s 128M first added");
  const [first, added] = [await attach("first"), await attach("added")];
  await sh(`mkfs.btrfs -q ${first} ${added}`);
  for (const member of bothKinds("grown.data", first, "btrfs")) {
    await sh(`btrfs device scan --forget ${added}`);
    await start({ ...member, clearedDisk: await identityIn(member) });
    await stop(member);
  }
});

test("X6: a service that writes to a frozen file system is stopped", async (t) => {
  const disk = memberOn("writes.data", await newDisk("writes"));
  t.after(() => sh("fsfreeze -u writes.data || :"));
  const command = ["sh", "-c", `: >${folder}/writing; : >${folder}/writes.data/file; exec sleep 600`];
  const writer = {
    type: "command",
    name: "writes.app",
    command,
    environment: {},
    startTimeout: PATIENCE_MS,
  } as const;
  await start(disk);
  await sh("fsfreeze --freeze writes.data");
  await start(writer);
  await until("the write", PATIENCE_MS, 100, () => existsSync(`${folder}/writing`) || null);
  await stop(writer, 20_000);
  await stop(disk);
});

test("a start fails on a write-protected disk", async () => {
  await newDisk("protected");
  for (const member of bothKinds("protected.data", await attach("-r protected.img"), "ext4")) {
    await assert.rejects(start(member), /could not be mounted for writing/);
    await stop(member);
  }
});

test("X6: a disk is not mounted over the source of its group's bind mount, also behind a link", async () => {
  await sh("mkdir -p under.data/mail; ln -s under.data/mail mail");
  const bind = memberOn("under.bind", `${folder}/mail`, "bind");
  const disk = { ...memberOn("under.data", await newDisk("under")), position: 1 };
  await start(bind);
  await assert.rejects(start(disk), /list the mount before/);
  for (const member of [disk, bind]) await stop(member);
});

test("a full disk passes the monitor that writes", async () => {
  const device = await newDisk("full");
  const member = memberOn("full.data", device);
  await sh(
    `mkdir full.data; mount ${device} full.data; cd full.data; i=0; while true >$i; do i=$((i + 1)); done`,
  );
  await start({ ...member, monitor: { ...member.monitor, depth: 20 } });
  await stop(member);
});

test("a file that is bound for reading may be replaced", async () => {
  await sh("echo old >edited.conf");
  const parameters = { at: `${folder}/shown.conf`, options: "bind,ro" };
  const member = resource("shown.conf", "filesystem", `${folder}/edited.conf`, parameters, 100);
  await start(member);
  await sh("sed -i s/old/new/ edited.conf");
  await warning(/former one until the group starts again/);
  await stop(member);
  assert.ok(!isMounted(parameters.at));
});

test("a folder that is bound for reading fails when it is replaced", async () => {
  await sh("mkdir release");
  const member = resource(
    "release.data",
    "filesystem",
    `${folder}/release`,
    { at: `${folder}/served`, options: "bind,ro" },
    100,
  );
  await start(member);
  await sh("mkdir next; mv -T next release");
  assert.match(await until("its failure", PATIENCE_MS, 50, () => exits[0] ?? null), /renamed or replaced/);
  await stop(member);
});

test("a bind mount can put one file over another", async () => {
  await sh("echo shared >shared.conf; echo own >one.conf");
  const member = memberOn("one.conf", `${folder}/shared.conf`, "bind");
  // A start that finds the mount runs the monitor on it.
  for (const before of [":", "mount --bind shared.conf one.conf"]) {
    await sh(before);
    await start(member);
    assert.equal(await sh("cat one.conf"), "shared\n");
    await assert.rejects(sh("umount one.conf"), /busy/);
    await stop(member);
  }
  assert.equal(await sh("cat one.conf"), "own\n");
  await sh("rm one.conf");
  await start(member);
  assert.equal(await sh("cat one.conf"), "shared\n");
  await stop(member);
});

test("X6: only force unmounts a member, no other starts then, and the stop names what was written since", async () => {
  const member = memberOn("lost.data", await newDisk("lost"));
  await start(member);
  const next = memberOn("lost.next", await newDisk("next"));
  await assert.rejects(sh("umount lost.data"), /busy/);
  await sh("umount -l lost.data; sleep 0.1; echo confirmed >lost.data/order");
  await assert.rejects(start(next), /lost.data has failed/);
  assert.match(exits[0] ?? "", /no longer at|is not mounted/);
  await assert.rejects(start(next), /lost.data has failed/);
  await stop(member);
  await warning(/files such as \S+lost.data\/order were then written to this machine's own disk/);
});

test("X11: a disk or image in a spelling that no node reserves is not mounted", async () => {
  const device = await newDisk("spelt");
  const image = `${folder}/spelt.img`;
  for (const [source, plain] of [
    [`fuse2fs#${device}`, `${device}, type: fuse.fuse2fs`],
    [`/usr/bin/fuse2fs#${image}`, `${image}, type: fuse.fuse2fs`],
    [image.slice(1), image],
  ] as const) {
    const member = memberOn("spelt.data", source);
    await assert.rejects(start(member), new RegExp(`is one here; write filesystem: ${plain}$`));
  }
});

test("X11: nor does a start succeed whose helper has found a disk by an option", async (t) => {
  const device = await newDisk("optional");
  mkdirSync(`${folder}/helpers`);
  writeFileSync(`${folder}/helpers/mount.byoption`, `#!/bin/sh\nexec mount -i "\${4##*disk=}" "$2"\n`, {
    mode: 0o755,
  });
  await sh(`mount -t overlay -o lowerdir=${folder}/helpers:/usr/sbin helpers /usr/sbin`);
  t.after(() => sh("umount --lazy /usr/sbin"));
  const parameters = { at: `${folder}/optional`, type: "byoption", options: `disk=${device}` };
  const member = resource("optional.data", "filesystem", "pool", parameters);
  await assert.rejects(start(member), new RegExp(`is one here; write filesystem: ${device}$`));
  await stop(member);
  assert.equal(await sh(`findmnt -rno TARGET --source ${device} || :`), "");
});
