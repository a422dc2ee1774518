/**
 * Keeps a member's mount busy, so that a plain `umount` fails (X6). A service may have no file open at that moment,
 * and would go on writing to the folder below.
 */
import { setTimeout as wait } from "node:timers/promises";
import { processesIn } from "../cgroup.ts";
import { plain } from "../checks/answers.ts";
import { type Operation, type ResourceAgent, works } from "../resources/agent.ts";
import { attempt } from "../tags.ts";
import { textOf } from "./kernelfiles.ts";
import { hasLostMount, noteOf } from "./ownmount.ts";

/** As `fuser` and `lsof` show it. */
const NAME = "leasehold-mount";
/** O_PATH also holds a single file, and a folder that an NFS server closes to root. */
const PIN = `my ($O_PATH, $place) = 010000000; chdir($ARGV[0]) or sysopen($place, $ARGV[0], $O_PATH) or exit;
open(my $members, ">", "$ARGV[1]/cgroup.procs") or exit; $0 = "${NAME}";
if (my $pid = fork() // exit) { syswrite($members, $pid); exit }
close($_) for *STDIN, *STDOUT, *STDERR, $members; sleep`;
const LOOK_MS = 2;
const LOOKS = 500;

export const isPin = (pid: number): boolean => textOf(`/proc/${pid}/comm`) === NAME;
const pinsOf = ({ cgroup }: Operation): number[] => processesIn(cgroup).filter(isPin);

async function pin(at: string, operation: Operation): Promise<void> {
  if (pinsOf(operation).length === 0) await operation.run(["perl", "-e", PIN, at, operation.cgroup]);
}

async function unpin(operation: Operation): Promise<void> {
  for (let looks = 0, pins = pinsOf(operation); pins.length > 0 && looks < LOOKS; looks++) {
    for (const pid of pins) attempt(() => process.kill(pid, "SIGKILL"), false);
    await wait(LOOK_MS);
    pins = pinsOf(operation);
  }
}

/** A forced unmount cannot be prevented, and the next mount would hide what was written after it. */
async function nameStrays(at: string, operation: Operation): Promise<void> {
  const search = 'mountpoint -q "$0" || find "$0/" -xdev ! -type d -cnewer "$1" -print -quit';
  const { status, output } = await operation.run(["sh", "-c", search, at, noteOf(operation)]);
  if (status === 0 && output.trim() !== "")
    operation.warn(
      `${at} was unmounted while the group ran, and files such as ${plain(output.trim())} were then written to this ` +
        "machine's own disk. The next mount hides them; copy them to the holder",
    );
}

export const withPin = (at: string, agent: ResourceAgent): ResourceAgent => ({
  ...agent,
  async start(operation) {
    await agent.start(operation);
    await pin(at, operation);
  },
  async monitor(operation) {
    const health = await agent.monitor(operation);
    // `fuser -k` is the usual answer to "target is busy".
    if (operation.recurs && works(health)) await pin(at, operation);
    return health;
  },
  async stop(operation) {
    await unpin(operation);
    if (hasLostMount(operation)) await nameStrays(at, operation);
    await agent.stop(operation);
  },
});
