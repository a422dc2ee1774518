/** Reads and writes secret files. A secret that other users can access is refused. */
import { spawnSync } from "node:child_process";
import {
  chmodSync,
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  type Stats,
  writeSync,
} from "node:fs";
import { resolve } from "node:path";
import { LeaseholdError } from "../errors.ts";

/** Read or write by group or others: any of these bits makes a secret public. */
const OTHERS = 0o077;
const SECRET_BYTES_MAX = 64 * 1024;

/** Only root can give a file away. */
type Owner = Pick<Stats, "uid" | "gid">;

/** A directory for secrets, mode 0700, parents included; an existing one is narrowed. */
export function makePrivateDirectory(path: string): void {
  mkdirSync(path, { recursive: true, mode: 0o700 });
  chmodSync(path, 0o700);
}

/**
 * Writes a file with mode 0600 from its first byte on, synced. Refuses to replace an existing one: a key that is
 * overwritten by accident cuts a node off its cluster.
 */
export function writeSecretFile(path: string, text: string, owner?: Owner): void {
  writeNewFile(path, text, 0o600, owner);
}

/** Like `writeSecretFile`, with mode 0644 for certificates. */
export function writePublicFile(path: string, text: string, owner?: Owner): void {
  writeNewFile(path, text, 0o644, owner);
}

function writeNewFile(path: string, text: string, mode: number, owner?: Owner): void {
  let file: number;
  try {
    file = openSync(path, "wx", mode);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code;
    if (code !== "EEXIST") throw error;
    throw new LeaseholdError(
      "invalid-argument",
      `${path} exists already and is not overwritten; move it away first, or choose another directory`,
    );
  }
  try {
    if (owner !== undefined && process.geteuid?.() === 0) fchownSync(file, owner.uid, owner.gid);
    // Whatever the umask: the directory says who may read a certificate.
    fchmodSync(file, mode);
    writeSync(file, text);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** The mask of an ACL shows as the bits of the group, so the mode alone would give the group what one user had. */
export function copyAccess(from: string, to: string): void {
  const files = [openSync(from, "r"), openSync(to, constants.O_WRONLY | constants.O_NOFOLLOW)];
  const { status } = spawnSync("cp", ["--attributes-only", "--preserve=mode", "/dev/fd/3", "/dev/fd/4"], {
    stdio: ["ignore", "ignore", "ignore", ...files],
  });
  for (const file of files) closeSync(file);
  if (status !== 0)
    throw new LeaseholdError(
      "certificate",
      `the permissions of ${from} cannot be copied; that needs the cp of GNU`,
    );
}

/**
 * The text of a secret file. Throws `secret-not-private` when group or others have any access to it, and
 * `certificate` when it cannot be read. The check and the read use one descriptor, so that the file that was
 * checked is the file that was read. The content never shows in an error.
 */
export function loadSecretFile(path: string): string {
  let file: number;
  try {
    file = openSync(path, "r");
  } catch (error) {
    throw unreadable(path, error);
  }
  try {
    const found = fstatSync(file);
    const mode = found.mode & 0o7777;
    if (!found.isFile()) {
      throw new LeaseholdError("secret-not-private", `${path} must be a regular file to be used as a secret`);
    }
    // systemd's LoadCredential= grants access by an ACL, whose mask shows as the bits of the group root.
    const folders = [process.env.CREDENTIALS_DIRECTORY || [], "/run/credentials"].flat();
    const isCredential =
      mode === 0o440 && found.gid === 0 && folders.some((folder) => resolve(path).startsWith(`${folder}/`));
    // Root has handed it to this user's group, as Kubernetes does with a Secret.
    const isHandedOver = found.uid === 0 && (mode & OTHERS) === 0o040 && (process.geteuid?.() ?? 0) !== 0;
    if ((mode & OTHERS) !== 0 && !isCredential && !isHandedOver) {
      throw new LeaseholdError(
        "secret-not-private",
        `${path} has mode ${octal(mode)}: other users can access it; expected 0600. ` +
          `If nobody untrusted has read it, run: chmod 600 ${path}; else make a new one`,
      );
    }
    if (found.size > SECRET_BYTES_MAX) {
      throw new LeaseholdError("certificate", `${path} has ${found.size} bytes, too many for a key file`);
    }
    return readFileSync(file, "utf8");
  } finally {
    closeSync(file);
  }
}

/** Reads a certificate. Throws `certificate` when it cannot be read. */
export function loadPublicFile(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    throw unreadable(path, error);
  }
}

function unreadable(path: string, cause: unknown): LeaseholdError {
  const code = (cause as NodeJS.ErrnoException).code ?? "unknown error";
  const todo =
    code === "ENOENT"
      ? "run `leasehold init`, or correct the path in the node file or in --secrets"
      : "check its owner and mode";
  return new LeaseholdError("certificate", `cannot read ${path} (${code}): ${todo}`, { cause });
}

const octal = (mode: number): string => `0${mode.toString(8).padStart(3, "0")}`;
