/**
 * The worker thread of daemon/operations/documentworker.ts.
 *
 * Do not move or rename this file. A daemon loads it by path whenever it starts the thread. Between an
 * install and the reload, a running older daemon therefore loads this file of the newer version.
 */

import { parentPort } from "node:worker_threads";
import { type ApplyVerdict, checkApply } from "../configuration/apply.ts";
import { diff } from "../configuration/diff.ts";
import { render } from "../configuration/render.ts";
import { parseYaml } from "../configuration/yaml.ts";
import { FIRST_LEVEL, GUARDED_FROM, levelNeeded } from "../consensus/ledger/levels.ts";
import { messageOf } from "../errors.ts";
import { withDeviceChecks } from "../fencing/devices/check.ts";
import { unitStatesWithMounts } from "../services/agents/storage/unitmounts.ts";
import { unitStates } from "../services/agents/unit.ts";
import { missingChecks, missingPrograms, missingUnits, withLacks } from "./machine/programs.ts";
import type { Answer, Answers, Job } from "./operations/documentworker.ts";
import { withOutlivingChecks } from "./outliving/check.ts";
import { allChanges } from "./outliving/guardchanges.ts";
import { forcedIn, withGuardedMembers, withOlderMembers } from "./outliving/guardedmembers.ts";
import { unitsOf } from "./outliving/units.ts";
import { withAllowedWork } from "./outliving/unleased.ts";
import { withAgentChecks } from "./resources/metadata.ts";

async function check(job: Extract<Job, { type: "check" }>): Promise<ApplyVerdict> {
  const source = parseYaml(job.file, job.yaml);
  const verdict = checkApply(source, job);
  // The job may come from an older daemon. The first release sends neither field.
  const { self = null, speaks = FIRST_LEVEL, level = FIRST_LEVEL } = job;
  if (!verdict.ok) return verdict;
  const { document } = verdict;
  // An older daemon would write the document to the log without the fields that it does not know.
  const needed = levelNeeded({ type: "configure", baseRevision: 0, document, by: "", note: "" });
  if (needed > speaks) {
    const text =
      `needs level ${needed} of the protocol, and this daemon still runs a version that speaks level ` +
      `${speaks}; run \`systemctl reload leaseholdd\`, then see \`leasehold upgrade\``;
    return { ok: false, problems: [{ line: null, field: "", text }] };
  }
  if (self === null) return verdict;
  const names = new Set(job.running);
  const running = new Map(
    job.current?.groups.filter(({ name }) => names.has(name)).map((group) => [group.name, group]),
  );
  const units = await missingUnits(document, unitStates);
  const programs = missingPrograms(document, { running });
  const lacks = [...programs, ...units, ...missingChecks(document, running)];
  const found = withLacks(verdict, lacks, source, job.current, self, running);
  const complete = await withOutlivingChecks(
    found,
    source,
    job.restored ?? job.current,
    unitStatesWithMounts,
    job.peerUnits,
    job.force,
  );
  const checked = await withDeviceChecks(
    await withAgentChecks(complete, source, job.current),
    source,
    job.current,
    job.outlets,
  );
  if (!checked.ok || level < GUARDED_FROM) return checked;
  const { current, restored, force } = job;
  const hasSpared = current?.groups.some(({ members, guarded }) =>
    members.some(({ type, name }) => type === "unit" && !guarded?.includes(name)),
  );
  const asked = force || hasSpared ? unitsOf(document) : [];
  // Without an answer no unit is excused, and this node's patrol names the remedy.
  const own = asked.length === 0 ? [] : [await unitStatesWithMounts(asked).catch(() => new Map())];
  const states = [...own, ...(job.peerUnits?.values() ?? [])];
  const guarded = withGuardedMembers(checked, source, restored ?? current, states);
  const { failing, refused }: Pick<typeof job, "failing" | "refused"> =
    checked.changes.length === 0 ? job : {};
  const forced = force
    ? { states, withGuests: await forcedIn(checked.document, states, failing, refused), refused, restored }
    : null;
  const allowed = await withAllowedWork(guarded, current, forced);
  if (!allowed.ok) return allowed;
  // The same document again makes no revision.
  if (!force && allChanges(allowed.changes, current, allowed.document).length === 0) return allowed;
  const listed = await withOlderMembers(allowed.document, states);
  return { ...allowed, document: listed, changes: allChanges(allowed.changes, current, listed) };
}

function pack(verdict: ApplyVerdict): Answers["check"] {
  if (!verdict.ok) return verdict;
  const packedGroups = verdict.document.groups.map((group) => JSON.stringify(group));
  return { ...verdict, document: { ...verdict.document, groups: [] }, packedGroups };
}

function doJob(job: Job): Answers[Job["type"]] | Promise<ApplyVerdict> {
  switch (job.type) {
    case "check":
      return job.packed ? check(job).then(pack) : check(job);
    case "render":
      return render(job.document);
    case "diff":
      return allChanges(diff(job.before, job.after), job.before, job.after);
  }
}

parentPort?.on("message", async (job: Job) => {
  let answer: Answer;
  try {
    answer = { ok: true, value: await doJob(job) };
  } catch (error) {
    answer = { ok: false, error: messageOf(error) };
  }
  parentPort?.postMessage(answer);
});
