/** `leasehold keys revoke`. It needs a daemon, and no authority. It claims only what it has checked (K8). */
import { existsSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { type ListedKey, OF_NODE } from "../../api/keymessages.ts";
import type { ClusterClient } from "../../client/cluster.ts";
import { readSettings } from "../../configuration/node.ts";
import { LeaseholdError } from "../../errors.ts";
import { describeKey, describeKeysIn } from "../../identity/identity.ts";
import { type Where, withCluster } from "../connect.ts";
import { print, requester } from "../output.ts";
import { requireOwnCluster } from "./authority.ts";
import { neverListed } from "./list.ts";

type Options = Where & {
  readonly json?: boolean;
  readonly older?: boolean;
  readonly unlisted?: boolean;
  readonly node?: boolean;
};

/** Before a client's name, says that it is not the name of a directory. */
const OF_CLIENT = "client:";

export function revokeKey(given: string, options: Options): Promise<void> {
  return withCluster(options, (cluster) =>
    options.node || given.startsWith(OF_NODE)
      ? revokeNode(cluster, given.replace(OF_NODE, ""), options)
      : revokeClient(cluster, given, options),
  );
}

/** Returns the record that results. */
async function revoke(cluster: ClusterClient, name: string, { older }: Options) {
  const action = older ? "revoke-older" : "revoke";
  const { keys } = await cluster.changeKey({ action, name, serial: "", may: [], by: requester() });
  return keys.find((key) => key.name === name);
}

async function revokeClient(cluster: ClusterClient, given: string, options: Options): Promise<void> {
  const shown = given.includes("/") ? clientIn(given, options) : null;
  const name = shown?.name ?? given.replace(OF_CLIENT, "");
  const { keys } = await cluster.listKeys();
  const record = keys.find((key) => key.name === name);
  const listed = record === undefined || neverListed(record) ? undefined : record;
  const unchecked = shown === null && listed === undefined;
  const meant = keys.find(
    (key) => given === `client-${key.name}` || key.serials.includes(given.toUpperCase()),
  );
  if (unchecked && meant !== undefined && !meant.name.startsWith(OF_NODE))
    throw new LeaseholdError(
      "not-found",
      `nothing was revoked; that key has the name ${meant.name}: leasehold keys revoke ${meant.name}`,
    );
  if (unchecked) checkUnlisted(given, record !== undefined || options.unlisted === true);
  if (options.older) checkKept(name, listed, shown?.serial, options);

  const after = await revoke(cluster, name, options);
  if (options.json) return print(JSON.stringify(after));
  const [kept] = after?.serials ?? [];
  if (unchecked) {
    print(
      `The name ${name} is revoked. The cluster knows no key of that name, so a mistyped name has ended ` +
        "nothing. To be sure, give the key's directory: leasehold keys revoke ./DIR",
    );
    print(`That does not cover a machine's key. For that: leasehold keys revoke ${name} --node`);
  } else if (kept === undefined) print(`Every key of the client ${name} is revoked.`);
  else if (shown !== null) print(`Every key of the client ${name} is revoked, except the one in ${given}.`);
  else {
    print(`Every key of the client ${name} is revoked, except the last that was listed: serial ${kept}.`);
    print(`A later key that was made without a daemon is revoked too. ${renewOnline(name)}`);
  }
  if (shown?.isOwn === false && !record?.serials.includes(shown.serial))
    print(
      `Warning: ${given} may be another cluster's key, which still works. To check that, run this as root on a node.`,
    );
  await nameUnaware(cluster, null);
}

interface Shown {
  readonly name: string;
  readonly serial: string;
  /** This cluster's authority has signed it. False if that is not known. */
  readonly isOwn: boolean;
}

function clientIn(path: string, where: Where): Shown {
  if (!existsSync(path))
    throw new LeaseholdError("not-found", `${path} does not exist, so nothing was revoked`);
  const directory = basename(path) === "node.key" ? dirname(path) : path;
  const file = statSync(directory).isDirectory() ? join(directory, "node.crt") : path;
  if (!existsSync(file))
    throw new LeaseholdError("not-found", `${directory} has no node.crt, so nothing was revoked`);
  const keys = describeKeysIn(file).flatMap(({ role, ...key }) =>
    role.type === "unknown" ? [] : { ...role, ...key },
  );
  const owners = [...new Set(keys.map(({ type, name }) => `the ${type} ${name}`))];
  if (owners.length > 1) {
    const text = `${file} has keys of ${owners.join(" and ")}, and nothing was revoked; revoke each by itself`;
    throw new LeaseholdError("invalid-argument", text);
  }
  const key = keys.at(-1);
  if (key?.type !== "client") {
    const text = `${file} has no client's key. For a machine: leasehold keys revoke NAME --node`;
    throw new LeaseholdError("invalid-argument", text);
  }
  return { ...key, isOwn: requireOwnCluster(where, key.certificate, `the key in ${file}`) };
}

/** A mistyped name must not look like a revocation. */
function checkUnlisted(given: string, meant: boolean): void {
  const inside = /^client-(.+)/.exec(given)?.[1];
  if (/\.(crt|cer|pem|der)$/.test(given) && existsSync(given))
    throw new LeaseholdError(
      "not-found",
      `no key ${given} is listed. For the file of that name, write ./${given}`,
    );
  if (inside !== undefined) {
    throw new LeaseholdError(
      "not-found",
      `no key ${given} is listed. The key in a directory ${given} has the name ${inside}: leasehold keys ` +
        `revoke ${inside} --unlisted. If the key itself has the name ${given}, write ${OF_CLIENT}${given}`,
    );
  }
  if (meant) return;
  throw new LeaseholdError(
    "not-found",
    `no key ${given} is listed. For a client's key that was made without a daemon, as by \`leasehold init\`, ` +
      `give its directory as ./DIR, or add --unlisted. For a node: leasehold node remove ${given}. ` +
      "For a machine that was never added: --node",
  );
}

const renewOnline = (name: string): string =>
  `To list a new key: leasehold keys renew ${name}, with --endpoint or --socket if --out is the directory of \`init\``;

/** `--older` keeps the last listed key. After a renewal without a daemon, that is the old one. */
function checkKept(
  name: string,
  listed: ListedKey | undefined,
  wanted: string | undefined,
  options: Options,
) {
  const refuse = (why: string) =>
    new LeaseholdError("refused", `nothing was revoked, because ${why}. ${renewOnline(name)}`);
  if (listed === undefined) throw refuse(`no key ${name} is listed that could stay`);
  const { serials, onlyThese } = listed;
  if (wanted !== undefined && wanted !== serials.at(-1))
    throw refuse(`the key in that directory is not the last listed key of ${name}, and would be revoked`);
  if (wanted === undefined && serials.length === 1 && !onlyThese && !options.unlisted) {
    throw refuse(
      `no renewal of ${name} is listed. Its first key, serial ${serials[0]}, would stay, and one that was ` +
        "renewed without a daemon would end. If you want that, add --unlisted",
    );
  }
}

async function revokeNode(cluster: ClusterClient, node: string, options: Options): Promise<void> {
  const after = await revoke(cluster, OF_NODE + node, options);
  if (options.json) return print(JSON.stringify(after));
  if (options.older) print(`Every key of ${node} that is older than the one in use is revoked.`);
  else
    print(`Every key of a machine with exactly the name ${node} is revoked, and no node can get that name.`);
  if (options.older && (serialOnDisk(node, options) ?? after?.serials[0]) !== after?.serials[0]) {
    print(
      `Warning: ${node} has not loaded its renewed key, so the key before that one still works. ` +
        `Run \`leasehold restart ${node}\`, and then this command again.`,
    );
  }
  print("Such a key came with the heartbeat key. Replace that too: leasehold keys rotate");
  if (!options.older)
    print("A machine that has run `leasehold join` may also have the authority; see security.md.");
  await nameUnaware(cluster, node);
}

/** Null unless this machine is that node. */
function serialOnDisk(name: string, { config, endpoint }: Where): string | null {
  if (endpoint !== undefined || !existsSync(config)) return null;
  const { node, secrets } = readSettings(config);
  return node === name ? describeKey(secrets).serial : null;
}

/** Names those that still accept a revoked key (K4). `node` is its machine, or null for a client's key. */
export async function nameUnaware(cluster: ClusterClient, node: string | null): Promise<void> {
  if (node !== null) {
    print(
      `Clients accept the revoked keys of ${node} until they start with a new list in their key directory: ` +
        "leasehold keys list --revoked-nodes > list && cat list > DIR/revoked-nodes",
    );
  }
  // The revocation may have ended this command's own key, so a failure here is no error.
  const { members } = await cluster.status().catch(() => ({ members: [] }));
  const until = "It accepts the key until it has caught up with a leader.";
  for (const { name, alive, session, noStream } of members)
    if ((!alive || session !== "open" || noStream) && name !== node)
      print(`Warning: ${name} ${alive ? "may not have this change" : "is not heard"}. ${until}`);
}
