/** When a served address is announced. Pure. */
import type { Millis } from "../consensus/core/types.ts";
import type { GroupContext } from "./localgroup.ts";
import type { LocalAddress } from "./member.ts";

type Announced = LocalAddress["announced"];

const ANNOUNCE_AT_MS: readonly Millis[] = [0, 100, 300, 1000, 3000, 10_000];
const LAST = ANNOUNCE_AT_MS.length - 1;
const ANNOUNCE_EVERY_MS: Millis = 60_000;
const SLOT_MS: Millis = 1000;
/** Consecutive addresses share a slot, so that a group is evaluated only a few times a minute. */
const ADDRESSES_PER_SLOT = 16;

/** The time of an address's next announcement. */
export const announceAt = ({ base, count }: Announced): Millis =>
  base + (ANNOUNCE_AT_MS[count] ?? ANNOUNCE_AT_MS[LAST]! + (count - LAST) * ANNOUNCE_EVERY_MS);

/** The schedule after the announcement that is due now. */
export function afterAnnouncement(announced: Announced, context: GroupContext): Announced {
  let { base } = announced;
  // After a long pause one announcement stands for all that were missed.
  if (announced.count > LAST) base += context.now - announceAt(announced);
  // A switch that limits broadcasts would drop the same addresses from every minute's burst.
  if (announced.count === LAST && context.crowded)
    base -= (Math.floor(context.nextId() / ADDRESSES_PER_SLOT) * SLOT_MS) % ANNOUNCE_EVERY_MS;
  return { ...announced, base, count: announced.count + 1 };
}
