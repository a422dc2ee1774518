/** The fields that rtnetlink's routes, rules and neighbour entries have in common. */
import { addressText, type Family } from "./ipv6.ts";
import { attribute } from "./netlink.ts";
import { AF_INET, AF_INET6, KernelError } from "./syscalls.ts";

export const familyByte = (family: Family): number => (family === 4 ? AF_INET : AF_INET6);

/** Every rtnetlink header begins with its family. */
export const familyIn = (body: Buffer): Family | null =>
  body[0] === AF_INET ? 4 : body[0] === AF_INET6 ? 6 : null;

/** An attribute of 32 bits. */
export function word(type: number, value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return attribute(type, bytes);
}

export const wordIn = (bytes: Buffer | undefined): number | null =>
  bytes?.length === 4 ? bytes.readUInt32LE() : null;

export const addressIn = (bytes: Buffer | undefined, family: Family): string | null =>
  bytes?.length === (family === 4 ? 4 : 16) ? addressText(bytes) : null;

/** Makes a request that may be refused with one of `errnos`. Returns whether it was carried out. */
export function tolerating(errnos: readonly string[], act: () => void): boolean {
  try {
    act();
    return true;
  } catch (error) {
    if (error instanceof KernelError && errnos.includes(error.errno)) return false;
    throw error;
  }
}
