/** Holds a document's devices against this machine: their agents' metadata, and their secret files. */

import { stat } from "node:fs/promises";
import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { ApplyVerdict } from "../../configuration/apply.ts";
import { fieldName, type Problem, type Source } from "../../configuration/yaml.ts";
import type { NodeId } from "../../consensus/core/types.ts";
import { whyCopied } from "../../consensus/ledger/copiedoutlets.ts";
import { type FenceDeviceSpec, ONLY_OUTLET, type RemoteDeviceSpec } from "../../consensus/ledger/devices.ts";
import {
  describeFormerOwner,
  findingOf,
  formerOwnerOf,
  type OutletRecord,
  outletsOf,
  recordOf,
  testOf,
} from "../../consensus/ledger/outlets.ts";
import type { ClusterDocument, Outlet } from "../../consensus/ledger/types.ts";
import { messageOf } from "../../errors.ts";
import { describeAgent, refusalOf } from "./agent/known.ts";
import { type Metadata, metadataOf } from "./agent/metadata.ts";
import { type Objection, objectionsTo, objectionsToAddress, plugOf, presetOf } from "./agent/parameters.ts";
import { siteProgramsOf, versionOf } from "./agent/programs.ts";
import { findAgent } from "./agent/run.ts";
import { launchOf } from "./agent/strict.ts";
import { readSecret } from "./secret.ts";

const METADATA_MS = 15_000;

/** Contacts no device. A fault of an unchanged device only warns, so that it blocks no other change. */
export async function withDeviceChecks(
  verdict: ApplyVerdict,
  source: Source,
  current: ClusterDocument | null,
  records: readonly OutletRecord[] = [],
): Promise<ApplyVerdict> {
  if (!verdict.ok) return verdict;
  const problems: Problem[] = [];
  const warnings = [...verdict.warnings];
  const untested: string[] = [];
  const isInForce = (spec: FenceDeviceSpec): boolean =>
    current?.devices?.some((each) => isDeepStrictEqual(each, spec)) === true &&
    isDeepStrictEqual(outletsOn(current, spec.name), outletsOn(verdict.document, spec.name));
  const placeOf = (i: number, field: Objection["field"]) => {
    const path = ["fencing", "devices", i, ...field];
    return { line: source.lineOf(path), field: fieldName(path) };
  };
  for (const [i, spec] of (verdict.document.devices ?? []).entries()) {
    if (spec.type === "lab") continue;
    const outlets = outletsOn(verdict.document, spec.name);
    const unchanged = isInForce(spec);
    const { objections, isKnown, metadata } = await examineAgent(spec, outlets);
    const shared = whyCopied(verdict.document, spec.name);
    // Either of the two may be the new one.
    if (
      shared &&
      verdict.document.devices?.every(isInForce) &&
      isDeepStrictEqual(levelsOf(current), levelsOf(verdict.document))
    )
      warnings.push(`fence device ${spec.name} ${shared}`);
    else if (shared) problems.push({ ...placeOf(i, []), text: shared });
    if (metadata && plugOf(spec, metadata) === undefined) {
      const ignored = `${metadata.name} switches one machine and ignores the outlet`;
      if (shedsDoubt(records, verdict.document, spec.name))
        problems.push({
          ...placeOf(i, []),
          text: `${ignored}, and it is in doubt; keep the outlet, and correct the address or options`,
        });
      else if (outlets.some((each) => each !== ONLY_OUTLET))
        warnings.push(`fence device ${spec.name}: ${ignored}`);
    }
    const digest = isKnown || !metadata ? undefined : await versionOf(spec, metadata);
    const isUntested = objections.length === 0 && !isProven(records, verdict.document, spec.name, digest);
    if (isUntested && isKnown && !unchanged) untested.push(spec.name);
    if (isUntested && !isKnown)
      warnings.push(
        `fence device ${spec.name}: Leasehold does not know when ` +
          `${describeAgent(metadata?.name ?? "", spec.agent)} reads a machine as off. ` +
          "Prove each of its outlets: leasehold fence test NODE --really",
      );
    for (const { field, text } of objections) {
      if (unchanged) warnings.push(`${placeOf(i, field).field}: ${text}`);
      else problems.push({ ...placeOf(i, field), text });
    }
    for (const file of [spec.passwordFile ?? [], Object.values(spec.secretFiles ?? {})].flat()) {
      const doubt = await doubtAbout(file).catch(messageOf);
      if (doubt !== null) warnings.push(`fence device ${spec.name}: ${doubt}`);
    }
  }
  warnings.push(...takenOutletWarnings(records, verdict.document));
  if (untested.length > 0)
    warnings.push(
      `a wrong outlet on ${untested.join(", ")} would give a false proof, and only a test can show one. ` +
        "Once for each node, on standby: leasehold fence test NODE --really",
    );
  return problems.length > 0 ? { ok: false, problems } : { ...verdict, warnings };
}

