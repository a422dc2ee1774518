/** Makes this checkout ready to run: see USAGE. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { parseArgs } from "node:util";

const USAGE = `usage: npm run setup -- [--quiet] [--npm-only] [--tests] [--demo]
Makes this checkout ready to run: npm packages, the few programs it needs from Debian, a build in dist/. Names what
is missing before it installs it, and does nothing when nothing is missing.
  --quiet      says nothing unless there is something to do
  --npm-only   no Debian packages (checks and the simulator need none)
  --tests      also what only tests need: a container that systemd boots in
  --demo       Debian packages only where they can be installed and used: the demo also plays without them`;

const root = join(import.meta.dirname, "..");
const { quiet, "npm-only": npmOnly, tests, demo } = optionsGiven();

/** Exits on a bad argument, before anything is installed. */
function optionsGiven() {
  const flag = { type: "boolean", default: false };
  const options = { quiet: flag, "npm-only": flag, tests: flag, demo: flag, help: { ...flag, short: "h" } };
  try {
    const { values } = parseArgs({ options });
    if (!values.help) return values;
    console.log(USAGE);
    process.exit(0);
  } catch (error) {
    console.error(`setup: ${error.message}\n${USAGE}`);
    process.exit(2);
  }
}

/** The programs that are called, and the Debian package that has each. */
const PROGRAMS = {
  nft: "nftables",
  ip: "iproute2",
  openssl: "openssl",
  ps: "procps",
  nsenter: "util-linux",
  unshare: "util-linux",
  perl: "perl-base",
  mkfifo: "coreutils",
  ping: "iputils-ping",
};
const TEST_PROGRAMS = {
  fence_ipmilan: "fence-agents",
  ipmi_sim: "openipmi",
  ipmitool: "ipmitool",
  "ocf-tester": "resource-agents",
  // The agent Filesystem needs it, but its package does not depend on it.
  modprobe: "kmod",
  "mkfs.btrfs": "btrfs-progs",
  "mkfs.xfs": "xfsprogs",
  stonith: "cluster-glue",
  svc: "daemontools",
  telnet: "telnet",
  tmux: "tmux",
  screen: "screen",
  at: "at",
  "/usr/share/pam-configs/systemd": "libpam-systemd",
  "/usr/lib/python3/dist-packages/dbus": "python3-dbus",
  "dbus-daemon": "dbus",
  ssh: "openssh-client",
  virsh: "libvirt-clients",
  pg_virtualenv: "postgresql",
  "systemd-nspawn": "systemd-container",
  pkill: "procps",
  setfacl: "acl",
};

function say(text) {
  // On stderr: what a command prints on stdout belongs to the command.
  process.stderr.write(`setup: ${text}\n`);
}

function stop(text) {
  say(text);
  process.exit(1);
}

function run(command, args, environment = {}) {
  const ran = spawnSync(command, args, {
    cwd: root,
    stdio: ["ignore", "pipe", "pipe"],
    encoding: "utf8",
    maxBuffer: 64 * 1024 * 1024,
    env: { ...process.env, ...environment },
  });
  return {
    ok: ran.status === 0,
    output: `${ran.stdout ?? ""}${ran.stderr ?? ""}${ran.error?.message ?? ""}`,
  };
}

