/** The package as npm installs it, from this repository or a tarball. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, before, test } from "node:test";
import { GUARDS_LOCK } from "../../services/agents/perl.ts";

const root = join(import.meta.dirname, "../../..");
const folder = mkdtempSync(join(tmpdir(), "leasehold-package-"));
const user = join(folder, "user");
const installed = join(user, "node_modules/leasehold");
after(() => rmSync(folder, { recursive: true, force: true }));

function run(cwd: string, program: string, ...args: string[]): string {
  const ran = spawnSync(program, args, { cwd, encoding: "utf8" });
  assert.equal(ran.status, 0, `${program} ${args.join(" ")}: ${ran.stdout}${ran.stderr}${ran.error ?? ""}`);
  return ran.stdout;
}

/** Output of an earlier build whose sources are gone. */
const STALE = ["dist/daemon/moved.js", "dist/daemon/moved.d.ts", "dist/gone/file.js"];

/** Imitates npm: packs a fresh copy, which builds it, and unpacks the tarball beside its dependencies. */
before(() => {
  const source = join(folder, "source");
  const not = new Set(["node_modules", "dist", "test", "bench", ".git", ".build", ".setup"]);
  for (const name of readdirSync(root))
    if (!not.has(name)) cpSync(join(root, name), join(source, name), { recursive: true });
  symlinkSync(join(root, "node_modules"), join(source, "node_modules"));
  for (const path of STALE) {
    mkdirSync(dirname(join(source, path)), { recursive: true });
    writeFileSync(join(source, path), "");
  }
  run(source, "npm", "pack", "--offline", "--pack-destination", folder);
  const tarball = readdirSync(folder).find((name) => name.endsWith(".tgz"));
  mkdirSync(installed, { recursive: true });
  run(folder, "tar", "-xzf", String(tarball), "-C", installed, "--strip-components=1");
  for (const name of readdirSync(join(root, "node_modules")))
    if (!name.startsWith("."))
      symlinkSync(join(root, "node_modules", name), join(user, "node_modules", name));
  writeFileSync(join(user, "package.json"), '{"type": "module"}');
});

test("an installed package has both commands, and nothing of the tests", () => {
  const { bin } = JSON.parse(readFileSync(join(installed, "package.json"), "utf8"));
  assert.deepEqual(Object.keys(bin), ["leasehold", "leaseholdd"]);
  for (const [name, main] of Object.entries<string>(bin))
    assert.match(run(user, process.execPath, join(installed, main), "--help"), new RegExp(`Usage: ${name} `));
  assert.ok(!readdirSync(join(installed, "dist")).includes("test"));
});

test("what the unit of systemd names as its documentation is there once it is installed", () => {
  const machine = join(folder, "machine");
  run(root, process.execPath, "packaging/install.mjs", "--root", machine);
  const unit = readFileSync(join(machine, "etc/systemd/system/leaseholdd.service"), "utf8");
  const named = [...unit.matchAll(/^Documentation=(.*)$/gm)].flatMap(([, uris = ""]) => uris.split(" "));
  assert.notEqual(named.length, 0);
  for (const uri of named) assert.ok(readFileSync(join(machine, new URL(uri).pathname), "utf8").length > 0);
});

test("X11: the installed machine reserves its disks before fstab, whether or not the daemon is enabled", () => {
  const machine = join(folder, "booting");
  run(root, process.execPath, "packaging/install.mjs", "--root", machine);
  const wanted = join(machine, "etc/systemd/system/sysinit.target.wants/leasehold-disks.service");
  assert.match(readFileSync(wanted, "utf8"), /^Before=local-fs-pre\.target/m);
  assert.match(readFileSync(wanted, "utf8"), /^Conflicts=shutdown\.target/m, "a soft reboot runs it again");
  const [rule = ""] = readdirSync(join(machine, "usr/lib/udev/rules.d"));
  assert.ok(rule.endsWith("leasehold.rules") && rule < "95-dm-notify.rules", rule);
});

test("G13: the installed machine has the guards' lock before any job needs it", () => {
  const machine = join(folder, "locking");
  run(root, process.execPath, "packaging/install.mjs", "--root", machine);
  const rules = readFileSync(join(machine, "usr/lib/tmpfiles.d/leasehold.conf"), "utf8");
  assert.ok(rules.includes(`\nf ${GUARDS_LOCK} 0600 root`), rules);
});

test("the commands start a Node.js whose path has a space", () => {
  const [machine, node] = [join(folder, "spaced"), join(folder, "it's my node")];
  writeFileSync(node, '#!/bin/sh\necho "$1"\n', { mode: 0o755 });
  run(root, process.execPath, "packaging/install.mjs", "--root", machine, "--node", node);
  assert.equal(run(root, join(machine, "usr/bin/leasehold")).trim(), "/usr/lib/leasehold/cli/main.js");
});

test("the installer touches nothing before it understands the whole command", () => {
  const machine = join(folder, "untouched");
  for (const [word, status] of [
    ["--help", 0],
    ["--remvoe", 2],
    ["now", 2],
    ["--node=", 2],
  ] as const) {
    const ran = spawnSync(process.execPath, ["packaging/install.mjs", "--root", machine, word], {
      cwd: root,
    });
    assert.equal(ran.status, status, word);
    assert.match(`${ran.stdout}${ran.stderr}`, /usage: .*--root DIR/);
    assert.ok(!existsSync(machine), word);
  }
});

test("a program imports leasehold by its name, by the path that was released, and with types", () => {
  const program = `
import { connectCluster, connectLeases, type Lease, LeaseholdError, loadCredentials } from "leasehold";
import { connectLeases as released } from "leasehold/dist/client/leases.js";
import { connectCluster as asReleased } from "leasehold/dist/client/cluster.js";
const same: boolean = connectLeases === released && connectCluster === asReleased;
console.log(same, typeof loadCredentials, new LeaseholdError("busy", "x").code);
export const token = (lease: Lease): bigint => lease.token;
// @ts-expect-error: it is no number
export const wrong = (lease: Lease): number => lease.token;
`;
  writeFileSync(join(user, "program.ts"), program);
  const options = ["--strict", "--target", "es2022", "--module", "nodenext", "--types", "node"];
  const compiler = join(root, "node_modules/typescript/bin/tsc");
  run(user, process.execPath, compiler, "--ignoreConfig", ...options, "program.ts");
  assert.equal(run(user, process.execPath, "program.js"), "true function busy\n");
});

test("a build removes the output of sources that are gone", () => {
  for (const path of STALE) assert.ok(!existsSync(join(installed, path)), path);
});

test("the set-up installs the packages for the build also with NODE_ENV=production", () => {
  const [clone, tool] = [join(folder, "clone"), join(folder, "tool")];
  for (const [at, name] of [
    [clone, "clone"],
    [tool, "tool"],
  ] as const) {
    mkdirSync(at);
    writeFileSync(join(at, "package.json"), JSON.stringify({ name, version: "1.0.0" }));
  }
  run(tool, "npm", "pack", "--offline", "--pack-destination", clone);
  run(clone, "npm", "install", "--offline", "--package-lock-only", "--save-dev", "./tool-1.0.0.tgz");
  cpSync(join(root, "packaging/setup.mjs"), join(clone, "packaging/setup.mjs"));
  // Its build fails afterwards, because this clone has no source.
  const env = { ...process.env, NODE_ENV: "production" };
  const ran = spawnSync(process.execPath, ["packaging/setup.mjs", "--npm-only"], { cwd: clone, env });
  assert.ok(existsSync(join(clone, "node_modules/tool")), `${ran.stderr}`);
});
