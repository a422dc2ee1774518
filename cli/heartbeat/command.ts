/** `leasehold import heartbeat DIR`. */
import type { Command } from "commander";
import type { ImportOptions } from "./run.ts";

const collect = (value: string, earlier: string[] = []): string[] => [...earlier, value];
const collectList = (value: string, earlier: string[] = []): string[] => [...earlier, ...value.split(/, */)];

export function addImport(program: Command): void {
  program
    .command("import")
    .description("read the configuration of another cluster system")
    .command("heartbeat <dir>")
    .description("turn ha.cf, haresources and authkeys into a cluster document, node files and keys")
    .option("--out <dir>", "a new or empty directory for the files; without it nothing is written")
    .option(
      "--node <name=addresses>",
      "stationary addresses: left=eth0:10.0.0.1/24,... or right=10.0.0.2",
      collect,
    )
    .option("--ping <address>", "a ping target, in place of those in ha.cf; repeatable", collectList)
    .option("--outlet <name=outlet>", "a node's outlet on the power switch; repeatable", collect)
    .option("--cluster <name>", "the new cluster's name")
    .option("--keep-timing", "keep keepalive, deadtime and warntime instead of the default profile")
    .option("--partial", "write the files even if resources have to be left out")
    .option("--json", "the report as one JSON object")
    .action(async (directory: string, _: unknown, command: Command) => {
      const { runImport } = await import("./run.ts");
      process.exitCode = await runImport(directory, command.optsWithGlobals<ImportOptions>());
    });
}
