/** Scans this machine's interfaces and units for anything that serves a group without a lease (R15). */

import { setTimeout as sleep } from "node:timers/promises";
import type { Logger } from "pino";
import type { NodeFile } from "../../configuration/node.ts";
import type { Entry, Millis } from "../../consensus/core/types.ts";
import { isDisk } from "../../consensus/ledger/disks.ts";
import { knownTies } from "../../consensus/ledger/ties.ts";
import type { ClusterDocument, Ledger } from "../../consensus/ledger/types.ts";
import { addressesOf, type Batch } from "../../consensus/ledger/types.ts";
import { messageOf } from "../../errors.ts";
import { createAddressBlock } from "../../network/addressblock.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { addressesOn, readLinks } from "../../network/links.ts";
import { allInterfaceNames } from "../../network/port.ts";
import { DiskChoices } from "../../services/agents/resources/diskchoices.ts";
import { Sightings } from "../../services/agents/resources/sightings.ts";
import { bootId } from "../../services/agents/storage/kernelfiles.ts";
import { hasSystemd } from "../../services/agents/systemctl.ts";
import { describeOrderingCycle } from "../../services/agents/unitorder.ts";
import { WITHDRAWN } from "../../services/externalchanges.ts";
import { resourcesIn } from "../../services/resources.ts";
import type { Finding, FoundAddress } from "../../services/types.ts";
import type { EventLoop } from "../loop.ts";
import { PROBE_NOW } from "../operations/afterwork.ts";
import { diskReservationsOf, followReservations } from "../resources/diskreservations.ts";
import { watchDisks } from "../resources/diskwatch.ts";
import { FreeDisks } from "../resources/freedisks.ts";
import { watchNewMounts } from "../resources/newmounts.ts";
import { blockedJobs, enabledPackageUnits } from "../resources/packageunits.ts";
import { ResourceProbes } from "../resources/probes.ts";
import { followSoughtDisks } from "../resources/soughtdisks.ts";
import { disksTakenFrom } from "../resources/takendisks.ts";
import type { Inheritance } from "../restart/nextprocess.ts";
import { type BootUnitsDeps, learnKeptUnits, watchBootUnits } from "./bootunits.ts";
import { type FenceableDeps, watchFenceable } from "./fenceable.ts";
import { reservationsOf, startPatrol } from "./foreign.ts";
import type { OwnAddresses } from "./ownedaddresses.ts";
import { findings, missingChecks, missingPrograms } from "./programs.ts";
import type { MachineThread } from "./thread/handle.ts";
import { delegatingCommands, describeDelegation, isProven, watchUnguarded } from "./unguarded.ts";
import { UnitChanges } from "./unitchanges.ts";
import { keepReserving, type Reserving } from "./unreserved.ts";

/**
 * The floating addresses that an earlier incarnation left. All interfaces count, because the node file may
 * have named others then. Addresses withdrawn at its exit count too: under maintenance they are restored.
 */
export function leftoverAddresses(
  file: NodeFile,
  log: readonly Entry[],
  restored: Ledger | null,
  ours: OwnAddresses,
): FoundAddress[] {
  const { document } = file.cluster;
  const managed = everManaged(document, log, restored);
  const there = addressesOn(readLinks()).filter(({ ip }) => managed.has(ip) && ours.has(ip));
  const known = new Set(there.map(({ ip }) => ip));
  const prefixes = prefixesOf(document, log, restored);
  const withdrawn = [...(ours.all?.() ?? [])].flatMap((ip) => {
    const prefix = prefixes.get(ip);
    return prefix === undefined || known.has(ip) ? [] : [{ card: WITHDRAWN, ip, prefix }];
  });
  return [...there, ...withdrawn];
}

/** A probe that hangs must not hold up a shutdown. */
const LAST_PROBE_MS = 5000;

const PROMOTED =
  "it was a witness, and holds no group before a restart; run there: systemctl restart leaseholdd";

