/** Performs a local switch. Each step can be repeated, so any daemon can finish an interrupted one (L3). */
import { messageOf } from "../../../errors.ts";
import { copyAddress, dropAddress, type WholeAddress } from "../../kernel/addresscopy.ts";
import { deleteNeighbour, type NeighbourEntry, putNeighbour } from "../../kernel/neighbourtable.ts";
import type { NetlinkSocket } from "../../kernel/netlink.ts";
import { tolerating } from "../../kernel/routefields.ts";
import {
  addRoute,
  deleteRoute,
  PROTOCOL_KERNEL,
  type RouteRecord,
  routeThrough,
} from "../../kernel/routes.ts";
import { addRule, deleteRule, type RuleRecord } from "../../kernel/rules.ts";
import { KernelError } from "../../kernel/syscalls.ts";
import { contains } from "../../upkeep/routeplan.ts";
import type { KernelTables } from "./tables.ts";

export interface Move {
  /** The index of the interface that is left. It may be gone. */
  readonly from: number;
  readonly to: { readonly name: string; readonly index: number };
  /** The node file's addresses. Only these are restored if they have vanished (L2). */
  readonly stationary: readonly WholeAddress[];
  readonly others: readonly WholeAddress[];
  readonly routes: readonly RouteRecord[];
  readonly rules: { readonly add: readonly RuleRecord[]; readonly remove: readonly RuleRecord[] };
  /** An entry without a MAC address is removed from `to`. */
  readonly neighbours: readonly NeighbourEntry[];
}

export interface MoveDeps {
  readonly socket: NetlinkSocket;
  readonly tables: Pick<KernelTables, "has" | "catchUp">;
  readonly announce: (iface: string, ip: string) => void;
  /** Called once, when the stationary addresses and the routes work on the new interface. */
  readonly onRouted: () => void;
  readonly onProblem: (text: string) => void;
}

/** Other work of the thread runs between two batches. */
const BATCH = 64;

/** Yields between batches. An address is on the new interface before it leaves the old, so no socket loses it. */
export function* performMove(move: Move, deps: MoveDeps): Generator<void, void> {
  const { from, to, stationary } = move;
  const { socket, tables } = deps;
  const attempt = attempting(deps.onProblem);
  const copy = (addresses: readonly WholeAddress[]): WholeAddress[] =>
    addresses.filter((address) => attempt(["EEXIST"], () => copyAddress(socket, address, to)));
  const announce = (addresses: readonly WholeAddress[]): void => {
    // The closed gate refuses the frames of a floating address (L1).
    for (const { ip } of addresses) attempt(["ENOBUFS"], () => deps.announce(to.name, ip));
  };
  const drop = (addresses: readonly WholeAddress[]): void => {
    for (const address of addresses) attempt(["EADDRNOTAVAIL", "ENODEV"], () => dropAddress(socket, address));
  };
  const stillThere = (addresses: readonly WholeAddress[]): WholeAddress[] => {
    tables.catchUp();
    return addresses.filter((address) => tables.has(from, address));
  };
  // The first address of an IPv4 subnet takes the others along when it is removed.
  const leads = ({ family, secondary }: WholeAddress): boolean => family === 4 && !secondary;
  const sources = new Set(move.routes.map(({ source }) => source));
  const isEarly = (address: WholeAddress, i: number): boolean => i < BATCH || sources.has(address.ip);
  const later = move.others.filter((address, i) => !isEarly(address, i));

  let copied = copy([...stationary, ...stillThere(move.others.filter(isEarly))]);
  for (const rule of move.rules.add) attempt(["EEXIST"], () => addRule(socket, rule));
  moveNeighbours(move, socket, attempt);
  moveRoutes(move, socket, attempt);
  announce(copied);
  for (const rule of move.rules.remove) attempt(["ENOENT"], () => deleteRule(socket, rule));
  deps.onRouted();
  const last: WholeAddress[] = [];
  for (;;) {
    const staysLonger = (address: WholeAddress): boolean => leads(address) || stationary.includes(address);
    last.push(...copied.filter(staysLonger));
    drop(copied.filter((address) => !staysLonger(address)));
    if (later.length === 0) break;
    yield;
    copied = copy(stillThere(later.splice(0, BATCH)));
    announce(copied);
  }
  drop(last.reverse().filter(({ index }) => index !== to.index));
}

type Attempt = (tolerated: readonly string[], act: () => void) => boolean;

/** One refused route must not keep the addresses on a dead interface. */
const attempting =
  (onProblem: MoveDeps["onProblem"]): Attempt =>
  (tolerated, act) => {
    try {
      tolerating(tolerated, act);
      return true;
    } catch (error) {
      if (!(error instanceof KernelError)) throw error;
      onProblem(messageOf(error));
      return false;
    }
  };

function moveNeighbours({ neighbours, to: { index } }: Move, socket: NetlinkSocket, attempt: Attempt): void {
  for (const { mac, ...entry } of neighbours) {
    if (mac === null) attempt(["ENOENT"], () => deleteNeighbour(socket, index, entry.ip));
    else attempt([], () => putNeighbour(socket, { ...entry, index, mac }));
  }
}

function moveRoutes({ routes, from, to, stationary }: Move, socket: NetlinkSocket, attempt: Attempt): void {
  const isDirect = ({ gateway, index }: RouteRecord): boolean => gateway === null && index !== 0;
  // If a network manager has removed the stationary address, a floating one has become the subnet's source.
  const isPromoted = ({ protocol, source, destination }: RouteRecord): boolean =>
    protocol === PROTOCOL_KERNEL &&
    source !== null &&
    !stationary.some(({ ip }) => ip === source) &&
    stationary.some(({ ip, prefix }) => prefix === destination.prefix && contains(destination, ip));
  // The kernel accepts a gateway only if a direct route leads to it.
  for (const route of [...routes.filter(isDirect), ...routes.filter((each) => !isDirect(each))]) {
    const add = (): boolean =>
      attempt(["EEXIST"], () => addRoute(socket, routeThrough(route, from, to.index), "prepend"));
    const remove = (): boolean => attempt(["ESRCH", "ENODEV", "EINVAL"], () => deleteRoute(socket, route));
    if (isPromoted(route)) remove();
    else if (!route.indexes.includes(from)) add();
    else if (route.family === 6 && route.index === 0) {
      // IPv6 would merge the copy's next hops with those of the original.
      remove();
      add();
    } else if (add() || route.protocol === PROTOCOL_KERNEL) remove();
  }
}
