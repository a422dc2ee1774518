/** Three nodes serve one address, and the holder loses power. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { whoHas } from "../lab/plan.ts";
import { inside, until } from "../lab/shell.ts";
import { BESIDE, PATIENCE_MS, Trio, WHOLE } from "./trio.ts";

let trio: Trio;
/** The successive owners of the address. */
const owners: string[] = [];

function watchOwners(): void {
  const { rack, nodes } = trio;
  const { plan } = rack.lab;
  const script = fileURLToPath(new URL("./asker.js", import.meta.url));
  const argv = [process.execPath, script, plan.client.arp.card, plan.floating, plan.client.arpSources[0]!];
  const [command, ...rest] = inside(plan.clientNamespace, argv);
  const child = spawn(command!, rest, { stdio: ["pipe", "pipe", "inherit"] });
  rack.lab.adopt(child);
  createInterface({ input: child.stdout }).on("line", (mac) => {
    const owner = whoHas({ ...plan, nodes }, mac);
    if (owners.at(-1) !== owner) owners.push(owner);
  });
}

before(async () => {
  trio = await Trio.raise();
});
after(() => trio?.rack.close());

test("the holder's power goes: the service answers from another machine", async () => {
  await trio.bring();
  await trio.server(...BESIDE);
  watchOwners();
  await until("its answer", PATIENCE_MS, 100, () => (owners.length > 0 ? true : null));
  await trio.machine.kill();
  const successor = await trio.server(WHOLE);
  assert.deepEqual(owners, [WHOLE, successor], "one after the other, and never one beside the other");
});
