/** The cluster document: nodes, groups, timing. One YAML file, the same on every node. */

import { nodeId } from "../consensus/core/types.ts";
import type {
  ClusterDocument,
  GroupSpec,
  NodeRole,
  NodeSpec,
  Timing,
  WatchdogSpec,
} from "../consensus/ledger/types.ts";
import { type Address, formatAddress, kindOf, parseAddress, unfitForPath } from "./addresses.ts";
import { checkFencing, readArbitration, readPower, type WrittenPower } from "./arbitration.ts";
import { readFencing } from "./devices.ts";
import { readFencePolicy, readWatchdog } from "./fencepolicy.ts";
import {
  type FieldLocation,
  FieldReader,
  type Fields,
  isGiven,
  readName,
  UniqueValues,
} from "./fieldreader.ts";
import { checkReplica, defaultAccepts, type GroupReadContext, hardAccepts, readGroup } from "./groups.ts";
import { readHeartbeats } from "./heartbeats.ts";
import { PROFILES, type ProfileName, timingProblems } from "./profiles.ts";
import { type KnownInterfaces, type Reach, reachOf } from "./reach.ts";
import { SharedAddresses } from "./sharing.ts";
import { invalid, readYaml, type Source } from "./yaml.ts";

const NODES_MAX = 16;
const VOTERS_MAX = 7;
const PATHS_MAX = 4;
const GROUPS_MAX = 4096;

export interface Ports {
  readonly peer: number;
  readonly heartbeat: number;
  readonly api: number;
}
export const DEFAULT_PORTS: Ports = { peer: 7410, heartbeat: 7410, api: 7411 };

export interface ClusterFile {
  readonly document: ClusterDocument;
  readonly ports: Ports;
}

/** The valid fields of a node, and its location in the file. */
export interface WrittenNode {
  readonly at: FieldLocation;
  readonly fields: Fields;
  readonly name: string | null;
  /** In canonical text. An invalid address is null. */
  readonly addresses: readonly (string | null)[];
  readonly voter: boolean | null;
  readonly role: NodeRole | null;
  readonly power: WrittenPower | undefined;
  readonly watchdog: WatchdogSpec | undefined;
}

/** The valid parts of a document. `reading` has its problems. */
export interface Written {
  readonly reading: FieldReader;
  readonly fields: Fields | null;
  /** Null when anything is wrong. */
  readonly file: ClusterFile | null;
  readonly cluster: string | null;
  readonly nodes: readonly WrittenNode[] | null;
  readonly reach: Reach;
}

/**
 * Reads a cluster document. Throws `config-invalid` with file, line and field of every problem. If the nodes'
 * interfaces are unknown (null), each floating address must share a subnet with an address of every node.
 */
export function readCluster(file: string, interfaces: KnownInterfaces = null): ClusterFile {
  return checkCluster(readYaml(file), interfaces);
}

export function checkCluster(source: Source, interfaces: KnownInterfaces = null): ClusterFile {
  const { reading, file } = readDocument(source, interfaces);
  if (file === null) throw invalid(source.file, reading.problems);
  return file;
}

const KNOWN = [
  "cluster",
  "profile",
  "timing",
  "ports",
  "nodes",
  "arbitration",
  "fencing",
  "groups",
  "heartbeats",
] as const;

