/** Subnet matching, which finds the interface for a floating address. Takes canonical text only. */

export interface Cidr {
  readonly ip: string;
  readonly prefix: number;
}
type Parts = { readonly size: 8 | 16; readonly parts: readonly number[] };

const DOTTED = /^(0|[1-9]\d{0,2})\.(0|[1-9]\d{0,2})\.(0|[1-9]\d{0,2})\.(0|[1-9]\d{0,2})$/;

/** Splits an address into numbers of 8 bits (IPv4) or 16 bits (IPv6). Null if it is invalid. */
function partsOf(ip: string): Parts | null {
  if (ip.includes(":")) return partsOf6(ip);
  const found = DOTTED.exec(ip);
  if (found === null) return null;
  const parts = [Number(found[1]), Number(found[2]), Number(found[3]), Number(found[4])];
  return parts.every((part) => part < 256) ? { size: 8, parts } : null;
}

function partsOf6(ip: string): Parts | null {
  const halves = ip.split("::").map((half) => (half === "" ? [] : half.split(":")));
  const [head = [], tail = []] = halves;
  const missing = 8 - head.length - tail.length;
  if (halves.length > 2 || (halves.length === 2 ? missing < 1 : missing !== 0)) return null;
  const hextets = [...head, ...new Array<string>(missing).fill("0"), ...tail];
  if (!hextets.every((hextet) => /^[0-9a-f]{1,4}$/i.test(hextet))) return null;
  return { size: 16, parts: hextets.map((hextet) => Number.parseInt(hextet, 16)) };
}

export const isAddress = ({ ip, prefix }: Cidr): boolean => {
  const address = partsOf(ip);
  if (address === null) return false;
  return Number.isInteger(prefix) && prefix >= 1 && prefix <= address.size * address.parts.length;
};

/** A key that is equal for all spellings of an address. An invalid address is its own key. */
export const sameAddressKey = (ip: string): string => partsOf(ip)?.parts.join(".") ?? ip;

/** Whether `ip` is in the subnet of `of`. False for different families and invalid addresses. */
export function inSubnet(ip: string, of: Cidr): boolean {
  const a = partsOf(ip);
  const b = partsOf(of.ip);
  if (a === null || b === null || a.size !== b.size) return false;
  let bits = of.prefix;
  for (let i = 0; i < a.parts.length && bits > 0; i++, bits -= a.size) {
    const shift = Math.max(0, a.size - bits);
    if ((a.parts[i] as number) >> shift !== (b.parts[i] as number) >> shift) return false;
  }
  return true;
}
