/** Makes each server's /etc/leasehold from heartbeat's files in ha.d. */
import { appendFileSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { program } from "../../lab/documents.ts";
import { run } from "../../lab/shell.ts";
import type { Rack } from "../rack.ts";
import { HOSTS, SERVERS } from "./pair.ts";
import { FOLDERS } from "./writers.ts";

export const GROUP = "nfs";
/** In a pair, a stall that is taken for a failure costs a machine its power. */
const TIMING =
  "timing: {ttl: 20s, heartbeat: 2s, suspectAfter: 12s, raftHeartbeat: 2s, electionMin: 8s, electionMax: 12s}";

const leasehold = (...argv: string[]): Promise<string> =>
  run([process.execPath, program("cli/main.js"), ...argv], { timeoutMs: 120_000 });

function replaceIn(file: string, old: string, text: string): void {
  writeFileSync(file, readFileSync(file, "utf8").replace(old, text));
}

/** Adapts the times and the path of the store. Returns the folder of the operator's key. */
export async function install(rack: Rack): Promise<string> {
  const out = join(rack.lab.folder, "imported");
  const nodes = SERVERS.flatMap((name) => ["--node", `${name}=eth0:${HOSTS[name]}/24`]);
  await leasehold(
    "import",
    "heartbeat",
    program("../test/vm/storage/ha.d"),
    "--out",
    out,
    "--cluster",
    "storage",
    ...nodes,
  );
  for (const name of SERVERS) {
    const files = rack.files(name);
    cpSync(join(out, name), files, { recursive: true });
    const document = join(files, "cluster.yaml");
    appendFileSync(document, `${TIMING}\n`);
    replaceIn(document, "arbitration:", "arbitration:\n  timeout: 8s\n  period: 1m");
    replaceIn(document, "type: wti,", "type: wti, timeout: 10s, bound: 10s,");
    replaceIn(join(files, "node.yaml"), "/var/lib/leasehold", "/disk/data");
    // On one emulated processor, an urgent daemon would starve its own pings and mounts.
    appendFileSync(join(files, "node.yaml"), "urgent: false\n");
    for (const folder of Object.values(FOLDERS))
      appendFileSync(
        join(files, "exports"),
        `${folder} 10.77.0.0/24(rw,sync,no_root_squash,no_subtree_check)\n`,
      );
  }
  const secrets = join(out, "left/secrets");
  await leasehold("keys", "add", "admin", "--client", "--out", secrets);
  return secrets;
}
