/** Replaces a key and its certificate in their directory, so that a power cut leaves a matching pair. */
import { X509Certificate } from "node:crypto";
import { closeSync, existsSync, fsyncSync, openSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { LeaseholdError } from "../errors.ts";
import { type Authority, type CertifiedKey, makeNodeCertificate } from "./authority.ts";
import { loadClientIdentity } from "./identity.ts";
import { hasAuthority } from "./issuing.ts";
import { copyAccess, loadPublicFile, writePublicFile, writeSecretFile } from "./secrets.ts";

export const YEAR_MS = 365 * 24 * 3_600_000;
/** Of a certificate that renews itself. */
export const LIFETIME_MS = 3 * YEAR_MS;

/** Milliseconds since 1970. */
export const expiryOf = (certificate: string): number => Date.parse(new X509Certificate(certificate).validTo);

/** Gives the node in `secrets` a new key. `now` is the wall clock. Returns the new certificate. */
export async function renewNode(secrets: string, authority: Authority, now: number): Promise<string> {
  const { role, tls } = loadClientIdentity(secrets);
  const { subjectAltName, serialNumber } = new X509Certificate(tls.cert);
  const names = subjectAltName?.split(", ") ?? [];
  const addresses = names.flatMap((name) => /^IP Address:(.+)$/.exec(name)?.[1] ?? []);
  const until = hasAuthority(secrets) ? now + LIFETIME_MS : undefined;
  const certified = await makeNodeCertificate(authority, role.name, addresses, until, serialNumber);
  replaceKey(secrets, certified);
  return certified.certificate;
}

/** The key is written first and renamed first. A new certificate without a new key is therefore complete. */
export function replaceKey(dir: string, { key, certificate }: CertifiedKey): void {
  finishReplacement(dir);
  if (
    !new X509Certificate(certificate).verify(
      new X509Certificate(loadPublicFile(join(dir, "ca.crt"))).publicKey,
    )
  )
    throw new LeaseholdError("certificate", `${dir} belongs to another authority, and stays as it is`);
  const owner = statSync(join(dir, "node.key"));
  durably(dir, () => rmSync(join(dir, "node.crt.new"), { force: true }));
  rmSync(join(dir, "node.key.new"), { force: true });
  durably(dir, () => writeSecretFile(join(dir, "node.key.new"), key, owner));
  // Root has handed it to a group, or to a user by an ACL.
  if (owner.uid === 0 && (owner.mode & 0o077) === 0o040)
    copyAccess(join(dir, "node.key"), join(dir, "node.key.new"));
  durably(dir, () => writePublicFile(join(dir, "node.crt.new"), certificate, owner));
  durably(dir, () => renameSync(join(dir, "node.key.new"), join(dir, "node.key")));
  finishReplacement(dir);
}

/** Completes a replacement that was interrupted between its two renames. */
export function finishReplacement(dir: string): void {
  if (existsSync(join(dir, "node.crt.new")) && !existsSync(join(dir, "node.key.new")))
    durably(dir, () => renameSync(join(dir, "node.crt.new"), join(dir, "node.crt")));
}

function durably(dir: string, change: () => void): void {
  change();
  const descriptor = openSync(dir, "r");
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
