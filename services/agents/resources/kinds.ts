/** The agent of each kind of resource. */
import { existsSync } from "node:fs";
import { messageOf } from "../../../errors.ts";
import { isStorage } from "../../disknames.ts";
import type { Resource } from "../../port.ts";
import { isStockAgent } from "../../resources.ts";
import { straysAmong } from "../delegation/startedunits.ts";
import { describeStarters, startersOf, unitsOfScript } from "../delegation/wrappedunits.ts";
import { findProgram } from "../exec.ts";
import { withMountsElsewhere } from "../storage/agentmounts.ts";
import { filesystemAgent } from "../storage/filesystem.ts";
import { needsServer } from "../storage/localfiles.ts";
import { nfsAgent } from "../storage/nfs.ts";
import { withVolumeGroupRules } from "../storage/volumegroup.ts";
import { hasSystemd } from "../systemctl.ts";
import type { ResourceAgent } from "./agent.ts";
import { withLesserDepths } from "./depths.ts";
import { lsbAgent, lsbProgram } from "./lsb.ts";
import { ocfAgent, ocfProgram } from "./ocf.ts";
import { withPackageUnits } from "./packageunit.ts";
import { ResourceRecords } from "./records.ts";

const AGENTS: Readonly<Record<Resource["kind"], (resource: Resource) => ResourceAgent>> = {
  ocf: (resource) =>
    withMountsElsewhere(
      resource,
      withVolumeGroupRules(resource, (each) => withLesserDepths(each, ocfAgent)),
    ),
  lsb: (resource) => withMountsElsewhere(resource, lsbAgent(resource)),
  filesystem: filesystemAgent,
  nfs: nfsAgent,
};

export const programOf = ({ kind, subject }: Resource): string =>
  kind === "ocf" ? ocfProgram(subject) : lsbProgram(subject);

/** An init script or a site's agent. What a stock agent does is known. */
export const isScript = ({ kind, subject }: Resource): boolean =>
  kind === "lsb" || (kind === "ocf" && !isStockAgent(subject));

/** The command line by which a resource starts a program of the site, or null. */
export function ownStartOf(resource: Resource): string[] | null {
  if (isScript(resource)) return [programOf(resource), "start"];
  const { binfile = "", cmdline_options: options = "" } = resource.parameters;
  return resource.subject === "heartbeat:anything" ? [binfile, ...options.split(" ")] : null;
}

/** A site may give its own script such a name, so only a unit beside an init script shows a package. */
export function isPackagedStorage(resource: Resource): boolean {
  if (!isStorage(resource) || !isScript(resource)) return isStorage(resource);
  const name = /^\/etc\/(?:rc\.d\/)?init\.d\/([^/]+)$/.exec(programOf(resource))?.[1];
  return (
    name !== undefined &&
    ["/lib", "/usr/lib"].some((lib) => existsSync(`${lib}/systemd/system/${name}.service`))
  );
}

/** What a stock agent or a package's script for storage has systemd start is known (G14). */
export const givesOwnOrders = (resource: Resource): boolean =>
  ownStartOf(resource) !== null && !isPackagedStorage(resource);

/** The units of storage serve the whole machine. */
export const mayWrapUnits = (resource: Resource): boolean => hasSystemd() && isScript(resource);

/** Its own `status` may read only a lock file (X3). Throws if systemd does not answer. */
export async function whyWrappedRuns(resource: Resource, runtimeDirectory: string): Promise<string | null> {
  if (!mayWrapUnits(resource)) return null;
  const running = await straysAmong(runtimeDirectory, await unitsOfScript(programOf(resource)));
  const asked = new ResourceRecords(runtimeDirectory).all().flatMap(({ askedUnits = [] }) => askedUnits);
  const strays = running.filter((unit) => !asked.includes(unit));
  return strays.length === 0
    ? null
    : `a unit that it stops runs here; run: systemctl disable --now ${strays.join(" ")}, and end its processes`;
}

function withWrappedUnits(resource: Resource, agent: ResourceAgent): ResourceAgent {
  if (!mayWrapUnits(resource)) return agent;
  const program = programOf(resource);
  return {
    ...agent,
    async objection(operation) {
      const other = (await agent.objection?.(operation)) ?? null;
      if (other !== null) return other;
      // The next probe asks again.
      const starters = await unitsOfScript(program)
        .then(startersOf)
        .catch(() => []);
      return starters.length === 0 ? null : describeStarters(starters);
    },
  };
}

export const agentOf = (resource: Resource): ResourceAgent =>
  withPackageUnits(resource, withWrappedUnits(resource, AGENTS[resource.kind](resource)));

/** False for a script that may be on a file system that its group mounts. */
export const belongsToSystem = ({ kind, subject }: Resource): boolean =>
  kind !== "lsb" || lsbProgram(subject).startsWith("/etc/");

/** Why this machine cannot call the agent, or null. */
export function missingAgent(resource: Resource): string | null {
  const { kind, subject } = resource;
  if (kind !== "ocf" && kind !== "lsb") return null;
  const program = programOf(resource);
  const from = subject.startsWith("heartbeat:") ? "the package resource-agents" : "it";
  if (!needsServer(program) && !existsSync(program))
    return `${program} is not there; check its name, or install ${from}`;
  try {
    findProgram(program, "");
    return null;
  } catch (error) {
    return messageOf(error).replace("give its full path", "check its mode");
  }
}
