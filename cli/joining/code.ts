/** The code of an invitation: the authority's fingerprint, which proves the inviter, and the guest's secret. */
import { createHash, randomBytes, timingSafeEqual, type X509Certificate } from "node:crypto";
import { LeaseholdError } from "../../errors.ts";

export interface Code {
  /** The first 128 bits of the SHA-256 of the authority's certificate, in hex. */
  readonly fingerprint: string;
  /** 96 random bits, in hex. */
  readonly secret: string;
}

export const JOIN_PORT = 7412;
export const CODE_VALID_MS = 3_600_000;

const sha256 = (data: Buffer | string): Buffer => createHash("sha256").update(data).digest();

export const fingerprintOf = (authority: X509Certificate): string =>
  sha256(authority.raw).toString("hex", 0, 16);

export const makeCode = (authority: X509Certificate): Code => ({
  fingerprint: fingerprintOf(authority),
  secret: randomBytes(12).toString("hex"),
});

export const isSecretOf = (code: Code, secret: unknown): boolean =>
  typeof secret === "string" && timingSafeEqual(sha256(secret), sha256(code.secret));

/** Ignores case and white space, which a terminal adds where it wraps the line. */
export function parseCode(text: string): Code {
  const found = /^([0-9a-f]{32})-([0-9a-f]{24})$/.exec(text.replace(/\s/g, "").toLowerCase());
  if (found !== null) return { fingerprint: found[1]!, secret: found[2]! };
  throw new LeaseholdError(
    "invalid-argument",
    "the code is incomplete or mistyped: expected 32 hex digits, a dash and 24 more. Copy the whole line again",
  );
}

export const joinLine = (host: string, port: number, { fingerprint, secret }: Code): string =>
  `leasehold join ${host}${port === JOIN_PORT ? "" : `:${port}`} --code ${fingerprint}-${secret}`;
