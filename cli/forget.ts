/** `leasehold forget`: an operator's word that a member has stopped, where its agent cannot tell (X3). */
import { rmSync } from "node:fs";
import type { Command } from "commander";
import { LeaseholdError } from "../errors.ts";
import { sightingsIn } from "../services/agents/resources/sightings.ts";
import { withCluster } from "./connect.ts";
import { print } from "./output.ts";

export function addForget(program: Command): void {
  program
    .command("forget <group.member>")
    .description("say that a member which ran on this machine without Leasehold has stopped")
    .action((member: string) =>
      withCluster(program.opts(), async (cluster, runtime) => {
        if (runtime === null)
          throw new LeaseholdError("refused", "run this on the machine itself, without --endpoint");
        const { node } = await cluster.status();
        forget(runtime, node, member);
        print(
          `${node} has forgotten that ${member} was active. Unless its next probe finds it active again, ` +
            "any node may start the group after that probe",
        );
      }),
    );
}

function forget(runtime: string, node: string, member: string): void {
  const noted = sightingsIn(runtime);
  const files = noted.filter(({ name }) => name === member);
  if (files.length === 0) {
    const advice =
      noted.length === 0
        ? "run this on the node that `leasehold status` names"
        : `it has a note of ${noted.map(({ name }) => name).join(", ")}`;
    throw new LeaseholdError("refused", `${node} has no note that ${member} is active; ${advice}`);
  }
  for (const { file } of files) rmSync(file, { force: true });
}
