/** Holds the OCF members of a document against what their agents say about themselves. */
import { execFile } from "node:child_process";
import { isDeepStrictEqual, promisify } from "node:util";
import type { ApplyVerdict } from "../../configuration/apply.ts";
import { formatDuration } from "../../configuration/duration.ts";
import { fieldName, inOrder, type Problem, type Source } from "../../configuration/yaml.ts";
import type { ResourceMember } from "../../consensus/ledger/spec.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { type Metadata, parseMetadata } from "../../fencing/devices/agent/metadata.ts";
import { inherited } from "../../services/agents/exec.ts";
import { missingAgent } from "../../services/agents/resources/kinds.ts";
import { ocfEnvironment, ocfProgram } from "../../services/agents/resources/ocf.ts";
import { NO_MAJORITY_PVS } from "../../services/agents/storage/volumegroup.ts";
import { lateMounts } from "../../services/nestedmounts.ts";
import { disksNamedTwice, mountsNestedHere } from "./twonames.ts";

const METADATA_MS = 10_000;
/** The shell library of the agents reads these. */
const ALWAYS_KNOWN = /^(CRM_meta_|trace_(ra|file|dir)$)/;
const UNITS: Readonly<Record<string, number>> = {
  "": 1000,
  s: 1000,
  ms: 1,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
};

async function metadataOf(subject: string): Promise<Metadata> {
  const env = { ...inherited(), ...ocfEnvironment(subject, "leasehold") };
  const options = { env, timeout: METADATA_MS, killSignal: "SIGKILL" } as const;
  return parseMetadata((await promisify(execFile)(ocfProgram(subject), ["meta-data"], options)).stdout);
}

/** In milliseconds, or 0. A depth that the agent lacks falls back on the next lower. */
export function advisedTimeout({ advice }: Metadata, action: string, depth = 0): number {
  const [best] = advice
    .filter((each) => each.action === action && each.depth <= depth && !/^(Promoted|Master)$/.test(each.role))
    .sort((a, b) => b.depth - a.depth);
  const [, count = 0, unit = ""] = /^(\d+)\s*([a-z]*)$/.exec(best?.timeout ?? "") ?? [];
  return Number(count) * (UNITS[unit] ?? 0);
}

/** No text has a parameter's value, which may be secret. */
function parameterFaults({ subject, parameters }: ResourceMember, { parameters: known }: Metadata) {
  const names = [...known.keys()].join(", ") || "none";
  const unknown = Object.keys(parameters).filter((name) => !known.has(name) && !ALWAYS_KNOWN.test(name));
  const missing = [...known.values()].filter(
    (each) => each.required && !each.default && !(each.name in parameters),
  );
  return [
    ...unknown.map((name) => ({ name, text: `is no parameter of ${subject}; it has ${names}` })),
    ...missing.map(({ name, description }) => ({
      name,
      text: `is missing; ${subject} needs it (${description})`,
    })),
  ];
}

function adviceFor(member: ResourceMember, metadata: Metadata): string[] {
  const { startTimeout, stopTimeout, monitor, parameters } = member;
  const times = [
    ["startTimeout", startTimeout, advisedTimeout(metadata, "start")],
    ["stopTimeout", stopTimeout, advisedTimeout(metadata, "stop")],
    ["monitor.timeout", monitor.timeout, advisedTimeout(metadata, "monitor", monitor.depth)],
  ] as const;
  // Agents often accept more than their types say, so these are no errors.
  const types = [...metadata.parameters.values()].flatMap(({ name, type, choices }) => {
    const value = parameters[name];
    if (value && type === "integer" && !/^[+-]?\d+$/.test(value)) return [`a whole number for ${name}`];
    return value && type === "select" && !choices.includes(value)
      ? [`${choices.join(" or ")} for ${name}`]
      : [];
  });
  const short = times.filter(([, given, advised]) => given < advised);
  return [...short.map(([field, , advised]) => `${field}: ${formatDuration(advised)} or more`), ...types];
}

/** Looks at new and changed members whose agent is on this machine. */
export async function withAgentChecks(
  verdict: ApplyVerdict,
  source: Source,
  current: ClusterDocument | null,
): Promise<ApplyVerdict> {
  if (!verdict.ok) return verdict;
  const problems: Problem[] = await disksNamedTwice(verdict.document, source, current);
  const warnings = [...verdict.warnings, ...lateMounts(verdict.document)];
  const nested = await mountsNestedHere(verdict.document);
  const inForce = (nested.length === 0 ? [] : await mountsNestedHere(current)).map(({ text }) => text);
  for (const { path, text } of nested) {
    if (inForce.includes(text)) warnings.push(text);
    else problems.push({ line: source.lineOf(path), field: fieldName(path), text });
  }
  const asked = new Map<string, Metadata | null>();
  for (const [at, group] of verdict.document.groups.entries()) {
    for (const [index, member] of group.members.entries()) {
      if (member.type !== "resource" || member.kind !== "ocf" || missingAgent(member) !== null) continue;
      const before = current?.groups.find(({ name }) => name === group.name);
      if (before?.members.some((other) => isDeepStrictEqual(other, member))) continue;
      const { subject } = member;
      if (!asked.has(subject)) asked.set(subject, await metadataOf(subject).catch(() => null));
      const metadata = asked.get(subject);
      const who = `group ${group.name}: ${member.name}: ${subject}`;
      if (!metadata) {
        warnings.push(`${who} gives no meta-data here, so its parameters are not checked`);
        continue;
      }
      for (const { name, text } of parameterFaults(member, metadata)) {
        const path = ["groups", at, "members", index, "params", name];
        problems.push({ line: source.lineOf(path), field: fieldName(path), text });
      }
      const advice = adviceFor(member, metadata);
      if (member.parameters.vg_access_mode === "system_id" && !metadata.parameters.has("majority_pvs"))
        warnings.push(`${who} ${NO_MAJORITY_PVS}`);
      if (advice.length > 0) warnings.push(`${who} advises ${advice.join(", ")}`);
    }
  }
  return problems.length > 0 ? { ok: false, problems: inOrder(problems) } : { ...verdict, warnings };
}
