/**
 * An interface with a floating MAC address is marked in its alias. The sweeper and later daemons find it by
 * that mark, without a file (E3).
 */
import { addressBytes, addressText } from "../kernel/ipv6.ts";

export interface Mark {
  /** One of the floating addresses on the interface. */
  readonly ip: string;
  /** The MAC address that a dedicated interface gets back; null for a macvlan. */
  readonly restore: string | null;
}

export const formatMark = ({ ip, restore }: Mark): string =>
  `leasehold ${addressBytes(ip).toString("hex")} ${restore ?? "macvlan"}`;

export function parseMark(alias: string): Mark | null {
  const match = /^leasehold ([0-9a-f]{8}|[0-9a-f]{32}) (?:macvlan|((?:[0-9a-f]{2}:){5}[0-9a-f]{2}))$/.exec(
    alias,
  );
  return match && { ip: addressText(Buffer.from(match[1]!, "hex")), restore: match[2] ?? null };
}

export const macvlanName = (mac: string): string => `lh${mac.replaceAll(":", "")}`;

/** A macvlan cannot change its parent. A local switch creates its twin, which has the other of two names. */
export const twinOf = (name: string): string => (name.endsWith("x") ? name.slice(0, -1) : `${name}x`);

export const isMacvlanName = (name: string): boolean => /^lh[0-9a-f]{12}x?$/.test(name);

/** A macvlan has this name from its last use until it is deleted. */
export const retiredName = (index: number): string => `lhold${index}`;
