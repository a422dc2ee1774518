/** keepalived in the same lab: two machines, VRRP version 3, adverts every 0.1 s. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "../../test/lab/lab.ts";
import type { NodeName } from "../../test/lab/plan.ts";
import { run, sleep, tryRun, until } from "../../test/lab/shell.ts";
import { floatingAddresses, PREFIX, widen } from "./observe.ts";

export const hasKeepalived = async (): Promise<boolean> => (await tryRun(["keepalived", "-v"])).status === 0;

/** An advert has room for few addresses. The others are `excluded`, which moves them all the same. */
const configuration = (card: string, priority: number, [first, ...rest]: readonly string[]): string => `
vrrp_instance lab {
  version 3
  interface ${card}
  virtual_router_id 51
  priority ${priority}
  advert_int 0.1
  virtual_ipaddress {
    ${first}/${PREFIX}
  }
  virtual_ipaddress_excluded {
${rest.map((ip) => `    ${ip}/${PREFIX}\n`).join("")}  }
}
`;

async function start(lab: Lab, node: NodeName, priority: number, ips: readonly string[]): Promise<number> {
  const file = (name: string): string => join(lab.disk(node), name);
  await widen(lab, node);
  writeFileSync(file("keepalived.conf"), configuration(lab.node(node).cards.lan.card, priority, ips));
  const files = ["-f", file("keepalived.conf"), "-p", file("main.pid"), "-r", file("vrrp.pid")];
  const command = ["nice", "-n", "-20", "keepalived", "--dont-fork", "--vrrp", "--no-syslog", ...files];
  return await lab.machine(node).start(command, file("console.log"));
}

/** Calls `measure` while alpha has `count` addresses and beta stands by. `master` is alpha's pid. */
export async function withKeepalived<T>(
  count: number,
  measure: (lab: Lab, ips: readonly string[], master: number) => Promise<T>,
): Promise<T> {
  const lab = await Lab.build({ nodes: ["alpha", "beta"] });
  try {
    const ips = floatingAddresses(lab, count);
    const master = await start(lab, "alpha", 150, ips);
    await until("keepalived to add its addresses", 120_000, 500, async () => {
      const listed = await run(["ip", "-n", lab.node("alpha").namespace, "-br", "-4", "address"]);
      return listed.includes(`${ips.at(-1)}/`) || null;
    });
    // It repeats its announcements after 5 s, and with many addresses sends no advert meanwhile.
    await sleep(Math.min(count, 8000));
    await start(lab, "beta", 100, ips);
    await sleep(1500 + count / 2);
    return await measure(lab, ips, master);
  } finally {
    await lab.close();
  }
}
