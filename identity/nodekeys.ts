/** The keys that `leasehold create` and `leasehold node invite` make for a machine (docs/security.md). */
import { type Authority, type CertifiedKey, makeNodeCertificate, writeAuthority } from "./authority.ts";
import { parseHeartbeatKeys, writeIdentity } from "./identity.ts";
import { authorityIn } from "./issuing.ts";
import { LIFETIME_MS } from "./renewal.ts";

/** Text only, so that it can be sent. */
export interface NodeKeys {
  readonly ca: string;
  readonly certified: CertifiedKey;
  /** The content of the heartbeat key file. */
  readonly heartbeatKeys: string;
  readonly authorityKey: string | null;
}

/** A certificate expires only on a node that keeps the authority, and so can renew it without any other. */
export async function makeNodeKeys(
  authority: Authority,
  heartbeatKeys: string,
  node: { readonly name: string; readonly addresses: readonly string[]; readonly keepsAuthority: boolean },
): Promise<NodeKeys> {
  const until = node.keepsAuthority ? Date.now() + LIFETIME_MS : undefined;
  return {
    ca: authority.certificate,
    certified: await makeNodeCertificate(authority, node.name, node.addresses, until),
    heartbeatKeys,
    authorityKey: node.keepsAuthority ? authority.key : null,
  };
}

export function writeNodeKeys(
  secrets: string,
  { ca, certified, heartbeatKeys, authorityKey }: NodeKeys,
): void {
  writeIdentity(secrets, {
    ca,
    certified,
    heartbeatKeys: parseHeartbeatKeys(heartbeatKeys, "the invitation"),
  });
  if (authorityKey !== null) writeAuthority(authorityIn(secrets), { certificate: ca, key: authorityKey });
}
