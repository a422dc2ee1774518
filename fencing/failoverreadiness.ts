/**
 * Failover readiness: whether the cluster would survive the failure of any one node, and if not, why. It uses
 * this node's current view.
 */
import type { Millis, NodeId } from "../consensus/core/types.ts";
import { describeUntested } from "../consensus/ledger/shots.ts";
import { strictMajority } from "./arbitration.ts";
import { RISK_SENTENCE } from "./jeopardy.ts";
import type { Verdict } from "./types.ts";

export interface NodeFacts {
  readonly name: NodeId;
  /** By the document or by the configuration in force. */
  readonly voter: boolean;
  /** Heard now; this node itself: always. */
  readonly heard: boolean;
  /** Its disk is certified, so it may vote (R13). */
  readonly counts: boolean;
  /** Why no peer stream to it comes about, though it is heard. It gets no log and gives no vote (K4). */
  readonly noStream?: string | null;
  /** Its watchdog is on record (R9). */
  readonly watchdog?: boolean;
  /** The nodes whose absence forbids a shot at it (F3). */
  readonly awayAndUntested?: readonly NodeId[];
  /** This node knows of as many recent shots at it as are allowed (F4). */
  readonly hasNoShotLeft?: boolean;
  /** The paths to it, including a serial line, and how many are live. For this node: 0 of 0. */
  readonly paths: number;
  readonly livePaths: number;
}

interface OtherFacts {
  readonly node: NodeId;
  readonly fit: boolean;
  /** Completes the sentence "beta ...". */
  readonly why: string;
  /**
   * The only objection is that the group has failed there. Placement ignores that if no other node is left.
   */
  readonly failed: boolean;
}

export interface GroupFacts {
  readonly name: string;
  /** Null: no node holds it. */
  readonly holder: NodeId | null;
  /** An operator has stopped it, or keeps it under maintenance: it is not expected to move. */
  readonly resting: boolean;
  readonly maintained?: boolean;
  /** It does not accept the proof `guard`. */
  readonly hard?: boolean;
  /** Why it does not work, though it runs; null: it does, as far as its checks tell. */
  readonly failing: string | null;
  /** What its holder does instead of serving it, and why; null: it serves, or is about to as planned. */
  readonly awaited: string | null;
  /** Every other node: whether it could take the group now. */
  readonly others: readonly OtherFacts[];
}

export interface DeviceFacts {
  readonly name: string;
  /** The node that it switches off, and in which of that node's levels, from 1 up. */
  readonly node: NodeId;
  readonly level: number;
  readonly outlet: string;
  /** When a status query was last answered, by the clock of `now`; null: never. */
  readonly answeredAt: Millis | null;
  /** Why the newest query failed, if it did, and when. */
  readonly trouble?: string;
  readonly failedAt?: Millis;
  /** The trouble is a finding about the outlet, and no fault of the device (F10). */
  readonly isDoubted?: boolean;
  /** That finding is only a shot or a test that has failed, so the next may work. */
  readonly isStillTried?: boolean;
}

/** An outlet whose newest query has failed on the node `from`. */
export interface PeerOutletFailure extends Pick<DeviceFacts, "name" | "node" | "level" | "failedAt"> {
  readonly from: NodeId;
  readonly trouble: string;
  /** A witness fires no shot, and may have to switch a node on (F9). */
  readonly isOfWitness?: boolean;
}

/** Facts that apply to a pair only. */
export interface PairFacts {
  readonly arbitration: {
    readonly acceptNonTransitiveRisk: boolean;
    /**
     * Targets configured, and how many each of the two reached in its newest round; absent: it has not said.
     */
    readonly targets: number;
    readonly reached: ReadonlyMap<NodeId, number>;
    /** Warnings about the targets, one sentence each. */
    readonly pings: readonly string[];
  } | null;
  /** Whether this node may go solo as far as its own disk goes; null: this node is not one of the two. */
  readonly eligible: Verdict | null;
  /** This node votes alone already. */
  readonly alone: boolean;
  /** The timeout that a node's watchdog would need to outlast its shot at the peer, if it has less. */
  readonly lackedTimeout?: (node: NodeId) => Millis | null;
}

