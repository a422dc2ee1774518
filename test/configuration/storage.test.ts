/** The members `filesystem` and `nfs` in the document. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { render } from "../../configuration/render.ts";
import { complaint, read, withGroups } from "./complaints.ts";

const DISK = "{filesystem: LABEL=data, at: /srv/data/, options: [noatime, nodev]}";
const SERVER = "{nfs: /srv/data}";
const ADDRESS = "{address: 10.0.0.100/24}";
const withMembers = (...members: string[]): string =>
  withGroups(`  - {name: files, members: [${members.join(", ")}]}\n`);

test("storage implies hard proofs, and means the same when it is rendered", () => {
  const full = `{nfs: /srv/data, clients: "*", fsid: 0, options: "ro, all_squash", state: /srv/data/s, grace: 90s,
      threads: 4, serverName: files, exports: [{path: /srv/data/a b}, {path: /srv/data/c, clients: ["fd00::/64"]}]}`;
  const example = readFileSync(new URL("../../../examples/storage-pair.yaml", import.meta.url), "utf8");
  for (const text of [
    withMembers(DISK),
    withMembers(DISK, SERVER),
    withMembers(ADDRESS, DISK, full),
    example,
  ]) {
    const { document } = read(text);
    assert.ok(!document.groups[0]!.accepts.includes("guard"));
    assert.deepEqual(read(render(document)).document, document);
  }
});

test("one group mounts several subvolumes of a disk, and no other group mounts any", () => {
  const subvolume = (name: string, at = name) =>
    `{filesystem: LABEL=data, at: /srv/${at}, options: subvol=${name}}`;
  assert.equal(read(withMembers(subvolume("a"), subvolume("b"))).document.groups[0]!.members.length, 2);
  assert.match(
    complaint(withMembers(subvolume("a"), subvolume("a", "b"))),
    /subvol=a of LABEL=data is already/,
  );
  const apart = ["a", "b"].map((name) => `  - {name: ${name}, members: [${subvolume(name)}]}\n`);
  assert.match(complaint(withGroups(apart.join(""))), /LABEL=data is already used by group a/);
});

test("a subvolume's name may have spaces and any letters, and other options may not", () => {
  const withOptions = (options: string) =>
    withMembers(`{filesystem: LABEL=data, at: /srv/a, options: "${options}"}`);
  assert.match(
    render(read(withOptions("subvol=alte bücher, noatime")).document),
    /subvol=alte bücher,noatime/,
  );
  assert.match(complaint(withOptions("subvol=a,noatime nodev")), /commas between them/);
});

test("X7: the export lies between the disk and the address, whatever the written order", () => {
  for (const order of [
    [ADDRESS, DISK, SERVER],
    [SERVER, ADDRESS, DISK],
    [DISK, ADDRESS, SERVER],
  ]) {
    const { members } = read(withMembers(...order)).document.groups[0]!;
    assert.equal(members.map(({ name }) => name).join(), "data,nfs,ip");
  }
});

test("storage that would not survive a takeover is refused", () => {
  const cases: [RegExp, ...string[]][] = [
    [/at: is missing/, "{filesystem: /dev/sdb}"],
    [/expected a device/, "{filesystem: sdb1, at: /mnt}"],
    [/expected a device/, "{filesystem: dev/sdb1, at: /mnt, type: xfs}"],
    [/the system can do without/, "{filesystem: /dev/sdb, at: /srv/..}"],
    [/already used/, DISK, "{filesystem: LABEL=data, at: /mnt}"],
    [/moves the whole group/, "{filesystem: /dev/sdb, at: /mnt, restarts: {limit: 1}}"],
    [/async is unsafe/, "{nfs: /srv, clients: a, options: async}"],
    [/needs clients/, "{nfs: /srv, fsid: 1}"],
    [/another export/, "{nfs: /srv, clients: a, fsid: 1, exports: [{path: /mnt, fsid: 1}]}"],
    [/grace/, "{nfs: /srv, grace: 5s}"],
    [/one NFS server/, SERVER, "{nfs: /mnt}"],
    [/addresses start after nfs/, ADDRESS, "{command: [web]}", SERVER],
  ];
  for (const [why, ...members] of cases) assert.match(complaint(withMembers(...members)), why);
});
