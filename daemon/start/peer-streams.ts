/**
 * Opens the peer streams. In a restart in place that happens before the handover, so that no TLS handshake falls
 * into the gap (H1). What arrives until the loop runs is kept for it.
 */

import type { NodeFile } from "../../configuration/node.ts";
import { withZone } from "../../configuration/zones.ts";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { createLedger } from "../../consensus/ledger/apply.ts";
import type { Incarnation } from "../../consensus/ledger/types.ts";
import type { StoreContents } from "../../consensus/store/port.ts";
import type { Note } from "../../consensus/transport/dropcounters.ts";
import type { OpenHeartbeats } from "../../consensus/transport/heartbeats.ts";
import { type OpenPeerStreams, openPeerStreams } from "../../consensus/transport/streams.ts";
import { streamTimingOf } from "../../consensus/transport/timing.ts";
import type { Envelope, Spoken } from "../../consensus/types.ts";
import type { Identity } from "../../identity/identity.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { decodeEnvelopes, encodeEnvelopes } from "../../proto/codec.ts";
import { prepareFrame } from "../../proto/prepare.ts";
import { knownKeys } from "../keys/stored.ts";
import { trusted } from "../peers.ts";
import { inSlices } from "../slices.ts";
import type { StoredState } from "../storage/storedstate.ts";

export interface StreamReceiver {
  readonly heartbeats: Pick<OpenHeartbeats, "addresses" | "sourceOf" | "silenceOf">;
  onSpoke(from: NodeId, spoken: Spoken): void;
  onEnvelope(from: NodeId, envelope: Envelope): void;
}

export interface Streams {
  readonly streams: OpenPeerStreams;
  /** Resolves when every peer has said hello in both directions, or after `ms`. */
  greeted(ms: Millis): Promise<void>;
  /** Delivers what was kept, and all that follows. Call it once, when the loop runs. */
  deliverTo(receiver: StreamReceiver): void;
}

export async function openStreams(
  { file, identity, note }: { readonly file: NodeFile; readonly identity: Identity; readonly note: Note },
  {
    document,
    incarnation,
    restored,
    contents,
  }: StoredState & { readonly incarnation: Incarnation; readonly contents: Pick<StoreContents, "entries"> },
): Promise<Streams> {
  const self = file.node;
  const addresses = document.nodes.find(({ name }) => name === self)?.addresses ?? [];
  let receiver: StreamReceiver | null = null;
  const kept: ((to: StreamReceiver) => void)[] = [];
  let hellosDue = 2 * document.nodes.filter(({ name }) => name !== self).length;
  let onGreeted = (): void => {};
  const streams = await openPeerStreams({
    self,
    cluster: document.cluster,
    incarnation,
    addresses,
    port: file.cluster.ports.peer,
    sourceOf: (path) => (receiver === null ? addresses[path] : receiver.heartbeats.sourceOf(path)),
    hostOf: (ip, path) =>
      withZone(ip, path === undefined ? ip : (receiver?.heartbeats.addresses ?? addresses)[path], file.cards),
    peers: trusted(
      document.nodes.map(({ name, addresses }) => ({ node: name, addresses })),
      knownKeys(contents.entries)(restored?.ledger ?? createLedger()),
    ),
    tls: identity.tls,
    timing: streamTimingOf(document.timing),
    silence: (peer, path) => receiver?.heartbeats.silenceOf(peer, path) ?? 0,
    codec: {
      encodeEnvelopes,
      decodeEnvelopes,
      prepare: (frame) => {
        const steps = prepareFrame(frame);
        return steps && inSlices(steps);
      },
    },
    onSpoke: (from, spoken) => {
      if (receiver === null) kept.push((to) => to.onSpoke(from, spoken));
      else receiver.onSpoke(from, spoken);
      if (--hellosDue === 0) onGreeted();
    },
    onEnvelope: (from, envelope) => {
      if (receiver === null) kept.push((to) => to.onEnvelope(from, envelope));
      else receiver.onEnvelope(from, envelope);
    },
    note,
    now: bootNow,
  });
  return {
    streams,
    greeted: (ms) =>
      new Promise((resolve) => {
        onGreeted = resolve;
        setTimeout(resolve, hellosDue > 0 ? ms : 0);
      }),
    deliverTo: (to) => {
      receiver = to;
      for (const deliver of kept.splice(0)) deliver(to);
    },
  };
}
