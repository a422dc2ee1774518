/** The ordered parts of a group: addresses, commands, systemd units. */

import { RESOURCE_KINDS, type ResourceKind } from "../consensus/ledger/resources.ts";
import type { CommandMember, MemberSpec, UnitMember } from "../consensus/ledger/types.ts";
import { type Address, parseAddress, parseCidr, unfloatable } from "./addresses.ts";
import { ADDRESS_OPTIONS, type OptionsContext, readAddressOptions } from "./addressoptions.ts";
import { readCheck } from "./checks.ts";
import { readCommandLine } from "./commandline.ts";
import {
  A_NAME,
  type FieldLocation,
  type FieldReader,
  type Fields,
  isGiven,
  NAME,
  UniqueValues,
} from "./fieldreader.ts";
import { RESOURCE_SYNTAX, readMonitor } from "./resources.ts";
import { MEMBERS_MAX, type SharedAddresses } from "./sharing.ts";
import { inExportOrder } from "./storage.ts";

/** What the members of all groups are checked against. */
export interface MemberReadContext extends OptionsContext {
  /** Complains when some node cannot carry the address. */
  checkReach(at: FieldLocation, text: string, address: Address, prefix: number): void;
  readonly shared: SharedAddresses;
}

export const DEFAULTS = {
  startTimeout: 30_000,
  stopTimeout: 10_000,
  restarts: { limit: 3, window: 60_000 },
} as const;

const TIMES = ["startTimeout", "stopTimeout", "restarts"] as const;
/** The fields of a group that stand for its members when there is no list of them. */
export const SHORTHAND = [
  "address",
  "command",
  "environment",
  "check",
  ...TIMES,
  ...ADDRESS_OPTIONS,
] as const;
const MEMBER = [
  "name",
  "address",
  "command",
  "environment",
  "unit",
  "check",
  ...TIMES,
  ...ADDRESS_OPTIONS,
] as const;
const RESOURCE = ["name", "monitor", "check", ...TIMES] as const;
const A_MEMBER = "a member: an address, a command or a unit";

/** A member whose name is not final yet. */
interface Unnamed {
  readonly given: string | null;
  readonly defaultName: string;
  readonly named: (name: string) => MemberSpec;
}

/** Returns a group's members in order, or null after reporting a problem. */
export function readMembers(
  reading: FieldReader,
  group: Fields,
  owner: string,
  context: MemberReadContext,
): MemberSpec[] | null {
  const members = group("members");
  if (!isGiven(members)) return readShorthand(reading, group, owner, context);
  for (const name of SHORTHAND) {
    if (isGiven(group(name))) reading.complain(group(name), "belongs inside a member when members is given");
  }
  const items = reading.items(members, "a list of members", 1, MEMBERS_MAX);
  if (items === null) return null;
  const names = new Set<string>();
  const read = items.map((at) => readMember(reading, at, owner, names, context));
  const named = withNames(read, names);
  return named && inExportOrder(reading, members, named);
}

function readShorthand(reading: FieldReader, group: Fields, owner: string, context: MemberReadContext) {
  const read: (Unnamed | null)[] = [];
  if (isGiven(group("address"))) read.push(readAddress(reading, group, null, owner, context));
  else {
    for (const at of ADDRESS_OPTIONS.map(group).filter(isGiven))
      reading.complain(at, "applies only to an address");
  }
  if (isGiven(group("command"))) {
    read.push(readCommand(reading, group, null));
  } else {
    for (const name of ["environment", ...TIMES]) {
      if (isGiven(group(name))) reading.complain(group(name), "applies only to a command");
    }
    if (read.length === 0)
      return reading.wrong(group("members"), "a list of members: addresses, commands, units");
  }
  // The check belongs to the command if there is one, and otherwise to the address.
  read.push(checked(reading, read.pop() ?? null, group("check")));
  return withNames(read, new Set());
}

function checked(reading: FieldReader, member: Unnamed | null, at: FieldLocation): Unnamed | null {
  if (!isGiven(at)) return member;
  const check = readCheck(reading, at);
  if (member === null || check === null) return null;
  return { ...member, named: (name) => ({ ...member.named(name), check }) };
}

function withNames(read: readonly (Unnamed | null)[], names: Set<string>): MemberSpec[] | null {
  const members: MemberSpec[] = [];
  for (const member of read) {
    if (member === null) continue;
    members.push(member.named(member.given ?? freeName(member.defaultName, names)));
  }
  return members.length === read.length ? members : null;
}

