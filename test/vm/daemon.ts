/** Starts, freezes and queries the installed daemon in a virtual machine. */
import { join } from "node:path";
import { program } from "../lab/documents.ts";
import type { Lab } from "../lab/lab.ts";
import type { Status } from "../lab/reading.ts";
import { inside, run, tryRun } from "../lab/shell.ts";
import type { VirtualMachine } from "./machine.ts";

const LEASEHOLD = [process.execPath, program("cli/main.js")];
const LONG = { timeoutMs: 120_000 };

/** Each time is far longer than the stalls of an unaccelerated virtual machine. */
export const TIMING =
  "timing: {ttl: 10s, heartbeat: 1s, suspectAfter: 6s, raftHeartbeat: 1s, electionMin: 4s, electionMax: 6s}";

/** `leasehold init`: keys for every node of the document and for the client `admin`. */
export async function makeSecrets(document: string, folder: string): Promise<void> {
  await run([...LEASEHOLD, "init", "--force", "--cluster", document, "--out", folder], LONG);
}

/** From /disk/node.yaml; what it says goes to /disk/log. */
export async function startDaemon(machine: VirtualMachine): Promise<void> {
  await machine.run("setsid leaseholdd --config /disk/node.yaml >>/disk/log 2>&1 </dev/null &");
}

/** SIGSTOP or SIGCONT to the daemon alone: its machine goes on. */
export async function signalDaemon(machine: VirtualMachine, signal: "STOP" | "CONT"): Promise<void> {
  await machine.run(`kill -${signal} $(cat /run/leasehold/leaseholdd.pid)`);
}

export class Operator {
  readonly #lab: Lab;
  readonly #secrets: string;

  /** `secrets`: what `makeSecrets` made. */
  constructor(lab: Lab, secrets: string) {
    this.#lab = lab;
    this.#secrets = join(secrets, "client-admin");
  }

  #argv(address: string, argv: readonly string[]): string[] {
    const where = ["--endpoint", `${address}:7411`, "--secrets", this.#secrets];
    return inside(this.#lab.plan.clientNamespace, [...LEASEHOLD, ...where, ...argv]);
  }

  /** Null when the daemon at this address does not answer. */
  async status(address: string): Promise<Status | null> {
    const ran = await tryRun(this.#argv(address, ["status", "--json"]), LONG);
    return ran.status === 0 ? (JSON.parse(ran.stdout) as Status) : null;
  }

  /** Any command of `leasehold`; throws when it is refused. */
  async order(address: string, argv: readonly string[]): Promise<string> {
    return await run(this.#argv(address, argv), LONG);
  }
}
