/**
 * Hides a local switch from the holder. The kernel reports each address as added to one interface and then as
 * removed from another, although the machine has had it all the time. Pure.
 */
import type { NetworkChange, NetworkInterface } from "../port.ts";

type Placed = { readonly card: string; readonly ip: string };

/** Returns a test for each change in turn. `list` gives all addresses, at first and after lost events. */
export function spotLocalMoves(
  primaries: readonly NetworkInterface[],
  list: () => readonly Placed[],
): (change: NetworkChange) => boolean {
  if (primaries.every(({ standby }) => standby === undefined)) return () => false;
  const places = new Map<string, readonly string[]>();
  const read = (): void => {
    try {
      const all = list();
      places.clear();
      for (const { card, ip } of all) places.set(ip, [...(places.get(ip) ?? []), card]);
    } catch {
      // Without the list nothing is hidden, and the holder verifies each address that seems to be gone.
      places.clear();
    }
  };
  const arePartners = (a: string, b: string): boolean =>
    // The macvlan of a floating MAC address and its twin (`mac/marks.ts`).
    (a.startsWith("lh") && b === `${a}x`) ||
    primaries.some(({ name, standby }) => name === a && standby?.name === b);
  read();
  return (change) => {
    if (change.type === "overrun") read();
    if (change.type !== "address-added" && change.type !== "address-gone") return false;
    const { card, ip } = change;
    const others = (places.get(ip) ?? []).filter((each) => each !== card);
    if (change.type === "address-added") places.set(ip, [...others, card]);
    else if (others.length > 0) places.set(ip, others);
    else places.delete(ip);
    return others.some((other) => arePartners(card, other) || arePartners(other, card));
  };
}
