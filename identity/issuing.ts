/** Issues keys for nodes and clients in the directory that `leasehold init` wrote, beside `authority/`. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { HeartbeatKey } from "../consensus/transport/packet.ts";
import { LeaseholdError } from "../errors.ts";
import {
  type Authority,
  loadAuthority,
  makeAuthority,
  makeClientCertificate,
  makeHeartbeatKey,
  makeNodeCertificate,
} from "./authority.ts";
import { formatHeartbeatKeys, parseHeartbeatKeys, writeIdentity } from "./identity.ts";
import { loadSecretFile, writeSecretFile } from "./secrets.ts";

export interface Issuer {
  readonly directory: string;
  readonly authority: Authority;
}

const AUTHORITY = "authority";
const HEARTBEAT = "heartbeat.key";

export const authorityIn = (directory: string): string => join(directory, AUTHORITY);
export const hasAuthority = (directory: string): boolean =>
  existsSync(join(authorityIn(directory), "ca.key"));

/** A new authority, and the heartbeat key of its nodes. Throws `invalid-argument` when there is one already. */
export async function makeIssuer(directory: string): Promise<Issuer> {
  const authority = await makeAuthority(authorityIn(directory));
  writeSecretFile(join(authorityIn(directory), HEARTBEAT), formatHeartbeatKeys([makeHeartbeatKey()]));
  return { directory, authority };
}

/** Throws `invalid-argument` if the directory has no authority. */
export function openIssuer(directory: string): Issuer {
  if (!hasAuthority(directory)) {
    throw new LeaseholdError(
      "invalid-argument",
      `${authorityIn(directory)}: no authority is here; expected the directory that \`leasehold init\` wrote (--out)`,
    );
  }
  return { directory, authority: loadAuthority(authorityIn(directory)) };
}

/** Writes a node's keys to a new directory and returns its path. */
export async function issueNode(
  { directory, authority }: Issuer,
  name: string,
  addresses: readonly string[],
): Promise<string> {
  const made = free(join(directory, name));
  const heartbeatKeys = heartbeatKeysIn(directory);
  const certified = await makeNodeCertificate(authority, name, addresses);
  writeIdentity(made, { ca: authority.certificate, certified, heartbeatKeys });
  return made;
}

/** Like `issueNode`, for a client. A client gets no heartbeat key. */
export async function issueClient({ directory, authority }: Issuer, name: string): Promise<string> {
  const made = free(join(directory, `client-${name}`));
  const certified = await makeClientCertificate(authority, name);
  writeIdentity(made, { ca: authority.certificate, certified, heartbeatKeys: [] });
  return made;
}

/** Returns the path. Throws if it exists. */
export function free(directory: string): string {
  if (!existsSync(directory)) return directory;
  throw new LeaseholdError(
    "invalid-argument",
    `${directory} exists already, and its keys stay as they are; move it away first if they are to be made anew`,
  );
}

/** Finds the shared keys in `authority/`, or in a node's directory, where an earlier release kept them. */
function heartbeatKeysIn(directory: string): HeartbeatKey[] {
  const places = [authorityIn(directory), ...readdirSync(directory).map((name) => join(directory, name))];
  const file = places.map((place) => join(place, HEARTBEAT)).find((path) => existsSync(path));
  if (file !== undefined) return parseHeartbeatKeys(loadSecretFile(file), file);
  throw new LeaseholdError(
    "invalid-argument",
    `${join(authorityIn(directory), HEARTBEAT)} is missing; ` +
      `copy it from any node: ${HEARTBEAT} in its secrets directory`,
  );
}
