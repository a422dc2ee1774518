/** The options of `leaseholdd`. Its man page and completion are made from them. */
import { Command } from "commander";
import { version } from "../../configuration/version.ts";

export interface Options {
  readonly config: string;
  readonly check?: boolean;
  readonly setAside?: boolean;
  readonly survey?: boolean;
  readonly recover?: boolean;
  readonly lost?: readonly string[];
  readonly by: string;
}

export const daemonProgram = (): Command =>
  new Command("leaseholdd")
    .description("Leasehold's node daemon")
    .version(`leaseholdd ${version()}`)
    .requiredOption("-c, --config <file>", "this node's file")
    .option("--check", "check the configuration and this machine, and exit")
    .option("--withdraw", "remove the addresses that an exited daemon of this node has left, and exit")
    .option("--stop", "stop this node's daemon in order, and wait for its exit (for its unit)")
    .option("--set-aside", "take floating factory MAC addresses off their interfaces, and exit (at boot)")
    .option(
      "--reserve-disks",
      "keep the groups' disks from being mounted on this machine, and exit (at boot)",
    )
    .option("--free-disks", "end that reservation while the daemon is stopped, and exit")
    .option("--force", "with --free-disks: no other node can mount a disk that you mount here")
    .option("--survey", "print a summary of this node's store as JSON, and exit")
    .option("--recover", "write a forced recovery, and exit (used by `leasehold recover`)")
    .option("--lost <name...>", "with --recover: the nodes that are given up")
    .option("--by <who>", "with --recover: the operator's name", "somebody");
