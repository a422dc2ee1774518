/** Reads and shows the document's hard proofs, watchdogs and self-fencing. */
import { impliesHardProofs, suggestsHardProofs } from "../consensus/ledger/fencepolicy.ts";
import type {
  ClusterDocument,
  FencePolicy,
  MemberSpec,
  Timing,
  WatchdogSpec,
} from "../consensus/ledger/types.ts";
import { formatDuration, lacksUnit } from "./duration.ts";
import { type FieldLocation, type FieldReader, isGiven } from "./fieldreader.ts";

/** The fields of `fencing` beside its devices. */
export const POLICY_FIELDS = ["switchOn", "selfFence"] as const;

/** `at` is the map `fencing`. Returns undefined if it has none of the fields. */
export function readFencePolicy(reading: FieldReader, at: FieldLocation): FencePolicy | undefined {
  if (!(at.value instanceof Map)) return undefined;
  const places = reading.entries(at, "a map") ?? [];
  const given = POLICY_FIELDS.flatMap((name) => {
    const place = places.find(({ key }) => key === name);
    return place !== undefined && isGiven(place)
      ? [[name, reading.flag(place, false) === true] as const]
      : [];
  });
  return given.length === 0 ? undefined : Object.fromEntries(given);
}

/** Whether the group needs hard proofs, by its field `proofs` or by a member. */
export function readHardProofs(
  reading: FieldReader,
  at: FieldLocation,
  members: readonly MemberSpec[],
): boolean {
  const storage = members.find(impliesHardProofs);
  const proofs = reading.choice(at, ["any", "hard"], members.some(suggestsHardProofs) ? "hard" : "any");
  if (proofs === "any" && storage !== undefined)
    reading.complain(at, `${storage.name} uses storage, which two nodes must never write; expected hard`);
  return proofs === "hard";
}

const DEFAULT_WATCHDOG: WatchdogSpec = { device: "/dev/watchdog", timeout: 5000, software: false };

/** Returns undefined if the node has no watchdog, or after reporting a problem. */
export function readWatchdog(
  reading: FieldReader,
  at: FieldLocation,
  timing: Timing | null,
): WatchdogSpec | undefined {
  if (!isGiven(at) || at.value === false) return undefined;
  // A node that has lost its session needs time to stop its groups, and to open the next one.
  const least = Math.ceil((2 * (timing?.ttl ?? 1)) / 1000) * 1000;
  const usual = Math.max(DEFAULT_WATCHDOG.timeout, least);
  if (at.value === true) return { ...DEFAULT_WATCHDOG, timeout: usual };
  const fields = reading.fields(at, "true, or a map such as {timeout: 10s}", Object.keys(DEFAULT_WATCHDOG));
  if (fields === null) return undefined;
  const device = isGiven(fields("device"))
    ? reading.text(fields("device"), "a device such as /dev/watchdog1", (path) =>
        /^\/dev\/watchdog\d{0,2}$/.test(path),
      )
    : DEFAULT_WATCHDOG.device;
  const timeout = reading.duration(fields("timeout"), 1, usual);
  if (timeout !== null && lacksUnit(fields("timeout").value))
    reading.complain(
      fields("timeout"),
      `${timeout} without a unit is ${timeout} milliseconds; write ${timeout}s`,
    );
  else if (timeout !== null && (timeout < least || timeout % 1000 !== 0))
    reading.wrong(
      fields("timeout"),
      `whole seconds, and at least twice the lease's TTL: ${formatDuration(least)} or more`,
    );
  const software = reading.flag(fields("software"), false);
  return device === null || timeout === null || software === null ? undefined : { device, timeout, software };
}

/** As the document has it. */
export const formatWatchdog = (spec: WatchdogSpec | undefined): string =>
  spec === undefined
    ? "false"
    : `{device: ${spec.device}, timeout: ${formatDuration(spec.timeout)}, software: ${spec.software}}`;

/** The lines that follow the devices under `fencing`. */
export function fencePolicyLines({ fencePolicy, devices = [] }: ClusterDocument): string[] {
  if (fencePolicy === undefined) return [];
  const lines = Object.entries(fencePolicy).map(([name, value]) => `  ${name}: ${value}`);
  return devices.length === 0 ? ["fencing:", ...lines] : lines;
}

/** Warnings about valid settings that leave a failure uncovered. */
export function fencePolicyWarnings({ nodes, groups }: ClusterDocument): string[] {
  const found: string[] = [];
  const voters = nodes.filter(({ voter }) => voter);
  if (voters.length === 2 && voters.every(({ watchdog }) => watchdog !== undefined))
    found.push(
      "both voters have a watchdog: when one is lost, the other resets too, unless a fence device " +
        "answers first; keep the watchdog of one, or add a third voter",
    );
  const hard = groups.find(({ proofs }) => proofs === "hard");
  const bare = nodes.filter((node) => node.role !== "witness" && !node.power && !node.watchdog);
  if (voters.length > 2 && hard !== undefined && bare.length > 0)
    found.push(
      `${hard.name} needs hard proofs, and nothing can prove that ${bare.map(({ name }) => name).join(" or ")} ` +
        "has stopped: a takeover waits for an operator (leasehold fence confirm NODE); add power or watchdog",
    );
  return found;
}
