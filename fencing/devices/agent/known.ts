/** What the source of each fence agent shows about its "off" (R8). docs/fence-agents.md has the same table. Pure. */

/** The functions of `strict.py`. */
export type Amendment =
  | "alom"
  | "apc"
  | "aws"
  | "cdu"
  | "drac"
  | "ipmi"
  | "pve"
  | "redfish"
  | "sbd"
  | "snmp"
  | "snmp_names"
  | "virsh"
  | "vmware"
  | "wti";

export type Finding =
  /** It cuts the power, and reads only that as off. An amendment makes it work with more devices. */
  | { readonly type: "true"; readonly amendment?: Amendment }
  /** It does so with the amendment, with `settle`, without that option, or with one value of this. */
  | {
      readonly type: "conditional";
      readonly amendment?: Amendment;
      readonly settles?: true;
      readonly without?: { readonly option: string; readonly why: string };
      /** It takes another, and goes to this one all the same. */
      readonly onlyPort?: number;
      readonly needsOne?: { readonly option: string; readonly otherwise: string };
    }
  | { readonly type: "false"; readonly why: string; readonly instead?: string };

const ISOLATES = "cuts a machine off and leaves it running";
const NO_STATUS = "cannot read whether a machine is off";
const SUSPENDED = "reads a suspended machine as off";
const BMC = "type: redfish or ipmi";

const refused = (why: string, instead?: string): Finding => ({
  type: "false",
  why,
  ...(instead && { instead }),
});
const amended = (amendment: Amendment): Finding => ({ type: "conditional", amendment });

const ROWS: readonly (readonly [agents: string, finding: Finding])[] = [
  ["aliyun azure_arm bladecenter docker drac5 hds_cb hpblade", { type: "true" }],
  ["ibm_powervs ibm_vpc ilo ilo2 ilo_moonshot ironic ldom netio openstack", { type: "true" }],
  ["raritan rsa rsb xenapi", { type: "true" }],
  ["amt_ws hetzner_cloud shelly_gen2", { type: "true" }],
  ["idrac ilo3 ilo4 ilo5 imm ipmilan ipmilanplus", { type: "true", amendment: "ipmi" }],

  ["alom", amended("alom")],
  ["apc", amended("apc")],
  ["aws", amended("aws")],
  ["cdu", amended("cdu")],
  ["eaton_snmp lindypdu", amended("snmp_names")],
  ["drac", amended("drac")],
  ["apc_snmp emerson ibmblade intelmodular ipdu tripplite_snmp", amended("snmp")],
  ["pve", amended("pve")],
  ["redfish", amended("redfish")],
  ["virsh", amended("virsh")],
  ["vmware_rest vmware_vcloud", amended("vmware")],
  ["wti", amended("wti")],
  ["eaton_ssh", { type: "conditional", onlyPort: 22 }],
  ["eps epsr2", { type: "conditional", onlyPort: 80 }],
  ["sbd", { type: "conditional", amendment: "sbd", settles: true }],
  [
    "gce",
    {
      type: "conditional",
      without: { option: "baremetalsolution", why: "makes the agent invent the status" },
      needsOne: {
        option: "zone",
        otherwise: "may switch an instance of that name in another zone",
      },
    },
  ],

  [
    "aws_vpc_net brocade cisco_mds compute evacuate ifmib mpath sanbox2 scsi",
    refused(ISOLATES, "a power agent"),
  ],
  ["ack_manual heuristics_ping kdump ovh rcd_serial", refused(NO_STATUS)],
  ["amt", refused("reads a sleeping machine as off")],
  ["cisco_ucs", refused("reads a mismatched blade, and every state but on, as off", BMC)],
  ["crosslink", refused("reads a machine that answers no ping as off")],
  ["cyberpower_ssh", refused("reads outlet 10 and the later ones as outlet 1 or 2")],
  ["dummy", refused("switches nothing")],
  ["ecloud", refused("exits with the code for on, whatever it has read")],
  ["ibmz", refused("reads every state but the active one as off, also a degraded partition")],
  ["ilo3_ssh ilo4_ssh ilo5_ssh ilo_mp ilo_ssh", refused("reads an unknown or incomplete answer as off", BMC)],
  ["kubevirt", refused("reads a machine as off once its record is deleted, also while it runs")],
  ["lpar", refused('reads states such as "Error" as off')],
  ["nutanix_ahv", refused("reads a paused machine as off")],
  ["ovm", refused(SUSPENDED)],
  [
    "powerman",
    refused("passes on the word of scripts that read a saved machine as off", "the device's own agent"),
  ],
  [
    "raritan_px3",
    refused("reads a group that is partly on as off, and can give an outlet the state of the next"),
  ],
  ["rhevm", refused("reads an answer without a state as off")],
  ["skalar", refused("reads a suspended machine, and one on an unreachable host, as off")],
  ["vbox", refused("reads a saved machine as off")],
  ["virt xvm", refused("reads a domain that its host does not know as off", "type: virsh")],
  ["vmware vmware_soap", refused(SUSPENDED, "fence_vmware_rest")],
  ["zvmip", refused("reads a guest that its host does not know as off")],
];

