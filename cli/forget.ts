/**
 * `leasehold forget`: an operator's word that a member has stopped, where its agent cannot tell (X3), or
 * that its disk is a new one (X10).
 */
import type { Command } from "commander";
import type { StatusReply } from "../api/messages.ts";
import { LeaseholdError } from "../errors.ts";
import { DiskChoices } from "../services/agents/resources/diskchoices.ts";
import { type Note, sightingsIn } from "../services/agents/resources/sightings.ts";
import { withCluster } from "./connect.ts";
import { print } from "./output.ts";

export function addForget(program: Command): void {
  program
    .command("forget <group.member>")
    .description(
      "say that a member which ran on this machine without Leasehold has stopped, or has a new disk",
    )
    .option("--force", "take a new disk although a node is silent")
    .action((member: string, { force }: { readonly force?: true }) =>
      withCluster(program.opts(), async (cluster, runtime) => {
        if (runtime === null)
          throw new LeaseholdError("refused", "run this on the machine itself, without --endpoint");
        const { node, session, groups, members } = await cluster.status();
        const choices = new DiskChoices(runtime);
        const disk = choices.get("offered", member);
        // One word has one meaning. A member that may be active comes first, because it holds back all nodes.
        if (disk !== null && !sightingsIn(runtime).some(({ name }) => name === member)) {
          refuseWhileUsed(
            groups.find(({ name }) => member.startsWith(`${name}.`)),
            node,
          );
          if (!force) refuseWhileSilent(members);
          choices.choose(member);
          return print(
            `${member} has forgotten its former disk. After the next probe of ${node}, within a minute, ` +
              `the group mounts only the disk that is ${disk.name} here now`,
          );
        }
        for (const note of notesOf(runtime, node, member)) note.end(session.incarnation);
        print(
          `${node} has forgotten that ${member} was active. Unless its next probe finds it active again, ` +
            "any node may start the group after that probe" +
            (disk === null ? "" : ". It also has another disk here; to take that, run this command again"),
        );
      }),
    );
}

function refuseWhileUsed(group: StatusReply["groups"][number] | undefined, node: string): void {
  if (group === undefined || group.state === "vacant") return;
  const isOrphaned = group.state === "orphaned";
  if (group.holder === node && !isOrphaned) return;
  const first = isOrphaned ? "prove that its holder is off" : `leasehold stop ${group.name}`;
  throw new LeaseholdError(
    "refused",
    `another node may have the former disk of ${group.name} mounted; first: ${first}`,
  );
}

/** Such a node boots with a reservation of the former disk (X11). */
function refuseWhileSilent(members: StatusReply["members"]): void {
  const silent = members.filter(({ alive, session }) => !alive || session !== "open").map(({ name }) => name);
  if (silent.length === 0) return;
  throw new LeaseholdError(
    "refused",
    `${silent.join(", ")} cannot learn of the new disk, and would not reserve it at boot; start the daemon there, ` +
      "or make sure that nothing there mounts the disk and add --force",
  );
}

function notesOf(runtime: string, node: string, member: string): Note[] {
  const noted = sightingsIn(runtime);
  const notes = noted.filter(({ name }) => name === member);
  if (notes.length === 0) {
    const advice =
      noted.length === 0
        ? "run this on the node that `leasehold status` names. For a new disk, start the group first. " +
          "A copy must be detached"
        : `it has a note of ${noted.map(({ name }) => name).join(", ")}`;
    throw new LeaseholdError("refused", `${node} has no note that ${member} is active; ${advice}`);
  }
  return notes;
}
