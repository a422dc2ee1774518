/** Virtual machines at the switch of a lab, each with a disk of its own. They go with the lab, also after a crash. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "../lab/lab.ts";
import { makeDisk } from "./disk.ts";
import { type Images, prepareImages } from "./images.ts";
import { VirtualMachine, type Wire } from "./machine.ts";

/** Room for a daemon's log, megabytes. */
const DISK_MB = 150;

export class Rack {
  /** Its networks and its client; the virtual machines are no nodes of it. */
  readonly lab: Lab;
  readonly #images: Images;

  private constructor(lab: Lab, images: Images) {
    this.lab = lab;
    this.#images = images;
  }

  /** `beside`: nodes on the same switch that are no virtual machines. */
  static async build(beside: readonly string[] = []): Promise<Rack> {
    const images = await prepareImages((text) => process.stderr.write(`virtual machines: ${text}\n`));
    return new Rack(await Lab.build({ nodes: beside }), images);
  }

  /** What is in this folder when the machine is first started is on its disk, at /disk. */
  files(name: string): string {
    const folder = join(this.lab.folder, name);
    mkdirSync(folder, { recursive: true });
    return folder;
  }

  /** A new machine with an empty system, and on its disk what is in `files`. */
  async start(
    name: string,
    wires: readonly Wire[],
    devices: readonly string[] = [],
  ): Promise<VirtualMachine> {
    await makeDisk(this.#disk(name), this.files(name), DISK_MB);
    return await this.restart(name, wires, devices);
  }

  /** The power comes back: a new boot, the same disk. */
  restart(name: string, wires: readonly Wire[], devices: readonly string[] = []): Promise<VirtualMachine> {
    return VirtualMachine.start({
      name,
      wires,
      devices,
      plan: this.lab.plan,
      images: this.#images,
      folder: this.lab.folder,
      disk: this.#disk(name),
    });
  }

  #disk(name: string): string {
    return join(this.lab.folder, `${name}.disk`);
  }

  async close(): Promise<void> {
    await this.lab.close();
  }
}
