/** What the source of each fence agent shows about its "off" (R8). docs/fence-agents.md has the same table. Pure. */

/** The functions of `strict.py`. */
export type Amendment =
  | "alom"
  | "apc"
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
  /** It does so with the amendment, with `settle`, or without that option. */
  | {
      readonly type: "conditional";
      readonly amendment?: Amendment;
      readonly settles?: true;
      readonly without?: { readonly option: string; readonly why: string };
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
  ["aliyun aws azure_arm bladecenter docker drac5 eps hds_cb hpblade", { type: "true" }],
  ["ibm_powervs ibm_vpc ilo ilo2 ilo_moonshot ironic ldom netio openstack powerman", { type: "true" }],
  ["raritan rsa rsb xenapi", { type: "true" }],
  ["amt_ws eaton_ssh epsr2 hetzner_cloud shelly_gen2", { type: "true" }],
  ["idrac ilo3 ilo4 ilo5 imm ipmilan ipmilanplus", { type: "true", amendment: "ipmi" }],

  ["alom", amended("alom")],
  ["apc", amended("apc")],
  ["cdu", amended("cdu")],
  ["eaton_snmp lindypdu", amended("snmp_names")],
  ["drac", amended("drac")],
  ["apc_snmp emerson ibmblade intelmodular ipdu tripplite_snmp", amended("snmp")],
  ["pve", amended("pve")],
  ["redfish", amended("redfish")],
  ["virsh", amended("virsh")],
  ["vmware_rest vmware_vcloud", amended("vmware")],
  ["wti", amended("wti")],
  ["sbd", { type: "conditional", amendment: "sbd", settles: true }],
  [
    "gce",
    {
      type: "conditional",
      without: { option: "baremetalsolution", why: "makes the agent invent the status" },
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
