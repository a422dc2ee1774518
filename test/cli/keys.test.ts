/** Making keys for a new cluster, and for later nodes and clients. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { loadClientIdentity, loadIdentity } from "../../identity/identity.ts";

const CLI = fileURLToPath(new URL("../../cli/main.js", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "leasehold-keys-"));
const out = join(folder, "shop-secrets");
const cluster = join(folder, "cluster.yaml");
after(() => rmSync(folder, { recursive: true, force: true }));

function run(argv: readonly string[], env: NodeJS.ProcessEnv = process.env) {
  const { stdout, stderr, status } = spawnSync(process.execPath, [CLI, ...argv], {
    encoding: "utf8",
    cwd: folder,
    env,
  });
  return { out: stdout, err: stderr, code: status };
}

before(() => {
  writeFileSync(cluster, "cluster: shop\nnodes:\n  - {name: alpha, addresses: [10.0.0.1]}\n");
  // An attempt that fails for a missing program or a wrong name must not block the next one.
  const poor = run(["init", "--cluster", cluster, "--out", out], { PATH: folder });
  assert.match(poor.err, /apt-get install openssl/);
  assert.match(run(["init", "--cluster", cluster, "--out", out, "--client", "Admin"]).err, /lower-case/);
  const made = run(["init", "--cluster", cluster, "--out", out]);
  assert.equal(made.code, 0, made.err);
});

test("a machine that comes later gets keys from the same authority, with the heartbeat key that all share", () => {
  const { out: said, err, code } = run(["keys", "add", "delta", "10.0.0.4", "--out", out]);
  assert.equal(code, 0, err);
  assert.match(
    said,
    /delta: copy to delta, as its secrets directory\n.*: leasehold node add delta 10\.0\.0\.4\n$/,
  );
  const [alpha, delta] = [loadIdentity(join(out, "alpha")), loadIdentity(join(out, "delta"))];
  assert.deepEqual(delta.role, { type: "node", name: "delta" });
  assert.equal(delta.tls.ca, alpha.tls.ca);
  assert.deepEqual(delta.heartbeatKeys, alpha.heartbeatKeys);
});

test("a tool or application that comes later gets keys that make it no member", () => {
  const { err, code } = run(["keys", "add", "report", "--client", "--out", "shop-secrets"]);
  assert.equal(code, 0, err);
  assert.deepEqual(loadClientIdentity(join(out, "client-report")).role, { type: "client", name: "report" });
  assert.ok(!readdirSync(join(out, "client-report")).includes("heartbeat.key"));
});

test("an authority of an earlier release has the heartbeat key with its nodes only, and that is enough", () => {
  const key = join(out, "authority", "heartbeat.key");
  rmSync(key);
  const { err, code } = run(["keys", "add", "epsilon", "--out", out]);
  assert.equal(code, 0, err);
  const [alpha, epsilon] = [loadIdentity(join(out, "alpha")), loadIdentity(join(out, "epsilon"))];
  assert.deepEqual(epsilon.heartbeatKeys, alpha.heartbeatKeys);
});

test("keys that are there stay as they are, and each refusal says what to do", () => {
  const wrong: [RegExp, ...string[]][] = [
    [/alpha exists already, and its keys stay as they are/, "keys", "add", "alpha", "--out", out],
    [/no authority is here; expected the directory that `leasehold init` wrote/, "keys", "add", "zeta"],
    [/expected a name of 1 to 32 letters/, "keys", "add", "Zeta", "--out", out],
    [/a client needs no addresses/, "keys", "add", "zeta", "10.0.0.9", "--client", "--out", out],
    [/leasehold keys add NAME --out/, "init", "--cluster", cluster, "--out", out],
  ];
  const before = loadIdentity(join(out, "alpha")).tls.key;
  for (const [text, ...argv] of wrong) {
    const { err, code } = run(argv);
    assert.match(err, text);
    assert.notEqual(code, 0);
  }
  assert.equal(loadIdentity(join(out, "alpha")).tls.key, before);
});

test("G8: init refuses a member whose container would outlive its lease, and --force only warns", () => {
  const groups = "groups: [{name: web, members: [{name: app, command: [docker, run, db]}]}]";
  writeFileSync(
    join(folder, "first.yaml"),
    `cluster: shop\nnodes: [{name: alpha, addresses: [10.0.0.1]}]\n${groups}\n`,
  );
  const init = ["init", "--cluster", "first.yaml", "--out", "first"];
  const [refused, forced] = [run(init), run([...init, "--force"])];
  assert.notEqual(refused.code, 0);
  assert.equal(forced.code, 0);
  for (const { err } of [refused, forced]) assert.match(err, /first\.yaml:3: .*docker runs its container/);
});

test("R8: init refuses a fence agent that proves nothing, and --force only warns", () => {
  const nodes = "nodes: [{name: alpha, addresses: [10.0.0.1], power: [{device: d, outlet: a}]}]";
  const fencing = "fencing: {devices: [{name: d, type: agent, agent: fence_xvm}]}";
  writeFileSync(join(folder, "xvm.yaml"), `cluster: shop\n${nodes}\n${fencing}\n`);
  const init = ["init", "--cluster", "xvm.yaml", "--out", "xvm"];
  const [refused, forced] = [run(init), run([...init, "--force"])];
  assert.deepEqual([refused.code === 0, forced.code], [false, 0]);
  for (const { err } of [refused, forced]) assert.match(err, /proves no stop.*use type: virsh/);
});

test("create does not choose between a power device and none", () => {
  const { err, code } = run(["create", "shop", "--power", "type=ipmi", "--no-power"]);
  assert.deepEqual([code, err], [2, "leasehold: give either --power or --no-power\n"]);
});

test("R8: init asks for --force for a watchdog, unless the machine is known to be physical", () => {
  const nodes = [1, 2, 3].map((i) => `{name: n${i}, addresses: [10.0.0.${i}], watchdog: true}`);
  writeFileSync(join(folder, "dogs.yaml"), `cluster: shop\nnodes: [${nodes}]\n`);
  const argv = ["init", "--cluster", "dogs.yaml", "--out", "dogs"];
  assert.match(run(argv, { PATH: folder }).err, /a pause of n1.*add --force/);
  assert.equal(run([...argv, "--force"]).code, 0);
});

test("a renewal takes no rights from a certificate that is not that key's", () => {
  assert.equal(run(["keys", "add", "viewer", "--may", "look", "--out", out]).code, 0);
  assert.equal(run(["init", "--cluster", cluster, "--out", "another"]).code, 0);
  assert.equal(run(["keys", "add", "viewer", "--client", "--out", "another"]).code, 0);
  for (const [source, why] of [
    [join(folder, "another", "client-viewer"), /belongs to another cluster/],
    [join(out, "client-admin"), /certificate of another key/],
  ] as const) {
    copyFileSync(join(source, "node.crt"), join(out, "client-viewer", "node.crt"));
    assert.match(run(["keys", "renew", "viewer", "--out", out]).err, why);
  }
});
