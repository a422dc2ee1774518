/** What `/proc` says of a job's processes. Each answer is empty for one that has ended. */
import { readdirSync, readFileSync } from "node:fs";

function read(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch {
    return "";
  }
}

export const pidsIn = (path: string): string[] => read(path).match(/\d+/g) ?? [];
export const cgroupOf = (pid: string): string => /^0::(.*)/m.exec(read(`/proc/${pid}/cgroup`))?.[1] ?? "";
/** Only of an engine's client, because the read blocks if the process hangs. */
export const callOf = (pid: string): string[] =>
  /^(docker|nerdctl)/.test(read(`/proc/${pid}/comm`)) ? read(`/proc/${pid}/cmdline`).split("\0") : [];

export function descendantsOf(pid: string): string[] {
  let threads = [pid];
  try {
    threads = readdirSync(`/proc/${pid}/task`);
  } catch {
    // It has ended. The next look finds its orphans.
  }
  const children = threads.flatMap((thread) => pidsIn(`/proc/${pid}/task/${thread}/children`));
  return children.flatMap((child) => [child, ...descendantsOf(child)]);
}