export function readDocument(source: Source, interfaces: KnownInterfaces): Written {
  const reading = new FieldReader(source);
  const nothing = { reading, file: null, cluster: null, nodes: null, reach: reachOf([], interfaces) };
  if (!reading.ok) return { ...nothing, fields: null };
  const fields = reading.fields(reading.root, "a cluster document: a map with cluster, nodes, groups", KNOWN);
  if (fields === null) return { ...nothing, fields };
  const claims = new UniqueValues(reading);
  const cluster = readName(reading, fields("cluster"));
  const timing = readTiming(reading, fields);
  const ports = readPorts(reading, fields("ports"));
  const nodes = readNodes(reading, fields("nodes"), claims, timing);
  const reach = reachOf((nodes ?? []).flatMap(placeOf), interfaces);
  const arbitration = readArbitration(reading, fields("arbitration"), claims);
  const devices = readFencing(reading, fields("fencing"), claims);
  const places = { arbitration: fields("arbitration"), fencing: fields("fencing") };
  checkFencing(reading, places, arbitration, devices, nodes?.map(({ power }) => power) ?? []);
  const specs = nodes?.map(specOf).filter((spec) => spec !== null);
  const given = arbitration === undefined ? {} : { arbitration };
  const fencePolicy = readFencePolicy(reading, fields("fencing"));
  // A node that goes solo on silence alone would keep feeding its watchdog (F5).
  if (arbitration?.acceptNonTransitiveRisk && specs?.some(({ watchdog }) => watchdog !== undefined))
    reading.complain(
      places.arbitration,
      "acceptNonTransitiveRisk cannot be combined with a watchdog; remove one of the two",
    );
  const proofs = {
    accepts: defaultAccepts({ nodes: specs ?? [], ...given }),
    hardAccepts: hardAccepts(specs ?? []),
  };
  const groups = readGroups(reading, fields("groups"), cluster ?? "", claims, nodes, reach, proofs);
  const heartbeats = readHeartbeats(reading, fields("heartbeats"), timing, specs ?? []);
  const document =
    cluster !== null && timing !== null && specs !== undefined && groups !== null
      ? {
          cluster,
          timing,
          nodes: specs,
          groups,
          ...given,
          ...(devices === undefined ? {} : { devices }),
          ...(heartbeats === undefined ? {} : { heartbeats }),
          ...(fencePolicy === undefined ? {} : { fencePolicy }),
        }
      : null;
  const file = reading.ok && document !== null && ports !== null ? { document, ports } : null;
  return { reading, fields, file, cluster, nodes, reach };
}

const TIMES = ["ttl", "heartbeat", "suspectAfter", "raftHeartbeat", "electionMin", "electionMax"] as const;

/** Returns the profile's timing with the document's overrides. */
function readTiming(reading: FieldReader, fields: Fields): Timing | null {
  const names = Object.keys(PROFILES) as ProfileName[];
  const profile = reading.choice(fields("profile"), names, "default");
  const at = fields("timing");
  const base: Timing = PROFILES[profile ?? "default"];
  if (!isGiven(at)) return profile === null ? null : base;
  const inner = reading.fields(at, "a map of times such as {ttl: 2s}", [...TIMES, "rho"]);
  if (inner === null) return null;
  const times = TIMES.map((name) => [name, reading.duration(inner(name), 1, base[name])] as const);
  const rho = readRho(reading, inner("rho"), base.rho);
  if (profile === null || rho === null || times.some(([, ms]) => ms === null)) return null;
  const timing = { ...(Object.fromEntries(times) as unknown as Timing), rho };
  for (const text of timingProblems(timing)) reading.complain(at, text);
  return timing;
}

function readRho(reading: FieldReader, at: FieldLocation, otherwise: number): number | null {
  if (!isGiven(at)) return otherwise;
  return typeof at.value === "number" && Number.isFinite(at.value)
    ? at.value
    : reading.wrong(at, "a fraction such as 0.01");
}

function readPorts(reading: FieldReader, at: FieldLocation): Ports | null {
  if (!isGiven(at)) return DEFAULT_PORTS;
  const inner = reading.fields(at, "a map of ports: peer, heartbeat, api", ["peer", "heartbeat", "api"]);
  if (inner === null) return null;
  const peer = reading.whole(inner("peer"), 1, 65535, DEFAULT_PORTS.peer);
  const heartbeat = reading.whole(inner("heartbeat"), 1, 65535, DEFAULT_PORTS.heartbeat);
  const api = reading.whole(inner("api"), 1, 65535, DEFAULT_PORTS.api);
  if (peer === null || heartbeat === null || api === null) return null;
  // The heartbeats are UDP, the two others TCP.
  if (peer === api) reading.complain(at, `peer and api are both ${api}; expected two ports`);
  return { peer, heartbeat, api };
}

function readNodes(
  reading: FieldReader,
  at: FieldLocation,
  claims: UniqueValues,
  timing: Timing | null,
): WrittenNode[] | null {
  const items = reading.items(at, "a list of nodes", 1, NODES_MAX);
  if (items === null) return null;
  const nodes = items.flatMap((item) => readNode(reading, item, claims, timing) ?? []);
  const [first] = nodes;
  for (const { fields, addresses } of nodes) {
    if (first === undefined || addresses.length === 0 || first.addresses.length === 0) continue;
    for (const [path, ip] of addresses.entries()) {
      const other = first.addresses[path] ?? null;
      if (ip !== null && other !== null && kindOf(ip) !== kindOf(other))
        reading.complain(
          fields("addresses"),
          `${ip} cannot reach ${other}; expected ${kindOf(other)} addresses on path ${path}`,
        );
    }
    if (addresses.length !== first.addresses.length) {
      reading.complain(
        fields("addresses"),
        `has ${addresses.length} paths; expected as many as the first node (` +
          `${first.addresses.length}), in the same order of networks`,
      );
    }
  }
  if (nodes.length > 0 && nodes.every(({ role }) => role === "witness"))
    reading.complain(at, "has witnesses only; expected a node that holds groups");
  const voters = nodes.filter(({ voter }) => voter !== false).length;
  if (nodes.length === items.length && (voters < 1 || voters > VOTERS_MAX))
    reading.complain(at, `has ${voters} voters; expected 1 to ${VOTERS_MAX}`);
  return nodes;
}

