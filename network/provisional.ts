/**
 * Provisional addresses (M6). Linux walks an interface's whole list for each address that it adds, which takes
 * seconds for ten thousand. A local route makes the machine answer just the same, in constant time.
 */
import { ipText, writeIp } from "./kernel/ipv4.ts";
import { dump, findAttribute, NLM_F_CREATE, request } from "./kernel/netlink.ts";
import { tolerating, word } from "./kernel/routefields.ts";
import { LOCAL_TABLE, RTM_DELROUTE, RTM_GETROUTE, RTM_NEWROUTE } from "./kernel/routes.ts";
import { openRoute } from "./kernel/rtnetlink.ts";
import { AF_INET, setOption } from "./kernel/syscalls.ts";
import { PROTOCOL } from "./upkeep/routeplan.ts";

const [SOL_NETLINK, NETLINK_GET_STRICT_CHK] = [270, 12];
const [SCOPE_HOST, TYPE_LOCAL] = [254, 2];
const [RTA_DST, RTA_OIF] = [1, 4];
/** A route through the loopback does not depend on any link, so a local switch need not move it. */
const LOOPBACK_INDEX = 1;

/** struct rtmsg. */
const header = (prefix: number, scope: number): Buffer =>
  Buffer.from([AF_INET, prefix, 0, 0, LOCAL_TABLE, PROTOCOL, scope, TYPE_LOCAL, 0, 0, 0, 0]);

/** The request that lists them. The kernel filters by it only on a strict socket. */
export const PROVISIONAL_FILTER = header(0, 0);

/** IPv4 only. Acts in the network namespace of its construction. Methods throw KernelError. */
export class ProvisionalAddresses {
  readonly #socket = openRoute();
  readonly #route = Buffer.concat([header(32, SCOPE_HOST), word(RTA_OIF, LOOPBACK_INDEX), word(RTA_DST, 0)]);
  /** May include some that the sweeper has removed. */
  readonly #present = new Set<string>();

  /** Takes over those that an earlier thread or daemon has left. */
  constructor() {
    const what = "listing the provisional addresses";
    setOption(this.#socket.fd, SOL_NETLINK, NETLINK_GET_STRICT_CHK, 1, what);
    // A namespace without addresses has no local table.
    tolerating(["ENOENT"], () => {
      for (const { body } of dump(this.#socket, RTM_GETROUTE, PROVISIONAL_FILTER, what)) {
        const ip = findAttribute(body, PROVISIONAL_FILTER.length, RTA_DST);
        if (ip?.length === 4) this.#present.add(ipText(ip));
      }
    });
  }

  add(ip: string): void {
    this.#present.add(ip);
    tolerating(["EEXIST"], () => this.#request(RTM_NEWROUTE, NLM_F_CREATE, ip));
  }

  /** Absent already: fine. */
  remove(ip: string): void {
    if (!this.#present.has(ip)) return;
    tolerating(["ESRCH"], () => this.#request(RTM_DELROUTE, 0, ip));
    this.#present.delete(ip);
  }

  /** Removes those in `ours`. Two nodes may share a namespace. */
  removeAll(ours: () => Iterable<string>): void {
    if (this.#present.size > 0) for (const ip of ours()) this.remove(ip);
  }

  close(): void {
    this.#socket.close();
  }

  #request(type: number, flags: number, ip: string): void {
    writeIp(this.#route, this.#route.length - 4, ip);
    request(this.#socket, type, flags, this.#route, "changing the address's local route");
  }
}
