/** Runs an agent with the amendment that its row in `known.ts` names. `strict.py` has the amendments. */
import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { KNOWN_AGENTS } from "./known.ts";
import type { Launch } from "./run.ts";

/** Read at once: a downgrade removes the file while this daemon may still have to fire. */
const SCRIPT = readFileSync(new URL("./strict.py", import.meta.url), "utf8");

/**
 * How to start the agent at `path`, whose metadata has this name. Null if it runs as it is. Throws if its proof
 * needs an amendment that cannot be made.
 */
export async function launchOf(path: string, name: string, settle = 0): Promise<Launch | null> {
  const finding = KNOWN_AGENTS.get(name);
  if (finding === undefined || finding.type === "false" || finding.amendment === undefined) return null;
  const program = await pythonOf(path);
  if (program === null && finding.type === "true") return null;
  if (program === null)
    throw new Error(
      `${path} calls itself ${name} and is not that Python program, so its status cannot be checked (R8); ` +
        `name ${name} itself`,
    );
  const order = (options: string): string =>
    Buffer.from(JSON.stringify([path, finding.amendment, options, settle])).toString("hex");
  return { program, input: (options) => `${SCRIPT}\nrun("${order(options)}")\n` };
}

/**
 * The interpreter that the first line names, because that one has the agent's libraries. Null for a script that
 * leaves the request to another program, in which nothing would be amended.
 */
async function pythonOf(path: string): Promise<string | null> {
  const text = await readFile(path, "latin1");
  const isAgent = /^def main\(/m.test(text) && /^[^#\n]*\bfence_action\(/m.test(text);
  return (isAgent && /^#! *(?:\S+\/env +(?:-S +)?)?(\S*python[\d.]*)\s/.exec(text)?.[1]) || null;
}
