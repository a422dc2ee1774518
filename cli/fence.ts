/** `leasehold fence`: switches a node, tests its outlets, lists past shots, or confirms that it is off. */

import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline/promises";
import type { Command } from "commander";
import type { FenceHistoryReply, FenceRequest } from "../api/fence.ts";
import { LeaseholdError } from "../errors.ts";
import { withCluster } from "./connect.ts";
import { reportSteps } from "./operations.ts";
import { print, requester, table } from "./output.ts";

const WARNING = (node: string): string =>
  `If ${node} still runs, two machines will serve the same groups and can destroy their data.
Look at the machine itself: it must be off, or its power must be cut. Then type its name to confirm: `;

export function addFence(program: Command): void {
  const fence = program
    .command("fence")
    .description("switch a node off or on, test its fence devices, or declare it off")
    .usage("<node> --off|--on|--reboot --reason <text>  |  <command>");
  addSwitching(program, fence);
  addHistory(program, fence);
  fence
    .command("confirm <node>")
    .description("confirm that a node is down, by typing its name: what it held is then taken over")
    .option("--json", "the result as one JSON object")
    .action(async (node: string, options: { json?: boolean }) => {
      const typed = await ask(WARNING(node));
      const request = { node, typed, requestId: randomUUID(), by: requester() };
      // The machine may have booted by the time the daemon is back, so only the operator may confirm again.
      await withCluster(program.opts(), (cluster) =>
        reportSteps(options.json === true, (listener) => cluster.confirmStop(request, listener), {
          repeat: false,
        }),
      );
    });
}

const SWITCHINGS = ["off", "on", "reboot"] as const;
type Options = Partial<Record<(typeof SWITCHINGS)[number] | "really" | "force" | "json", boolean>> & {
  reason?: string;
};

function addSwitching(program: Command, fence: Command): void {
  const run = (
    node: string,
    action: FenceRequest["action"],
    { reason = "", json = false, force }: Options,
  ) => {
    const request = {
      node,
      action,
      reason,
      requestId: randomUUID(),
      by: requester(),
      ...(force && { force }),
    };
    if (action === "off" || action === "reboot")
      process.once("SIGINT", () => {
        process.stderr.write(`\nThe order goes on. To withdraw it: leasehold fence ${node} --on\n`);
        process.kill(process.pid, "SIGINT");
      });
    return withCluster(program.opts(), (cluster) =>
      reportSteps(json, (listener) => cluster.fence(request, listener), { repeat: false }),
    );
  };
  fence
    .command("power <node>", { isDefault: true })
    .description('switch a node by its fence devices; the word "power" may be left out')
    .option("--off", "switch it off, and leave it off")
    .option("--on", "switch it on")
    .option("--reboot", "switch it off, read that back, and switch it on")
    .option(
      "--force",
      "switch it off although a majority of the voters could then be off, or on without a record",
    )
    .option("--reason <text>", "why, for the history; needed with --off and --reboot")
    .option("--json", "the result as one JSON object")
    .action(async (node: string, options: Options) => {
      const [action, another] = SWITCHINGS.filter((each) => options[each]);
      if (action === undefined || another !== undefined)
        throw new LeaseholdError(
          "invalid-argument",
          "expected a node with one of --off, --on and --reboot; or test, history or confirm",
        );
      await run(node, action, options);
    });
  fence
    .command("test <node>")
    .description("check that a node's outlets answer and fit the node, without switching")
    .option("--really", "switch the node off and on; it must be on standby")
    .option("--json", "the result as one JSON object")
    .action((node: string, options: Options) => run(node, options.really ? "test-really" : "test", options));
}

function addHistory(program: Command, fence: Command): void {
  fence
    .command("history [node]")
    .description("list which nodes were switched, by whom and why, and the proofs that they stopped")
    .option("--json", "one JSON object")
    .action((node: string | undefined, options: Options) =>
      withCluster(program.opts(), async (cluster) => {
        const { records, missing } = await cluster.fenceHistory();
        const history = {
          records: records.filter((each) => node === undefined || each.node === node),
          missing,
        };
        print(options.json ? JSON.stringify(history) : renderHistory(history, node));
      }),
    );
}

export function renderHistory({ records, missing }: FenceHistoryReply, about?: string): string {
  const rows = records.map(({ at, node, action, from, by, reason, ok, text, underWay }) => [
    new Date(at).toISOString(),
    node,
    ok ? action : `${action} ${underWay ? "under way" : "FAILED"}`,
    from,
    `${text}${by && `; by ${by}`}${reason && `: ${reason}`}`,
  ]);
  return [
    ...(rows.length === 0
      ? [`no fencing is on record${about === undefined ? "" : ` for a node named ${about}`}`]
      : table(["WHEN", "NODE", "ACTION", "FROM", "RESULT"], rows)),
    ...missing.map((node) => `${node} does not answer, so the orders that it gave are missing`),
  ].join("\n");
}

/** Reads one line from standard input. Returns "" at the end of input. */
async function ask(question: string): Promise<string> {
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return (await Promise.race([lines.question(question), ended(lines)])).trim();
  } finally {
    lines.close();
  }
}

const ended = (lines: ReturnType<typeof createInterface>): Promise<string> =>
  new Promise((resolve) => {
    lines.once("close", () => resolve(""));
  });
