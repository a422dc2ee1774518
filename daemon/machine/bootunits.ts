/** Reports the units that a member starts here, and that any node runs or would run at boot without a lease (G14). */
import { isDeepStrictEqual } from "node:util";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { groupName } from "../../consensus/ledger/types.ts";
import type { PeerCalls } from "../../consensus/transport/calls.ts";
import { groupOf } from "../../services/agents/files.ts";
import type { Finding } from "../../services/types.ts";
import { list } from "../operations/names.ts";
import { IF_ONLY_NEEDED } from "../outliving/calls.ts";

const ENABLED = "enabled-units";
const STARTED = "started-units";
const KEPT = "kept-units";
const FOUND = "enabled-units-found";
const LOOK_MS: Millis = 5000;
/** A holder's findings last for so many looks, unless it repeats them. */
const KEPT_LOOKS = 3;

export interface BootUnitsDeps {
  readonly calls: Pick<PeerCalls, "ask" | "serve">;
  /** With this one. */
  nodes(): readonly { readonly name: NodeId; readonly role?: string | undefined }[];
  /** By running member. */
  startedUnits(): Promise<[string, string[]][]>;
  /** For this node's probes of that member. */
  keep(member: string, units: readonly string[]): Promise<void>;
  kept(member: string): Promise<readonly string[]>;
  /** What to disable or stop here. */
  unleasedAmong(units: readonly string[]): Promise<string[]>;
  found(findings: readonly Finding[]): void;
}

/** Only the holder sees a member's calls, so it asks the other nodes, and tells all of them the result. */
export class BootUnits {
  readonly #deps: BootUnitsDeps;
  readonly #told = new Map<NodeId, { readonly findings: readonly Finding[]; readonly look: number }>();
  #reported: readonly Finding[] = [];
  #looks = 0;
  #isAsking = false;

  constructor(deps: BootUnitsDeps) {
    this.#deps = deps;
    deps.calls.serve(ENABLED, (_, units) => deps.unleasedAmong(units as string[]));
    deps.calls.serve(STARTED, async (_, told) => {
      for (const [member, units] of told as [string, string[]][]) await deps.keep(member, units);
    });
    deps.calls.serve(KEPT, (_, members) => Promise.all((members as string[]).map(deps.kept)));
    deps.calls.serve(FOUND, (holder, findings) => {
      this.#told.set(holder, { findings: findings as Finding[], look: this.#looks });
      this.#report();
    });
  }

  async look(): Promise<void> {
    this.#looks++;
    this.#report();
    if (this.#isAsking) return;
    this.#isAsking = true;
    try {
      const { calls, nodes, startedUnits } = this.#deps;
      const started = await startedUnits();
      if (started.length === 0) return;
      // A witness may be promoted. A node that has missed it is told at the next look.
      await Promise.allSettled(nodes().map(({ name }) => calls.ask(name, STARTED, started)));
      const findings = (
        await Promise.all(started.map((each) => (each[1].length === 0 ? [] : this.#findingsOf(...each))))
      ).flat();
      await Promise.allSettled(nodes().map(({ name }) => calls.ask(name, FOUND, findings)));
    } finally {
      this.#isAsking = false;
    }
  }

  async #findingsOf(member: string, units: readonly string[]): Promise<Finding[]> {
    const nodes = this.#deps.nodes().flatMap(({ name, role }) => (role === "witness" ? [] : name));
    const ask = (node: NodeId) => this.#deps.calls.ask(node, ENABLED, units).catch(() => []);
    const answers = (await Promise.all(nodes.map(ask))) as string[][];
    const where = nodes.filter((_, i) => answers[i]!.length > 0);
    if (where.length === 0) return [];
    const text =
      `${member} starts a unit that is enabled or runs on ${list(where)}, without a lease. If that is its ` +
      `service, run there: systemctl disable --now ${[...new Set(answers.flat())].join(" ")}. ${IF_ONLY_NEEDED}`;
    return [{ group: groupName(groupOf(member)), text, advice: true }];
  }

  #report(): void {
    const fresh = [...this.#told.values()].filter(({ look }) => this.#looks - look <= KEPT_LOOKS);
    // After a move, two holders have told the same.
    const byText = new Map(
      fresh.flatMap(({ findings }) => findings.map((each) => [each.text, each] as const)),
    );
    if (isDeepStrictEqual([...byText.values()], this.#reported)) return;
    this.#reported = [...byText.values()];
    this.#deps.found(this.#reported);
  }
}

/** This node may have been away while the members ran. A peer that does not answer holds the same round up. */
export async function learnKeptUnits(
  { calls, keep, kept }: Pick<BootUnitsDeps, "calls" | "keep" | "kept">,
  peers: readonly NodeId[],
  members: readonly string[],
): Promise<void> {
  const answers = await Promise.all(peers.map((peer) => calls.ask(peer, KEPT, members).catch(() => [])));
  for (const [i, member] of members.entries()) {
    const units = (answers as string[][][]).flatMap((answer) => answer[i] ?? []);
    if (units.length > 0) await keep(member, [...new Set([...(await kept(member)), ...units])]);
  }
}

export function watchBootUnits(deps: BootUnitsDeps): { close(): void } {
  const units = new BootUnits(deps);
  // The next look asks again.
  const timer = setInterval(() => units.look().catch(() => {}), LOOK_MS).unref();
  return { close: () => clearInterval(timer) };
}
