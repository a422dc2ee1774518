/** Turns the fields of a device into its agent's parameters, and checks them against the metadata. Pure. */

import { ONLY_OUTLET, type RemoteDeviceSpec, type ShortForm } from "../../../consensus/ledger/devices.ts";
import { FIXED_NAME } from "../../../consensus/ledger/disks.ts";
import { KNOWN_AGENTS, refusalOf } from "./known.ts";
import type { Metadata, Parameter } from "./metadata.ts";

interface Preset {
  readonly agent: string;
  /** A version of the agent that lacks one of these does not need it. */
  readonly options?: Readonly<Record<string, string>>;
}
const PRESETS: Readonly<Record<ShortForm, Preset>> = {
  // The status is read back anyway, so the agent need not sleep for two seconds after a command.
  ipmi: { agent: "fence_ipmilan", options: { lanplus: "1", power_wait: "0" } },
  redfish: { agent: "fence_redfish" },
  // The agent's own ssh_options ask for SSH 1, which no ssh speaks any more.
  apc: { agent: "fence_apc", options: { ssh_options: "-e none" } },
  virsh: { agent: "fence_virsh" },
  // The agent needs this or pve_node, though its metadata does not say so. It also follows a migration.
  proxmox: { agent: "fence_pve", options: { pve_node_auto: "1" } },
};

export const presetOf = ({ type, agent = "" }: RemoteDeviceSpec): Preset =>
  type === "agent" || type === "wti" ? { agent } : PRESETS[type];

/** The fields that stand for parameters, with the parameter's name of today and its old one. */
const FIELDS = {
  address: ["ip", "ipaddr"],
  port: ["ipport"],
  user: ["username", "login"],
  "password-file": ["password", "passwd"],
} as const;

/** These paste the address into a URL, where one of IPv6 needs brackets. So it does for SNMP. */
const BUILD_URLS = ["fence_redfish", "fence_pve", "fence_vmware_rest", "fence_vmware_vcloud"];

const SET_BY_OUTLET = "is set from the outlet in a node's power";
const RESERVED = new Map([
  ["action", "is set for each request"],
  ["plug", SET_BY_OUTLET],
  ["port", SET_BY_OUTLET],
  ["delay", "makes every shot late, and is not needed: Leasehold decides which node fires first"],
  ["help", "makes the agent do nothing"],
  ["version", "makes the agent do nothing"],
  ["network_fencing", "would let a machine that still writes to its disks count as off (R8)"],
  ["missing_as_off", "would let a misspelt outlet count as off (R8)"],
  ...["verbose", "verbose_level", "debug", "debug_file"].map(
    (name) => [name, "makes the agent log its dialogue, which can hold the password"] as const,
  ),
]);

export interface Setting {
  /** Its place in the device's entry. */
  readonly field: readonly string[];
  readonly name: string;
  /** Of a secret: the path of its file. */
  readonly value: string;
  readonly secret: boolean;
}
export interface Objection {
  readonly field: readonly string[];
  readonly text: string;
}

export function settingsOf(spec: RemoteDeviceSpec, { name: agent, parameters }: Metadata): Setting[] {
  const namesHost = (spec.options?.pve_node ?? spec.options?.nodename) !== undefined;
  const preset = Object.entries(presetOf(spec).options ?? {}).filter(
    ([name]) => parameters.has(name) && !(namesHost && name === "pve_node_auto"),
  );
  const isSnmp = parameters.has("snmp_version");
  const needsBrackets = (isSnmp || BUILD_URLS.includes(agent)) && spec.address?.includes(":") === true;
  const short = (field: keyof typeof FIELDS, value: string | number | undefined): Setting[] => {
    const name = FIELDS[field].find((each) => parameters.has(each)) ?? FIELDS[field][0];
    return value === undefined
      ? []
      : [{ field: [field], name, value: String(value), secret: field === "password-file" }];
  };
  const listed = (field: string, values: Readonly<Record<string, string>> = {}): Setting[] =>
    Object.entries(values).map(([name, value]) => ({
      field: [field, name],
      name,
      value,
      secret: field === "secret-files",
    }));
  return [
    ...short("address", needsBrackets ? `${isSnmp ? "udp6:" : ""}[${spec.address}]` : spec.address),
    ...short("port", spec.port),
    ...short("user", spec.user),
    ...short("password-file", spec.passwordFile),
    ...listed("options", { ...Object.fromEntries(preset), ...spec.options }),
    ...listed("secret-files", spec.secretFiles),
  ];
}

