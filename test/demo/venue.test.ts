/** Where the demo plays, and which programme the command line asks for. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { readOptions, WrongUsage } from "./options.ts";
import { announce, chooseVenue, type System } from "./venue.ts";

const ROOT: System = {
  platform: "linux",
  isRoot: true,
  isBelowRun: false,
  tryNamespaces: () => true,
  missingPrograms: () => [],
  hasRoom: true,
  tryLab: () => null,
  cgroups: () => "writable",
};
const venueOf = (differences: Partial<System>) => chooseVenue({ ...ROOT, ...differences });
const IN_USER_NAMESPACE = { type: "daemons", rights: "user-namespace", addressOnly: true };

test("root gets real daemons, with a service where it may make cgroups", () => {
  assert.deepEqual(venueOf({}), { type: "daemons", rights: "own", addressOnly: false });
  assert.deepEqual(venueOf({ cgroups: () => "read-only" }), {
    type: "daemons",
    rights: "own",
    addressOnly: true,
  });
});

test("an ordinary user gets real daemons in a user namespace", () => {
  assert.deepEqual(venueOf({ isRoot: false }), IN_USER_NAMESPACE);
  assert.equal(venueOf({ isRoot: false, isBelowRun: true }).type, "simulator");
});

test("root without capabilities gets a user namespace where the system allows one", () => {
  assert.deepEqual(venueOf({ tryNamespaces: (rights) => rights !== "own" }), IN_USER_NAMESPACE);
  assert.deepEqual(
    venueOf({ tryLab: (rights) => (rights === "own" ? "networks" : null) }),
    IN_USER_NAMESPACE,
  );
});

const asked = (): never => assert.fail("this question needs Linux");
const WITHOUT_DAEMONS: readonly (readonly [why: RegExp, Partial<System>])[] = [
  [
    /macOS/,
    { platform: "darwin", tryNamespaces: asked, missingPrograms: asked, tryLab: asked, cgroups: asked },
  ],
  [/no namespaces/, { tryNamespaces: () => false, missingPrograms: () => ["nft"] }],
  [/not writable/, { hasRoom: false }],
  [/no virtual networks/, { tryLab: () => "networks" }],
  [/nftables/, { tryLab: () => "nftables" }],
  [/cgroup v2/, { cgroups: () => "none" }],
  [/nft is missing/, { isRoot: false, missingPrograms: () => ["nft"] }],
  [/2 programs are missing/, { tryNamespaces: () => false, missingPrograms: () => ["ip", "unshare"] }],
];
for (const [why, system] of WITHOUT_DAEMONS)
  test(`the first line names the simulator and the reason: ${why.source}`, () => {
    const first = announce(venueOf(system));
    assert.match(first, /^Playing on the simulator, because /);
    assert.match(first, why);
    assert.ok(first.length <= 80, first);
  });

test("only --all, --json and --scenario ask for the lab's scenarios", () => {
  for (const args of [[], ["--verbose"], ["--keep", "--runs", "2", "--profile", "default"]])
    assert.equal(readOptions(args).programme, "tour");
  for (const args of [["--all"], ["--json"], ["--scenario", "kill"]])
    assert.equal(readOptions(args).programme, "scenarios");
});

test("a mistake on the command line is wrong usage", () => {
  for (const args of [["--runs", "0"], ["--profile", "slow"], ["--loud"], ["--all", "--scenario", "kill"]])
    assert.throws(() => readOptions(args), WrongUsage);
});
