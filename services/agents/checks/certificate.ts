/** Which certificate a check accepts from a server. */
import { checkServerIdentity, type PeerCertificate } from "node:tls";

/** TLS options that require a certificate for `name`. Unlike SNI (RFC 6066), it may be an IP address. */
export const validFor = (name: string) => ({
  rejectUnauthorized: true,
  checkServerIdentity: (_: string, certificate: PeerCertificate) => checkServerIdentity(name, certificate),
});
