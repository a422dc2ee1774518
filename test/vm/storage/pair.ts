/** The hardware of a storage pair: two servers, two shared disks, a serial cable, a WTI switch and a client. */
import { writeFileSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import { startWtiFront } from "../../lab/power/fronts.ts";
import { whatIsMissing } from "../../lab/reading.ts";
import { ip, until } from "../../lab/shell.ts";
import { type PowerSwitch, startSwitch } from "../../lab/switching.ts";
import { Operator } from "../daemon.ts";
import type { VirtualMachine } from "../machine.ts";
import type { Rack } from "../rack.ts";
import { SharedDisk } from "./shareddisk.ts";

export const SERVERS = ["left", "right"] as const;
export type Server = (typeof SERVERS)[number];
export const peerOf = (name: Server): Server => (name === "left" ? "right" : "left");
export const HOSTS = { left: "10.77.0.1", right: "10.77.0.2", client: "10.77.0.3" } as const;
export const WTI = { host: "10.77.0.250", port: 23, password: "ips800" } as const;
export const DEVICES = { xfs: "/dev/vdd", ext4: "/dev/vde" } as const;
/** A daemon's start takes a minute of processor time here. */
export const PATIENCE_MS = 600_000;
const AS_SERVER =
  "modprobe -a xfs nfsd; rm -rf /etc/leasehold; ln -s /disk /etc/leasehold; ln -sf /disk/exports /etc/";

export class Pair {
  readonly rack: Rack;
  readonly disks = { xfs: new SharedDisk(), ext4: new SharedDisk() } as const;
  readonly operator: Operator;
  power!: PowerSwitch;
  readonly #machines = new Map<string, VirtualMachine>();
  readonly #serial = new Set<Socket>();
  #isCut = false;

  /** `secrets` holds the key `client-admin`. */
  constructor(rack: Rack, secrets: string) {
    this.rack = rack;
    this.operator = new Operator(rack.lab, secrets);
  }

  /** Its newest boot. */
  machine(name: keyof typeof HOSTS): VirtualMachine {
    return this.#machines.get(name)!;
  }

  /** The switch does not boot a machine: that would take the processor from the takeover that is measured. */
  async wire(): Promise<void> {
    const { lab } = this.rack;
    const namespace = lab.plan.switchNamespace;
    const [socket, passwordFile] = [join(lab.folder, "pdu"), join(lab.folder, "pdu.password")];
    await lab.targets(true);
    await ip([`addr add ${WTI.host}/24 dev br-lan`], namespace);
    writeFileSync(passwordFile, WTI.password);
    const off = new Set<string>();
    this.power = await startSwitch(
      socket,
      { 1: "left", 2: "right" },
      {
        isOn: (node) => !off.has(node),
        powerCut: async (node) => {
          if (!this.machine(node as Server).hasEnded) await this.machine(node as Server).kill();
          off.add(node);
        },
        powerOn: async (node) => void off.delete(node),
      },
    );
    lab.adopt(this.power.process);
    lab.adopt(
      await startWtiFront({ host: WTI.host, port: WTI.port, socket, passwordFile, namespace }, SERVERS),
    );
    createServer((end) => this.#plug(end))
      .listen(join(lab.folder, "cable"))
      .unref();
  }

  #plug(end: Socket): void {
    this.#serial.add(end);
    end.on("error", () => {}).on("close", () => this.#serial.delete(end));
    end.on("data", (bytes) => {
      for (const other of this.#serial) if (other !== end && !this.#isCut) other.write(bytes);
    });
  }

  async boot(name: keyof typeof HOSTS): Promise<VirtualMachine> {
    const { folder } = this.rack.lab;
    const wire = { port: `${name}-lan`, bridge: "br-lan", mac: `02:4c:48:00:01:0${HOSTS[name].at(-1)}` };
    const devices =
      name === "client"
        ? []
        : [
            ...Object.entries(this.disks).flatMap(([type, disk]) =>
              disk.attach(name, join(folder, `${name}.${type}`)),
            ),
            ...["-serial", `unix:${join(folder, "cable")}`],
          ];
    const machine = await this.rack[this.#machines.has(name) ? "restart" : "start"](name, [wire], devices);
    this.#machines.set(name, machine);
    await machine.run(`set -e
echo ${name} >/proc/sys/kernel/hostname
${Object.entries(HOSTS)
  .map(([host, address]) => `echo ${address} ${host} >>/etc/hosts`)
  .join("\n")}
ip link set lo up; ip addr add ${HOSTS[name]}/24 dev eth0; ip link set eth0 up
mkdir /run/rpcbind; rpcbind
${name === "client" ? "" : AS_SERVER}`);
    return machine;
  }

  /** Resolves when it is ready. Emulation makes optimised code, and questions over TLS, expensive. */
  async startDaemon(name: Server): Promise<void> {
    const daemon = `${process.execPath} --no-opt /usr/lib/leasehold/daemon/main.js --config /disk/node.yaml`;
    const script = `setsid ${daemon} >/disk/log 2>&1 </dev/null &
until grep -q '${name} is ready' /disk/log; do kill -0 $! || exit; sleep 3; done`;
    await this.machine(name).run(`: >/disk/log; ${script}`, PATIENCE_MS);
  }

  /** Both still reach the client, the ping targets and the power switch. */
  async cutLinks(isCut = true): Promise<void> {
    this.#isCut = isCut;
    const lines = SERVERS.filter((name) => !this.machine(name).hasEnded).map(
      (name) => `link set ${name}-lan type bridge_slave isolated ${isCut ? "on" : "off"}`,
    );
    await ip(lines, this.rack.lab.plan.switchNamespace);
  }

  /** Waits until the group runs and either node could go on alone. Returns the holder. */
  async settled(group: string): Promise<Server> {
    let missing = "";
    return await until("the pair to settle", PATIENCE_MS, 5000, async () => {
      const seen = await Promise.all(SERVERS.map((name) => this.operator.status(HOSTS[name])));
      const found = whatIsMissing(SERVERS, seen, group);
      if (typeof found !== "string") return found.groups[0]!.holder as Server;
      missing = found;
      return null;
    }).catch((error: Error) => {
      throw new Error(`${error.message}: ${missing}`);
    });
  }

  /** Waits until the disks see this machine, and no other. */
  async mounted(name: Server): Promise<void> {
    const isThere = ({ mountedBy }: SharedDisk): boolean => [...mountedBy].join() === name;
    await until(`${name} to mount`, PATIENCE_MS, 100, () => Object.values(this.disks).every(isThere) || null);
  }
}
