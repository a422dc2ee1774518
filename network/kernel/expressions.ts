/** Expressions of nftables rules. Each loads a value into one register or tests that register. */
import { attribute } from "./netlink.ts";

/** Its name, and its attributes encoded. */
export interface Expression {
  readonly name: string;
  readonly data: Buffer;
}

export const big32 = (value: number): Buffer => {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value | 0);
  return bytes;
};

const REGISTER = big32(1);
export const ACCEPT = 1;
const DROP = 0;

function expression(name: string, fields: Readonly<Record<number, Buffer>>): Expression {
  const data = Object.entries(fields).map(([type, payload]) => attribute(Number(type), payload));
  return { name, data: Buffer.concat(data) };
}

const META = { protocol: 1, iif: 4, oif: 5, iifname: 6, oifname: 7, nfproto: 15, l4proto: 16 } as const;
const BASE = { link: 0, network: 1, transport: 2 } as const;
const END = { source: 1, destination: 2 } as const;

/** Loads packet metadata. */
export const meta = (key: keyof typeof META): Expression =>
  expression("meta", { 1: REGISTER, 2: big32(META[key]) });

/** Loads bytes of the packet. */
export const payload = (base: keyof typeof BASE, offset: number, length: number): Expression =>
  expression("payload", { 1: REGISTER, 2: big32(BASE[base]), 3: big32(offset), 4: big32(length) });

/** Loads the route type of the source or destination address, such as UNICAST or LOCAL. */
export const kindOf = (end: keyof typeof END): Expression => {
  const ADDRESS_TYPE = 3;
  return expression("fib", { 1: REGISTER, 2: big32(ADDRESS_TYPE), 3: big32(END[end]) });
};
/** An address of another host. */
export const UNICAST = Buffer.from([1, 0, 0, 0]);
/** On one of this machine's interfaces. */
export const LOCAL = Buffer.from([2, 0, 0, 0]);

/** Matches if the register equals `value`. */
export const equals = (value: Buffer): Expression =>
  expression("cmp", { 1: REGISTER, 2: big32(0), 3: attribute(1, value) });

/** Matches if the register is in the set. */
export const isIn = (set: string): Expression =>
  expression("lookup", { 1: Buffer.from(`${set}\0`), 2: REGISTER, 5: big32(0) });

/** The rule's end. */
export const verdict = (what: "accept" | "drop"): Expression =>
  expression("immediate", {
    1: big32(0),
    2: attribute(2, attribute(1, big32(what === "accept" ? ACCEPT : DROP))),
  });

/** Counts the packets that come so far. */
export const counter: Expression = { name: "counter", data: Buffer.alloc(0) };
