/**
 * Reloads the holder's daemon again and again while a client asks for the address every millisecond. The second
 * half runs beside two busy loops. The holder also has a group with hard proofs, so a mistake would cost a shot.
 * With a voter away, the holder and the other node take turns, and each needs the other's echoes (H7).
 */
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import type { ProfileName } from "../configuration/profiles.ts";
import { Cluster } from "../test/lab/cluster.ts";
import { revise } from "../test/lab/macmoves.ts";
import { startProber } from "../test/lab/probing.ts";
import { type Reload, reloadAndRead } from "../test/lab/reloads.ts";
import { until } from "../test/lab/shell.ts";

export interface ReloadSeries {
  readonly reloads: number;
  readonly in_place: number;
  readonly moved: number;
  /** Reloads that did not happen, because they would have had a cost. */
  readonly waited: number;
  /** Reloads during which a lease was lost, by the daemon's own word or by the proof of a later grant. */
  readonly lost: number;
  readonly shots: number;
  /** Sorted, in ms. */
  readonly gaps: readonly number[];
  readonly gap_to_expected_max: number;
  readonly silence_ms_max: number;
  readonly dual_active_ms: number;
  readonly prober_paused_ms_max: number;
}

export interface Reloads {
  readonly quiet: ReloadSeries;
  readonly busy: ReloadSeries;
}

export interface ReloadOptions {
  readonly profile: ProfileName;
  readonly runs: number;
  readonly addresses: number;
  readonly isVoterAway: boolean;
}

const HOLDER = "alpha";
const OTHER = "beta";
const AWAY = "gamma";
const ADDRESSES_PER_GROUP = 50;
const SETTLED_MS = 180_000;
const RELOAD_MS_MAX = 20_000;

export async function measureReloads(
  { profile, runs, addresses, isVoterAway }: ReloadOptions,
  note: (text: string) => void,
): Promise<Reloads> {
  const cluster = await Cluster.raise({ profile, device: "lab" });
  try {
    await addGroups(cluster, addresses);
    if (isVoterAway) await cluster.end(AWAY);
    const quiet = await reloadOften(cluster, Math.ceil(runs / 2), isVoterAway, note);
    note(describe(`${profile}, quiet`, quiet));
    const loops = [1, 2].map(() =>
      spawn("sh", ["-c", "while :; do :; done"], { stdio: "ignore", detached: true }),
    );
    for (const loop of loops) cluster.lab.adopt(loop);
    const busy = await reloadOften(cluster, Math.floor(runs / 2), isVoterAway, note);
    note(describe(`${profile}, beside two busy loops`, busy));
    return { quiet, busy };
  } finally {
    await cluster.close();
  }
}

async function addGroups(cluster: Cluster, addresses: number): Promise<void> {
  const groups = [`{name: hard, proofs: hard, prefers: [${HOLDER}], address: ${cluster.lab.plan.second}/24}`];
  for (let group = 0; group * ADDRESSES_PER_GROUP < addresses; group++) {
    const members = Array.from(
      { length: ADDRESSES_PER_GROUP },
      (_, at) => `{address: 10.80.${group}.${at + 1}/16}`,
    );
    groups.push(`{name: g${group}, prefers: [${HOLDER}], members: [${members.join(", ")}]}`);
  }
  for (const node of addresses > 0 ? cluster.names : []) {
    const text = readFileSync(cluster.configOf(node), "utf8");
    writeFileSync(
      cluster.configOf(node),
      text.replace("name: lan0,", "name: lan0, carries: [10.80.0.0/16],"),
    );
    await cluster.restart(node, node);
  }
  await revise(cluster, (text) =>
    text.replace(/^groups:\n/m, `$&${groups.map((each) => `  - ${each}\n`).join("")}`),
  );
  await until("the groups to be placed", SETTLED_MS, 200, async () =>
    (await cluster.status(HOLDER))?.groups.length === groups.length + 1 ? true : null,
  );
}

async function reloadOften(
  cluster: Cluster,
  times: number,
  inTurns: boolean,
  note: (text: string) => void,
): Promise<ReloadSeries> {
  const shotsBefore = cluster.rack.throws.length;
  const reloads: Reload[] = [];
  let lost = 0;
  await cluster.settled(SETTLED_MS);
  const prober = await startProber(cluster.lab, cluster.lab.plan.floating, (times + 10) * RELOAD_MS_MAX);
  while (reloads.length < times) {
    const before = await cluster.settled(SETTLED_MS);
    const holder = before.groups.find(({ name }) => name === "web")!.holder!;
    const [since, stolenBefore] = [Date.now(), stolenMs()];
    const other = holder === HOLDER ? OTHER : HOLDER;
    const reload = await reloadAndRead(cluster, inTurns && reloads.length % 2 === 1 ? other : holder);
    await cluster.settled(SETTLED_MS);
    reloads.push(reload);
    const losses = cluster.names
      .flatMap((node) => cluster.log(node, since))
      .filter(({ msg }) => LOSS.test(msg));
    if (reload.stage === "refused" || losses.length > 0) lost += 1;
    const { gap, expected } = reload.handover ?? {};
    const stolen = stolenMs() - stolenBefore;
    note(`${reloads.length}: gap ${gap} ms, expected ${expected} ms, stolen ${stolen} ms: ${reload.text}`);
    for (const { node, msg } of losses) note(`  ${node}: ${msg}`);
  }
  const probe = await prober.stop();
  const handovers = reloads.flatMap(({ handover }) => handover ?? []);
  const done = reloads.filter(({ stage }) => stage === "done");
  return {
    reloads: reloads.length,
    in_place: done.filter(({ moved }) => !moved).length,
    moved: done.filter(({ moved }) => moved).length,
    waited: reloads.filter(({ stage }) => stage === "wanted").length,
    lost,
    shots: cluster.rack.throws.length - shotsBefore,
    gaps: handovers.map(({ gap }) => gap).sort((a, b) => a - b),
    gap_to_expected_max: Math.max(0, ...handovers.map(({ gap, expected }) => gap / expected)),
    silence_ms_max: probe.outage_ms,
    dual_active_ms: probe.dual_active_ms,
    prober_paused_ms_max: probe.paused_ms_max,
  };
}

/** For how long a hypervisor has withheld this machine's processors. No priority helps against that. */
function stolenMs(): number {
  const [STEAL, TICK_MS] = [8, 10];
  return TICK_MS * Number(readFileSync("/proc/stat", "utf8").split(/\s+/)[STEAL]);
}

/** A holder that stops a group without a plan, and a grant that follows no release. */
const LOSS =
  /: stopping: (the lease|no majority)| goes to \S+ with token \d+, since (?!\S+ stopped it and released it)/;

function describe(title: string, series: ReloadSeries): string {
  const { reloads, in_place, moved, waited, lost, shots, gaps } = series;
  return (
    `${title}: ${reloads} reloads, ${in_place} in place, ${moved} after a move, ${waited} waited; ` +
    `${lost} lost a lease, ${shots} shots; gap ${gaps[gaps.length >> 1]} ms, at most ${gaps.at(-1)} ms and ` +
    `${series.gap_to_expected_max.toFixed(2)} times the expected; longest silence ${series.silence_ms_max} ms ` +
    `(the client paused ${series.prober_paused_ms_max} ms); two owners ${series.dual_active_ms} ms`
  );
}
