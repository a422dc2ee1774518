/** Some agents read the name of their guest from a file at each call, and may then answer for another (X1). */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Resource } from "../../port.ts";
import type { Operation, RunProgram } from "./agent.ts";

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

/** The resource with parameters that mean the guest of its start, if its file names another now. Otherwise null. */
export async function withFormerGuest(
  resource: Resource,
  guest: string,
  { name, runtimeDirectory, run }: Operation,
): Promise<Resource | null> {
  if ((await guestNameOf(resource, run)) === guest) return null;
  const { subject, parameters } = resource;
  if (subject.endsWith(":Xen")) return { ...resource, parameters: { ...parameters, name: guest || name } };
  if (guest === "") return null;
  const config = join(runtimeDirectory, `${name}.guest.xml`);
  writeFileSync(config, `<domain>\n<name>${guest}</name>\n</domain>\n`, { mode: 0o600 });
  return { ...resource, parameters: { ...parameters, config } };
}
