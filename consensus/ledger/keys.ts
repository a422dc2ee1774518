/** The keys that the cluster knows: their names and serial numbers, never the keys themselves. */
import { type NodeId, nodeId } from "../core/types.ts";

export const KEYS_FROM_LEVEL = 3;
/** From this level on, a Move and an Acquire may say who asked. */
export const REQUESTER_FROM_LEVEL = 3;
/** From this level on, a lease names its holder's key, and the keys of nodes can be revoked. */
export const REVOCATION_FROM_LEVEL = 4;
/** Begins the name of a node's key. No client's name has a colon. */
export const OF_NODE = "node:";
const NAMES_MAX = 4096;
const SERIALS_MAX = 64;

export interface KeyRecord {
  readonly name: string;
  /** For display and renewal. The certificate decides what its owner may do. */
  readonly may: readonly string[];
  /** Of the valid certificates, oldest first. Empty if all are revoked. Of a node: the least valid one. */
  readonly serials: readonly string[];
  /** Other certificates of this name are revoked. That includes those that were made without the cluster. */
  readonly onlyThese: boolean;
  /** The last change. */
  readonly by: string;
  readonly at: number;
}

export type KeyAction = "add" | "renew" | "revoke" | "revoke-older";

/** `serial` and `may` are empty in a revocation. For a node, `revoke-older` names the serial to keep. */
export interface KeyCommand {
  readonly type: "key";
  readonly action: KeyAction;
  readonly name: string;
  readonly serial: string;
  readonly may: readonly string[];
  readonly by: string;
}
export type KeyEvent = Omit<KeyCommand, "type"> & { readonly type: "key-changed" };

type Outcome =
  | { readonly keys: readonly KeyRecord[] }
  | { readonly code: "duplicate" | "invalid"; readonly detail: string };

/** Returns a new list, so that a reader notices a change by identity. */
export function changeKeys(keys: readonly KeyRecord[], command: KeyCommand, at: number): Outcome {
  const { action, name, serial, by } = command;
  const known = keys.find((key) => key.name === name);
  const { serials = [], onlyThese = false, may = [] } = known ?? {};
  const invalid = (detail: string): Outcome => ({ code: "invalid", detail });
  const put = (change: Pick<KeyRecord, "may" | "serials" | "onlyThese">): Outcome => ({
    keys: [...keys.filter((key) => key !== known), { name, ...change, by, at }],
  });
  // Clients cannot fill the list so that a node's key could not be revoked.
  if (known === undefined && keys.length >= (name.startsWith(OF_NODE) ? 2 : 1) * NAMES_MAX)
    return invalid(`There are ${NAMES_MAX} names of keys already; use the name of a revoked key again.`);
  if (action === "revoke-older" && name.startsWith(OF_NODE)) {
    if (serials[0] === serial)
      return { code: "duplicate", detail: `Those keys of ${name} are revoked already.` };
    if (isRevoked(keys, `${name}/${serial}`)) return invalid(`The key that ${name} uses is revoked itself.`);
    return put({ may: [], serials: [serial], onlyThese: true });
  }
  if (action === "revoke" || action === "revoke-older") {
    if (action === "revoke-older" && known === undefined) return invalid(`No key ${name} is listed.`);
    const kept = action === "revoke" ? [] : serials.slice(-1);
    if (onlyThese && kept.length === serials.length)
      return { code: "duplicate", detail: `Those keys of ${name} are revoked already.` };
    return put({ may, serials: kept, onlyThese: true });
  }
  if (serials.includes(serial)) return { code: "duplicate", detail: `The key ${name} is listed already.` };
  if (action === "add" && serials.length > 0)
    return invalid(`A key ${name} exists; renew or revoke it, or choose another name.`);
  if (action === "renew" && known !== undefined && serials.length === 0)
    return invalid(`The key ${name} is revoked; add it anew.`);
  if (serials.length >= SERIALS_MAX)
    return invalid(`${name} has ${SERIALS_MAX} valid keys; revoke the older ones first.`);
  return put({ may: command.may, serials: [...serials, serial], onlyThese });
}

/** The machine whose name this command retires, or null. */
export const nodeRevokedBy = ({ action, name }: KeyCommand): NodeId | null =>
  action === "revoke" && name.startsWith(OF_NODE) ? nodeId(name.slice(OF_NODE.length)) : null;

const indexes = new WeakMap<readonly KeyRecord[], ReadonlyMap<string, KeyRecord>>();

function recordOf(keys: readonly KeyRecord[], name: string): KeyRecord | undefined {
  if (!indexes.has(keys)) indexes.set(keys, new Map(keys.map((key) => [key.name, key])));
  return indexes.get(keys)!.get(name);
}

/** The least serial number that a certificate of this node may have (K4). Undefined if any counts. */
export const leastSerialOf = (keys: readonly KeyRecord[], node: NodeId): string | undefined =>
  recordOf(keys, OF_NODE + node)?.serials[0];

/** `key` is NAME/SERIAL here and below. */
export const nameOfKey = (key: string): string => key.slice(0, key.lastIndexOf("/"));

function isRevoked(keys: readonly KeyRecord[], key: string): boolean {
  const name = nameOfKey(key);
  const serial = key.slice(name.length + 1);
  const { onlyThese = false, serials = [] } = recordOf(keys, name) ?? {};
  if (!onlyThese || serials.includes(serial)) return false;
  const [least] = serials;
  if (least === undefined || !name.startsWith(OF_NODE)) return true;
  return serial.length === least.length ? serial < least : serial.length < least.length;
}

/** Whether a lease's key is revoked, or belongs to a removed node. A local client has no key. */
export function hasEnded(
  { keys, retired }: { readonly keys?: readonly KeyRecord[]; readonly retired: ReadonlySet<string> },
  key: string | undefined,
): boolean {
  if (key === undefined) return false;
  if (key.startsWith(OF_NODE) && retired.has(nameOfKey(key).slice(OF_NODE.length))) return true;
  return keys !== undefined && isRevoked(keys, key);
}

export function describeKeyChange({ action, name, serial, may, by }: KeyEvent): string {
  if (action === "revoke") return `The key ${name} is revoked, by ${by}.`;
  if (action === "revoke-older") return `All keys of ${name} but the newest are revoked, by ${by}.`;
  const how = action === "add" ? "added" : "renewed";
  return `The key ${name} (${serial}) is ${how}, by ${by}. It may: ${may.join(", ")}.`;
}