export interface ReadinessFacts {
  readonly self: NodeId;
  /** The voter sets in force. A joint configuration has two, and each needs its own majority. */
  readonly halves: readonly (readonly NodeId[])[];
  /** A leader is known, so that things can be decided. */
  readonly led: boolean;
  readonly nodes: readonly NodeFacts[];
  readonly groups: readonly GroupFacts[];
  readonly devices: readonly DeviceFacts[];
  readonly peerOutlets?: readonly PeerOutletFailure[];
  /** Null unless exactly two nodes vote. */
  readonly pair: PairFacts | null;
  /** What serves on this machine without a lease (R15). */
  readonly foreign: readonly string[];
  /** Why this node can neither send nor receive; null if it can. */
  readonly cutOff: string | null;
  /** What else is wrong with this machine, or with a node's disk: a sentence each. */
  readonly troubles: readonly string[];
}

export interface Finding {
  /** bad: the next failure would not be survived. warn: an operator should check. */
  readonly level: "bad" | "warn";
  readonly text: string;
}
export interface FailoverReadiness {
  readonly survives: boolean;
  readonly sentence: string;
  /** Everything that was found, the worst first; empty: all is well. */
  readonly findings: readonly Finding[];
}

/** A device that has not answered for this long counts as unavailable. */
export const DEVICE_STALE_MS = 15 * 60_000;

/**
 * An obstacle to surviving the failure of `dead`. `of` continues "If alpha fails, ". `why` is the cause, or
 * empty if `of` includes it.
 */
interface Obstacle {
  readonly dead: NodeId;
  readonly of: string;
  readonly why: string;
}

/** Never throws. `now`: the clock of `answeredAt`. */
export function failoverReadinessOf(facts: ReadinessFacts, now: Millis): FailoverReadiness {
  const bad: string[] = [];
  if (facts.cutOff !== null) bad.push(capital(facts.cutOff));
  if (!facts.led) bad.push("Nothing can be decided now: no leader is known");
  for (const { name, holder, resting, failing, awaited } of facts.groups) {
    if (holder === null && !resting) bad.push(`Group ${name} is down now`);
    if (failing !== null) bad.push(`Group ${name} runs on ${holder} and does not work: ${failing}`);
    if (awaited !== null && !resting) bad.push(`Group ${name} does not work now: ${awaited}`);
  }
  const obstacles = facts.nodes
    .filter(({ heard }) => heard)
    .flatMap(({ name }) => obstaclesTo(facts, name, now));
  const sentences = [...bad, ...together(obstacles)];
  const findings: Finding[] = [
    ...sentences.map((text): Finding => ({ level: "bad", text })),
    ...warningsOf(facts, now).map((text): Finding => ({ level: "warn", text })),
  ];
  const survives = sentences.length === 0;
  return { survives, sentence: survives ? describeReady(facts) : (sentences[0] ?? ""), findings };
}

