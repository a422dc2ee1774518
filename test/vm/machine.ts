/**
 * A virtual machine on a lab's switch, run by qemu without acceleration. Commands use a serial line, so that
 * its network can be cut. It is several times slower than a real machine, so tests must not assert times.
 */
import { readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { cgroupRoot, type Machine as Place, powerOn } from "../lab/machine.ts";
import type { LabPlan } from "../lab/plan.ts";
import { ip, ipForce, type Ran, until } from "../lab/shell.ts";
import type { Images } from "./images.ts";

export interface Wire {
  /** The port at the switch. */
  readonly port: string;
  readonly bridge: string;
  readonly mac: string;
}

export interface VirtualMachineOptions {
  readonly name: string;
  readonly plan: LabPlan;
  readonly images: Images;
  /** Where its sockets and its console go. */
  readonly folder: string;
  /** Its own disk, a file. */
  readonly disk: string;
  /** The first one is `eth0` in the machine. */
  readonly wires: readonly Wire[];
  /** More arguments of qemu. Further disks begin at /dev/vdd. */
  readonly devices?: readonly string[];
}

/** A script that takes longer hangs. */
const SCRIPT_MS = 240_000;
/** The boot timeout, sized for a busy test machine. */
const BOOT_MS = 120_000;

const COMMAND_LINE =
  "console=ttyS0 quiet panic=-1 mitigations=off audit=0 nokaslr tsc=reliable random.trust_cpu=on rdinit=/init";

/**
 * A guest reads this machine's cycle counter. If it measures the rate itself while qemu waits for a processor,
 * its clock can run twelve times too fast. On x86, BogoMIPS are twice that rate in MHz.
 */
function clockRate(): string {
  const bogomips = /^bogomips\s*: ([\d.]+)/m.exec(readFileSync("/proc/cpuinfo", "utf8"))?.[1];
  return bogomips === undefined ? "" : `tsc_early_khz=${Math.round(Number(bogomips) * 500)}`;
}

function qemu({ images, folder, name, disk, wires, devices = [] }: VirtualMachineOptions): string[] {
  const drive = (file: string, how: string): string[] => [
    "-drive",
    `file=${file},format=raw,if=virtio,file.locking=off,${how}`,
  ];
  return [
    "qemu-system-x86_64",
    ...["-M", "q35", "-accel", "tcg,tb-size=256", "-cpu", "max,la57=off", "-m", "640", "-smp", "1"],
    ...[
      "-nodefaults",
      "-no-user-config",
      "-display",
      "none",
      "-serial",
      `file:${join(folder, name)}.console`,
    ],
    // The watchdog is idle until its driver is loaded. A reset ends qemu, so that a test sees it.
    ...["-device", "i6300esb", "-no-reboot"],
    ...["-kernel", images.kernel, "-initrd", images.initramfs, "-append", `${COMMAND_LINE} ${clockRate()}`],
    ...drive(images.system, "readonly=on"),
    ...drive(images.project, "readonly=on"),
    ...drive(disk, "cache=writeback"),
    ...wires.flatMap(({ port, mac }, i) => [
      ...["-netdev", `tap,id=n${i},ifname=${port},script=no,downscript=no`],
      ...["-device", `virtio-net-pci,netdev=n${i},mac=${mac},romfile=`],
    ]),
    ...[
      "-device",
      "virtio-serial-pci",
      "-chardev",
      `socket,id=line,path=${join(folder, name)}.line,server=on,wait=off`,
    ],
    ...["-device", "virtserialport,chardev=line,name=line"],
    ...devices,
  ];
}

export class VirtualMachine {
  readonly name: string;
  /** Of its qemu. */
  readonly pid: number;
  readonly #options: VirtualMachineOptions;
  readonly #place: Place;
  readonly #line: Socket;
  readonly #waiting = new Map<string, (answer: Ran | Error) => void>();
  #questions = 0;
  #said = "";

  private constructor(options: VirtualMachineOptions, place: Place, pid: number, line: Socket) {
    this.name = options.name;
    this.#options = options;
    this.#place = place;
    this.pid = pid;
    this.#line = line;
    line.setEncoding("utf8").on("data", (text: string) => this.#hear(text));
    line.on("error", () => {}); // what matters is that it closes
    line.on("close", () => {
      for (const answer of this.#waiting.values()) answer(new Error(`${this.name} is switched off`));
    });
  }

  /** Switches it on. Resolves when its system answers. */
  static async start(options: VirtualMachineOptions): Promise<VirtualMachine> {
    const { name, plan, folder, wires } = options;
    await ip(
      wires.flatMap(({ port, bridge }) => [
        `tuntap add ${port} mode tap`,
        `link set ${port} master ${bridge} up`,
      ]),
      plan.switchNamespace,
    );
    // Whatever sweeps the lab sweeps this too.
    const cgroup = join(cgroupRoot(), `leasehold-lab-${plan.run}`, name);
    const place = await powerOn(`/run/netns/${plan.switchNamespace}`, cgroup);
    const pid = await place.start(qemu(options), join(folder, `${name}.qemu`));
    const line = await until(`qemu to open the line to ${name}`, 60_000, 20, () =>
      dial(join(folder, `${name}.line`)),
    );
    const machine = new VirtualMachine(options, place, pid, line);
    await machine.run("true", BOOT_MS);
    return machine;
  }

  /** It was reset or has lost power. */
  get hasEnded(): boolean {
    return this.#line.destroyed;
  }

  /** What its kernel has printed in this boot. */
  console(): string {
    return readFileSync(join(this.#options.folder, `${this.name}.console`), "utf8");
  }

  #hear(text: string): void {
    const lines = (this.#said + text).split("\n");
    this.#said = lines.pop() ?? "";
    for (const line of lines) {
      const [number = "", status, output = ""] = line.split(" ");
      const stdout = Buffer.from(output, "base64").toString();
      this.#waiting.get(number)?.({ status: Number(status), stdout, stderr: "" });
      this.#waiting.delete(number);
    }
  }

  /** Runs a shell script. `stdout` includes its stderr. Throws if the machine does not answer. */
  try(script: string, timeoutMs = SCRIPT_MS): Promise<Ran> {
    this.#questions += 1;
    const number = String(this.#questions);
    return new Promise<Ran>((resolve, reject) => {
      const timer = setTimeout(() => {
        this.#waiting.delete(number);
        reject(new Error(`${this.name} did not answer within ${timeoutMs} ms: ${script}`));
      }, timeoutMs);
      this.#waiting.set(number, (answer) => {
        clearTimeout(timer);
        if (answer instanceof Error) reject(answer);
        else resolve(answer);
      });
      this.#line.write(`${number} ${Buffer.from(script).toString("base64")}\n`);
    });
  }

  /** The same; throws when the script fails. Returns what it said. */
  async run(script: string, timeoutMs?: number): Promise<string> {
    const ran = await this.try(script, timeoutMs);
    if (ran.status === 0) return ran.stdout;
    throw new Error(`${this.name}: status ${ran.status}: ${script}\n${ran.stdout}`);
  }

  /** Its kernel stands still too, until `kill`. */
  freeze(): void {
    this.#place.freeze();
  }

  /** The power goes: what was not synced to its disk is lost. */
  async kill(): Promise<void> {
    await this.#place.kill();
    this.#line.destroy();
    const { wires, plan } = this.#options;
    await ipForce(
      wires.map(({ port }) => `link del ${port}`),
      plan.switchNamespace,
    );
  }
}

/** Null if the socket has no listener yet. */
function dial(path: string): Promise<Socket | null> {
  return new Promise((resolve) => {
    const socket = connect(path);
    socket.once("connect", () => resolve(socket));
    socket.once("error", () => resolve(null));
  });
}