export const isYes = (value: string): boolean => /^(?:1|yes|on|true)$/i.test(value);

/** The parameter that names the outlet. Undefined if the agent switches one machine, whatever the outlet. */
export function plugOf(spec: RemoteDeviceSpec, { parameters }: Metadata): Parameter | undefined {
  const isBmc = parameters.has("port_as_ip");
  if (isBmc && !isYes(spec.options?.port_as_ip ?? "")) return undefined;
  return parameters.get("plug") ?? parameters.get("port");
}

/** The resolver reads 010 as 8, which is another device. */
export function objectionsToAddress({ address = "" }: RemoteDeviceSpec): Objection[] {
  return isOctal(address)
    ? [{ field: ["address"], text: "would be read as octal; write it without leading zeros" }]
    : [];
}

const isOctal = (text: string): boolean =>
  /^[\d.]+$/.test(text) && text.split(".").some((part) => part[0] === "0" && Number(part) > 7);

/** These put the outlet into an OID as it is written. */
const BUILDS_OID = /^fence_(emerson|ibmblade|intelmodular)$/;

/** Why the agent cannot be used so. `outlets`: those that the document's nodes have on this device. */
export function objectionsTo(
  spec: RemoteDeviceSpec,
  metadata: Metadata,
  outlets: readonly string[],
): Objection[] {
  const unfit = whyNoProof(spec, metadata);
  if (unfit !== null) return [{ field: ["agent"], text: `${metadata.name} ${unfit}` }];
  const found = objectionsToAddress(spec);
  if (metadata.name === "fence_cdu" && (outlets.some((each) => each.includes(":")) || spec.options?.switch))
    found.push({
      field: [],
      text: "fence_cdu ignores the unit; write only the outlet's name, and make that unique",
    });
  if (spec.options?.uuid !== undefined && outlets.length > 1)
    found.push({
      field: ["options", "uuid"],
      text: "would replace every outlet; write it as each node's outlet",
    });
  const octal = BUILDS_OID.test(metadata.name) ? outlets.find(isOctal) : undefined;
  if (octal !== undefined)
    found.push({
      field: [],
      text: `${metadata.name} would read the outlet ${octal} as octal; write it without leading zeros`,
    });
  const separator = spec.options?.plug_separator;
  if (separator && outlets.some((each) => each.includes(separator)))
    found.push({
      field: ["options", "plug_separator"],
      text: "makes some agents switch only the first outlet (R8); leave it out, and list each in the node's power",
    });
  const finding = KNOWN_AGENTS.get(metadata.name);
  const needs = finding?.type === "conditional" ? finding.needsOne : undefined;
  if (needs && !/^[^,]+$/.test(spec.options?.[needs.option] ?? ""))
    found.push({
      field: ["options"],
      text: `needs exactly one ${needs.option}, or the agent ${needs.otherwise} (R8); write a device for each`,
    });
  const onlyPort = finding?.type === "conditional" ? finding.onlyPort : undefined;
  for (const { field, name, value } of onlyPort ? settingsOf(spec, metadata) : [])
    if (name === "ipport" && Number(value) !== onlyPort)
      found.push({
        field,
        text: `is ignored by ${metadata.name}, which would switch the device at port ${onlyPort} (R8); use that port`,
      });
  const given = new Map<string, string>();
  for (const setting of settingsOf(spec, metadata)) {
    const { field, name } = setting;
    const current = metadata.parameters.get(name)?.current ?? name;
    const text = given.has(current) ? `is set by ${given.get(current)} already` : whyWrong(setting, metadata);
    if (text !== null) found.push({ field, text });
    given.set(current, field.join("."));
  }
  for (const { name, current, required, default: usual, description } of metadata.parameters.values()) {
    if (!required || usual !== null || name !== current || given.has(name) || RESERVED.has(name)) continue;
    const short = Object.entries(FIELDS).find(([, names]) => names.some((each) => each === name))?.[0];
    found.push({
      field: short === undefined ? ["options", name] : [short],
      text: `is missing; ${metadata.name} needs it: "${description}"`,
    });
  }
  const plug = plugOf(spec, metadata);
  if (plug === undefined && outlets.length > 1)
    found.push({ field: [], text: `${metadata.name} switches one machine; give each node its own device` });
  if (plug?.required === true && outlets.includes(ONLY_OUTLET))
    found.push({
      field: [],
      text: `${metadata.name} needs an outlet in each node's power: "${plug.description}"`,
    });
  return found;
}

