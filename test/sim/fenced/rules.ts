/** Judges F1 to F6 by what each replica takes and emits, and by the true state of the machines. */
import { NEWEST_LEVEL } from "../../../consensus/ledger/levels.ts";
import { type LedgerEvent, sessionKey } from "../../../consensus/ledger/types.ts";
import type { ReplicaEffect } from "../../../consensus/types.ts";
import type { SimulatedReplica, System } from "../system.ts";
import type { World } from "../world.ts";

type Power = Extract<ReplicaEffect, { type: "power" }>;

class Rules {
  readonly #world: () => World;
  /** The boot in which each process has run. */
  readonly #starts: { node: string; incarnation: number; boot: number }[] = [];
  /** "SESSION TARGET" of each committed Claim. */
  readonly #claims = new Set<string>();
  readonly #holders = new Map<string, string>();
  readonly #fenced: { node: string; index: number }[] = [];
  #committed = 0;

  constructor(world: () => World) {
    this.#world = world;
  }

  started(node: string, incarnation: number): void {
    this.#starts.push({ node, incarnation, boot: this.#world().node(node).machine.boot });
  }

  applied(index: number, events: readonly LedgerEvent[]): void {
    if (index <= this.#committed) return;
    this.#committed = index;
    for (const event of events) {
      if (event.type === "granted" || event.type === "orphaned")
        this.#holders.set(event.group, event.session.node);
      if (event.type === "claimed")
        this.#claims.add(`${sessionKey(event.successor)} ${this.#holders.get(event.group)}`);
      if (event.type === "restart-wanted") this.#fenced.length = 0;
      if (event.type === "stop-proven") this.#proven(event, index);
    }
  }

  /** `earlier`: how many shots of this process at the node have failed. */
  fired(
    { session, validUntil, ledger }: SimulatedReplica,
    { node }: Power,
    earlier: number,
    now: number,
  ): void {
    const { judge } = this.#world();
    const shot = `${session.node} fires at ${node}`;
    judge.seen.shots++;
    if (!this.#claims.has(`${sessionKey(session)} ${node}`))
      judge.broken("F1", `${shot} without a committed Claim`);
    if (now >= validUntil) judge.broken("F1", `${shot} without a valid session`);
    if ([...ledger.sessions.values()].some(({ id }) => id.node === node))
      judge.broken("F1", `${shot}, which has a session`);
    // No seed lasts ten minutes.
    const proofs = this.#fenced.filter((each) => each.node === node && each.index <= ledger.applied).length;
    if (proofs + earlier >= 3) judge.broken("F4", `${shot} after ${proofs} proofs and ${earlier} failures`);
  }

  #proven({ node, incarnation, kind }: Extract<LedgerEvent, { type: "stop-proven" }>, index: number): void {
    const world = this.#world();
    const { machine } = world.node(node);
    if (kind === "fenced") this.#fenced.push({ node, index });
    const covered = this.#starts.filter((start) => start.node === node && start.incarnation <= incarnation);
    if (machine.powered && covered.some(({ boot }) => boot === machine.boot))
      world.judge.broken(
        kind === "watchdog" ? "F5" : "F3",
        `the proof ${kind} is about a boot of ${node} that still runs`,
      );
  }
}

/** Wraps the replicas of `system`. They also learn each other's level, as real ones do from their streams. */
export function judged(system: System, world: () => World): System {
  const rules = new Rules(world);
  return {
    ...system,
    createReplica(options, start, at) {
      const replica = system.createReplica(options, start, at);
      const handle = replica.handle.bind(replica);
      const underway = new Map<number, Power>();
      /** Each failed shot, with the devices that have answered nothing. */
      let failed: { readonly node: string; readonly deaf: readonly string[] }[] = [];
      const met = new Set<string>();
      rules.started(options.core.self, options.incarnation);
      const ordered = (order: Power, now: number): void => {
        const busy = [...underway.values()].flatMap(({ outlets }) => outlets.map(({ device }) => device));
        if (order.outlets.some(({ device }) => busy.includes(device)))
          world().judge.broken("F2", `${options.core.self} gives a device two orders at once`);
        underway.set(order.id, order);
        if (order.action === "off")
          rules.fired(replica, order, failed.filter(({ node }) => node === order.node).length, now);
      };
      replica.handle = (event, now) => {
        if (event.type === "powered") {
          const { action, node, outlets } = underway.get(event.id)!;
          const isLastLevel = outlets.some(({ device }) => device === "left");
          const answered = event.attempts.filter(({ accepted }) => accepted).map(({ device }) => device);
          if (action === "off" && isLastLevel && event.attempts.length > 0 && event.askedAt === null)
            failed.push({
              node,
              deaf: outlets.map(({ device }) => device).filter((each) => !answered.includes(each)),
            });
          // Such a shot stops counting once that device reads the outlet as on.
          const on = event.attempts.filter(({ status }) => status === "on").map(({ device }) => device);
          if (action === "status")
            failed = failed.filter(
              (each) => each.node !== node || !each.deaf.some((device) => on.includes(device)),
            );
          underway.delete(event.id);
        }
        const effects = handle(event, now);
        if (event.type === "heartbeat") {
          const { from, incarnation } = event.heartbeat;
          if (!met.has(`${from} ${incarnation}`) && replica.ledger.level < NEWEST_LEVEL)
            effects.push(
              ...handle({ type: "spoke", from, spoken: { incarnation, speaks: NEWEST_LEVEL } }, now),
            );
          met.add(`${from} ${incarnation}`);
        }
        for (const effect of effects) {
          if (effect.type === "applied") rules.applied(effect.index, effect.events);
          if (effect.type === "power") ordered(effect, now);
        }
        return effects;
      };
      return replica;
    },
  };
}
