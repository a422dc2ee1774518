/** What a fence agent or a resource agent says about itself: its parameters and its actions. */
import { createHash } from "node:crypto";
import { readFile, realpath, stat } from "node:fs/promises";
import { basename } from "node:path";
import type { XmlElement } from "@rgrove/parse-xml";
import type { Deadline } from "../driver.ts";
import { KNOWN_AGENTS, originalOf } from "./known.ts";
import { runAgent } from "./run.ts";

export interface Parameter {
  readonly name: string;
  /** The name of today, if this is an old one; else the same. */
  readonly current: string;
  readonly required: boolean;
  readonly type: string;
  readonly default: string | null;
  readonly choices: readonly string[];
  readonly description: string;
}
export interface Metadata {
  /** The SHA-256 of the agent's file. */
  readonly digest?: string;
  /** Its file is the program that a row of the table is about, and no wrapper or copy, which may read otherwise. */
  readonly isInTable?: boolean;
  readonly name: string;
  readonly parameters: ReadonlyMap<string, Parameter>;
  readonly actions: readonly string[];
  /** A resource agent may list an action once for each depth and role. */
  readonly advice: readonly { action: string; timeout: string; depth: number; role: string }[];
  /** It cuts a node off from storage or a network, and leaves it running. */
  readonly isolates: boolean;
}

const known = new Map<string, { readonly changedAt: number; readonly metadata: Metadata }>();

/** A site's own file lies elsewhere, or is not written on the agents' library. */
const isOfPackage = (path: string, content: Buffer): boolean =>
  /^\/(usr\/)?s?bin\/fence_\w+$/.test(path) &&
  KNOWN_AGENTS.has(basename(path)) &&
  /^from fencing import /m.test(content.toString("latin1"));

/** Asks the agent once for each version of its file. Throws if it gives no metadata. */
export async function metadataOf(program: string, deadline: Deadline): Promise<Metadata> {
  const changedAt = (await stat(program)).ctimeMs;
  const cached = known.get(program);
  if (cached?.changedAt === changedAt) return cached.metadata;
  const { stdout, stderr } = await runAgent(program, { action: "metadata" }, deadline);
  const parsed = await parseMetadata(stdout).catch(() => {
    const said = stderr.trim().split("\n").at(-1)?.slice(0, 200);
    throw new Error(
      `${program} does not answer action=metadata as a fence agent does${said ? `: ${said}` : ""}`,
    );
  });
  const content = await readFile(program);
  const metadata = {
    ...parsed,
    digest: createHash("sha256").update(content).digest("hex"),
    isInTable: KNOWN_AGENTS.has(parsed.name) && isOfPackage(await realpath(program), content),
  };
  known.set(program, { changedAt, metadata });
  return metadata;
}

const childrenOf = (parent: XmlElement | undefined, name: string): XmlElement[] =>
  (parent?.children ?? []).filter(
    (child): child is XmlElement => "attributes" in child && child.name === name,
  );

export async function parseMetadata(xml: string): Promise<Metadata> {
  const { parseXml } = await import("@rgrove/parse-xml");
  const { root } = parseXml(xml.trim(), { ignoreUndefinedEntities: true });
  if (root?.name !== "resource-agent") throw new Error("the root element is not resource-agent");
  const elements = childrenOf(childrenOf(root, "parameters")[0], "parameter");
  const renamed = new Map(elements.map(({ attributes }) => [attributes.obsoletes, attributes.name]));
  const parameters = elements.map((element): Parameter => {
    const { name = "", required } = element.attributes;
    const [content] = childrenOf(element, "content");
    return {
      name,
      current: renamed.get(name) ?? name,
      required: required === "1",
      type: content?.attributes.type ?? "string",
      default: content?.attributes.default ?? null,
      choices: childrenOf(content, "option").map(({ attributes }) => attributes.value ?? ""),
      description: (childrenOf(element, "shortdesc")[0]?.text ?? "").trim().replace(/\s+/g, " "),
    };
  });
  const actions = childrenOf(childrenOf(root, "actions")[0], "action").map(({ attributes }) => attributes);
  return {
    name: originalOf(root.attributes.name ?? "the agent", root.attributes.shortdesc ?? ""),
    parameters: new Map(parameters.map((parameter) => [parameter.name, parameter])),
    actions: actions.map(({ name = "" }) => name),
    advice: actions.map(({ name = "", timeout = "", depth, role = "" }) => ({
      action: name,
      timeout,
      depth: Number(depth ?? 0),
      role,
    })),
    isolates: actions.some(({ name, automatic }) => name === "on" && automatic === "1"),
  };
}
