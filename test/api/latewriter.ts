/** A holder that writes to both examples, and with "freeze" stops just before a second write. */
import { spawnSync } from "node:child_process";
import { connectLeases } from "../../client/index.ts";

const [endpoint = "", url = "", database = "", name = "", freeze] = process.argv.slice(2);
const lease = await connectLeases({ endpoints: [endpoint] }).acquire("nightly-report", {
  ttl: 2000,
  wait: 60_000,
  onLost: () => {},
});

async function write(page: string): Promise<void> {
  const headers = { "Fencing-Token": `${lease.token}`, Connection: "close" };
  const { status } = await fetch(url, { method: "PUT", headers, body: page });
  const env = { ...process.env, PGOPTIONS: `-c leasehold.token=${lease.token}` };
  const { stdout, stderr } = spawnSync(
    "psql",
    ["-X", database, "-c", `INSERT INTO report VALUES ('${page}')`],
    { env },
  );
  console.log(`${page}: ${status}, ${`${stdout}${stderr}`.split("\n")[0]}`);
}

await write(name);
if (freeze !== undefined) {
  process.kill(process.pid, "SIGSTOP");
  await write("late");
}
process.exit(0);
