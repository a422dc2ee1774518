/**
 * Three nodes that serve one address. Only one is a virtual machine, because three unaccelerated ones would
 * take minutes to form a cluster.
 */
import { cpSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { program } from "../lab/documents.ts";
import { bridgeOf, type NodePlan, planLab } from "../lab/plan.ts";
import { whatIsMissing } from "../lab/reading.ts";
import { inside, tryRun, until } from "../lab/shell.ts";
import { makeSecrets, Operator, startDaemon, TIMING } from "./daemon.ts";
import type { VirtualMachine, Wire } from "./machine.ts";
import { Rack } from "./rack.ts";

export const BESIDE = ["beta", "gamma"] as const;
export const WHOLE = "alpha";
export const GROUP = "web";
/** Everything that must happen in the end, on a crowded machine. */
export const PATIENCE_MS = 480_000;

const WEB = [process.execPath, program("test/lab/web.js"), "80"];
const VISIT = "fetch(process.argv[1]).then((answer) => answer.text()).then(console.log)";

/** Additions to the document: to the entry of the virtual machine, and to the group's lines. */
export interface Terms {
  readonly node?: string;
  readonly group?: string;
  /** Instead of the web server, which is slow to start. */
  readonly command?: readonly string[];
}

const nodeFile = ({ name, cards }: NodePlan): string => `node: ${name}
cluster: cluster.yaml
data: data
runtime: run
secrets: secrets/${name}
cards:
${Object.values(cards)
  .map(({ card, ip, prefix }) => `  - {name: ${card}, address: ${ip}/${prefix}}`)
  .join("\n")}
`;
const wiresOf = ({ cards }: NodePlan): Wire[] =>
  (["lan", "hb"] as const).map((net) => ({
    port: cards[net].port,
    mac: cards[net].mac,
    bridge: bridgeOf(net),
  }));

export class Trio {
  readonly rack: Rack;
  readonly nodes: readonly NodePlan[];
  /** The newest boot of the virtual machine. */
  machine!: VirtualMachine;
  readonly #operator: Operator;
  #boots = 0;

  private constructor(rack: Rack) {
    this.rack = rack;
    this.nodes = planLab(rack.lab.plan.run, [...BESIDE, WHOLE]).nodes;
    this.#operator = new Operator(rack.lab, join(rack.lab.folder, "secrets"));
  }

  /** Resolves when the three have settled. `script` is for `boot`. */
  static async raise(terms: Terms = {}, script = ""): Promise<Trio> {
    const trio = new Trio(await Rack.build(BESIDE));
    await trio.#found(trio.document(terms), script).catch(async (error: unknown) => {
      await trio.rack.close();
      throw error;
    });
    return trio;
  }

  document({ node = "", group = "", command = WEB }: Terms): string {
    const entry = ({ name, cards }: NodePlan): string =>
      `  - {name: ${name}, addresses: [${cards.lan.ip}, ${cards.hb.ip}]${name === WHOLE ? node : ""}}`;
    return `cluster: three
${TIMING}
nodes:
${this.nodes.map(entry).join("\n")}
groups:
  - name: ${GROUP}
    address: ${this.rack.lab.plan.floating}/24
    command: ${JSON.stringify(command)}
    prefers: [${WHOLE}]
${group}`;
  }

  /** Switches the virtual machine on, sets up its interfaces, runs `script` and starts the daemon. */
  async boot(script = ""): Promise<void> {
    const node = this.#node(WHOLE);
    if (this.#boots > 0) await this.machine.kill();
    this.machine = await this.rack[this.#boots++ === 0 ? "start" : "restart"](WHOLE, wiresOf(node));
    const lines = [node.cards.lan, node.cards.hb].flatMap(({ card, ip, prefix }, i) => [
      `ip link set eth${i} name ${card}`,
      `ip addr add ${ip}/${prefix} dev ${card}`,
      `ip link set ${card} up`,
    ]);
    const built = program(".").replace(/\/$/, "");
    const paths = [`mkdir -p ${dirname(built)}`, `ln -s /usr/lib/leasehold ${built}`];
    await this.machine.run(["set -e", "ip link set lo up", ...lines, ...paths, script].join("\n"));
    await startDaemon(this.machine);
  }

  /** Any command of `leasehold`; throws when it is refused. */
  order(argv: readonly string[]): Promise<unknown> {
    return this.#operator.order(this.#node(BESIDE[0]).cards.lan.ip, argv);
  }

  /** Until the service answers, and from another machine than these. Returns which. */
  server(...without: readonly string[]): Promise<string> {
    const { clientNamespace, floating } = this.rack.lab.plan;
    const argv = inside(clientNamespace, [process.execPath, "-e", VISIT, `http://${floating}:80/`]);
    return until(`a machine to serve that is not ${without.join(" or ")}`, PATIENCE_MS, 2000, async () => {
      const ran = await tryRun(argv, { timeoutMs: 10_000 });
      const from = ran.status === 0 ? (JSON.parse(ran.stdout) as { from: string }).from : "";
      const node = this.nodes.find(({ cards }) => cards.lan.ip === from);
      return node === undefined || without.includes(node.name) ? null : node.name;
    });
  }

  /** Moves the group to the virtual machine. */
  async bring(): Promise<void> {
    let why = "";
    const note = (error: Error): void => {
      why = error.message;
    };
    await until(`${GROUP} to be moved to ${WHOLE}`, PATIENCE_MS, 4000, async () => {
      const group = (await this.#operator.status(this.#node(BESIDE[0]).cards.lan.ip))?.groups[0];
      if (group?.holder === WHOLE) return group.state === "running" ? true : null;
      // A slow machine may have failed a start, or may have only just come.
      if (why.includes("failed")) await this.order(["retry", GROUP]).catch(note);
      await this.order(["move", GROUP, WHOLE]).catch(note);
      return null;
    }).catch(async (error: Error) => {
      throw new Error(`${error.message}: ${why}\n${await this.machine.run("tail -n 15 /disk/log")}`);
    });
  }

  #node(name: string): NodePlan {
    return this.nodes.find((node) => node.name === name)!;
  }

  async #found(document: string, script: string): Promise<void> {
    const { rack } = this;
    const file = join(rack.lab.folder, "cluster.yaml");
    const secrets = join(rack.lab.folder, "secrets");
    writeFileSync(file, document);
    await makeSecrets(file, secrets);
    for (const node of this.nodes) {
      const files = rack.files(node.name);
      writeFileSync(join(files, "cluster.yaml"), document);
      writeFileSync(join(files, "node.yaml"), nodeFile(node));
      cpSync(join(secrets, node.name), join(files, "secrets", node.name), { recursive: true });
    }
    await this.boot(script);
    for (const name of BESIDE) {
      const argv = [
        process.execPath,
        program("daemon/main.js"),
        "--config",
        join(rack.files(name), "node.yaml"),
      ];
      await rack.lab.machine(name).start(argv, join(rack.files(name), "log"));
    }
    await this.#settled();
  }

  /** Until all agree that all is well. */
  async #settled(): Promise<void> {
    const names = this.nodes.map(({ name }) => name);
    let missing = "";
    await until("the three to settle", PATIENCE_MS, 5000, async () => {
      const seen = await Promise.all(this.nodes.map(({ cards }) => this.#operator.status(cards.lan.ip)));
      const found = whatIsMissing(names, seen, GROUP);
      missing = typeof found === "string" ? found : "";
      return missing === "" ? true : null;
    }).catch(async (error: Error) => {
      throw new Error(`${error.message}: ${missing}\n${await this.machine.run("tail -n 15 /disk/log")}`);
    });
  }
}
