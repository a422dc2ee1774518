/** The power device of one machine of a pair, as its operator describes it at that machine's prompt. */

import { existsSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { decodeText } from "../../configuration/text.ts";
import { LeaseholdError, messageOf } from "../../errors.ts";
import { refusalOf } from "../../fencing/devices/agent/known.ts";
import { describePausable, isPhysicalMachine, OF_SBD } from "../../fencing/devices/pauses.ts";
import { print } from "../output.ts";
import type { Ask } from "./questions.ts";

export interface Power {
  /** The fields of a device in the document, and `outlet`. */
  readonly fields: Readonly<Record<string, string>>;
  readonly password: string | null;
}

/** What each type of device needs. One with an `outlet` can serve both machines. */
const NEEDS: ReadonlyMap<string, readonly string[]> = new Map([
  ["ipmi", ["address", "user"]],
  ["redfish", ["address", "user"]],
  ["wti", ["address", "outlet"]],
  ["apc", ["address", "user", "outlet"]],
  ["proxmox", ["address", "user", "outlet"]],
  ["virsh", ["address", "user", "outlet"]],
]);
const TYPES = [...NEEDS.keys()].join(", ");
const FLAGS = "--power type=ipmi,address=HOST,user=NAME,password-file=FILE (for a switch also outlet=NAME)";

export const isPasswordFile = (name: string): boolean => /^power-[a-z0-9-]+\.password$/.test(name);

const invalid = (text: string): LeaseholdError => new LeaseholdError("invalid-argument", `--power: ${text}`);

/** Reads the flag, and asks for what it lacks. The fields of the `peer` are offered as answers. */
export async function readPower(
  node: string,
  flag: string | undefined,
  peer: Power["fields"],
  ask: Ask,
  isPhysical = isPhysicalMachine,
): Promise<Power> {
  const { "password-file": file, ...fields } = flag === undefined ? {} : parseFields(flag);
  fields.type ??= await ask({
    text: `The device that switches ${node} off (${TYPES})`,
    flags: FLAGS,
    usual: peer.type,
    fault: (answer) => (NEEDS.has(answer) ? null : `Type one of ${TYPES}.`),
  });
  const refusal = refusalOf(basename(fields.agent ?? ""));
  if (refusal !== null) throw invalid(`${fields.agent} ${refusal}`);
  if (`options.${OF_SBD}` in fields && !(await isPhysical()))
    throw invalid(
      `${describePausable([node])}. If nothing ever pauses it, create the pair with --no-power, ` +
        "write its power into the document, and apply that with --force",
    );
  const needs = NEEDS.get(fields.type) ?? [];
  if (needs.length > 0 && fields.type !== "wti" && !existsSync("/usr/share/fence"))
    print("Warning: this device needs a fence agent on both machines: apt install fence-agents");
  if (fields.type === "wti" || fields.type === "apc")
    print(`The outlet must be the only supply of ${node}. Add a second to its power in the document.`);
  const own = needs.includes("outlet") ? "outlet" : "address";
  for (const field of needs) {
    const text = field === "outlet" ? `The outlet or virtual machine of ${node}` : `The device's ${field}`;
    fields[field] ??= await ask({ text, flags: FLAGS, usual: field === own ? undefined : peer[field] });
  }
  if (file !== undefined) return { fields, password: readPassword(file) };
  if (needs.length === 0 || "options.identity_file" in fields) return { fields, password: null };
  return { fields, password: await ask({ text: "The device's password", flags: FLAGS, hidden: true }) };
}

function parseFields(flag: string): Record<string, string> {
  const pairs = flag.split(",").map((part, i) => {
    const [, field, value] = /^\s*([A-Za-z-]+|(?:options|secret-files)\.[\w-]+)=(.+?)\s*$/.exec(part) ?? [];
    if (field === undefined || value === undefined)
      throw invalid(`part ${i + 1}: expected FIELD=VALUE,... as in ${FLAGS}`);
    if (field === "password") throw invalid("every user can read arguments; give password-file=FILE");
    if (field === "options") throw invalid("give each option as options.NAME=VALUE");
    if (field === "secret-files") throw invalid("give each as secret-files.NAME=FILE");
    if (field.startsWith("secret-files.") || field === "options.identity_file")
      print(`Both machines need the file of ${field}. It is not copied.`);
    if (field === "name") throw invalid("the device gets its name from its type; leave name= out");
    return [field, value];
  });
  const twice = pairs.find(([field], i) => pairs.findIndex(([other]) => other === field) < i);
  if (twice !== undefined)
    throw invalid(
      `${twice[0]} is given twice, and only one outlet would be switched off. For two supplies or devices, ` +
        "create the pair with --no-power, and write its power into the document",
    );
  return Object.fromEntries(pairs);
}

function readPassword(file: string): string {
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch (error) {
    throw invalid(`cannot read the password: ${messageOf(error)}`);
  }
  const decoded = decodeText(bytes);
  const password = decoded.ok ? decoded.text.replace(/^\ufeff|[\r\n]+$/g, "") : "";
  if (password === "" || password.includes("\n")) throw invalid(`${file} must be text with one line`);
  return password;
}

function withOptions(fields: Power["fields"]): Record<string, unknown> {
  const device: Record<string, unknown> = {};
  for (const [path, value] of Object.entries(fields)) {
    const [field = path, name] = path.split(".");
    device[field] = name === undefined ? value : { ...(device[field] as object), [name]: value };
  }
  return device;
}

/** The document's devices, each node's `power`, and the password files. Equal devices become one. */
export function wiringOf(nodes: readonly { readonly power: Power | null }[], secrets: string) {
  const devices = new Map<string, { readonly name: string; readonly [field: string]: unknown }>();
  const passwords: Record<string, string> = {};
  const outlets = nodes.map(({ power }) => {
    if (power === null) return undefined;
    const { outlet, port, ...fields }: Record<string, string> = power.fields;
    const key = JSON.stringify([Object.entries(fields).sort(), port]);
    const name = devices.get(key)?.name ?? `${fields.type}-${devices.size + 1}`;
    const file = `power-${name}.password`;
    if (power.password !== null) {
      passwords[file] ??= `${power.password}\n`;
      if (passwords[file] !== `${power.password}\n`)
        throw invalid("both machines name the same device, with different passwords");
      fields["password-file"] = join(secrets, file);
    }
    devices.set(key, { name, ...withOptions(fields), port: port && Number(port) });
    return [{ device: name, outlet }];
  });
  return { devices: [...devices.values()], outlets, passwords };
}
