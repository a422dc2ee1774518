/** Members with hard proofs that lack the operator's word for their orders (G14). */
import { afterEach } from "node:test";
import { machine } from "./machine.ts";
import { MARKING, NAME, script } from "./members.ts";

export const ORDERS_DEMO = /it has systemd start demo\.service, .*--force on this node if its stop ends all/;
/** A busy machine may hide one call from the watcher. */
export const thrice = (call: string): string => `for i in 1 2 3; do ${call}; sleep 0.2; done`;

export async function withoutWord(start: string, status: string = MARKING[2]) {
  const { spec } = await script(`${MARKING[0]}; ${start}`, MARKING[1], status, "hard");
  return { spec: { ...spec, mayNotOrder: true, monitor: { ...spec.monitor, every: 500 } } };
}

afterEach(() => machine.tryRun(["sh", "-c", "rm -f /run/on /run/now; systemctl disable --runtime demo"]));

export const WRAP = { type: "unit", name: NAME, unit: "wrap.service", startTimeout: 20_000, isHard: true };
export const UNLISTED = { spec: WRAP };
export const LISTED = { spec: { ...WRAP, mayNotOrder: true } };

export async function install(start: string, head = ""): Promise<void> {
  const stop = "ExecStopPost=true";
  await machine.write(
    "/etc/systemd/system/wrap.service",
    `${head}[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=${start}\n${stop}\n`,
  );
  await machine.run(["systemctl", "daemon-reload"]);
}
