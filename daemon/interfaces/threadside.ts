/** The machine thread's part of the polling. It opens nothing while no interface is polled. */
import { type HeartbeatKey, PacketSeal } from "../../consensus/transport/packet.ts";
import type { NetworkInterface } from "../../network/port.ts";
import { type Seal, sealName } from "../../network/standby/edges/frames.ts";
import { Polling, type PollingDeps } from "../../network/standby/edges/polling.ts";
import { isPolled, type PollingOrders } from "../../network/standby/types.ts";

export interface PolledInterfaces {
  poll(orders: PollingOrders, cluster: string, keys: readonly HeartbeatKey[]): void;
  /** The primary under the name of the interface that has its addresses now. */
  carrying(primary: NetworkInterface): NetworkInterface;
  close(): void;
}

export function openPolledInterfaces(deps: Omit<PollingDeps, "seal">): PolledInterfaces {
  let current: Seal;
  const seal: Seal = { seal: (body) => current.seal(body), open: (packet) => current.open(packet) };
  const isAlways = deps.cards.some(isPolled);
  // The first address of a new thread must go to the right interface, even before the first orders.
  let polling = isAlways ? new Polling({ ...deps, seal }) : null;
  const close = (): void => {
    polling?.close();
    polling = null;
  };
  return {
    poll(orders, cluster, keys) {
      if (!isAlways && orders.suspects.length === 0) return close();
      current = new PacketSeal(sealName(cluster), keys);
      polling ??= new Polling({ ...deps, seal });
      polling.follow(orders);
    },
    carrying(primary) {
      const name = polling?.carrierOf(primary) ?? primary.name;
      return name === primary.name ? primary : { ...primary, name };
    },
    close,
  };
}
