/** Carries out power orders, the cluster's and operators': with the journal of shots, and the log. */

import { appendFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { Logger } from "pino";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { switchesOn } from "../../consensus/ledger/fencepolicy.ts";
import { type Doubt, isDoubt } from "../../consensus/ledger/outlets.ts";
import { newestIncarnation } from "../../consensus/ledger/readings.ts";
import { isConfirmedOff } from "../../consensus/ledger/shots.ts";
import type { FenceAttempt, Incarnation, Outlet, StopRecord } from "../../consensus/ledger/types.ts";
import { messageOf } from "../../errors.ts";
import { nameOfAgent } from "../../fencing/devices/agent.ts";
import { openDeviceOf } from "../../fencing/devices/open.ts";
import { carryOut, type PowerOrder, type PowerOutcome } from "../../fencing/edges/executor.ts";
import { includes, keyOf } from "../../fencing/policy.ts";
import type { FenceDevice } from "../../fencing/port.ts";
import { bootId } from "../../services/agents/storage/kernelfiles.ts";
import { Controls, LATE_MS } from "./controls.ts";
import { Findings, type FindingsDeps } from "./findings.ts";
import { keyOfOrder, readingsOff, slowShotsIn, unrecordedFailures } from "./journal.ts";
import { Lateness, type ShotWatch } from "./lateness.ts";
import { describeUnread, describeUnrecorded, Readings } from "./readings.ts";
import { type UnrecordedDeps, UnrecordedShots } from "./unrecorded.ts";
import { keepWishes, type Wishes } from "./wishes.ts";

export interface PowerDeps extends FindingsDeps, Pick<UnrecordedDeps, "calls"> {
  /** The file in which every shot is written down, and synced, before it is fired. */
  readonly journal: string;
  readonly log: Logger;
  readonly self?: NodeId;
  readonly now: () => Millis;
  readonly wallClock: () => number;
  readonly incarnationOf?: (node: NodeId) => Incarnation | undefined;
  readonly bootOf?: (node: NodeId) => string | undefined;
  /** When this node last received a heartbeat of that incarnation. */
  readonly heardAt?: (node: NodeId) => Millis | undefined;
}

type Reading = Pick<StopRecord, "node" | "incarnation" | "attempts">;

interface OffReading {
  readonly incarnation: Incarnation;
  readonly targetBoot: string | undefined;
  readonly outlets: readonly Outlet[];
  readonly at: Millis;
}

/** One order's use of the devices. */
interface Use {
  readonly node: NodeId;
  readonly isTest: boolean;
  readonly isOperators: boolean;
  readonly isForced: boolean;
  /** The level would be off without a proof, so it is only queried (F11). */
  readonly isBarred: boolean;
  /** Gets why each device has failed, or is not believed (F10). */
  readonly doubts: Map<string, string>;
  /** Gets the outlets whose device has got the command. */
  readonly sent: Outlet[];
  /** Gets the outlets whose "off" only lacks an earlier "on" (F11). */
  readonly unread: Outlet[];
  /** Those that had it when the order began. A machine may boot while the device is busy with its shot. */
  readonly wereRead: readonly Outlet[];
  readonly shot: ShotWatch | undefined;
}

export interface Power extends Wishes {
  readonly journal: string;
  readonly findings: Findings;
  readonly late: Lateness;
  readonly readings: Readings;
  readonly controls: Pick<Controls, "noteOff" | "noteCommand" | "awaitLanding">;
  /** Nodes for which no device answered the newest order, with what the devices reported. */
  readonly unanswered: ReadonlyMap<NodeId, { readonly devices: string; readonly at: Millis }>;
  /** For each node, the newest shot from here that was read as off, with its incarnation before that. */
  readonly readAsOff: ReadonlyMap<NodeId, Reading>;
  /** When an operator's order from here has last read each node as off. */
  readonly obeyedAt: ReadonlyMap<NodeId, Millis>;
  /** Returns the outlets that read as off well before their node was last heard. They count as wrong from now on. */
  noteIfRanOn(node: NodeId): readonly Outlet[];
  /** The nodes that an operator's request is switching from here, each with that operator. */
  readonly requested: Map<NodeId, string>;
  /** Whether another node has been lost during its reboot of each machine, which then needs an "on" (F9). */
  readonly deserted: Map<NodeId, () => boolean>;
  /** The orders that this process is carrying out, each as its `keyOfOrder`. */
  readonly underWay: readonly string[];
  readonly unrecorded: UnrecordedShots;
  /** When the last off order of this process has ended. The present time while one is under way. */
  shotAt(): Millis;
  /** Ends what `unjudgedTargets` says of the node. */
  noteJudged(node: NodeId): Promise<void>;
  /** Never rejects. An operator's order has a `cause`. `trouble` is empty unless a device failed. */
  power(
    order: PowerOrder & { readonly isTest?: boolean; readonly isForced?: boolean },
    cause?: { readonly by: string; readonly reason: string; readonly returns?: boolean },
  ): Promise<PowerOutcome & { readonly trouble: string }>;
}

/** A timer may fire a little early by another clock. */
const TIMER_SLACK_MS = 20;
const HELD_PAUSE_MS = 250;
const RECORD_MS = 2000;
const LOOK_MS = 3000;

export function createPower(deps: PowerDeps): Power {
  const { document, journal, log, now } = deps;
  const unanswered = new Map<NodeId, { devices: string; at: Millis }>();
  const readAsOff = new Map<NodeId, Reading>();
  const obeyedAt = new Map<NodeId, Millis>();
  /** For each node, when each set of outlets first read as off in its newest boot. */
  const offSince = new Map<NodeId, OffReading[]>();
  // Any heartbeat that this daemon receives is later than an earlier daemon's reading.
  const recalled = readingsOff(journal).then(
    (earlier) => {
      for (const { node, ...reading } of earlier) {
        const others = offSince.get(node as NodeId) ?? [];
        offSince.set(node as NodeId, [...others, { ...reading, at: Number.NEGATIVE_INFINITY }]);
      }
    },
    (error) => log.warn(`the journal of shots cannot be read: ${messageOf(error)}`),
  );
  const underWay: string[] = [];
  const shots = { underWay: 0, endedAt: Number.NEGATIVE_INFINITY };
  const unrecorded = new UnrecordedShots(deps, (note) => write(deps, { action: "status", ...note }));
  const { keepOff, isKeptOff, ...wishes } = keepWishes(deps, (line) => write(deps, line));
  const staysOff = (node: NodeId): boolean => {
    const ledger = deps.ledger?.();
    const shot = ledger?.shots.get(node);
    // A pair's own shots have no record that a confirmation could mark.
    const isWished =
      shot === undefined ? ledger !== undefined && isConfirmedOff(ledger, node) : shot.staysOff;
    return isWished || isKeptOff(node);
  };
  const device = (name: string) => {
    const spec = document()?.devices?.find((each) => each.name === name);
    return spec === undefined ? null : { device: openDeviceOf(document()!, spec), timeout: spec.timeout };
  };
  const findings = new Findings(deps, (failures) => write(deps, { action: "status", failures }));
  const late = new Lateness(deps, findings, (slowShots) => write(deps, { action: "status", slowShots }));
  const restored = Promise.allSettled([
    unrecordedFailures(journal).then((failures) => findings.restore(failures)),
    slowShotsIn(journal).then((slow) => late.restore(slow)),
  ]);
  /** One of two supplies may be off while the node runs. */
  const isLevel = (node: NodeId, outlets: readonly Outlet[]): boolean =>
    (document()?.nodes.find(({ name }) => name === node)?.power ?? []).some((level) =>
      level.every((each) => includes(outlets, each)),
    );
  /** A daemon that has hung returns as another incarnation, and only its boot id shows that the machine ran on. */
  const readingsOf = (node: NodeId) =>
    (offSince.get(node) ?? []).filter(
      ({ incarnation, targetBoot }) =>
        incarnation === deps.incarnationOf?.(node) || (!!targetBoot && targetBoot === deps.bootOf?.(node)),
    );
  /** A container of Docker has the boot id of its host. */
  const hasOwnBoot = ({ device }: Outlet): boolean =>
    !document()?.devices?.some(
      (spec) =>
        spec.name === device && spec.type === "agent" && nameOfAgent(spec.agent ?? "") === "fence_docker",
    );
  /** One heartbeat is enough, because the next split may follow at once (F10). */
  const noteIfRanOn = (node: NodeId): readonly Outlet[] => {
    const heardAt = deps.heardAt?.(node) ?? Number.NEGATIVE_INFINITY;
    const outlets = readingsOf(node).flatMap(({ outlets, at }) =>
      heardAt > at + LATE_MS && isLevel(node, outlets) ? outlets : [],
    );
    if (outlets.every((outlet) => findings.of(node, outlet) === "wrong")) return outlets;
    log.warn(
      { node },
      `${node} has outlived a shot that was read as off, so its outlets are wrong; check the disks that it had`,
    );
    void findings.note(node, outlets, "wrong");
    return outlets;
  };
  const controls = new Controls(deps, findings);
  const readings = new Readings({
    ...deps,
    recallsOff: (node, newest) =>
      offSince.get(node)?.some(({ incarnation }) => incarnation === newest) === true,
  });
  /** By outlet. A silent device uses up the window of an operator's shot, and would do so at each try. */
  const askedInVain = new Set<string>();
  const isUnasked = (node: NodeId, outlet: Outlet): boolean =>
    readings.lacks(node, outlet) && readings.of(node, outlet) === null;
  /** Queries an outlet before it is switched, if nobody has since its node's boot (F11). */
  const readFirst = async (node: NodeId, outlet: Outlet): Promise<void> => {
    const [known, key] = [device(outlet.device)!, keyOf(outlet)];
    if (!isUnasked(node, outlet) || askedInVain.has(key)) return;
    const answer = readings.expect(node, outlet);
    const read = await known.device.status(outlet.outlet, known.timeout);
    if (read === null) askedInVain.add(key);
    answer(read);
  };
  /** After an "on", a spare outlet reads as on too. The next daemon must know, and a split pair commits nothing. */
  const readBeforeOn = async (node: NodeId, outlet: Outlet, isOperators: boolean): Promise<void> => {
    askedInVain.delete(keyOf(outlet));
    await readFirst(node, outlet);
    if (isOperators && isUnasked(node, outlet)) readings.expect(node, outlet)("off");
    const ledger = deps.ledger?.();
    if (ledger === undefined || readings.of(node, outlet) !== "off") return;
    // Without a journal, this node fires no shot either.
    await write(deps, { node, action: "status", incarnation: newestIncarnation(ledger, node) }).catch(
      () => {},
    );
    if (readings.isOffUnknown(node, outlet, deps.self))
      await Promise.race([readings.record(), sleep(RECORD_MS)]);
  };
  /** The devices as they may be used for one node. */
  const against =
    ({ node, isTest, isOperators, isForced, isBarred, doubts, sent, unread, wereRead, shot }: Use) =>
    (name: string) => {
      const [known, asked] = [device(name), document()];
      if (known === null) return null;
      const others = (document()?.nodes ?? []).map((each) => each.name).filter((other) => other !== node);
      const testedPlug = (outlet: string) => findings.testedPlug(node, { device: name, outlet });
      const { command, status } = known.device.sparing(others, testedPlug, node);
      const doubted = (outlet: string, ...kinds: Doubt[]): boolean => {
        const found = findings.of(node, { device: name, outlet });
        const doubt = isTest ? undefined : kinds.find((kind) => kind === found);
        if (doubt !== undefined) doubts.set(name, findings.describe(node, { device: name, outlet }, doubt));
        return doubt !== undefined;
      };
      let [isAccepted, overdue] = [false, false];
      const wary: FenceDevice = {
        name,
        // A wrong outlet may feed another machine.
        async command(outlet, action, timeout) {
          if (action === "off" && doubted(outlet, "wrong")) return false;
          const wasWished = staysOff(node);
          if (action === "on") await readBeforeOn(node, { device: name, outlet }, isOperators);
          askedInVain.delete(keyOf({ device: name, outlet }));
          if (!wasWished && staysOff(node)) {
            doubts.set(name, `an operator has said meanwhile that ${node} stays off`);
            return false;
          }
          if (isBarred || (action === "on" && !isOperators && isUnasked(node, { device: name, outlet }))) {
            doubts.set(name, known.device.trouble() ?? describeUnread(node));
            return false;
          }
          if (
            action === "on" &&
            !isForced &&
            readings.isOffUnknown(node, { device: name, outlet }, deps.self)
          ) {
            doubts.set(name, describeUnrecorded(node));
            return false;
          }
          const end = now() + timeout - TIMER_SLACK_MS;
          controls.noteCommand(action, { device: name, outlet });
          sent.push({ device: name, outlet });
          isAccepted = await command(outlet, action, timeout);
          overdue = !isAccepted && now() >= end;
          controls.noteAnswer(
            action,
            { device: name, outlet },
            isAccepted ? "accepted" : overdue ? "overdue" : "refused",
          );
          // The queries that follow would replace the reason.
          const trouble = isAccepted ? null : known.device.trouble();
          if (trouble) doubts.set(name, trouble);
          // An agent waits for the machine, so its silence need not be the device's.
          if (action === "on" && overdue && (await status(outlet, Math.min(timeout, LOOK_MS))) === "off")
            doubts.set(
              name,
              `it answers, but still reads as off after ${timeout} ms; check the supply of ${node}`,
            );
          return isAccepted;
        },
        async status(outlet, timeout, isGlance) {
          const askedAt = now();
          const answer = readings.expect(node, { device: name, outlet }, asked);
          const read = doubted(outlet, "wrong") ? null : await status(outlet, timeout, isGlance);
          answer(read);
          const reading = { node, outlet: { device: name, outlet }, read, took: now() - askedAt, isTest };
          const distrust = await controls.objectionTo(reading, known);
          if (distrust !== null) {
            doubts.set(name, `it has read ${node} as off, and that proves nothing, because ${distrust}`);
            return null;
          }
          if (read === "on" && (isAccepted || overdue)) shot?.taken();
          // The advice about a silent device would mislead.
          if (read === "on" && overdue)
            doubts.set(
              name,
              `it still reads as on, and has not carried the command out within ${known.timeout} ms`,
            );
          if (read !== "off" || isTest) return read;
          if (doubted(outlet, "off", "wrong", "unheeded")) return null;
          if (includes(wereRead, reading.outlet) || !readings.lacks(node, reading.outlet, asked)) return read;
          unread.push(reading.outlet);
          doubts.set(name, `it reads as off, but ${describeUnread(node)}`);
          return null;
        },
      };
      return { ...known, device: wary };
    };
  return {
    journal,
    findings,
    readings,
    controls,
    late,
    unanswered,
    readAsOff,
    noteJudged: (node) => write(deps, { node, action: "status", isJudged: true }),
    obeyedAt,
    noteIfRanOn,
    requested: new Map(),
    deserted: new Map(),
    underWay,
    shotAt: () => (shots.underWay > 0 ? now() : shots.endedAt),
    unrecorded,
    isKeptOff,
    keepOff,
    async power(order, cause) {
      const { node, action } = order;
      await Promise.all([recalled, wishes.recalled, restored]);
      const isClustersShot = action === "off" && cause === undefined;
      const cleared = isClustersShot ? await unrecorded.clear(node) : order.until;
      if (cleared === null) return sleep(HELD_PAUSE_MS, { attempts: [], askedAt: null, trouble: "" });
      const until = Math.min(order.until, cleared);
      if (action === "on" && cause === undefined) await controls.awaitLanding(order.outlets);
      // A revision may drop a device during the queries.
      const targets = () => order.outlets.filter((each) => action === "off" && device(each.device) !== null);
      await Promise.all(targets().map((outlet) => readFirst(node, outlet)));
      const isBarred = cause === undefined && targets().some((outlet) => readings.lacks(node, outlet));
      if (action === "off" && !isBarred) {
        await Promise.all(targets().map((outlet) => controls.prepare(node, outlet, device(outlet.device)!)));
        if (now() > until || (isClustersShot && unrecorded.forbids(node)))
          return { attempts: [], askedAt: null, trouble: "" };
      }
      noteIfRanOn(node);
      // The earlier readings are on record, and may be of settings that were corrected for this test.
      if (order.isTest && action === "off") offSince.delete(node);
      // Only an operator's "on" may end the doubt about an outlet (F10).
      const isLeftOff = (outlet: Outlet): boolean =>
        action === "on" && cause === undefined && findings.of(node, outlet) === "off";
      const outlets = order.outlets.filter((outlet) => !isLeftOff(outlet));
      if (outlets.length === 0) return { attempts: [], askedAt: null, trouble: "" };
      if (action === "on" && cause === undefined && staysOff(node)) {
        log.info({ node }, `${node} is not switched on again, because an operator has switched it off`);
        return { attempts: [], askedAt: null, trouble: "" };
      }
      // The tries for a BMC that starts can outlast a revision.
      const isUnwanted =
        !switchesOn(document()) ||
        !document()?.nodes.some(({ name, power }) => name === node && power?.length);
      if (action === "on" && cause === undefined && isUnwanted)
        return { attempts: [], askedAt: null, trouble: "" };
      const where = outlets.map((each) => `${each.device} (${each.outlet})`).join(", ");
      // Queries are repeated for as long as a proof is missing.
      const level = action === "status" ? "debug" : "warn";
      log[level]({ node, action, ...cause }, `power ${action} of ${node} is asked of ${where}`);
      const doubts = new Map<string, string>();
      const unread: Outlet[] = [];
      const sent: Outlet[] = [];
      const asked = document();
      const beganAt = now();
      const isUnreadOff = (): boolean => outlets.every((each) => includes(unread, each));
      const troubleOf = (attempts: readonly FenceAttempt[] = []): string =>
        [...new Set(attempts.filter(({ accepted }) => !accepted).map((each) => each.device))]
          .map(
            (name) =>
              `${name}: ${doubts.get(name) ?? device(name)?.device.trouble() ?? "the command failed"}`,
          )
          .join("; ");
      const incarnation = deps.incarnationOf?.(node);
      const targetBoot = outlets.every(hasOwnBoot) ? deps.bootOf?.(node) : undefined;
      const doubted = outlets.filter((outlet) => isDoubt(findings.of(node, outlet)));
      const key = keyOfOrder(node, action, cause?.by);
      underWay.push(key);
      if (action === "off") shots.underWay += 1;
      if (action === "off" && order.isTest) late.forget(node);
      const shot =
        action === "off" && !order.isTest
          ? late.watch({ node, outlets, incarnation, targetBoot })
          : undefined;
      const { attempts, askedAt } = await carryOut(
        {
          device: against({
            node,
            isTest: order.isTest === true,
            isOperators: cause !== undefined,
            isForced: order.isForced === true,
            isBarred,
            doubts,
            sent,
            unread,
            shot,
            wereRead: outlets.filter((each) => !readings.lacks(node, each)),
          }),
          now,
          sleep,
          journal: async (line: { readonly outcome?: readonly FenceAttempt[]; readonly off?: boolean }) => {
            // These would push the shots out of the part of the journal that is read.
            if (action === "status" && !line.off) return;
            await write(deps, {
              ...line,
              ...cause,
              ...((line.off || isUnreadOff()) && { incarnation, targetBoot, outlets }),
              ...(action === "off" && doubted.length > 0 && { doubted }),
              trouble: troubleOf(line.outcome) || undefined,
            });
          },
        },
        // Queries need no window, and the next level must not wait for another.
        { ...order, outlets, until: isBarred ? Number.MAX_SAFE_INTEGER : until },
      );
      underWay.splice(underWay.indexOf(key), 1);
      if (action === "off") [shots.underWay, shots.endedAt] = [shots.underWay - 1, now()];
      if (action === "off" && askedAt !== null && incarnation !== undefined)
        readAsOff.set(node, { node, incarnation, attempts });
      if (action === "off" && askedAt !== null && cause !== undefined) obeyedAt.set(node, now());
      findings.noteShot(
        node,
        attempts.filter((each) => includes(sent, each)),
        (deps.heardAt?.(node) ?? Number.NEGATIVE_INFINITY) > beganAt,
        asked,
      );
      // A prompt "off" after a command that has timed out may mean that only its reply was lost.
      shot?.end(
        askedAt === null && !isUnreadOff() ? null : Math.min(askedAt ?? now(), now() - LATE_MS) - beganAt,
      );
      const before = readingsOf(node);
      const isNew = !before.some((each) => isDeepStrictEqual(each.outlets, outlets));
      const isOff = askedAt !== null || isUnreadOff();
      if (action !== "on" && isOff && incarnation !== undefined && isNew)
        offSince.set(node, [...before, { incarnation, targetBoot, outlets, at: now() }]);
      const trouble = troubleOf(attempts);
      if (attempts.some(({ accepted }) => accepted)) unanswered.delete(node);
      else if (attempts.length > 0) unanswered.set(node, { devices: trouble, at: now() });
      const off = action === "on" ? "" : askedAt === null ? ": not read as off" : ": read as off";
      log[askedAt === null ? level : "warn"](
        { node, action, attempts },
        `power ${action} of ${node} was asked${off}${trouble && ` (${trouble})`}`,
      );
      await Promise.all([findings.saved, askedAt === null && late.saved]);
      return { attempts, askedAt, trouble };
    },
  };
}

async function write({ journal, log, wallClock }: PowerDeps, line: object): Promise<void> {
  try {
    // With "as", the write returns when it is durable.
    await appendFile(journal, `${JSON.stringify({ at: wallClock(), boot: bootId(), ...line })}\n`, {
      flag: "as",
      mode: 0o600,
    });
  } catch (error) {
    log.warn(`the journal of shots cannot be written, so no node is fenced: ${messageOf(error)}`);
    throw error;
  }
}
