/** `leasehold keys add` and `keys renew`. They run where the authority is: on a node, or where `init` ran. */
import { X509Certificate } from "node:crypto";
import { accessSync, constants, existsSync, mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import type { ChangeKeyRequest } from "../../api/keymessages.ts";
import { formatRevokedNodes } from "../../api/revokednodes.ts";
import { ALL, altNamesOf, checkRights, rightsIn } from "../../api/rights.ts";
import { A_NAME, NAME } from "../../configuration/fieldreader.ts";
import { readSettings } from "../../configuration/node.ts";
import { LeaseholdError } from "../../errors.ts";
import { type Authority, type CertifiedKey, makeClientCertificate } from "../../identity/authority.ts";
import { describeKey, writeIdentity, writeRevokedNodes } from "../../identity/identity.ts";
import { free, hasAuthority, issueNode, openIssuer } from "../../identity/issuing.ts";
import { expiryOf, renewNode, replaceKey } from "../../identity/renewal.ts";
import { loadPublicFile } from "../../identity/secrets.ts";
import { type Where, withCluster } from "../connect.ts";
import { print, requester } from "../output.ts";
import { requireOwnCluster } from "./authority.ts";
import { day, fetchKeys } from "./list.ts";

export interface IssueOptions extends Where {
  readonly out: string;
  readonly may?: readonly string[];
  readonly client?: boolean;
  readonly json?: boolean;
}

const invalid = (text: string): LeaseholdError => new LeaseholdError("invalid-argument", text);

export const clientLine = (made: string): string =>
  `${made}: for tools away from the nodes, as in leasehold --endpoint HOST:PORT --secrets DIR status`;

/** `online`: the key is to be listed in the ledger. The directory of `init` also works without any daemon. */
function findAuthority({ out, config, endpoint, socket }: IssueOptions): {
  authority: Authority;
  online: boolean;
} {
  if (hasAuthority(out) || !existsSync(config))
    return { ...openIssuer(resolve(out)), online: endpoint !== undefined || socket !== undefined };
  const { secrets } = readSettings(config);
  if (hasAuthority(secrets)) return { ...openIssuer(secrets), online: true };
  throw invalid(
    `no authority can be read in ${secrets}. Run this as root on a node that is no witness, ` +
      "or name the directory that `leasehold init` wrote with --out",
  );
}

export async function addKey(name: string, addresses: string[], options: IssueOptions): Promise<void> {
  if (options.client !== true && options.may === undefined) return addNodeKey(name, addresses, options);
  if (addresses.length > 0) {
    throw invalid(
      `a client needs no addresses, and each right its own --may; "${addresses[0]}" is left over`,
    );
  }
  const may = checkRights(options.may ?? [ALL]);
  const { authority, online } = findAuthority(options);
  const directory = free(resolve(options.out, `client-${name}`));
  const certified = await makeClientCertificate(authority, name, altNamesOf(may));
  const revoked = online ? await register({ action: "add", name, may }, certified, options) : null;
  writeIdentity(directory, { ca: authority.certificate, certified, heartbeatKeys: [] });
  if (revoked !== null) writeRevokedNodes(directory, revoked);
  if (options.json) return print(JSON.stringify({ name, type: "client", directory, may, listed: online }));
  print(clientLine(directory));
  print(`It may: ${may.join(", ")}.`);
  if (may.includes("steer")) print("Daemons of version 0.5.0 do not know steer, and grant nothing for it.");
  if (!online && !may.includes(ALL)) print("Daemons older than version 0.5.0 give every key all rights.");
}

async function addNodeKey(
  name: string,
  addresses: string[],
  { out, json, config }: IssueOptions,
): Promise<void> {
  // Fails early on a name that `leasehold node add` would refuse.
  if (!NAME.test(name)) throw invalid(`expected ${A_NAME}, not "${name}"`);
  if (!hasAuthority(out) && existsSync(config)) {
    throw invalid(
      `for a client, say what it may do: leasehold keys add ${name} --may look. For a machine: ` +
        `leasehold node invite ${name}, or --out with the directory that \`leasehold init\` wrote`,
    );
  }
  const directory = await issueNode(openIssuer(resolve(out)), name, addresses);
  if (json) return print(JSON.stringify({ name, type: "node", directory }));
  print(`${directory}: copy to ${name}, as its secrets directory`);
  print(
    `then add it, on any node of the cluster: leasehold node add ${name} ${addresses.join(" ") || "ADDRESS..."}`,
  );
}

/** Comes before the key is written, so that a refusal leaves no working key behind. Returns the revoked nodes. */
async function register(
  change: Pick<ChangeKeyRequest, "action" | "name" | "may">,
  { certificate }: Pick<CertifiedKey, "certificate">,
  options: IssueOptions,
): Promise<string> {
  requireOwnCluster(options, certificate, `the authority in ${options.out}`);
  mkdirSync(options.out, { recursive: true });
  accessSync(options.out, constants.W_OK);
  const serial = new X509Certificate(certificate).serialNumber;
  let revoked = "";
  await withCluster(options, async (cluster) => {
    revoked = formatRevokedNodes(await cluster.changeKey({ ...change, serial, by: requester() }));
  });
  return revoked;
}

/** The renewal may take its rights from this, and the key's user may have put any certificate there. */
function certificateOf(name: string, directory: string, authority: Authority): X509Certificate {
  const { role, certificate } = describeKey(directory);
  const old = new X509Certificate(certificate);
  const isOurs =
    loadPublicFile(join(directory, "ca.crt")).trim() === authority.certificate.trim() &&
    old.verify(new X509Certificate(authority.certificate).publicKey);
  if (!isOurs) throw invalid(`${directory} belongs to another cluster; choose another --out`);
  if (role.type !== "client" || role.name !== name)
    throw invalid(`${directory} has the certificate of another key than ${name}; choose another --out`);
  return old;
}

/** A client gets a second key with the same rights, so that it can switch without a gap. */
export async function renewKey(name: string | undefined, options: IssueOptions): Promise<void> {
  const { authority, online } = findAuthority(options);
  if (name === undefined) return renewOwnKey(authority, options);
  const directory = resolve(options.out, `client-${name}`);
  const old = existsSync(join(directory, "node.crt")) ? certificateOf(name, directory, authority) : null;
  const listed = online ? (await fetchKeys(options)).find((key) => key.name === name) : undefined;
  const may = listed?.may ?? (old === null ? null : rightsIn(old.subjectAltName));
  if (may === null && existsSync(options.config) && readSettings(options.config).node === name)
    return renewOwnKey(authority, options);
  if (listed?.serials.length === 0) {
    const text = `no valid key ${name} is left: it is revoked. For a new one: leasehold keys add ${name} --may RIGHT`;
    throw new LeaseholdError("not-found", text);
  }
  if (may === null) {
    const text = `no valid key ${name} is listed or in ${directory}. For a node, run \`leasehold keys renew\` on it`;
    throw new LeaseholdError("not-found", text);
  }
  const certified = await makeClientCertificate(authority, name, altNamesOf(checkRights(may)));
  // The list then shows that the new key has an older one (K8).
  if (online && listed === undefined && old !== null)
    await register({ action: "renew", name, may }, { certificate: old.toString() }, options);
  const revoked = online ? await register({ action: "renew", name, may }, certified, options) : null;
  if (old === null) writeIdentity(directory, { ca: authority.certificate, certified, heartbeatKeys: [] });
  else replaceKey(directory, certified);
  if (revoked !== null) writeRevokedNodes(directory, revoked);
  if (options.json) return print(JSON.stringify({ name, type: "client", directory, may, listed: online }));
  const { serialNumber } = new X509Certificate(certified.certificate);
  print(`${directory}: the new key of ${name}, serial ${serialNumber}. It may: ${may.join(", ")}.`);
  if (online)
    return print(`When its users have it, end the old one: leasehold keys revoke ${directory} --older`);
  print(
    `Warning: the cluster was not told. Any revocation of ${name}, earlier or later, ends this key, even ` +
      "with --older. To replace a leaked key, renew again with --endpoint or --socket.",
  );
}

async function renewOwnKey(authority: Authority, { config, json }: IssueOptions): Promise<void> {
  const { node, secrets } = readSettings(config);
  const until = expiryOf(await renewNode(secrets, authority, Date.now()));
  if (json) print(JSON.stringify({ name: node, type: "node", directory: secrets, until }));
  else print(`${node} has a new key, valid until ${day(until)}. To use it now: leasehold restart ${node}`);
  if (!json) print(`Then, to end its earlier keys: leasehold keys revoke ${node} --node --older`);
}
