/** Reads the node file: the node's name, its interfaces, and the paths of its secrets and data. */

import { basename, dirname, resolve } from "node:path";
import { type NodeId, nodeId } from "../consensus/core/types.ts";
import { addressesOf, type ClusterDocument } from "../consensus/ledger/types.ts";
import { LeaseholdError } from "../errors.ts";
import { fixedAddresses, type MacTakeover, type NetworkInterface } from "../network/port.ts";
import { formatCidr, isLinkLocal } from "./addresses.ts";
import { type ClusterFile, readDocument } from "./cluster.ts";
import { checkFenceValues } from "./fencevalues.ts";
import { type FieldLocation, FieldReader, type Fields, isGiven, readName } from "./fieldreader.ts";
import { interfaceFor, readInterfaces } from "./interfaces.ts";
import { readMacTakeover } from "./macs.ts";
import { writtenGroups } from "./writtengroups.ts";
import { describeProblem, invalid, readYaml } from "./yaml.ts";

export { interfaceFor } from "./interfaces.ts";

/** What the node's file itself says; paths are absolute. */
export interface NodeSettings {
  readonly node: NodeId;
  readonly data: string;
  readonly runtime: string;
  readonly secrets: string;
  readonly cards: readonly NetworkInterface[];
  /** Absent: none. */
  readonly macTakeover?: readonly MacTakeover[];
  readonly log: {
    readonly file: string | null;
    readonly level: string;
    /** `auto`: sentences for the systemd journal and a terminal, JSON for a file or a program. */
    readonly format: (typeof FORMATS)[number];
  };
  /** Schedule the daemon before ordinary processes. */
  readonly urgent: boolean;
  /** "off" only to show what the guard prevents. */
  readonly guard: "on" | "off";
  /** A serial line to one peer, or null. */
  readonly serial: { readonly device: string; readonly baud: number; readonly peer: NodeId } | null;
  /** The bootstrap document: in force until the ledger has one. Its ports stay in force. */
  readonly bootstrap: string;
}

export interface NodeFile extends NodeSettings {
  readonly cluster: ClusterFile;
  /** The groups for which that file writes `proofs: any`. Absent: none. */
  readonly sayAny?: readonly string[];
  /** Warnings about values in both files. Absent: none. */
  readonly doubts?: readonly string[];
}

const KNOWN = [
  "node",
  "data",
  "runtime",
  "secrets",
  "cluster",
  "cards",
  "log",
  "urgent",
  "guard",
  "serial",
  "macTakeover",
] as const;
/** The rates that every serial port and driver supports. */
const BAUDS = [9600, 19_200, 38_400, 57_600, 115_200, 230_400, 460_800, 921_600];
const LEVELS = ["debug", "info", "warn", "error"] as const;
const FORMATS = ["auto", "json", "text"] as const;

/** Reads only the node file, which is enough to find the daemon. Throws `config-invalid`. */
export function readSettings(file: string): NodeSettings {
  const { reading, settings } = settingsIn(file);
  if (settings === null || !reading.ok) throw invalid(file, reading.problems);
  return settings;
}

/**
 * Reads a node file and its bootstrap document. Throws `config-invalid` with every problem of both. A group
 * that this node cannot carry does not prevent the start: placement decides that from the document in force
 * and the reported interfaces.
 */
export function readNode(file: string): NodeFile {
  const { reading, fields, settings, bootstrap } = settingsIn(file);
  const complaints: string[] = [];
  const doubts = reading.doubts.map((doubt) => describeProblem(file, doubt));
  let cluster: ClusterFile | null = null;
  const sayAny: string[] = [];
  if (bootstrap !== null && fields !== null) {
    try {
      const source = readYaml(bootstrap);
      const read = readDocument(source, new Map());
      cluster = read.file;
      for (const [name, { saysAny }] of writtenGroups(source, cluster?.document.groups ?? []))
        if (saysAny) sayAny.push(name);
      // The document may be in force already, so it is held against itself.
      if (cluster !== null) checkFenceValues(read, cluster.document, cluster.document);
      doubts.push(...read.reading.doubts.map((doubt) => describeProblem(bootstrap, doubt)));
      if (cluster === null) complaints.push(invalid(bootstrap, read.reading.problems).message);
      else checkPlace(reading, fields, settings, cluster.document, bootstrap);
    } catch (error) {
      if (!(error instanceof LeaseholdError)) throw error;
      complaints.push(error.message);
    }
  }
  if (!reading.ok) complaints.unshift(invalid(file, reading.problems).message);
  if (complaints.length > 0 || settings === null || cluster === null)
    throw new LeaseholdError("config-invalid", complaints.join("\n"));
  return { ...settings, cluster, ...(sayAny.length > 0 && { sayAny }), ...(doubts.length > 0 && { doubts }) };
}

