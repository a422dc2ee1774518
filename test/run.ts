/**
 * `npm test`: the check, every test, the simulator, and a search for what they left behind. Tests that need real
 * interfaces run folder by folder. They mostly wait, and the simulations use the processor time that they leave.
 */
import { spawn } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { sweepDeadRuns } from "./lab/runs.ts";
import { tryRun } from "./lab/shell.ts";
import { whyNotReleased } from "./upgrade/released.ts";
import { prepareImages } from "./vm/images.ts";
import { NoMachines } from "./vm/needs.ts";

const built = dirname(dirname(fileURLToPath(import.meta.url)));
const root = dirname(built);

/** Folders whose tests make namespaces, cgroups and raw sockets. */
const ALONE = ["network", "services", "lab", "untrusted", "e2e", "upgrade", "edges", "chaos"];

/** Folders whose tests run on a simulated clock, and so do not mind waiting for a processor. */
const SIMULATED = [
  "core",
  "guard",
  "holder",
  "ledger",
  "model",
  "placement",
  "proto",
  "replica",
  "sessions",
  "sim",
  "standby",
];

/** The limit for one test and for one file. It is long enough for a heavily loaded machine. */
const HANGS_MS = 1_200_000;

/** Files that run at once. These assert no timing, and several at a time keep the run under 25 minutes. */
const BESIDE: Readonly<Record<string, number>> = { e2e: 3, services: 2 };

/** They run the last release, which is built from this repository's history: a shallow clone does not have it. */
const BESIDE_RELEASED = ["upgrade/upgrade.test.js", "sim/mixed.test.js"];

/**
 * Fixed seeds, and a few random ones, of which the simulator prints the first. The fixed seeds must meet every
 * situation that the simulator counts. When a change makes it report `notSeen`, choose another `from`.
 */
const seeds = (from: number): string[] => ["--from", `${from}`, "--seeds", "36", "--fresh", "4", "--json"];

interface Outcome {
  readonly name: string;
  /** Wall-clock seconds; the whole has a budget. */
  readonly seconds?: number;
  readonly passed: number;
  readonly failed: number;
}

/** Compiled tests whose source is still there: what tsc wrote for a deleted file stays in dist/. */
function testFiles(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return testFiles(path);
    if (!entry.name.endsWith(".test.js")) return [];
    return existsSync(join(root, relative(built, path)).replace(/\.js$/, ".ts")) ? [path] : [];
  });
}

/**
 * Runs a program and shows its output; resolves with its status and everything it said. In the background it gets
 * only idle processor time, and its output is shown in one piece at its end.
 */
function show(
  title: string,
  command: readonly string[],
  background: boolean,
): Promise<{ readonly status: number; readonly output: string }> {
  return new Promise((resolve) => {
    const [program, ...args] = background ? ["chrt", "--idle", "0", ...command] : command;
    const child = spawn(program!, args, { stdio: ["ignore", "pipe", "inherit"], cwd: root });
    let output = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      output += text;
    });
    if (background) child.on("close", () => process.stdout.write(heading(title) + output));
    else {
      process.stdout.write(heading(title));
      child.stdout.pipe(process.stdout);
    }
    child.on("error", () => resolve({ status: 128, output }));
    child.on("close", (status) => resolve({ status: status ?? 128, output }));
  });
}

async function nodeTests(
  name: string,
  files: readonly string[],
  concurrency: number,
  background = false,
): Promise<Outcome> {
  if (files.length === 0) return { name, passed: 0, failed: 0 };
  const command = [
    process.execPath,
    "--test",
    "--test-reporter=spec",
    // What hangs has failed.
    `--test-timeout=${HANGS_MS}`,
    `--test-concurrency=${concurrency}`,
    ...files.toSorted(),
  ];
  const ran = await show(`${name}: ${files.length} files`, command, background);
  const count = (label: string): number =>
    Number(new RegExp(`^\\S* ?${label} (\\d+)$`, "m").exec(ran.output)?.[1] ?? 0);
  const failed = count("fail") + count("cancelled");
  // A skipped test is a test that did not run: it counts as failed.
  const skipped = count("skipped") + count("todo");
  const silent = ran.status !== 0 && failed + skipped === 0 ? 1 : 0;
  return { name, passed: count("pass"), failed: failed + skipped + silent };
}

