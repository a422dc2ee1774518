/** The member `filesystem` on tmpfs and bind mounts. test/services/storage.test.ts runs this in a mount namespace. */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { test } from "node:test";
import { CLEAR, RECORD_CONNECTIONS, RUN } from "../../services/agents/storage/nfsscripts.ts";
import { until } from "../lab/shell.ts";
import {
  exits,
  failure,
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
import { noAgents } from "./loops.ts";

const memory = (group: string, at: string, every?: number) =>
  resource(`${group}.data`, "filesystem", "memory", { at, type: "tmpfs" }, every);

test("X6: mounts below the member are unmounted first, also behind a link and a space", async () => {
  await sh("mkdir 'a b'; ln -s 'a b' link");
  const member = memory("nested", `${folder}/link/data`);
  await start(member);
  await sh(
    "for each in in in/deep in; do mkdir -p link/data/$each; mount -t tmpfs inner link/data/$each; done",
  );
  assert.ok(isMounted(`${folder}/a b/data`));
  await stop(member);
  assert.ok(!isMounted(`${folder}/a b/data`));
});

test("X6: a user outside the group is named and spared, and the member stays until it has left", async (t) => {
  const at = `${folder}/busy`;
  const member = memory("busy", at);
  await start(member);
  const guest = await outsider(t, `exec 5>${at}/image`);
  await assert.rejects(stop(member, 500));
  assert.deepEqual(await runner.running(), [member.name]);
  const stopped = stop(member);
  await warning(new RegExp(`outside the group by sleep \\(pid ${guest.pid}\\)`));
  assert.ok(isMounted(at) && guest.signalCode === null);
  guest.kill();
  await stopped;
  assert.deepEqual(await runner.running(), []);
});

test("X6: the group's users of a bind mount are ended, and the users of its source are not", async () => {
  await sh("mkdir source");
  const member = resource("bind.data", "filesystem", `${folder}/source`, {
    at: `${folder}/bound`,
    options: "bind",
  });
  await start(member);
  for (const where of ["source", "bound"]) {
    const command = ["env", "-i", "/bin/sh", "-c", `cd ${folder}/${where}; : >${where}; exec sleep 600`];
    await start({
      type: "command",
      name: `bind.${where}`,
      command,
      environment: {},
      startTimeout: PATIENCE_MS,
    });
    await until("the user", PATIENCE_MS, 20, () => existsSync(`${folder}/source/${where}`) || null);
  }
  await stop(member);
  await warning(/ending \w+ \(pid \d+\) of the group/);
  await failure();
  assert.deepEqual(await runner.running(), ["bind.source"]);
  const late = resource("bind.late", "filesystem", "late", { at: `${folder}/source`, type: "tmpfs" });
  await assert.rejects(start({ ...late, position: 1 }), /of its group works in .*; list the mount before/);
  await stop(late);
  for (const name of ["bind.source", "bind.bound"]) await runner.kill(name);
});

test("X6: a bind mount takes over only a mount of its own folder, and its stop spares any other", async () => {
  const at = `${folder}/mail`;
  const member = resource("mail.data", "filesystem", `${folder}/spool`, { at, options: "bind" });
  await sh("mkdir spool mail stranger; mount --bind stranger mail");
  assert.equal((await runner.probe(member))?.type, "unfit");
  await assert.rejects(start(member), /is mounted at .*mail; unmount it/);
  await stop(member);
  await sh("umount mail; mount --bind spool mail");
  await start(member);
  await warning(/was mounted already/);
  await sh("umount -l mail; mount -t tmpfs stranger mail");
  await stop(member);
  assert.ok(isMounted(at));
});

test("X6: a mount over the member or over its parent is a failure, and a hidden member is not stopped", async () => {
  const at = `${folder}/top/covered`;
  const member = memory("covered", at, 200);
  await start(member);
  await sh("mount -t tmpfs cover top/covered");
  assert.match(await failure(), /leads to cover/);
  await stop(member);
  assert.ok(!isMounted(at));
  await start(member);
  // In one step, or a monitor could find only the first.
  await sh("mkdir both; mount -t tmpfs cover both; mkdir both/covered; mount -t tmpfs stranger both/covered");
  await sh("mount --move both top");
  assert.match(await failure(), /leads to stranger/);
  await assert.rejects(stop(member, 500));
  const stopped = stop(member);
  await warning(/which hides it/);
  await sh("umount top/covered top");
  await stopped;
  assert.ok(!isMounted(at));
});

test("X6: the stop finds its mount after a link on the way to it has changed", async () => {
  await sh("mkdir old new; ln -s old current");
  const member = memory("relinked", `${folder}/current/data`);
  await start(member);
  await sh("ln -sfn new current");
  await stop(member);
  assert.ok(!isMounted(`${folder}/old/data`));
});

test("X6: the stop finds its mount after a folder above it was renamed", async () => {
  const member = memory("renamed", `${folder}/before/data`);
  await start(member);
  await sh("mv before after");
  await stop(member);
  assert.ok(!isMounted(`${folder}/after/data`));
});

test("X10: a file system without a disk starts, whatever its source is called", async () => {
  const member = resource("tagged.data", "filesystem", "/no/such/tag", {
    at: `${folder}/tagged`,
    type: "tmpfs",
  });
  await start({ ...member, clearedDisk: null });
  assert.ok(isMounted(`${folder}/tagged`));
  await stop(member);
});

test("X6: a process that listens on a socket on the disk is named", async (t) => {
  const member = memory("socket", `${folder}/socket`);
  await start(member);
  const listen = `use Socket; $^F = 9; socket(S, AF_UNIX, SOCK_STREAM, 0);
    bind(S, pack_sockaddr_un("${folder}/socket/agent.sock")) or die; exec @ARGV`;
  const guest = await outsider(t, "cd /", ["perl", "-e", listen]);
  const stopped = stop(member);
  await warning(new RegExp(`outside the group by \\w+ \\(pid ${guest.pid}\\)`));
  guest.kill();
  await stopped;
});

test("a file system that turns read-only, or that somebody unmounts, has failed", async () => {
  const member = memory("failing", `${folder}/failing`, 200);
  for (const [fault, why] of [
    ["mount -o remount,ro failing", /read-only/i],
    ["umount -l failing", /is not mounted/],
  ] as const) {
    await start(member);
    await sh(fault);
    assert.match(await failure(), why);
    await stop(member);
  }
});

test("X6: the monitor keeps a mount busy again after fuser -k", async () => {
  const member = memory("pinned", `${folder}/pinned`, 200);
  const pins = () => sh(`find /proc/[0-9]*/cwd -maxdepth 0 -lname ${folder}/pinned 2>&- | cut -d/ -f3`);
  await start(member);
  const first = await pins();
  process.kill(Number(first), "SIGKILL");
  await until("another pin", PATIENCE_MS, 50, async () => !["", first].includes(await pins()) || null);
  await assert.rejects(sh("umount pinned"), /busy/);
  await stop(member);
});

test("a start that fails says why, and its stop succeeds", async () => {
  for (const [source, why] of [
    ["/dev/disk/by-id/absent", /has no block device/],
    [`${folder}/absent`, /does not exist/],
  ] as const) {
    const member = resource("absent.data", "filesystem", source, { at: `${folder}/never`, options: "bind" });
    await assert.rejects(start(member), why);
    await stop(member);
  }
});

test("NFS: a state folder that root has lost is reported, and the stop unmounts it and keeps its files", async () => {
  const here = (script: string) => sh(script.replaceAll(RUN, `${folder}/nfs`));
  await sh("mkdir -p state/sm nfs/statd; ln -s $PWD/state nfs/shared; mount --bind state nfs/statd");
  await here(RECORD_CONNECTIONS);
  await sh("chown -R nobody state");
  await assert.rejects(here(`exec >&2${RECORD_CONNECTIONS}`), /run: chown root \/.*state/);
  await here(CLEAR);
  assert.deepEqual([existsSync(`${folder}/nfs`), existsSync(`${folder}/state/sm`)], [false, true]);
});

test("X6: a bind mount whose source is replaced fails, and its stop removes it", async () => {
  const at = `${folder}/site`;
  const member = resource("site.data", "filesystem", `${folder}/www`, { at, options: "bind" }, 200);
  await sh("mkdir www");
  await start(member);
  await sh("mv www www.old; mkdir www");
  assert.match(await failure(), /still shows the former one/);
  await stop(member);
  await start(member);
  await sh("mount -t tmpfs late www");
  assert.match(await failure(), /now lies on late/);
  await stop(member);
  assert.ok(!isMounted(at));
});

test("X6: a bind mount fails when the link to its source turns", async () => {
  const parameters = { at: `${folder}/shown`, options: "bind" };
  const member = resource("shown.data", "filesystem", `${folder}/current`, parameters, 200);
  await sh("mkdir first second; ln -s first current");
  await start(member);
  await sh("ln -sfn second current");
  assert.match(await failure(), /still shows the former one/);
  await stop(member);
});

test("X6: so does a bind mount of the agent Filesystem", { skip: noAgents }, async () => {
  const parameters = {
    device: `${folder}/origin`,
    directory: `${folder}/byagent`,
    fstype: "none",
    options: "bind",
  };
  const member = resource("byagent.data", "ocf", "heartbeat:Filesystem", parameters, 200);
  await sh("mkdir origin byagent");
  await start(member);
  await sh("mv origin origin.old; mkdir origin");
  assert.match(await failure(), /still shows the former one/);
  await stop(member);
});

test("X6: an overlay fails when its upper folder is replaced", async () => {
  await sh("mkdir layers; mount -t tmpfs none layers; cd layers; mkdir lower upper work");
  const options = ["lower", "upper", "work"].map((each) => `${each}dir=${folder}/layers/${each}`).join();
  const parameters = { at: `${folder}/merged`, type: "overlay", options };
  const member = resource("merged.data", "filesystem", "overlay", parameters, 100);
  await start(member);
  await sh("touch merged/file; sleep 0.5");
  assert.deepEqual(exits, []);
  await sh("cd layers; mv upper old; cp -a old upper");
  assert.match(await failure(), /upper has been renamed/);
  await stop(member);
  await sh("umount layers");
});

test("X6: the stop of a bind mount spares the machine's mounts below its source", async () => {
  const at = `${folder}/jail`;
  const member = resource("jail.data", "filesystem", `${folder}/home`, { at, options: "rbind" });
  await sh("mkdir home; mount --make-shared -t tmpfs home home; mkdir home/a; mount -t tmpfs a home/a");
  await start(member);
  await stop(member);
  assert.deepEqual([at, `${folder}/home/a`].map(isMounted), [false, true]);
  const root = memory("chroot", `${folder}/chroot`);
  await start(root);
  await sh("mkdir chroot/home; mount --rbind home chroot/home");
  await stop(root);
  assert.deepEqual([`${folder}/chroot`, `${folder}/home/a`].map(isMounted), [false, true], "bound by hand");
});

test("X6: a stop waits for another group's mount inside its own", async () => {
  const [outer, inner] = [memory("outer", `${folder}/nest`), memory("inner", `${folder}/nest/in`)];
  await start(outer);
  await start(inner);
  const stopped = stop(outer);
  await warning(/the group inner, which has .* mounted/);
  assert.ok(isMounted(`${folder}/nest/in`));
  await stop(inner);
  await stopped;
});

test("X6: while the machine shuts down, the stop also ends a user outside the group", async (t) => {
  const at = `${folder}/last`;
  const member = memory("last", at);
  await start(member);
  await outsider(t, `cd ${at}`);
  await sh(`mkdir bin; printf '#!/bin/sh\\necho stopping\\n' >bin/systemctl; chmod +x bin/systemctl
    mount -t tmpfs run /run; mkdir -p /run/systemd/system`);
  const { PATH } = process.env;
  process.env.PATH = `${folder}/bin:${PATH}`;
  t.after(() => sh("umount /run").then(() => Object.assign(process.env, { PATH })));
  await stop(member, 60_000);
  assert.ok(!isMounted(at));
});
