/** Revocations, over TLS against three real nodes in memory. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { connect } from "node:tls";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { ChangeKeyRequest } from "../../api/keymessages.ts";
import type { Progress } from "../../api/messages.ts";
import { CLUSTER, LEASES } from "../../api/methods.ts";
import { formatRevokedNodes } from "../../api/revokednodes.ts";
import { connectCluster } from "../../client/cluster.ts";
import { connectLeases } from "../../client/leases.ts";
import { type Credentials, Wire } from "../../client/wire.ts";
import {
  type CertifiedKey,
  makeClientCertificate,
  makeNodeCertificate,
  writeAuthority,
} from "../../identity/authority.ts";
import { loadClientIdentity } from "../../identity/identity.ts";
import { authorityIn, issueClient } from "../../identity/issuing.ts";
import { authority, closeAll, FixedView, serve } from "./fixture.ts";
import { documentOf, eventually, facade, openNodes } from "./nodes.ts";

const tlsOf = ({ certificate: cert, key }: CertifiedKey): Credentials => ({
  ca: authority.certificate,
  cert,
  key,
});
const nodeKey = (name: string, after?: string) => makeNodeCertificate(authority, name, [], undefined, after);
const serialOf = ({ certificate }: CertifiedKey): string => new X509Certificate(certificate).serialNumber;

const older = await nodeKey("alpha");
const nodes = openNodes(documentOf(["alpha", "beta", "gamma"], []));
const alpha = nodes.get("alpha")!;
const inUse = await nodeKey("alpha", serialOf(older));
const { port, socket } = await serve(facade(alpha.view), { tls: { ca: authority.certificate, ...inUse } });
const target = `127.0.0.1:${port}`;
const root = new Wire(`unix:${socket}`);
after(async () => {
  await closeAll();
  for (const node of nodes.values()) node.stop();
});
await eventually(alpha, () => alpha.node.ledger().document !== null, "the cluster is founded");

const change = (action: ChangeKeyRequest["action"], name: string) =>
  root.unary(CLUSTER.changeKey, { action, name, serial: "", may: [], by: "test" });
const statusWith = (key: CertifiedKey) => new Wire(target, tlsOf(key)).unary(CLUSTER.status, {});
const forbidden = (message: RegExp) => ({ code: "forbidden", message });
const raise = (to: number): void => {
  for (const { node } of nodes.values()) node.ledger().level = to;
};

test("K4: a machine's key counts only while the document names it, and its name can be retired", async () => {
  await statusWith(await nodeKey("beta"));
  await assert.rejects(statusWith(await nodeKey("delta")), forbidden(/delta is not a node/));
  raise(3);
  await assert.rejects(change("revoke", "node:delta"), /needs level 4/);
  raise(4);
  assert.deepEqual((await change("revoke", "node:delta")).retired, ["delta"]);
  await assert.rejects(change("revoke", "node:beta"), /beta is a node of the cluster/);
});

test("K4: only a node itself revokes its older keys, and its later ones count", async () => {
  await assert.rejects(change("revoke-older", "node:beta"), /run this on beta/);
  await change("revoke", "alpha"); // A client of that name.
  await statusWith(older);
  await change("revoke-older", "node:alpha");
  await assert.rejects(statusWith(older), forbidden(/revoked/));
  await statusWith(inUse);
  await statusWith(await nodeKey("alpha", serialOf(inUse)));
});

test("K4: a client with the list takes no lease from a machine whose key is revoked", async (t) => {
  // As a program has it that also talks to a self-signed server.
  process.env.NODE_TLS_REJECT_UNAUTHORIZED = "0";
  t.after(() => delete process.env.NODE_TLS_REJECT_UNAUTHORIZED);
  const revokedNodes = formatRevokedNodes(await root.unary(CLUSTER.listKeys, {}));
  const credentials = { ...tlsOf(await makeClientCertificate(authority, "wary")), revokedNodes };
  const endpoints: string[] = [];
  const view = new FixedView();
  for (const key of [older, await nodeKey("delta")]) {
    const other = await serve(view, { tls: { ca: authority.certificate, ...key } });
    endpoints.push(`127.0.0.1:${other.port}`);
    const asked = new Wire(endpoints.at(-1)!, credentials).unary(CLUSTER.status, {});
    await assert.rejects(asked, /shows a revoked key of (alpha|delta); ask another node/);
  }
  const lease = await connectLeases({ endpoints: [...endpoints, target], credentials }).acquire("true");
  assert.ok(alpha.node.ledger().appLeases.has("true"));
  await lease.release();
  assert.throws(() => new Wire(target, { ...credentials, revokedNodes: "" }), /revoked-nodes .* is damaged/);
});

test("K5: a holder learns of its revocation at once, and the name passes on when it lets go", async () => {
  const credentials = tlsOf(await makeClientCertificate(authority, "app"));
  const leases = connectLeases({ endpoints: [target], credentials });
  const held = await Promise.all(["a", "b"].map((name) => leases.acquire(name, { ttl: 86_400_000 })));
  // After its first keep-alive, the next one is eight hours away.
  const isRenewed = (name: string) => alpha.node.renewedHere.has(alpha.node.ledger().appLeases.get(name)!);
  while (!(isRenewed("a") && isRenewed("b"))) await root.unary(CLUSTER.status, {});
  await (await leases.acquire("later")).release();
  const told = Promise.all(held.map(({ signal }) => once(signal, "abort")));
  await change("revoke", "app");
  await told;
  assert.match(String(held[0]!.signal.reason), /revoked/);

  const local = connectLeases({ endpoints: [`unix:${socket}`] });
  await assert.rejects(local.acquire("a"), { code: "lease-held" });
  assert.equal(await held[0]!.release(), true);
  const next = await local.acquire("a");
  const { owner, token } = alpha.node.ledger().appLeases.get("a")!;
  const theirs = { name: "a", owner, token: `${token}` };
  await assert.rejects(new Wire(target, credentials).unary(LEASES.release, theirs), forbidden(/revoked/));
  await next.release();
});

test("K5: the ledger refuses a change that a node had admitted before it learnt of the revocation", async (t) => {
  const { view, node } = alpha;
  const asked = [
    t.mock.method(view, "apply"),
    t.mock.method(view, "operate"),
    t.mock.method(view, "changeKey"),
  ] as const;
  const credentials = tlsOf(await makeClientCertificate(authority, "gone"));
  const wire = new Wire(target, credentials);
  const { yaml } = await view.document(0);
  await wire.unary(CLUSTER.apply, { yaml, file: "", by: "", note: "", dryRun: true, baseRevision: 0 });
  await connectCluster(target, credentials).online({ node: "beta", requestId: "", by: "" }, () => {});
  await wire.unary(CLUSTER.changeKey, { action: "revoke", name: "other", serial: "", may: [], by: "" });
  const [document, wish, key] = [
    asked[0].mock.calls[0]!.arguments[0],
    asked[1].mock.calls[0]!.arguments[0],
    asked[2].mock.calls[0]!.arguments[0],
  ];
  await change("revoke", "gone");
  const grown = yaml.replace("groups: []", "groups: [{name: late, address: 10.0.0.99/24}]");
  assert.match(
    (await view.apply({ ...document, yaml: grown, dryRun: false })).problems[0]?.text ?? "",
    /revoked/,
  );
  await assert.rejects(view.changeKey({ ...key, name: "third" }), /This key is revoked/);
  const { text } = await new Promise<Progress>((done) =>
    view.operate({ ...wish, type: "standby", node: "beta" }, done),
  );
  assert.match(text, /revoked/);
  assert.deepEqual([node.ledger().standby.size, node.ledger().leases.size], [0, 0]);
});

test("K5: a revoked key cannot stay connected", async () => {
  const credentials = tlsOf(await makeClientCertificate(authority, "idle"));
  await change("revoke", "idle");
  const raw = connect({ host: "127.0.0.1", port, ...credentials, checkServerIdentity: () => undefined });
  await new Promise((resolve) => raw.resume().on("error", resolve).on("close", resolve));
});

/** As the directory of `leasehold init`. */
const out = mkdtempSync(join(tmpdir(), "leasehold-revocation-"));
writeAuthority(authorityIn(out), authority);
after(() => rmSync(out, { recursive: true, force: true }));
const CLI = fileURLToPath(new URL("../../cli/main.js", import.meta.url));
const offline = async (line: string): Promise<string> =>
  (await promisify(execFile)(process.execPath, [CLI, "keys", ...line.split(" ")], { cwd: out })).stdout;
