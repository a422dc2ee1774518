/**
 * Restarts from and to 0.5.0 and before. Those daemons hand over whatever the gap may be, so the newer process does
 * their part, through the API.
 */
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Logger } from "pino";
import type { StatusReply } from "../../api/messages.ts";
import type { ClusterClient } from "../../client/cluster.ts";
import { checkCluster } from "../../configuration/cluster.ts";
import type { NodeFile } from "../../configuration/node.ts";
import { runningVersion } from "../../configuration/running.ts";
import { parseYaml } from "../../configuration/yaml.ts";
import type { Millis } from "../../consensus/core/types.ts";
import { PHRASES } from "../../consensus/ledger/causes.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { LeaseholdError } from "../../errors.ts";
import { HARD_PROOFS } from "../../fencing/jeopardy.ts";
import type { Identity } from "../../identity/identity.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { ResourceRecords } from "../../services/agents/resources/records.ts";
import { DETOUR, FAILBACK } from "../../services/placement/place.ts";
import type { HandedOver } from "../../services/types.ts";
import { list } from "../operations/names.ts";
import { unreachedPeers } from "./connections.ts";
import { type Away, type Move, moveAll, returnsOf } from "./detour.ts";
import { expectedGap, foreignShare, typicalOf } from "./estimate.ts";
import { describeHeldBack, outlastsGrace } from "./hazards.ts";
import { type Readiness, UNPLANNED, type Unfinished } from "./nextprocess.ts";
import { describeForfeit, describeGap, fits, MARGIN } from "./plan.ts";
import { timeSync } from "./preconditions.ts";
import { differenceOf, settingsOf } from "./settings.ts";
import { LEADER_MS, turnOf } from "./turn.ts";
import { untriedGroupsOf } from "./untriedgroups.ts";

type OwnMeasures = Pick<Readiness, "rehearsal" | "listing">;

const socketOf = ({ runtime }: Pick<NodeFile, "runtime">): string => join(runtime, "api.sock");

/** Such a daemon waits 20 s for its next process, and the moves need some of that. */
const TURN_WAIT_MS: Millis = 10_000;
const TURN_TTL_MS: Millis = 20_000;

/**
 * Does what `Restarts` does before a handover, for a previous process that does not. Throws LeaseholdError
 * "refused" if the restart would cost a group. That daemon then keeps running, and says why.
 */
export async function planForPrevious(
  file: NodeFile,
  identity: Identity,
  measures: OwnMeasures,
  log: Logger,
): Promise<Unfinished> {
  // A daemon does not load its client library otherwise.
  const [{ connectCluster }, { Wire }, { LEASES }] = await Promise.all([
    import("../../client/cluster.ts"),
    import("../../client/wire.ts"),
    import("../../api/methods.ts"),
  ]);
  const cluster = connectCluster(`unix:${socketOf(file)}`);
  const wire = new Wire(`unix:${socketOf(file)}`, null);
  const turn = turnOf(file.node);
  const acquire = (waitMs: Millis) =>
    wire.unary(LEASES.acquire, { ...turn, ttlMs: TURN_TTL_MS, waitMs }, { timeoutMs: waitMs + LEADER_MS });
  let token: string | null = null;
  try {
    const status = await cluster.status();
    const own = settingsOf(file, null);
    const difference = differenceOf(
      own,
      { ...own, cluster: status.cluster, node: status.node },
      file.secrets,
    );
    if (difference !== null) throw new LeaseholdError("refused", difference);
    if (status.pair?.phase === "apart" && status.pair.eligible)
      throw new LeaseholdError("refused", describeForfeit(file.node, status.pair.peer));
    // A node without a session holds nothing, and must be able to load a corrected file.
    if (status.session.validForMs <= 0) return UNPLANNED;
    const heldBack = await heldBackIn(cluster, status);
    if (heldBack !== undefined) throw new LeaseholdError("refused", describeHeldBack(file.node, heldBack));
    const unreached = await unreachedPeers(file, identity, status);
    if (unreached.length > 0)
      throw new LeaseholdError(
        "refused",
        `no new connection to ${list(unreached)} comes about on TCP ${file.cluster.ports.peer}; ` +
          "check the firewall and this node's keys, and reload again",
      );
    const taken = await acquire(TURN_WAIT_MS);
    if (!taken.acquired)
      throw new LeaseholdError("refused", "another node is restarting; reload again afterwards");
    token = taken.token;
    const commit = await typicalOf(async () => {
      const askedAt = bootNow();
      await acquire(0);
      return bootNow() - askedAt;
    });
    const unfinished = await giveWay(cluster, file, { ...measures, commit }, log);
    // The first release would start a second process for the announcement.
    if (runningVersion(file.runtime) !== null) await announce(cluster, file.node);
    token = null;
    return unfinished;
  } finally {
    if (token !== null)
      await wire.unary(LEASES.release, { ...turn, token }, { timeoutMs: LEADER_MS }).catch(() => {});
    cluster.close();
    wire.close();
  }
}

