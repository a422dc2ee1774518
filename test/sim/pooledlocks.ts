/** Pools the commands of a daemon's clients as `daemon/operations/pool.ts` does, in simulated time. */
import type { Command } from "../../consensus/ledger/types.ts";
import type { SimulatedNode, World } from "./world.ts";

type Daemon = NonNullable<SimulatedNode["daemon"]>;
type Answered = Parameters<Daemon["propose"]>[1];

const gathering = new WeakMap<Daemon, { readonly command: Command; readonly answered: Answered }[]>();

/** The commands that come within a random time share an entry, and each client gets its own event. */
export function proposePooled(world: World, daemon: Daemon, command: Command, answered: Answered): void {
  const pooled = gathering.get(daemon) ?? [];
  if (pooled.push({ command, answered }) > 1) return;
  gathering.set(daemon, pooled);
  const answerAll: Answered = (result) => {
    if (result.ok && result.events.length !== pooled.length)
      world.judge.broken("P2", `${pooled.length} pooled commands gave ${result.events.length} events`);
    if (result.ok && pooled.length > 1) world.judge.seen.pooled++;
    for (const [at, each] of pooled.entries())
      each.answered(result.ok ? { ...result, events: result.events.slice(at, at + 1) } : result);
  };
  world.timeline.after(world.random.between(0, 0.4) * world.scene.document.timing.ttl, () => {
    gathering.delete(daemon);
    daemon.loop.arrive(() =>
      daemon.propose(
        pooled.map((each) => each.command),
        answerAll,
      ),
    );
  });
}
