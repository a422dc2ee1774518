/** The document's section `heartbeats`. */
import type { HeartbeatSpec, MulticastSpec, NodeSpec, Timing } from "../consensus/ledger/types.ts";
import { formatAddress, formatCidr, inSubnet, parseAddress } from "./addresses.ts";
import { formatDuration } from "./duration.ts";
import { type FieldLocation, type FieldReader, isGiven } from "./fieldreader.ts";
import { readSubnet } from "./subnets.ts";

const GROUPS = {
  4: { range: { ip: "224.0.0.0", prefix: 4 }, expected: "an IPv4 multicast group such as 239.192.74.10" },
  6: { range: { ip: "ff00::", prefix: 8 }, expected: "an IPv6 multicast group such as ff12::7410" },
};

/** Undefined if the section changes no default. */
export function readHeartbeats(
  reading: FieldReader,
  at: FieldLocation,
  timing: Timing | null,
  nodes: readonly NodeSpec[],
): HeartbeatSpec | undefined {
  if (!isGiven(at)) return undefined;
  const fields = reading.fields(at, "a map such as {warnAfter: 400ms}", [
    "warnAfter",
    "encrypt",
    "multicast",
  ]);
  if (fields === null) return undefined;
  const warnAfter = readWarnAfter(reading, fields("warnAfter"), timing);
  const encrypt = reading.flag(fields("encrypt"), false) === true;
  const multicast = readMulticast(reading, fields("multicast"), nodes);
  return warnAfter === null && !encrypt && multicast.length === 0
    ? undefined
    : { warnAfter, encrypt, multicast };
}

function readWarnAfter(reading: FieldReader, at: FieldLocation, timing: Timing | null): number | null {
  const warnAfter = isGiven(at) ? reading.duration(at, 1, 0) : null;
  if (warnAfter === null || timing === null) return null;
  const least = 1.5 * timing.heartbeat;
  if (warnAfter < least || warnAfter >= timing.suspectAfter) {
    const range = `at least 1.5 heartbeats (${least} ms) and less than suspectAfter (${timing.suspectAfter} ms)`;
    reading.complain(at, `is ${warnAfter} ms; expected ${range}`);
  }
  return warnAfter;
}

function readMulticast(reading: FieldReader, at: FieldLocation, nodes: readonly NodeSpec[]): MulticastSpec[] {
  if (!isGiven(at)) return [];
  const entries = reading.entries(at, "a group for each subnet, such as {10.1.0.0/24: 239.192.74.10}") ?? [];
  return entries.flatMap((place) => {
    const subnet = readSubnet(reading, { ...place, value: place.key });
    if (subnet === null) return [];
    if (!nodes.some(({ addresses }) => addresses.some((ip) => inSubnet(ip, subnet))))
      reading.complain(place, "no node has an address in this subnet; expected the subnet of a path");
    const { range, expected } = GROUPS[subnet.ip.includes(":") ? 6 : 4];
    const group = parseAddress(reading.text(place, expected, (text) => inSubnet(text, range)) ?? "");
    return group === null ? [] : [{ subnet, group: formatAddress(group) }];
  });
}

/** The section as one line of YAML. */
export function describeHeartbeats(spec: HeartbeatSpec | undefined): string {
  if (spec === undefined) return "{}";
  const groups = spec.multicast.map(({ subnet, group }) => `"${formatCidr(subnet)}": "${group}"`);
  const fields = [
    ...(spec.warnAfter === null ? [] : [`warnAfter: ${formatDuration(spec.warnAfter)}`]),
    ...(spec.encrypt ? ["encrypt: true"] : []),
    ...(groups.length === 0 ? [] : [`multicast: {${groups.join(", ")}}`]),
  ];
  return `{${fields.join(", ")}}`;
}
