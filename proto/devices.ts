/** Fence devices: wire <-> core types. */
import type { FenceDeviceSpec } from "../consensus/ledger/devices.ts";
import type { leasehold } from "./generated/leasehold.js";
import { duration, enumeration, name } from "./wire.ts";

const deviceType = enumeration<FenceDeviceSpec["type"]>("fence device type", {
  lab: 1,
  agent: 2,
  wti: 3,
  ipmi: 4,
  redfish: 5,
  apc: 6,
  virsh: 7,
  proxmox: 8,
});

const parametersToWire = (values: Readonly<Record<string, string>> = {}) =>
  Object.entries(values).map(([key, value]) => ({ key, value }));
const parametersFromWire = (wire: readonly leasehold.v1.LedgerFenceDevice.Parameter.$Properties[]) =>
  Object.fromEntries(wire.map(({ key, value }) => [key ?? "", value ?? ""]));

export function deviceToWire(device: FenceDeviceSpec): leasehold.v1.LedgerFenceDevice.$Properties {
  const common = {
    name: name(device.name, "a fence device's name"),
    type: deviceType.toWire(device.type),
    bound: duration(device.bound, "a fence device's bound"),
    timeout: duration(device.timeout, "a fence device's timeout"),
  };
  if (device.type === "lab") return { ...common, socket: device.socket };
  return {
    ...device,
    ...common,
    options: parametersToWire(device.options),
    secretFiles: parametersToWire(device.secretFiles),
  };
}

export function deviceFromWire(wire: leasehold.v1.LedgerFenceDevice): FenceDeviceSpec {
  const { agent, address, port, user, passwordFile, options, secretFiles, settle, socket } = wire;
  const type = deviceType.fromWire(wire.type);
  const named = name(wire.name, "a fence device's name");
  const bound = duration(wire.bound, "a fence device's bound");
  const timeout = duration(wire.timeout, "a fence device's timeout");
  if (type === "lab") return { name: named, type, socket, bound, timeout };
  return {
    name: named,
    type,
    ...(agent !== "" && { agent }),
    ...(address !== "" && { address }),
    ...(port !== 0 && { port }),
    ...(user !== "" && { user }),
    ...(passwordFile !== "" && { passwordFile }),
    ...(options.length > 0 && { options: parametersFromWire(options) }),
    ...(secretFiles.length > 0 && { secretFiles: parametersFromWire(secretFiles) }),
    bound,
    timeout,
    ...(settle !== 0 && { settle: duration(settle, "a fence device's settle time") }),
  };
}
