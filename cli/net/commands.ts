/** `leasehold net`: commands that examine this machine's networks. Each loads its kernel code when it runs. */
import type { Command } from "commander";

export function addNet(program: Command): void {
  program.command("net").description("examine the networks that this machine is connected to");
}
