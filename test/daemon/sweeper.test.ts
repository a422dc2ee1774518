/** The sweeper removes a frozen daemon's addresses, also when the gate is gone (G11). Needs root. */
import assert from "node:assert/strict";
import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, type TestContext, test } from "node:test";
import { fileURLToPath } from "node:url";
import { stopped, until } from "../lab/shell.ts";
import {
  FLOATING,
  FLOATING6,
  HERE,
  HERE6,
  INTERFACE,
  inHere,
  makeClient,
  makePair,
  PREFIX,
} from "../network/pair.ts";
import { PATIENT, SILENCE } from "../network/times.ts";
import { layOther, macOf, OTHER } from "../network/ways.ts";

const TTL = 1_000;
const SWEPT_MS = 30_000;
const program = fileURLToPath(new URL("./addressdaemon.js", import.meta.url));
/** The stub is killed, and cannot remove its files. */
const scratch = mkdtempSync(join(tmpdir(), "sweeper-"));
let daemon: ChildProcess;

before(() => {
  makePair();
  layOther();
});
afterEach(() => daemon.kill("SIGKILL"));
after(() => rmSync(scratch, { recursive: true, force: true }));

async function serving(...cidrs: string[]): Promise<void> {
  await begin("awake", ...cidrs);
}
async function begin(next: "awake" | "frozen" | "slow" | "none", ...cidrs: string[]): Promise<void> {
  const ttl = next === "slow" ? SWEPT_MS : TTL;
  daemon = spawn(process.execPath, [program, INTERFACE, String(ttl), next, ...cidrs], {
    stdio: ["ignore", "pipe", "inherit"],
    env: { ...process.env, TMPDIR: scratch },
  });
  await once(daemon.stdout!, "data");
}
/** The pid of the next process, once it has the handover. */
async function handedOver(t: TestContext): Promise<number> {
  daemon.kill("SIGUSR2");
  const [said] = await once(daemon.stdout!, "data");
  const next = Number(said);
  t.after(() => process.kill(next, "SIGKILL"));
  return next;
}
const shown = (): string => execFileSync("ip", ["addr"], { encoding: "utf8" });
const gone = (...ips: string[]): Promise<true> =>
  until("the addresses to go", SWEPT_MS, 20, () =>
    ips.some((ip) => shown().includes(`${ip}/`)) ? null : true,
  ).catch((error: Error) => {
    // A sweeper ends with its daemon, and a thawed daemon postpones it. Either looks like a sweeper that fails.
    const pid = String(daemon.pid);
    const state = spawnSync("ps", ["-o", "pid,stat,wchan,comm", "-p", pid, "--ppid", pid], {
      encoding: "utf8",
    });
    throw new Error(
      `${error.message}; the daemon ended by ${daemon.signalCode ?? daemon.exitCode}\n${state.stdout}`,
    );
  });

/** Leaves the end of a dump unread in each rtnetlink socket here, as a dump does that ran out of memory. */
function leaveAnswersUnread(): void {
  const ports = readFileSync("/proc/thread-self/net/netlink", "utf8")
    .split("\n")
    .map((line) => line.split(/\s+/))
    .filter(([, protocol, port, groups]) => protocol === "0" && port !== "0" && Number(groups) === 0)
    .map(([, , port]) => port!);
  const send = `socket(my $s, 16, 3, 0) or die;
    send($s, pack('L S S L L l', 20, 3, 2, 0, 0, 0), 0, pack('S S L L', 16, 0, $_, 0)) or die for @ARGV`;
  assert.ok(ports.length > 0);
  execFileSync("perl", ["-e", send, ...ports]);
}

test("a flush of the packet filter under a frozen daemon: the address ends with the lease", async () => {
  await serving(`${FLOATING}/${PREFIX}`, `${FLOATING6}/64`);
  const clients = [FLOATING, FLOATING6].map((ip) => makeClient(ip, macOf(INTERFACE)));
  for (const client of clients) assert.ok(client.pingAnswered(PATIENT));
  daemon.kill("SIGSTOP");
  await stopped(daemon.pid!);
  execFileSync("nft", ["flush", "ruleset"]);
  await gone(FLOATING, FLOATING6);
  for (const client of clients) {
    assert.ok(!client.ownerAnswers(SILENCE));
    assert.ok(!client.pingAnswered(SILENCE));
    client.close();
  }
  for (const own of [HERE, HERE6]) assert.ok(shown().includes(`${own}/`), "the stationary ones stay");
});

