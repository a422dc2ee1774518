/** Ends a job after every process of its guard was killed (G13). */
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const PAUSE_MS = 20;
const QUIET_LOOKS = 100;

/** Each form outlasts something that erases another. */
export interface Tag {
  readonly limit: string;
  readonly slack: string;
  readonly variables: Readonly<Record<string, string>>;
}

function hasTag(pid: number, { limit, slack, variables }: Tag): boolean {
  if (read(pid, "limits").includes(` ${limit} `) || read(pid, "timerslack_ns") === `${slack}\n`) return true;
  const [own, sought] = [read(pid, "environ").split("\0"), Object.entries(variables)];
  return sought.length > 0 && sought.every((each) => own.includes(each.join("=")));
}

/** Without a tag, only the command's process group is known. */
export async function endUnguarded(
  command: number,
  tag: Tag | undefined,
  onSurvivors: (pids: string) => void,
): Promise<void> {
  let left = tag === undefined ? [] : processesWith(tag);
  kill(-command);
  for (let looks = 1; left.length > 0; looks++) {
    for (const pid of left) kill(pid);
    if (looks === QUIET_LOOKS) onSurvivors(left.join(", "));
    await sleep(looks < QUIET_LOOKS ? PAUSE_MS : 10 * PAUSE_MS);
    left = processesWith(tag!);
  }
}

/** With their descendants, because a login or an inner job replaces the tag. */
function processesWith(tag: Tag): number[] {
  const living = readdirSync("/proc")
    .map(Number)
    .filter(Boolean)
    .flatMap((pid) => {
      const status = read(pid, "status");
      if (/^State:\s+Z.*^Threads:\s+1$/ms.test(status)) return [];
      return { pid, parent: Number(/^PPid:\s+(\d+)/m.exec(status)?.[1]) };
    });
  const found = new Set(living.map(({ pid }) => pid).filter((pid) => hasTag(pid, tag)));
  for (const each of found) for (const { pid, parent } of living) if (parent === each) found.add(pid);
  return [...found];
}

function read(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch {
    return ""; // It has ended.
  }
}

function kill(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch {
    // It has ended, or the next look finds it again.
  }
}