interface Origin {
  readonly inherited: Pick<Inheritance, "findings" | "holding"> | null;
  readonly hasPredecessor: boolean;
  readonly firstDocument: ClusterDocument;
  readonly incarnation: number;
}

interface View {
  readonly document: () => ClusterDocument;
  readonly ledger: Ledger;
  /** The deadline of this node's session, without jeopardy. */
  readonly validUntil: () => Millis;
  readonly calls: BootUnitsDeps["calls"];
  readonly heeds: FenceableDeps["heeds"];
}

/** Starts the scans, and gives their findings to the holder. */
export async function patrol(
  file: NodeFile,
  { document, ledger, validUntil, heeds, calls }: View,
  thread: Pick<MachineThread, "call" | "onRestart">,
  ours: OwnAddresses,
  watched: () => Iterable<string>,
  loop: EventLoop,
  log: Logger,
  { inherited, hasPredecessor, incarnation, firstDocument }: Origin,
): Promise<{ probeOnceMore(): Promise<void>; close(): void }> {
  const interfaces = allInterfaceNames(file.cards);
  const block = createAddressBlock(file.node, interfaces, file.guard);
  // An earlier daemon may have left a block.
  let mayBlock = true;
  let found: readonly Finding[] = inherited?.findings?.filter(({ cause }) => cause !== "found-active") ?? [];
  // What the previous process has found active counts until this one has probed (X3).
  let active = inherited?.findings?.filter(({ cause }) => cause === "found-active") ?? [];
  let outside: readonly Finding[] = [];
  let unreserved: readonly Finding[] = [];
  const roleIn = ({ nodes }: ClusterDocument) => nodes.find(({ name }) => name === file.node)?.role;
  // Such a daemon has no gate.
  const wasWitness = roleIn(firstDocument) === "witness";
  const report = (): void => {
    active = active.filter(({ group }) => !probes.hasProbed(group));
    const isPromoted = wasWitness && roleIn(document()) !== "witness";
    const unfit = isPromoted ? document().groups.map(({ name }) => ({ group: name, text: PROMOTED })) : [];
    // Only the first finding of a group reaches the ledger, so those that hold it back come first.
    const { grave = [], other = [] } = Object.groupBy(probes.findings, ({ cause }) =>
      cause ? "grave" : "other",
    );
    const findings = [...active, ...grave, ...unreserved, ...other, ...found, ...outside, ...unfit];
    const { probed, answered, disks } = probes;
    loop.toHolder({ type: "foreign", findings, probed, answered, disks });
  };
  const told: Pick<BootUnitsDeps, "calls" | "keep" | "kept"> = {
    calls,
    keep: (member, units) => thread.call("keepStartedUnits", member, units),
    kept: (member) => thread.call("keptUnits", member),
  };
  const probes = new ResourceProbes({
    self: file.node,
    probe: (...asked) => thread.call("probe", ...asked),
    // A unit that has stopped stays so only if it is reserved (R15).
    foreignUnits: (...asked) => thread.call("foreignUnits", ...asked).finally(() => reserving.settled()),
    wrappedUnits: (units) => thread.call("wrappedUnits", units),
    async startedStrays(members, isForRound) {
      const peers = [...ledger.sessions.values()].flatMap(({ id, ready }) =>
        id.node === file.node || ready?.leaving ? [] : id.node,
      );
      // A full disk must not fail the probe, which has this node's own notes.
      if (isForRound) await learnKeptUnits(told, [...new Set(peers)], members).catch(() => {});
      return thread.call("startedStrays", members);
    },
    takenFrom: (group) => disksTakenFrom(ledger, group),
    disks: watchDisks(
      ledger,
      file.node,
      (...asked) => thread.call("survey", ...asked),
      new DiskChoices(file.runtime),
    ),
    incarnation,
    hasPredecessor,
    reportOf: (group) =>
      ledger.active.find(
        (each) => each.node === file.node && each.group === group && each.freedAt === undefined,
      ),
    sightings: new Sightings(file.runtime, bootId()),
    // A new thread gets the settings with the adoptions.
    retune: (specs) => void thread.call("retune", specs).catch(() => {}),
    changed: report,
  });
  calls.serve(PROBE_NOW, (_, group) => probes.objectionTo(group));
  const free = new FreeDisks(ledger, file.node, incarnation);
  const reservations = () => {
    const now = bootNow();
    if (validUntil() <= now) return null;
    for (const command of free.follow(now)) queueMicrotask(() => loop.propose([command], () => {}));
    return diskReservationsOf(ledger, file.node, (group) => (free.isFree(group) ? validUntil() : 0));
  };
  const reserved = followReservations(
    reservations,
    (disks) => thread.call("reserveDisks", disks),
    () => document().timing.ttl,
  );
  thread.onRestart(reserved.repeat);
  const sought = followSoughtDisks(ledger, file.node, (ids) => thread.call("seekDisks", ids));
  thread.onRestart(sought.repeat);
  let checkedBy: ClusterDocument | null = null;
  // Not with the scans, which may lag behind a start that a new revision allows.
  const checkStarts = (): void => {
    checkedBy = document();
    const listed = checkedBy.groups.filter(
      ({ guarded, members }) => guarded && members.some(({ type }) => type === "unit"),
    );
    thread.call("checkStartsOf", listed).catch(() => {}); // a new thread gets them again
  };
  checkStarts();
  thread.onRestart(checkStarts);
  const follow = (): void => {
    if (checkedBy !== document()) checkStarts();
    // Before the probes, which wait for it.
    reserved.look();
    sought.look();
    probes.followStarts(ledger);
    probes.followReports();
    probes.followRounds(ledger, (group) => free.roundOf(group));
  };
  const stopFollowing = loop.onChange(follow);
  const stopWatching = watchNewMounts(
    () => probes.heldStorage(ledger),
    () => probes.probeStorage(),
  );
  const reserving: Reserving = keepReserving({
    reserve(wanted) {
      // A reload of systemd would hold up the adoption of a unit without processes.
      const reloadAfter = Math.max(0, (inherited?.holding.validUntil ?? 0) - bootNow());
      const resources = resourcesIn(wanted).flatMap(({ specs }) => specs);
      const hard = wanted.groups.flatMap(({ name, accepts }) => (accepts.includes("guard") ? [] : name));
      return thread.call("reserve", reservationsOf(wanted, file.node), reloadAfter, resources, hard);
    },
    unitStates: (units) => thread.call("unitStates", units),
    hasRounds: (group) => disksTakenFrom(ledger, group) !== null,
    found(findings) {
      unreserved = findings;
      probes.follow(document());
      report();
    },
    warn: (text) => log.warn(text),
  });
  const reserve = (wanted: ClusterDocument): void => {
    active = active.filter(({ group }) => resourcesIn(wanted).some((each) => each.group === group));
    probes.follow(wanted);
    if (wasWitness) queueMicrotask(report);
    reserving.follow(wanted);
  };
  thread.onRestart(() => reserve(document()));
  const unitChanges = new UnitChanges();
  const patrolling = await startPatrol({
    document,
    ...(inherited?.findings && { known: inherited.findings }),
    sources: {
      async unitStates(units) {
        const states = await thread.call("unitStates", units);
        unitChanges.follow(states);
        return states;
      },
      ourUnits: () => thread.call("units"),
      starters: async (unit, state, ours) => {
        const delegation = describeDelegation(unit, state.command);
        const isExcused =
          delegation !== null &&
          document().groups.some((group) =>
            group.members.some((each) => each.type === "unit" && each.unit === unit && isProven(group, each)),
          );
        const more = [isExcused ? null : delegation, describeOrderingCycle(unit, state)];
        return [
          ...(await thread.call("activatorsOf", unit, state, ours)),
          ...more.filter((text) => text !== null),
        ];
      },
      addresses: () => addressesOn(readLinks()),
      watched,
      isOurs: (ip) => ours.has(ip),
      lacking: (of) => [
        ...findings([...missingPrograms(of), ...missingChecks(of)]),
        ...delegatingCommands(of),
        ...(hasSystemd() ? [...enabledPackageUnits(of), ...blockedJobs(of)] : []),
      ],
    },
    onChange: (listener) => loop.onChange(listener),
    reserve,
    lastReload: () => unitChanges.version(document()),
    bar: (addresses) => {
      // Even an empty change of the tables holds the engine up.
      if (addresses.length === 0 && !mayBlock) return null;
      try {
        mayBlock = true;
        block.set(addresses);
        mayBlock = addresses.length > 0;
        return null;
      } catch (error) {
        return messageOf(error);
      }
    },
    found: (findings) => {
      if (findings.length + probes.findings.length + active.length === 0)
        log.info("all problems that were found on this machine are resolved");
      found = findings;
      report();
    },
  });
  if (inherited?.findings !== undefined) report();
  const watches = new Map<string, readonly Finding[]>();
  const foundBy = (watch: string) => (findings: readonly Finding[]) => {
    outside = [...watches.set(watch, findings).values()].flat();
    report();
  };
  const outsiders = watchUnguarded({ outsiders: () => thread.call("outsiders") }, foundBy("unguarded"));
  const bootUnits = watchBootUnits({
    ...told,
    nodes: () => document().nodes,
    startedUnits: () => thread.call("startedUnits"),
    unleasedAmong: (units) => thread.call("unleasedAmong", units),
    found: foundBy("boot"),
  });
  const fenceable = await watchFenceable({
    self: file.node,
    runtime: file.runtime,
    document,
    onChange: (listener) => loop.onChange(listener),
    found: foundBy("fenceable"),
    heeds,
    lost: () => {
      log.error("a fence device could read this machine as off while it serves (R8), so the daemon stops");
      process.kill(process.pid, "SIGTERM");
    },
  });
  return {
    probeOnceMore: async () => {
      const isTied = knownTies(ledger).some(({ node }) => node === file.node);
      await fenceable.beforeShutdown(isTied || ledger.active.some(({ node }) => node === file.node));
      free.leave();
      follow();
      probes.probeBeforeShutdown();
      const end = bootNow() + LAST_PROBE_MS;
      while ((!probes.hasReportedStorage || free.hasRecord) && bootNow() < end) await sleep(10);
    },
    close: () => {
      fenceable.close();
      patrolling.close();
      reserving.close();
      stopFollowing();
      stopWatching();
      reserved.close();
      probes.close();
      outsiders.close();
      bootUnits.close();
      block.close();
    },
  };
}

