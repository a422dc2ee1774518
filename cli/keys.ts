/** `leasehold keys add`: keys for a machine or a client that comes later, from the authority that `init` made. */
import { resolve } from "node:path";
import type { Command } from "commander";
import { LeaseholdError } from "../errors.ts";
import { print } from "./output.ts";
import { addRotate } from "./rotate.ts";

interface Options {
  readonly client?: boolean;
  readonly out: string;
  readonly json?: boolean;
}

export function addKeys(program: Command): void {
  const keys = program.command("keys").description("certificates and keys, made where `leasehold init` ran");
  addRotate(program, keys);
  keys
    .command("add <name> [address...]")
    .description("make the keys of a new machine, or with --client those of a tool or application")
    .option("--client", "for a tool or application: it may use the API, and cannot join as a node")
    .option("--out <dir>", "the directory that `leasehold init` wrote, with authority/ in it", ".")
    .option("--json", "one JSON object")
    .action(async (name: string, addresses: string[], options: Options) => {
      const { issueClient, issueNode, openIssuer } = await import("../identity/issuing.ts");
      const client = options.client === true;
      if (client && addresses.length > 0) {
        const text = `a client needs no addresses: leasehold keys add ${name} --client`;
        throw new LeaseholdError("invalid-argument", text);
      }
      if (!client) await checkNodeName(name);
      const issuer = openIssuer(resolve(options.out));
      const made = client ? await issueClient(issuer, name) : await issueNode(issuer, name, addresses);
      if (options.json) print(JSON.stringify({ name, type: client ? "client" : "node", directory: made }));
      else for (const line of client ? clientLines(made) : nodeLines(made, name, addresses)) print(line);
    });
}

/** Fails early on a name that `leasehold node add` would refuse. */
async function checkNodeName(name: string): Promise<void> {
  const { A_NAME, NAME } = await import("../configuration/fieldreader.ts");
  if (!NAME.test(name)) throw new LeaseholdError("invalid-argument", `expected ${A_NAME}, not "${name}"`);
}

export const clientLines = (made: string): string[] => [
  `${made}: for tools away from the nodes, as in leasehold --endpoint HOST:PORT --secrets DIR status`,
];

function nodeLines(made: string, name: string, addresses: readonly string[]): string[] {
  const where = addresses.length === 0 ? "ADDRESS..." : addresses.join(" ");
  return [
    `${made}: copy to ${name}, as its secrets directory`,
    `then add it, on any node of the cluster: leasehold node add ${name} ${where}`,
  ];
}
