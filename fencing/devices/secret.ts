/** Reads a device's secret from its file. Each request reads it anew, so a new password needs no restart. */
import { readFile, stat } from "node:fs/promises";
import { decodeText } from "../../configuration/text.ts";
import { messageOf } from "../../errors.ts";

const BYTES_MAX = 16_384;

/** The file's one line, without byte order mark and line end. An error never shows the contents. */
export async function readSecret(path: string): Promise<string> {
  const facts = await stat(path).catch((error: unknown) => {
    throw new Error(`${path} cannot be read (${messageOf(error).split(",")[0]}); put it on every node`);
  });
  if (!facts.isFile() || facts.size > BYTES_MAX) throw new Error(`${path} is not a small regular file`);
  const decoded = decodeText(await readFile(path));
  if (!decoded.ok) throw new Error(`${path} is not UTF-8; save it as UTF-8`);
  const secret = decoded.text.replace(/^[\r\n]+|[\r\n]\s*$/g, "");
  if (secret === "") throw new Error(`${path} is empty; write the secret into it`);
  if (/\p{Cc}/u.test(secret))
    throw new Error(`${path} has several lines or a control character; it must hold only the secret`);
  return secret;
}

/** For what a device has said, which may repeat what it was sent. */
export const withoutSecrets = (text: string, secrets: readonly string[]): string =>
  secrets.reduce((rest, secret) => rest.replaceAll(secret.trim() || secret, "[secret]"), text);
