/** The one list of error codes. A code never changes its meaning; the message is for a person. */
export type ErrorCode =
  | "store-poisoned"
  | "store-corrupt"
  | "store-regressed"
  | "store-unreadable"
  | "store-version"
  | "store-identity"
  | "store-locked"
  | "config-invalid"
  | "secret-not-private"
  | "certificate"
  | "codec"
  | "kernel"
  | "guard-unsupported"
  | "service"
  | "not-leader"
  | "unavailable"
  | "unreachable"
  | "refused"
  | "forbidden"
  | "busy"
  | "not-found"
  | "lease-lost"
  | "lease-held"
  | "invalid-argument"
  | "not-root";

/** `message` tells a person what is wrong, where, and what to do. Programs look at `code`. */
export class LeaseholdError extends Error {
  readonly code: ErrorCode;
  constructor(code: ErrorCode, message: string, options?: { cause?: unknown }) {
    super(message, options);
    this.name = "LeaseholdError";
    this.code = code;
  }
}

/** Throws on an impossible state, in production too. Pass a function if the message is costly to build. */
export function assert(condition: boolean, what: string | (() => string)): asserts condition {
  if (!condition) throw new Error(`invariant broken: ${typeof what === "string" ? what : what()}`);
}

/** The message of any thrown value. */
export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
