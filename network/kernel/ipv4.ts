/** Dotted IPv4 and colon-separated MAC addresses to bytes and back. */
import { isIPv4 } from "node:net";
import { LeaseholdError } from "../../errors.ts";

/** Four bytes, network order. Throws LeaseholdError "invalid-argument". */
export function ipBytes(ip: string): Buffer {
  if (!isIPv4(ip)) throw new LeaseholdError("invalid-argument", `"${ip}" is not an IPv4 address`);
  const bytes = Buffer.alloc(4);
  for (let at = 0, part = 0; at < ip.length; at++) {
    if (ip[at] === ".") part += 1;
    else bytes[part] = 10 * bytes[part]! + ip.charCodeAt(at) - 48;
  }
  return bytes;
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
