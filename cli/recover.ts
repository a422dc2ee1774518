/**
 * `leasehold recover`: forced recovery after a majority is lost for good (R14). The local daemon must be
 * stopped.
 */
import { spawnSync } from "node:child_process";
import { createInterface, type Interface } from "node:readline/promises";
import { fileURLToPath } from "node:url";
import type { Command } from "commander";
import { withZone } from "../configuration/zones.ts";
import { LeaseholdError } from "../errors.ts";
import { print, requester } from "./output.ts";

/** The output of `leaseholdd --survey`. */
interface Survivor {
  readonly node: string;
  readonly cluster: string;
  readonly last: { readonly index: number; readonly term: number };
  readonly voters: readonly string[];
  readonly nodes: readonly { readonly name: string; readonly addresses: readonly string[] }[];
  readonly apiPort: number;
}

const DAEMON = fileURLToPath(new URL("../daemon/main.js", import.meta.url));
const ANSWER_MS = 3000;

export function addRecover(program: Command): void {
  program
    .command("recover")
    .description(
      "go on without nodes that are lost for good, when they were a majority; this node's daemon must be down",
    )
    .option(
      "--lost <name...>",
      "the nodes that are lost for good; without it, only say where this node's log ends",
    )
    .action(async ({ lost }: { lost?: string[] }) => {
      const { config, endpoint } = program.opts<{ config: string; endpoint?: string }>();
      if (endpoint !== undefined)
        throw new LeaseholdError("refused", "run this on the surviving machine itself, without --endpoint");
      const survivor = JSON.parse(daemon(config, ["--survey"])) as Survivor;
      print(
        `${survivor.node} knows cluster ${survivor.cluster} ` +
          `up to entry ${survivor.last.index} of term ${survivor.last.term}; ` +
          `its voters are ${survivor.voters.join(", ")}.`,
      );
      if (lost === undefined) {
        print(
          "Where several nodes survive, recover on the one with the greatest term, and among those the greatest entry.",
        );
        return;
      }
      await checkLost(config, survivor, lost);
      await confirm(survivor, lost);
      daemon(config, ["--recover", ...lost.flatMap((name) => ["--lost", name]), "--by", requester()]);
      print(
        `Done: ${survivor.node} votes alone. Start its daemon, then add nodes with \`leasehold node add\`. ` +
          "The lost nodes cannot rejoin under their names. Wipe their disks before you reuse the machines.\n" +
          "First check `leasehold keys list`, and revoke again what was revoked. " +
          `Block TCP ${survivor.apiPort} until then if such a key is in wrong hands.`,
      );
    });
}

/** Runs leaseholdd, because only the daemon's code accesses the store. Throws its error output. */
function daemon(config: string, args: readonly string[]): string {
  const ran = spawnSync(process.execPath, [DAEMON, "--config", config, ...args], { encoding: "utf8" });
  if (ran.status === 0) return ran.stdout;
  throw new LeaseholdError("refused", ran.stderr.trim() || "the daemon's program failed");
}

/** Refuses if a supposedly lost node answers, or if any node knows a leader, which implies a majority. */
async function checkLost(config: string, survivor: Survivor, lost: readonly string[]): Promise<void> {
  const { readSettings } = await import("../configuration/node.ts");
  const { loadIdentity } = await import("../identity/identity.ts");
  const { tls } = loadIdentity(readSettings(config).secrets);
  const others = survivor.nodes.filter(({ name }) => name !== survivor.node);
  const own = survivor.nodes.find(({ name }) => name === survivor.node)?.addresses ?? [];
  const answers = await Promise.all(
    others.map(async ({ name, addresses }) => {
      const leader = await Promise.all(
        addresses.map((ip, path) => leaderKnownAt(`${withZone(ip, own[path])}:${survivor.apiPort}`, tls)),
      );
      return { name, leader: leader.find((each) => each !== null) ?? null };
    }),
  );
  for (const { name, leader } of answers) {
    if (leader === null) continue;
    if (lost.includes(name))
      throw new LeaseholdError("refused", `${name} answers: it is not lost. Nothing was changed`);
    if (leader !== "")
      throw new LeaseholdError(
        "refused",
        `${name} answers and knows a leader (${leader}): a majority is there. Nothing was changed`,
      );
  }
}

type Tls = NonNullable<Parameters<typeof import("../client/cluster.ts")["connectCluster"]>[1]>;

/** Returns the leader that a daemon knows, "" if it knows none, or null if it does not answer. */
async function leaderKnownAt(target: string, tls: Tls): Promise<string | null> {
  const { connectCluster } = await import("../client/cluster.ts");
  const client = connectCluster(target, tls);
  const timeout = new Promise<null>((resolve) => setTimeout(() => resolve(null), ANSWER_MS).unref());
  try {
    return await Promise.race([client.status().then(({ leader }) => leader), timeout]);
  } catch (error) {
    // A daemon that refuses this node's key is alive.
    return error instanceof LeaseholdError && error.code === "forbidden" ? "" : null;
  } finally {
    client.close();
  }
}

async function confirm(survivor: Survivor, lost: readonly string[]): Promise<void> {
  print(
    `Without ${lost.join(", ")} the cluster has no majority.
If they are lost for good, ${survivor.node} can go on alone:
  - Decisions that ${survivor.node} has not received are lost, even acknowledged ones. A key that was
    revoked meanwhile works again, and an outlet that was found wrong is trusted again.
  - An application may hold a lease that ${survivor.node} does not know, and would grant again at once.
    First stop all programs that take leases, on every machine.
  - Your confirmation is the only proof that they have stopped. If one of them still runs,
    two machines will serve the same groups and can destroy their data. Check that they are off.
  - They cannot rejoin under their names.`,
  );
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    const answers = lines[Symbol.asyncIterator]();
    for (const name of lost) await typed(lines, answers, name);
  } finally {
    lines.close();
  }
}

async function typed(lines: Interface, answers: AsyncIterator<string>, name: string): Promise<void> {
  lines.setPrompt(`Type ${name} to confirm that it is off, and lost: `);
  lines.prompt();
  const { value, done } = await answers.next();
  if (done !== true && value.trim() === name) return;
  throw new LeaseholdError("refused", `${name} was not typed: nothing was changed`);
}
