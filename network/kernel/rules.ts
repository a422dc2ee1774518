/** Policy routing rules (`ip rule`) over rtnetlink. Parsers never throw; requests throw KernelError. */
import type { Cidr } from "../port.ts";
import { addressBytes, type Family } from "./ipv6.ts";
import {
  attribute,
  attributeText,
  dump,
  listAttributes,
  type NetlinkMessage,
  type NetlinkSocket,
  NLM_F_CREATE,
  NLM_F_EXCL,
  parseAttributes,
  request,
  text,
} from "./netlink.ts";
import { addressIn, familyByte, familyIn, tolerating, word, wordIn } from "./routefields.ts";

export const RTM_NEWRULE = 32;
export const RTM_DELRULE = 33;
const RTM_GETRULE = 34;
/** The multicast groups that report changes of IPv4 and IPv6 rules. */
export const RULE_EVENTS = 0x80 | (1 << 18);
const HEADER = 12;
const FRA = { from: 2, iif: 3, priority: 6, suppress: 14, table: 15, oif: 17, protocol: 21 } as const;

export interface Rule {
  readonly family: Family;
  readonly priority: number;
  readonly table: number;
  readonly from?: Cidr | null;
  /** Marks the program that added the rule. */
  readonly protocol?: number;
  /** The table's default route does not count (`suppress_prefixlength 0`). */
  readonly withoutDefault?: boolean;
}

export interface RuleRecord extends Required<Rule> {
  /** The interfaces that the rule names with `iif` and `oif`. */
  readonly interfaces: readonly string[];
  /** The kernel's description, with the attributes that have no field here. */
  readonly body: Buffer;
}

/** Throws KernelError EEXIST if the rule exists. */
export function addRule(socket: NetlinkSocket, rule: Rule | RuleRecord): void {
  const what = `adding the routing rule ${rule.priority}`;
  request(socket, RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL, bodyOf(rule), what);
}

/** Throws KernelError ENOENT if there is no such rule. */
export function deleteRule(socket: NetlinkSocket, rule: Rule | RuleRecord): void {
  request(socket, RTM_DELRULE, 0, bodyOf(rule), `removing the routing rule ${rule.priority}`);
}

/** Empty on a kernel without policy routing. */
export function listRules(socket: NetlinkSocket): RuleRecord[] {
  let messages: NetlinkMessage[] = [];
  tolerating(["ENOTSUP", "EOPNOTSUPP"], () => {
    messages = dump(socket, RTM_GETRULE, Buffer.alloc(HEADER), "listing the routing rules");
  });
  return messages.flatMap((message) => parseRule(message) ?? []);
}

export function parseRule({ type, body }: Pick<NetlinkMessage, "type" | "body">): RuleRecord | null {
  if ((type !== RTM_NEWRULE && type !== RTM_DELRULE) || body.length < HEADER) return null;
  const family = familyIn(body);
  if (family === null) return null;
  const attributes = parseAttributes(body.subarray(HEADER));
  const ip = addressIn(attributes.get(FRA.from), family);
  return {
    family,
    priority: wordIn(attributes.get(FRA.priority)) ?? 0,
    table: wordIn(attributes.get(FRA.table)) ?? body[4]!,
    from: ip === null ? null : { ip, prefix: body[2]! },
    protocol: attributes.get(FRA.protocol)?.[0] ?? 0,
    withoutDefault: wordIn(attributes.get(FRA.suppress)) === 0,
    interfaces: [FRA.iif, FRA.oif].map((each) => attributeText(attributes.get(each))).filter(Boolean),
    body: Buffer.from(body),
  };
}

/** The same rule for interface `to` in place of `from`. */
export function ruleFor(rule: RuleRecord, from: string, to: string): RuleRecord {
  const attributes = listAttributes(rule.body.subarray(HEADER)).map(([type, value]) =>
    (type === FRA.iif || type === FRA.oif) && attributeText(value) === from
      ? text(type, to)
      : attribute(type, value),
  );
  const interfaces = rule.interfaces.map((name) => (name === from ? to : name));
  return { ...rule, interfaces, body: Buffer.concat([rule.body.subarray(0, HEADER), ...attributes]) };
}

function bodyOf(rule: Rule | RuleRecord): Buffer {
  const [INVERTED, TO_TABLE] = [0x2, 1];
  if ("body" in rule) {
    const body = Buffer.from(rule.body);
    // The other flags say that an interface or a target is missing.
    body.writeUInt32LE(body.readUInt32LE(8) & INVERTED, 8);
    return body;
  }
  const header = Buffer.alloc(HEADER);
  header[0] = familyByte(rule.family);
  header[2] = rule.from?.prefix ?? 0;
  header[7] = TO_TABLE;
  return Buffer.concat([
    header,
    word(FRA.priority, rule.priority),
    word(FRA.table, rule.table),
    ...(rule.withoutDefault ? [word(FRA.suppress, 0)] : []),
    ...(rule.from ? [attribute(FRA.from, addressBytes(rule.from.ip))] : []),
    ...(rule.protocol === undefined ? [] : [attribute(FRA.protocol, Buffer.from([rule.protocol]))]),
  ]);
}
