/**
 * Renews this node's key once a year, with the authority that the node keeps. The daemon loads the new key at its
 * next start. If none comes within another year, it asks for a restart in place.
 */
import { messageOf } from "../../errors.ts";
import { loadClientIdentity } from "../../identity/identity.ts";
import { hasAuthority, openIssuer } from "../../identity/issuing.ts";
import { expiryOf, finishReplacement, renewNode, YEAR_MS } from "../../identity/renewal.ts";

export interface RenewalDeps {
  readonly secrets: string;
  readonly wallClock: () => number;
  readonly note: (level: "info" | "warn", text: string) => void;
}

const RENEW_BEFORE_MS = 2 * YEAR_MS;
const RESTART_BEFORE_MS = YEAR_MS;
/** Such a certificate is meant never to expire. */
const LASTING_FROM = Date.UTC(2099, 0);
const LOOK_MS = 3_600_000;

const day = (at: number): string => new Date(at).toISOString().slice(0, 10);

/** Returns when the certificate on the disk expires. A failed renewal is logged. Throws if the keys are unusable. */
export async function renewIfDue({ secrets, wallClock, note }: RenewalDeps): Promise<number> {
  finishReplacement(secrets);
  const { tls, role } = loadClientIdentity(secrets);
  const expiry = expiryOf(tls.cert);
  if (role.type !== "node" || expiry >= LASTING_FROM || expiry - wallClock() > RENEW_BEFORE_MS) return expiry;
  try {
    if (!hasAuthority(secrets))
      throw new Error("the authority is gone; run `leasehold keys renew --out DIR`");
    const renewed = expiryOf(await renewNode(secrets, openIssuer(secrets).authority, wallClock()));
    note("info", `this node has a new key, with a certificate that is valid until ${day(renewed)}`);
    return renewed;
  } catch (error) {
    note(
      "warn",
      `this node's certificate expires on ${day(expiry)} and was not renewed: ${messageOf(error)}`,
    );
    return expiry;
  }
}

/** Renews if due. Returns whether the daemon must restart, because the certificate that it has loaded runs out. */
export async function needsRestart(deps: RenewalDeps, loaded: string): Promise<boolean> {
  const expiry = expiryOf(loaded);
  return (await renewIfDue(deps)) > expiry && expiry - deps.wallClock() < RESTART_BEFORE_MS;
}

export function keepRenewing(
  deps: RenewalDeps,
  loaded: string,
  restart: () => void,
  ending: AbortSignal,
): void {
  if (expiryOf(loaded) >= LASTING_FROM) return;
  const look = (): void => {
    if (ending.aborted || expiryOf(loaded) - deps.wallClock() > RENEW_BEFORE_MS) return;
    needsRestart(deps, loaded).then(
      (needed) => needed && restart(),
      (error: unknown) => deps.note("warn", `this node's key cannot be renewed: ${messageOf(error)}`),
    );
  };
  // The founders' certificates expire together, and their restarts should not coincide.
  setInterval(look, LOOK_MS * (1 + Math.random())).unref();
}