export const KNOWN_AGENTS: ReadonlyMap<string, Finding> = new Map(
  ROWS.flatMap(([agents, finding]) => agents.split(" ").map((agent) => [`fence_${agent}`, finding] as const)),
);

/** Completes a sentence that begins with the name of a refused agent. Null for any other. */
export function refusalOf(name: string): string | null {
  const finding = KNOWN_AGENTS.get(name);
  if (finding?.type !== "false") return null;
  return `${finding.why}, which proves no stop (R8); use ${finding.instead ?? "a watchdog or another agent"}`;
}

/** For messages about an agent that the table does not answer for. `name` is that of its metadata. */
export const describeAgent = (name: string, otherwise = name): string =>
  KNOWN_AGENTS.has(name) ? `a wrapper or copy of ${name}` : otherwise;

/** How the description ends, of the agents that are refused or have a condition and can pass for a power agent. */
const DESCRIPTIONS: Readonly<Record<string, string>> = {
  alom: "for Sun ALOM",
  amt: "for AMT",
  apc: "for APC over telnet/ssh",
  apc_snmp: "for APC, Tripplite PDU over SNMP",
  aws: "for AWS (Amazon Web Services)",
  brocade: "for HP Brocade over telnet/ssh",
  cdu: "for a Sentry Switch CDU over telnet",
  cisco_mds: "for Cisco MDS",
  cisco_ucs: "for Cisco UCS",
  compute: "resurrection of OpenStack compute instances",
  crosslink: "for cross-link two-node clusters",
  cyberpower_ssh: "for CyberPower over ssh",
  drac: "for Dell DRAC IV",
  dummy: "Dummy fence agent",
  eaton_snmp: "for Eaton over SNMP",
  ecloud: "for ANS eCloud",
  emerson: "for Emerson over SNMP",
  gce: "for GCE (Google Cloud Engine)",
  ibmblade: "for IBM BladeCenter over SNMP",
  ibmz: "for IBM z LPARs",
  ifmib: "for IF MIB",
  ilo_mp: "for HP iLO MP",
  ilo_ssh: "for HP iLO over SSH",
  intelmodular: "for Intel Modular",
  ipdu: "for iPDU over SNMP",
  kubevirt: "for KubeVirt",
  lindypdu: "for Lindy over SNMP",
  lpar: "for IBM LPAR",
  mpath: "for multipath persistent reservation",
  powerman: "for Powerman",
  pve: "for the Proxmox Virtual Environment",
  raritan_px3: "for Raritan Dominion PX2 and PX3",
  redfish: "for Redfish",
  rhevm: "for RHEV-M REST API",
  sanbox2: "for QLogic SANBox2 FC switches",
  sbd: "for sbd",
  scsi: "for SCSI persistent reservation",
  skalar: "Skala-R Fence agent",
  vbox: "for VirtualBox",
  virsh: "for virsh",
  vmware: "for VMWare",
  vmware_rest: "for VMware REST API",
  vmware_soap: "for VMWare over SOAP API",
  vmware_vcloud: "for VMware vCloud Director API",
  wti: "for WTI",
  zvmip: "with z/VM Virtual Machines",
};

/** An agent takes its name from its file's, so only its description tells of a copy under another name. */
export function originalOf(name: string, description: string): string {
  const [original] = Object.entries(DESCRIPTIONS).find(([, end]) => description.endsWith(end)) ?? [];
  const kindOf = (agent: string) => KNOWN_AGENTS.get(agent)?.type;
  // Some agents are one program under several names.
  return original === undefined || kindOf(name) === kindOf(`fence_${original}`) ? name : `fence_${original}`;
}
