/** Debian's `fence_virsh` with its amendments. */
import assert from "node:assert/strict";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { answerOf, deviceWith, fileWith, folder, LONG_MS } from "./fixture.ts";

/** `ssh` is a shell on this machine, with these variables. */
function libvirtHost(variables: string) {
  const ssh = fileWith(`#!/bin/sh\nexec env ${variables} 'PS1=[EXPECT]# ' /bin/bash --noprofile --norc -i\n`);
  return deviceWith(
    `type: virsh, address: 127.0.0.1, user: root, options: {identity_file: ${ssh}, ssh_path: ${ssh}}`,
  );
}

test("R8: virsh: only a domain that is shut off and not saved reads as off", async () => {
  const states = { running: 1, paused: 3, ending: 4, off: 5, saved: 5, crashed: 6, asleep: 7 };
  const domains = Object.entries(states).map(
    ([name, state]) =>
      `<domain type="test" xmlns:test="http://libvirt.org/schemas/domain/test/1.0"><name>${name}</name>
      <memory>8192</memory><os><type>hvm</type></os><test:runstate>${state}</test:runstate>
      ${name === "saved" ? "<test:hasmanagedsave>yes</test:hasmanagedsave>" : ""}</domain>`,
  );
  const device = libvirtHost(`LIBVIRT_DEFAULT_URI=test://${fileWith(`<node>${domains.join("")}</node>`)}`);
  for (const name of ["running", "paused", "ending", "crashed", "asleep"])
    assert.equal(await answerOf(device, name), "on", name);
  // As after a restart of libvirt, the test driver knows no reason.
  assert.match(await answerOf(device, "off"), /does not know how the domain has stopped/);
  assert.match(await answerOf(device, "saved"), /virsh managedsave-remove/);
  assert.match(await answerOf(device, "misspelt"), /failed to get domain/);
  assert.match(await answerOf(libvirtHost("PATH=/nonexistent"), "running"), /virsh: command not found/);
});

test("virsh: ssh_options add to the agent's own, which set its prompt", async () => {
  const ssh = fileWith(`#!/bin/bash
    case "$*" in *Ciphers*PS1*) LIBVIRT_DEFAULT_URI=test:///default exec bash -c "\${@: -1}" ;; esac\n`);
  const options = `identity_file: ${ssh}, ssh_path: ${ssh}, ssh_options: -o Ciphers=+aes128-cbc`;
  const device = deviceWith(`type: virsh, address: 127.0.0.1, user: root, options: {${options}}`);
  assert.equal(await answerOf(device, "test"), "on");
  assert.match(await answerOf(device, "1"), /is the domain's Id/);
});

test("virsh: a transient domain is refused before a shot deletes it", async () => {
  const node = `<node><domain type="test" xmlns:test="http://libvirt.org/schemas/domain/test/1.0"><name>vm</name>
    <memory>8192</memory><os><type>hvm</type></os><test:transient/></domain></node>`;
  const device = libvirtHost(`LIBVIRT_DEFAULT_URI=test://${fileWith(node)}`);
  assert.match(await answerOf(device, "vm"), /transient.*virsh define/);
});

test("virsh: a domain whose saved state was removed is not off, but can be switched on", async () => {
  const bin = mkdtempSync(join(folder, "bin-"));
  writeFileSync(join(bin, "state"), "shut off (saved)\n");
  const virsh = `#!/bin/sh\ncase $1 in domstate) cat ${bin}/state;; dominfo) echo 'Managed save: no';;
    start) echo 'running (booted)' >${bin}/state;; esac\n`;
  writeFileSync(join(bin, "virsh"), virsh, { mode: 0o700 });
  const device = libvirtHost(`PATH=${bin}:/bin`);
  assert.match(await answerOf(device, "vm"), /boot it with virsh start/);
  assert.ok(await device.command("vm", "on", LONG_MS), device.trouble() ?? "");
});

test("virsh: a domain that cannot start is reported in libvirt's words", async () => {
  const bin = mkdtempSync(join(folder, "bin-"));
  const virsh = `#!/bin/sh\ncase $1 in domstate) echo 'shut off (destroyed)';; dominfo) echo 'Managed save: no';;
    start) echo 'error: Cannot access storage file';; esac\n`;
  writeFileSync(join(bin, "virsh"), virsh, { mode: 0o700 });
  const device = libvirtHost(`PATH=${bin}:/bin`);
  assert.equal(await device.command("vm", "on", LONG_MS), false);
  assert.match(device.trouble()!, /Cannot access storage file/);
});

test("R8: virsh: a sleeping domain is destroyed, and a migrated one gives no proof", async () => {
  const bin = mkdtempSync(join(folder, "bin-"));
  const state = fileWith("pmsuspended (unknown)\n");
  const virsh = `#!/bin/sh\ncase $1 in domstate) cat ${state};; dominfo) echo 'Managed save: no';;
    start) echo 'running (booted)' >${state};; destroy) echo 'shut off (destroyed)' >${state};; esac\n`;
  writeFileSync(join(bin, "virsh"), virsh, { mode: 0o700 });
  const device = libvirtHost(`PATH=${bin}:/bin`);
  assert.ok(await device.command("vm", "off", LONG_MS), device.trouble() ?? "");
  assert.equal(await answerOf(device, "vm"), "off");
  writeFileSync(state, "shut off (migrated)\n");
  assert.match(await answerOf(device, "vm"), /runs on another host/);
  writeFileSync(state, "shut off (unknown)\n");
  assert.equal(await device.status("vm", LONG_MS), null);
  assert.ok(await device.command("vm", "on", LONG_MS), device.trouble() ?? "");
});
