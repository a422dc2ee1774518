/** A document that needs more of the protocol than is in force, or an address that another machine has. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { logIndex, nodeId, term } from "../../consensus/core/types.ts";
import { apply, createLedger } from "../../consensus/ledger/apply.ts";
import { type Command, groupName, NO_TOKEN } from "../../consensus/ledger/types.ts";
import type { AskOwners } from "../../daemon/operations/addressconflicts.ts";
import { DocumentOperations } from "../../daemon/operations/document.ts";
import { DocumentWorker } from "../../daemon/operations/documentworker.ts";
import { CLUSTER, read, withGroups } from "../configuration/complaints.ts";
import { session } from "../ledger/world.ts";

const checker = new DocumentWorker();
/** The checker's thread alone keeps no process alive. */
const awake = setInterval(() => {}, 1_000);
after(() => {
  clearInterval(awake);
  checker.close();
});

/** A cluster that has run since the first release. */
function cluster(askOwners?: AskOwners, first = CLUSTER) {
  const ledger = createLedger();
  let index = 0;
  const commit = (commands: readonly Command[]) =>
    apply(ledger, logIndex(++index), term(1), { at: 0, commands: [...commands] });
  commit([{ type: "configure", baseRevision: 0, document: read(first).document, by: "", note: "" }]);
  const applying = new DocumentOperations(
    {
      ledger: () => ledger,
      propose: (commands, done) => done({ ok: true, index, events: commit(commands) }),
      onChange: () => () => {},
    },
    checker,
    { peer: 7410, heartbeat: 7410, api: 7411 },
    nodeId("alpha"),
    askOwners,
  );
  const ask = (yaml: string, dryRun: boolean) =>
    applying.apply({ yaml, file: "c.yaml", dryRun, baseRevision: 0, by: "root", note: "" });
  return { ledger, commit, ask, applying };
}

test("a document with a check is refused at the first level, with advice, also in a dry run", async () => {
  const { ledger, commit, ask } = cluster();
  const withMember = (more: string) => CLUSTER.replace('"80"]\n', `"80"]\n        ${more}\n`);
  const checked = withMember('check: {tcp: "10.0.0.100:80"}');
  for (const dryRun of [true, false]) {
    const { ok, problems } = await ask(checked, dryRun);
    assert.equal(ok, false);
    assert.match(
      problems[0]?.text ?? "",
      /needs level 2 .* level 1 is in force; .*`leasehold upgrade finish`/,
    );
  }
  assert.equal(ledger.revision, 1);
  assert.ok((await ask(withMember("stopTimeout: 20s"), false)).ok, "what the first release knows");
  commit([{ type: "raise-level", to: 2, by: "root" }]);
  assert.deepEqual((await ask(checked, false)).problems, []);
  assert.equal(ledger.revision, 3);
});

test("neither apply nor rollback gives a running group another machine's address", async () => {
  const owners = new Map<string, string>();
  const asked: (readonly string[])[] = [];
  const { ledger, commit, ask, applying } = cluster(async (ips) => {
    asked.push(ips);
    return owners;
  });
  const elsewhere = CLUSTER.replace("10.0.0.100", "10.0.0.99");
  assert.ok((await ask(elsewhere, false)).ok, "nobody has it");
  const alpha = session("alpha");
  const grant = { group: groupName("web"), fromToken: NO_TOKEN, reason: "first" };
  commit([
    { type: "open", session: alpha, bootId: "boot" },
    { type: "ready", session: alpha, revision: 2, guard: true, reason: "" },
    { type: "claim", successor: alpha, ...grant },
    { type: "grant", session: alpha, ...grant },
  ]);
  assert.equal(ledger.leases.get(grant.group)?.state, "held");
  assert.deepEqual(asked.splice(0), [["10.0.0.99"]]);

  owners.set("10.0.0.100", "02:00:00:00:00:09");
  const back = { revision: 1, by: "root", dryRun: false };
  for (const reply of [await ask(CLUSTER, true), await ask(CLUSTER, false), await applying.rollback(back)]) {
    assert.equal(reply.ok, false);
    assert.match(
      reply.problems[0]?.text ?? "",
      /^web runs .* has 10\.0\.0\.100 .*02:00:00:00:00:09.*`leasehold stop web`/,
    );
  }
  assert.equal(ledger.revision, 2);
  assert.equal(asked.splice(0).length, 3);
  assert.equal((await ask(CLUSTER.replace("cluster: shop", "cluster: stop"), true)).ok, false);
  assert.deepEqual(asked, [], "a document that is wrong is not worth a question");

  commit([
    {
      type: "release",
      group: grant.group,
      session: alpha,
      token: ledger.leases.get(grant.group)!.token,
      failed: false,
      evidence: "",
    },
  ]);
  const { ok, warnings } = await ask(CLUSTER, false);
  assert.ok(ok, "an operator has stopped it");
  assert.match(warnings.join("\n"), /group web: another machine has 10\.0\.0\.100 already/);
});