/** Returns the first of NAME, NAME-2, NAME-3, ... that no member of the group has. */
function freeName(defaultName: string, names: Set<string>): string {
  let name = defaultName;
  for (let i = 2; names.has(name); i++) {
    const end = `-${i}`;
    name = `${defaultName.slice(0, 32 - end.length)}${end}`;
  }
  names.add(name);
  return name;
}

function readMember(
  reading: FieldReader,
  at: FieldLocation,
  owner: string,
  names: Set<string>,
  context: MemberReadContext,
): Unnamed | null {
  const kind = RESOURCE_KINDS.find((each) => at.value instanceof Map && at.value.has(each));
  const known =
    kind === undefined
      ? [...MEMBER, ...RESOURCE_KINDS]
      : [kind, ...RESOURCE_SYNTAX[kind].fields, ...RESOURCE];
  const fields = reading.fields(at, A_MEMBER, known);
  if (fields === null) return null;
  let given: string | null = null;
  if (isGiven(fields("name"))) {
    given = reading.text(fields("name"), A_NAME, (text) => NAME.test(text));
    if (given !== null && names.has(given)) {
      reading.complain(fields("name"), `${given} is already used by another member of ${owner}`);
    } else if (given !== null) names.add(given);
  }
  if (kind !== undefined)
    return checked(reading, readResource(reading, fields, kind, given, owner, context), fields("check"));
  const types = (["address", "command", "unit"] as const).filter((type) => isGiven(fields(type)));
  const [type] = types;
  if (type === undefined || types.length > 1) {
    const has = types.length === 0 ? "is none of them" : `is ${types.join(" and ")} at once`;
    reading.complain(at, `expected ${A_MEMBER}; this one ${has}`);
    return null;
  }
  for (const name of INAPPLICABLE[type]) {
    if (isGiven(fields(name))) reading.complain(fields(name), `does not apply to ${ARTICLED[type]}`);
  }
  return checked(reading, readBody(reading, fields, type, given, owner, context), fields("check"));
}

function readBody(
  reading: FieldReader,
  fields: Fields,
  type: keyof typeof ARTICLED,
  given: string | null,
  owner: string,
  context: MemberReadContext,
): Unnamed | null {
  switch (type) {
    case "address":
      return readAddress(reading, fields, given, owner, context);
    case "command":
      return readCommand(reading, fields, given);
    case "unit":
      return readUnit(reading, fields, given, owner, context);
  }
}

const INAPPLICABLE = {
  address: ["environment", ...TIMES],
  command: ADDRESS_OPTIONS,
  unit: ["environment", ...ADDRESS_OPTIONS],
} as const;
const ARTICLED = { address: "an address", command: "a command", unit: "a unit" } as const;

function readAddress(
  reading: FieldReader,
  fields: Fields,
  given: string | null,
  owner: string,
  context: MemberReadContext,
): Unnamed | null {
  const { shared, checkReach } = context;
  const at = fields("address");
  const expected = "an address with its prefix length, such as 10.0.0.100/24 or fd00::100/64";
  const text = reading.text(at, expected, (written) => parseCidr(written) !== null);
  const cidr = text === null ? null : parseCidr(text);
  const address = cidr === null ? null : parseAddress(cidr.ip);
  if (cidr === null || address === null) return null;
  const why = unfloatable(address, cidr.prefix);
  if (why !== null) {
    reading.complain(at, `${text} ${why}; expected an address that one machine can have`);
    return null;
  }
  // A shared address repeats its options, which the first group has claimed.
  const claims = shared.take(cidr.ip, owner, at) ? new UniqueValues(reading) : context.claims;
  checkReach(at, `${cidr.ip}/${cidr.prefix}`, address, cidr.prefix);
  const options = readAddressOptions(reading, fields, cidr, owner, { ...context, claims });
  return {
    given,
    defaultName: "ip",
    named: (name) => ({ type: "address", name, ...cidr, ...(options && { options }) }),
  };
}

type ServiceTiming = Pick<UnitMember, (typeof TIMES)[number]>;

