/** Chooses where the demo plays: real daemons if the system allows that, else the simulator. Pure. */

/** With this process's own rights, or as root of a user namespace. */
export type Rights = "own" | "user-namespace";
/** The first thing that a lab needs and does not get. */
export type Obstacle = "namespaces" | "networks" | "nftables";

/** The questions are asked in this order, and only as far as needed. All but the first two need Linux. */
export interface System {
  readonly platform: string;
  readonly isRoot: boolean;
  /** The clone or Node.js lies below /run, which the user namespace covers with a folder of its own. */
  readonly isBelowRun: boolean;
  /** There is a temporary folder for the daemons' files. */
  readonly hasRoom: boolean;

  tryNamespaces(rights: Rights): boolean;
  missingPrograms(): readonly string[];
  /** Builds a small lab that vanishes by itself. */
  tryLab(rights: Rights): Obstacle | null;
  cgroups(): "none" | "read-only" | "writable";
}

export type Venue =
  | {
      readonly type: "daemons";
      readonly rights: Rights;
      /** A service needs a cgroup, and an address does not. */
      readonly addressOnly: boolean;
    }
  | {
      readonly type: "simulator";
      /** Completes "Playing on the simulator, because". */
      readonly because: string;
      /** How to get real daemons. */
      readonly remedy: string;
    };

const simulator = (because: string, remedy: string) => ({ type: "simulator", because, remedy }) as const;

export const ASKED_FOR = simulator("--simulator asks for it", "Leave out --simulator.");
export const NOT_STARTED = simulator("the daemons did not start", "Mend what the error above names.");

const AS_ROOT = "Run the demo as root; a container also needs --privileged.";
const OTHER_KERNEL = "Run the demo as root on Linux 5.16 or later, with nftables and cgroup v2.";
const SYSTEMS: Readonly<Record<string, string>> = { darwin: "macOS", win32: "Windows" };

export function chooseVenue(system: System): Venue {
  const { platform, isRoot } = system;
  if (platform !== "linux")
    return simulator(`this is ${SYSTEMS[platform] ?? platform}, not Linux`, "Run the demo on Linux.");
  const candidates: readonly Rights[] = isRoot ? ["own", "user-namespace"] : ["user-namespace"];
  const allowed = candidates.filter((rights) => system.tryNamespaces(rights));
  const missing = system.missingPrograms();
  // Without `unshare` the trial says nothing about the kernel.
  if (allowed.length === 0 && !missing.includes("unshare")) return blockedBy("namespaces");
  if (missing.length > 0) {
    const what = missing.length === 1 ? `the program ${missing[0]} is` : `${missing.length} programs are`;
    return simulator(`${what} missing`, `Install ${missing.join(", ")}; on Debian: sudo npm run setup`);
  }
  if (!system.hasRoom)
    return simulator("/tmp is not writable", "Set TMPDIR to a writable folder with a short path.");
  const cgroups = system.cgroups();
  if (cgroups === "none") return simulator("no cgroup v2 is mounted here", OTHER_KERNEL);
  let obstacle: Obstacle = "namespaces";
  for (const rights of allowed) {
    const found = system.tryLab(rights);
    if (found === null && rights === "user-namespace" && system.isBelowRun)
      return simulator("the clone or Node.js lies below /run", "Move it elsewhere, or run the demo as root.");
    if (found === null)
      return { type: "daemons", rights, addressOnly: rights !== "own" || cgroups !== "writable" };
    obstacle = found;
  }
  return blockedBy(obstacle);
}

function blockedBy(obstacle: Obstacle): Venue {
  switch (obstacle) {
    case "namespaces":
      return simulator("this system allows no namespaces", AS_ROOT);
    case "networks":
      return simulator("this system allows no virtual networks", AS_ROOT);
    case "nftables":
      return simulator("this kernel's nftables is not enough", OTHER_KERNEL);
  }
}

/** The demo's first line. */
export function announce(venue: Venue): string {
  if (venue.type === "simulator") return `Playing on the simulator, because ${venue.because}.`;
  const where = venue.rights === "own" ? "network namespaces" : "a user namespace, without root";
  return `Playing with real daemons in ${where}.`;
}
