/** What becomes of each resource of haresources. */
import { ADDRESS_SCRIPT, placeAddress, readFloating } from "./addresses.ts";
import { type Draft, entryOf } from "./draft.ts";
import { better, impossible, type Judgement, needless, taken } from "./report.ts";
import { type splitResource, wordsOf } from "./syntax.ts";

type Resource = ReturnType<typeof splitResource>;
export type Member = Readonly<Record<string, unknown>>;
export type Translation = Judgement & { readonly member?: Member };

/** heartbeat's scripts that only called the OCF agent of the same name, and the parameters that they set. */
const AGENTS: Readonly<Record<string, string>> = {
  apache: "configfile",
  AudibleAlarm: "nodelist",
  db2: "instance",
  Delay: "startdelay stopdelay",
  ids: "informixdir informixserver onconfig",
  IPsrcaddr: "ipaddress",
  LinuxSCSI: "scsi",
  LVM: "volgrpname",
  MailTo: "email subject",
  oracle: "sid home user",
  oralsnr: "sid home user listener",
  portblock: "protocol portno action",
  Raid1: "raidconf raiddev",
  WinPopup: "hostfile",
  Xinetd: "service",
};
const OBSOLETE = /^(ServeRAID|ICP|WAS)$/;
export const DRBD = /^(drbddisk|drbdupper|datadisk)$/;
const NFS_SERVER = /^(nfs|nfs-?server|nfs-kernel-server)$/;
const NFS_PARTS = /^(nfs-?lock|nfs-common|killnfsd|rpcidmapd|statd|portmap|rpcbind)$/;
const UNIT_FOLDERS = ["/etc/systemd/system", "/lib/systemd/system", "/usr/lib/systemd/system"];

/** `group` has all resources of the line. */
export function translate(draft: Draft, resource: Resource, group: readonly Resource[]): Translation {
  const { script, args } = resource;
  if (ADDRESS_SCRIPT.test(script)) return address(draft, args, group);
  if (script === "Filesystem") return filesystem(args);
  if (script === "SendArp") return needless("every floating address is announced");
  if (
    script === "IPsrcaddr" &&
    group.some((each) => ADDRESS_SCRIPT.test(each.script) && ipOf(each) === args[0])
  )
    return better(`source: true of ${args[0]}`);
  if (script === "OCF")
    return impossible("its parameters are in a shell file; add an ocf member with params");
  if (OBSOLETE.test(script))
    return impossible(
      `it drives a discontinued product; if you still have it, add {ocf: heartbeat:${script}}`,
    );
  const mount = group.find((each) => each.script === "Filesystem" && isDisk(each.args))?.args[1];
  if (mount !== undefined && group.some((each) => NFS_SERVER.test(each.script))) {
    if (NFS_PARTS.test(script)) return needless("the nfs member runs the server's helpers");
    const why = `nfs: serves /etc/exports, keeps its locks on ${mount} and starts before the addresses`;
    if (NFS_SERVER.test(script)) return { ...better(why), member: { nfs: mount } };
  }
  const names = entryOf(AGENTS, script);
  return names === undefined ? service(draft, resource) : agent(resource, wordsOf(names));
}

const ipOf = ({ args }: Resource): string | undefined => readFloating(args)?.ip;
const isDisk = ([, , type = "", options = ""]: readonly string[]): boolean =>
  !/^(nfs4?|cifs|smbfs|tmpfs|none)$/.test(type) && !/(^|,)(ro|bind)(,|$)/.test(options);

function address(draft: Draft, args: readonly string[], group: readonly Resource[]): Translation {
  const floating = readFloating(args);
  if (floating === null) return impossible("expected an IP address, then /mask, /interface and /broadcast");
  const { address, notes } = placeAddress(draft, floating);
  const source = group.some((each) => each.script === "IPsrcaddr" && ipOf(each) === floating.ip);
  return {
    ...taken([`address: ${address}`, ...notes].join("; ")),
    member: { address, ...(source && { source }) },
  };
}

function filesystem([device = "", at, type, options, ...further]: readonly string[]): Translation {
  if (at === undefined || further.length > 0)
    return impossible("expected device, directory, type and options");
  const subject = device.replace(/^-L/, "LABEL=").replace(/^-U/, "UUID=");
  const unstable = /^\/dev\/(sd|hd|vd|nvme)/.test(device)
    ? "; prefer its lasting name in /dev/disk/by-id"
    : "";
  return {
    ...better(`filesystem: mounted only when the last holder is proven to have stopped${unstable}`),
    member: { filesystem: subject, at, ...(type && { type }), ...(options && { options }) },
  };
}

function agent({ script, args }: Resource, names: readonly string[]): Translation {
  const values = script === "AudibleAlarm" ? [args.join(" ")] : args;
  if (values.length > names.length) return impossible(`expected at most ${names.join(", ")}`);
  const params = Object.fromEntries(values.map((value, at) => [names[at], value]));
  if (script === "Delay") {
    // The agent's own defaults would also delay every check.
    params.startdelay ??= "10";
    params.stopdelay ??= params.startdelay;
    params.mondelay = "0";
  }
  const seconds = (delay: string): string => `${Number(delay) + 10}s`;
  const times = script === "Delay" && {
    startTimeout: seconds(params.startdelay),
    stopTimeout: seconds(params.stopdelay),
  };
  const what = script === "MailTo" ? "sends a notice at each takeover" : "is now monitored too";
  return {
    ...taken(`ocf: heartbeat:${script} from resource-agents ${what}; its group needs hard proofs`),
    member: { ocf: `heartbeat:${script}`, ...(Object.keys(params).length > 0 && { params }), ...times },
  };
}

/** Looks in resource.d first, as heartbeat did. */
function service({ around, local }: Draft, { script, args }: Resource): Translation {
  if (script.includes(":"))
    return impossible("heartbeat took this for a script's name; arguments need :: before them");
  if (!/^\w[\w.+-]*$/.test(script)) return impossible("expected an address or the name of a script");
  const own =
    around.find(`resource.d/${script}`) ?? (DRBD.test(script) ? `/etc/ha.d/resource.d/${script}` : null);
  const member = { lsb: own ?? script, ...(args.length > 0 && { args }) };
  if (own !== null)
    return { ...taken(`lsb: every node needs ${own}, with a status action that works`), member };
  const unit = `${script}.service`;
  if (local !== undefined && args.length === 0 && UNIT_FOLDERS.some((at) => around.find(`${at}/${unit}`)))
    return { ...better(`unit: ${unit}, which this machine has`), member: { unit } };
  const path = `/etc/init.d/${script}`;
  const found = around.find(path) !== null;
  return { ...taken(`lsb: every node needs ${path}${found ? "" : ", which this machine lacks"}`), member };
}
