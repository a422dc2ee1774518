/**
 * A stub daemon that adds addresses, opens the gate and keeps renewing it. `node addressdaemon.js INTERFACE
 * TTL NEXT ADDRESS/PREFIX...`. It prints its pid once the addresses answer. On SIGUSR2 it hands over to a
 * next process, which prints its own. NEXT is `awake`, `frozen` to freeze that process before it has a
 * sweeper, `slow` to let its sweeper learn of the previous one late, or `none` to give it no sweeper.
 */
import { mkdtempSync } from "node:fs";
import { setPriority, tmpdir } from "node:os";
import { join } from "node:path";
import { openOwnAddresses } from "../../daemon/machine/ownedaddresses.ts";
import { noSweeper, type Sweeper, startSweeper } from "../../daemon/machine/sweeper.ts";
import { bootId } from "../../daemon/machine/withdraw.ts";
import { awaitInheritance, isNextProcess } from "../../daemon/restart/nextprocess.ts";
import { createAddresses } from "../../network/addresses.ts";
import { createGate } from "../../network/gate.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { ProvisionalAddresses } from "../../network/provisional.ts";
import { STUB_READINESS, stubShutdown } from "./stubshutdown.ts";

// As the real daemon does. On a busy machine the gate would close between two renewals.
setPriority(-20);
const [iface = "", ttl = "", next = "", ...cidrs] = process.argv.slice(2);
const addresses = cidrs.map((cidr) => cidr.split("/") as [string, string]);
const ips = addresses.map(([ip]) => ip);
const trouble = (text: string): void => void process.stderr.write(`${text}\n`);
const gate = createGate({ node: "standing", cards: [iface], guard: "on" });
const sayNumber = (): void => void process.stdout.write(`${process.pid}\n`);
const takesOver = isNextProcess();
let validUntil = 0;

function renew(type: "arm" | "open" | "renew", sweeper: Sweeper): void {
  gate.perform({ type, timeout: Number(ttl) / 2 });
  validUntil = bootNow() + Number(ttl);
  sweeper.extend(validUntil);
}

async function begin(): Promise<Sweeper> {
  const sweeper = startSweeper(trouble);
  await gate.arm(ips, false);
  for (const type of ["arm", "open"] as const) renew(type, sweeper);
  const record = openOwnAddresses(join(mkdtempSync(join(tmpdir(), "record-")), "addresses"), bootId());
  sweeper.following(record).adding(...ips);
  const interfaces = createAddresses();
  for (const [ip, prefix] of addresses) {
    if (prefix === "provisional") new ProvisionalAddresses().add(ip);
    else interfaces.add(iface, ip, Number(prefix));
  }
  return sweeper;
}

async function takeOver(): Promise<Sweeper> {
  const { state, taken } = await awaitInheritance(STUB_READINESS);
  sayNumber();
  if (next === "frozen") process.kill(process.pid, "SIGSTOP");
  const sweeper = next === "none" ? noSweeper : startSweeper(trouble);
  const succeed = () => sweeper.succeed(ips, state.holding.validUntil, state.sweeper ?? null);
  if (next === "slow") setTimeout(succeed, 500);
  else succeed();
  await gate.arm(ips, true);
  taken();
  return sweeper;
}

const sweeper = takesOver ? await takeOver() : await begin();
const renewing = setInterval(() => renew("renew", sweeper), Number(ttl) / 10);
const handOver = async () => {
  clearInterval(renewing);
  return { validUntil };
};
const daemon = stubShutdown({
  sweeper,
  gate,
  loop: { handOver, stop: () => {}, toReplica: () => {}, leaveStore: () => {} },
});
process.on("SIGUSR2", () => void daemon.restart("a test"));
if (!takesOver) sayNumber();
