/** Puts the routes of floating addresses into the kernel, and hears when they may have been removed. */

import { isDeepStrictEqual } from "node:util";
import { addressBytes, familyOf } from "../kernel/ipv6.ts";
import {
  attribute,
  buildMessage,
  type NetlinkMessage,
  type NetlinkSocket,
  NLM_F_REQUEST,
  openNetlink,
  parseAttributes,
  parseMessages,
} from "../kernel/netlink.ts";
import { addressIn, familyByte, tolerating } from "../kernel/routefields.ts";
import {
  addRoute,
  deleteRoute,
  listRoutes,
  PROTOCOL_KERNEL,
  ROUTE_EVENTS,
  type Route,
  RTM_DELROUTE,
  RTM_NEWROUTE,
} from "../kernel/routes.ts";
import { addRule, deleteRule, listRules, RTM_NEWRULE, RULE_EVENTS } from "../kernel/rules.ts";
import { type Watch, watchReadable } from "../kernel/syscalls.ts";
import type { Cidr } from "../port.ts";
import { NO_ROUTES, PROTOCOL, type RoutePlan } from "./routeplan.ts";

/** Adds what is missing, and returns how much that was. Throws KernelError. */
export function install(socket: NetlinkSocket, { routes, exceptions, rules }: RoutePlan, ip: string): number {
  const steps = [
    ...rules.map((rule) => () => addRule(socket, rule)),
    ...routes.map((route) => () => addRoute(socket, route, "prepend")),
  ];
  const added = steps.filter((step) => tolerating(["EEXIST"], step)).length;
  for (const route of exceptions) {
    if (sourceFor(socket, route.destination) === ip)
      tolerating(["EEXIST"], () => addRoute(socket, route, "prepend"));
  }
  return added;
}

/** The source address of a new connection to the host, as `ip route get` shows it. */
function sourceFor(socket: NetlinkSocket, { ip, prefix }: Cidr): string | null {
  const RTM_GETROUTE = 26;
  const what = `looking up the route to ${ip}`;
  const header = Buffer.concat([Buffer.from([familyByte(familyOf(ip)), prefix])], 12);
  const question = Buffer.concat([header, attribute(1, addressBytes(ip))]);
  socket.send(buildMessage(RTM_GETROUTE, NLM_F_REQUEST, socket.nextSequence(), question), what);
  const [answer] = parseMessages(socket.receive(what) ?? Buffer.alloc(0));
  if (answer?.type !== RTM_NEWROUTE) return null;
  return addressIn(parseAttributes(answer.body.subarray(header.length)).get(7), familyOf(ip));
}

/** Removes what `plan` has and `kept` has not, except shared routes. Absent already: fine. Throws KernelError. */
export function uninstall(
  socket: NetlinkSocket,
  plan: RoutePlan,
  kept = NO_ROUTES,
  isShared: (route: Route) => boolean = () => false,
): void {
  const without = <T>(all: readonly T[], others: readonly T[]): T[] =>
    all.filter((each) => !others.some((other) => isDeepStrictEqual(each, other)));
  for (const route of [...without(plan.routes, kept.routes), ...without(plan.exceptions, kept.exceptions)]) {
    if (isShared(route)) continue;
    // A request without a source may first hit another address's route that has one. The watch restores that.
    while (tolerating(["ESRCH", "ENODEV"], () => deleteRoute(socket, route)) && !route.source);
  }
  for (const rule of without(plan.rules, kept.rules)) tolerating(["ENOENT"], () => deleteRule(socket, rule));
}

/** Removes the routes and rules of all floating addresses. Throws KernelError. */
export function uninstallAll(socket: NetlinkSocket): void {
  const rules = listRules(socket).filter(({ protocol }) => protocol === PROTOCOL);
  // Rules come first and go last. Without any, a router is spared the listing of its tables.
  if (rules.length === 0) return;
  uninstall(socket, {
    rules,
    exceptions: [],
    routes: listRoutes(socket).filter(({ protocol }) => protocol === PROTOCOL),
  });
}

/** `ifup` and DHCP clients make several changes in a row. */
const SETTLE_MS = 20;
const LINK_EVENTS = 0x1;
/** RTNLGRP_IPV4_NETCONF, which reports changes of rp_filter. */
const SETTING_EVENTS = 1 << 23;
const NLM_F_REPLACE = 0x100;

/** IPv4 routes vanish without an event when their link or subnet goes, so the return of those counts too. */
function matters({ type, flags, body }: NetlinkMessage): boolean {
  if (type === RTM_DELROUTE) return body[5] === PROTOCOL;
  if (type === RTM_NEWROUTE) return body[5] === PROTOCOL_KERNEL || (flags & NLM_F_REPLACE) !== 0;
  return type !== RTM_NEWRULE;
}

/** Calls back shortly after changes of links, their settings, routes and rules. Throws KernelError. */
export function watchRouting(changed: () => void): Watch {
  const what = "the kernel's route events";
  const socket = openNetlink(0, LINK_EVENTS | SETTING_EVENTS | ROUTE_EVENTS | RULE_EVENTS, what);
  let timer: NodeJS.Timeout | null = null;
  const soon = (): void => {
    timer ??= setTimeout(() => {
      timer = null;
      changed();
    }, SETTLE_MS).unref();
  };
  const watch = watchReadable(socket.fd, true, () => {
    try {
      for (let i = 0; i < 64; i++) {
        const datagram = socket.receive(what);
        if (datagram === null) return;
        if (timer === null && parseMessages(datagram).some(matters)) soon();
      }
    } catch {
      soon(); // events were lost
    }
  });
  return {
    close() {
      if (timer !== null) clearTimeout(timer);
      watch.close();
      socket.close();
    },
  };
}
