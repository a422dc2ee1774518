/** `leasehold keys rotate`: replaces the heartbeat key of a running cluster. */
import { randomUUID } from "node:crypto";
import type { Command } from "commander";
import { withCluster } from "./connect.ts";
import { reportSteps } from "./operations.ts";
import { requester } from "./output.ts";

export function addRotate(program: Command, keys: Command): void {
  keys
    .command("rotate")
    .description("replace the heartbeat key on all nodes while the cluster works")
    .option("--json", "the result as one JSON object")
    .action((options: { json?: boolean }) => {
      const request = { requestId: randomUUID(), by: requester() };
      return withCluster(program.opts(), (cluster) =>
        reportSteps(options.json === true, (listener) => cluster.rotateKeys(request, listener)),
      );
    });
}