async function giveWay(
  cluster: ClusterClient,
  file: NodeFile,
  measures: OwnMeasures & { readonly commit: Millis },
  log: Logger,
): Promise<Unfinished> {
  const { status, ttl } = await statusWithTtl(cluster, file.cluster.document.timing.ttl);
  const { node: self, groups } = status;
  const held = groups.filter(({ holder }) => holder === self);
  const membersOf = (of: typeof groups): number => of.reduce((sum, { parts }) => sum + parts.length, 0);
  const services = held.flatMap(({ parts }) => parts).filter(({ type }) => type !== "address").length;
  const size = { members: membersOf(groups), groups: held.length, served: membersOf(held), services };
  const sync = await timeSync(file.data);
  const listing = foreignShare(measures.listing, size);
  const expected = expectedGap({
    ...measures,
    ...size,
    listing,
    sync,
    loading: 0,
    election: 0,
    opensAhead: false,
  });
  const busy = held.find((group) => hasOperation(group, file.runtime));
  if (busy !== undefined)
    throw new LeaseholdError(
      "refused",
      `${busy.name} is ${busy.state}, and must not be cut short; reload afterwards`,
    );
  // After a change to a shorter TTL, this process could not adopt in time (N1).
  if (held.length > 0 && status.members.some(({ name, ready }) => name === self && !ready))
    throw new LeaseholdError(
      "refused",
      `${self} is not ready for the newest revision yet; reload afterwards`,
    );
  const specs = services === 0 ? [] : (await documentInForce(cluster)).groups;
  const untried = await untriedGroupsOf(
    specs.filter((spec) => held.some(({ name }) => name === spec.name)),
    file.runtime,
  );
  const afterMoving = async (moved: typeof held, reason: string): Promise<Unfinished> => ({
    ...UNPLANNED,
    expected,
    away: moved.length === 0 ? [] : await moveAway(cluster, file, { ...status, groups: moved }, reason, log),
  });
  if (ttl <= 0 || fits(expected, ttl))
    return afterMoving(
      held.filter(({ name }) => untried.includes(name)),
      UNTRIED,
    );
  const refusal = (why: string): LeaseholdError => refusalFor(describeGap(expected, ttl), why);
  const document = await documentInForce(cluster);
  const starved = document.nodes.filter(
    ({ name, watchdog }) =>
      watchdog !== undefined && MARGIN * expected > watchdog.timeout && (name === self || needsVote(status)),
  );
  if (starved.length > 0)
    throw refusal(`the watchdog might reset ${list(starved.map(({ name }) => name))} meanwhile`);
  const isFenced = document.nodes.some(({ name, power }) => name === self && power !== undefined);
  if (status.pair != null && isFenced && outlastsGrace(MARGIN * expected, document.timing.suspectAfter, true))
    throw refusal(`${status.pair.peer} might switch ${self} off meanwhile`);
  if (needsVote(status) && !servesOn(status, document) && groups.some(({ holder }) => holder !== ""))
    throw refusal(`the other nodes have no majority without ${self}`);
  return afterMoving(held, describeGap(expected, ttl));
}

const UNTRIED = "only a new start shows whether all the work of a member ends with the lease";

const refusalFor = (reason: string, why: string): LeaseholdError =>
  new LeaseholdError(
    "refused",
    `${reason}; ${why}. When an interruption suits you, run \`systemctl restart leaseholdd\``,
  );

