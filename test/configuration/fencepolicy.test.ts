/** The fields `proofs`, `watchdog`, `fencing.switchOn` and `fencing.selfFence`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { checkCluster } from "../../configuration/cluster.ts";
import { diff } from "../../configuration/diff.ts";
import { fencePolicyWarnings } from "../../configuration/fencepolicy.ts";
import { render } from "../../configuration/render.ts";
import { parseYaml } from "../../configuration/yaml.ts";
import { levelNeeded } from "../../consensus/ledger/levels.ts";
import { encodeLedger, LedgerReader } from "../../proto/codec.ts";
import { configureCommand, World } from "../ledger/world.ts";
import { CLUSTER } from "./complaints.ts";

const read = (text: string) => checkCluster(parseYaml("c.yaml", text)).document;
const HARD = `${CLUSTER}    proofs: hard\n`;
const watched = (value: string, text = CLUSTER): string =>
  text.replace("name: alpha,", `name: alpha, watchdog: ${value},`);

test("each field needs level 3, shows as a change, and survives rendering and a snapshot", () => {
  for (const text of [
    HARD,
    watched("true"),
    watched("{device: /dev/watchdog1, timeout: 1m, software: true}"),
    `${CLUSTER}fencing: {selfFence: true, switchOn: false}`,
  ]) {
    const document = read(text);
    assert.equal(levelNeeded(configureCommand(0, document)), 3);
    assert.notDeepEqual(diff(read(CLUSTER), document), []);
    assert.deepEqual(read(render(document)), document);
    const world = new World();
    world.ledger.level = 3;
    world.configure(document);
    const reader = new LedgerReader();
    for (const piece of encodeLedger(world.ledger)) reader.take(piece);
    assert.deepEqual(reader.finish().document, document);
  }
});

test("hard proofs exclude the guard, and include the watchdog only where a node has one", () => {
  const timed = (text: string) =>
    read(text).groups[0]!.accepts.filter((kind) => kind === "guard" || kind === "watchdog");
  assert.deepEqual(timed(HARD), []);
  assert.deepEqual(timed(watched("true", HARD)), ["watchdog"]);
  assert.match(
    fencePolicyWarnings(read(watched("true", HARD))).join(),
    /prove that beta or gamma has stopped/,
  );
});

test("a watchdog's timeout is held against the lease, and its path must be a watchdog's", () => {
  const slow = `${CLUSTER}timing: {ttl: 4s}\n`;
  assert.equal(read(watched("true", slow)).nodes[0]!.watchdog?.timeout, 8000);
  assert.throws(() => read(watched("{timeout: 5s}", slow)), /twice the lease's TTL: 8s/);
  assert.throws(() => read(watched("{timeout: 1500ms}")), /whole seconds/);
  assert.throws(() => read(watched("{device: /dev/sda}")), /such as \/dev\/watchdog1/);
});
