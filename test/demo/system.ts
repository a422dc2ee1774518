/** Finds out what this system allows by trying it, and runs the demo in a user namespace. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { accessSync, constants, mkdtempSync, readdirSync, realpathSync, rmdirSync, rmSync } from "node:fs";
import { constants as os, tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { cgroupRoot } from "../lab/machine.ts";
import type { Obstacle, Rights, System } from "./venue.ts";

const PROGRAMS = ["unshare", "nsenter", "mount", "bash", "ip", "nft", "openssl", "perl"];
const TRIAL_MS = 20_000;
/** Set for the process inside the user namespace. */
const INSIDE = "LEASEHOLD_DEMO_INSIDE";

/** `ip netns` writes to /run, which belongs to the real root. */
const OWN_RUN = "mount -t tmpfs leasehold-demo /run";

/** What a lab does, in small. The exit status is 10 and the position of the step that failed. */
const TRIAL: readonly (readonly [Obstacle, string])[] = [
  [
    "namespaces",
    `${OWN_RUN} && ip netns add trial && unshare --pid --cgroup --mount --fork --mount-proc true`,
  ],
  ["networks", "ip -n trial link add br0 type bridge && ip link add a0 type veth peer name b0 netns trial"],
  ["networks", "echo 1 > /proc/sys/net/ipv4/conf/a0/promote_secondaries"],
  ["nftables", "nft 'add table bridge t; add table inet t; add table arp t; add table netdev t'"],
  ["nftables", "nft 'add chain netdev t out { type filter hook egress device a0 priority 0; }'"],
];

const unshare = (rights: Rights): string[] => [
  ...(rights === "own" ? [] : ["--map-root-user"]),
  "--net",
  "--mount",
];

function attempt(rights: Rights, script: string): number | null {
  return spawnSync("unshare", [...unshare(rights), "sh", "-c", script], {
    stdio: "ignore",
    timeout: TRIAL_MS,
  }).status;
}

function allows(path: string, mode: number): boolean {
  try {
    accessSync(path, mode);
    return true;
  } catch {
    return false;
  }
}

const ownsMounts = (): boolean =>
  spawnSync("nsenter", ["--mount=/proc/self/ns/mnt", "true"], { stdio: "ignore" }).status !== 1;

/** Inside a user namespace, /run is another one. A socket's path has room for 107 bytes. */
function shortTmpdir(): string {
  const isFit = !tmpdir().startsWith("/run/") && tmpdir().length <= 20 && allows(tmpdir(), constants.W_OK);
  return isFit ? tmpdir() : "/tmp";
}

/** Adds the folders of `ip` and `nft` to PATH, because an ordinary user's lacks them. */
export function thisSystem(): System {
  const folders = [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin", "/sbin"].filter(Boolean);
  process.env.PATH = folders.join(delimiter);
  return {
    platform: process.platform,
    isRoot: process.getuid?.() === 0,
    isBelowRun: process.argv.slice(0, 2).some((path) => realpathSync(path).startsWith("/run/")),
    hasRoom: allows(shortTmpdir(), constants.W_OK),
    // Root of a user namespace can make new namespaces, and cannot change the mounts that it has come with.
    tryNamespaces: (rights) => (rights !== "own" || ownsMounts()) && attempt(rights, "true") === 0,
    missingPrograms: () =>
      PROGRAMS.filter((program) => !folders.some((folder) => allows(join(folder, program), constants.X_OK))),
    tryLab(rights) {
      const status = attempt(rights, TRIAL.map(([, step], i) => `${step} || exit ${10 + i}`).join("\n"));
      return status === 0 ? null : (TRIAL[(status ?? 0) - 10]?.[0] ?? "namespaces");
    },
    cgroups() {
      try {
        return allows(cgroupRoot(), constants.W_OK) ? "writable" : "read-only";
      } catch {
        return "none";
      }
    },
  };
}

export const isInUserNamespace = (): boolean => process.env[INSIDE] === "1";

/** Runs this program again as root of a user namespace, and resolves with its exit status. */
export async function rerunInUserNamespace(): Promise<number> {
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
  for (const signal of signals) process.on(signal, () => child.kill(signal));
  // The usual folder of the labs may belong to another user.
  const folder = mkdtempSync(join(shortTmpdir(), "leasehold-demo-"));
  const child = spawn(
    "unshare",
    [...unshare("user-namespace"), "sh", "-c", `${OWN_RUN} && exec "$@"`, "sh", ...process.argv],
    { stdio: "inherit", env: { ...process.env, TMPDIR: folder, [INSIDE]: "1" } },
  );
  const [status, signal] = (await once(child, "exit")) as [number | null, NodeJS.Signals];
  rmSync(join(folder, "leasehold-lab"), { recursive: true, force: true });
  // What remains are the logs of a failed run.
  if (readdirSync(folder).length === 0) rmdirSync(folder);
  return status ?? 128 + os.signals[signal];
}
