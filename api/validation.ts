/** Validates request fields. Each check throws `invalid-argument`. */
import { LeaseholdError } from "../errors.ts";

export const invalid = (text: string): LeaseholdError => new LeaseholdError("invalid-argument", text);

const NAME_MAX = 255;
const TEXT_MAX = 1024;
/** The log cannot hold a greater token, and a store that fails to write ends its daemon (D2). */
const TOKEN_MAX = 2n ** 63n - 1n;

/** Checks a name or an id. Control characters are refused because they could garble a log line. */
export function checkName(value: string, what: string, optional = false): string {
  if (value === "" && !optional) throw invalid(`${what} is missing`);
  if (value.length > NAME_MAX)
    throw invalid(`${what} has ${value.length} characters; expected at most ${NAME_MAX}`);
  if (/\p{Cc}/u.test(value)) throw invalid(`${what} has control characters in it`);
  return value;
}

/** Checks free text, such as a note. */
export function checkText(value: string, what: string): string {
  if (value.length > TEXT_MAX) {
    throw invalid(`${what} has ${value.length} characters; expected at most ${TEXT_MAX}`);
  }
  if (/\p{Cc}/u.test(value)) throw invalid(`${what} has control characters in it`);
  return value;
}

export function checkRevision(value: number, what: string): number {
  if (!Number.isSafeInteger(value) || value < 0) throw invalid(`${what} must be a whole number from 0`);
  return value;
}

/** `method` is where a client gets that token. */
export function checkToken(value: string, method: string): string {
  if (!/^[0-9]{1,19}$/.test(value) || BigInt(value) > TOKEN_MAX)
    throw invalid(`the token must be the decimal number that ${method} answered`);
  return value;
}
