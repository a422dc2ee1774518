/** Renders a document as YAML. The output is deterministic, and reading it gives the same document. */

import { allowsAnything } from "../consensus/ledger/allowances.ts";
import { suggestsHardProofs } from "../consensus/ledger/fencepolicy.ts";
import type {
  Arbitration,
  ClusterDocument,
  FenceDeviceSpec,
  GroupSpec,
  MemberSpec,
  Outlet,
  Preference,
  ServiceMember,
  Timing,
} from "../consensus/ledger/types.ts";
import { formatCidr } from "./addresses.ts";
import { optionFields } from "./addressoptions.ts";
import { checkFields } from "./checks.ts";
import { deviceFields } from "./devices.ts";
import { formatDuration } from "./duration.ts";
import { fencePolicyLines, formatWatchdog } from "./fencepolicy.ts";
import { FIRST_WEIGHT } from "./groups.ts";
import { describeHeartbeats } from "./heartbeats.ts";
import { PROFILES, type ProfileName } from "./profiles.ts";
import { formatMonitor, RESOURCE_SYNTAX } from "./resources.ts";

const HEADER = [
  "# A Leasehold cluster document. Edit it and give it to the cluster with: leasehold apply -f FILE",
  "# Nodes, their addresses and the ports stay as they are; see docs/configuration.md.",
];

/** Writes out all defaults. That includes member names, so that inserting a member renames no other. */
export function render(document: ClusterDocument): string {
  const lines = [
    ...HEADER,
    "",
    `cluster: ${scalar(document.cluster)}`,
    ...timingLines(document.timing),
    ...(document.heartbeats === undefined ? [] : [`heartbeats: ${describeHeartbeats(document.heartbeats)}`]),
    "nodes:",
  ];
  for (const { name, addresses, voter, role, power, watchdog } of document.nodes) {
    const witness = role === "witness" ? ", role: witness" : "";
    const suffix =
      `${voter ? "" : ", voter: false"}${witness}` +
      (watchdog === undefined ? "" : `, watchdog: ${formatWatchdog(watchdog)}`) +
      `${power === undefined ? "" : `, power: ${levels(power)}`}`;
    lines.push(`  - {name: ${scalar(name)}, addresses: [${addresses.map(scalar).join(", ")}]${suffix}}`);
  }
  lines.push(...arbitrationLines(document.arbitration), ...deviceLines(document.devices));
  lines.push(...fencePolicyLines(document));
  if (document.groups.length === 0) lines.push("groups: []");
  else lines.push("groups:", ...document.groups.flatMap(groupLines));
  return `${lines.join("\n")}\n`;
}

/** The profile that is nearest, and what differs from it. */
function timingLines(timing: Timing): string[] {
  // Earlier releases do not know `swift`, and can read any timing with a TTL from 100 ms on.
  const names: ProfileName[] = timing.ttl < 100 ? ["swift"] : ["fast"];
  const fields = Object.keys(PROFILES.default) as (keyof Timing)[];
  const differing = (name: ProfileName): (keyof Timing)[] =>
    fields.filter((field) => timing[field] !== PROFILES[name][field]);
  const nearest = names.reduce((a, b) => (differing(b).length < differing(a).length ? b : a), "default");
  const stated = differing(nearest);
  return [
    `profile: ${nearest}`,
    ...(stated.length === 0 ? [] : ["timing:", ...stated.map((field) => `  ${field}: ${timing[field]}`)]),
  ];
}

const levels = (power: readonly (readonly Outlet[])[]): string => `[${power.map(outlets).join(", ")}]`;
const outlets = (level: readonly Outlet[]): string =>
  level.length === 1 ? level.map(outlet).join() : `[${level.map(outlet).join(", ")}]`;
const outlet = ({ device, outlet: name }: Outlet): string =>
  `{device: ${scalar(device)}, outlet: ${scalar(name)}}`;

function arbitrationLines(arbitration: Arbitration | undefined): string[] {
  if (arbitration === undefined) return [];
  const { targets, period, timeout, rounds, returnAfter, switchOn, acceptNonTransitiveRisk } = arbitration;
  return [
    "arbitration:",
    `  targets: [${targets.map(scalar).join(", ")}]`,
    `  period: ${formatDuration(period)}`,
    `  timeout: ${formatDuration(timeout)}`,
    `  rounds: ${rounds}`,
    `  returnAfter: ${returnAfter === null ? "never" : formatDuration(returnAfter)}`,
    `  switchOn: ${switchOn}`,
    `  acceptNonTransitiveRisk: ${acceptNonTransitiveRisk}`,
  ];
}

