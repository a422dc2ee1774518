/**
 * Dropped traffic in the status: counters for tools, and warnings about possible attacks. Each node sends its
 * counters to its peers, so that any node can show all of them.
 */

import { isIP } from "node:net";
import type { Dropped } from "../../api/messages.ts";
import type { NodeId } from "../../consensus/core/types.ts";
import type { Ledger } from "../../consensus/ledger/types.ts";
import type { Counter, Envelope } from "../../consensus/types.ts";
import type { NodeParts } from "../parts.ts";

/** These reasons concern the node's own traffic, and are left out. */
const OWN = new Set(["send-failed", "too-large", "no-stream", "overflow", "stale"]);
/** How long a warning stays after the last drop. */
const FRESH_MS = 600_000;
const NAMED_MAX = 3;

/** This node's counters, followed by those of its peers. */
export function droppedOf(
  parts: Pick<NodeParts, "self" | "dropCounters" | "now" | "peerCounters" | "replica">,
): Dropped[] {
  const members = new Set((parts.replica.ledger.document?.nodes ?? []).map(({ name }) => name));
  return [
    ...countersOf(parts).map((counter) => ({ ...counter, node: parts.self })),
    ...(parts.peerCounters?.all(parts.now()) ?? []).filter(({ node }) => members.has(node as NodeId)),
  ];
}

function countersOf({ dropCounters, now }: Pick<NodeParts, "dropCounters" | "now">): Counter[] {
  const at = now();
  return (dropCounters?.() ?? []).flatMap(({ where, dropped }) =>
    dropped
      .filter(({ reason }) => !OWN.has(reason))
      .map(({ reason, count, lastAt, from }) => ({ where, reason, count, agoMs: at - lastAt, from })),
  );
}

const SEND_MS = 5_000;
/** Unchanged counters are repeated for peers that have joined or reconnected since. */
const RESEND_MS = 60_000;

/** Decides when to send the counters: after a change, and periodically. */
export class CounterReports {
  #last = "";
  #at = Number.NEGATIVE_INFINITY;

