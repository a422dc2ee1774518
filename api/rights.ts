/** What a key may do. Its certificate lists its rights, and each method names the right that it needs. Pure. */
import { invalid } from "./validation.ts";

/** `lease` depends on the lease's name in the request. `watch` is `look` or `lease`. */
type Need = "look" | "steer" | "operate" | "lease" | "watch" | "all";

const of = (service: string, right: Need, deeds: Readonly<Record<string, string>>) =>
  Object.entries(deeds).map(([method, deed]) => ({ path: `/${service}/${method}`, right, deed }));
const CLUSTER = "leasehold.v1.Cluster";

/** A refusal names the deed, because a person knows the command and not its methods. */
const METHODS = [
  ...of(CLUSTER, "look", {
    Status: "read the status",
    WatchStatus: "read the status",
    Log: "read the log",
    GetDocument: "read the document",
    History: "list the document's revisions",
    Explain: "explain a group's place",
    ListKeys: "list the keys",
    FenceHistory: "read the history of fencing",
  }),
  // These requests carry only names, and the ledger applies every safety rule to them (K7).
  ...of(CLUSTER, "steer", {
    Move: "move a group",
    Standby: "put a node on standby",
    Online: "bring a node online",
    Stop: "stop a group",
    Start: "start a group",
  }),
  ...of(CLUSTER, "operate", {
    Maintain: "begin or end maintenance",
    Restart: "restart a daemon",
    Apply: "apply a document",
    Rollback: "roll the document back",
    ChangeNodes: "change the nodes",
    ConfirmStop: "confirm that a node is off",
    FinishUpgrade: "finish an upgrade",
    Fence: "switch or test a node's power",
  }),
  ...of(CLUSTER, "all", { ChangeKey: "add, renew or revoke a key", RotateKeys: "rotate the heartbeat key" }),
  ...of("leasehold.v1.Leases", "lease", {
    Acquire: "acquire this lease",
    KeepAlive: "keep this lease",
    Release: "release this lease",
  }),
  ...of("leasehold.v1.Leases", "watch", { Watch: "watch leases" }),
  ...of("grpc.health.v1.Health", "look", {
    Check: "read the health",
    Watch: "read the health",
    List: "read the health",
  }),
];

/** A method that is missing here needs `all`. */
export const NEEDS: ReadonlyMap<string, Need> = new Map(METHODS.map(({ path, right }) => [path, right]));

/** What a call of this method tries to do, as in "cannot stop a group". */
export const deedOf = (path: string): string =>
  METHODS.find((each) => each.path === path)?.deed ?? `call ${path}`;

export const ALL = "all";
/** Stands in a document for a value that `look` does not cover. */
export const HIDDEN = "hidden-without-the-right-operate";
const LEASE = "lease=";
/** As in consensus/ledger/query.ts. Its holder keeps every daemon from restarting. */
const RESTART_TURN = "leasehold/restart";
const RIGHT = /^(all|look|steer|operate|lease=([^*\p{Cc}]{1,255}\*?|\*))$/u;
const RIGHTS_MAX = 32;
/** A certificate must fit a session ticket of TLS, which has 64 KiB. */
const ENCODED_MAX = 60_000;
/** A right is an alternative name of the certificate's subject. */
const URI = "URI:leasehold:may:";

/** Throws `invalid-argument`. */
export function checkRights(rights: readonly string[]): readonly string[] {
  if (rights.length === 0 || rights.length > RIGHTS_MAX) throw invalid(`expected 1 to ${RIGHTS_MAX} rights`);
  const wrong = rights.find((right) => !RIGHT.test(right));
  if (wrong === undefined && altNamesOf(rights).join().length > ENCODED_MAX)
    throw invalid("these rights are too long together for a certificate; use lease=PREFIX* or shorter names");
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
