/** Performs the effects of a pair: pings, fence devices, the journal of shots, and the serial line. */

import type { Millis, NodeId } from "../../consensus/core/types.ts";
import type { Envelope, ReplicaEffect, ReplicaEvent } from "../../consensus/types.ts";
import { SERIAL_BYTES } from "../../consensus/types.ts";
import { messageOf } from "../../errors.ts";
import { createPings } from "../../fencing/edges/ping.ts";
import { createPower, type Power, type PowerDeps } from "../fence/power.ts";
import type { IpReachability } from "./ipreachability.ts";

export interface FencingDeps extends PowerDeps {
  readonly feed: (event: ReplicaEvent) => void;
  readonly reachability: Pick<IpReachability, "listen">;
}

type Effect = Extract<ReplicaEffect, { type: "probe" | "listen" | "power" | "stray" | "arbitration" }>;

export interface Fencing extends Power {
  perform(effect: Effect): void;
}

export function createFencing(parts: FencingDeps): Fencing {
  const { log, now, feed, reachability } = parts;
  const pings = createPings({ now, trouble: (text) => log.warn(text) });
  const power = createPower(parts);
  let lastLogged = "";
  let warned: readonly string[] = [];
  const logState = (state: Extract<Effect, { type: "arbitration" }>["state"]): void => {
    const { phase, peer, doing, warnings } = state;
    for (const text of warnings) if (!warned.includes(text)) log.warn({ peer }, text);
    warned = warnings;
    if (lastLogged === doing) return;
    lastLogged = doing;
    const calm = phase === "together" || phase === "off";
    log[calm ? "info" : "warn"]({ phase, peer }, `two nodes: ${doing}`);
  };
  return {
    ...power,
    perform: (effect) => {
      switch (effect.type) {
        case "probe":
          pings.probe(effect.targets, effect.timeout).then(
            (answers) => feed({ type: "probed", answers }),
            (error: unknown) => {
              log.warn(`no ping could be sent: ${messageOf(error)}`);
              feed({ type: "probed", answers: [] });
            },
          );
          return;
        case "listen": {
          const { peer, anew } = effect;
          queueMicrotask(() => feed({ type: "listened", heard: reachability.listen(peer, anew) }));
          return;
        }
        case "power":
          void power
            .power(effect)
            .then(({ attempts, askedAt }) => feed({ type: "powered", id: effect.id, attempts, askedAt }));
          return;
        case "stray":
          power.findings.noteStray(effect);
          return;
        case "arbitration":
          logState(effect.state);
          return;
      }
    },
  };
}

/**
 * Decodes and delivers a message from the serial line. If an authentic message cannot be decoded, as from
 * another build, the function delivers nothing and returns false.
 */
export function envelopesOf(
  decode: (bytes: Uint8Array) => readonly Envelope[],
  deliver: (from: NodeId, envelope: Envelope) => void,
): (from: NodeId, bytes: Uint8Array) => boolean {
  return (from, bytes) => {
    let envelopes: readonly Envelope[];
    try {
      envelopes = decode(bytes);
    } catch {
      return false; // The caller counts the dropped message (P0).
    }
    for (const envelope of envelopes) deliver(from, envelope);
    return true;
  };
}

/**
 * Also sends an envelope over the serial line while no IP path to the peer works in both directions. On a
 * one-way path the peer's heartbeats still arrive, but no stream answers.
 */
export function alsoOverSerial(line: {
  readonly peer: NodeId;
  readonly paths: number;
  /** After this much silence a path counts as down. */
  readonly quiet: () => Millis;
  readonly silenceOf: (peer: NodeId, path: number) => Millis;
  /** A stream to the peer is up, and answers. */
  readonly answers: (peer: NodeId) => boolean;
  readonly encode: (envelopes: readonly Envelope[]) => Uint8Array;
  readonly send: (to: NodeId, bytes: Uint8Array) => boolean;
}): (to: NodeId, envelope: Envelope) => void {
  const { peer, paths, quiet, silenceOf, answers, encode, send } = line;
  return (to, envelope) => {
    if (to !== peer || envelope.type === "snapshot-chunk") return;
    let heard = false;
    for (let path = 0; path < paths; path++) heard ||= silenceOf(peer, path) < quiet();
    if (heard && answers(peer)) return;
    const bytes = encode([envelope]);
    if (bytes.length <= SERIAL_BYTES) send(to, bytes);
  };
}
