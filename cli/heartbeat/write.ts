/** Writes an imported cluster: its document, and for each node all that belongs in /etc/leasehold. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { type ClusterFile, readCluster } from "../../configuration/cluster.ts";
import { readNode } from "../../configuration/node.ts";
import { LeaseholdError, messageOf } from "../../errors.ts";
import { makeHeartbeatKey, newAuthority } from "../../identity/authority.ts";
import { formatHeartbeatKeys } from "../../identity/identity.ts";
import { makeNodeKeys, writeNodeKeys } from "../../identity/nodekeys.ts";
import { writePermit } from "../../identity/permit.ts";
import { writePublicFile, writeSecretFile } from "../../identity/secrets.ts";
import type { Conversion } from "./convert.ts";

type Texts = Pick<Conversion, "nodeFiles" | "passwords"> & { readonly document: string };

/** Leaves no file unless every node can read its own. */
export async function writeCluster(out: string, texts: Texts): Promise<ClusterFile> {
  if (existsSync(out) && (!statSync(out).isDirectory() || readdirSync(out).length > 0)) {
    const text = `${out} is not an empty directory, and nothing is overwritten; remove it or choose another --out`;
    throw new LeaseholdError("refused", text);
  }
  mkdirSync(out, { recursive: true });
  const staged = mkdtempSync(join(out, ".import-"));
  try {
    const file = await fill(staged, texts);
    for (const name of readdirSync(staged)) renameSync(join(staged, name), join(out, name));
    return file;
  } catch (error) {
    throw new LeaseholdError(
      "refused",
      `nothing was written: ${messageOf(error).replaceAll(`${staged}/`, "")}`,
    );
  } finally {
    rmSync(staged, { recursive: true, force: true });
  }
}

async function fill(folder: string, { document, nodeFiles, passwords }: Texts): Promise<ClusterFile> {
  writePublicFile(join(folder, "cluster.yaml"), document);
  const file = readCluster(join(folder, "cluster.yaml"), new Map());
  const authority = await newAuthority();
  const heartbeatKeys = formatHeartbeatKeys([makeHeartbeatKey()]);
  for (const { name, addresses } of file.document.nodes) {
    const at = (path: string): string => join(folder, name, path);
    mkdirSync(at("."));
    writePublicFile(at("cluster.yaml"), document);
    writePublicFile(at("node.yaml"), nodeFiles[name]!);
    readNode(at("node.yaml"));
    const keys = await makeNodeKeys(authority, heartbeatKeys, { name, addresses, keepsAuthority: true });
    writeNodeKeys(at("secrets"), keys);
    if (file.document.nodes.length === 1) writePermit(at("secrets"));
    for (const [path, password] of Object.entries(passwords)) writeSecretFile(at(path), `${password}\n`);
  }
  return file;
}
