/** The WTI emulator as a process in front of the lab's switch. Its argument is `WtiFront` as JSON. */
import { readFileSync } from "node:fs";
import { createLabDevice } from "../../../fencing/devices/lab.ts";
import { startWti } from "./wti.ts";

export interface WtiFront {
  readonly socket: string;
  readonly host: string;
  readonly port: number;
  readonly passwordFile: string;
  readonly outlets: readonly string[];
}

const RELAY_MS = 30_000;
const front = JSON.parse(process.argv[2] ?? "{}") as WtiFront;
/** A new one each time, so that a request that hangs delays no later session. */
const relays = () => createLabDevice({ name: "relays", socket: front.socket });

/** The plugs that feed no machine, and are off. */
const spareOff = new Set<number>();
const isSpare = (plug: number): boolean => plug > front.outlets.length;

await startWti({
  ...front,
  // As the manual advises. A daemon that freezes during its own query would keep the only session.
  idle: 4_000,
  outlets: Array.from({ length: 8 }, (_, i) => front.outlets[i] ?? "(undefined)"),
  password: readFileSync(front.passwordFile, "utf8").trim(),
  async isOn(_outlet, plug) {
    if (isSpare(plug)) return !spareOff.has(plug);
    const status = await relays().status(String(plug), RELAY_MS);
    if (status === null) throw new Error("the relays do not answer");
    return status === "on";
  },
  async switch(_outlet, to, plug) {
    if (isSpare(plug)) spareOff[to === "off" ? "add" : "delete"](plug);
    else if (!(await relays().command(String(plug), to, RELAY_MS)))
      throw new Error("the relays do not answer");
  },
});
