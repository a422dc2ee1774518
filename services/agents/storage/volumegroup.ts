/** Adds to the agent LVM-activate what it leaves to the operator: activation at boot, and missing disks (X5). */
import { messageOf } from "../../../errors.ts";
import type { Resource } from "../../port.ts";
import { causeOf, ResourceError } from "../../resources.ts";
import type { Operation, ResourceAgent } from "../resources/agent.ts";
import { ocfProgram } from "../resources/ocf.ts";
import { textOf } from "./kernelfiles.ts";

const AGENT = "heartbeat:LVM-activate";

export const NO_MAJORITY_PVS =
  "cannot take over a volume group that lacks a disk with vg_access_mode: system_id, unless it has " +
  "majority_pvs and LVM is 2.03.17 or later; upgrade them, or use tagging";

/** The marker tells a row from LVM's warnings. */
async function report({ run }: Operation, command: string, ...args: string[]): Promise<string[]> {
  const { output } = await run([
    "lvm",
    command,
    "--foreign",
    "--noheadings",
    "--nameprefixes",
    "--binary",
    ...args,
  ]);
  return [...output.matchAll(/LVM2_\w+='(.*?)'/g)].map(([, value = ""]) => value);
}

async function activationAtBoot(
  group: string,
  volumes: string,
  operation: Operation,
): Promise<string | null> {
  const automatic = "vg_autoactivation=1 && lv_autoactivation=1";
  if ((await report(operation, "lvs", "-o", "lv_name", "-S", automatic, volumes)).length === 0) return null;
  const { output } = await operation.run(["lvm", "config", "activation"]);
  const lists = output.match(/^\s*(auto_activation_)?volume_list=.*/gm) ?? [];
  if (lists.some((list) => !list.includes(`"${group}"`) && !list.includes(`"${group}/`))) return null;
  return `this machine activates the volume group ${group} at boot; run: vgchange --setautoactivation n ${group}`;
}

async function knowsMajority({ run }: Operation): Promise<boolean> {
  const help = await run(["lvm", "vgchange", "--help"]);
  return help.output.includes("--majoritypvs") && textOf(ocfProgram(AGENT)).includes("majority_pvs");
}

/** Wraps the agent that `plain` makes, if it is LVM-activate. */
export function withVolumeGroupRules<R extends Resource>(
  resource: R,
  plain: (resource: R) => ResourceAgent,
): ResourceAgent {
  const { subject, parameters } = resource;
  const { vgname = "", lvname, partial_activation: chosen } = parameters;
  const agent = plain(resource);
  if (subject !== AGENT || !/^\w/.test(vgname)) return agent;
  const volumes = lvname ? `${vgname}/${lvname}` : vgname;
  const partial = plain({ ...resource, parameters: { partial_activation: "true", ...parameters } });
  return {
    ...agent,
    // The agent would refuse to stop a volume group that lacks a disk.
    stop: partial.stop,
    objection: (operation) => activationAtBoot(vgname, volumes, operation),
    async start(operation) {
      const counts = await report(operation, "vgs", "-o", "pv_count,vg_missing_pv_count", vgname);
      const [disks = 0, missing = 0] = counts.map(Number);
      if (missing === 0) return agent.start(operation);
      const lack = `the volume group ${vgname} lacks ${missing} of its ${disks} disks`;
      if (chosen === undefined) {
        if (2 * missing >= disks)
          throw new Error(`${lack}, and needs a majority; the others may have newer data`);
        const unmirrored = 'lv_health_status=partial && segtype!~"^(raid[1456]|mirror)"';
        const [broken] = await report(operation, "lvs", "-o", "lv_name", "-S", unmirrored, volumes);
        if (broken !== undefined) throw new Error(`${lack}, and ${broken} has no mirror`);
      }
      // LVM changes the owner of such a volume group only with this, and only with a majority of its disks.
      const byOwner = parameters.vg_access_mode === "system_id";
      const more = { partial_activation: "true", ...(byOwner && { majority_pvs: "true" }) };
      try {
        await plain({ ...resource, parameters: { ...more, ...parameters } }).start(operation);
      } catch (error) {
        if (!byOwner || (await knowsMajority(operation))) throw error;
        throw new ResourceError(
          `${lack}, and ${subject} ${NO_MAJORITY_PVS}: ${messageOf(error)}`,
          causeOf(error),
        );
      }
      operation.warn(`${lack}, and runs degraded`);
    },
  };
}
