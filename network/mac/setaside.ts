/** Prepares the interfaces that the node file names under `macTakeover`. */
import { messageOf } from "../../errors.ts";
import { changeLink, findLink, type LinkDetails, setMac } from "../kernel/linkcontrol.ts";
import type { NetlinkSocket } from "../kernel/netlink.ts";
import { listAddresses, openRoute } from "../kernel/rtnetlink.ts";
import type { MacTakeover } from "../port.ts";
import { parseMark } from "./marks.ts";
import { makeQuiet } from "./settings.ts";

/** Why the interface cannot do what the node file says; null if it can. */
export function takeoverFault(
  socket: NetlinkSocket,
  { card, dedicated }: MacTakeover,
  link: LinkDetails | null,
): string | null {
  if (link === null) return `there is no interface "${card}" on this machine`;
  if (!link.ethernet) return `${card} is no Ethernet interface`;
  const [own] = dedicated && parseMark(link.alias) === null ? listAddresses(socket, card) : [];
  return own === undefined
    ? null
    : `${card} has the address ${own.ip}; remove it, or name ${card} under cards too`;
}

/** Returns the problems, and changes nothing. */
export const checkTakeovers = (takeovers: readonly MacTakeover[]): string[] =>
  forEach(takeovers, takeoverFault);

/**
 * Takes each floating factory MAC address off its interface (E5). Brings each dedicated interface up without
 * traffic, so that a takeover need not wait for the link. Returns the problems.
 */
export const setAside = (takeovers: readonly MacTakeover[]): string[] =>
  forEach(takeovers, (socket, takeover, link) => {
    // A running daemon uses it under a lease.
    if (link !== null && parseMark(link.alias) !== null) return null;
    if (link?.mac === takeover.mac) setMac(socket, link, takeover.substitute);
    const fault = takeoverFault(socket, takeover, link);
    if (link === null || fault !== null || !takeover.dedicated) return fault;
    makeQuiet(link.name);
    changeLink(socket, link, { up: true });
    return null;
  });

/** Call once in a process, before its gate is armed. The result outlasts a restart of the machine thread. */
export function withGatedIndexes(takeovers: readonly MacTakeover[]): MacTakeover[] {
  const socket = openRoute();
  try {
    return takeovers.map((each) => ({ ...each, gatedIndex: findLink(socket, each.card)?.index }));
  } finally {
    socket.close();
  }
}

function forEach(takeovers: readonly MacTakeover[], act: typeof takeoverFault): string[] {
  const problems = takeovers.flatMap((takeover) => {
    const socket = openRoute();
    try {
      return act(socket, takeover, findLink(socket, takeover.card)) ?? [];
    } catch (error) {
      return messageOf(error);
    } finally {
      socket.close();
    }
  });
  return problems.map((problem) => `macTakeover: ${problem}`);
}
