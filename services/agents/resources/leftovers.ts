/** What stays in the kernel when the stop of a network agent, of any provider, succeeds without doing anything (X1). */
import type { Resource } from "../../port.ts";

/**
 * IPaddr2 finds no interface while the link is down. For LVS it keeps the address on lo. This takes the address, and
 * the member's `nic` and `network_namespace`, which may be empty. A `nic` that is missing may have been renamed.
 */
const DROP_ADDRESS = `{ ip \${2:+-n "$2"} -o address show \${1:+dev "\${1%%:*}"} to "$0" ||
  ip \${2:+-n "$2"} -o address show scope global to "$0"; } 2>/dev/null |
while read -r _ name _ address _; do
  [ "$name" = lo ] || ip \${2:+-n "$2"} address del "$address" dev "$name" || exit
done`;

/** An IPv6 route outlasts its source address, and Route then misses it. */
const DROP_ROUTE = `[ -z "$(ip -6 route show "$@" 2>/dev/null)" ] || ip -6 route del "$@"`;

/** The command that removes it, or null. Unless the start has succeeded, such a route may be the machine's own. */
export function removalAfterStop({ kind, subject, parameters }: Resource, wasUp: boolean): string[] | null {
  if (kind !== "ocf") return null;
  const { ip, nic = "", network_namespace: namespace = "", destination, source } = parameters;
  if (/:IPaddr2?$/.test(subject) && ip) return ["sh", "-c", DROP_ADDRESS, ip, nic, namespace];
  if (!wasUp || !subject.endsWith(":Route") || !destination || !source?.includes(":")) return null;
  const { device: dev, gateway: via, table, metric = "1024" } = parameters;
  // The metric and the protocol tell it from the machine's own route to there.
  const route = Object.entries({ to: destination, dev, via, table, metric, proto: "boot" });
  return ["sh", "-c", DROP_ROUTE, "route", ...route.flatMap(([word, value]) => (value ? [word, value] : []))];
}
