/** What the steps of an import read, and what they fill in. */
import type { Cidr } from "../joining/interfaces.ts";
import type { Report } from "./report.ts";
import type { Directive } from "./syntax.ts";

export interface Choices {
  readonly cluster?: string;
  readonly node?: readonly string[];
  readonly ping?: readonly string[];
  readonly outlet?: readonly string[];
  readonly keepTiming?: boolean;
  readonly partial?: boolean;
  /** Where the node file will be on each node. */
  readonly config: string;
}

export interface NodeInterface {
  readonly name: string;
  /** Never empty. */
  readonly addresses: readonly Cidr[];
}

/** heartbeat's directory and the machine on which the import runs. Paths are relative to that directory. */
export interface Surroundings {
  readonly hostname: string;
  /** Null if there is no such file. */
  read(path: string): string | null;
  /** The full path, or null. */
  find(path: string): string | null;
  interfaces(): readonly NodeInterface[];
  gateway(): string | undefined;
  /** From /etc/hosts. */
  addressesOf(host: string): readonly string[];
}

export interface DraftNode {
  readonly name: string;
  /** Its name in ha.cf, in lower case. */
  readonly host: string;
  /** Every node lists the same networks in the same order, unless a question is open. */
  interfaces: readonly NodeInterface[];
  readonly power: { readonly device: string; readonly outlet?: string }[];
}

export interface Draft extends Report {
  readonly choices: Choices;
  readonly around: Surroundings;
  readonly directives: readonly Directive[];
  readonly nodes: readonly DraftNode[];
  /** The node that this machine is. */
  readonly local: DraftNode | undefined;
  readonly devices: { readonly name: string; readonly fields: object; readonly password: string }[];
  readonly targets: Set<string>;
  readonly multicast: Record<string, string>;
  /** Subnets without a stationary address, and the position of the interface that carries each. */
  readonly carries: Map<string, number>;
  failback?: boolean;
  port?: number;
  watchdog?: string;
  serial?: { readonly device: string; readonly baud: number };
}

export const toName = (text: string): string =>
  text
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, "-")
    .slice(0, 32)
    .replace(/^-|-$/g, "");

/** Returns the first of NAME, NAME-2, ... that is not in use. */
export function freeName(wanted: string, used: readonly { readonly name: string }[]): string {
  let name = wanted;
  for (let i = 2; used.some((each) => each.name === name); i++) name = `${wanted.slice(0, 27)}-${i}`;
  return name;
}

/** Finds a node by its name, with or without the domain. */
export function nodeNamed(nodes: readonly DraftNode[], written: string): DraftNode | undefined {
  const text = written.toLowerCase();
  return (
    nodes.find(({ host }) => host === text) ??
    nodes.find(({ name, host }) => name === text || host === text.split(".")[0])
  );
}

/** Reads a table by a word from a file, which may be "constructor". */
export const entryOf = <T>(table: Readonly<Record<string, T>>, key: string): T | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined;
