/** A new node's name and files: where they go, what they say, and writing them. */
import { existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { hostname } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { Document, isSeq, visit } from "yaml";
import { formatCidr } from "../../configuration/addresses.ts";
import { A_NAME, NAME } from "../../configuration/fieldreader.ts";
import { readNode } from "../../configuration/node.ts";
import { LeaseholdError } from "../../errors.ts";
import { type NodeKeys, writeNodeKeys } from "../../identity/nodekeys.ts";
import { writePublicFile, writeSecretFile } from "../../identity/secrets.ts";
import { USUAL_CONFIG } from "../connect.ts";
import { print } from "../output.ts";
import { refused } from "./conversation.ts";
import type { FoundInterface } from "./interfaces.ts";

/** Everything that a new node gets from its inviter. */
export interface Bundle {
  readonly document: string;
  /** The node's own addresses in that document. */
  readonly addresses: readonly string[];
  readonly keys: NodeKeys;
  /** The passwords of power devices, by the name of their file in the secrets directory. */
  readonly passwords: Readonly<Record<string, string>>;
}

export interface Places {
  readonly config: string;
  readonly document: string;
  readonly secrets: string;
  readonly data: string;
  readonly runtime: string;
}

/** The options that `create` and `join` share. */
export interface MachineOptions {
  readonly config: string;
  readonly name?: string;
  readonly card?: readonly string[];
  readonly data?: string;
  readonly runtime?: string;
}

/** Throws unless this machine may become a node. With another --config, everything lies beside that file. */
export function freePlaces(options: MachineOptions): Places {
  if (process.getuid?.() !== 0)
    throw new LeaseholdError("not-root", "this command sets up the daemon and needs root; run it with sudo");
  const config = resolve(options.config);
  const beside = (name: string): string => join(dirname(config), name);
  const usual = config === USUAL_CONFIG;
  const [document, secrets] = [beside("cluster.yaml"), beside("secrets")];
  const data = resolve(options.data ?? (usual ? "/var/lib/leasehold" : beside("data")));
  const runtime = resolve(options.runtime ?? (usual ? "/run/leasehold" : beside("run")));
  const taken = [
    ...[config, document].filter((file) => existsSync(file)),
    ...[secrets, join(data, "store")].filter((dir) => existsSync(dir) && readdirSync(dir).length > 0),
  ];
  if (taken.length === 0) return { config, document, secrets, data, runtime };
  throw refused(
    "this machine is set up as a node already; `leasehold status` shows its cluster. " +
      `To begin anew, stop leaseholdd and move these away: ${taken.join(" ")}`,
  );
}

export function checkName(name: string, what: string): string {
  if (NAME.test(name)) return name;
  throw new LeaseholdError("invalid-argument", `${what} is "${name}"; expected ${A_NAME}`);
}

export const ownName = (given: string | undefined): string =>
  checkName(given ?? hostname().split(".")[0]!.toLowerCase(), "this node's name (--name)");

/** YAML in the manual's style: a node, an interface or a device takes one line. */
export function toYaml(value: object): string {
  const document = new Document(value, { aliasDuplicateObjects: false });
  visit(document, {
    Pair: (_, { key, value: list }) => {
      if (!isSeq(list)) return;
      if (String(key) === "targets") list.flow = true;
      else if (["nodes", "cards", "devices"].includes(String(key)))
        for (const item of list.items) Object.assign(item as object, { flow: true });
    },
  });
  return document.toString({ lineWidth: 0, flowCollectionPadding: false });
}

export function nodeFileOf(node: string, places: Places, interfaces: readonly FoundInterface[]): string {
  const cards = [...new Set(interfaces)].map(({ name, addresses }) => {
    const written = addresses.map(formatCidr);
    return written.length === 1 ? { name, address: written[0] } : { name, addresses: written };
  });
  const { data, runtime } = places;
  const [cluster, secrets] = [basename(places.document), basename(places.secrets)];
  return toYaml({ node, cluster, data, runtime, secrets, ...(cards.length === 0 ? {} : { cards }) });
}

/** Longer files are only named. */
const SHOWN_LINES_MAX = 60;

export function showFile(heading: string, text: string): void {
  const lines = text.trimEnd().split("\n");
  // An environment or an agent's parameters may hold what a terminal's log should not.
  if (lines.length > SHOWN_LINES_MAX || /\b(environment|params):/.test(text)) print(`\n${heading}.`);
  else print(`\n${heading}:\n${lines.map((line) => `    ${line}`.trimEnd()).join("\n")}`);
}

/** Writes all files or none. */
export function install(places: Places, nodeFile: string, { document, keys, passwords }: Bundle): void {
  // Up to an hour has passed since the first look, and a failure below must remove only what was written here.
  freePlaces(places);
  try {
    mkdirSync(dirname(places.config), { recursive: true });
    mkdirSync(places.data, { recursive: true, mode: 0o700 });
    writeNodeKeys(places.secrets, keys);
    for (const [name, text] of Object.entries(passwords))
      writeSecretFile(join(places.secrets, basename(name)), text);
    writeSecretFile(places.document, document);
    writePublicFile(places.config, nodeFile);
    readNode(places.config);
  } catch (error) {
    for (const path of [places.config, places.document, places.secrets])
      rmSync(path, { recursive: true, force: true });
    throw error;
  }
  showFile(`Wrote ${places.config}`, nodeFile);
  showFile(`Wrote ${places.document}`, document);
  print(`\nThe keys are in ${places.secrets}.`);
}
