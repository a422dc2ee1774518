/** Converts gRPC status codes to LeaseholdErrors. */
import { type ErrorCode, LeaseholdError } from "../errors.ts";

const CODES: Readonly<Record<number, ErrorCode>> = {
  1: "unavailable",
  3: "invalid-argument",
  4: "unavailable",
  5: "not-found",
  7: "forbidden",
  8: "busy",
  9: "refused",
  14: "unavailable",
};
const UNIMPLEMENTED = 12;

/** The daemon is of an older version. */
export class UnknownCall extends LeaseholdError {}

/** Returns null for OK. */
export function errorOf(target: string, code: number, message: unknown): LeaseholdError | null {
  if (code === 0) return null;
  const said = typeof message === "string" ? decoded(message) : "";
  if (code === UNIMPLEMENTED)
    return new UnknownCall(
      "refused",
      `${target} is of an older version and does not know this call (${said})`,
    );
  return new LeaseholdError(
    CODES[code] ?? "refused",
    said === "" ? `${target} refused with status ${code}` : said,
  );
}

function decoded(message: string): string {
  try {
    return decodeURIComponent(message);
  } catch {
    return message;
  }
}
