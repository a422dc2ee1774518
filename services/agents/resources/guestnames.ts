/** Some agents read the name of their guest from a file at each call, and may then answer for another (X1). */
import type { Resource } from "../../port.ts";
import type { RunProgram } from "./agent.ts";

const ofLibvirt = (text: string): string =>
  [...text.matchAll(/<name>(.*)<\/name>\s*$/gm)].map(([, name]) => name).join("\n");

/** After a blank or a comment behind the name, the agent takes that of the member. */
function ofXen(text: string): string {
  const lines = text.match(/^[ \t]*name([= \t].*)?$/gm) ?? [];
  const names = lines.map((line) => line.replace(/.*=\s*/, "").replace(/["'[\]]/g, ""));
  return names.some((name) => /[%\s]/.test(name)) ? "" : names.join("\n");
}

/** By the agent, of any provider: the parameter that names the file, and how the agent reads it. */
const NAMED_IN = new Map([
  ["VirtualDomain", { parameter: "config", read: ofLibvirt }],
  ["Xen", { parameter: "xmfile", read: ofXen }],
]);

function placeOfName({ kind, subject, parameters }: Resource) {
  const way = kind === "ocf" ? NAMED_IN.get(subject.replace(/.*:/, "")) : undefined;
  const file = way && parameters[way.parameter];
  // Xen prefers its parameter.
  return way && file && !parameters.name ? { file, read: way.read } : undefined;
}

/** Undefined if the agent reads it from no file. Empty if it finds none there. */
export async function guestNameOf(resource: Resource, run: RunProgram): Promise<string | undefined> {
  const place = placeOfName(resource);
  return place?.read((await run(["sh", "-c", 'exec grep -s name -- "$0"', place.file])).output);
}

/** Throws unless the agent would stop the guest that it has started. */
export async function requireSameGuest(resource: Resource, guest: string, run: RunProgram): Promise<void> {
  if ((await guestNameOf(resource, run)) !== guest)
    throw new Error(
      `for the agent, ${placeOfName(resource)?.file} no longer names the guest ${guest || "that it has started"}. ` +
        "Put the file back as it was, and the stop goes on",
    );
}