  /** Null if there is nothing to send. */
  next(counters: readonly Counter[], now: number): Extract<Envelope, { type: "counters" }> | null {
    const what = counters.map(({ where, reason, count }) => `${where} ${reason} ${count}`).join();
    if (what === "" || (what === this.#last && now - this.#at < RESEND_MS)) return null;
    this.#last = what;
    this.#at = now;
    const trimmed = counters.map((counter) => ({
      ...counter,
      from: counter.from.slice(0, NAMED_MAX).map(bounded),
    }));
    return { type: "counters", counters: trimmed };
  }
}

/** Names of clients may be long. */
const bounded = ({ address, count }: Counter["from"][number]) => ({
  address: address.slice(0, ADDRESS_LENGTH_MAX),
  count,
});
const ADDRESS_LENGTH_MAX = 64;

/** Sends due counters to the peers every few seconds. Returns a function that stops this. */
export function shareCounters(parts: NodeParts): () => void {
  const reports = new CounterReports();
  const { self, replica, streams, peerCounters, now } = parts;
  const logAlerts = alertLog(parts);
  const timer = setInterval(() => {
    logAlerts();
    const nodes = (replica.ledger.document?.nodes ?? []).map(({ name }) => name);
    peerCounters?.keep(new Set(nodes));
    const envelope = reports.next(countersOf(parts), now());
    if (envelope !== null) for (const node of nodes) if (node !== self) streams.send(node, envelope);
  }, SEND_MS);
  timer.unref();
  return () => clearInterval(timer);
}

/** Logs the alerts of all nodes. One whose count grows is repeated once a minute. */
function alertLog(parts: NodeParts): () => void {
  const logged = new Map<string, { readonly count: number; readonly at: number }>();
  return () => {
    for (const dropped of suspicious(parts)) {
      const { node, where, reason, count } = dropped;
      const [subject, at] = [`${node} ${where} ${reason}`, parts.now()];
      const last = logged.get(subject);
      if (last !== undefined && (last.count === count || at - last.at < RESEND_MS)) continue;
      logged.set(subject, { count, at });
      for (const text of intrusions([dropped], parts.self)) parts.log.warn({ about: "intrusion" }, text);
    }
  };
}

/** A node that has missed a rotation signs with an unknown key until its first stream is up. */
function suspicious(parts: NodeParts): Dropped[] {
  const isMember = (ip: string): boolean =>
    parts.replica.ledger.revisions.some(({ document }) =>
      document.nodes.some(({ addresses }) => addresses.includes(ip)),
    );
  return droppedOf(parts).flatMap((dropped) => {
    if (dropped.reason !== "unknown-key") return [dropped];
    const from = dropped.from.filter(({ address }) => isIP(address) !== 0 && !isMember(address));
    return from.length === 0
      ? []
      : [{ ...dropped, from, count: from.reduce((sum, { count }) => sum + count, 0) }];
  });
}

/** The alerts of this node and of its peers. */
export const intrusionsAt = (parts: NodeParts): string[] => intrusions(suspicious(parts), parts.self);

/** The drop reasons that suggest an attack, with their singular and plural labels. */
const ATTEMPTS: Readonly<Record<string, Readonly<Record<string, readonly [string, string]>>>> = {
  heartbeats: {
    "bad-signature": ["packet with a wrong signature", "packets with a wrong signature"],
    "unknown-key": ["packet signed with an unknown key", "packets signed with an unknown key"],
    unsigned: ["packet without a signature", "packets without a signature"],
    replayed: ["replayed packet", "replayed packets"],
  },
  peers: {
    "foreign-certificate": [
      "connection to the peer port with another authority's certificate",
      "connections to the peer port with another authority's certificate",
    ],
    stranger: [
      "connection to the peer port by a client that is not a peer",
      "connections to the peer port by a client that is not a peer",
    ],
  },
  api: {
    "foreign-certificate": [
      "connection to the API with another authority's certificate",
      "connections to the API with another authority's certificate",
    ],
  },
};

/** One warning for each kind of recent attack. */
export function intrusions(dropped: readonly Dropped[], self: string): string[] {
  return dropped.flatMap(({ where, reason, count, agoMs, from, node }) => {
    const texts = ATTEMPTS[where]?.[reason];
    if (texts === undefined || agoMs > FRESH_MS) return [];
    const named = from.slice(0, NAMED_MAX).map(({ address }) => address);
    const more = from.length > named.length ? " and others" : "";
    const origin = named.length === 0 ? "unknown addresses" : `${named.join(", ")}${more}`;
    const [one, many] = texts;
    const whose = node === self ? "" : `${node}: `;
    return [
      `${whose}${count.toLocaleString("en-US")} ${count === 1 ? one : many} came from ${origin}: ` +
        "this may be an attempt to break in",
    ];
  });
}

/** One warning for each machine that connects with this cluster's keys and is not one of its nodes. */
export function nonMembers(
  dropped: readonly Dropped[],
  { document, revisions, retired }: Pick<Ledger, "document" | "revisions" | "retired">,
): string[] {
  // The counters also remember the calls that a member made before it was added.
  const members = new Set(document?.nodes.flatMap(({ addresses }) => addresses));
  const calling = dropped
    .filter(({ where, reason, agoMs }) => where === "peers" && reason === "no-member" && agoMs <= FRESH_MS)
    .flatMap(({ from }) => from.map(({ address }) => address))
    .filter((ip) => !members.has(ip));
  const known = revisions.flatMap(({ document }) => document.nodes);
  const texts = calling.map((ip) => {
    const former = known.findLast(({ name, addresses }) => retired.has(name) && addresses.includes(ip));
    return former === undefined
      ? `a machine at ${ip} has keys of this cluster and is not one of its nodes: add it (leasehold node add), ` +
          "or stop its daemon there (systemctl disable --now leaseholdd)"
      : `${former.name} (${ip}) was removed from the cluster, and its daemon still runs: ` +
          "stop it there for good (systemctl disable --now leaseholdd)";
  });
  return [...new Set(texts)];
}
