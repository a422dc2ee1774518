/** Compares the next process's files with what the running daemon uses. A difference would cut the node off. */

import { createHash, X509Certificate } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, isIPv6 } from "node:net";
import { join } from "node:path";
import { isSuperseded } from "../../admission/serials.ts";
import type { Ports } from "../../configuration/cluster.ts";
import type { NodeFile } from "../../configuration/node.ts";
import { LeaseholdError } from "../../errors.ts";
import type { Identity } from "../../identity/identity.ts";

/** It passes through the environment, so it has only digests of the keys. */
export interface Settings {
  readonly cluster: string;
  readonly node: string;
  readonly ports: Ports;
  /** Null unless the node works with others. One that is cut off must be able to load corrected files. */
  readonly keys: { readonly authority: string; readonly heartbeat: readonly string[] } | null;
  /** The names of the node file's interfaces. */
  readonly interfaces?: readonly string[];
  /** The floating addresses that the node holds, or the first of very many. */
  readonly held?: readonly string[];
  /** It runs a service, whose guard the next process must replace. */
  readonly guardsServices?: boolean;
  /** This node's certificates with a lesser serial number are revoked (K4). */
  readonly leastSerial?: string | undefined;
}

type Keys = Pick<Identity, "tls" | "heartbeatKeys">;

const digestOf = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex");

export const settingsOf = (file: Pick<NodeFile, "node" | "cluster">, keys: Keys | null): Settings => ({
  cluster: file.cluster.document.cluster,
  node: file.node,
  ports: file.cluster.ports,
  keys: keys && {
    authority: digestOf(new X509Certificate(keys.tls.ca).publicKey.export({ type: "spki", format: "der" })),
    heartbeat: keys.heartbeatKeys.map(({ secret }) => digestOf(secret)),
  },
});

const ALL_AT_ONCE = "or stop all daemons, change it on every node, and start them";

/** Why a daemon with the settings `own` cannot continue one with `running`, or null. */
export function differenceOf(own: Settings, running: Settings, secrets: string): string | null {
  for (const field of ["cluster", "node"] as const)
    if (own[field] !== running[field])
      return `the files have \`${field}: ${own[field]}\`, and the store is of ${running[field]}. Correct the line`;
  if (own.keys === null || running.keys === null) return null;
  const [ports, used] = [own, running].map(({ ports }) => `${ports.heartbeat} and ${ports.peer}`);
  if (ports !== used)
    return (
      `the cluster's file has the ports ${ports}, and the running daemon uses ${used}. ` +
      `Correct \`ports\`; ${ALL_AT_ONCE}`
    );
  if (own.keys.authority !== running.keys.authority)
    return (
      `${join(secrets, "ca.crt")} is of another authority than the cluster's. ` +
      `Put the old keys back; ${ALL_AT_ONCE}`
    );
  // The first key signs, and all are accepted.
  const [ours, theirs] = [own.keys.heartbeat, running.keys.heartbeat];
  if (!ours.includes(theirs[0]!) || !theirs.includes(ours[0]!))
    return (
      `${join(secrets, "heartbeat.key")} does not have the cluster's key. Copy it from another node. ` +
      "If `leasehold keys rotate` has just run, restart again"
    );
  return null;
}

/** Throws LeaseholdError "refused". `running` is undefined after 0.5.0 and before. */
export async function checkSettings(
  file: NodeFile,
  keys: Keys | null,
  running: Settings | undefined,
): Promise<void> {
  if (running === undefined) return;
  const difference = differenceOf(settingsOf(file, keys), running, file.secrets);
  if (difference !== null) throw new LeaseholdError("refused", difference);
  if (keys !== null && isSuperseded(new X509Certificate(keys.tls.cert).serialNumber, running.leastSerial))
    throw new LeaseholdError(
      "refused",
      `${join(file.secrets, "node.crt")} is revoked, as one from a backup may be. Run \`leasehold keys renew\` first`,
    );
  const { ports, document } = file.cluster;
  const changed = (["peer", "heartbeat", "api"] as const).filter((use) => ports[use] !== running.ports[use]);
  for (const address of document.nodes.find(({ name }) => name === file.node)?.addresses ?? [])
    for (const use of changed)
      if (await isTaken(address, ports[use], use))
        throw new LeaseholdError(
          "refused",
          `port ${ports[use]} of ${address} is in use. Correct \`ports.${use}\``,
        );
}

async function isTaken(address: string, port: number, use: keyof Ports): Promise<boolean> {
  const socket =
    use === "heartbeat"
      ? createSocket(isIPv6(address) ? "udp6" : "udp4").bind(port, address)
      : createServer().listen(port, address);
  try {
    await once(socket, "listening");
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EADDRINUSE";
  } finally {
    socket.close();
  }
}
