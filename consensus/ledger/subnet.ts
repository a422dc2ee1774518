/** Subnet matching, which finds the interface for a floating address. Takes canonical text only. */

export interface Cidr {
  readonly ip: string;
  readonly prefix: number;
}

/** The 32 bits of a dotted address, or -1. It allocates nothing, because placement asks for every address. */
export function ipv4Number(ip: string): number {
  let value = 0;
  let part = -1;
  let dots = 0;
  for (let at = 0; at < ip.length; at++) {
    const digit = ip.charCodeAt(at) - 48;
    if (digit >= 0 && digit <= 9 && part !== 0) part = part < 0 ? digit : 10 * part + digit;
    else if (ip[at] === "." && part >= 0) {
      value = 256 * value + part;
      part = -1;
      dots += 1;
    } else return -1;
    if (part > 255) return -1;
  }
  return dots === 3 && part >= 0 ? 256 * value + part : -1;
}

/** The eight numbers of an IPv6 address. Null if it is none. */
function hextetsOf(ip: string): readonly number[] | null {
  if (!ip.includes(":")) return null;
  const halves = ip.split("::").map((half) => (half === "" ? [] : half.split(":")));
  const [head = [], tail = []] = halves;
  const missing = 8 - head.length - tail.length;
  if (halves.length > 2 || (halves.length === 2 ? missing < 1 : missing !== 0)) return null;
  const hextets = [...head, ...new Array<string>(missing).fill("0"), ...tail];
  if (!hextets.every((hextet) => /^[0-9a-f]{1,4}$/i.test(hextet))) return null;
  return hextets.map((hextet) => Number.parseInt(hextet, 16));
}

export const isAddress = ({ ip, prefix }: Cidr): boolean => {
  const bits = ipv4Number(ip) >= 0 ? 32 : hextetsOf(ip) === null ? 0 : 128;
  return Number.isInteger(prefix) && prefix >= 1 && prefix <= bits;
};

/** A key that is equal for all spellings of an address. An IPv4 or invalid address is its own key. */
export const sameAddressKey = (ip: string): string => hextetsOf(ip)?.join(".") ?? ip;

/** Whether `ip` is in the subnet of `of`. False for different families and invalid addresses. */
export function inSubnet(ip: string, of: Cidr): boolean {
  const own = ipv4Number(ip);
  if (own >= 0) {
    const other = ipv4Number(of.ip);
    return other >= 0 && Math.clz32(own ^ other) >= Math.min(32, of.prefix);
  }
  const b = hextetsOf(of.ip);
  const a = b === null ? null : hextetsOf(ip);
  if (a === null || b === null) return false;
  for (let i = 0, bits = of.prefix; i < a.length && bits > 0; i++, bits -= 16) {
    const shift = Math.max(0, 16 - bits);
    if ((a[i] as number) >> shift !== (b[i] as number) >> shift) return false;
  }
  return true;
}