test("M6: a provisional address answers, and ends with the lease although the gate is flushed", async () => {
  const routes = (): string => execFileSync("ip", ["route", "show", "table", "local"], { encoding: "utf8" });
  inHere("route", "add", "local", "192.0.2.9", "dev", "lo", "proto", "76");
  await serving(`${FLOATING}/provisional`);
  const client = makeClient(FLOATING, macOf(INTERFACE));
  assert.ok(client.ownerAnswers(PATIENT) && client.pingAnswered(PATIENT));
  daemon.kill("SIGSTOP");
  await stopped(daemon.pid!);
  execFileSync("nft", ["flush", "ruleset"]);
  await until("the route to go", SWEPT_MS, 20, () => (routes().includes(`${FLOATING} `) ? null : true));
  assert.ok(!client.ownerAnswers(SILENCE));
  assert.ok(routes().includes("192.0.2.9 "), "another program's route stays");
  client.close();
});

test("a frozen daemon's address is removed from any interface, however often it is put back", async () => {
  await serving(`${FLOATING}/${PREFIX}`);
  daemon.kill("SIGSTOP");
  await stopped(daemon.pid!);
  inHere("addr", "del", `${FLOATING}/${PREFIX}`, "dev", INTERFACE);
  inHere("addr", "add", `${FLOATING}/32`, "dev", OTHER);
  await gone(FLOATING);
  inHere("addr", "add", `${FLOATING}/${PREFIX}`, "dev", INTERFACE);
  await gone(FLOATING);
});

test("an answer that was left unread does not end the sweeping", async () => {
  await serving(`${FLOATING}/${PREFIX}`);
  daemon.kill("SIGSTOP");
  await gone(FLOATING);
  leaveAnswersUnread();
  for (const iface of [INTERFACE, OTHER]) {
    inHere("addr", "add", `${FLOATING}/${PREFIX}`, "dev", iface);
    await gone(FLOATING);
  }
});

test("the stationary address stays where the floating one is the first of its subnet", async () => {
  inHere("addr", "del", `${HERE}/${PREFIX}`, "dev", INTERFACE);
  await serving(`${FLOATING}/${PREFIX}`);
  inHere("addr", "add", `${HERE}/${PREFIX}`, "dev", INTERFACE);
  daemon.kill("SIGKILL");
  await gone(FLOATING);
  assert.ok(shown().includes(`${HERE}/`));
});

test("while the lease is renewed, nothing is taken away", async () => {
  await serving(`${FLOATING}/${PREFIX}`);
  await new Promise((resolve) => setTimeout(resolve, 3 * TTL));
  assert.ok(shown().includes(`${FLOATING}/`));
});

test("a flush of the packet filter during a frozen restart: the address ends with the lease", async (t) => {
  await begin("frozen", `${FLOATING}/${PREFIX}`);
  await stopped(await handedOver(t));
  execFileSync("nft", ["flush", "ruleset"]);
  await gone(FLOATING);
});

test("a restart in place takes nothing away, and leaves one sweeper", async (t) => {
  await serving(`${FLOATING}/${PREFIX}`);
  const ended = once(daemon, "exit");
  await handedOver(t);
  assert.deepEqual(await ended, [0, null]);
  await new Promise((resolve) => setTimeout(resolve, 3 * TTL));
  assert.ok(shown().includes(`${FLOATING}/`));
});

for (const next of ["slow", "none"] as const)
  test(`a restart in place takes nothing away, with this next sweeper: ${next}`, async (t) => {
    await begin(next, `${FLOATING}/${PREFIX}`);
    const ended = once(daemon, "exit");
    await handedOver(t);
    await ended;
    await new Promise((resolve) => setTimeout(resolve, TTL));
    assert.ok(shown().includes(`${FLOATING}/`));
  });
