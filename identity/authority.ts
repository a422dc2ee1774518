/** What `leasehold init` makes: a private authority, and the certificates and heartbeat key of a cluster. */
import { generateKeyPairSync, randomBytes } from "node:crypto";
import { isIP } from "node:net";
import { join } from "node:path";
import { CLIENT_ORGANIZATION, NODE_ORGANIZATION, tlsNameOf } from "../consensus/transport/certificates.ts";
import type { HeartbeatKey } from "../consensus/transport/packet.ts";
import { LeaseholdError } from "../errors.ts";
import { signCertificate } from "./openssl.ts";
import {
  loadPublicFile,
  loadSecretFile,
  makePrivateDirectory,
  writePublicFile,
  writeSecretFile,
} from "./secrets.ts";

/** The private CA of one cluster. docs/security.md says where its `key` is kept. */
export interface Authority {
  readonly certificate: string;
  readonly key: string;
}
/** PEM of a certificate and of its private key. */
export interface CertifiedKey {
  readonly certificate: string;
  readonly key: string;
}

/** A name that is valid in a certificate, as a DNS label and as a file name. */
const NAME = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;

/**
 * Makes the authority in `dir`: `ca.crt` and `ca.key` (0600, EC P-256), the directory 0700. Throws
 * `invalid-argument` when there is one already, `certificate` when openssl is missing or fails.
 */
export async function makeAuthority(dir: string): Promise<Authority> {
  const authority = await newAuthority();
  writeAuthority(dir, authority);
  return authority;
}

export async function newAuthority(): Promise<Authority> {
  const key = makePrivateKey();
  const certificate = await signCertificate({
    commonName: `Leasehold authority ${randomBytes(4).toString("hex")}`,
    organization: "leasehold",
    extensions: [
      "basicConstraints = critical,CA:TRUE,pathlen:0",
      "keyUsage = critical,keyCertSign,cRLSign",
      "authorityKeyIdentifier = keyid",
    ],
    key,
    issuer: null,
  });
  return { certificate, key };
}

export function writeAuthority(dir: string, { certificate, key }: Authority): void {
  makePrivateDirectory(dir);
  writeSecretFile(join(dir, "ca.key"), key);
  writePublicFile(join(dir, "ca.crt"), certificate);
}

/** The authority that `makeAuthority` left in `dir`. Throws `secret-not-private` or `certificate`. */
export function loadAuthority(dir: string): Authority {
  return { certificate: loadPublicFile(join(dir, "ca.crt")), key: loadSecretFile(join(dir, "ca.key")) };
}

/**
 * A node's certificate, for both ends of a peer stream: CN = node, SAN = DNS:<node>.leasehold and its addresses.
 * Peers know each other by the name, so that an address can change without a new certificate. `after` is the
 * serial number of the certificate that this one replaces.
 */
export async function makeNodeCertificate(
  authority: Authority,
  node: string,
  addresses: readonly string[],
  until?: number,
  after = "",
): Promise<CertifiedKey> {
  checkName("a node's name", node);
  for (const address of addresses) {
    if (isIP(address) === 0) {
      throw new LeaseholdError("invalid-argument", `"${address}" of node ${node} is not an IP address`);
    }
  }
  const names = [`DNS:${tlsNameOf(node)}`, ...addresses.map((address) => `IP:${address}`)];
  return leaf(
    authority,
    node,
    NODE_ORGANIZATION,
    ["extendedKeyUsage = serverAuth,clientAuth", `subjectAltName = ${names.join(",")}`],
    until,
    nextSerial(after),
  );
}

/** The time of issue, then random bits (admission/serials.ts). A clock that has gone back does not lower it. */
function nextSerial(after: string): string {
  const before = Number.parseInt(/^40([0-9A-F]{12})[0-9A-F]{16}$/.exec(after)?.[1] ?? "0", 16);
  const time = Math.max(Date.now(), before + 1);
  return `40${time.toString(16).padStart(12, "0")}${randomBytes(8).toString("hex")}`;
}

/** A certificate for a tool or an application: O = leasehold-client and no node's name, so it is never a peer. */
export async function makeClientCertificate(
  authority: Authority,
  name: string,
  altNames: readonly string[] = [],
): Promise<CertifiedKey> {
  checkName("a client's name", name);
  const named = altNames.length === 0 ? [] : [`subjectAltName = ${altNames.join(",")}`];
  return leaf(authority, name, CLIENT_ORGANIZATION, ["extendedKeyUsage = clientAuth", ...named]);
}

export const INVITER_ORGANIZATION = "leasehold-inviter";

/** Proves to a joining machine that it talks to the authority's owner. No daemon accepts it. */
export const makeInviterCertificate = (authority: Authority): Promise<CertifiedKey> =>
  leaf(authority, "inviter", INVITER_ORGANIZATION, ["extendedKeyUsage = serverAuth"]);

/** Makes a shared heartbeat key. Its id (1 to 2^32-1) distinguishes the keys during a rotation. */
export function makeHeartbeatKey(): HeartbeatKey {
  return { id: randomBytes(4).readUInt32BE() || 1, secret: randomBytes(32) };
}

async function leaf(
  authority: Authority,
  commonName: string,
  organization: string,
  extensions: readonly string[],
  until?: number,
  serial?: string,
): Promise<CertifiedKey> {
  const key = makePrivateKey();
  const certificate = await signCertificate({
    commonName,
    organization,
    extensions: [
      "basicConstraints = critical,CA:FALSE",
      "keyUsage = critical,digitalSignature",
      "authorityKeyIdentifier = keyid",
      ...extensions,
    ],
    key,
    issuer: authority,
    until,
    serial,
  });
  return { certificate, key };
}

function makePrivateKey(): string {
  return generateKeyPairSync("ec", {
    namedCurve: "prime256v1",
    publicKeyEncoding: { type: "spki", format: "pem" },
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
  }).privateKey;
}

export function checkName(what: string, name: string): void {
  if (NAME.test(name)) return;
  throw new LeaseholdError(
    "invalid-argument",
    `${what} must be 1 to 63 lower-case letters, digits and inner hyphens, not "${name}"`,
  );
}
