/**
 * Fills the caches for a large document in steps, before the replica gets it. The replica decodes, encodes and
 * applies an entry in one turn. No result depends on this preparation.
 */
import { overlapOf } from "../consensus/ledger/document.ts";
import { eachGroup, type Steps } from "../consensus/ledger/steps.ts";
import type { ClusterDocument, GroupSpec } from "../consensus/ledger/types.ts";
import { groupCodec } from "./document.ts";
import { leasehold } from "./generated/leasehold.js";
import { isLarge, LARGE_DOCUMENT_BYTES } from "./groupcodec.ts";

const { LedgerEntry, PeerFrame } = leasehold.v1;

/** Returns an equal document, to be proposed in its place. Throws `codec`. */
export function* prepareDocument(document: ClusterDocument): Steps<ClusterDocument> {
  const encoded: Uint8Array[] = [];
  yield* eachGroup(document.groups, (group) => encoded.push(groupCodec.encode(group)));
  return isLarge(encoded) ? { ...document, groups: yield* prepareGroups(encoded) } : document;
}

/** Null if the peer frame has no large document. The steps may throw if it is malformed. */
export function prepareFrame(frame: Uint8Array): Steps<unknown> | null {
  if (frame.length < LARGE_DOCUMENT_BYTES) return null;
  try {
    const groups = PeerFrame.decode(frame)
      .envelopes.flatMap(commandsIn)
      .flatMap(({ configure }) => configure?.document?.groups ?? []);
    return isLarge(groups) ? prepareGroups(groups) : null;
  } catch {
    return null; // Decoding refuses the frame, and says why.
  }
}

const commandsIn = ({
  propose,
  raft,
}: leasehold.v1.PeerEnvelope): Pick<leasehold.v1.LedgerCommand.$Properties, "configure">[] =>
  propose?.commands ??
  (raft?.appendRequest?.entries ?? [])
    .filter(({ length }) => length >= LARGE_DOCUMENT_BYTES)
    .flatMap((entry) => LedgerEntry.decode(entry).batch?.commands ?? []);

function* prepareGroups(encoded: readonly Uint8Array[]): Steps<readonly GroupSpec[]> {
  const groups = yield* groupCodec.decode(encoded);
  yield* overlapOf(groups);
  return groups;
}