const takenOutletWarnings = (records: readonly OutletRecord[], document: ClusterDocument): string[] =>
  document.nodes
    .flatMap(({ name }) => outletsOf(document, name))
    .flatMap((outlet) => {
      const [{ node, device }, former] = [outlet, formerOwnerOf(records, document, outlet)];
      if (former === null) return [];
      return `${node} cannot be fenced by ${device}, because ${describeFormerOwner(node, former)}`;
    });

/** With a `digest`, only a test of that file counts. */
function isProven(
  records: readonly OutletRecord[],
  document: ClusterDocument,
  device: string,
  digest?: string,
): boolean {
  const hasPassed = (node: NodeId, outlet: Outlet): boolean =>
    findingOf(records, document, node, outlet) === "proven" &&
    (digest === undefined ||
      digest === testOf(records, document, recordOf(document, node, outlet, "on"))?.digest);
  return document.nodes.every(({ name, power = [] }) =>
    power.flat().every((each) => each.device !== device || hasPassed(name, each)),
  );
}

/** Whether the device would be in doubt for a node, but for the outlet that is written there (F10). */
function shedsDoubt(records: readonly OutletRecord[], document: ClusterDocument, device: string): boolean {
  const isDoubted = (node: NodeId, outlet: string): boolean =>
    /^(wrong|off)$/.test(findingOf(records, document, node, { device, outlet }) ?? "");
  // The device ignores the outlet, so a pass answers the earlier doubts about any.
  const lastPassOf = (node: NodeId): number =>
    records.findLastIndex(
      (each) =>
        each.node === node &&
        each.device === device &&
        each.test &&
        /^(proven|obeyed|on)$/.test(each.finding),
    );
  return document.nodes.some(
    ({ name, power = [] }) =>
      power
        .flat()
        .some((each) => each.device === device && findingOf(records, document, name, each) === null) &&
      records
        .slice(lastPassOf(name) + 1)
        .some(({ node, outlet }) => node === name && isDoubted(name, outlet)),
  );
}

const levelsOf = (document: ClusterDocument | null) => document?.nodes.map(({ power }) => power);

const outletsOn = ({ nodes }: ClusterDocument, name: string): string[] =>
  nodes
    .flatMap(({ power = [] }) => power.flat())
    .flatMap(({ device, outlet }) => (device === name ? [outlet] : []));

async function examineAgent(
  spec: RemoteDeviceSpec,
  outlets: readonly string[],
): Promise<{
  readonly objections: Objection[];
  readonly isKnown: boolean;
  readonly metadata?: Metadata | null;
}> {
  if (spec.type === "wti") return { objections: objectionsToAddress(spec), isKnown: true, metadata: null };
  try {
    const deadline = { signal: AbortSignal.timeout(METADATA_MS), left: () => METADATA_MS };
    const path = await findAgent(presetOf(spec).agent);
    const metadata = await metadataOf(path, deadline);
    await launchOf(path, metadata.name);
    const objections = [...objectionsTo(spec, metadata, outlets), ...unusedLogin(spec, metadata)];
    return {
      objections,
      isKnown: metadata.isInTable === true && siteProgramsOf(spec).length === 0,
      metadata,
    };
  } catch (error) {
    // To install it would not help.
    const name = basename(presetOf(spec).agent);
    const refusal = refusalOf(name);
    const text = refusal === null ? messageOf(error) : `${name} ${refusal}`;
    const objections = [{ field: [spec.type === "agent" ? "agent" : "type"], text }];
    return { objections, isKnown: false };
  }
}

/** Such a device may work by the agent's default community, so no request is refused for it. */
function unusedLogin(spec: RemoteDeviceSpec, { parameters }: Metadata): Objection[] {
  const version = parameters.get("snmp_version");
  if (version === undefined || spec.passwordFile === undefined) return [];
  const hasUser = (spec.user ?? spec.options?.username ?? spec.options?.login) !== undefined;
  if (hasUser && (spec.options?.snmp_version ?? version.default) === "3") return [];
  const text =
    "is only for SNMP 3, with user and options: {snmp_version: 3}; " +
    "for a community, write secret-files: {community: /path}";
  return [{ field: ["password-file"], text }];
}

async function doubtAbout(file: string): Promise<string | null> {
  await readSecret(file);
  return ((await stat(file)).mode & 0o004) === 0 ? null : `every user can read ${file}; run chmod 600 on it`;
}