/**
 * The floating addresses of every document that may have been in force: the cluster file is only where the first one
 * came from, and it may have been edited since. One that is missed here would answer as soon as the gate opens for
 * another group (G3).
 */
export function everManaged(
  file: ClusterDocument,
  log: readonly Entry[],
  restored: Ledger | null = null,
): ReadonlySet<string> {
  const ips = new Set(prefixesOf(file, log, restored).keys());
  for (const { mayAnswer } of restored?.leases.values() ?? [])
    for (const ip of mayAnswer) if (!isDisk(ip)) ips.add(ip);
  return ips;
}

/** The prefix length that the latest of those documents gives each address. */
function prefixesOf(
  file: ClusterDocument,
  log: readonly Entry[],
  restored: Ledger | null,
): ReadonlyMap<string, number> {
  const prefixes = new Map<string, number>();
  const take = ({ groups }: ClusterDocument): void => {
    for (const group of groups) for (const { ip, prefix } of addressesOf(group)) prefixes.set(ip, prefix);
  };
  take(file);
  for (const { document } of restored?.revisions ?? []) take(document);
  for (const { payload } of log) {
    if (payload.type !== "command") continue;
    for (const command of (payload.command as Batch).commands) {
      if (command.type === "configure") take(command.document);
    }
  }
  return prefixes;
}
