/** Finds services that this machine cannot run, before it is granted their group. */

import { accessSync, constants, statSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import type { ApplyVerdict } from "../../configuration/apply.ts";
import { fieldName, inOrder, type PathSegment, type Problem, type Source } from "../../configuration/yaml.ts";
import { shapeOf } from "../../consensus/ledger/resources.ts";
import {
  type ClusterDocument,
  type GroupName,
  type GroupSpec,
  type MemberSpec,
  servicesOf,
} from "../../consensus/ledger/types.ts";
import { messageOf } from "../../errors.ts";
import { findProgram } from "../../services/agents/exec.ts";
import { NO_PERL } from "../../services/agents/guard.ts";
import { belongsToSystem, missingAgent } from "../../services/agents/resources/kinds.ts";
import { needsServer } from "../../services/agents/storage/localfiles.ts";
import { isWithin } from "../../services/agents/storage/mounts.ts";
import { hasSystemd } from "../../services/agents/systemctl.ts";
import { missingUnit, type UnitState } from "../../services/agents/unit.ts";
import { mountOf } from "../../services/disknames.ts";
import type { Foreign } from "./foreign.ts";

/** `text` says what is missing and how to fix it. */
export interface Lack {
  readonly group: GroupName;
  readonly member: string;
  readonly text: string;
  /** Set if the member's check cannot run, rather than the member. */
  readonly check?: true;
}

const ownPath = (): string => process.env.PATH ?? "/usr/bin:/bin";

/** The PATH that the member's start and check use. */
const pathOf = (member: MemberSpec): string =>
  (member.type === "command" ? member.environment.PATH : undefined) ?? ownPath();

/** The service guards are written in Perl. Returns null if it is installed. */
export const missingPerl = (path = ownPath()): string | null =>
  programFault(["perl"], path) === null ? null : `no service can be guarded: ${NO_PERL}`;

function programFault([program = ""]: readonly string[], path: string): string | null {
  try {
    findProgram(program, path);
    return null;
  } catch (error) {
    return messageOf(error);
  }
}

/** The groups that run on this node, as the current document defines them. */
export type Running = ReadonlyMap<GroupName, GroupSpec>;

/**
 * The members whose programs must exist already: those before the second service, which may be on a file
 * system that the first mounts. If the group runs here, this extends to the first changed service.
 */
function knowable(group: GroupSpec, running: GroupSpec | undefined): readonly MemberSpec[] {
  const services = servicesOf(group);
  const before = running === undefined ? [] : servicesOf(running);
  const changed = services.findIndex((service, i) => !startsAlike(service, before[i]));
  const beyond = changed < 0 ? undefined : services[changed + 1];
  return beyond === undefined ? group.members : group.members.slice(0, group.members.indexOf(beyond));
}

function startsAlike(one: MemberSpec, other: MemberSpec | undefined): boolean {
  if (one.type === "resource") return other?.type === "resource" && shapeOf(one) === shapeOf(other);
  if (one.type === "unit") return other?.type === "unit" && one.unit === other.unit;
  return (
    one.type === "command" &&
    other?.type === "command" &&
    isDeepStrictEqual([one.command, one.environment], [other.command, other.environment])
  );
}

/**
 * Reports missing Perl, without which no service starts, or else the missing commands. Each program is looked
 * up once, because thousands of groups share a few.
 */
export function missingPrograms(
  document: ClusterDocument,
  { path = ownPath(), running = new Map() }: { readonly path?: string; readonly running?: Running } = {},
): Lack[] {
  const faults = new Map<string, string | null>();
  const perl = missingPerl(path);
  return document.groups.flatMap((group): Lack[] => {
    const [first] = servicesOf(group);
    if (first === undefined) return [];
    if (perl !== null) return [{ group: group.name, member: first.name, text: perl }];
    const known = knowable(group, running.get(group.name));
    return group.members.flatMap((member, index) => {
      if (member.type === "resource" && (index < known.length || belongsToSystem(member))) {
        const text = missingAgent(member);
        return text === null ? [] : [{ group: group.name, member: member.name, text }];
      }
      if (member.type !== "command" || index >= known.length) return [];
      const key = `${member.command[0]}\0${pathOf(member)}`;
      if (!faults.has(key)) faults.set(key, programFault(member.command, pathOf(member)));
      const text = faults.get(key) ?? null;
      return text === null ? [] : [{ group: group.name, member: member.name, text }];
    });
  });
}

function caFault(file: string): string | null {
  try {
    if (needsServer(file)) return null;
    accessSync(file, constants.R_OK);
    return statSync(file).isFile() ? null : `the ca "${file}" is not a file; name a file with certificates`;
  } catch (error) {
    return `the ca "${file}" cannot be read (${(error as NodeJS.ErrnoException).code}); put it on each machine`;
  }
}

function caOf(member: MemberSpec | undefined): string | undefined {
  const question = member?.check?.question;
  return question !== undefined && "ca" in question && question.ca !== "" ? question.ca : undefined;
}

function checkFault(member: MemberSpec): string | null {
  const question = member.check?.question;
  if (question?.type === "command") {
    const at = member.type === "resource" ? mountOf(member)?.at : undefined;
    // A mount's own check runs after the mount.
    const isOnMount = at !== undefined && isWithin(question.command[0] ?? "", at);
    return isOnMount ? null : programFault(question.command, pathOf(member));
  }
  const ca = caOf(member);
  return ca === undefined ? null : caFault(ca);
}

/** Without its program or its `ca` a check always fails, and a healthy service is restarted and moved. */
export const missingChecks = ({ groups }: ClusterDocument, running: Running = new Map()): Lack[] =>
  groups
    .filter(({ members }) => members.some(({ check }) => check !== undefined))
    .flatMap((group) =>
      knowable(group, running.get(group.name)).flatMap((member) => {
        const text = checkFault(member);
        return text === null ? [] : [{ group: group.name, member: member.name, text, check: true } as const];
      }),
    );

/** Units that are unknown or masked here. Empty if systemd does not answer. */
export async function missingUnits(
  document: ClusterDocument,
  unitStates: (units: readonly string[]) => Promise<ReadonlyMap<string, Pick<UnitState, "loaded" | "file">>>,
): Promise<Lack[]> {
  const wanted = document.groups.flatMap((group) =>
    servicesOf(group).flatMap((member) =>
      member.type === "unit" ? [{ group: group.name, member: member.name, unit: member.unit }] : [],
    ),
  );
  if (wanted.length === 0) return [];
  if (!hasSystemd()) {
    return wanted.map(({ unit, ...rest }) => ({
      ...rest,
      text: `no systemd runs this machine, so it cannot run ${unit}`,
    }));
  }
  const states = await unitStates(wanted.map(({ unit }) => unit)).catch(() => null);
  return wanted.flatMap(({ unit, ...rest }) => {
    const state = states?.get(unit);
    const text = state === undefined ? null : missingUnit(unit, state);
    return text === null ? [] : [{ ...rest, text }];
  });
}

/** Converts to the findings that the patrol reports. */
export const findings = (lacks: readonly Lack[]): Foreign[] =>
  lacks.map(({ group, member, text, check }) =>
    check === undefined
      ? { group, address: null, text }
      : {
          group,
          address: null,
          text: `the check of ${group}.${member} cannot run here: ${text}`,
          advice: true,
        },
  );

/**
 * Adds missing programs and units to the verdict. A new or changed one is refused if its group prefers this
 * node or runs here, because the group would be down. Any other is a warning.
 */
export function withLacks(
  verdict: ApplyVerdict,
  lacks: readonly Lack[],
  source: Source,
  current: ClusterDocument | null,
  self: string,
  running: Running = new Map(),
): ApplyVerdict {
  if (!verdict.ok || verdict.document.nodes.find(({ name }) => name === self)?.role === "witness")
    return verdict;
  const { groups } = verdict.document;
  const places = new Map(groups.map((group, i) => [group.name, i]));
  const before = new Map(current?.groups.map((group) => [group.name, group]));
  const problems: Problem[] = [];
  const warnings: string[] = [];
  for (const { group: name, member, text, check = false } of lacks) {
    const at = places.get(name) ?? 0;
    const group = groups[at]!;
    const isNew = contentOf(before.get(name), member, check) !== contentOf(group, member, check);
    const prefers = group.prefers.some(({ node }) => node === self);
    if (isNew && (prefers || running.has(name))) {
      const where = prefers ? `which ${name} prefers` : `where ${name} runs`;
      const path = placeOf(source, at, group, member, check);
      const field = fieldName(path);
      problems.push({ line: source.lineOf(path), field, text: `on ${self}, ${where}, ${text}` });
    } else
      warnings.push(
        `group ${name}: ${check ? `the check of ${member}` : "it"} cannot run on ${self}: ${text}`,
      );
  }
  return problems.length > 0
    ? { ok: false, problems: inOrder(problems) }
    : { ...verdict, warnings: [...verdict.warnings, ...warnings] };
}

/** The program or the unit; or the program or `ca` of its check. */
function contentOf(group: GroupSpec | undefined, member: string, check: boolean): string | undefined {
  const found = group?.members.find(({ name }) => name === member);
  if (check) return found?.check?.question.type === "command" ? found.check.question.command[0] : caOf(found);
  if (found?.type === "command") return found.command[0];
  if (found?.type === "resource") return found.subject;
  return found?.type === "unit" ? found.unit : undefined;
}

/** The path of the field in the YAML, for the long or the short form of a group. */
function placeOf(source: Source, at: number, group: GroupSpec, name: string, check: boolean): PathSegment[] {
  const groups = source.value instanceof Map ? source.value.get("groups") : null;
  const written = Array.isArray(groups) ? groups[at] : null;
  const index = group.members.findIndex((member) => member.name === name);
  const long = written instanceof Map && written.has("members");
  const member = group.members[index];
  const own =
    member?.type === "resource" ? [member.kind] : member?.type === "unit" ? ["unit"] : ["command", 0];
  const ofCheck = caOf(group.members[index]) === undefined ? ["command", 0] : ["ca"];
  const what = check ? ["check", ...ofCheck] : own;
  return ["groups", at, ...(long ? ["members", index] : []), ...what];
}
