/** Runs locker.ts. */
import { type ChildProcess, fork } from "node:child_process";
import type { Faults, Locked, Order } from "./locker.ts";

export class Locker {
  readonly #child: ChildProcess;

  /** The first socket gets the main load. */
  constructor(system: "leasehold" | "etcd", sockets: readonly string[]) {
    this.#child = fork(new URL("./locker.js", import.meta.url), [system, ...sockets]);
  }

  get pid(): number {
    return this.#child.pid!;
  }

  run(order: Order): Promise<Locked> {
    return new Promise((resolve, reject) => {
      const ended = (): void => reject(new Error("the locking client has ended"));
      this.#child.once("exit", ended).once("message", (locked: Locked) => {
        this.#child.off("exit", ended);
        resolve(locked);
      });
      this.#child.send(order, (error) => error !== null && ended());
    });
  }

  close(): void {
    this.#child.kill();
  }
}

export const isFaultless = (faults: Faults): boolean => Object.values(faults).every((count) => count === 0);
