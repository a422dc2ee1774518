/** Adds to the agent LVM-activate what it leaves to the operator: activation at boot, and missing disks (X5). */
import type { Resource } from "../../port.ts";
import type { Operation, ResourceAgent } from "../resources/agent.ts";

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

/** Wraps the agent that `plain` makes, if it is LVM-activate. */
export function withVolumeGroupRules<R extends Resource>(
  resource: R,
  plain: (resource: R) => ResourceAgent,
): ResourceAgent {
  const { subject, parameters } = resource;
  const { vgname = "", lvname, partial_activation: chosen } = parameters;
  const agent = plain(resource);
  if (subject !== "heartbeat:LVM-activate" || !/^\w/.test(vgname)) return agent;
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
      await partial.start(operation);
      operation.warn(`${lack}, and runs degraded`);
    },
  };
}