function readTimes(
  reading: FieldReader,
  fields: Fields,
  defaults: ServiceTiming = DEFAULTS,
): ServiceTiming | null {
  const startTimeout = reading.duration(fields("startTimeout"), 1, defaults.startTimeout);
  const stopTimeout = reading.duration(fields("stopTimeout"), 1, defaults.stopTimeout);
  const at = fields("restarts");
  let restarts: ServiceTiming["restarts"] | null = defaults.restarts;
  if (isGiven(at)) {
    const inner = reading.fields(at, "a map such as {limit: 3, window: 1m}", ["limit", "window"]);
    const limit = inner && reading.whole(inner("limit"), 0, 1000, defaults.restarts.limit);
    const window = inner && reading.duration(inner("window"), 1, defaults.restarts.window);
    restarts = limit === null || window === null ? null : { limit, window };
  }
  if (startTimeout === null || stopTimeout === null || restarts === null) return null;
  return { startTimeout, stopTimeout, restarts };
}

function readCommand(reading: FieldReader, fields: Fields, given: string | null): Unnamed | null {
  const command = readCommandLine(reading, fields("command"));
  const environment = readEnvironment(reading, fields("environment"));
  const times = readTimes(reading, fields);
  if (command === null || environment === null || times === null) return null;
  const member: Omit<CommandMember, "name"> = { type: "command", command, environment, ...times };
  return { given, defaultName: "service", named: (name) => ({ name, ...member }) };
}

/** Values are never repeated in a complaint: they may be secret. */
function readEnvironment(reading: FieldReader, at: FieldLocation): Record<string, string> | null {
  if (!isGiven(at)) return {};
  const entries = reading.entries(at, "a map of variables");
  if (entries === null) return null;
  let ok = true;
  const complain = (place: FieldLocation, text: string): void => {
    reading.complain(place, text);
    ok = false;
  };
  const variables = entries.map((place): [string, string] => {
    const name = String(place.key);
    if (!/^[A-Za-z_][A-Za-z0-9_]{0,254}$/.test(name) || name === "__proto__") {
      complain(place, "expected a variable's name: letters, digits and _, no digit first");
    } else if (name.startsWith("LEASEHOLD_")) {
      complain(place, "is set by Leasehold itself");
    }
    if (typeof place.value === "string" && !place.value.includes("\0")) return [name, place.value];
    complain(place, "expected text (put a number or true in quotes)");
    return [name, ""];
  });
  return ok ? Object.fromEntries(variables) : null;
}

function readResource(
  reading: FieldReader,
  fields: Fields,
  kind: ResourceKind,
  given: string | null,
  owner: string,
  { claims }: MemberReadContext,
): Unnamed | null {
  const syntax = RESOURCE_SYNTAX[kind];
  const body = syntax.read(reading, fields, owner, claims);
  const monitor = readMonitor(reading, fields("monitor"), syntax.monitor);
  const times = readTimes(reading, fields, syntax.times);
  if (body === null || monitor === null || times === null) return null;
  const defaultName = nameFrom(syntax.nameOf?.(body) ?? body.subject.replace(/^.*[:/]/, ""));
  return {
    given,
    defaultName,
    named: (name) => ({ type: "resource", name, kind, ...body, monitor, ...times }),
  };
}

const UNIT = /^[A-Za-z0-9:_.\\@-]{1,247}\.service$/;

function readUnit(
  reading: FieldReader,
  fields: Fields,
  given: string | null,
  owner: string,
  { claims }: MemberReadContext,
): Unnamed | null {
  const at = fields("unit");
  const times = readTimes(reading, fields);
  const unit = reading.text(at, "a systemd service unit such as nginx.service", (text) => UNIT.test(text));
  if (unit === null) return null;
  if (unit.startsWith("@") || unit.startsWith("-") || unit.endsWith("@.service")) {
    reading.complain(at, `${unit} is a template; expected one of its instances, such as db@main.service`);
    return null;
  }
  claims.take("unit", unit, owner, at);
  if (times === null) return null;
  return { given, defaultName: nameFrom(unit), named: (name) => ({ type: "unit", name, unit, ...times }) };
}

/** `Postgresql@15-main.service` becomes `postgresql-15-main`. */
function nameFrom(text: string): string {
  const stem = text
    .replace(/\.service$/, "")
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, "-")
    .slice(0, 33)
    .replace(/^-/, "")
    .slice(0, 32)
    .replace(/-$/, "");
  return stem === "" ? "service" : stem;
}
