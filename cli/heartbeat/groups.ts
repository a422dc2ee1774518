/** Makes a group of each line of haresources. */
import { basename } from "node:path";
import { type Draft, freeName, nodeNamed, toName } from "./draft.ts";
import { impossible, type Judgement, needless, noteCut, taken } from "./report.ts";
import { DRBD, type Member, type Translation, translate } from "./resources.ts";
import { type ResourceLine, splitResource, type Word } from "./syntax.ts";

export interface Group {
  readonly name: string;
  readonly prefers?: readonly string[];
  readonly failback?: string;
  readonly proofs?: "hard";
  readonly members: readonly Member[];
}

const SECRET = /((?:pass(?:word|wd)?|secret|token)=|user(?:name)?=[^,%]*%|:\/\/[^/:]*:(?=.*@)).*/i;

export function reportWord(draft: Draft, { line, text, cut }: Word, judgement: Judgement): void {
  const { verdict, why } = noteCut(judgement, cut);
  draft.findings.push({ file: "haresources", line, text: text.replace(SECRET, "$1..."), verdict, why });
}

function translateAll(draft: Draft, words: readonly Word[]): Translation[] {
  const comment = words.findIndex(({ text }) => text.startsWith("#"));
  const inComment = (at: number): boolean => at >= comment && words[at]?.line === words[comment]?.line;
  const group = words.filter((_, at) => !inComment(at)).map(({ text }) => splitResource(text));
  return words.map(({ text }, at) => {
    if (inComment(at))
      return impossible("heartbeat took a comment in a continued line for resources; remove it");
    if (text.endsWith("\\"))
      return impossible(
        "a blank or comment behind the backslash ended the group here in heartbeat; remove it",
      );
    if (SECRET.test(text))
      return impossible("the document holds no passwords; put it in a file, as with credentials=");
    return translate(draft, splitResource(text), group);
  });
}

/** After its first service, or else its mount point, or else its first member. */
function nameOf(members: readonly Member[]): string {
  const texts = (field: string): string[] =>
    members.flatMap((each) => (each[field] ? [String(each[field])] : []));
  const names = [
    ...texts("nfs").map(() => "nfs"),
    ...members
      .map(({ unit, lsb }) => basename(String(unit ?? lsb ?? ""), ".service"))
      .filter((n) => !DRBD.test(n)),
    ...texts("at").map((path) => basename(path)),
    ...texts("ocf").map((agent) => agent.replace(/.*:/, "")),
    ...texts("address").map((address) => `ip-${address.split("/")[0]}`),
  ];
  return names.map(toName).find(Boolean) ?? "group";
}

/** Addresses wait for the NFS server (X7), so it goes before the services that need them. */
function withEarlyServer(members: readonly Member[]): Member[] {
  const others = members.filter(({ nfs }) => nfs === undefined);
  const end = others.findLastIndex(({ filesystem }) => filesystem !== undefined) + 1;
  return [...others.slice(0, end), ...members.filter(({ nfs }) => nfs !== undefined), ...others.slice(end)];
}

function judgeNode({ nodes }: Draft, written: string, group: string | null): Judgement {
  const node = nodeNamed(nodes, written);
  if (node === undefined && nodes.length > 0)
    return impossible(
      `heartbeat refused this as "Bad nodename"; the nodes are ${nodes.map(({ host }) => host).join(", ")}`,
    );
  if (group === null) return needless("the line has nothing to run");
  const differs = node !== undefined && node.host !== written;
  const note = differs
    ? `; ha.cf says ${node.host}, and heartbeat refused that mismatch ("Bad nodename")`
    : "";
  return taken(`the group ${group} prefers ${node?.name ?? written}${note}`);
}

export function takeGroups(draft: Draft, lines: readonly ResourceLine[]): Group[] {
  const groups: Group[] = [];
  for (const line of lines) {
    const { node, resources } = line;
    const first = lines.find((each) => each.resources[0]?.text === resources[0]?.text) ?? line;
    const twice = `line ${first.node.line} has the same first resource, which heartbeat needed to be unique`;
    const results: Translation[] =
      first === line ? translateAll(draft, resources) : resources.map(() => impossible(twice));
    const members = results.flatMap(({ member }) => (member ? [member] : []));
    const name = members.length > 0 ? freeName(nameOf(members), groups) : null;
    reportWord(draft, node, judgeNode(draft, node.text, name));
    for (const [at, word] of resources.entries()) reportWord(draft, word, results[at]!);
    if (name === null) continue;
    const preferred = nodeNamed(draft.nodes, node.text);
    groups.push({
      name,
      ...(preferred && {
        prefers: [preferred.name],
        failback: draft.failback === false ? "never" : "immediate",
      }),
      // The guard ends a script's processes, but a DRBD device stays primary.
      ...(resources.some(({ text }) => DRBD.test(splitResource(text).script)) && { proofs: "hard" }),
      members: withEarlyServer(members),
    });
  }
  if (draft.failback === undefined && groups.length > 0)
    draft.assumptions.push("failback: immediate, as heartbeat acted without auto_failback");
  return groups;
}