function settingsIn(file: string) {
  const source = readYaml(file);
  const reading = new FieldReader(source);
  if (!reading.ok) return { reading, fields: null, settings: null, bootstrap: null };
  const fields = reading.fields(reading.root, "a node's file: a map with node, cluster, cards", KNOWN);
  if (fields === null) return { reading, fields, settings: null, bootstrap: null };
  const path = (at: FieldLocation): string | null => {
    const text = reading.text(at, "a path", (written) => written !== "");
    return text === null ? null : resolve(dirname(file), text);
  };
  const node = readName(reading, fields("node"));
  const [data, runtime] = [path(fields("data")), path(fields("runtime"))];
  const [secrets, bootstrap] = [path(fields("secrets")), path(fields("cluster"))];
  const interfaces = readInterfaces(reading, fields("cards"));
  const used = (interfaces ?? []).flatMap(({ name, standby }) => [name, standby?.name ?? name]);
  const macTakeover = readMacTakeover(reading, fields("macTakeover"), node ?? "", used);
  const log = readLog(reading, fields("log"), path);
  const urgent = reading.flag(fields("urgent"), true);
  const guard = reading.choice(fields("guard"), ["on", "off"], "on");
  const serial = readSerial(reading, fields("serial"));
  if (node === null || data === null || runtime === null || secrets === null || bootstrap === null)
    return { reading, fields, settings: null, bootstrap };
  if (interfaces === null || log === null || urgent === null || guard === null || serial === undefined)
    return { reading, fields, settings: null, bootstrap };
  const settings: NodeSettings = {
    node: nodeId(node),
    data,
    runtime,
    secrets,
    cards: interfaces,
    ...(macTakeover.length > 0 && { macTakeover }),
    log,
    urgent,
    guard,
    serial,
    bootstrap,
  };
  return { reading, fields, settings, bootstrap };
}

function readLog(
  reading: FieldReader,
  at: FieldLocation,
  path: (at: FieldLocation) => string | null,
): NodeSettings["log"] | null {
  if (!isGiven(at)) return { file: null, level: "info", format: "auto" };
  const expected = "a map such as {file: leasehold.log, level: info}";
  const fields = reading.fields(at, expected, ["file", "level", "format"]);
  if (fields === null) return null;
  const level = reading.choice(fields("level"), LEVELS, "info");
  const format = reading.choice(fields("format"), FORMATS, "auto");
  const file = isGiven(fields("file")) ? path(fields("file")) : null;
  return level === null || format === null ? null : { file, level, format };
}

/** Undefined when it is wrong; null: there is none. */
function readSerial(reading: FieldReader, at: FieldLocation): NodeSettings["serial"] | undefined {
  if (!isGiven(at)) return null;
  const expected = "a map such as {device: /dev/ttyS0, baud: 115200, peer: beta}";
  const fields = reading.fields(at, expected, ["device", "baud", "peer"]);
  if (fields === null) return undefined;
  const device = reading.text(fields("device"), "the path of a device such as /dev/ttyS0", (path) =>
    /^\/[^\0]+$/.test(path),
  );
  const baud = reading.whole(fields("baud"), 1, 10_000_000, 115_200);
  if (baud !== null && !BAUDS.includes(baud))
    reading.complain(fields("baud"), `expected one of ${BAUDS.join(", ")}, not ${baud}`);
  const peer = readName(reading, fields("peer"));
  return device === null || baud === null || peer === null ? undefined : { device, baud, peer: nodeId(peer) };
}

/** This node is in the document, and has the addresses that the document gives it. */
function checkPlace(
  reading: FieldReader,
  fields: Fields,
  settings: NodeSettings | null,
  document: ClusterDocument,
  bootstrap: string,
): void {
  const name = fields("node").value;
  const own = document.nodes.find((node) => node.name === name);
  if (own === undefined) {
    const names = document.nodes.map((node) => node.name).join(", ");
    if (typeof name === "string")
      reading.complain(fields("node"), `${name} is not in ${bootstrap}; its nodes are ${names}`);
    return;
  }
  checkSerial(reading, fields("serial"), String(name), document);
  if (settings === null || own.role === "witness") return; // A witness needs no `cards`.
  const fixed = new Set(settings.cards.flatMap(fixedAddresses).map(({ ip }) => ip));
  for (const address of own.addresses.filter((ip) => !fixed.has(ip) && !isLinkLocal(ip)))
    reading.complain(
      fields("cards"),
      `no interface has ${address}, which the cluster document gives to ${name}; ` +
        `if its address has changed, write the new one both here and in ${basename(bootstrap)}`,
    );
}

/** The line goes to another node of the cluster. */
function checkSerial(
  reading: FieldReader,
  at: FieldLocation,
  self: string,
  { nodes }: ClusterDocument,
): void {
  const peer: unknown = at.value instanceof Map ? at.value.get("peer") : undefined;
  if (typeof peer !== "string") return;
  const others = nodes.map(({ name }) => String(name)).filter((name) => name !== self);
  if (others.includes(peer)) return;
  const what = peer === self ? "is this node itself" : "is not a node of the cluster";
  reading.complain(
    { value: peer, key: "peer", up: at },
    `${peer} ${what}; expected ${others.join(" or ") || "another node"}`,
  );
}

/** Returns a sentence for each floating address that no interface of this node can carry. */
export function unreachable(interfaces: readonly NetworkInterface[], document: ClusterDocument): string[] {
  return document.groups.flatMap((group) =>
    addressesOf(group)
      .filter(({ ip }) => interfaceFor(interfaces, ip) === null)
      .map(
        (member) =>
          `no interface of this node is in the subnet of ${formatCidr(member)} of group ` +
          `${group.name}; it cannot run here`,
      ),
  );
}
