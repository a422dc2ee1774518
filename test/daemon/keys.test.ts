/** The ledger's list of keys, and the renewal of a node's own key. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { type Entry, logIndex, term } from "../../consensus/core/types.ts";
import { apply, createLedger } from "../../consensus/ledger/apply.ts";
import { copyLedger } from "../../consensus/ledger/copy.ts";
import type { KeyAction, KeyCommand } from "../../consensus/ledger/keys.ts";
import type { Command } from "../../consensus/ledger/types.ts";
import { KeyRegister } from "../../daemon/keys/register.ts";
import { keepRenewing, needsRestart, renewIfDue } from "../../daemon/keys/renewal.ts";
import { makeHeartbeatKey, makeNodeCertificate, newAuthority } from "../../identity/authority.ts";
import { formatHeartbeatKeys, loadIdentity } from "../../identity/identity.ts";
import { makeNodeKeys, writeNodeKeys } from "../../identity/nodekeys.ts";
import { YEAR_MS } from "../../identity/renewal.ts";
import { encodeLedger, LedgerReader } from "../../proto/state.ts";

const folder = mkdtempSync(join(tmpdir(), "leasehold-renewal-"));
after(() => rmSync(folder, { recursive: true, force: true }));
const authority = await newAuthority();

const change = (action: KeyAction, serial = ""): KeyCommand => ({
  type: "key",
  action,
  name: "app",
  serial,
  may: ["look"],
  by: "root",
});

test("keys count from level 3, a revoked one never returns, and a snapshot keeps them", () => {
  const ledger = createLedger();
  const outcomes = (...commands: Command[]): string[] =>
    apply(ledger, logIndex(ledger.applied + 1), term(1), { at: 5, commands }).map((event) =>
      event.type === "refused" ? event.code : "ok",
    );
  const acquire = { type: "acquire", name: "a", owner: "o", ttl: 1, note: "", by: "key app" } as const;
  assert.deepEqual(outcomes(change("add", "01"), acquire), ["level", "level"]);
  outcomes({ type: "raise-level", to: 3, by: "" }, acquire);
  assert.deepEqual(outcomes(change("add", "01"), change("add", "01"), change("add", "02")), [
    "ok",
    "duplicate",
    "invalid",
  ]);
  assert.deepEqual(outcomes(change("revoke"), change("renew", "02"), change("add", "03")), [
    "ok",
    "invalid",
    "ok",
  ]);
  assert.deepEqual(ledger.keys, [
    { name: "app", may: ["look"], serials: ["03"], onlyThese: true, by: "root", at: 5 },
  ]);
  const reader = new LedgerReader();
  for (const piece of encodeLedger(copyLedger(ledger))) reader.take(piece);
  assert.deepEqual(reader.finish(), ledger);
});

test("a daemon that has not applied its log yet knows the revocations in it", () => {
  const payload = { type: "command", command: { at: 0, commands: [change("revoke")] } };
  const proposer = { ledger: createLedger, propose: () => {}, onChange: () => () => {} };
  const register = new KeyRegister(proposer, [{ index: 1, term: 1, payload } as Entry]);
  assert.equal(register.list().keys[0]?.onlyThese, true);
});

test("a daemon that has not applied its log yet knows the removals of nodes in it", () => {
  const entries = [["a", "b"], ["a", "b", "c"], ["a"]].map((names, at) => {
    const configure = { type: "configure", document: { nodes: names.map((name) => ({ name })) } };
    return {
      index: at + 1,
      term: 1,
      payload: { type: "command", command: { at, commands: [configure] } },
    } as Entry;
  });
  const ledger = createLedger();
  const register = new KeyRegister(
    { ledger: () => ledger, propose: () => {}, onChange: () => () => {} },
    entries,
  );
  assert.deepEqual(register.list().retired, ["b", "c"]);
  apply(ledger, logIndex(1), term(2), { at: 0, commands: [] });
  assert.deepEqual(register.list().retired, [], "a later leader has dropped the entries");
});

test("a stored change of a key stops counting when a later leader has dropped it", () => {
  const payload = { type: "command", command: { at: 0, commands: [change("revoke")] } };
  const ledger = createLedger();
  let changed = (): void => {};
  const onChange = (listener: () => void) => {
    changed = listener;
    return () => {};
  };
  const stored = [{ index: 9, term: 1, payload } as Entry];
  const counts: number[] = [];
  new KeyRegister({ ledger: () => ledger, propose: () => {}, onChange }, stored).watch(({ keys }) =>
    counts.push(keys.length),
  );
  Object.assign(ledger, { applied: 5, appliedTerm: 2 });
  changed();
  assert.deepEqual(counts, [1, 0]);
});

async function node(name: string, keepsAuthority = true) {
  const secrets = join(folder, name);
  const heartbeat = formatHeartbeatKeys([makeHeartbeatKey()]);
  writeNodeKeys(
    secrets,
    await makeNodeKeys(authority, heartbeat, { name, addresses: ["10.0.0.1"], keepsAuthority }),
  );
  const said: string[] = [];
  const note = (_: string, text: string): void => void said.push(text);
  const inYears = (years: number) => ({ secrets, note, wallClock: () => Date.now() + years * YEAR_MS });
  return { secrets, said, inYears, first: loadIdentity(secrets).tls };
}

test("a node gets a new key after a year, and restarts only if it has not loaded it a year later", async (t) => {
  const { secrets, inYears, first } = await node("alpha");
  assert.equal(await needsRestart(inYears(0.9), first.cert), false);
  assert.deepEqual(loadIdentity(secrets).tls, first);
  assert.equal(await needsRestart(inYears(1.1), first.cert), false);
  assert.notEqual(loadIdentity(secrets).tls.key, first.key);
  const timer = t.mock.method(globalThis, "setInterval", () => ({ unref: () => {} }));
  await new Promise<void>((restart) => {
    keepRenewing(inYears(2.05), first.cert, restart, t.signal);
    (timer.mock.calls[0]!.arguments[0] as () => void)();
  });
});

test("without the authority a certificate lasts, and a lost authority is said", async () => {
  const witness = await node("witness", false);
  assert.equal(await needsRestart(witness.inYears(30), witness.first.cert), false);
  assert.deepEqual(witness.said, []);
  const { secrets, inYears, first, said } = await node("beta");
  rmSync(join(secrets, "authority"), { recursive: true });
  assert.equal(await needsRestart(inYears(2.5), first.cert), false);
  assert.match(said.join(), /was not renewed: the authority is gone/);
});

test("a power cut in a renewal leaves keys that work", async () => {
  const { secrets, inYears } = await node("gamma");
  const { key, certificate } = await makeNodeCertificate(authority, "gamma", []);
  for (const files of [
    { "node.key.new": key, "node.crt.new": "torn" },
    { "node.key": key, "node.crt.new": certificate },
  ]) {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(secrets, name), text);
    await renewIfDue(inYears(1.5));
    loadIdentity(secrets);
  }
  assert.equal(loadIdentity(secrets).tls.cert, certificate);
});