/** Moves all of these groups, or none. */
async function moveAway(
  cluster: ClusterClient,
  file: NodeFile,
  { node: self, groups: held, applied }: StatusReply,
  reason: string,
  log: Logger,
): Promise<Away[]> {
  const away: Away[] = [];
  const refusal = (why: string): LeaseholdError => refusalFor(reason, why);
  const kept = held.find(({ maintained }) => maintained !== "");
  if (kept !== undefined) throw refusal(`${kept.name} cannot move (it is under maintenance)`);
  const ailing = held.find(({ trouble }) => trouble !== "");
  if (ailing !== undefined) throw refusal(`${ailing.name} cannot move (${ailing.trouble})`);
  const names = list(held.map(({ name }) => name));
  log.info(`${reason}, so ${self} first moves ${names}`);
  // That daemon kills this process after 20 s, and the moves go on.
  const unfinishedMoves =
    `${self} began to move ${names} for the restart, and the running daemon did not wait for that. Reload again, ` +
    `and then bring each group back: leasehold move GROUP ${self}`;
  noteOutcome(file.runtime, unfinishedMoves, "restart-unfinished");
  const move: Move = (request) => cluster.move(request, () => {});
  const requestId = `${DETOUR}${self}-${applied}`;
  const toFittest: Move = async ({ group }) => {
    const { candidates } = await cluster.explain(group);
    const to = candidates.find(({ node, eligible }) => eligible && node !== self)?.node;
    const reasons = candidates.flatMap(({ node, reason }) => (node === self ? [] : `${node} ${reason}`));
    if (to === undefined) return { ok: false, text: reasons.join(", ") || "there is no other node" };
    const outcome = await move({ group, to, requestId });
    if (outcome.ok) away.push({ group, to, requestId, returnId: `${FAILBACK}after-${requestId}` });
    return outcome;
  };
  const [failure] = await moveAll(
    toFittest,
    held.map(({ name }) => ({ group: name, to: "", requestId })),
  );
  if (failure === undefined) return away;
  await moveAll(move, returnsOf(away, self));
  throw refusal(`${failure[0]} cannot move (${failure[1]})`);
}

/** A group that this node keeps from the others (X3). That release tells the cause only by a fixed phrase. */
async function heldBackIn(
  cluster: ClusterClient,
  { node, members, groups }: StatusReply,
): Promise<string | undefined> {
  const reason = members.find(({ name }) => name === node)?.reason ?? "";
  if (!reason.includes(PHRASES["found-active"])) return undefined;
  const hard = (await documentInForce(cluster)).groups.filter(({ proofs }) => proofs === "hard");
  return groups.find(
    ({ name, stopped }) =>
      stopped === "" && reason.includes(` ${name} (`) && hard.some((spec) => spec.name === name),
  )?.name;
}

/** A stop, or the start of an agent or a unit. A starting command is adopted. */
function hasOperation(
  { name, state, parts, maintained }: StatusReply["groups"][number],
  runtime: string,
): boolean {
  // A member that is down under maintenance is "restarting" too. Only a resource's record tells the two apart.
  const isDown = (part: (typeof parts)[number]): boolean =>
    maintained !== "" &&
    part.state === "restarting" &&
    (new ResourceRecords(runtime).get(`${name}.${part.name}`)?.phase ?? "up") === "up";
  const isStarting = (part: (typeof parts)[number]): boolean =>
    /^(re)?starting$/.test(part.state) && !["address", "command"].includes(part.type) && !isDown(part);
  return state === "stopping" || parts.some(isStarting);
}

/** That release keeps a failed monitor only in memory, and a crash of this process must not forget it (X1). */
export function recordFailures({ groups }: HandedOver, runtime: string): void {
  const down = groups.flatMap(({ spec, members }) =>
    members.flatMap(({ name, up }) => (up ? [] : `${spec.name}.${name}`)),
  );
  if (down.length === 0) return;
  const records = new ResourceRecords(runtime);
  for (const record of records.all())
    if (down.includes(record.spec.name) && record.phase === "up" && record.failure === undefined)
      records.put({ ...record, failure: "it had failed before the restart" });
}

const SAMPLES = 5;

/**
 * The status has no TTL, and the `written` one of this node's file may be outdated. The time that is left of the
 * session is at most 30% short of it.
 */
