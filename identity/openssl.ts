/** Signs certificates with the `openssl` program. Secrets reach it as files without a name, never as arguments. */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { chmodSync, closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LeaseholdError } from "../errors.ts";

/** What a certificate says; `extensions` are lines of openssl's configuration language. */
export interface CertificateRequest {
  readonly commonName: string;
  readonly organization: string;
  readonly extensions: readonly string[];
  /** PEM of the subject's own private key (the request is signed with it). */
  readonly key: string;
  /** Null: signed with its own key, a root. */
  readonly issuer: { readonly certificate: string; readonly key: string } | null;
  /** Milliseconds since 1970. If absent, the certificate lasts. */
  readonly until?: number | undefined;
  /** Hex. If absent, it is random. */
  readonly serial?: string | undefined;
}

/**
 * Certificates are valid from 1970, because a machine with a dead clock battery must still join. An expiry must
 * not stop a cluster, so only a certificate that renews itself ends before 2099.
 */
const VALID_FROM = "19700101000000Z";
const VALID_UNTIL = "20991231235959Z";
const PROGRAM_TIMEOUT_MS = 20_000;
const KEY = "/proc/self/fd/3";

/** The certificate, as PEM. Throws `certificate` with what openssl said. */
export async function signCertificate(request: CertificateRequest): Promise<string> {
  const dir = mkdtempSync(join(tmpdir(), "leasehold-certificate-"));
  try {
    chmodSync(dir, 0o700);
    const put = (name: string, text: string): string => {
      const path = join(dir, name);
      writeFileSync(path, text, { mode: 0o600 });
      return path;
    };
    const config = put("openssl.cnf", configuration(dir, request));
    put("index.txt", "");
    put("index.txt.attr", "unique_subject = no\n");
    // A random serial needs no register to be unique. The top bit is clear to keep it positive.
    const serial = randomBytes(8);
    serial[0] = ((serial[0] ?? 0) & 0x3f) | 0x40;
    put("serial", `${(request.serial ?? serial.toString("hex")).toUpperCase()}\n`);
    const csr = join(dir, "subject.csr");
    const out = join(dir, "subject.crt");
    await withKey(dir, request.key, ["req", "-new", "-sha256", "-config", config, "-key", KEY, "-out", csr]);
    const { issuer } = request;
    const signer = issuer === null ? ["-selfsign"] : ["-cert", put("issuer.crt", issuer.certificate)];
    const files = ["-config", config, "-keyfile", KEY, "-in", csr, "-out", out];
    await withKey(dir, (issuer ?? request).key, ["ca", "-batch", "-notext", ...signer, ...files]);
    return readFileSync(out, "utf8");
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

const dateOf = (at: number): string => `${new Date(at).toISOString().replace(/\D/g, "").slice(0, 14)}Z`;

function configuration(dir: string, request: CertificateRequest): string {
  const folder = dir.replace(/[$#"'\\]/g, "\\$&");
  return `[req]
prompt = no
utf8 = yes
distinguished_name = subject
[subject]
O = ${request.organization}
CN = ${request.commonName}
[ca]
default_ca = authority
[authority]
database = ${folder}/index.txt
serial = ${folder}/serial
new_certs_dir = ${folder}
default_md = sha256
default_startdate = ${VALID_FROM}
default_enddate = ${request.until === undefined ? VALID_UNTIL : dateOf(request.until)}
policy = policy
x509_extensions = extensions
[policy]
organizationName = supplied
commonName = supplied
[extensions]
subjectKeyIdentifier = hash
${request.extensions.join("\n")}
`;
}

/** Runs openssl with `key` at KEY. The file loses its name while it is empty, so a kill leaves no key behind. */
async function withKey(dir: string, key: string, args: readonly string[]): Promise<void> {
  const path = join(dir, "key");
  const fd = openSync(path, "wx+", 0o600);
  try {
    rmSync(path);
    writeFileSync(fd, key);
    await openssl(args, fd);
  } finally {
    closeSync(fd);
  }
}

const NOT_FOUND =
  "the `openssl` program is needed to make certificates and was not found in PATH; " +
  "install it (Debian: apt-get install openssl) and try again";

function openssl(args: readonly string[], keyFd: number): Promise<void> {
  return new Promise((resolve, reject) => {
    // Standard input is empty so that a prompt fails instead of hanging. LC_ALL=C keeps errors searchable.
    const child = spawn("openssl", args, {
      signal: AbortSignal.timeout(PROGRAM_TIMEOUT_MS),
      env: { PATH: process.env.PATH ?? "", LC_ALL: "C" },
      stdio: ["ignore", "ignore", "pipe", keyFd],
    });
    const said: Buffer[] = [];
    const fail = (why: string): void =>
      reject(new LeaseholdError("certificate", `openssl ${args[0]} failed: ${said.join("").trim() || why}`));
    child.stderr?.on("data", (chunk: Buffer) => said.push(chunk));
    child.on("error", ({ code, message }: NodeJS.ErrnoException) =>
      code === "ENOENT" ? reject(new LeaseholdError("certificate", NOT_FOUND)) : fail(message),
    );
    child.on("close", (status, signal) => (status === 0 ? resolve() : fail(signal ?? `status ${status}`)));
  });
}
