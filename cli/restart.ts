/** `leasehold restart`: restarts a node's daemon. At a terminal it asks before a restart that costs something. */
import { randomUUID } from "node:crypto";
import type { Command } from "commander";
import type { Progress } from "../api/messages.ts";
import type { ClusterClient } from "../client/cluster.ts";
import { runningVersion, wasOlderRelease } from "../configuration/running.ts";
import { withCluster } from "./connect.ts";
import { withQuestions } from "./joining/questions.ts";
import { reportSteps } from "./operations.ts";
import { EXIT, requester } from "./output.ts";

interface Options {
  readonly json?: boolean;
  readonly requestId?: string;
  readonly unattended?: boolean;
  readonly yes?: boolean;
}

export function addRestart(program: Command): void {
  program
    .command("restart [node]")
    .description("restart a node's daemon, by default this machine's, and keep its groups running if it can")
    .option("--unattended", "do not restart if a group may be interrupted")
    .option("--yes", "do not ask if a group may be interrupted")
    .option("--json", "the result as one JSON object")
    .option("--request-id <id>", "repeat an earlier request instead of making a new one")
    .action((node: string | undefined, options: Options) =>
      withCluster(program.opts(), async (cluster, runtime) =>
        restart(cluster, runtime, node ?? (await cluster.status()).node, options),
      ),
    );
}

async function restart(
  cluster: ClusterClient,
  runtime: string | null,
  node: string,
  options: Options,
): Promise<void> {
  const { json = false, unattended = false, yes = false, requestId } = options;
  const asks = process.stdin.isTTY && process.stdout.isTTY && !(json || unattended || yes || requestId);
  const attempt = async (waits: boolean): Promise<Progress | undefined> => {
    const request = { node, requestId: requestId ?? randomUUID(), by: requester(), unattended: waits };
    let last: Progress | undefined;
    // The next daemon repeats the steps of the previous one.
    const said = new Set<string>();
    await reportSteps<Progress>(json, async (listener) => {
      last = await cluster.restart(request, (step) => {
        if (!said.has(step.text)) listener(step);
        said.add(step.text);
      });
      return last;
    });
    return last;
  };
  if ((unattended || asks) && !(await knowsUnattended(cluster, runtime))) {
    const text =
      `the restart of ${node} waits for an operator: it may interrupt groups, because the daemon that this ` +
      `command asks is too old to find that out. To go on, run \`leasehold restart ${node}\``;
    await reportSteps<Progress>(json, async (listener) => {
      const step = { requestId: requestId ?? "", stage: "wanted", text, done: true, ok: false } as const;
      listener(step);
      return step;
    });
  } else if ((await attempt(unattended || asks))?.stage !== "wanted") return;
  if (!asks) return;
  const question = { text: `Restart ${node} now? (yes or no)`, flags: "--yes", usual: "no" };
  if (!/^y(es)?$/i.test(await withQuestions((ask) => ask(question)))) return;
  process.exitCode = EXIT.done;
  await attempt(false);
}

/** The daemons that speak this level read the field. An older one ignores it, and restarts the node at any cost. */
const UNATTENDED_FROM = 4;

async function knowsUnattended(cluster: ClusterClient, runtime: string | null): Promise<boolean> {
  // Beside an older peer and below level 3, the status names a lower level than the daemon speaks.
  if (runtime !== null && runningVersion(runtime) !== null) return !wasOlderRelease(runtime);
  const { upgrade } = await cluster.status();
  return Math.max(upgrade?.level ?? 0, upgrade?.next ?? 0) >= UNATTENDED_FROM;
}
