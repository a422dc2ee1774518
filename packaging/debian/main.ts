/** `npm run package`: builds the Debian packages. */
import { Command, Option } from "commander";
import { messageOf } from "../../errors.ts";
import { ARCHITECTURES, type Architecture } from "./binaries.ts";
import { buildHeartbeatPackage, buildPackage } from "./package.ts";

const { arch, out } = new Command("npm run package --")
  .description("Builds Debian packages that carry their own Node.js, and prints their paths.")
  .addOption(new Option("--arch <name...>", "only these").choices(ARCHITECTURES).default(ARCHITECTURES))
  .option("--out <dir>", "where the packages go", ".build/packages")
  .parse()
  .opts<{ arch: Architecture[]; out: string }>();

try {
  for (const architecture of arch) process.stdout.write(`${await buildPackage(architecture, { out })}\n`);
  process.stdout.write(`${buildHeartbeatPackage({ out })}\n`);
} catch (error) {
  process.stderr.write(`package: ${messageOf(error)}\n`);
  process.exitCode = 1;
}
