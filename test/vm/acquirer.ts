/**
 * Load for a machine that will lose power. It prints `has NAME TOKEN` for each lease of the cluster, and then
 * `ack NAME TOKEN` for each new one that it is granted. Usage: acquirer.js ENDPOINT SECRETS PREFIX
 */
import { writeSync } from "node:fs";
import { connectLeases, loadCredentials } from "../../client/index.ts";

const AT_ONCE = 8;
const EACH = 100;
const TERMS = { ttl: 24 * 3_600_000, wait: 600_000 };

const [endpoint = "", secrets = "", prefix = ""] = process.argv.slice(2);
const leases = connectLeases({ endpoints: [endpoint], credentials: loadCredentials(secrets) });

// After one commit the daemon has applied its whole log.
await leases.acquire(prefix, TERMS);
for await (const { event, name, token } of leases.watch("")) {
  if (event === "all") break;
  writeSync(1, `has ${name} ${token}\n`);
}

async function acquireMany(worker: number): Promise<void> {
  for (let i = 0; i < EACH; i++) {
    const name = `${prefix}-${worker}-${i}`;
    writeSync(1, `ack ${name} ${(await leases.acquire(name, TERMS)).token}\n`);
  }
}
await Promise.all(Array.from({ length: AT_ONCE }, (_, worker) => acquireMany(worker)));
process.exit(0);
