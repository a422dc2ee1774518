/** The resources IPaddr, IPaddr2 and IPv6addr: `address[/mask][/interface[:label]][/broadcast]`. */
import { formatAddress, inSubnet, parseAddress, unusable } from "../../configuration/addresses.ts";
import type { Draft } from "./draft.ts";
import { networksOf, reaches, subnetOf } from "./nodes.ts";

export const ADDRESS_SCRIPT = /^(IPaddr2?|IPv6addr)$/;

export interface Floating {
  readonly ip: string;
  readonly prefix: number | undefined;
  readonly device: string | undefined;
  readonly label: string | undefined;
  readonly broadcast: string | undefined;
}

/** Returns 0 for an invalid mask. */
function prefixOf(mask: string): number {
  if (/^\d+$/.test(mask)) return Number(mask);
  return /^(1+)0*$/.exec(parseAddress(mask)?.value.toString(2).padStart(32, "0") ?? "")?.[1]?.length ?? 0;
}

export function readFloating(args: readonly string[]): Floating | null {
  const [first = "", ...parts] = args.join("/").split("/").filter(Boolean);
  const next = (form: RegExp): string | undefined => (form.test(parts[0] ?? "") ? parts.shift() : undefined);
  const address = parseAddress(first);
  const mask = next(/^\d/);
  const [device, label] = next(/^\D/)?.split(":") ?? [];
  const broadcast = next(/^\d/);
  const prefix = mask === undefined ? undefined : prefixOf(mask);
  if (address === null || parts.length > 0) return null;
  if (prefix !== undefined && (prefix < 1 || prefix > (address.family === 4 ? 32 : 128))) return null;
  return { ip: formatAddress(address), prefix, device, label, broadcast };
}

/** Finds the interface and the mask, or asks for them. The notes say what differs from the line. */
export function placeAddress(draft: Draft, floating: Floating): { address: string; notes: string[] } {
  const { ip, device, label, broadcast } = floating;
  const networks = networksOf(draft);
  const carrier = networks.find((each) => reaches(each, ip));
  const named = networks.findIndex(({ name }) => name === device);
  const own = carrier?.addresses.find((each) => inSubnet(ip, each))?.prefix;
  // heartbeat did not mind a mask that makes the address the first or last of its subnet.
  const unfit = floating.prefix !== undefined && unusable(parseAddress(ip)!, floating.prefix);
  const prefix = unfit ? (own ?? floating.prefix) : (floating.prefix ?? own);
  const notes = unfit ? [`with /${floating.prefix} it ${unfit}`] : [];
  if (carrier !== undefined) {
    if (floating.prefix !== prefix) notes.push(`the mask is that of ${carrier.name}`);
    if (device !== undefined && device !== carrier.name)
      notes.push(`its subnet is on ${carrier.name}, not ${device}`);
  } else if (named >= 0 && prefix !== undefined) {
    draft.carries.set(subnetOf({ ip, prefix }), named);
    notes.push(`${device} carries its subnet without a stationary address`);
  } else if (networks.length > 0 || device === undefined) {
    const option = `--node NAME=${device ?? "INTERFACE"}:ADDRESS/PREFIX`;
    draft.questions.push(`each node's interface in the subnet of ${ip}: ${option}`);
  }
  if (label !== undefined) notes.push(`the label ${device}:${label} is dropped`);
  if (prefix === undefined) return { address: ip, notes: [...notes, "its mask is not known yet"] };
  const usual = (parseAddress(ip)?.value ?? 0n) | ((1n << BigInt(32 - prefix)) - 1n);
  if (broadcast !== undefined && parseAddress(broadcast)?.value !== usual)
    notes.push(`the broadcast address ${broadcast} is dropped for that of the subnet`);
  return { address: `${ip}/${prefix}`, notes };
}
