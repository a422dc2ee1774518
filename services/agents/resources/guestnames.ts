/** Some agents read the name of their guest from a file at each call, and may then answer for another (X1). */
import type { Resource } from "../../port.ts";
import type { RunProgram } from "./agent.ts";

/** By the agent, of any provider: the parameter that names the file, and the lines that name the guest. */
const NAMED_IN = new Map<string, readonly [string, RegExp]>([
  ["VirtualDomain", ["config", /<name>(.*)<\/name>\s*$/m]],
  ["Xen", ["xmfile", /^\s*name\s*=\s*["']?([^"'\s]*)/m]],
]);

function placeOfName({ kind, subject, parameters }: Resource) {
  const [parameter = "", line] = (kind === "ocf" && NAMED_IN.get(subject.replace(/.*:/, ""))) || [];
  const file = parameters[parameter];
  // Xen prefers its parameter.
  return line && file && !parameters.name ? { file, line } : undefined;
}

/** Undefined if it is in no file, or if that cannot be read. */
export async function guestNameOf(resource: Resource, run: RunProgram): Promise<string | undefined> {
  const place = placeOfName(resource);
  if (place === undefined) return undefined;
  const { status, output } = await run(["sh", "-c", 'exec grep name -- "$0"', place.file]);
  return status === 0 ? place.line.exec(output)?.[1] : undefined;
}

/** Throws unless the agent would stop the guest that it has started. */
export async function requireSameGuest(resource: Resource, guest: string, run: RunProgram): Promise<void> {
  if ((await guestNameOf(resource, run)) !== guest)
    throw new Error(
      `${placeOfName(resource)?.file} no longer names the guest ${guest}, so the agent cannot stop that. ` +
        "Put the file back as it was, and the stop goes on",
    );
}
