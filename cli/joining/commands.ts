/** The options of `create`, `join` and `node invite`. Their code is loaded only when one of them runs. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { LeaseholdError } from "../../errors.ts";
import type { Where } from "../connect.ts";

const between =
  (least: number, most: number) =>
  (text: string): number => {
    if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
    throw new InvalidArgumentError(`expected a whole number from ${least} to ${most}.`);
  };
const several = (text: string, earlier: readonly string[] = []): string[] => [...earlier, ...text.split(",")];

const PORT = ["--port <port>", "the TCP port on which to wait (default: 7412)", between(1, 65_535)] as const;
const POWER = [
  "--power <fields>",
  "two machines: what switches this one off, as type=ipmi,address=HOST,user=NAME,password-file=FILE",
  // A second one then shows as repeated fields.
  (text: string, earlier?: unknown): string => (typeof earlier === "string" ? `${earlier},${text}` : text),
] as const;

const withMachineOptions = (command: Command): Command =>
  command
    .option("--name <name>", "this node's name (default: the host name)")
    .option("--card <interface>", "use only these interfaces; may be repeated", several)
    .option("--data <dir>", "the directory for the store (default: /var/lib/leasehold)")
    .option("--runtime <dir>", "the directory for sockets (default: /run/leasehold)");

/** These commands act on the machine that they run on. */
function localConfig(program: Command): string {
  const { config, endpoint, socket } = program.opts<Where>();
  if (endpoint === undefined && socket === undefined) return config;
  const text = "this command runs on the node itself; it takes --config, and neither --endpoint nor --socket";
  throw new LeaseholdError("invalid-argument", text);
}

export function addCreateAndJoin(program: Command): void {
  const create = program
    .command("create <cluster>")
    .description("found a cluster on this machine, and print the line with which the others join")
    .option("--nodes <count>", "how many machines found it, this one included", between(1, 16), 3)
    .option("--address <cidr>", "a floating address, such as 10.0.0.100/24; may be repeated", several)
    .option("--group <name>", "the name of the address's group (default: the cluster's)")
    .option("--profile <name>", "the timing profile")
    .option("--ping <addresses>", "two machines: the ping targets, separated by commas", several)
    .option(...POWER)
    .option("--no-power", "two machines: nobody can switch them off, so a takeover waits for an operator")
    .option(...PORT);
  // Both set one value, so the later would drop the other in silence.
  const given = new Set<string>();
  for (const flag of ["power", "no-power"]) create.on(`option:${flag}`, () => given.add(flag));
  withMachineOptions(create).action(async (cluster: string, options) => {
    if (given.size > 1) throw new LeaseholdError("invalid-argument", "give either --power or --no-power");
    await (await import("./create.ts")).create(cluster, { ...options, config: localConfig(program) });
  });
  const join = program
    .command("join <host>")
    .description("make this machine a node, with the line from `create` or `node invite`")
    .addOption(
      new Option("--code <code>", "the code in that line; asked for if absent").env("LEASEHOLD_CODE"),
    )
    .option("--witness", "this machine only votes, and holds no group")
    .option(...POWER);
  withMachineOptions(join).action(async (host: string, options) =>
    (await import("./join.ts")).join(host, { ...options, config: localConfig(program) }),
  );
}

export function addInvite(program: Command, node: Command): void {
  node
    .command("invite <name>")
    .description("print the line with which a new machine joins; it works once, for an hour")
    .option("--witness", "the machine only votes, and does not get the authority")
    .option("--wait", "stay until the machine has joined, and show each attempt")
    .option("--cancel", "withdraw the invitation")
    .option("--authority <dir>", "the directory that `leasehold init` wrote, if this node has no authority")
    .option(...PORT)
    .option("--json", "the line in a JSON object")
    .action(async (name: string, options) =>
      (await import("./invite.ts")).invite({ ...options, name, config: localConfig(program) }),
    );
}