async function statusWithTtl(
  cluster: ClusterClient,
  written: Millis,
): Promise<{ status: StatusReply; ttl: Millis }> {
  let status = await cluster.status();
  let ttl = status.session.validForMs;
  for (let sample = 1; sample < SAMPLES; sample++) {
    await sleep(ttl / 20);
    status = await cluster.status();
    ttl = Math.max(ttl, status.session.validForMs);
  }
  return { status, ttl: ttl >= 0.7 * written ? Math.max(ttl, written) : ttl };
}

function needsVote({ node, members }: StatusReply): boolean {
  const voters = members.filter(({ voter }) => voter);
  return 2 * voters.filter(({ name, alive }) => alive && name !== node).length <= voters.length;
}

/** Whether every possible holder serves on without its peer, in jeopardy. Only the voters of a pair can. */
const servesOn = ({ pair }: StatusReply, { groups, nodes }: ClusterDocument): boolean =>
  pair?.gate === true &&
  nodes.every(({ voter }) => voter) &&
  groups.every(({ accepts }) => accepts.every((kind) => kind === "never-held" || HARD_PROOFS.includes(kind)));

/** This node's file may be outdated. */
async function documentInForce(cluster: ClusterClient): Promise<ClusterDocument> {
  const { yaml, revision } = await cluster.document(0);
  return checkCluster(parseYaml(`revision ${revision}`, yaml), new Map()).document;
}

/** Puts the restart into the log (H5). The first step comes once it is there. */
function announce(cluster: ClusterClient, node: string): Promise<unknown> {
  const request = { node, requestId: randomUUID(), by: "a reload" };
  const recorded = new Promise((resolve) => cluster.restart(request, resolve).catch(resolve));
  return Promise.race([recorded, sleep(LEADER_MS, null, { ref: false })]);
}

/**
 * An older daemon tells nobody what became of a reload, so the package's script reads it from this file. Never
 * throws: the log has the text too.
 */
export function noteOutcome(runtime: string | null, text: string, name = "restart-outcome"): void {
  try {
    if (runtime !== null) writeFileSync(join(runtime, name), `${text}\n`);
  } catch {
    // The script then waits in vain, and says so.
  }
}

const COMMAND = fileURLToPath(new URL("../../cli/main.js", import.meta.url));
const STATUS_BYTES_MAX = 64 << 20;
const RETURN_TRIES = 20;
const RETURN_PAUSE_MS: Millis = 500;

/**
 * Takes groups back for a next process that does not. The files of this build are gone by now, so this runs the
 * command that is installed.
 */
export async function takeBackForNext(
  file: Pick<NodeFile, "node" | "runtime">,
  away: readonly Away[],
  log: Pick<Logger, "info" | "warn">,
): Promise<void> {
  const run = (...words: string[]): Promise<{ readonly ok: boolean; readonly output: string }> =>
    new Promise((resolve) => {
      const argv = [COMMAND, "--socket", socketOf(file), ...words];
      execFile(process.execPath, argv, { maxBuffer: STATUS_BYTES_MAX }, (error, output) =>
        resolve({ ok: error === null, output }),
      );
    });
  // The node is not ready at once.
  let tries = RETURN_TRIES;
  for (const { group, to } of away) {
    const holder = holderIn((await run("status", "--json")).output, group);
    if (holder !== null && holder !== to) {
      log.info(`${group} was moved away for the restart, and has gone on to ${holder} since`);
      continue;
    }
    let outcome = await run("move", group, file.node);
    while (!outcome.ok && --tries > 0)
      outcome = await sleep(RETURN_PAUSE_MS).then(() => run("move", group, file.node));
    const why = outcome.output.trim().split("\n").at(-1) || "the daemon does not answer";
    if (outcome.ok) log.info(`${group} was moved away for the restart, and is back`);
    else log.warn(`${group} was moved away for the restart, and is not back: ${why}`);
  }
}

/** Null if the daemon has not answered, or the group has no holder. */
function holderIn(status: string, group: string): string | null {
  try {
    const { groups } = JSON.parse(status) as Pick<StatusReply, "groups">;
    return groups.find(({ name }) => name === group)?.holder || null;
  } catch {
    return null;
  }
}
