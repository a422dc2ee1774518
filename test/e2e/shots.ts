/** A cluster with a power switch that can be slow, for the tests of shots. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { Cluster } from "../lab/cluster.ts";
import { revise } from "../lab/macmoves.ts";
import { until } from "../lab/shell.ts";

export const WAIT_MS = 60_000;
/** Longer than two takeovers, and within the bound. */
export const DELAY_MS = 4000;

export async function raise(t: TestContext, options: Omit<Parameters<typeof Cluster.raise>[0], "profile">) {
  const cluster = await Cluster.raise({ profile: "default", ...options });
  t.after(() => cluster.close());
  const began = Date.now();
  const logged = (pattern: RegExp, since = began) =>
    until(`${pattern}`, WAIT_MS, 10, () => {
      const lines = cluster.names.flatMap((node) => cluster.log(node, since));
      return lines.find(({ msg }) => pattern.test(msg)) ?? null;
    }).catch((error: Error) => assert.fail(`${error.message}\n${cluster.logTails()}`));
  const typed = async (node: string, command: string): Promise<string> => {
    const { status, stdout, stderr } = await cluster.type(node, command.split(" "), "");
    return `${status} ${stdout}${stderr}`;
  };
  const slowDown = async (bound = "6s"): Promise<void> => {
    await revise(cluster, (text) =>
      text.replace(/(socket: .*\n?)(.*\n?){2}/, (device) =>
        device.replace(/\b(timeout|bound): \w+/g, `$1: ${bound}`),
      ),
    );
    await cluster.settled(WAIT_MS);
    await cluster.rack.behave({ type: "obeys", delay: DELAY_MS });
  };
  const holder = async (via: string): Promise<string> => (await cluster.status(via))?.groups[0]?.holder ?? "";
  const thrown = (): string[] => cluster.rack.throws.map(({ node, to }) => `${node} ${to}`);
  return { cluster, logged, typed, slowDown, holder, thrown };
}
