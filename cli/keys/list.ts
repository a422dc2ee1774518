/** `leasehold keys list`. It needs a daemon, and no authority. */
import { existsSync } from "node:fs";
import { type ListedKey, OF_NODE } from "../../api/keymessages.ts";
import { formatRevokedNodes } from "../../api/revokednodes.ts";
import { readSettings } from "../../configuration/node.ts";
import { loadClientIdentity } from "../../identity/identity.ts";
import { hasAuthority } from "../../identity/issuing.ts";
import { expiryOf } from "../../identity/renewal.ts";
import { type Where, withCluster } from "../connect.ts";
import { print, table } from "../output.ts";

type Options = Where & {
  readonly json?: boolean;
  readonly revokedNodes?: boolean;
};

export const day = (at: number): string => new Date(at).toISOString().slice(0, 10);

/** The name was revoked blindly. A listed client always has a right. */
export const neverListed = ({ name, may }: ListedKey): boolean =>
  may.length === 0 && !name.startsWith(OF_NODE);

export async function fetchKeys(where: Where): Promise<readonly ListedKey[]> {
  let keys: readonly ListedKey[] = [];
  await withCluster(where, async (cluster) => {
    const list = await cluster.listKeys();
    // A removal retires the name, and leaves what the ledger has listed for it.
    const retired = list.retired.map((node) => OF_NODE + node);
    keys = list.keys.map((key) => (retired.includes(key.name) ? { ...key, serials: [] } : key));
  });
  return keys.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

export async function listKeys(options: Options): Promise<void> {
  if (options.revokedNodes)
    return withCluster(options, async (cluster) =>
      print(formatRevokedNodes(await cluster.listKeys()).trimEnd()),
    );
  const keys = (await fetchKeys(options)).map((key) => ({ ...key, revoked: key.serials.length === 0 }));
  const node = ownKey(options);
  if (options.json) return print(JSON.stringify({ keys, node }));
  const rows = keys.map((key) => {
    const { name, may, serials, revoked, at, by } = key;
    let older = serials.length > 1 ? `, and ${serials.length - 1} older` : "";
    if (name.startsWith(OF_NODE)) older = ", older ones revoked";
    return [
      name,
      neverListed(key) ? "(never listed)" : may.join(", "),
      revoked ? "revoked" : `valid${older}`,
      day(at),
      by,
    ];
  });
  if (rows.length === 0) print("No client's key is listed. `leasehold keys add NAME --may RIGHT` makes one.");
  else print(table(["KEY", "MAY", "STATE", "CHANGED", "BY"], rows).join("\n"));
  print("\nKeys that were made without a daemon, as `admin` by `leasehold init`, work without being listed.");
  if (node === null) return;
  const how = node.authority ? "keeps the authority" : "does not keep the authority";
  print(`This node, ${node.name}, ${how}. Its certificate is valid until ${day(node.until)}.`);
}

function ownKey({ config, endpoint, socket }: Where) {
  if (endpoint !== undefined || socket !== undefined || !existsSync(config)) return null;
  const { node, secrets } = readSettings(config);
  return {
    name: node,
    until: expiryOf(loadClientIdentity(secrets).tls.cert),
    authority: hasAuthority(secrets),
  };
}
