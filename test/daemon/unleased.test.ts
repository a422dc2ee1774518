/** Work without a lease needs `--force`, whenever it arrives and on whichever node (G8, G14). */

import assert from "node:assert/strict";
import { test } from "node:test";
import { render } from "../../configuration/render.ts";
import { parseYaml } from "../../configuration/yaml.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { unleasedWorkIn } from "../../daemon/machine/unguarded.ts";
import { mayHaveFaultElsewhere, withOutlivingChecks } from "../../daemon/outliving/check.ts";
import { allChanges } from "../../daemon/outliving/guardchanges.ts";
import { faultOfGuarded, withGuardedMembers } from "../../daemon/outliving/guardedmembers.ts";
import { stopCommandFault, type UnitStates } from "../../daemon/outliving/units.ts";
import { withAllowedWork } from "../../daemon/outliving/unleased.ts";
import { groupCodec } from "../../proto/document.ts";
import { unleasedCallsOf } from "../../services/agents/companions.ts";
import { launcherAskedBy } from "../../services/agents/delegation/launchers.ts";
import { stepsOf } from "../../services/agents/delegation/texts.ts";
import { handOvers } from "../../services/agents/delegation/unleased.ts";
import { stateOf, type UnitState } from "../../services/agents/unitstate.ts";
import { documentOf, verdictOf, yamlWith } from "../services/resources/documents.ts";

const UNIT = "app.service";
const MEMBER = `{unit: ${UNIT}}`;
const stateWith = (more: Partial<UnitState>): UnitState => ({
  ...stateOf(UNIT, "", "/", "", new Map()),
  ...more,
});
const statesWith = (more: Partial<UnitState> = {}): UnitStates => new Map([[UNIT, stateWith(more)]]);

/** On a node that lacks the unit. Throws the refusal. */
async function apply(
  ofPeer: UnitStates,
  { current = null as ClusterDocument | null, force = false, proofs = "", member = MEMBER } = {},
) {
  const [yaml, peers] = [yamlWith(member, proofs), new Map([["peer", ofPeer]])];
  const source = parseYaml("c.yaml", yaml);
  if (!mayHaveFaultElsewhere(documentOf(yaml), peers)) peers.clear();
  const checked = await withOutlivingChecks(
    verdictOf(yaml),
    source,
    current,
    async () => new Map(),
    peers,
    force,
  );
  const verdict = await withAllowedWork(
    withGuardedMembers(checked, source, current, [ofPeer]),
    current,
    force ? { states: [ofPeer] } : null,
  );
  if (!verdict.ok) throw new Error(verdict.problems[0]?.text);
  return { ...verdict, changes: allChanges([], current, verdict.document) };
}

const unfitFor = async (document: ClusterDocument, states: UnitStates): Promise<string> =>
  (await unleasedWorkIn(document, "unit", states)).flatMap(({ text, advice }) => (advice ? [] : text)).join();

test("G8: a helper that an upgrade adds makes the node unfit, and --force allows only that one", async () => {
  const { document: first } = await apply(statesWith());
  const upgraded = statesWith({ leftUnits: ["keys.service"] });
  assert.match(await unfitFor(first, upgraded), /starts keys\.service.*--force/);
  assert.match((await apply(upgraded, { current: first })).warnings.join(), /keys\.service/);
  const forced = await apply(upgraded, { current: first, force: true });
  assert.match(forced.changes.join(), /guard: keys\.service for app/);
  const { document } = await apply(upgraded, { current: forced.document });
  assert.equal(await unfitFor(document, upgraded), "");
  assert.deepEqual(
    groupCodec.decode(document.groups.map((each) => groupCodec.encode(each))).next().value,
    document.groups,
  );
  const again = statesWith({ leftUnits: ["keys.service", "worker.service"] });
  assert.match(await unfitFor(document, again), /^app: app\.service starts worker\.service/);
  const renamed = await apply(upgraded, { current: document, member: `{unit: ${UNIT}, name: other}` });
  assert.equal(await unfitFor(renamed.document, upgraded), "");
  const back = await withAllowedWork(await apply(statesWith()), first, { states: [], restored: document });
  assert.equal(back.ok && (await unfitFor(back.document, upgraded)), "", "a rollback allows it again");
});

test("G8: config prints a written proofs: any, and without it the members are judged anew", async () => {
  const { document: first } = await apply(statesWith());
  const { document: current, changes } = await apply(statesWith(), { current: first, proofs: "proofs: any" });
  assert.match(changes.join(), /web may have work outside its guard/);
  assert.match(render(current), /proofs: any/);
  const back = await apply(statesWith(), { current });
  assert.match(back.changes.join(), /web may no longer have work/);
  assert.deepEqual(back.document, first);
  for (const proofs of ["", "proofs: hard"])
    await assert.rejects(
      apply(statesWith({ furtherJobs: ["w.service"] }), { current, proofs }),
      /w\.service/,
    );
});

