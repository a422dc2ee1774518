/** Installs this checkout on this machine, and takes it away again: see USAGE. */
import { spawnSync } from "node:child_process";
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, isAbsolute, join } from "node:path";
import { parseArgs } from "node:util";

const USAGE = `usage: node packaging/install.mjs [--root DIR] [--node PATH] [--remove]
Installs this checkout on this machine: the program in /usr/lib/leasehold, two commands in /usr/bin,
the systemd unit, and the documentation in /usr/share/doc/leasehold.
  --root DIR   below DIR instead of / (for an image or a test)
  --node PATH  the Node.js that the commands use, instead of this one
  --remove     takes all of it away again; /etc/leasehold and /var/lib/leasehold stay`;

const source = join(import.meta.dirname, "..");
const { root, node: givenNode, remove: removes } = optionsGiven();

/** Exits on a bad argument, before anything is changed. */
function optionsGiven() {
  const options = {
    root: { type: "string", default: "/" },
    node: { type: "string", default: process.execPath },
    remove: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  };
  try {
    const { values } = parseArgs({ options });
    if (!values.help && values.root !== "" && values.node !== "") return values;
    console.log(USAGE);
    process.exit(values.help ? 0 : 2);
  } catch (error) {
    console.error(`install: ${error.message}\n${USAGE}`);
    process.exit(2);
  }
}
const program = join(root, "usr/lib/leasehold");
const unit = join(root, "etc/systemd/system/leaseholdd.service");
const bootUnit = join(dirname(unit), "leasehold-mac.service");
// Another node may use this machine's MAC address while its daemon is disabled (E5).
const bootLink = join(dirname(unit), "multi-user.target.wants/leasehold-mac.service");
const disksUnit = join(dirname(unit), "leasehold-disks.service");
// The same holds for a disk (X11).
const disksLink = join(dirname(unit), "sysinit.target.wants/leasehold-disks.service");
const disksRule = join(root, "usr/lib/udev/rules.d/94-leasehold.rules");
const guardsLock = join(root, "usr/lib/tmpfiles.d/leasehold.conf");
const manual = join(root, "usr/share/doc/leasehold");
const commands = { leasehold: "cli/main.js", leaseholdd: "daemon/main.js" };

function remove() {
  if (root === "/")
    spawnSync("leaseholdd", ["--free-disks", "--force", "--config", "/etc/leasehold/node.yaml"]);
  rmSync(program, { recursive: true, force: true });
  rmSync(manual, { recursive: true, force: true });
  for (const name of Object.keys(commands)) rmSync(join(root, "usr/bin", name), { force: true });
  rmSync(unit, { force: true });
  rmSync(bootLink, { force: true });
  rmSync(bootUnit, { force: true });
  rmSync(disksLink, { force: true });
  rmSync(disksUnit, { force: true });
  rmSync(disksRule, { force: true });
  rmSync(guardsLock, { force: true });
  // Remove the drop-ins that keep a group's units from starting without a lease (docs/services.md).
  for (const units of [
    dirname(unit),
    ...["system", "system.attached"].map((each) => join(root, "run/systemd", each)),
  ])
    for (const name of existsSync(units) ? readdirSync(units) : []) {
      const file = join(units, name, "zz-leasehold.conf");
      if (!existsSync(file)) continue;
      rmSync(file);
      if (readdirSync(dirname(file)).length === 0) rmdirSync(dirname(file));
    }
}

/** systemd uses the old unit files until it is reloaded. */
function tellSystemd() {
  if (root !== "/" || !existsSync("/run/systemd/system")) return;
  if (spawnSync("systemctl", ["daemon-reload"], { stdio: "inherit" }).status !== 0)
    console.error("install: systemd has not reloaded its units; run `systemctl daemon-reload`");
  if (!removes) spawnSync("systemd-tmpfiles", ["--create", guardsLock], { stdio: "inherit" });
}

/** Exits if it does not run. Below another root, the program is not this machine's to try. */
function pathOfNode() {
  if (root !== "/") return givenNode;
  const found = spawnSync(givenNode, ["--print", "process.execPath"], { encoding: "utf8" }).stdout?.trim();
  // A link may follow upgrades of Node.js, but that of an earlier installation is about to be replaced.
  if (isAbsolute(found ?? ""))
    return isAbsolute(givenNode) && !givenNode.startsWith(program) ? givenNode : found;
  console.error(`install: ${givenNode} does not run as Node.js; give --node the path of the program`);
  process.exit(2);
}

