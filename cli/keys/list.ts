/** `leasehold keys list` and `keys revoke`. They need a daemon, and no authority. */
import { existsSync } from "node:fs";
import type { ListedKey } from "../../api/keymessages.ts";
import { readSettings } from "../../configuration/node.ts";
import { LeaseholdError } from "../../errors.ts";
import { loadClientIdentity } from "../../identity/identity.ts";
import { hasAuthority } from "../../identity/issuing.ts";
import { expiryOf } from "../../identity/renewal.ts";
import { type Where, withCluster } from "../connect.ts";
import { print, requester, table } from "../output.ts";

type Options = Where & { readonly json?: boolean; readonly older?: boolean; readonly unlisted?: boolean };

export const day = (at: number): string => new Date(at).toISOString().slice(0, 10);

export async function fetchKeys(where: Where): Promise<readonly ListedKey[]> {
  let keys: readonly ListedKey[] = [];
  await withCluster(where, async (cluster) => {
    ({ keys } = await cluster.listKeys());
  });
  return keys.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

export async function listKeys(options: Options): Promise<void> {
  const keys = (await fetchKeys(options)).map((key) => ({ ...key, revoked: key.serials.length === 0 }));
  const node = ownKey(options);
  if (options.json) return print(JSON.stringify({ keys, node }));
  const rows = keys.map(({ name, may, serials, revoked, at, by }) => {
    const older = serials.length > 1 ? `, and ${serials.length - 1} older` : "";
    return [name, may.join(", "), revoked ? "revoked" : `valid${older}`, day(at), by];
  });
  if (rows.length === 0) print("No client's key is listed. `leasehold keys add NAME --may RIGHT` makes one.");
  else print(table(["KEY", "MAY", "STATE", "CHANGED", "BY"], rows).join("\n"));
  print("\nKeys that were made without a daemon, as by `leasehold init`, work without being listed.");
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

export function revokeKey(name: string, options: Options): Promise<void> {
  return withCluster(options, async (cluster) => {
    // A mistyped name must not look like a revocation.
    if (options.unlisted !== true && !(await cluster.listKeys()).keys.some((key) => key.name === name)) {
      throw new LeaseholdError(
        "not-found",
        `no key ${name} is listed. For a client's key that was made without a daemon, as by \`leasehold init\`, ` +
          `add --unlisted. For a node: leasehold node remove ${name}`,
      );
    }
    const action = options.older ? "revoke-older" : "revoke";
    const { keys } = await cluster.changeKey({ action, name, serial: "", may: [], by: requester() });
    if (options.json) print(JSON.stringify(keys.find((key) => key.name === name)));
    else print(`Every key of the client ${name} is revoked${options.older ? ", except the newest" : ""}.`);
  });
}