test("G8: hard proofs make an older member guarded, unless it has work outside already", async () => {
  const current = documentOf(yamlWith(MEMBER));
  const guardedWith = async (more: Partial<UnitState>) =>
    (await apply(statesWith(more), { current, proofs: "proofs: hard" })).document.groups[0]!.guarded;
  assert.deepEqual(
    [await guardedWith({}), await guardedWith({ furtherJobs: ["w.service"] })],
    [["app"], undefined],
  );
});

test("G8: a node is unfit once a unit needs the task of a later member", async () => {
  const { groups } = (await apply(statesWith(), { member: `${MEMBER}, {unit: late.service}` })).document;
  const late = stateWith({ parts: new Map([["task.service", stateWith({ type: "oneshot" })]]) });
  const states = new Map([...statesWith({ awaited: ["task.service"] }), ["late.service", late]]);
  assert.match(faultOfGuarded(groups, groups[0]!, UNIT, states) ?? "", /runs only with late\.service/);
});

test("a script may ask whether systemd-run exists", () => {
  assert.deepEqual(handOvers(["command -v systemd-run >/dev/null", "if [ -x /usr/bin/systemd-run ]"]), []);
});

test("G8: a member from before level 4 stays fit with such a helper", async () => {
  assert.equal(await unfitFor(documentOf(yamlWith(MEMBER)), statesWith({ leftUnits: ["keys.service"] })), "");
});

test("G14: a restart of a user's unit counts in another node's text, and as a call", async () => {
  const call = "systemctl --user restart worker";
  await assert.rejects(apply(statesWith({ unleasedCalls: handOvers([call]) })), /needs no lease/);
  assert.equal(launcherAskedBy(call)?.name, "systemctl");
  assert.equal(launcherAskedBy("systemctl --user try-restart worker"), undefined);
});

test("G8: a later worker makes a node unfit with hard proofs too", async () => {
  const [group] = (await apply(statesWith(), { proofs: "proofs: hard" })).document.groups;
  assert.match(
    faultOfGuarded([group!], group!, UNIT, statesWith({ furtherJobs: ["worker.service"] })) ?? "",
    /worker/,
  );
});

test("G8: a job's ExecStopPost= needs --force once its group has hard proofs", async () => {
  const states = statesWith({ parts: new Map([["job.service", stateWith({ hasUnjudgedCleanup: true })]]) });
  const { document: current } = await apply(states);
  await assert.rejects(
    apply(states, { current, proofs: "proofs: hard" }),
    /job\.service does not hold a move/,
  );
});

test("a refusal for an enabled part says how to do without it", () => {
  const parts = new Map([["helper.service", stateWith({ endsBy: "ExecStop", file: "enabled" })]]);
  const [group] = documentOf(yamlWith(MEMBER)).groups;
  assert.match(
    stopCommandFault(group!, UNIT, stateWith({ parts })) ?? "",
    /systemctl disable helper\.service/,
  );
});

test("a report of such a call leaves its arguments out", () => {
  assert.doesNotMatch(handOvers(["systemd-run dump --password=sesame"])[0]!.fault, /sesame/);
});

test("G14: at and batch count as calls, and not as words", () => {
  const count = (text: string) => handOvers(stepsOf(text)).length;
  for (const text of ['MSG="Started at $(date)"', "(( batch > 0 ))", "case $1 in\n a) :;;\n batch) :;; esac"])
    assert.equal(count(text), 0, text);
  for (const text of ["JOBS=2 at -f job 12:00", "TZ=UTC at $when", "case $1 in a) echo job | batch;; esac"])
    assert.equal(count(text), 1, text);
});

test("G14: at counts with each of its options and times, and behind any wrapper", () => {
  const count = (text: string) => handOvers(stepsOf(text)).length;
  const calls = [
    "at -M now + 1 minute",
    "at -- 12:00",
    "at Noon",
    "at `date +%H%M`",
    'sudo -u "$USER" at 3am',
    "ionice -c3 at tomorrow",
    "chronic at now",
    "sudo -iu app batch < job",
  ];
  for (const text of calls) assert.equal(count(text), 1, text);
  for (const text of ["at -l", "at -r $job", "cat <<E\nat least 2 nodes\nAt 5 it ends\nE", "sudo cat now"])
    assert.equal(count(text), 0, text);
});

test("G14: a number sign in quotes hides no later step, and a comment does", () => {
  const count = (text: string) => handOvers(stepsOf(text)).length;
  assert.equal(count('echo "job #1" | at now'), 1);
  assert.equal(count("true # don't run 'systemd-run worker'"), 0);
});

test("G14: a stop command does not excuse a job of atd", async () => {
  const found = await unleasedCallsOf(
    stateWith({ endsBy: "ExecStop", starts: [["at", "-f", "job", "now"]] }),
  );
  assert.deepEqual(
    found.map(({ name }) => name),
    ["at"],
  );
});