const shellWord = (text) => (/^[\w./@+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

async function install() {
  const node = pathOfNode();
  if (!existsSync(join(source, "dist/daemon/main.js"))) {
    console.error("install: there is no build in dist/; run `npm run setup` first");
    process.exit(1);
  }
  // The program knows which Node.js it needs, and says so.
  const tried = root === "/" && spawnSync(node, [join(source, "dist/cli/main.js"), "--version"]);
  if (tried && tried.status !== 0) {
    console.error(`install: nothing was changed, because the program does not run:\n${tried.stderr}`.trim());
    process.exit(2);
  }
  // Copy first and rename afterwards, so that a restarting daemon never loads a partial copy.
  const next = `${program}.new`;
  rmSync(next, { recursive: true, force: true });
  mkdirSync(next, { recursive: true });
  const rooms = [
    "admission",
    "api",
    "cli",
    "client",
    "configuration",
    "consensus",
    "daemon",
    "fencing",
    "identity",
    "network",
    "proto",
    "services",
  ];
  for (const room of rooms) {
    if (existsSync(join(source, "dist", room)))
      cpSync(join(source, "dist", room), join(next, room), { recursive: true });
  }
  cpSync(join(source, "dist/errors.js"), join(next, "errors.js"));
  for (const file of ["package.json", "LICENSE"]) cpSync(join(source, file), join(next, file));
  const lock = JSON.parse(readFileSync(join(source, "package-lock.json"), "utf8"));
  for (const [path, found] of Object.entries(lock.packages)) {
    if (path === "" || found.dev || found.devOptional || !existsSync(join(source, path))) continue;
    cpSync(join(source, path), join(next, path), { recursive: true, dereference: true });
  }
  (await import("../dist/packaging/nativenames.js")).nameNativesByVersion(next);
  // A restart in place starts this Node.js. The package puts its own there.
  if (node !== "/usr/lib/leasehold/node") symlinkSync(node, join(next, "node"));
  rmSync(`${program}.old`, { recursive: true, force: true });
  if (existsSync(program)) renameSync(program, `${program}.old`);
  renameSync(next, program);
  rmSync(`${program}.old`, { recursive: true, force: true });
  mkdirSync(join(root, "usr/bin"), { recursive: true });
  for (const [name, main] of Object.entries(commands)) {
    const file = join(root, "usr/bin", name);
    const first = name === "leasehold" ? readFileSync(join(program, "cli/job/inherited.sh"), "utf8") : "";
    writeFileSync(file, `#!/bin/sh\n${first}exec ${shellWord(node)} /usr/lib/leasehold/${main} "$@"\n`);
    chmodSync(file, 0o755);
  }
  mkdirSync(dirname(unit), { recursive: true });
  cpSync(join(source, "packaging/systemd/leaseholdd.service"), unit);
  cpSync(join(source, "packaging/systemd/leasehold-mac.service"), bootUnit);
  cpSync(join(source, "packaging/systemd/leasehold-disks.service"), disksUnit);
  cpSync(join(source, "packaging/udev/94-leasehold.rules"), disksRule);
  cpSync(join(source, "packaging/tmpfiles/leasehold.conf"), guardsLock);
  for (const link of [bootLink, disksLink]) {
    mkdirSync(dirname(link), { recursive: true });
    rmSync(link, { force: true });
    symlinkSync(`../${basename(link)}`, link);
  }
  rmSync(manual, { recursive: true, force: true });
  for (const part of ["README.md", "docs", "examples"])
    cpSync(join(source, part), join(manual, part), { recursive: true });
  mkdirSync(join(root, "etc/leasehold"), { recursive: true, mode: 0o755 });
}

if (existsSync(join(program, "LICENSE.node"))) {
  console.error("install: the Debian package is installed here; use apt to upgrade or remove it");
  process.exit(1);
}
if (removes) remove();
else await install();
tellSystemd();
console.log(removes ? "removed" : `installed in ${program}; next: docs/install.md`);
