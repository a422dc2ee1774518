/** Runs the tests of one rule in a process that loads the product with that rule switched off. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { program } from "../lab/documents.ts";
import { tryRun } from "../lab/shell.ts";
import { occurrences, type Switch } from "../sim/mutants/mutant.ts";

const urlOf = (file: string): string => pathToFileURL(program(`${file}.js`)).href;

/** `tests` is a compiled test file with its arguments. `wrapper` goes before Node.js on the command line. */
export function mustBeNoticed(one: Switch, tests: readonly string[], wrapper: readonly string[] = []): void {
  test(`without ${one.code}, the test "${one.rule}" fails`, async () => {
    assert.equal(occurrences(readFileSync(program(`${one.file}.js`), "utf8"), one.code), 1);
    const hooks = JSON.stringify([urlOf("test/sim/mutants/patch"), { data: { [urlOf(one.file)]: [one] } }]);
    const loader = encodeURIComponent(`import { register } from "node:module"; register(...${hooks});`);
    const node = [process.execPath, `--import=data:text/javascript,${loader}`, "--test-reporter=tap"];
    const { stdout, stderr } = await tryRun(
      [...wrapper, "env", "-u", "NODE_TEST_CONTEXT", ...node, `--test-name-pattern=${one.rule}`, ...tests],
      { timeoutMs: 60_000 },
    );
    assert.match(stdout + stderr, new RegExp(`^not ok .*${one.rule}`, "m"));
    assert.doesNotMatch(stdout, /ReferenceError|TypeError/);
  });
}
