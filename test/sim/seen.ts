/** Coverage counters. A long run fails if a required counter stays at zero. */

const NAMES = [
  // The events: messages that a daemon took in, timers that did something, completions of the disk, faults.
  "messages",
  "timers",
  "completions",
  "faults",
  // Not events: heartbeats dropped because the same or a newer one came by another path.
  "copies",
  "takeovers",
  "elections",
  "suspects",
  "clears",
  "expires",
  "adopts",
  "claims",
  "grants",
  "releases",
  "moves",
  "refusals",
  "crashes",
  "powerCuts",
  "shutdowns",
  "configurations",
  "freezes",
  "partitions",
  "oneWay",
  "gateLapses",
  "restartsInPlace",
  "probeConflicts",
  "serviceGuardKills",
  "acknowledged",
  "reads",
  // Cables pulled, releases that a lost carrier was the reason of.
  "cables",
  "carrierReleases",
  // Groups stopped and started, nodes put on standby, groups put under maintenance, as the ledger took it.
  "stops",
  "starts",
  "standbys",
  "maintenances",
  // Changes by root: addresses removed and added, tables flushed. Lost kernel notifications.
  "taken",
  "set",
  "flushed",
  "overruns",
  // Restarts in place; adopted while the gate had stayed open all along.
  "handovers",
  "handoversKept",
  // Live changes of the TTL; disks that failed a sync or were full; leases that clients got, kept and lost.
  "retimings",
  "poisoned",
  "failedSyncs",
  "fullDisks",
  // Starts on a damaged disk, refused.
  "refusedStarts",
  // Clusters that begin with one, two, five and seven nodes.
  "ofOne",
  "ofTwo",
  "ofFive",
  "ofSeven",
  // Total power cuts; clusters that served afterwards with one node missing.
  "coldStarts",
  "neverReturned",
  // Disks that came to count; old copies put back; empty ones under a name that had another (R13).
  "certified",
  "oldImages",
  // Old copies refused although their start counter exceeds what any peer remembers.
  "outgrown",
  "readmissions",
  // Emptied stores, and clones of running machines.
  "emptied",
  "clones",
  // Operators' confirmations, accepted and refused.
  "wordsTaken",
  "wordsRefused",
  // Members that a node listened to which its file and its log do not know, since it knew no leader.
  "callers",
  // Machines that slept, their kernel's timers with them.
  "suspends",
  // Handoffs; groups served before the ledger showed the grant; Promises ended by the successor's death.
  "words",
  "servedByWord",
  "promisesEnded",
  "locks",
  "locksKept",
  "lapses",
  // Snapshots made, the log given up for one, one that took the place of ledger and log.
  "snapshots",
  "compactions",
  "installs",
  // Committed membership changes, including joint configurations; replaced nodes; completed procedures.
  "joins",
  "promotions",
  "demotions",
  "removals",
  "joints",
  "replacements",
  // Any set of voters in the place of any other.
  "reshuffles",
  // Crashes that lost what was not acknowledged; that kept a part of it.
  "lostWrites",
  "tornTails",
] as const;

/** Counters of the `two-nodes` profile only. */
const PAIR_NAMES = [
  // Offs that reached a device, machines that one switched off, stops that were proven.
  "shots",
  "shotOff",
  "stopsProven",
  // Shots while the other side could have shot as well; machines that were given their power back.
  "races",
  "switchedOn",
  // Machines that were reset by their watchdog, since their daemon stood still.
  "watchdogResets",
  // Commands to faulty devices, by kind of fault; queries that read a running machine as off.
  "slowDevices",
  "deadDevices",
  "idleDevices",
  "falseFailures",
  "lateExecutions",
  "wrongOutlets",
  "lies",
  // Steps alone; those on a farewell; farewells heard; holders that served on; nodes that gave up, and came back.
  "solos",
  "soloFarewells",
  "farewells",
  "jeopardies",
  "surrenders",
  "comebacks",
  // Releases for a dead IP stack, and the takeovers that followed (R10a).
  "ownStacks",
  "ownStacksReplaced",
  // Power lost by both; the serial line alone; messages that it carried; a blank disk while the other was alone.
  "totalPowerLosses",
  "serialOnly",
  "serialMessages",
  "diskLosses",
  // Machines that came to vote beside the two.
  "thirds",
  // By the accepted risk: both went on alone, and one gave up.
  "doubleSurvivals",
  "concessions",
] as const;
/**
 * Counters that may stay at zero: both nodes off through a late device, stops proven by a confirmation,
 * addresses taken despite proxy ARP, and entries of several locks, which only the fault `crowd` makes.
 */
const RARE = ["bothOffLate", "personsWords", "proxied", "pooled"] as const;

/** The general counters that `two-nodes` also requires. */
const PAIR_SHARED = [
  "messages",
  "timers",
  "completions",
  "faults",
  "copies",
  "takeovers",
  "elections",
  "suspects",
  "clears",
  "adopts",
  "claims",
  "grants",
  "releases",
  "moves",
  "refusals",
  "crashes",
  "powerCuts",
  "shutdowns",
  "freezes",
  "partitions",
  "oneWay",
  "gateLapses",
  "acknowledged",
  "standbys",
  "maintenances",
  "handovers",
  "suspends",
  "readmissions",
  "promotions",
  "demotions",
  "wordsRefused",
] as const;

export type SeenName = (typeof NAMES)[number] | (typeof PAIR_NAMES)[number] | (typeof RARE)[number];
export type Seen = Record<SeenName, number>;
const ALL: readonly SeenName[] = [...NAMES, ...PAIR_NAMES, ...RARE];

export const nothingSeen = (): Seen => Object.fromEntries(ALL.map((name) => [name, 0])) as Seen;

/** A tick that finds nothing to do is no event, nor is a copy of a heartbeat that came before by another path. */
export const eventsIn = ({ messages, timers, completions, faults }: Seen): number =>
  messages + timers + completions + faults;

/** Whether this counts in a run of that profile. */
export const inProfile = (name: SeenName, two: boolean): boolean =>
  ((two ? [...PAIR_SHARED, ...PAIR_NAMES, ...RARE] : NAMES) as readonly string[]).includes(name);

/** The counters that stayed zero and should not. */
export const blank = (seen: Seen, two = false): SeenName[] =>
  (two ? [...PAIR_SHARED, ...PAIR_NAMES] : NAMES).filter((name) => seen[name] === 0);

export function addSeen(into: Seen, from: Seen): void {
  for (const name of ALL) into[name] += from[name];
}
