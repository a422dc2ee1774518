/** Adds, announces and removes floating addresses, on the machine thread. */
import { messageOf } from "../../errors.ts";
import type { PlacedAddress } from "../../network/port.ts";
import type { MachineOptions, ThreadAction } from "./actions.ts";
import { whyStationary } from "./stationary.ts";

type Action<Type> = Extract<ThreadAction, { type: Type }>;
export type Removal = Action<"remove-address">;

const RESULTS_AT_ONCE = 32;

/** Adds the address, and announces it with one frame. The holder asks for the full announcements. */
export function add(
  { id, ip, prefix, setup, provisional, deadline }: Action<"add-address">,
  options: MachineOptions,
): void {
  const { interfaceFor, cards, addresses, provisionals, announcer, upkeep, now, feed } = options;
  const iface = interfaceFor(ip);
  let problem: string | null;
  if (iface === null) problem = `no interface of this node is in the subnet of ${ip}`;
  else if (now() >= deadline) problem = "late";
  else {
    let link = iface.name;
    problem =
      whyStationary(cards, ip) ??
      attempt(() => {
        if (provisional) {
          upkeep?.returned(ip);
          provisionals?.add(ip);
          return;
        }
        if (upkeep === undefined) addresses.add(link, ip, prefix);
        else link = upkeep.add(link, ip, prefix, setup);
        provisionals?.remove(ip);
      });
    if (problem === null && now() < deadline)
      attempt(() => (provisional ? announcer.announceProvisional : announcer.announceOnce)?.(link, ip));
  }
  feed({ type: "done", action: id, ok: problem === null, detail: problem ?? "" });
}

export function announce({ ip, setup, deadline }: Action<"announce">, options: MachineOptions): void {
  const iface = options.interfaceFor(ip);
  if (iface !== null && options.now() < deadline)
    attempt(() => (options.upkeep ?? options.announcer).announce(iface.name, ip, setup));
}

/**
 * Removes the addresses from any interface, because one may have been renamed or dropped from the node file.
 * An address that vanished with its interface counts as removed. One search verifies all removals.
 */
export function* remove(actions: readonly Removal[], options: MachineOptions): Generator<void> {
  const { addresses, cards, feed } = options;
  const ips = new Set(actions.map(({ ip }) => ip).filter((ip) => whyStationary(cards, ip) === null));
  const problems = new Map<string, string>();
  try {
    const refusals = new Map<string, string | null>();
    for (const placed of addresses.find(ips).sort(primariesLast)) {
      yield;
      refusals.set(
        placed.ip,
        attempt(() => addresses.removePlaced(placed)),
      );
    }
    for (const { ip, card } of addresses.find(ips))
      problems.set(ip, refusals.get(ip) ?? `${ip} is still on ${card} after it was removed`);
  } catch (error) {
    for (const ip of ips) problems.set(ip, messageOf(error));
  }
  for (const [at, { id, ip, setup }] of actions.entries()) {
    if (setup !== undefined || at >= RESULTS_AT_ONCE) yield;
    const problem =
      problems.get(ip) ??
      whyStationary(cards, ip) ??
      attempt(() => {
        options.provisionals?.remove(ip);
        options.upkeep?.removed(ip, setup);
      });
    feed({ type: "done", action: id, ok: problem === null, detail: problem ?? "" });
  }
}

/** Removing a subnet's primary address makes another one primary. */
const primariesLast = (a: PlacedAddress, b: PlacedAddress): number => Number(a.primary) - Number(b.primary);

/** Returns the error's message, or null on success. */
function attempt(act: () => void): string | null {
  try {
    act();
    return null;
  } catch (error) {
    return messageOf(error);
  }
}
