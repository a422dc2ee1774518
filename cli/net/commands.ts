/** `leasehold net`: commands that examine this machine's networks. Each loads its kernel code when it runs. */

import type { Command } from "commander";
import type { NeedsMacOptions } from "./needsmac.ts";

export function addNet(program: Command): void {
  const net = program.command("net").description("examine the networks that this machine is connected to");
  net
    .command("discover")
    .description("find which interfaces share a net, name wrong cabling, and propose the node file's cards")
    .option("--json", "print one JSON object")
    .action(async ({ json = false }: { json?: boolean }) => {
      const { discover } = await import("./discover.ts");
      const isTyped = program.getOptionValueSource("config") === "cli";
      await discover(program.opts<{ config: string }>().config, isTyped, json);
    });
  net
    .command("needs-mac")
    .description("test whether the neighbours follow a moved address; sends frames from a second MAC address")
    .argument("[neighbour...]", "the routers and clients to test (default: the gateway and known neighbours)")
    .option("--card <name>", "the interface to test")
    .option("--address <ip>", "an unused address for the test (default: one that nobody answers for)")
    .option("--json", "print JSON")
    .action(async (neighbours: string[], options: NeedsMacOptions) =>
      (await import("./needsmac.ts")).needsMac(neighbours, options),
    );
}
