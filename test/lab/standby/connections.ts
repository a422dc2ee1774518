/** Busy TCP connections between the client and a node, opened from both sides. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { program } from "../documents.ts";
import type { Lab } from "../lab.ts";
import type { NodeName } from "../plan.ts";
import { inside } from "../shell.ts";

export interface Connections {
  readonly count: number;
  /** How many have broken or stay silent. */
  lost(): Promise<number>;
  close(): Promise<void>;
}

/** To the node's floating and stationary address and to `more`, and from the node to the client. */
export async function openConnections(
  lab: Lab,
  node: NodeName,
  more: readonly string[] = [],
): Promise<Connections> {
  const { floating, client, clientNamespace } = lab.plan;
  const { namespace, cards } = lab.node(node);
  const start = (where: string, hosts: readonly string[]) => {
    const [command = "", ...argv] = inside(where, [
      process.execPath,
      program("test/lab/standby/talker.js"),
      ...hosts,
    ]);
    const child = spawn(command, argv, { stdio: ["pipe", "pipe", "inherit"] });
    lab.adopt(child);
    return {
      child,
      ended: once(child, "close"),
      lines: createInterface({ input: child.stdout })[Symbol.asyncIterator](),
    };
  };
  const ends = [
    start(clientNamespace, [floating, cards.lan.ip, ...more]),
    start(namespace, [client.icmp.ip]),
  ];
  const lost = async (): Promise<number> => {
    for (const { child } of ends) child.stdin.write("\n");
    const answers = await Promise.all(ends.map(({ lines }) => lines.next()));
    return answers.reduce((sum, { value }) => sum + Number(value), 0);
  };
  if ((await lost()) !== 0) throw new Error(`the client and ${node} cannot connect`);
  const close = async (): Promise<void> => {
    for (const { child } of ends) child.stdin.end();
    await Promise.all(ends.map(({ ended }) => ended));
  };
  return { count: 3 + more.length, lost, close };
}
