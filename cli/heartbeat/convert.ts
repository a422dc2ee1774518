/** From heartbeat's three files to the texts of ours. Nothing is written here. */
import { fencingWarnings } from "../../configuration/arbitration.ts";
import { readDocument } from "../../configuration/cluster.ts";
import { describeProblem, parseYaml } from "../../configuration/yaml.ts";
import { checkName } from "../joining/files.ts";
import { ADDRESS_SCRIPT, readFloating } from "./addresses.ts";
import { takeDirectives, usesCrm } from "./directives.ts";
import { type Choices, type Draft, nodeNamed, type Surroundings, toName } from "./draft.ts";
import { type Group, reportWord, takeGroups } from "./groups.ts";
import { findNetworks, listNodes } from "./nodes.ts";
import { passwordFile, renderDocument, renderNodeFile } from "./render.ts";
import { better, impossible, needless, type Report } from "./report.ts";
import { readDirectives, readKeyLines, readResourceLines, splitResource } from "./syntax.ts";

export interface Conversion extends Report {
  /** Why the result must not be used. */
  readonly problems: readonly string[];
  readonly groups: readonly Group[];
  /** Null while a question is open, or if there is nothing to import. */
  readonly document: string | null;
  readonly nodeFiles: Readonly<Record<string, string>>;
  /** By path, relative to the node file. Never print them. */
  readonly passwords: Readonly<Record<string, string>>;
}

export function convert(around: Surroundings, choices: Choices): Conversion {
  const directives = readDirectives(around.read("ha.cf") ?? "");
  const written = readResourceLines(around.read("haresources") ?? "");
  const lines = usesCrm(directives) ? [] : written;
  const nodes = listNodes(directives, choices);
  const report: Report = { findings: [], assumptions: [], questions: [], warnings: [] };
  const local = nodeNamed(nodes, around.hostname);
  const settings = { devices: [], targets: new Set(choices.ping), multicast: {}, carries: new Map() };
  const draft: Draft = { ...report, ...settings, choices, around, directives, nodes, local };

  const resources = lines.flatMap((line) => line.resources.map(({ text }) => splitResource(text)));
  findNetworks(
    draft,
    resources.flatMap(({ script, args }) => (ADDRESS_SCRIPT.test(script) && readFloating(args)) || []),
  );
  takeDirectives(draft);
  const groups = takeGroups(draft, lines);
  if (lines !== written)
    for (const { node } of written)
      reportWord(draft, node, needless("with crm on, heartbeat ignored this line"));
  takeKeys(draft);
  findTargets(draft);

  const open = { ...report, groups, problems: refusals(draft), document: null, nodeFiles: {}, passwords: {} };
  if (nodes.length === 0 && lines.length === 0 && !directives.some(({ name }) => name === "autojoin"))
    return {
      ...open,
      questions: [],
      problems: ["there is nothing to import: the files name no node and no resource"],
    };
  if (groups.length === 0) report.warnings.push("no resource is imported, so the document has no groups");
  if (report.questions.length > 0) return open;
  const document = renderDocument(draft, clusterName(draft), groups);
  return {
    ...open,
    document,
    problems: [...open.problems, ...check(draft, document)],
    nodeFiles: Object.fromEntries(nodes.map((node) => [node.name, renderNodeFile(draft, node)])),
    passwords: Object.fromEntries(draft.devices.map(({ name, password }) => [passwordFile(name), password])),
  };
}

function takeKeys({ around, findings }: Draft): void {
  const lines = readKeyLines(around.read("authkeys") ?? "");
  const used = lines.findLast(({ method }) => method === "auth")?.number;
  for (const { line, number, method } of lines) {
    const place = { file: "authkeys", line } as const;
    const key = number === used ? better("a new random key replaces it") : needless("it signs nothing");
    if (method === null)
      findings.push({ ...place, text: "...", ...impossible("expected auth N, or N METHOD KEY") });
    else if (method !== "auth") findings.push({ ...place, text: `${number} ${method} ...`, ...key });
    else
      findings.push({
        ...place,
        text: `auth ${number}`,
        ...better("signed heartbeats, and TLS between the nodes"),
      });
  }
}

/** Without a ping target, a pair would never use its fence device. */
function findTargets({ nodes, devices, targets, local, around, questions, assumptions }: Draft): void {
  if (nodes.length !== 2 || devices.length === 0 || targets.size > 0) return;
  const gateway = local && around.gateway();
  if (gateway === undefined)
    questions.push("what a node pings before it fences, such as the gateway: --ping ADDRESS");
  else {
    targets.add(gateway);
    assumptions.push(`the ping target is ${gateway}, this machine's gateway (--ping ADDRESS)`);
  }
}

/** A service that starts without its disk does damage, so leaving a resource out needs consent. */
function refusals({ findings, choices }: Draft): string[] {
  const lost = findings.filter(({ file, verdict }) => file === "haresources" && verdict === "not possible");
  const lines = choices.partial ? [] : [...new Set(lost.map(({ line }) => line))];
  return lines.map(
    (line) => `haresources:${line}: a part is not possible; mend it, or leave it out with --partial`,
  );
}

function clusterName({ choices, directives, assumptions }: Draft): string {
  if (choices.cluster !== undefined) return checkName(choices.cluster, "--cluster");
  const written = toName(directives.findLast(({ name }) => name === "cluster")?.options[0] ?? "");
  if (written === "") assumptions.push("the cluster is named linux-ha, heartbeat's default (--cluster NAME)");
  return written || "linux-ha";
}

/** Reads the document as a daemon will. Returns its problems. */
function check({ nodes, warnings }: Draft, document: string): string[] {
  const { file, reading } = readDocument(parseYaml("cluster.yaml", document), new Map());
  if (file === null) return reading.problems.map((problem) => describeProblem("cluster.yaml", problem));
  if (nodes.length === 2 && nodes.some(({ power }) => power.length === 0))
    warnings.push(
      "unlike heartbeat, this pair does NOT take over from a lost node that it cannot switch off; " +
        "add a fence device, or a third voter: leasehold node invite NAME --witness",
    );
  else warnings.push(...fencingWarnings(file.document));
  return [];
}