test("K6: a flood of readers leaves room for an apply", async () => {
  const { ask, applying } = cluster();
  const reads = Array.from({ length: 100 }, (_, i) => [
    applying.document(0, i % 2 === 0),
    applying.history(),
  ]);
  assert.ok((await ask(CLUSTER, true)).ok);
  await Promise.all(reads.flat());
});

test("a failed probe does not block a document", async () => {
  const { ask } = cluster(() => Promise.reject(new Error("the interface is down")));
  assert.ok((await ask(CLUSTER.replace("10.0.0.100", "10.0.0.99"), false)).ok);
});

test("the worker accepts a job of the first release, which names no node", async () => {
  const ports = { peer: 7410, heartbeat: 7410, api: 7411 };
  const job = {
    type: "check",
    file: "c.yaml",
    yaml: CLUSTER,
    current: null,
    cards: new Map(),
    ports,
  } as const;
  const verdict = await checker.run(job);
  assert.doesNotMatch(JSON.stringify([verdict.ok ? verdict.warnings : verdict.problems]), /undefined/);
});

test("the worker refuses a check for a daemon of the first release, which would drop it", async () => {
  const verdict = await checker.run({
    type: "check",
    file: "c.yaml",
    yaml: withGroups("  - {name: web, address: 10.0.0.100/24, check: {tcp: 10.0.0.100:80}}\n"),
    current: null,
    cards: new Map(),
    ports: { peer: 7410, heartbeat: 7410, api: 7411 },
  });
  assert.ok(!verdict.ok);
  assert.match(verdict.problems[0]?.text ?? "", /needs level 2 .* `systemctl reload leaseholdd`/);
});

test("a rollback is refused if another revision followed its dry run", async () => {
  const { ask, applying } = cluster();
  await ask(CLUSTER.replace("10.0.0.100", "10.0.0.99"), false);
  const { revision: baseRevision } = await applying.rollback({ revision: 1, by: "", dryRun: true });
  await ask(CLUSTER.replace("10.0.0.100", "10.0.0.98"), false);
  const { problems } = await applying.rollback({ revision: 1, by: "", dryRun: false, baseRevision });
  assert.match(problems[0]?.text ?? "", /from revision 2, but revision 3 is in force/);
});

test("a dry run returns the revision that it compared with, even if another arrives meanwhile", async () => {
  const { ledger, commit, ask } = cluster(async () => {
    const { document } = read(CLUSTER.replace("10.0.0.100", "10.0.0.98"));
    commit([{ type: "configure", baseRevision: 1, document, by: "", note: "" }]);
    return new Map();
  });
  const { revision } = await ask(CLUSTER.replace("10.0.0.100", "10.0.0.99"), true);
  assert.deepEqual([revision, ledger.revision], [1, 2]);
});

test("a rollback to a proofs: any from before level 4 asks for --force, and takes it", async () => {
  const { commit, ask, applying } = cluster();
  const member = "  - {name: box, proofs: any, members: [{name: db, command: [sh, -c, docker run db]}]}\n";
  const addAndRemove = async () => {
    for (const yaml of [CLUSTER.replace("groups:\n", `groups:\n${member}`), CLUSTER])
      assert.deepEqual((await ask(yaml, false)).problems, []);
  };
  await addAndRemove();
  commit([{ type: "raise-level", to: 4, by: "root" }]);
  await addAndRemove();
  assert.ok((await applying.rollback({ revision: 4, by: "root", dryRun: true })).ok);
  const back = { revision: 2, by: "root", dryRun: false };
  assert.match(
    (await applying.rollback(back)).problems.at(-1)?.text ?? "",
    /revision 2 has allowed that; add --force/,
  );
  assert.ok((await applying.rollback({ ...back, force: true })).ok);
});

test("G8: the same document again lists its older members only with --force, and history shows that", async () => {
  const yaml = CLUSTER.replace("/usr/bin/web", process.execPath);
  const { ledger, commit, ask, applying } = cluster(undefined, yaml);
  commit([{ type: "raise-level", to: 4, by: "root" }]);
  assert.deepEqual((await ask(yaml, false)).changes, []);
  const request = {
    yaml,
    file: "c.yaml",
    dryRun: false,
    baseRevision: 0,
    by: "root",
    note: "",
    force: true,
  };
  const { changes } = await applying.apply(request);
  assert.match(changes.join(), /web must keep the work of .* within its guard/);
  assert.deepEqual((await applying.history()).revisions.at(-1)?.changes, changes);
  await applying.apply(request);
  assert.equal(ledger.revision, 2);
});