const keys = (line: string) => offline(`${line} --socket ${socket}`);
const keyIn = (name: string) => loadClientIdentity(join(out, `client-${name}`)).tls;
const ask = (key: Credentials) => new Wire(target, key).unary(CLUSTER.status, {});

test("K8: the name of a key's directory does not pass for a revocation, and the directory itself does", async () => {
  await issueClient({ directory: out, authority }, "admin");
  await assert.rejects(keys("revoke client-admin --unlisted"), /has the name admin/);
  assert.match(await keys("revoke client:client-admin --unlisted"), /knows no key of that name/);
  await ask(keyIn("admin"));
  assert.match(await keys("revoke ./client-admin"), /Every key of the client admin is revoked/);
  await assert.rejects(ask(keyIn("admin")), forbidden(/revoked/));
});

test("K8: a certificate under any file name revokes its key", async () => {
  await issueClient({ directory: out, authority }, "found");
  copyFileSync(join(out, "client-found/node.crt"), join(out, "leaked.pem"));
  assert.match(await keys("revoke ./leaked.pem"), /Every key of the client found is revoked/);
  await assert.rejects(ask(keyIn("found")), forbidden(/revoked/));
});

test("K8: --older does not keep a leaked key whose renewal the cluster has not heard of", async () => {
  await keys("add tool --may look");
  const leaked = keyIn("tool");
  await offline("renew tool");
  await assert.rejects(keys("revoke tool --older"), /no renewal of tool is listed/);
  await assert.rejects(keys("revoke ./client-tool --older"), /is not the last listed key/);
  await keys("renew tool");
  await keys("revoke ./client-tool --older");
  await assert.rejects(ask(leaked), forbidden(/revoked/));
  await ask(keyIn("tool"));
});

test("a key of `init` is replaced by a renewal and --older", async () => {
  await issueClient({ directory: out, authority }, "first");
  const leaked = keyIn("first");
  await keys("renew first");
  assert.ok(
    (await keys("revoke first --older")).includes(new X509Certificate(keyIn("first").cert).serialNumber),
  );
  await assert.rejects(ask(leaked), forbidden(/revoked/));
  await ask(keyIn("first"));
});

test("K4: `keys list` calls no key of a removed node valid", async () => {
  const listed = { name: "node:gone", may: [], serials: ["0A"], onlyThese: false, by: "test", at: 0 };
  const view = Object.assign(new FixedView(), { listKeys: () => ({ keys: [listed], retired: ["gone"] }) });
  assert.match(await offline(`list --socket ${(await serve(view)).socket}`), /^node:gone +revoked /m);
});
