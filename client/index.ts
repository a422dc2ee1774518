/** The package's entry point: application leases and the cluster API. See docs/leases.md. */
import { loadClientIdentity } from "../identity/identity.ts";
import type { Credentials } from "./wire.ts";

export type * from "../api/messages.ts";
export { type ErrorCode, LeaseholdError } from "../errors.ts";
export { type ClusterClient, connectCluster } from "./cluster.ts";
export type { WatchOptions } from "./iterate.ts";
export {
  type AcquireOptions,
  type Credentials,
  connectLeases,
  type Lease,
  type Leases,
  type LeasesOptions,
} from "./leases.ts";

/**
 * Loads a client's certificate and key from the directory that `leasehold keys add` made. Throws
 * `certificate` or `secret-not-private`.
 */
export const loadCredentials = (directory: string): Credentials => loadClientIdentity(directory).tls;
