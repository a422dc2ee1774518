/** Reads the state that a node starts from out of its store. */
import type { Configuration, SnapshotMark } from "../../consensus/core/types.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import type { ClusterDocument, Ledger } from "../../consensus/ledger/types.ts";
import { firstConfiguration, newestDocument } from "../../consensus/logdocuments.ts";
import type { Replica } from "../../consensus/replica.ts";
import type { StoreContents } from "../../consensus/store/port.ts";
import { decodeLedger } from "../../proto/codec.ts";

export interface StoredState {
  /** The ledger as of a snapshot; null: there is none. */
  readonly restored: { readonly mark: SnapshotMark; readonly ledger: Ledger } | null;
  readonly document: ClusterDocument;
  /** The Raft configuration before the log's first entry. */
  readonly configuration: Configuration;
}

/** `founding` is the node file's document. It applies only if the store has none. */
export async function storedStateOf(
  contents: StoreContents,
  founding: ClusterDocument,
): Promise<StoredState> {
  const { snapshot, entries } = contents;
  const restored =
    snapshot === null ? null : { mark: snapshot.mark, ledger: await decodeLedger(snapshot.read()) };
  const document = newestDocument(entries) ?? restored?.ledger.document ?? founding;
  return { restored, document, configuration: firstConfiguration(entries, founding) };
}

/** The document in force. Until the log is replayed, the ledger has the snapshot's, which may be outdated. */
export function followDocument(
  replica: Pick<Replica, "ledger" | "session">,
  {
    document,
    contents,
  }: Pick<StoredState, "document"> & { readonly contents: Pick<StoreContents, "entries"> },
): () => ClusterDocument {
  const storedUpTo = contents.entries.at(-1)?.index ?? 0;
  let isReplayed = false;
  return () => {
    const { ledger, session } = replica;
    // A leader may have replaced the end of the log by fewer entries.
    isReplayed ||=
      ledger.applied >= storedUpTo ||
      currentSession(ledger, session.node)?.id.incarnation === session.incarnation;
    return (isReplayed ? ledger.document : null) ?? document;
  };
}