/** The same outcome with the time it took. */
async function timed(work: Promise<Outcome>): Promise<Outcome> {
  const began = performance.now();
  const outcome = await work;
  return { ...outcome, seconds: Math.round((performance.now() - began) / 1000) };
}

async function step(name: string, command: readonly string[], background = false): Promise<Outcome> {
  const ran = await show(name, command, background);
  return { name, passed: ran.status === 0 ? 1 : 0, failed: ran.status === 0 ? 0 : 1 };
}

async function simulations(files: readonly string[]): Promise<Outcome[]> {
  const simulator = [process.execPath, join(built, "test/sim/main.js")];
  return [
    await timed(nodeTests("tests on a simulated clock", files, 2, true)),
    await timed(step("simulator: 36 seeds, and 4 fresh ones", [...simulator, ...seeds(24)], true)),
    await timed(step("simulator: two nodes", [...simulator, "--profile", "two-nodes", ...seeds(73)], true)),
  ];
}

/** Debian's own kernel, where this machine can run it. */
async function virtualMachine(): Promise<Outcome> {
  const name = "a virtual machine with Debian's kernel";
  try {
    await prepareImages();
  } catch (error) {
    if (!(error instanceof NoMachines)) throw error;
    return { name: `${name}: not run: ${error.message}`, passed: 0, failed: 0 };
  }
  return await step(name, [process.execPath, join(built, "test/vm/main.js"), "--short"]);
}

/** Namespaces, runs and cgroups of a lab that outlived the tests. */
async function leftovers(): Promise<Outcome> {
  const swept = await sweepDeadRuns();
  const listed = (await tryRun(["ip", "netns", "list"])).stdout
    .split("\n")
    .map((line) => line.split(" ")[0] ?? "");
  const before = new Set(namespacesBefore);
  const left = [
    ...swept.map((run) => `run ${run}`),
    ...listed.filter((name) => name !== "" && !before.has(name)),
  ];
  for (const each of left) process.stdout.write(`left behind: ${each}\n`);
  return { name: "nothing left behind", passed: left.length === 0 ? 1 : 0, failed: left.length };
}

const heading = (text: string): string => `\n── ${text}\n`;

if (process.getuid?.() !== 0) {
  process.stderr.write(
    "The tests build network namespaces, which needs root: run `sudo npm test`.\n" +
      "`npm run test:unit` needs no root.\n",
  );
  process.exit(1);
}
await sweepDeadRuns();
const namespacesBefore = (await tryRun(["ip", "netns", "list"])).stdout
  .split("\n")
  .map((line) => line.split(" ")[0] ?? "");
const outcomes: Outcome[] = [];
const check = join(root, "packaging/check.mjs");
if (existsSync(check)) outcomes.push(await timed(step("check", [process.execPath, check])));
const unbuildable = await whyNotReleased();
if (unbuildable !== null)
  outcomes.push({ name: `tests beside the last release: not run: ${unbuildable}`, passed: 0, failed: 0 });
const files = testFiles(join(built, "test")).filter(
  (file) => unbuildable === null || !BESIDE_RELEASED.includes(relative(join(built, "test"), file)),
);
const folderOf = (file: string): string => relative(join(built, "test"), file).split("/")[0]!;
const simulated = simulations(files.filter((file) => SIMULATED.includes(folderOf(file))));
const others = files.filter((file) => ![...ALONE, ...SIMULATED].includes(folderOf(file)));
outcomes.push(await timed(nodeTests("tests on files and sockets", others, 2)));
for (const folder of ALONE) {
  const own = files.filter((file) => folderOf(file) === folder);
  outcomes.push(await timed(nodeTests(`tests on real interfaces: ${folder}`, own, BESIDE[folder] ?? 1)));
}
outcomes.push(await timed(virtualMachine()));
outcomes.push(...(await simulated));
outcomes.push(await leftovers());

process.stdout.write(heading("summary"));
for (const { name, passed, failed, seconds } of outcomes) {
  const time = seconds === undefined ? "" : `, ${seconds} s`;
  process.stdout.write(`${name}: ${passed} passed, ${failed} failed${time}\n`);
}
const passed = outcomes.reduce((sum, outcome) => sum + outcome.passed, 0);
const failed = outcomes.reduce((sum, outcome) => sum + outcome.failed, 0);
process.stdout.write(`${passed} passed, ${failed} failed\n`);
process.exitCode = failed === 0 ? 0 : 1;