function isThere(program) {
  // A package without a program is known by a file.
  if (program.startsWith("/")) return existsSync(program);
  const folders = [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin", "/sbin"];
  return folders.some((folder) => {
    try {
      accessSync(join(folder, program), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}

/** The packages of the lock file that are not installed in the version it names. */
function missingPackages() {
  const lock = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8"));
  return Object.entries(lock.packages).flatMap(([path, wanted]) => {
    if (path === "" || wanted.optional || wanted.devOptional || wanted.link) return [];
    try {
      const installed = JSON.parse(readFileSync(join(root, path, "package.json"), "utf8"));
      return installed.version === wanted.version ? [] : [path];
    } catch {
      return [path];
    }
  });
}

function installNpm() {
  const missing = missingPackages();
  if (missing.length === 0) return;
  const { dependencies, devDependencies } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const direct = Object.keys({ ...dependencies, ...devDependencies });
  say(
    `${missing.length} npm packages are missing; installing what package-lock.json names: ${direct.join(", ")}`,
  );
  // NODE_ENV=production, or `omit` in an .npmrc, would leave out the compiler and the programs for this machine.
  const ran = run("npm", [
    "ci",
    "--include=dev",
    "--include=optional",
    "--ignore-scripts",
    "--no-audit",
    "--no-fund",
  ]);
  if (!ran.ok) stop(`npm ci failed:\n${ran.output}`);
}

/** Returns what to tell the user if programs stay missing, else null. */
function installDebian() {
  const wanted = tests ? { ...PROGRAMS, ...TEST_PROGRAMS } : PROGRAMS;
  const programs = Object.keys(wanted).filter((program) => !isThere(program));
  if (programs.length === 0) return null;
  const packages = [...new Set(programs.map((program) => wanted[program]))];
  if (!isThere("apt-get")) {
    return `these programs are missing: ${programs.join(", ")}; install them and start again.`;
  }
  if (process.getuid() !== 0) {
    return (
      `the Debian packages ${packages.join(", ")} are missing: ` +
      `run \`sudo apt-get install ${packages.join(" ")}\` and start again.`
    );
  }
  say(`installing Debian packages: ${packages.join(", ")}`);
  const install = ["install", "-y", "--no-install-recommends", ...packages];
  const noQuestions = { DEBIAN_FRONTEND: "noninteractive" };
  if (run("apt-get", install, noQuestions).ok) return null;
  // The package lists may be absent (a fresh container) or old.
  const updated = run("apt-get", ["update"], noQuestions);
  const second = run("apt-get", install, noQuestions);
  return second.ok ? null : `apt-get install failed:\n${updated.ok ? "" : updated.output}${second.output}`;
}

/** Without a network namespace the demo plays on the simulator, and no Debian package would change that. */
function allowsNamespaces() {
  if (process.platform !== "linux") return false;
  return run("unshare", ["--net", "true"]).ok || run("unshare", ["--map-root-user", "--net", "true"]).ok;
}

/** A digest of names, sizes and times of everything that goes into the build. */
function sourcesDigest() {
  const digest = createHash("sha256");
  const { include } = JSON.parse(readFileSync(join(root, "tsconfig.json"), "utf8"));
  const note = (path) => {
    let found;
    try {
      found = statSync(join(root, path));
    } catch {
      return; // a checkout may lack an included folder
    }
    if (found.isDirectory()) {
      for (const name of readdirSync(join(root, path)).sort()) note(join(path, name));
    } else {
      digest.update(`${path} ${found.size} ${found.mtimeMs}\n`);
    }
  };
  for (const path of ["package-lock.json", "tsconfig.json", "packaging/build.mjs", ...include]) note(path);
  return digest.digest("hex");
}

function build() {
  const stamp = join(root, ".setup", "built");
  const digest = sourcesDigest();
  try {
    statSync(join(root, "dist"));
    if (readFileSync(stamp, "utf8") === digest) return;
  } catch {
    // never built here
  }
  say("building into dist/");
  const ran = run(process.execPath, ["packaging/build.mjs"]);
  if (!ran.ok) stop(`the build failed:\n${ran.output}`);
  mkdirSync(dirname(stamp), { recursive: true });
  writeFileSync(stamp, digest);
}

if (Number.parseInt(process.versions.node, 10) < 26)
  stop(`Node.js 26 or later is needed; this is ${process.versions.node}.`);
if (process.platform !== "linux" && !demo) stop(`Leasehold runs on Linux; this is ${process.platform}.`);
installNpm();
if (demo) {
  // The demo names the programs that stay missing.
  if (allowsNamespaces()) installDebian();
} else if (!npmOnly) {
  const missing = installDebian();
  if (missing !== null) stop(missing);
}
build();
if (!quiet) say("everything is there.");
