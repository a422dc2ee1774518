/** `leasehold forget`: an operator's word that a member has stopped, where its agent cannot tell (X3). */
import type { Command } from "commander";
import { LeaseholdError } from "../errors.ts";
import { type Note, sightingsIn } from "../services/agents/resources/sightings.ts";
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
        const { node, session } = await cluster.status();
        for (const note of notesOf(runtime, node, member)) note.end(session.incarnation);
        print(
          `${node} has forgotten that ${member} was active. Unless its next probe finds it active again, ` +
            "any node may start the group after that probe",
        );
      }),
    );
}

function notesOf(runtime: string, node: string, member: string): Note[] {
  const noted = sightingsIn(runtime);
  const notes = noted.filter(({ name }) => name === member);
  if (notes.length === 0) {
    const advice =
      noted.length === 0
        ? "run this on the node that `leasehold status` names"
        : `it has a note of ${noted.map(({ name }) => name).join(", ")}`;
    throw new LeaseholdError("refused", `${node} has no note that ${member} is active; ${advice}`);
  }
  return notes;
}
