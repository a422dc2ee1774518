/**
 * Has the machine thread put a stationary address first. That removes a floating address and adds it again. On
 * the engine, it could bring back one whose removal the machine thread has just verified (M1).
 */
import type { AddressOrder } from "../../../network/addressorder.ts";
import type { NetworkInterface } from "../../../network/port.ts";
import { whyStationary } from "../stationary.ts";
import type { MachineThread } from "./handle.ts";

export function orderOnThread(
  cards: readonly NetworkInterface[],
  thread: Pick<MachineThread, "call">,
): AddressOrder {
  const order = {
    port: -1,
    async came(iface: string, ip: string): Promise<void> {
      if (whyStationary(cards, ip) === null) return;
      // Asked each time, because a new thread has another port.
      order.port = await thread.call("orderPort");
      await thread.call("reorder", iface, ip);
    },
    close: () => {},
  };
  return order;
}
