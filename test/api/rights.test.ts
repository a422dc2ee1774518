/** What a key may do, over TLS against the real server. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { after, test } from "node:test";
import type { LeaseAnswer } from "../../api/messages.ts";
import { CLUSTER, LEASES, type Method } from "../../api/methods.ts";
import { altNamesOf, checkRights, missingRight, NEEDS, rightsIn } from "../../api/rights.ts";
import { Wire } from "../../client/wire.ts";
import { RESTART_TURN } from "../../consensus/ledger/query.ts";
import { withHiddenValues } from "../../daemon/operations/hiddenvalues.ts";
import { makeClientCertificate } from "../../identity/authority.ts";
import { documentOf, yamlWith } from "../services/resources/documents.ts";
import { authority, closeAll, FixedView, serve } from "./fixture.ts";

const view = new FixedView();
const { port } = await serve(view);
after(closeAll);

async function key(name: string, ...may: string[]) {
  const { certificate: cert, key } = await makeClientCertificate(authority, name, altNamesOf(may));
  const connect = (): Wire => new Wire(`127.0.0.1:${port}`, { ca: authority.certificate, cert, key });
  return { wire: connect(), connect, certificate: new X509Certificate(cert) };
}
const lacks = (right: string) => ({ code: "forbidden", message: new RegExp(`lacks the right ${right},`) });
const lease = (name: string) => ({
  name,
  owner: "12345678",
  ttlMs: 2000,
  waitMs: 0,
  note: "",
  token: "1",
  beat: 1,
});
const STOP = { group: "web", requestId: "", by: "" };
const METHODS = [...Object.values(CLUSTER), ...Object.values(LEASES)].filter((each) => each !== LEASES.calls);

test("every method refuses a key that has only an unrelated right", async () => {
  const { wire } = await key("narrow", "lease=one");
  for (const method of METHODS)
    await assert.rejects(wire.unary(method as Method<object, unknown>, {}), lacks(".+"), method.path);
});

test("every method names its right in api/rights.ts, and one that does not would need all rights", () => {
  assert.deepEqual(
    METHODS.map(({ path }) => path).filter((path) => !NEEDS.has(path)),
    [],
  );
  assert.equal(missingRight(["look", "operate", "lease=*"], "/leasehold.v1.Cluster/New", ""), "all");
});

test("look reads, operate also changes, and a key of an earlier release may do everything", async () => {
  const [look, operate, old] = [await key("eye", "look"), await key("hand", "operate"), await key("old")];
  for (const { wire } of [look, operate, old]) await wire.unary(CLUSTER.status, {});
  await assert.rejects(look.wire.unary(CLUSTER.stop, STOP), lacks("steer"));
  await operate.wire.unary(CLUSTER.stop, { ...STOP, by: "me) and (root" });
  await old.wire.unary(CLUSTER.stop, STOP);
  assert.deepEqual(
    view.operatorRequests.map(({ by }) => by),
    ["key hand (me and root)", "key old"],
  );
  const revoke = { action: "revoke", name: "eye", serial: "", may: [], by: "" } as const;
  await assert.rejects(
    operate.wire.unary(CLUSTER.changeKey, revoke),
    /right all, so it cannot add, renew or revoke a key/,
  );
  await assert.rejects(operate.wire.unary(LEASES.acquire, lease("a")), lacks("lease=a"));
  await old.wire.unary(CLUSTER.changeKey, revoke);
  await old.wire.unary(LEASES.acquire, lease("a"));
});

test("K7: steer reads, moves, stops and starts, and reaches no other method", async () => {
  const { wire } = await key("pilot", "steer");
  const passed: string[] = [];
  for (const [name, method] of Object.entries(CLUSTER)) {
    if (NEEDS.get(method.path) === "look") continue;
    const code = await wire.unary(method as Method<object, unknown>, {}).catch((error) => error.code);
    if (code !== "forbidden") passed.push(name);
  }
  assert.deepEqual(passed, ["move", "standby", "online", "stop", "start"]);
  await wire.unary(CLUSTER.status, {});
  await assert.rejects(wire.unary(LEASES.acquire, lease("a")), lacks("lease=a"));
});

test("K6: a key for all leases cannot take or end the turn of a daemon that restarts", async () => {
  const { wire } = await key("any", "lease=*");
  for (const method of [LEASES.acquire, LEASES.release])
    await assert.rejects(wire.unary(method as Method<object, unknown>, lease(RESTART_TURN)), lacks("all"));
});

test("each call on a shared stream needs the right to its own lease", async () => {
  const { wire } = await key("jobs", "lease=jobs/*", "lease=exact");
  const calls = ["jobs/a", "jobs", "exact", "exactly"]
    .flatMap((name) => ["acquire", "keepAlive", "release"].map((kind) => ({ [kind]: lease(name) })))
    .map((call, id) => ({ id, ...call }));
  const answers: LeaseAnswer[] = [];
  await wire.stream(LEASES.calls, { calls }, (reply) => answers.push(...reply.answers));
  assert.deepEqual(
    answers.sort((a, b) => a.id - b.id).map(({ code }) => code),
    [0, 0, 0, 7, 7, 7, 0, 0, 0, 7, 7, 7],
  );
});

test("a revocation ends the key's open streams, and spares its newer key", async () => {
  const [older, newer] = [await key("app", "look"), await key("app", "look")];
  const serials = [newer.certificate.serialNumber];
  const revoke = () =>
    view.onKeys({ keys: [{ name: "app", may: [], serials, onlyThese: true, by: "", at: 0 }], retired: [] });
  await assert.rejects(older.wire.stream(CLUSTER.watchStatus, {}, revoke));
  await assert.rejects(older.connect().unary(CLUSTER.status, {}), { code: "forbidden", message: /revoked/ });
  await newer.wire.unary(CLUSTER.status, {});
});

test("any lease's name survives the certificate, and a mistyped right is refused", async () => {
  const may = checkRights(["lease=ä, 'b' \"$c\" #(d)!\\%*", "look"]);
  assert.deepEqual(rightsIn((await key("odd", ...may)).certificate.subjectAltName), may);
  for (const wrong of ["", "*", "Look", "lease", "lease=", "lease=a*b"])
    assert.throws(() => checkRights([wrong]), /is no right/);
  const long = Array.from({ length: 32 }, (_, i) => `lease=${i}${"字".repeat(250)}`);
  assert.throws(() => checkRights(long), /too long together/);
});

test("look reads no value of params or environment, and its document cannot be applied", async ({ mock }) => {
  const members =
    "{ocf: my:db, params: {password: sesame}}, {command: [web], environment: {WORD: sesame}}, " +
    '{filesystem: //nas/data, at: /srv/data, options: "ro,password=sesame"}';
  const document = documentOf(yamlWith(members));
  mock.method(view, "document", async (revision: number, hide?: boolean) => ({
    revision,
    yaml: JSON.stringify(hide ? withHiddenValues(document) : document),
  }));
  const [look, operate] = [await key("reader", "look"), await key("writer", "operate")];
  assert.match((await operate.wire.unary(CLUSTER.getDocument, { revision: 0 })).yaml, /sesame/);
  const { yaml } = await look.wire.unary(CLUSTER.getDocument, { revision: 0 });
  assert.doesNotMatch(yaml, /sesame/);
  const steer = await key("mover", "steer");
  assert.equal((await steer.wire.unary(CLUSTER.getDocument, { revision: 0 })).yaml, yaml);
  const request = { yaml, file: "", dryRun: false, baseRevision: 0, by: "", note: "" };
  await assert.rejects(operate.wire.unary(CLUSTER.apply, request), /hidden values/);
});

test("K7: only a key with the right operate gives the word that ends a refusal", async () => {
  const words: unknown[] = [];
  for (const right of ["steer", "operate"]) {
    const { wire } = await key(`retries-${right}`, right);
    await wire.stream(CLUSTER.start, { ...STOP, endsRefusalOf: "7" }, () => {});
    const request = view.operatorRequests.at(-1)!;
    words.push("endsRefusalOf" in request && request.endsRefusalOf);
  }
  assert.deepEqual(words, [false, "7"]);
});