/** For phrases only: a node's name must keep its case. */
const capital = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}`;

function describeReady({ nodes, pair, groups }: ReadinessFacts): string {
  const names = nodes.filter(({ heard }) => heard).map(({ name }) => name);
  const maintained = groups.filter((group) => group.maintained).map(({ name }) => name);
  const which = maintained.length > 3 ? `${maintained.length} groups` : listed(maintained, "and");
  const except = which && `, except ${which} under maintenance`;
  const well = `Any one of ${listed(names, "and")} may fail: the cluster keeps serving${except}`;
  return pair?.arbitration?.acceptNonTransitiveRisk === true ? `${well}; but ${RISK_SENTENCE}` : well;
}

const listed = (names: readonly string[], conjunction: "and" | "or"): string =>
  names.length < 2 ? names.join() : `${names.slice(0, -1).join(", ")} ${conjunction} ${names.at(-1)}`;

/** Merges equal obstacles into one sentence. */
function together(obstacles: readonly Obstacle[]): string[] {
  const nodes = new Map<string, NodeId[]>();
  for (const { dead, of, why } of obstacles) {
    const text = why === "" ? of : `${of}: ${why}`;
    nodes.getOrInsert(text, []).push(dead);
  }
  return [...nodes].map(([text, names]) => `If ${listed(names, "or")} fails, ${text}`);
}

function obstaclesTo(facts: ReadinessFacts, dead: NodeId, now: Millis): Obstacle[] {
  const decided = undecided(facts, dead, now);
  return decided !== null ? [decided] : [...stranded(facts, dead), ...unfenced(facts, dead, now)];
}

/** Where a majority decides: the groups of `dead` that need a proof which nothing could give. */
function unfenced(facts: ReadinessFacts, dead: NodeId, now: Millis): Obstacle[] {
  if (facts.pair !== null && facts.nodes.some(({ name, voter }) => name === dead && voter)) return [];
  return facts.groups
    .filter(({ holder, hard, resting }) => holder === dead && hard === true && !resting)
    .flatMap(
      (group) =>
        withoutProof(
          facts,
          dead,
          `${group.name} ${mayStillWork(facts, dead, group) ? "may stay" : "stays"} down`,
          now,
        ) ??
        untested(facts, dead, `${group.name} stays down`) ??
        unarmed(facts, dead, group),
    );
}

function untested({ nodes }: ReadinessFacts, dead: NodeId, of: string): Obstacle | null {
  const { watchdog, awayAndUntested = [] } = nodes.find(({ name }) => name === dead)!;
  if (watchdog === true || awayAndUntested.length === 0) return null;
  return { dead, of, why: describeUntested(dead, awayAndUntested) };
}

/**
 * A device that has failed once is still tried. A query can fail for a cause on this node alone, which is open until
 * the other successors report theirs.
 */
function mayStillWork(
  { self, devices, peerOutlets = [] }: ReadinessFacts,
  dead: NodeId,
  group: GroupFacts,
): boolean {
  const own = devices.filter(({ node }) => node === dead);
  const isTried = (level: number): boolean =>
    own.every((each) => each.level !== level || each.trouble === undefined || each.isStillTried);
  if (own.some(({ level, isStillTried }) => isStillTried && isTried(level))) return true;
  const hasFailed = (from: NodeId): boolean =>
    peerOutlets.some((each) => each.from === from && each.node === dead);
  return (
    own.some(({ trouble, isDoubted }) => trouble !== undefined && !isDoubted) &&
    group.others.some(({ node, fit }) => fit && node !== self && !hasFailed(node))
  );
}

const isSameOutlet = (a: DeviceFacts, b: PeerOutletFailure): boolean =>
  a.name === b.name && a.node === b.node && a.level === b.level;

/** The possible successors, if none can use a level of `dead`. One that cannot passes its Claim on (F2). */
function unarmed(
  { nodes, devices, peerOutlets = [] }: ReadinessFacts,
  dead: NodeId,
  group: GroupFacts,
): Obstacle[] {
  if (nodes.some(({ name, watchdog }) => name === dead && watchdog === true)) return [];
  const outlets = devices.filter(({ node }) => node === dead);
  const successors = group.others.filter(({ fit }) => fit);
  const obstacles = successors.flatMap(({ node }) => {
    const failing = peerOutlets.filter(
      (each) => each.from === node && outlets.some((outlet) => isSameOutlet(outlet, each)),
    );
    if (!outlets.every(({ level }) => failing.some((each) => each.level === level))) return [];
    const causes = failing.map(({ name, trouble }) => `${name}: ${trouble}`).join("; ");
    return {
      dead,
      of: `${group.name} may stay down`,
      why: `${node} may be its successor, and cannot switch ${dead} off (${causes})`,
    };
  });
  return obstacles.length === successors.length ? obstacles : [];
}

/** Why nothing could be decided without `dead`; null when it could. */
function undecided(facts: ReadinessFacts, dead: NodeId, now: Millis): Obstacle | null {
  const { nodes, pair } = facts;
  const voters = nodes.filter(({ voter }) => voter);
  if (!voters.some(({ name }) => name === dead)) return null;
  const nothing = "nothing is taken over";
  if (voters.length === 1) return { dead, of: nothing, why: "it is the only node that votes" };
  if (voters.length === 2 && pair !== null) {
    const survivor = voters.find(({ name }) => name !== dead);
    return survivor === undefined ? null : unproven(facts, pair, dead, survivor, now);
  }
  for (const half of facts.halves) {
    const why = minority(voters, half, dead);
    if (why !== null) return { dead, of: "nothing can be decided", why };
  }
  return null;
}

/** Why those of `half` that really vote are no majority without `dead`; null when they are. */
function minority(voters: readonly NodeFacts[], half: readonly NodeId[], dead: NodeId): string | null {
  if (half.length === 1 && half[0] === dead) return "it is the only node that votes";
  const own = voters.filter(({ name }) => half.includes(name));
  const left = own.filter((each) => each.heard && each.counts && !each.noStream && each.name !== dead).length;
  const needed = strictMajority(half.length);
  if (left >= needed) return null;
  const away = own.filter(({ heard }) => !heard).map(({ name }) => name);
  const apart = own.filter(({ noStream }) => noStream);
  const mute = own
    .filter(({ heard, counts, noStream }) => heard && !counts && !noStream)
    .map(({ name }) => name);
  const because = [
    ...(away.length === 0 ? [] : [`${listed(away, "and")} ${away.length === 1 ? "is" : "are"} away already`]),
    ...apart.map(describeNoStream),
    ...(mute.length === 0 ? [] : [`the disk of ${listed(mute, "and")} does not count`]),
  ];
  return [`${left} of ${half.length} voters would be left, and ${needed} are needed`, ...because].join("; ");
}

const describeNoStream = ({ name, noStream }: NodeFacts): string =>
  `there is no peer stream to ${name} (${noStream})`;

/** Two voters: why `survivor` could not go solo without `dead`. */
function unproven(
  facts: ReadinessFacts,
  { arbitration, eligible, alone, lackedTimeout }: PairFacts,
  dead: NodeId,
  survivor: NodeFacts,
  now: Millis,
): Obstacle | null {
  const { self } = facts;
  const of = `${survivor.name} takes nothing over`;
  if (alone && dead !== self) return null; // A solo node decides without its peer.
  if (alone)
    return { dead, of: "nothing is taken over", why: `it votes alone until ${survivor.name} has caught up` };
  if (!survivor.heard) return { dead, of: "nothing is taken over", why: `${survivor.name} is away already` };
  if (survivor.noStream) return { dead, of, why: describeNoStream(survivor) };
  if (!survivor.counts)
    return { dead, of: "nothing is taken over", why: `the disk of ${survivor.name} does not count` };
  if (arbitration === null) {
    const why = "the document has no arbitration, so it could not tell whether it is itself cut off";
    return { dead, of, why };
  }
  const reached = arbitration.reached.get(survivor.name);
  const needed = strictMajority(arbitration.targets);
  if (reached !== undefined && reached < needed) {
    const why = `it reaches ${reached} of ${arbitration.targets} ping targets, and ${needed} are needed`;
    return { dead, of, why };
  }
  if (survivor.name === self && eligible?.ok === false) return { dead, of, why: eligible.reason };
  if (arbitration.acceptNonTransitiveRisk) return null;
  if (survivor.watchdog === true && facts.devices.every(({ node }) => node !== dead))
    return { dead, of, why: "its own watchdog resets it when it loses its peer" };
  const lacked = lackedTimeout?.(survivor.name) ?? null;
  if (lacked !== null) {
    const remedy = `remove it, or give it a timeout of ${Math.ceil(lacked / 1000)}s`;
    const why = `its own watchdog can reset it before its turn to switch ${dead} off; ${remedy}`;
    return { dead, of: `${survivor.name} may take nothing over`, why };
  }
  // A node with a watchdog does not outlast the wait for its peer's.
  const nodes = survivor.watchdog ? facts.nodes.map((each) => ({ ...each, watchdog: false })) : facts.nodes;
  return withoutProof({ ...facts, nodes }, dead, of, now) ?? untested(facts, dead, of);
}

/** Why neither a watchdog nor a device could prove that `dead` has stopped; null when one could. */
function withoutProof(
  { self, nodes, devices }: ReadinessFacts,
  dead: NodeId,
  of: string,
  now: Millis,
): Obstacle | null {
  if (nodes.some(({ name, watchdog }) => name === dead && watchdog === true)) return null;
  const able = devices.filter(({ node }) => node === dead);
  if (able.length === 0) {
    const unconfirmed = `${of} until an operator confirms it (leasehold fence confirm ${dead})`;
    return { dead, of: unconfirmed, why: `no fence device switches ${dead} off` };
  }
  if (nodes.some(({ name, hasNoShotLeft }) => name === dead && hasNoShotLeft)) {
    const why = `${dead} was shot at three times in ten minutes, and gets no further shot yet`;
    return { dead, of, why: `${why}; to allow one, run leasehold restart NODE for each other node` };
  }
  const levels = new Set(able.map(({ level }) => level));
  const whole = (level: number): boolean =>
    able.every((device) => device.level !== level || isFresh(device, now));
  if ([...levels].some(whole)) return null;
  const silent = able.filter((device) => !isFresh(device, now));
  const names = listed([...new Set(silent.map(({ name }) => name))], "and");
  if (silent.every(({ answeredAt, trouble }) => answeredAt === null && trouble === undefined))
    return { dead, of: `${of} unless ${names} can switch it off`, why: "the first query has not ended yet" };
  const causes = silent.map(
    (device) => `${device.name} ${faultOf(device, now, device.node === self ? "" : ` on ${self}`)}`,
  );
  return { dead, of, why: [...new Set(causes)].join("; ") };
}

/** Continues the name of a device that is not fresh. `where` follows "fails". */
function faultOf({ answeredAt, trouble, isDoubted }: DeviceFacts, now: Millis, where: string): string {
  if (trouble !== undefined) return `${isDoubted ? "is not trusted" : `fails${where}`}: ${trouble}`;
  if (answeredAt === null) return "has not answered yet";
  return `has not answered for ${Math.round((now - answeredAt) / 60_000)} minutes`;
}

/** A failure is listed until the next query, also if its cause is mended. */
const ageOf = ({ failedAt }: Pick<DeviceFacts, "failedAt">, now: Millis): string =>
  failedAt === undefined ? "" : ` (asked ${Math.round((now - failedAt) / 1000)} s ago)`;

const isFresh = ({ answeredAt, trouble }: DeviceFacts, now: Millis): boolean =>
  trouble === undefined && answeredAt !== null && now - answeredAt < DEVICE_STALE_MS;

/** Groups of `dead` that no other node could take, or none where they have not failed. */
function stranded({ groups }: ReadinessFacts, dead: NodeId): Obstacle[] {
  return groups
    .filter(({ holder, resting }) => holder === dead && !resting)
    .filter(({ others }) => !others.some(({ node, fit }) => fit && node !== dead))
    .map(({ name, others }) => {
      const left = others.filter(({ node }) => node !== dead);
      const again = left.filter(({ failed }) => failed).map(({ node }) => node);
      if (again.length > 0)
        return { dead, of: `${name} is tried again on ${listed(again, "or")}, where it has failed`, why: "" };
      const reasons = left.map(({ node, why }) => `${node} ${why}`);
      const why = reasons.length === 0 ? "there is no other node" : reasons.join("; ");
      return { dead, of: `${name} stays down`, why };
    });
}

/** Problems that an operator should fix before the next failure. */
function warningsOf(facts: ReadinessFacts, now: Millis): string[] {
  const { nodes, devices, peerOutlets = [], pair, foreign, troubles } = facts;
  const found: string[] = [...troubles];
  for (const { name, heard } of nodes) if (!heard) found.push(`${name} is away`);
  if (pair?.arbitration?.acceptNonTransitiveRisk === true) found.push(RISK_SENTENCE);
  found.push(...(pair?.arbitration?.pings ?? []));
  for (const device of devices) {
    if (isFresh(device, now)) continue;
    const state = faultOf(device, now, "") + ageOf(device, now);
    found.push(`fence device ${device.name}, which switches ${device.node} off, ${state}`);
  }
  // What fails here too has been said above.
  const elsewhere = peerOutlets.filter((each) =>
    devices.some((own) => isSameOutlet(own, each) && isFresh(own, now)),
  );
  // The outlets of one device often fail alike, and get one line.
  const alike = new Map(
    elsewhere.map((each) => [`fence device ${each.name} fails on ${each.from}: ${each.trouble}`, each]),
  );
  const ofWitness = ". If a node fails just after its shot, this witness cannot switch the target on again";
  for (const [text, failure] of alike)
    found.push(text + ageOf(failure, now) + (failure.isOfWitness ? ofWitness : ""));
  for (const { name, paths, livePaths, heard } of nodes) {
    if (!heard || paths === 0) continue;
    if (paths === 1)
      found.push(`${name} is heard by one path only: a fault of that network looks like a fault of the node`);
    else if (livePaths < paths) found.push(`${name} is heard by ${livePaths} of ${paths} paths`);
  }
  found.push(...foreign);
  return found;
}