function deviceLines(devices: readonly FenceDeviceSpec[] = []): string[] {
  if (devices.length === 0) return [];
  return [
    "fencing:",
    "  devices:",
    ...devices.map((device) => {
      const fields = [...deviceFields(device, scalar)].map((field) => field.join(": "));
      return `    - {name: ${scalar(device.name)}, ${fields.join(", ")}}`;
    }),
  ];
}

function groupLines(group: GroupSpec): string[] {
  const { name, members, prefers, failback, needs, includes, proofs, replicaOf } = group;
  const lines = [`  - name: ${scalar(name)}`, "    members:", ...members.flatMap(memberLines)];
  if (includes !== undefined) lines.push(`    includes: [${includes.map(scalar).join(", ")}]`);
  if (needs !== undefined) lines.push(`    needs: [${needs.map(formatCidr).map(scalar).join(", ")}]`);
  if (prefers.length > 0) lines.push(`    prefers: ${preferences(prefers)}`);
  if (proofs !== undefined) lines.push(`    proofs: ${proofs}`);
  else if (members.some(suggestsHardProofs) || allowsAnything(group)) lines.push("    proofs: any");
  if (replicaOf !== undefined) lines.push(`    replicaOf: ${scalar(replicaOf)}`);
  if (failback === null) lines.push("    failback: never");
  else if (failback.after === 0) lines.push("    failback: immediate");
  else lines.push(`    failback: {after: ${formatDuration(failback.after)}}`);
  return lines;
}

function preferences(prefers: readonly Preference[]): string {
  const plain = prefers.every(({ weight }, i) => weight === FIRST_WEIGHT - i);
  if (plain) return `[${prefers.map(({ node }) => scalar(node)).join(", ")}]`;
  return `{${prefers.map(({ node, weight }) => `${scalar(node)}: ${weight}`).join(", ")}}`;
}

function memberLines(member: MemberSpec): string[] {
  if (member.check === undefined) return bodyLines(member);
  const check = checkFields(member.check, scalar).map(([name, value]) => `          ${name}: ${value}`);
  return [...bodyLines(member), "        check:", ...check];
}

function bodyLines(member: MemberSpec): string[] {
  const name = `        name: ${scalar(member.name)}`;
  switch (member.type) {
    case "address":
      return [
        `      - address: ${scalar(formatCidr(member))}`,
        name,
        ...[...optionFields(member.options, scalar)].map(([key, value]) => `        ${key}: ${value}`),
      ];
    case "resource": {
      const own = [
        ...RESOURCE_SYNTAX[member.kind].write(member, scalar),
        `monitor: ${formatMonitor(member.monitor)}`,
      ];
      return [
        `      - ${member.kind}: ${scalar(member.subject)}`,
        name,
        ...own.map((line) => `        ${line}`),
        ...timeLines(member),
      ];
    }
    case "unit":
      return [`      - unit: ${scalar(member.unit)}`, name, ...timeLines(member)];
    case "command": {
      const variables = Object.entries(member.environment).sort(([a], [b]) => (a < b ? -1 : 1));
      return [
        `      - command: [${member.command.map(scalar).join(", ")}]`,
        name,
        ...(variables.length === 0 ? [] : ["        environment:"]),
        ...variables.map(([key, value]) => `          ${scalar(key)}: ${scalar(value)}`),
        ...timeLines(member),
      ];
    }
  }
}

const timeLines = ({ startTimeout, stopTimeout, restarts: { limit, window } }: ServiceMember): string[] => [
  `        startTimeout: ${formatDuration(startTimeout)}`,
  `        stopTimeout: ${formatDuration(stopTimeout)}`,
  `        restarts: {limit: ${limit}, window: ${formatDuration(window)}}`,
];

/** Some YAML parsers read these as booleans or null. */
const TAKEN = /^(?:true|false|null|yes|no|on|off|y|n)$/i;
const PLAIN = /^(?:[A-Za-z/][\w./@-]*|\d{1,3}(?:\.\d{1,3}){3}(?:\/\d+)?)$/;

/** Quotes the text as JSON does, unless every YAML parser reads it as this string. */
function scalar(text: string): string {
  if (PLAIN.test(text) && !TAKEN.test(text)) return text;
  const escaped = (c: string): string => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(text).replace(/[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g, escaped);
}
