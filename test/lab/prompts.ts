/** A root prompt on each bare machine of a lab, for tests that set a cluster up as a user does. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Lab } from "./lab.ts";
import { until } from "./shell.ts";

const CLI = fileURLToPath(new URL("../../cli/main.js", import.meta.url));
const PATIENCE_MS = 150_000;
const EXITED = /^exit code (\d+)$/m;

export interface Typed {
  /** Waits for this output, and returns it. */
  shows(pattern: RegExp): Promise<string>;
  /** Waits for the command to exit with this code, and returns all its output. */
  exits(code: number): Promise<string>;
}

export class Prompts {
  readonly #lab: Lab;
  #count = 0;

  constructor(lab: Lab) {
    this.#lab = lab;
  }

  /** Types a shell line that begins with `leasehold`. With `answers`, the command gets a terminal and these lines. */
  type(node: string, line: string, answers?: readonly string[]): Typed {
    const disk = this.#lab.disk(node);
    const output = join(this.#lab.folder, `prompt-${this.#count++}.txt`);
    const command = line.replace(/^leasehold/, `"${process.execPath}" "${CLI}"`);
    if (answers !== undefined) writeFileSync(`${output}.in`, `${answers.join("\n")}\n`);
    const typed = answers === undefined ? command : `script -qec '${command}' /dev/null < "${output}.in"`;
    const script = `echo ${node} > /proc/sys/kernel/hostname; cd "${disk}"; ${typed}; echo "exit code $?"`;
    const environment = { LEASEHOLD_CONFIG: join(disk, "node.yaml") };
    const started = this.#lab
      .machine(node)
      .start(["unshare", "--uts", "sh", "-c", script], output, environment);
    // A command may end before its process is found.
    started.catch(() => {});
    const text = (): string => readFileSync(output, "utf8");
    const shows = async (pattern: RegExp): Promise<string> => {
      const isOver = () => pattern.test(text()) || EXITED.test(text()) || !this.#lab.isOn(node) || null;
      await until(line, PATIENCE_MS, 50, isOver).catch(() => {});
      assert.ok(pattern.test(text()) || this.#lab.isOn(node), `${node} was switched off during: ${line}`);
      return pattern.exec(text())?.[0] ?? assert.fail(`${node}: ${line}\nlacks ${pattern}:\n${text()}`);
    };
    return {
      shows,
      exits: async (code) => {
        assert.equal(await shows(EXITED), `exit code ${code}`, `${node}: ${line}\n${text()}`);
        return text().replace(EXITED, "");
      },
    };
  }

  run(node: string, line: string, code = 0): Promise<string> {
    return this.type(node, line).exits(code);
  }
}
