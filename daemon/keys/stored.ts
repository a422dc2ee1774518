/**
 * What this node knows of keys and removals. After a start the log is applied only when a leader is heard, and
 * a revoked key must not work until then (K4).
 */
import type { Entry, NodeId, Position } from "../../consensus/core/types.ts";
import { changeKeys, type KeyCommand, type KeyRecord, nodeRevokedBy } from "../../consensus/ledger/keys.ts";
import type { Batch, Ledger } from "../../consensus/ledger/types.ts";
import { newestDocument } from "../../consensus/logdocuments.ts";
import { isAhead } from "../storage/replay.ts";

export interface KnownKeys {
  readonly keys: readonly KeyRecord[];
  /** The nodes of the newest document. Null if there is none yet. */
  readonly nodes: readonly NodeId[] | null;
  readonly retired: readonly NodeId[];
  /**
   * The retired names that the stored log also shows to be outside Raft. A node that only a document has removed
   * may still be needed for a majority.
   */
  readonly departed: readonly NodeId[];
}

type Change = Position &
  (
    | { readonly type: "key"; readonly at: number; readonly command: KeyCommand }
    | { readonly type: "document" | "left-raft"; readonly names: readonly NodeId[] }
  );

function changesIn(entry: Entry): Change[] {
  const { index, term, payload } = entry;
  if (payload.type === "configuration")
    return [{ index, term, type: "left-raft", names: payload.configuration.retired ?? [] }];
  if (payload.type !== "command") return [];
  const { at, commands } = payload.command as Batch;
  const names = newestDocument([entry])?.nodes.map(({ name }) => name);
  if (names !== undefined) return [{ index, term, type: "document", names }];
  return commands.flatMap((command) =>
    command.type === "key" ? { index, term, type: "key", at, command } : [],
  );
}

/** `stored` is the log as this daemon found it. The result stays the same object until it may have changed. */
export function knownKeys(stored: readonly Entry[]): (ledger: Ledger) => KnownKeys {
  let ahead = stored.flatMap(changesIn);
  let last: { readonly inputs: readonly unknown[]; readonly known: KnownKeys } | null = null;
  return (ledger) => {
    if (ahead.length > 0) ahead = ahead.filter((change) => isAhead(change, ledger));
    const inputs = [ledger.keys, ledger.document, ledger.retired.size, ahead.length];
    if (last === null || last.inputs.some((input, at) => input !== inputs[at]))
      last = { inputs, known: replay(ledger, ahead) };
    return last.known;
  };
}

function replay(ledger: Ledger, ahead: readonly Change[]): KnownKeys {
  let keys = ledger.keys ?? [];
  let nodes: KnownKeys["nodes"] = ledger.document?.nodes.map(({ name }) => name) ?? null;
  let leftRaft: readonly NodeId[] = [];
  const neverAdded: NodeId[] = [];
  const named = new Set(nodes);
  for (const change of ahead) {
    if (change.type === "key") {
      const node = nodeRevokedBy(change.command);
      const outcome = changeKeys(keys, change.command, change.at);
      if (!("keys" in outcome) || (node !== null && nodes?.includes(node))) continue;
      keys = outcome.keys;
      if (node !== null) neverAdded.push(node);
    } else if (change.type === "left-raft") leftRaft = change.names;
    else {
      nodes = change.names;
      for (const name of nodes) named.add(name);
    }
  }
  const removed = [...named].filter((name) => !nodes?.includes(name));
  const retired = [...new Set([...ledger.retired, ...removed, ...neverAdded])];
  const departed = retired.filter((name) => leftRaft.includes(name) || neverAdded.includes(name));
  return { keys, nodes, retired, departed };
}
