/** Runs `leasehold lease` with real processes against an API that grants each lease. */
import assert from "node:assert/strict";
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before } from "node:test";
import { setTimeout as wait } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { identify } from "../../services/agents/exec.ts";
import { closeAll, FixedView, serve } from "../api/fixture.ts";

export const CLI = fileURLToPath(new URL("../../cli/main.js", import.meta.url));
export const isRoot = process.getuid?.() === 0;
export const top = mkdtempSync(join(tmpdir(), "job-"));
export const started: ChildProcess[] = [];
/** By lease: the processes of its job that were alive at its release. */
export const aliveAtRelease = new Map<string, number[]>();
export let socket = "";

before(async () => {
  chmodSync(top, 0o777);
  const view = new FixedView();
  const acquire = view.acquire.bind(view);
  const ttlOf = (name: string): number => (name.startsWith("short") ? 3000 : 600_000);
  view.acquire = async (...call) => ({
    ...(await acquire(...call)),
    ttlMs: ttlOf(call[0].name),
    ...(call[0].name === "awaited" && (await wait(100, { acquired: false }))),
  });
  view.keepAlive = async ({ name, beat }) => ({ name, beat, held: true, ttlMs: ttlOf(name), reason: "" });
  const release = async ({ name }: { name: string }) => {
    aliveAtRelease.set(name, alive(name));
    return { released: true, reason: "" };
  };
  Object.assign(view, { release });
  ({ socket } = await serve(view));
  const first = readFileSync(new URL("../../cli/job/inherited.sh", import.meta.url), "utf8");
  const installed = `#!/bin/sh\n${first}exec ${process.execPath} ${CLI} --socket ${socket} "$@"\n`;
  writeFileSync(`${top}/leasehold`, installed, { mode: 0o755 });
});
after(async () => {
  for (const child of started) child.kill("SIGKILL");
  await closeAll();
  rmSync(top, { recursive: true });
});

export const pidsOf = (name: string): number[] =>
  readdirSync(top).flatMap((file) => (file.startsWith(`${name}.`) ? Number(file.split(".")[1]) : []));
export const alive = (name: string): number[] => pidsOf(name).filter((pid) => identify(pid) !== null);
export const fieldOf = (pid: number, index: number): string =>
  readFileSync(`/proc/${pid}/stat`, "utf8").replace(/.*\) /s, "").split(" ")[index] ?? "";
export const parentOf = (pid: number): number => Number(fieldOf(pid, 1));

export async function until(what: string, isTrue: () => boolean): Promise<void> {
  for (const end = performance.now() + 30_000; !isTrue(); await wait(20))
    assert.ok(performance.now() < end, `never: ${what}`);
}

/** A child, a daemon in a session of its own, and one that has also changed its user. Each notes its pid. */
export const WORKER = `sh -c ': > ${top}/$LEASEHOLD_LEASE.$$; exec sleep 60'`;
export const AS_OTHER = isRoot ? "setpriv --reuid=65534 --regid=65534 --clear-groups" : "";
export const SPREAD = `${WORKER} & (setsid ${WORKER} &); (setsid ${AS_OTHER} ${WORKER} &)`;
export const hiding = (mounts: string): string[] => [
  "unshare",
  "-m",
  "sh",
  "-c",
  `${mounts}; exec "$@"`,
  "-",
];

export function lease(name: string, script: string, before: readonly string[] = []) {
  const words = [
    ...before,
    process.execPath,
    CLI,
    "--socket",
    socket,
    "lease",
    name,
    "--",
    "sh",
    "-c",
    script,
  ];
  const child = spawn(words[0]!, words.slice(1), { detached: true, stdio: ["pipe", "ignore", "pipe"] });
  started.push(child);
  let said = "";
  child.stderr.on("data", (text) => (said += text));
  return { child, pid: child.pid!, said: () => said, exit: once(child, "exit").then(([code]) => code) };
}

export async function spread(name: string, before: readonly string[] = []) {
  const run = lease(name, `${SPREAD}; echo $PPID > ${top}/guard-${name}; read line; exit 7`, before);
  const guard = (): number => Number(readFileSync(`${top}/guard-${name}`, { encoding: "utf8", flag: "a+" }));
  await until("the job has spread", () => alive(name).length === 3 && guard() > 0);
  return { ...run, guard: guard() };
}
export const gone = (name: string): Promise<void> => until("the job is gone", () => alive(name).length === 0);

/** Runs a script in which `./leasehold` is the installed command, and returns its output. */
export async function shell(script: string): Promise<string> {
  return (await promisify(execFile)("bash", ["-c", script], { cwd: top, encoding: "latin1" })).stdout;
}
