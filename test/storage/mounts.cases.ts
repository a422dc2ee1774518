/** The member `filesystem` on tmpfs and bind mounts. test/services/storage.test.ts runs this in a mount namespace. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { test } from "node:test";
import { CLEAR, RECORD_CONNECTIONS, RUN } from "../../services/agents/storage/nfsscripts.ts";
import { until } from "../lab/shell.ts";
import {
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
  for (const name of ["bind.source", "bind.bound"]) await runner.kill(name);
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
