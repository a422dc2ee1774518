/** `leasehold init`: the cluster's private authority, and for every node its certificate and keys. */
import { existsSync } from "node:fs";
import { basename, resolve } from "node:path";
import type { Command } from "commander";
import { LeaseholdError } from "../errors.ts";
import { print } from "./output.ts";

/** No `apply` judges the members of a first document (G8). This machine's units and scripts stand for the nodes'. */
async function check(path: string, force: boolean) {
  const { readFirstDocument } = await import("../configuration/apply.ts");
  const { describeProblem, invalid } = await import("../configuration/yaml.ts");
  const { withOutlivingChecks } = await import("../daemon/outliving/check.ts");
  const { refusalOf } = await import("../fencing/devices/agent/known.ts");
  const { describeSuppliesApart, withSuppliesApart } = await import("../fencing/devices/supplies.ts");
  const { document, warnings: doubts, source } = readFirstDocument(path);
  const refused = (document.devices ?? []).flatMap((spec) => {
    const why = spec.type === "agent" ? refusalOf(basename(spec.agent ?? "")) : null;
    return why === null ? [] : `${path}: the agent of ${spec.name} ${why}`;
  });
  const { describePausable, pausableIn, isPhysicalMachine, UNLESS_NEVER_PAUSED } = await import(
    "../fencing/devices/pauses.ts"
  );
  const pausable = describePausable(pausableIn(document, null));
  if (pausable !== null && !force && !(await isPhysicalMachine()))
    refused.push(`${path}: ${pausable}. ${UNLESS_NEVER_PAUSED}`);
  if (refused.length > 0 && !force) throw new LeaseholdError("config-invalid", refused.join("\n"));
  const warnings = [...doubts, ...refused, ...withSuppliesApart(document).map(describeSuppliesApart)];
  if (pausable !== null) warnings.push(pausable);
  const verdict = await withOutlivingChecks({ ok: true, document, warnings, changes: [] }, source, null);
  if (verdict.ok) return verdict;
  if (!force) throw invalid(path, verdict.problems);
  return {
    document,
    warnings: [
      ...warnings,
      ...verdict.problems.map((each) => describeProblem(path, each)),
      "no node runs such a member until `leasehold apply` has taken it, if need be with --force",
    ],
  };
}

export function addInit(program: Command): void {
  program
    .command("init")
    .description("make the authority, certificates and keys of a new cluster")
    .requiredOption("--cluster <file>", "the cluster document")
    .requiredOption("--out <dir>", "where to write: authority/, and one directory for each node")
    .option("--client <name>", "also a certificate for a tool or application", "admin")
    .option("--force", "only warn of a member whose work may outlive its lease")
    .action(async (options: { cluster: string; out: string; client: string; force?: boolean }) => {
      const { authorityIn, issueClient, issueNode, makeIssuer } = await import("../identity/issuing.ts");
      const { checkName } = await import("../identity/authority.ts");
      checkName("a client's name", options.client);
      const { clientLine } = await import("./keys/issue.ts");
      const { writePermit } = await import("../identity/permit.ts");
      const { document, warnings } = await check(options.cluster, options.force === true);
      for (const warning of warnings) process.stderr.write(`leasehold: warning: ${warning}\n`);
      const out = resolve(options.out);
      if (existsSync(authorityIn(out))) {
        throw new LeaseholdError(
          "refused",
          `${authorityIn(out)} exists already, and a second authority would shut the nodes out. ` +
            "For another machine or client: " +
            `leasehold keys add NAME --out ${options.out}. For a new cluster choose another --out`,
        );
      }
      const issuer = await makeIssuer(out);
      const founders = document.nodes.filter(({ voter }) => voter);
      for (const { name, addresses } of document.nodes) {
        const made = await issueNode(issuer, name, addresses);
        if (founders.length === 1 && founders[0]?.name === name) writePermit(made);
        print(`${made}: copy to ${name}, as its secrets directory`);
      }
      print(clientLine(await issueClient(issuer, options.client)));
      print(`${authorityIn(out)}: keep it off the nodes; its key can issue certificates for this cluster`);
    });
}
