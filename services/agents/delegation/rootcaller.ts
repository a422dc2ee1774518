/** Lets the daemon repeat a member's call only if that gives the member no right that it lacks (G14). */
import { readFile, readlink } from "node:fs/promises";
import type { Call } from "./calls.ts";
import { textWithin } from "./texts.ts";

const OF_RIGHTS = /^(Uid|Gid|CapEff|CapBnd|NoNewPrivs|Seccomp|Seccomp_filters):.*/gm;

const textOf = (pid: number, file: string): Promise<string> =>
  textWithin(readFile(`/proc/${pid}/${file}`, "utf8"));

/** All that confines a process. */
async function confinementOf(pid: number): Promise<string> {
  const links = ["ns/user", "ns/mnt", "ns/net", "ns/pid", "root"].map((link) =>
    textWithin(readlink(`/proc/${pid}/${link}`)),
  );
  const rights = textOf(pid, "status").then((text) => text.match(OF_RIGHTS)?.join());
  return (await Promise.all([rights, textOf(pid, "attr/current"), ...links])).join("\n");
}

/** The caller's environment. Null if it has ended, or differs in its rights from this daemon. */
export async function environmentOfRoot({
  pid,
  words,
}: Pick<Call, "pid" | "words">): Promise<NodeJS.ProcessEnv | null> {
  const [text, its, own] = await Promise.all([
    textOf(pid, "environ"),
    confinementOf(pid),
    confinementOf(process.pid),
  ]);
  // The id may be another process's by now.
  if (text === "" || its !== own || (await textOf(pid, "cmdline")) !== `${words.join("\0")}\0`) return null;
  const pairs = text.split("\0").filter(Boolean);
  return Object.fromEntries(pairs.map((pair) => pair.split(/=(.*)/s, 2)));
}
