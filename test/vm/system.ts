/**
 * Builds the guests' system from Debian packages. They are only unpacked, never installed on this machine.
 */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { run, tryRun } from "../lab/shell.ts";
import { makeDisk } from "./disk.ts";
import { NoMachines } from "./needs.ts";

const LONG = { timeoutMs: 300_000 };

/**
 * Programs for the daemon and the tests, and the C++ library for Node.js. No package pulls in `dash`, the
 * /bin/sh.
 */
const PACKAGES = [
  "bash",
  "dash",
  "coreutils",
  "grep",
  "sed",
  "util-linux",
  "mount",
  "procps",
  "kmod",
  "iproute2",
  "iputils-ping",
  "iputils-arping",
  "nftables",
  "perl-base",
  "openssl",
  "libstdc++6",
  "libatomic1",
  "busybox-static",
  ...["nfs-kernel-server", "netbase", "e2fsprogs", "xfsprogs", "lvm2"],
  ...["mawk", "psmisc", "findutils", "debianutils", "bsdutils"],
];
/** Without the many packages that other agents need. */
const AGENTS = "resource-agents";
/** Of the kernel's modules, with all that they need. */
const MODULES = new RegExp(
  "^kernel/(lib|crypto|arch/x86/crypto|fs/(ext4|overlayfs|xfs|nfs|nfsd)|net/(8021q|bridge|netfilter|ipv4|ipv6)|" +
    "drivers/(virtio|watchdog/(softdog|i6300esb)|net/(bonding|dummy|virtio_net|veth|macvlan)|" +
    "md|scsi/(sd_mod|scsi_debug)|block/(virtio_blk|loop)|char/virtio_console))[/.]",
);
/** What the first program needs before it sees a disk. */
const FIRST_MODULES = ["virtio_pci", "virtio_blk", "ext4", "overlay", "virtio_console", "virtio_net"];

/**
 * Writes `vmlinux`, `initramfs` and `disk` to the folder. `init` is the guests' first program. Throws
 * NoMachines if the packages are unavailable.
 */
export async function makeSystem(folder: string, init: string): Promise<void> {
  const packages = await download(join(folder, "packages"));
  const tree = join(folder, "tree");
  const boot = join(folder, "boot");
  for (const name of ["bin", "sbin", "lib", "lib64"]) {
    mkdirSync(join(tree, "usr", name), { recursive: true });
    symlinkSync(`usr/${name}`, join(tree, name));
  }
  mkdirSync(boot);
  for (const file of packages) {
    const isKernel = /\/linux-image-/.test(file);
    await unpack(file, isKernel ? boot : tree);
  }
  const release = readdirSync(join(boot, "lib/modules"))[0];
  if (release === undefined) throw new Error("Debian's kernel package has no modules");
  await takeModules(boot, tree, release);
  await furnish(tree);
  await makeInitramfs(folder, tree, release, init);
  // Unpacked here: the kernel unpacking itself would take seconds at each start of a machine.
  const packed = readFileSync(join(boot, `boot/vmlinuz-${release}`));
  const kernel = join(folder, "kernel.xz");
  writeFileSync(kernel, packed.subarray(packed.indexOf(Buffer.from("\xfd7zXZ\0", "latin1"))));
  await run(["sh", "-c", 'xz -dc --single-stream <"$0" >"$1"', kernel, join(folder, "vmlinux")], LONG);
  await makeDisk(join(folder, "disk"), tree);
  for (const each of [tree, boot, kernel, join(folder, "packages")]) rmSync(each, { recursive: true });
}

/** Packages for an empty system, and Debian's newest kernel. Returns their files. */
async function download(folder: string): Promise<string[]> {
  mkdirSync(join(folder, "partial"), { recursive: true });
  const nothing = join(folder, "nothing-installed");
  writeFileSync(nothing, "");
  const take = async (): Promise<string> => {
    const kernel = /Depends: (linux-image-\S+)/.exec(
      (await tryRun(["apt-cache", "depends", "linux-image-amd64"])).stdout,
    )?.[1];
    if (kernel === undefined) return "apt knows no package linux-image-amd64";
    const options = {
      "Debug::NoLocking": "1",
      "APT::Sandbox::User": "root",
      "Dir::State::status": nothing,
      "Dir::Cache::archives": folder,
      "Acquire::Retries": "2",
    };
    const argv = Object.entries(options).flatMap(([name, value]) => ["-o", `${name}=${value}`]);
    const got = await tryRun(
      ["apt-get", "-q", "-y", "--no-install-recommends", "--download-only", ...argv, "install", ...PACKAGES],
      LONG,
    );
    if (got.status !== 0) return got.stderr;
    const last = await tryRun(
      ["sh", "-c", `cd "$0" && apt-get -q download ${kernel} ${AGENTS}`, folder],
      LONG,
    );
    return last.status === 0 ? "" : last.stderr;
  };
  let why = await take();
  if (why !== "") {
    // The lists of packages may be absent (a fresh container) or old.
    await tryRun(["apt-get", "-q", "update"], LONG);
    why = await take();
  }
  if (why !== "")
    throw new NoMachines(
      `virtual machines are made of Debian's packages, which apt cannot get here (see that \`apt-get ` +
        `update\` works): ${why.trim().split("\n")[0]}`,
    );
  return readdirSync(folder)
    .filter((name) => name.endsWith(".deb"))
    .map((name) => join(folder, name));
}

