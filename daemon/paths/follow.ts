/** Keeps the transports in line with the document and the keys while the daemon runs. */
import { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { isSuperseded } from "../../admission/serials.ts";
import { withZone } from "../../configuration/zones.ts";
import { leastSerialOf } from "../../consensus/ledger/keys.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import type { Replica } from "../../consensus/replica.ts";
import { CALLS_FROM } from "../../consensus/transport/calls.ts";
import { parseKeyState, saveKeyState } from "../../identity/rotation.ts";
import { loadSecretFile } from "../../identity/secrets.ts";
import { knownKeys } from "../keys/stored.ts";
import { followPeers } from "../peers.ts";
import type { StartDeps, Storage, Transports } from "../start/open.ts";
import { recordAwaitedCopies, recordOthersVoted } from "../storage/copies.ts";
import { isAhead } from "../storage/replay.ts";
import { KeyExchange } from "./keyexchange.ts";
import { NodeAddresses } from "./nodeaddresses.ts";

export type FollowedPaths = ReturnType<typeof followPaths>;

/** Call before the first stream can be up. */
export function followPaths(deps: StartDeps, storage: Storage, replica: Replica, transports: Transports) {
  const { file, loop } = deps;
  const { heartbeats, streams, calls, callers, events } = transports;
  const self = file.node;
  // While the log is replayed, the ledger's document may name addresses that no node has any more.
  const document = (): ClusterDocument =>
    (isAhead(storage.contents.last, replica.ledger) ? null : replica.ledger.document) ?? storage.document;
  const listenAt = async (path: number, ip: string): Promise<void> => {
    heartbeats.listenAt(path, ip);
    await streams.listenAt(ip);
  };
  const addresses = new NodeAddresses({
    self,
    calls,
    document,
    revision: () => replica.ledger.revision,
    peerPort: file.cluster.ports.peer,
    listenAt,
    hostOf: (ip, path) => withZone(ip, heartbeats.addresses[path], file.cards),
    onTold: () => callers.changed(),
  });
  const keys = openKeyExchange(deps, transports, document);
  events.on("hello", (node, speaks) => {
    if (speaks < CALLS_FROM) return;
    addresses.tell(node);
    keys.offer(node);
  });
  // If this node's address was changed while it was down, only its own file has the new one.
  const written = file.cluster.document.nodes.find(({ name }) => name === self)?.addresses ?? [];
  for (const [path, ip] of written.slice(0, heartbeats.addresses.length).entries())
    if (ip !== heartbeats.addresses[path]) listenAt(path, ip).catch(() => {});

  let followed: ClusterDocument | null = null;
  const follow = (): void => {
    if (followed === document()) return;
    followed = document();
    heartbeats.configure(followed);
    for (const ip of heartbeats.addresses) void streams.listenAt(ip);
    events.emit("addresses");
    callers.changed();
    // A peer whose stream came up earlier may only now be known as a node.
    if (replica.ledger.level >= CALLS_FROM) for (const { name } of followed.nodes) keys.offer(name);
  };
  follow();
  const onChange = (listener: () => void) => loop.onChange(listener);
  const known = knownKeys(storage.contents.entries);
  const recordVoters = recordOthersVoted(file.secrets, (text) => deps.note("warn", text));
  const recordCopies = recordAwaitedCopies(file.data, (text) => deps.note("warn", text));
  const stops = [
    onChange(follow),
    onChange(() => recordVoters(replica.othersVotedAt)),
    onChange(() => recordCopies(replica.awaitedCopies)),
    followPeers(storage.document, replica, onChange, transports, callers, addresses, known),
  ];
  const stop = (): void => {
    for (const each of stops) each();
  };
  const { serialNumber } = new X509Certificate(deps.identity.tls.cert);
  const isKeyRevoked = (): boolean =>
    isSuperseded(serialNumber, leastSerialOf(known(replica.ledger).keys, self));
  if (isKeyRevoked()) deps.note("warn", "this node's key is revoked; `leasehold doctor` says what to do");
  return { keys, isKeyRevoked, stop };
}

function openKeyExchange(
  { file, note }: StartDeps,
  { calls, keyring }: Transports,
  document: () => ClusterDocument,
) {
  // Read again: before a restart in place, the previous process may have taken a step of a rotation.
  const path = join(file.secrets, "heartbeat.key");
  const nodes = () => document().nodes.map(({ name }) => name);
  return new KeyExchange(
    { self: file.node, keyring, calls, note, nodes, save: (state) => saveKeyState(path, state) },
    parseKeyState(loadSecretFile(path), path),
  );
}