function readNode(
  reading: FieldReader,
  at: FieldLocation,
  claims: UniqueValues,
  timing: Timing | null,
): WrittenNode | null {
  const known = ["name", "addresses", "voter", "role", "power", "watchdog"];
  const fields = reading.fields(at, "a node: a map with name and addresses", known);
  if (fields === null) return null;
  const name = readName(reading, fields("name"));
  const owner = name === null ? `nodes[${at.key}]` : `node ${name}`;
  if (name !== null) claims.take("node", name, owner, fields("name"));
  const items = reading.items(fields("addresses"), "a list of addresses, one for each path", 1, PATHS_MAX);
  const addresses = (items ?? []).map((item): string | null => {
    const expected = "an IP address such as 10.0.0.1, fd00::1 or fe80::1 (without a zone)";
    const text = reading.text(item, expected, (written) => parseAddress(written) !== null);
    const address = text === null ? null : parseAddress(text);
    if (address === null) return null;
    const why = unfitForPath(address);
    if (why !== null) reading.complain(item, `${text} ${why}; expected ${expected}`);
    else claims.take("address", formatAddress(address), owner, item);
    return formatAddress(address);
  });
  const voter = reading.flag(fields("voter"), true);
  const role = reading.choice(fields("role"), ["full", "witness"], "full");
  const power = readPower(reading, fields("power"), owner, claims);
  const watchdog = readWatchdog(reading, fields("watchdog"), timing);
  return { at, fields, name, addresses, voter, role, power, watchdog };
}

function specOf({ name, addresses, voter, role, power, watchdog }: WrittenNode): NodeSpec | null {
  const texts = addresses.filter((text) => text !== null);
  if (name === null || voter === null) return null;
  const levels = power?.levels.map((level) => level.map(({ outlet }) => outlet));
  return {
    name: nodeId(name),
    addresses: texts,
    voter,
    ...(role === "witness" ? { role } : {}),
    ...(levels === undefined ? {} : { power: levels }),
    ...(watchdog === undefined ? {} : { watchdog }),
  };
}

/** A witness carries no floating address, so it may be in any subnet. */
const placeOf = ({ name, role, addresses }: WrittenNode) =>
  name === null || role === "witness"
    ? []
    : [{ node: name, paths: addresses.flatMap((text): Address[] => asAddress(text)) }];

function asAddress(text: string | null): Address[] {
  const address = text === null ? null : parseAddress(text);
  return address === null ? [] : [address];
}

function readGroups(
  reading: FieldReader,
  at: FieldLocation,
  cluster: string,
  claims: UniqueValues,
  nodes: readonly WrittenNode[] | null,
  reach: Reach,
  proofs: Pick<GroupReadContext, "accepts" | "hardAccepts">,
): GroupSpec[] | null {
  if (!isGiven(at)) return [];
  const items = reading.items(at, "a list of groups", 0, GROUPS_MAX);
  if (items === null) return null;
  const names = nodes?.map(({ name }) => name) ?? [null];
  const shared = new SharedAddresses(reading, claims);
  const context = {
    shared,
    cluster,
    lastMacs: new Map<string, string>(),
    claims,
    ...proofs,
    nodes: names.includes(null) ? null : new Set(names.map(String)),
    checkReach(place: FieldLocation, text: string, address: Address, prefix: number): void {
      for (const problem of reach.problems(text, address, prefix)) reading.complain(place, problem);
    },
  };
  const groups = items.map((item) => readGroup(reading, item, context));
  const read = groups.filter((group) => group !== null);
  if (read.length < groups.length) return null;
  const joined = shared.join(read);
  for (const [i, group] of read.entries()) checkReplica(reading, items[i]!, group, joined);
  return joined;
}
