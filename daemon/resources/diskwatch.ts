/** Adds to a member's probe what this machine shows of its disk, and keeps the operator's choices (X10). */
import type { NodeId } from "../../consensus/core/types.ts";
import type { FoundDisk, GroupName, Ledger } from "../../consensus/ledger/types.ts";
import type { DiskChoices } from "../../services/agents/resources/diskchoices.ts";
import type { ProbeFinding } from "../../services/agents/resources/probe.ts";
import type { Survey, SurveyRequest } from "../../services/agents/storage/survey.ts";
import { diskNameOf, isIdentical, mountedNameOf } from "../../services/disknames.ts";
import type { ResourceSpec } from "../../services/port.ts";
import type { GroupResources } from "../../services/resources.ts";
import { expectedOf, judgeDisk, surroundingsOf } from "./rightdisk.ts";
import { hasRounds } from "./takendisks.ts";

export interface DiskWatch {
  /** Changes when the group's disks need a new look. */
  versionOf(resources: GroupResources): string;
  look(
    group: GroupName,
    spec: ResourceSpec,
  ): Promise<{ finding: ProbeFinding | null; report: FoundDisk | null } & Pick<ResourceSpec, "sought">>;
  /** A witness runs no agent, and the member's name means nothing there. It looks for mounts of the very disk (X9). */
  lookAsWitness(group: GroupName, spec: ResourceSpec): Promise<Survey>;
}

export const watchDisks = (
  ledger: Ledger,
  self: NodeId,
  survey: (spec: ResourceSpec, request: SurveyRequest) => Promise<Survey>,
  choices: DiskChoices,
): DiskWatch => ({
  versionOf({ group, specs }) {
    const names = hasRounds(ledger, group) ? specs.map(mountedNameOf).filter(Boolean) : [];
    return names.map((name) => JSON.stringify(expectedOf(ledger, self, group, name))).join();
  },
  async lookAsWitness(group, spec) {
    if (!hasRounds(ledger, group)) return {};
    const { known, elsewhere } = expectedOf(ledger, self, group, mountedNameOf(spec));
    const sought = known ? [known] : elsewhere;
    return sought.length === 0 ? {} : await survey(spec, { sought, isKnown: true, isWitness: true });
  },
  async look(group, spec) {
    if (!hasRounds(ledger, group) || diskNameOf(spec) === "") return { finding: null, report: null };
    const around = surroundingsOf(ledger, self, group, mountedNameOf(spec));
    const { known, elsewhere, taken, isDue = false } = around;
    // Another group's mount is no member of this one. The node that finds that disk under the name objects.
    const sought = (known ? [known] : elsewhere).filter(
      (disk) => !taken.some((each) => isIdentical(each, disk)),
    );
    const seen = await survey(spec, { sought, isKnown: known !== undefined, isDue });
    const choice = choices.get("chosen", spec.name);
    const { finding, report, offer, keepsChoice } = judgeDisk(spec, seen, around, choice);
    if (choice !== null && !keepsChoice) choices.drop("chosen", spec.name);
    if (offer === null) choices.drop("offered", spec.name);
    else if (offer !== undefined) choices.offer(spec.name, offer);
    return { finding, sought, report: report && { group, ...report } };
  },
});

const RANK = ["unfit", "unclear", "active"];

/** The one that keeps the group from more nodes. An operator can overrule a doubt, so a fact goes before it. */
export function graverOf(probed: ProbeFinding | null, surveyed: ProbeFinding | null): ProbeFinding | null {
  if (probed === null || surveyed === null) return probed ?? surveyed;
  const weightOf = ({ type, isDoubt }: ProbeFinding) => 2 * RANK.indexOf(type) - (isDoubt ? 1 : 0);
  if (surveyed.isUnrelated || weightOf(surveyed) > weightOf(probed)) return surveyed;
  // What is active under the member's name may be another disk.
  const isOfAnother = probed.type === "active" && surveyed.type === "unfit";
  return isOfAnother ? { ...probed, why: `${probed.why}; ${surveyed.why}` } : probed;
}
