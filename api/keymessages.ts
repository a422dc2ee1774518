/** The API's messages about clients' keys. proto/leasehold/v1/api.proto documents the fields. */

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
}

export interface ChangeKeyRequest {
  readonly action: "add" | "renew" | "revoke" | "revoke-older";
  readonly name: string;
  readonly serial: string;
  readonly may: readonly string[];
  readonly by: string;
}