/** Further names that mean one disk on every machine: by multipath, LVM, iSCSI and AoE. */
const SHARED_NAME = /^\/dev\/(mapper\/3[\da-f]{16}|disk\/by-(id\/dm-uuid-LVM-|path\/ip-)|etherd\/)/;

function whyNoProof(
  { settle, options }: RemoteDeviceSpec,
  { name, actions, isolates }: Metadata,
): string | null {
  const finding = KNOWN_AGENTS.get(name);
  if (finding?.type === "false") return refusalOf(name);
  const lacking = ["off", "status"].find((action) => !actions.includes(action));
  if (lacking !== undefined)
    return `has no action "${lacking}", so it proves no stop (R8); use another agent`;
  if (isolates)
    return "cuts a machine off and leaves it running, which proves no stop (R8); use a power agent";
  if (finding?.type === "conditional" && finding.settles && settle === undefined)
    return "reads as off before the machine has stopped (R8); set settle to the msgwait of `sbd dump`, such as 10s";
  const disks = name === "fence_sbd" ? (options?.devices?.match(/[^,\s]+/g) ?? []) : [];
  const vague = disks.find((disk) => !FIXED_NAME.test(disk) && !SHARED_NAME.test(disk));
  if (vague !== undefined)
    return (
      `could write to another disk than its target reads, because ${vague} may differ on each machine (R8); ` +
      "name that disk by an id of its own, as /dev/disk/by-id/wwn-… or virtio-…"
    );
  return null;
}

function whyWrong({ name, value, secret }: Setting, metadata: Metadata): string | null {
  const parameter = metadata.parameters.get(name);
  const reserved = RESERVED.get(parameter?.current ?? name);
  if (reserved !== undefined) return `${reserved}; leave it out`;
  const finding = KNOWN_AGENTS.get(metadata.name);
  if (finding?.type === "conditional" && finding.without?.option === name)
    return `${finding.without.why} (R8); leave it out`;
  if (parameter?.current === "use_sudo" && isYes(value) && metadata.parameters.has("ipmitool_path"))
    return "would keep the password from ipmitool, and the daemon is root anyway; leave it out";
  if (name === "switch" && value !== "1" && metadata.name === "fence_eaton_snmp")
    return "is ignored by this agent, which would switch the first unit; give that unit an address of its own";
  if (name === "privlvl" && /^(user|callback)$/i.test(value))
    return "lets the BMC read the power and not switch it; use an account with operator or administrator";
  if (parameter === undefined) {
    const names = new Set([...metadata.parameters.values()].map(({ current }) => current));
    const known = [...names].filter((each) => !RESERVED.has(each)).join(", ");
    return `${metadata.name} has no parameter ${name}; it has ${known}`;
  }
  const expected = secret ? null : unmetBy(value, parameter);
  return expected === null
    ? null
    : `expected ${expected}, not "${value}"; ${metadata.name} says: "${parameter.description}"`;
}

function unmetBy(value: string, { type, choices }: Parameter): string | null {
  if (type === "boolean") return isYes(value) || /^(?:0|no|off|false)$/i.test(value) ? null : "true or false";
  if (type === "integer") return /^-?\d+$/.test(value) ? null : "a whole number";
  if (type === "second") return /^\d+$/.test(value) ? null : "a whole number of seconds";
  const fits = choices.length === 0 || choices.some((choice) => choice.toLowerCase() === value.toLowerCase());
  return fits ? null : choices.join(" or ");
}
