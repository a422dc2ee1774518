/** Turns the options of a floating address into what the machine thread needs. Pure. */
import { macOf } from "../consensus/ledger/addressoptions.ts";
import { isAddress } from "../consensus/ledger/subnet.ts";
import type { AddressMember, ClusterDocument, MemberSpec } from "../consensus/ledger/types.ts";
import type { AddressSetup } from "../network/port.ts";
import type { GroupContext } from "./localgroup.ts";

/** Returns the action itself for a plain address. `refreshes`: the neighbours are pinged too. */
export function withSetup<Action>(
  action: Action,
  { options }: AddressMember,
  { document }: GroupContext,
  refreshes = false,
): Action {
  if (options === undefined) return action;
  const { mac, routes = [], source = false, refresh = [] } = options;
  const setup: AddressSetup = {
    mac: mac?.address ?? null,
    macIsChosen: mac?.origin === "given" || mac?.origin === "insisted",
    routes,
    source,
    exempt: source && document !== null ? clusterHosts(document) : [],
    refresh: refreshes ? refresh : [],
  };
  return { ...action, setup };
}

/** Link-local addresses need no route, and a device's host name gets none. */
const clusterHosts = ({ nodes, arbitration, devices = [] }: ClusterDocument): string[] =>
  [
    ...nodes.flatMap(({ addresses }) => addresses),
    ...(arbitration?.targets ?? []),
    ...devices.flatMap((device) => (device.type === "lab" ? [] : (device.address ?? []))),
  ].filter((ip) => isAddress({ ip, prefix: 32 }) && !/^fe[89ab]/.test(ip));

/** Whether the gate covers the address's MAC address, if it has one (E2). */
export function isMacGated(spec: AddressMember, context: GroupContext): boolean {
  const mac = macOf(spec);
  return mac === undefined || context.managed(mac);
}

export const optionsDiffer = (a: MemberSpec | null, b: MemberSpec | null): boolean =>
  a?.type === "address" && b?.type === "address" && JSON.stringify(a.options) !== JSON.stringify(b.options);
