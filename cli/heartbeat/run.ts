/** Runs an import and prints its report. */
import { dirname, resolve } from "node:path";
import type { ClusterFile } from "../../configuration/cluster.ts";
import { USUAL_CONFIG } from "../connect.ts";
import { EXIT, print } from "../output.ts";
import { convert } from "./convert.ts";
import type { Choices } from "./draft.ts";
import { countsOf, describeFindings, section } from "./report.ts";
import { surroundingsOf } from "./surroundings.ts";
import { writeCluster } from "./write.ts";

export interface ImportOptions extends Choices {
  readonly out?: string;
  readonly json?: boolean;
}

function nextSteps(out: string, config: string, { document: { nodes }, ports }: ClusterFile): string[] {
  const start =
    config === USUAL_CONFIG ? "systemctl enable --now leaseholdd" : `leaseholdd --config ${config}`;
  return [
    ...nodes.map(
      ({ name }) => `Copy what is in ${out}/${name} to ${dirname(config)} on ${name}, with its modes.`,
    ),
    `Allow UDP ${ports.heartbeat} and TCP ${ports.peer} and ${ports.api} between the nodes.`,
    `On each node: leaseholdd --check --config ${config}`,
    "On each node, the passive one first: systemctl disable --now heartbeat",
    `When heartbeat has stopped everywhere, on each node: ${start}`,
    "Ask whether a failover would work: leasehold doctor",
    ...nodes
      .filter(({ power }) => power?.length)
      .map(({ name }) => `Test the device: leasehold fence test ${name}`),
    `Remove ${out}, which holds the cluster's keys.`,
  ];
}

/** Returns the exit code. */
export async function runImport(directory: string, options: ImportOptions): Promise<number> {
  const config = resolve(options.config);
  const { passwords, ...result } = convert(surroundingsOf(directory), { ...options, config });
  const { findings, document, nodeFiles, problems, questions } = result;
  const complete = document !== null && problems.length === 0;
  const written = complete && options.out !== undefined ? resolve(options.out) : null;
  const next =
    complete && written !== null
      ? nextSteps(written, config, await writeCluster(written, { document, nodeFiles, passwords }))
      : [];
  const files = Object.entries(nodeFiles).map(([node, text]) => [`${node}/node.yaml`, text] as const);
  const unwritten = `Nothing was written.${complete ? " To write these files and the keys, add --out DIR." : ""}`;
  const lines = [
    ...describeFindings(findings),
    ...section("Not from the files, so check these", result.assumptions),
    ...section("cluster.yaml", document?.trimEnd().split("\n") ?? []),
    ...files.flatMap(([path, text]) => section(path, text.trimEnd().split("\n"))),
    ...section("Warnings", result.warnings),
    ...section("Problems", problems),
    ...section("The files do not say the following. Run the command again with these options", questions),
    "",
    written === null ? unwritten : `Wrote ${written}.`,
    ...section(
      "Next",
      next.map((step, at) => `${at + 1}. ${step}`),
    ),
  ];
  print(
    options.json
      ? JSON.stringify({ ...result, counts: countsOf(findings), written, next })
      : lines.join("\n"),
  );
  return problems.length > 0 ? EXIT.refused : complete ? EXIT.done : EXIT.usage;
}
