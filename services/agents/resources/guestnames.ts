/** Some agents read the name of their guest from a file at each call, and may then answer for another (X1). */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Resource, ResourceSpec } from "../../port.ts";
import type { Operation, ResourceAgent, RunProgram } from "./agent.ts";
import { agentOf } from "./kinds.ts";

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

export const hasNamedGuest = (spec: ResourceSpec): boolean =>
  !spec.reliesOnGuard && placeOfName(spec) !== undefined;

/** Empty if the agent finds none in its file. */
export async function guestNameOf(resource: Resource, run: RunProgram): Promise<string> {
  const { file, read } = placeOfName(resource)!;
  return read((await run(["sh", "-c", 'exec grep -s name -- "$0"', file])).output);
}

/** The agent with parameters that mean this guest. Null if none do. */
function agentFor(
  resource: Resource,
  guest: string,
  { name, runtimeDirectory }: Operation,
): ResourceAgent | null {
  const { subject, parameters } = resource;
  if (subject.endsWith(":Xen"))
    return agentOf({ ...resource, parameters: { ...parameters, name: guest || name } });
  if (guest === "") return null;
  const config = join(runtimeDirectory, `${name}.guest.xml`);
  writeFileSync(config, `<domain>\n<name>${guest}</name>\n</domain>\n`, { mode: 0o600 });
  return agentOf({ ...resource, parameters: { ...parameters, config } });
}

/** The guest that the file names now, followed by those of the `known` that are not found stopped. */
export async function guestsNow(
  resource: Resource,
  known: readonly string[],
  operation: Operation,
): Promise<string[]> {
  const guests = [await guestNameOf(resource, operation.run)];
  for (const guest of known.filter((each) => each !== guests[0])) {
    const { state = "stopped" } = (await agentFor(resource, guest, operation)?.monitor(operation)) ?? {};
    if (state !== "stopped") guests.push(guest);
  }
  return guests;
}

/** Those of the `known` that the file no longer names. */
export async function stopFormerGuests(
  resource: Resource,
  known: readonly string[],
  operation: Operation,
): Promise<void> {
  const present = known.length === 0 ? "" : await guestNameOf(resource, operation.run);
  for (const guest of known) {
    const agent = guest === present ? null : agentFor(resource, guest, operation);
    if (agent === null) continue;
    await agent.stop(operation);
    const { state, why } = await agent.monitor(operation);
    if (state !== "stopped")
      throw new Error(`its former guest ${guest} is still there after its stop: ${why}`);
  }
}
