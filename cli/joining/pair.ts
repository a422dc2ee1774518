/** What `create` asks of a cluster of two machines (docs/two-nodes.md). */
import { execFile } from "node:child_process";
import { isIP } from "node:net";
import { promisify } from "node:util";
import { LeaseholdError } from "../../errors.ts";
import { print } from "../output.ts";
import { defaultRoute } from "./interfaces.ts";
import { type Power, readPower } from "./power.ts";
import type { Ask } from "./questions.ts";

export interface PairOptions {
  readonly ping?: readonly string[];
  /** False for --no-power. */
  readonly power?: string | false;
}

export interface Pair {
  readonly targets: readonly string[];
  readonly power: Power | null;
}

const NO_POWER = "nobody can switch them off";
const CHOICES = `
Of two machines, neither can tell whether the other is dead or only cut off. There are three ways out:

  third   Recommended. A small third machine that only votes. A failover takes about a second.
          It costs any Linux machine with 256 MiB, and needs no ping targets and no power device.
  power   A BMC or a power switch with which each machine switches the other off before it takes over.
          A failover takes a few seconds. If the device fails with its machine, it waits for you.
  ${NO_POWER}
          No more hardware, and no automatic failover: when either machine fails, the address is
          down until you run \`leasehold fence confirm NODE\`. Moves and orderly shutdowns work.
`;

/** Null if the operator takes a third machine after all. */
export async function askAboutPair(options: PairOptions, name: string, ask: Ask): Promise<Pair | null> {
  print(CHOICES);
  const choice = await choose(options, ask);
  if (choice === "third") return null;
  const targets = await askTargets(options.ping, ask);
  const power = choice === "power" ? await readPower(name, options.power || undefined, {}, ask) : null;
  return { targets, power };
}

async function choose({ power }: PairOptions, ask: Ask): Promise<string> {
  if (power !== undefined) return power === false ? NO_POWER : "power";
  return ask({
    text: `Type "third", "power" or "${NO_POWER}"`,
    flags: "--nodes 3, or --ping ADDRESS,... with either --power FIELDS or --no-power",
    fault: (answer) => (["third", "power", NO_POWER].includes(answer) ? null : "Type one of the three."),
  });
}

const split = (text: string): string[] => text.split(/[\s,]+/).filter((each) => each !== "");

function faultOfTargets(text: string): string | null {
  const wrong = split(text).find((each) => isIP(each) === 0);
  return wrong === undefined ? null : `"${wrong}" is not an IP address`;
}

async function askTargets(given: readonly string[] | undefined, ask: Ask): Promise<string[]> {
  if (given === undefined) {
    print("A machine takes over only while more than half of the ping targets answer it.");
    print("Name devices that are always up, best three: the gateway, a switch, a server.");
  }
  const question = { text: "Ping targets", flags: "--ping ADDRESS,...", fault: faultOfTargets };
  const text = given?.join(",") ?? (await ask({ ...question, usual: defaultRoute().gateway }));
  const fault = faultOfTargets(text);
  if (fault !== null) throw new LeaseholdError("invalid-argument", `--ping: ${fault}`);
  await Promise.all(split(text).map(warnIfSilent));
  return split(text);
}

async function warnIfSilent(target: string): Promise<void> {
  await promisify(execFile)("ping", ["-n", "-c", "1", "-w", "2", target]).catch(({ code }) => {
    const why = code === "ENOENT" ? "cannot be asked; install iputils-ping" : "does not answer";
    print(`Warning: the ping target ${target} ${why}.`);
  });
}
