/**
 * Operator requests: standby, online, stop, start, retry, maintain. Each is safe to repeat on any
 * node.
 */
import { randomUUID } from "node:crypto";
import { type Command, InvalidArgumentError } from "commander";
import type { Progress } from "../api/messages.ts";
import type { ClusterClient } from "../client/cluster.ts";
import { LeaseholdError } from "../errors.ts";
import { withCluster } from "./connect.ts";
import { EXIT, print, requester } from "./output.ts";
import { isAway, RECONNECT_MS, RETRY_MS } from "./reconnect.ts";

interface Step {
  readonly stage: string;
  readonly text: string;
  readonly ok: boolean;
}
type Follow<S extends Step> = (listener: (step: S) => void) => Promise<S>;

/**
 * Prints each step, or with `json` only the last. If the connection breaks after the first step, repeats the
 * request unless `repeat` is false. The daemon recognises the repetition by its id.
 */
export async function reportSteps<S extends Step>(
  json: boolean,
  follow: Follow<S>,
  { repeat } = { repeat: true },
): Promise<void> {
  let lastLine = "";
  let brokenSince: number | null = null;
  for (;;) {
    try {
      const last = await follow((step) => {
        brokenSince = null;
        const line = `${step.stage}: ${step.text}`;
        if (!json && line !== lastLine) print(line);
        lastLine = line;
      });
      if (json) print(JSON.stringify(last));
      if (!last.ok) process.exitCode = EXIT.refused;
      return;
    } catch (error) {
      if (!repeat || !isAway(error) || lastLine === "") throw error;
      brokenSince ??= performance.now();
      if (performance.now() - brokenSince > RECONNECT_MS) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

type NodeCall = "standby" | "online";
type GroupCall = "stop" | "start";

const ON_NODES: readonly [NodeCall, string][] = [
  ["standby", "move a node's groups away, and give it no new ones"],
  ["online", "let a node hold groups again"],
];
const ON_GROUPS: readonly [GroupCall, string][] = [
  ["stop", "stop a group, and keep it stopped"],
  ["start", "start a group, clear its failures, and wait until it runs"],
];

export function addOperations(program: Command): void {
  const add = (usage: string, what: string): Command =>
    program
      .command(usage)
      .description(what)
      .option("--json", "the result as one JSON object")
      .option("--request-id <id>", "repeat an earlier request instead of making a new one");
  const run = (
    options: { json?: boolean },
    call: (cluster: ClusterClient, listener: (step: Progress) => void) => Promise<Progress>,
  ): Promise<void> =>
    withCluster(program.opts(), (cluster) =>
      reportSteps(options.json === true, (listener) => call(cluster, listener)),
    );
  type Options = { json?: boolean; requestId?: string };

  for (const [name, what] of ON_NODES) {
    add(`${name} <node>`, what).action(async (node: string, options: Options) => {
      const request = { node, requestId: options.requestId ?? randomUUID(), by: requester() };
      await run(options, (cluster, listener) => cluster[name](request, listener));
    });
  }
  for (const [name, what] of ON_GROUPS) {
    add(`${name} <group>`, what).action(async (group: string, options: Options) => {
      const request = { group, requestId: options.requestId ?? randomUUID(), by: requester() };
      await run(options, (cluster, listener) => cluster[name](request, listener));
    });
  }
  add("retry <group>", "try a group again at once where it has failed, and wait until it runs").action(
    async (group: string, options: Options) => {
      const request = { group, requestId: options.requestId ?? randomUUID(), by: requester() };
      // Kept when the connection breaks. Nothing says which refusal an earlier command has meant.
      let endsRefusalOf = options.requestId === undefined ? undefined : "";
      await run(options, async (cluster, listener) => {
        const known = (await cluster.status()).groups.find(({ name }) => name === group);
        if (known !== undefined && known.stopped !== "") {
          const text = `${group} was stopped by ${known.stopped}, and stays so until: leasehold start ${group}`;
          throw new LeaseholdError("refused", text);
        }
        // A group that is held may yet be refused under the token that it has now.
        const isHeld = known !== undefined && known.state !== "vacant" && known.token !== "0";
        endsRefusalOf ??= `${BigInt(known?.token ?? 0) - (isHeld ? 1n : 0n)}`;
        return cluster.start({ ...request, endsRefusalOf }, listener);
      });
    },
  );
  program
    .command("maintain [group] [on|off]")
    .usage("[options] <group> on|off  |  --all on|off")
    .description("switch maintenance on or off: a maintained group is only monitored")
    .option("--all", "every group")
    .option("--json", "the result as one JSON object")
    .action(
      async (
        first: string | undefined,
        second: string | undefined,
        options: { all?: boolean; json?: boolean },
      ) => {
        const [group, setting] = options.all === true ? ["", first] : [first, second];
        if (group === undefined || (options.all === true && second !== undefined)) {
          throw new LeaseholdError("invalid-argument", "expected a group or --all, then on or off");
        }
        const request = { group, on: onOff(setting), by: requester() };
        await run(options, (cluster, listener) => cluster.maintain(request, listener));
      },
    );
}

function onOff(setting: string | undefined): boolean {
  if (setting !== "on" && setting !== "off") {
    throw new LeaseholdError("invalid-argument", `expected on or off, not ${setting ?? "nothing"}`);
  }
  return setting === "on";
}

/** Parses an option or argument for commander. */
export function wholeNumber(text: string): number {
  const value = Number(text);
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(value)) {
    throw new InvalidArgumentError("expected a whole number from 0.");
  }
  return value;
}
