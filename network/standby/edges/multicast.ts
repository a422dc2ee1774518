/**
 * Joins on a standby the multicast groups that programs have joined on its primary. Linux then delivers the
 * groups' packets to those programs, whichever interface they named, unless they have turned off IP_MULTICAST_ALL.
 */
import { readFileSync } from "node:fs";
import { addressBytes, addressText } from "../../kernel/ipv6.ts";
import { AF_INET, AF_INET6, closeSocket, openSocket, SOCK_DGRAM, setOption } from "../../kernel/syscalls.ts";

export interface Membership {
  readonly index: number;
  readonly group: string;
}

/** The kernel joins these by itself. */
const AUTOMATIC = /^(224\.0\.0\.1|ff0[125]::[12]|ff02::1:ff[0-9a-f]{2}:[0-9a-f]+)$/;

/** Reads the text of /proc/net/igmp or igmp6. Never throws. */
export function parseMemberships(table: string): Membership[] {
  const found: Membership[] = [];
  let index = 0;
  for (const line of table.split("\n")) {
    index = Number(/^\d{1,9}\b/.exec(line)?.[0] ?? index);
    const [four, six] = [/^\t+([0-9A-F]{8}) /.exec(line)?.[1], /^\d+ +\S+ +([0-9a-f]{32}) /.exec(line)?.[1]];
    if (four !== undefined) found.push({ index, group: addressText(Buffer.from(four, "hex").reverse()) });
    if (six !== undefined) found.push({ index, group: addressText(Buffer.from(six, "hex")) });
  }
  return found.filter(({ group }) => !AUTOMATIC.test(group));
}

export const listMemberships = (): Membership[] =>
  ["igmp", "igmp6"].flatMap((file) => {
    try {
      return parseMemberships(readFileSync(`/proc/thread-self/net/${file}`, "utf8"));
    } catch {
      return []; // a kernel without this family
    }
  });

/** One socket for each group, because the kernel limits a socket to 20. They end with the daemon. */
export class JoinedGroups {
  readonly #sockets = new Map<string, number>();

  /** Joins exactly these. Throws KernelError. */
  set(memberships: readonly Membership[]): void {
    const wanted = new Map(memberships.map((each) => [`${each.index} ${each.group}`, each]));
    for (const [key, fd] of this.#sockets) {
      if (wanted.delete(key)) continue;
      closeSocket(fd);
      this.#sockets.delete(key);
    }
    for (const [key, { index, group }] of wanted) {
      const bytes = addressBytes(group);
      // struct ip_mreqn for IP_ADD_MEMBERSHIP, or struct ipv6_mreq for IPV6_JOIN_GROUP
      const [domain, level, option, size] =
        bytes.length === 4 ? [AF_INET, 0, 35, 12] : [AF_INET6, 41, 20, 20];
      const request = Buffer.concat([bytes], size);
      request.writeUInt32LE(index, size - 4);
      const fd = openSocket(domain, SOCK_DGRAM, 0, `a socket for the multicast group ${group}`);
      this.#sockets.set(key, fd);
      setOption(fd, level, option, request, `the membership in ${group}`);
    }
  }
}
