/**
 * The Ethernet frames of the polling: the header, a length of 16 bits, and a packet that is signed like a
 * heartbeat. The packet repeats both MAC addresses, so a copy is worthless between other interfaces.
 */
import { macBytes, macText } from "../../kernel/ipv4.ts";
import { POLL_TYPES, type PollMessage } from "../types.ts";

/** IEEE 802's "local experimental ethertype 1". */
export const ETH_P_POLL = 0x88b5;
const MACS = 12;
const HEADER = 16;

/** The heartbeats' `PacketSeal`, made for `sealName`. */
export interface Seal {
  seal(body: Uint8Array): Buffer | null;
  open(packet: Buffer): { readonly ok: true; readonly body: Uint8Array } | { readonly ok: false };
}

/** A name of its own keeps a poll from passing as a heartbeat. */
export const sealName = (cluster: string): string => `${cluster} polls`;

export function buildPoll(seal: Seal, from: string, to: string, message: PollMessage): Buffer {
  const { type, stamp, returned, sender } = message;
  const { node, name, isStandby, address } = sender;
  const fields = [type, stamp, returned, node, name, isStandby, address.ip, address.prefix];
  const header = Buffer.concat([macBytes(to), macBytes(from)], HEADER);
  const body = Buffer.concat([header.subarray(0, MACS), Buffer.from(JSON.stringify(fields))]);
  const packet = seal.seal(body) ?? Buffer.alloc(0);
  header.writeUInt16BE(ETH_P_POLL, MACS);
  header.writeUInt16BE(packet.length, MACS + 2);
  return Buffer.concat([header, packet]);
}

/** Null unless the frame is whole and rightly signed. Never throws. */
export function parsePoll(seal: Seal, frame: Buffer): { from: string; message: PollMessage } | null {
  if (frame.length < HEADER || frame.readUInt16BE(MACS) !== ETH_P_POLL) return null;
  const opened = seal.open(frame.subarray(HEADER, HEADER + frame.readUInt16BE(MACS + 2)));
  if (!opened.ok) return null;
  const body = Buffer.from(opened.body);
  if (!body.subarray(0, MACS).equals(frame.subarray(0, MACS))) return null;
  const message = messageIn(body.toString("utf8", MACS));
  return message === null ? null : { from: macText(frame.subarray(6)), message };
}

/** A later version may append fields and add types. */
function messageIn(text: string): PollMessage | null {
  let fields: unknown;
  try {
    fields = JSON.parse(text);
  } catch {
    return null;
  }
  if (!Array.isArray(fields)) return null;
  const [written, stamp, returned, node, name, isStandby, ip, prefix]: unknown[] = fields;
  const type = POLL_TYPES.find((each) => each === written);
  if (type === undefined || typeof stamp !== "number" || typeof returned !== "number") return null;
  if (typeof node !== "string" || typeof name !== "string" || typeof isStandby !== "boolean") return null;
  if (typeof ip !== "string" || typeof prefix !== "number") return null;
  return { type, stamp, returned, sender: { node, name, isStandby, address: { ip, prefix } } };
}
