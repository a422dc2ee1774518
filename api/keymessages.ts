/** The API's messages about keys. proto/leasehold/v1/api.proto documents the fields. */

/** Begins the name of a node's key, as in consensus/ledger/keys.ts. */
export const OF_NODE = "node:";

export interface ListedKey {
  readonly name: string;
  readonly may: readonly string[];
  readonly serials: readonly string[];
  readonly onlyThese: boolean;
  readonly by: string;
  readonly at: number;
}

export interface KeyList {
  readonly keys: readonly ListedKey[];
  readonly retired: readonly string[];
  /** Not on the wire: the nodes of the document. Only their certificates count. */
  readonly nodes?: readonly string[];
}

export interface ChangeKeyRequest {
  readonly action: "add" | "renew" | "revoke" | "revoke-older";
  readonly name: string;
  readonly serial: string;
  readonly may: readonly string[];
  readonly by: string;
}
