/** A stationary address is never gated, added or removed: that would cut off the whole node. */
import { fixedAddresses, type NetworkInterface } from "../../network/port.ts";

/** Why `ip` cannot float here; null when it can. */
export function whyStationary(interfaces: readonly NetworkInterface[], ip: string): string | null {
  const iface = interfaces.find((card) => fixedAddresses(card).some((each) => each.ip === ip));
  return iface === undefined
    ? null
    : `${ip} is a stationary address of this node's interface ${iface.name}; it cannot float`;
}
