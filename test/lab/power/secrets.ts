/** Searches a lab for its devices' password. */
import { readdirSync, readFileSync } from "node:fs";
import type { Cluster } from "../cluster.ts";
import { childrenOf } from "../machine.ts";
import { tryRun } from "../shell.ts";

const SAMPLE_MS = 20;
const COMMANDS = ["status --json", "doctor", "config", "history", "log", "fence history --json"];

function argumentListsBelow(pid: number): string[] {
  try {
    const children = readdirSync(`/proc/${pid}/task`).flatMap((thread) => childrenOf(Number(thread)));
    return [readFileSync(`/proc/${pid}/cmdline`, "utf8"), ...children.flatMap(argumentListsBelow)];
  } catch {
    return []; // It has ended.
  }
}

/** Samples the argument lists of the machines' processes, until `end` returns them. */
export function watchArguments({ lab, names }: Cluster): { end(): string[] } {
  const seen = new Set<string>();
  const timer = setInterval(() => {
    for (const node of names.filter((name) => lab.isOn(name)))
      for (const list of argumentListsBelow(lab.machine(node).init)) seen.add(list);
  }, SAMPLE_MS).unref();
  return {
    end() {
      clearInterval(timer);
      return [...seen];
    },
  };
}

/** For each text: the files of the machines (logs, journals, stores) and the commands that show it. */
export async function placesWith(cluster: Cluster, texts: readonly string[]): Promise<string[][]> {
  const outputs = new Map<string, string>();
  for (const command of COMMANDS) {
    const { stdout, stderr } = await cluster.type(cluster.names[0]!, command.split(" "), "");
    outputs.set(command, stdout + stderr);
  }
  const disks = cluster.names.map((node) => cluster.lab.disk(node));
  return Promise.all(
    texts.map(async (text) => {
      const { stdout } = await tryRun(["grep", "-rlF", "-f", "-", ...disks], { input: text });
      return [
        ...stdout.split("\n").filter(Boolean),
        ...COMMANDS.filter((each) => outputs.get(each)?.includes(text)),
      ];
    }),
  );
}
