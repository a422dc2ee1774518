/** Dotted IPv4 and colon-separated MAC addresses to bytes and back. */
import { ipv4Number } from "../../consensus/ledger/subnet.ts";
import { LeaseholdError } from "../../errors.ts";

/** Four bytes, network order. Throws LeaseholdError "invalid-argument". */
export function ipBytes(ip: string): Buffer {
  // From the pool: a small buffer of its own would be moved off the heap by the first copy.
  const bytes = Buffer.allocUnsafe(4);
  writeIp(bytes, 0, ip);
  return bytes;
}

/** Throws as `ipBytes` does. */
export function writeIp(into: Buffer, at: number, ip: string): void {
  const value = ipv4Number(ip);
  if (value < 0) throw new LeaseholdError("invalid-argument", `"${ip}" is not an IPv4 address`);
  into.writeUInt32BE(value, at);
}

export function ipText(bytes: Uint8Array): string {
  return `${bytes[0]}.${bytes[1]}.${bytes[2]}.${bytes[3]}`; // at every heartbeat
}

/** Six bytes. Throws LeaseholdError "invalid-argument". */
export function macBytes(mac: string): Buffer {
  if (!/^([0-9a-f]{2}:){5}[0-9a-f]{2}$/i.test(mac)) {
    throw new LeaseholdError("invalid-argument", `"${mac}" is not a MAC address`);
  }
  return Buffer.from(mac.replaceAll(":", ""), "hex");
}

const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

/** The eight digits of a valid address. */
export function ipHex(ip: string): string {
  const value = ipv4Number(ip);
  return `${HEX[value >>> 24]}${HEX[(value >>> 16) & 255]}${HEX[(value >>> 8) & 255]}${HEX[value & 255]}`;
}

/** Thousands of frames name the same few MAC addresses. */
const parsedMacs = new Map<string, Buffer>();

/** Throws as `macBytes` does. */
export function writeMac(into: Buffer, at: number, mac: string): void {
  if (parsedMacs.size > 64) parsedMacs.clear();
  if (!parsedMacs.has(mac)) parsedMacs.set(mac, macBytes(mac));
  into.set(parsedMacs.get(mac)!, at);
}

export function macText(bytes: Uint8Array): string {
  let text = "";
  for (let at = 0; at < Math.min(6, bytes.length); at++)
    text += at === 0 ? HEX[bytes[at]!] : `:${HEX[bytes[at]!]}`;
  return text;
}
