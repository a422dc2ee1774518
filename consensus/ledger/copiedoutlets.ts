/**
 * Finds an outlet that two entries for one device name, as after a copied line. This needs no agent, so it also covers
 * a cluster's first document, which passes no `apply`.
 */
import { isBmc, type RemoteDeviceSpec } from "./devices.ts";
import { MANNER, plainOutlet, USUAL_PORT } from "./outlets.ts";
import type { ClusterDocument, Outlet } from "./types.ts";

const IS_STOCK = /^((\/usr)?\/sbin\/)?fence_\w+$/;
/** These switch one machine, whatever the outlet. */
const OF_BMC = /fence_(ipmilan(plus)?|i?drac|ilo\d?(_ssh)?|imm|redfish|amt(_ws)?|rs[ab]|alom)$/;

/** An address has several spellings, and one of IPv6 may stand for one of IPv4. */
function hostOf(written: string): string {
  const url = /^\d[\dxa-f.]*$/i.test(written) ? `http://${written}` : `x://[${written}]`;
  const host = URL.parse(url)?.hostname ?? written.toLowerCase();
  const [, high, low] = /^\[::ffff:(\w+):(\w+)\]$/.exec(host) ?? [];
  const halves = high && low ? [high, low].map((half) => Number.parseInt(half, 16)) : null;
  return halves?.flatMap((half) => [half >> 8, half & 255]).join(".") ?? host;
}

/** The further options of `fence-agents` that choose no machine. A site's own agent may use such a name otherwise. */
const STOCK_MANNER = new RegExp(
  `^(${[
    "inet[46]_only|stonith_status_sleep|quiet|verbose(_level)?|debug(_file)?|(plug_)?separator|(use_)?sudo",
    "passw(or)?d(_script)?|identity_file|community|hexadecimal_kg|notls|tls[\\w.]+|cacert|secure|(cmd|command)_prompt",
    "(ssh|telnet|sudo|ipmitool|snmp[a-z]+|gnutlscli|powerman|sbd|openstack)_path|(api|drac|ribcl|hmc)_version",
    "pve_node(_auto)?|nodename|vmtype|redfish_uri|page|filter|boot_option",
  ].join("|")})$`,
);

/** As ipmitool reads it. */
const targetOf = (value: string): number => Number(value.replace(/^0(?=\d)/, "0o"));

/** A BMC may take a system's path with a last slash, and in any case. */
const plainChoice = (name: string, value: string): string | number =>
  name === "systems_uri"
    ? value.toLowerCase().replace(/^\/+|\/+$/g, "")
    : (name === "target" && targetOf(value)) || value;

/** The stock agents take a hyphen for an underscore. */
const optionsOf = ({ options = {} }: RemoteDeviceSpec): Record<string, string> =>
  Object.fromEntries(Object.entries(options).map(([name, value]) => [name.replaceAll("-", "_"), value]));

/** `neighbours`: the entries with the same address. */
function choosesMachine(
  [name, value]: readonly [string, string],
  { agent = "" }: RemoteDeviceSpec,
  neighbours: readonly RemoteDeviceSpec[],
): boolean {
  if (MANNER.test(name)) return false;
  if (agent !== "" && !IS_STOCK.test(agent)) return true;
  if (name === "ssh_options") return /(^|\s)-[FJp]|proxy|hostname|port[= ]/i.test(value);
  // That is the BMC itself.
  if (name === "target") return ![0, 0x20].includes(targetOf(value));
  // The first unit is the default, and only a BMC with one system works without naming it.
  if (name === "switch") return Number(value) !== 1;
  if (name === "systems_uri") return neighbours.every((each) => optionsOf(each).systems_uri !== undefined);
  return !STOCK_MANNER.test(name);
}

const addressOf = ({ address, options }: RemoteDeviceSpec) => address ?? options?.ip ?? options?.ipaddr;

/** What an outlet has in common with itself under another entry for its device. */
export function physicalKeyOf({ devices = [] }: ClusterDocument, { device, outlet }: Outlet): string {
  const spec = devices.find(({ name }) => name === device);
  if (spec === undefined || spec.type === "lab") return `${device}\n${outlet}`;
  const [{ type, agent = "", user }, options] = [spec, optionsOf(spec)];
  const address = addressOf(spec);
  const port = String(spec.port ?? options.ipport ?? "").replace(USUAL_PORT, "");
  const neighbours = devices.filter(
    (each): each is RemoteDeviceSpec =>
      each.type === type && each.port === spec.port && addressOf(each) === address,
  );
  const choices = Object.entries(options).filter((option) => choosesMachine(option, spec, neighbours));
  // A login may choose an account in a cloud, the domains of libvirt, or anything for a site's own agent.
  const isByLogin =
    address === undefined || /virsh$/.test(type + agent) || (agent !== "" && !IS_STOCK.test(agent));
  const login = isByLogin && [
    address === undefined || !IS_STOCK.test(agent) ? agent : "",
    user,
    address ?? [spec.passwordFile, spec.secretFiles],
  ];
  const hasOutlets =
    !(isBmc(spec) || OF_BMC.test(agent)) || /^(1|yes|on|true)$/i.test(options.port_as_ip ?? "");
  return JSON.stringify([
    address && hostOf(address),
    port,
    choices.map(([name, value]) => [name, plainChoice(name, value)]).sort(),
    login,
    hasOutlets && plainOutlet(outlet),
  ]);
}

/** Why the device's "off" would be a false proof, as a phrase after its name; or null. */
export function whyCopied(document: ClusterDocument, device: string): string | null {
  const all = document.nodes.flatMap(({ name: node, power = [] }) =>
    power.flatMap((level) =>
      level.map((each) => ({ node, level, ...each, key: physicalKeyOf(document, each) })),
    ),
  );
  for (const own of all.filter((each) => each.device === device)) {
    const other = all.find(
      (each) =>
        each.device !== device &&
        each.key === own.key &&
        (each.node !== own.node || each.level === own.level),
    );
    if (other !== undefined) return describeShared(own.node, other);
  }
  return null;
}

const describeShared = (node: string, other: { readonly node: string; readonly device: string }): string =>
  other.node === node
    ? `has the same outlet as ${other.device}, so a shot would leave a supply of ${node} on; correct one`
    : `has the same outlet for ${node} as ${other.device} has for ${other.node}; correct one`;
