/** What a key may do. Its certificate lists its rights, and each method names the right that it needs. Pure. */
import { invalid } from "./validation.ts";

/** `lease` depends on the lease's name in the request. `watch` is `look` or `lease`. */
type Need = "look" | "steer" | "operate" | "lease" | "watch" | "all";

const need = (right: Need, service: string, methods: readonly string[]) =>
  methods.map((method) => [`/${service}/${method}`, right] as const);

/** A method that is missing here needs `all`. */
export const NEEDS: ReadonlyMap<string, Need> = new Map([
  ...need("look", "leasehold.v1.Cluster", [
    "Status",
    "WatchStatus",
    "Log",
    "GetDocument",
    "History",
    "Explain",
    "ListKeys",
    "FenceHistory",
  ]),
  // These requests carry only names, and the ledger applies every safety rule to them (K7).
  ...need("steer", "leasehold.v1.Cluster", ["Move", "Standby", "Online", "Stop", "Start"]),
  ...need("operate", "leasehold.v1.Cluster", [
    "Maintain",
    "Restart",
    "Apply",
    "Rollback",
    "ChangeNodes",
    "ConfirmStop",
    "FinishUpgrade",
    "Fence",
  ]),
  ...need("all", "leasehold.v1.Cluster", ["ChangeKey", "RotateKeys"]),
  ...need("lease", "leasehold.v1.Leases", ["Acquire", "KeepAlive", "Release"]),
  ...need("watch", "leasehold.v1.Leases", ["Watch"]),
  ...need("look", "grpc.health.v1.Health", ["Check", "Watch", "List"]),
]);

export const ALL = "all";
/** Stands in a document for a value that `look` does not cover. */
export const HIDDEN = "hidden-without-the-right-operate";
const LEASE = "lease=";
/** As in consensus/ledger/query.ts. Its holder keeps every daemon from restarting. */
const RESTART_TURN = "leasehold/restart";
const RIGHT = /^(all|look|steer|operate|lease=([^*\p{Cc}]{1,255}\*?|\*))$/u;
const RIGHTS_MAX = 32;
/** A right is an alternative name of the certificate's subject. */
const URI = "URI:leasehold:may:";

/** Throws `invalid-argument`. */
export function checkRights(rights: readonly string[]): readonly string[] {
  if (rights.length === 0 || rights.length > RIGHTS_MAX) throw invalid(`expected 1 to ${RIGHTS_MAX} rights`);
  const wrong = rights.find((right) => !RIGHT.test(right));
  if (wrong === undefined) return [...new Set(rights)];
  throw invalid(
    `${JSON.stringify(wrong)} is no right; expected look, steer, operate, all, lease=NAME or lease=PREFIX*`,
  );
}

/** Every character that has a meaning for openssl is escaped. */
export const altNamesOf = (rights: readonly string[]): string[] =>
  rights.map((right) => URI + encodeURIComponent(right).replaceAll("'", "%27"));

/** A certificate that lists no rights has all. Those of nodes and of earlier releases list none. */
export function rightsIn(altNames: string | undefined): string[] {
  if (!altNames?.includes("leasehold:may:")) return [ALL];
  try {
    return altNames
      .split(", ")
      .flatMap((name) => (name.startsWith(URI) ? decodeURIComponent(name.slice(URI.length)) : []));
  } catch {
    return [];
  }
}

/** The right that this call lacks, or null. `lease` is the name in the request, and empty for all leases. */
export function missingRight(rights: readonly string[], path: string, lease: string): string | null {
  if (rights.includes(ALL)) return null;
  const steers = rights.includes("steer") || rights.includes("operate");
  const looks = steers || rights.includes("look");
  const wanted = LEASE + lease;
  const leases = (): boolean =>
    rights.some((right) => (right.endsWith("*") ? wanted.startsWith(right.slice(0, -1)) : right === wanted));
  switch (NEEDS.get(path) ?? ALL) {
    case "look":
      return looks ? null : "look";
    case "steer":
      return steers ? null : "steer";
    case "operate":
      return rights.includes("operate") ? null : "operate";
    case "lease":
      if (lease === RESTART_TURN) return ALL;
      return leases() ? null : wanted;
    case "watch":
      if (looks || leases()) return null;
      return lease === "" ? "look" : wanted;
    case "all":
      return ALL;
  }
}