const DISPENSABLE = ["./usr/share/doc*", "./usr/share/man*", "./usr/share/locale*", "./usr/share/info*"];

async function unpack(file: string, tree: string): Promise<void> {
  const without = DISPENSABLE.map((path) => `--exclude='${path}'`).join(" ");
  const script = `dpkg-deb --fsys-tarfile "$0" | tar -x -C "$1" --keep-directory-symlink ${without}`;
  await run(["sh", "-c", script, file, tree], LONG);
}

/** The chosen modules and all that they depend on. */
async function takeModules(boot: string, tree: string, release: string): Promise<void> {
  const from = join(boot, "lib/modules", release);
  const to = join(tree, "lib/modules", release);
  await run(["/sbin/depmod", "-b", boot, release]);
  const wanted = new Set<string>();
  for (const line of readFileSync(join(from, "modules.dep"), "utf8").split("\n")) {
    const [path = "", needs = ""] = line.split(":");
    if (MODULES.test(path)) for (const each of [path, ...needs.split(" ").filter(Boolean)]) wanted.add(each);
  }
  for (const path of [...wanted, "modules.builtin", "modules.builtin.modinfo", "modules.order"]) {
    mkdirSync(dirname(join(to, path)), { recursive: true });
    copyFileSync(join(from, path), join(to, path));
  }
  await run(["/sbin/depmod", "-b", tree, release]);
}

/** What installing the packages would have set up, and this very Node.js. */
async function furnish(tree: string): Promise<void> {
  for (const name of [
    "proc",
    "sys",
    "dev",
    "run",
    "tmp",
    "root",
    "disk",
    "var/lib/nfs/sm",
    "var/lib/nfs/sm.bak",
  ])
    mkdirSync(join(tree, name), { recursive: true });
  const files = {
    "etc/passwd":
      "root:x:0:0::/root:/bin/bash\nnobody:x:65534:65534::/:/bin/false\n" +
      "statd:x:100:65534::/:/bin/false\n_rpc:x:101:65534::/:/bin/false\n",
    "etc/group": "root:x:0:\nnogroup:x:65534:\n",
    "etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files\n",
    "etc/hosts": "127.0.0.1 localhost\n",
    "etc/lvm/lvm.conf": "activation { udev_sync=0 udev_rules=0 monitoring=0 }\n",
    "etc/fstab": "",
    // The first program of the system proper takes in orphans, and keeps alive what runs the tests' scripts.
    "etc/inittab": "::respawn:/usr/sbin/agent\n",
  };
  for (const [path, text] of Object.entries(files)) writeFileSync(join(tree, path), text);
  if (!existsSync(join(tree, "usr/bin/sh"))) symlinkSync("dash", join(tree, "usr/bin/sh"));
  const links = { "usr/bin/awk": "mawk", "usr/bin/which": "which.debianutils", "var/run": "/run" };
  for (const [path, target] of Object.entries(links)) {
    rmSync(join(tree, path), { recursive: true, force: true });
    symlinkSync(target, join(tree, path));
  }
  mkdirSync(dirname(join(tree, process.execPath)), { recursive: true });
  copyFileSync(process.execPath, join(tree, process.execPath));
  // The machines' PATH has only the folders of Debian's packages.
  if (!existsSync(join(tree, "usr/bin/node"))) symlinkSync(process.execPath, join(tree, "usr/bin/node"));
  for (const [, library = ""] of (await run(["ldd", process.execPath])).matchAll(/=> (\/\S+)/g)) {
    if (existsSync(join(tree, library))) continue;
    mkdirSync(dirname(join(tree, library)), { recursive: true });
    copyFileSync(library, join(tree, library));
  }
  await run(["/sbin/ldconfig", "-r", tree]);
}

async function makeInitramfs(folder: string, tree: string, release: string, init: string): Promise<void> {
  const first = join(folder, "first");
  for (const name of ["bin", "lib", "dev", "proc", "sys", "new", "memory"])
    mkdirSync(join(first, name), { recursive: true });
  copyFileSync(join(tree, "usr/bin/busybox"), join(first, "bin/busybox"));
  copyFileSync(init, join(first, "init"));
  await run(["chmod", "755", join(first, "init")]);
  const order = new Set<string>();
  for (const module of FIRST_MODULES) {
    const output = await run(["/sbin/modprobe", "-d", tree, "-S", release, "--show-depends", module]);
    for (const [, path = ""] of output.matchAll(/^insmod (\S+)/gm)) order.add(path);
  }
  const names = [...order].map((path) => {
    const name = path.split("/").at(-1)!;
    copyFileSync(path, join(first, "lib", name));
    return name;
  });
  writeFileSync(join(first, "order"), `${names.join("\n")}\n`);
  const pack = 'cd "$0" && find . | cpio -o -H newc --quiet >"$1"';
  await run(["sh", "-c", pack, first, join(folder, "initramfs")]);
  rmSync(first, { recursive: true });
}
