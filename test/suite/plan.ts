/** Where each test file runs. Pure. */

/** The places of `npm test`. Its tests pass or fail for the code alone, also on a busy machine. */
const QUICK = {
  /** On a simulated clock, so they do not mind waiting for a processor. */
  simulated: [
    "configuration/",
    "core/",
    "demo/",
    "fencing/",
    "guard/",
    "holder/",
    "ledger/",
    "placement/",
    "proto/",
    "replica/",
    "sessions/",
    "sim/",
    "standby/",
    "vectors/",
  ],
  /** With files, sockets and processes that any user may make. */
  ordinary: [
    "api/",
    "chaos/",
    "cli/",
    "daemon/",
    "devices/recorder.test.ts",
    "fencing/executor.test.ts",
    "fencing/labdevice.test.ts",
    "fencing/serial.test.ts",
    "identity/",
    "import/",
    "released/",
    "storage/",
    "store/",
    "suite/",
    "tidy.test.ts",
    "transport/",
    "upgrade/costs.test.ts",
  ],
  /** With namespaces, cgroups, mounts or raw sockets. */
  root: [
    "e2e/promises.test.ts",
    "daemon/condition.test.ts",
    "daemon/room.test.ts",
    "daemon/sweeper.test.ts",
    "daemon/takingover.test.ts",
    "daemon/withdraw.test.ts",
    "fencing/ping.test.ts",
    "lab/",
    "network/",
    "services/",
    "store/trouble.test.ts",
    "untrusted/",
  ],
};

/** The places of `npm run test:long`. Its tests may be slow, draw new seeds and need optional programs. */
const LONG = {
  /** Models, mutants, many seeds and the last release, on a simulated clock. */
  longSimulated: [
    "core/rules.test.ts",
    "fencing/rules.test.ts",
    "ledger/property.test.ts",
    "model/",
    "replica/diskrules.test.ts",
    "replica/proofrules.test.ts",
    "sim/links.test.ts",
    "sim/mixed.test.ts",
    "sim/mutants.test.ts",
    "sim/replay.test.ts",
    "sim/report.test.ts",
    "sim/sabotage.test.ts",
    "standby/rules.test.ts",
    "store/month.test.ts",
  ],
  /** With root and a machine with systemd, several at a time. Real daemons would take the processors from these. */
  longUnits: ["services/units/"],
  /** With root, several at a time. */
  longBeside: [
    "cli/package.test.ts",
    "devices/",
    "e2e/",
    "network/macrules.test.ts",
    "services/resources.test.ts",
  ],
  /** With root, one at a time beside those, because they mostly wait for devices and timeouts. */
  longWaiting: [
    "e2e/devices.test.ts",
    "e2e/orders.test.ts",
    "e2e/shareddisk.test.ts",
    "e2e/shots.test.ts",
    "e2e/shutdowns.test.ts",
    "e2e/twolosses.test.ts",
  ],
  /** With root, one at a time, because another lab would disturb them. */
  longAlone: ["chaos/chaos.test.ts", "edges/", "untrusted/siege.test.ts", "upgrade/"],
};

export type Place = keyof typeof QUICK | keyof typeof LONG;

/** Each folder and file that is named above, as a path from the checkout. */
export const ENTRIES: readonly { readonly path: string; readonly place: Place }[] = Object.entries({
  ...QUICK,
  ...LONG,
}).flatMap(([place, paths]) => paths.map((path) => ({ path: `test/${path}`, place: place as Place })));

/** The longest entry that the file's path begins with decides. Throws for a file that no entry covers. */
export function placeOf(file: string): Place {
  const covering = ENTRIES.filter(({ path }) => file.startsWith(path));
  const [entry] = covering.toSorted((a, b) => b.path.length - a.path.length);
  if (entry !== undefined) return entry.place;
  throw new Error(`${file} runs nowhere. Add its folder to a place in test/suite/plan.ts.`);
}

export const isLong = (place: Place): boolean => place in LONG;

export const needsRoot = (place: Place): boolean =>
  ["root", "longUnits", "longBeside", "longWaiting", "longAlone"].includes(place);

const filesIn = (folder: string, names: string): string[] =>
  names.split(/\s+/).map((name) => `test/${folder}/${name}.test.ts`);

/**
 * These try one feature in many variants, and together need more processor time than all other tests. A whole run
 * therefore has only a share of them, unless it is given `--all`.
 */
export const IN_TURN = [
  ...filesIn(
    "services/units",
    `skippedfollowers delegation orderedunits scriptorders missedcalls enabling tasks aftermath jobs userunits
    skippedunits buscalls jobfollowers unrecorded containers unitorders launchers engineusers leftcalls latercalls
    ownservers joblogins`,
  ),
  ...filesIn(
    "e2e",
    `orders standby shots unnameddisks restart-pair devices tworisk systemd membership joining heartbeats snapshots
    imported`,
  ),
];

export const TURNS = 8;

/** Those that wait for another turn. */
export const outOfTurn = (turn: number): string[] => IN_TURN.filter((_, i) => i % TURNS !== turn % TURNS);

/** These run the last release, which is built from this repository's history. A shallow clone lacks it. */
export const BESIDE_RELEASED = [
  "test/upgrade/restart.test.ts",
  "test/upgrade/upgrade.test.ts",
  "test/sim/mixed.test.ts",
  "test/sim/report.test.ts",
];
