/** Creates a fence device from its entry in the document. */
import { isDeepStrictEqual } from "node:util";
import { whyCopied } from "../../consensus/ledger/copiedoutlets.ts";
import type { RemoteDeviceSpec } from "../../consensus/ledger/devices.ts";
import type { ClusterDocument, FenceDeviceSpec } from "../../consensus/ledger/types.ts";
import type { InspectableDevice } from "../port.ts";
import { agentDriver } from "./agent.ts";
import { deviceOf } from "./driver.ts";
import { createLabDevice } from "./lab.ts";
import { wtiDriver } from "./wti.ts";

/** Shots, scheduled queries and operators' requests must share one queue for each device. */
const opened = new Map<string, { readonly spec: FenceDeviceSpec; readonly device: InspectableDevice }>();

/** Does not connect: each request opens its own connection. */
export function openDevice(spec: FenceDeviceSpec): InspectableDevice {
  const known = opened.get(spec.name);
  if (known !== undefined && isDeepStrictEqual(known.spec, spec)) return known.device;
  const device = create(spec);
  opened.set(spec.name, { spec, device });
  return device;
}

/** The same, unless the document gives the device an outlet that could prove nothing. Then each request fails. */
export function openDeviceOf(document: ClusterDocument, spec: FenceDeviceSpec): InspectableDevice {
  const why = whyCopied(document, spec.name);
  if (why === null) return openDevice(spec);
  const refuse = () => Promise.reject(new Error(`it ${why}`));
  return deviceOf(spec.name, { switch: refuse, read: refuse });
}

function create(spec: FenceDeviceSpec): InspectableDevice {
  switch (spec.type) {
    case "lab":
      return createLabDevice(spec);
    case "wti":
      return deviceOf(spec.name, { ...wtiDriver(spec), advice: adviceOn(spec) });
    default:
      return deviceOf(spec.name, { ...agentDriver(spec), advice: adviceOn(spec) });
  }
}

const SPEAKS_SNMP = /snmp$|fence_(emerson|ibmblade|intelmodular|ipdu|lindypdu)$/;

/** A BMC's closed UDP port is as silent as a dead BMC, and so is SNMP with a wrong community. */
function adviceOn({
  type,
  agent = "",
  address = "the device",
  port = 623,
  options = {},
}: RemoteDeviceSpec): string {
  const ipmi = type === "ipmi" ? `, and that it serves IPMI over LAN on UDP port ${port}` : "";
  const snmp = SPEAKS_SNMP.test(agent) ? ", and that the SNMP version and the community are right" : "";
  const cipher =
    /\/.*ipmi/.test(agent) || "lanplus" in options ? ", and whether it needs options: {cipher: 3}" : "";
  const reached = `check that ${address} has power and can be reached from this node${ipmi}${snmp}${cipher}`;
  return `${reached}. If it is only slow, raise its timeout`;
}
