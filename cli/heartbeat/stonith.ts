/** Turns `stonith` and `stonith_host` into fence devices. No message quotes a parameter. */
import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { type Draft, type DraftNode, entryOf, freeName, nodeNamed } from "./draft.ts";
import { givenFor } from "./nodes.ts";
import { better, impossible, type Judgement, taken } from "./report.ts";
import { type Directive, rowsOf, wordsOf } from "./syntax.ts";

/** Each plugin's parameters in its own order, as `stonith -n` lists them. Those after the password are optional. */
const PLUGINS: Readonly<Record<string, { readonly type: string; readonly names: string }>> = {
  wti_nps: { type: "wti", names: "ipaddr password" },
  apcmaster: { type: "apc", names: "ipaddr login password" },
  ipmilan: { type: "ipmi", names: "hostname ipaddr port auth priv login password reset_method" },
  "external/ipmi": { type: "ipmi", names: "hostname ipaddr userid passwd interface" },
};

/** The line up to the plugin. In a line that lacks a word, a later place may hold the password. */
export function shownOf({ name, options }: Directive): string {
  const head = options.slice(0, name === "stonith" ? 1 : 2);
  const plugin = head.at(-1) ?? "";
  const known =
    entryOf(PLUGINS, plugin) !== undefined || /^(external\/\w+|null|ssh|suicide|meatware)$/.test(plugin);
  return [name, ...(known ? head : []), "..."].join(" ");
}

export function stonithHost(
  { options: [from = "", plugin = "", ...values] }: Directive,
  draft: Draft,
): Judgement {
  // The first word is the node that can reach the device, not the node that it switches.
  const user = nodeNamed(draft.nodes, from);
  if (from !== "*" && user === undefined) return impossible("its first word is neither * nor a node");
  return addDevice(
    draft,
    plugin,
    values,
    draft.nodes.filter((node) => node !== user),
  );
}

export function stonithFile({ options: [plugin = "", path = ""] }: Directive, draft: Draft): Judgement {
  if (entryOf(PLUGINS, plugin) === undefined) return withoutDevice(plugin);
  const places = path === "" ? [] : [path.replace(/^\/etc\/(ha\.d|heartbeat)\//, ""), basename(path)];
  const file = places.find((place) => draft.around.find(place) !== null);
  if (file === undefined) return impossible("the file that it names is missing; copy it beside ha.cf");
  const rows = rowsOf(file, draft.around.read(file) ?? "").filter((row) => !/^\s*#/.test(row));
  return addDevice(draft, plugin, wordsOf(rows.join(" ")), draft.nodes);
}

function withoutDevice(plugin: string): Judgement {
  if (plugin === "meatware")
    return taken("a person confirms that a node is off: leasehold fence confirm NODE");
  if (/^(null|suicide|(external\/)?ssh)$/.test(plugin))
    return impossible(
      "this plugin cannot prove that a machine is off; use a power switch, a BMC or a third voter",
    );
  return impossible("this plugin is not translated; add its fence agent as a device (docs/fencing.md)");
}

function addDevice(
  draft: Draft,
  plugin: string,
  values: readonly string[],
  switched: readonly DraftNode[],
): Judgement {
  const known = entryOf(PLUGINS, plugin);
  if (known === undefined) return withoutDevice(plugin);
  const { type } = known;
  const names = wordsOf(known.names);
  const byName = values.every((value) => names.some((name) => value.startsWith(`${name}=`)));
  const get = (name: string): string | undefined =>
    byName
      ? values.find((each) => each.startsWith(`${name}=`))?.slice(name.length + 1)
      : values[names.indexOf(name)];
  const password = get("password") ?? get("passwd");
  if (!password || values.length > names.length || !/^[\w.:-]+$/.test(get("ipaddr") ?? ""))
    return impossible(`expected the parameters ${known.names}`);
  const nodes = type === "ipmi" ? [nodeNamed(draft.nodes, get("hostname") ?? "") ?? []].flat() : switched;
  if (nodes.length === 0) return impossible("it switches none of the nodes");
  // The agent asks for the level administrator, which a BMC refuses to an operator's account.
  const privilege = get("priv")?.toLowerCase() === "operator" && { privlvl: "operator" };
  const fields = {
    type,
    address: get("ipaddr"),
    port: Number(get("port")) || undefined,
    user: get("login") ?? get("userid"),
    options: type === "ipmi" && get("interface") !== "lanplus" ? { lanplus: false, ...privilege } : undefined,
  };
  const same = draft.devices.find((each) => isDeepStrictEqual(each.fields, fields));
  if (same !== undefined && same.password !== password)
    return impossible("an earlier line gives this device another password");
  const device = same?.name ?? freeName(type, draft.devices);
  if (same === undefined) draft.devices.push({ name: device, fields, password });
  for (const node of nodes.filter(({ power }) => !power.some((each) => each.device === device)))
    node.power.push(type === "ipmi" ? { device } : { device, outlet: outletOf(draft, node, type) });
  const whom = nodes.map(({ name }) => name).join(" or ");
  return better(`the device ${device} switches ${whom} off and reads that back; its password is in a file`);
}

function outletOf(draft: Draft, node: DraftNode, type: string): string {
  const [given, ...further] = givenFor(draft, "outlet", node);
  const option = `--outlet ${node.name}=NUMBER`;
  if (further.length > 0)
    draft.questions.push(`one outlet of ${node.name}; add others to the document: ${option}`);
  if (given !== undefined) return given;
  if (type === "apc") draft.questions.push(`the outlet of ${node.name} on the APC switch: ${option}`);
  else draft.assumptions.push(`the switch has a plug named ${node.host}, as heartbeat required (${option})`);
  return node.host;
}
