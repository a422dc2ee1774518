/** A pair's power switch and serial line in the lab, and their settings. */
import type { Lab } from "./lab.ts";
import { type NullModem, plugNullModem } from "./nullmodem.ts";
import type { NodeName } from "./plan.ts";
import type { Rack } from "./power/rack.ts";
import type { PowerSwitch } from "./switching.ts";

export const PAIR_NAMES = ["alpha", "beta"] as const;
/**
 * - switch: both nodes have a power switch.
 * - calm: the same, with the default ping period.
 * - serial: a power switch and a serial line.
 * - risk: `acceptNonTransitiveRisk`, which excludes a switch.
 * - risk-serial: the same, with a serial line.
 */
export type PairKind = "switch" | "calm" | "serial" | "risk" | "risk-serial";

export const PING_TIMEOUT_MS = 300;

export interface PairLab {
  /** Throws where there is none. */
  readonly switch: PowerSwitch;
  /** What the switch did to the power, oldest first; empty where there is none. */
  readonly throws: PowerSwitch["throws"];
  /** With a switch, the survivor powers a fenced node on again. Without one, an operator must. */
  readonly hasSwitch: boolean;
  readonly modem: NullModem;
  /** Lines of a node's own file. */
  nodeLines(node: NodeName): string[];
  /** Of its entry in the cluster document: what follows its addresses. */
  power(node: NodeName): string;
  documentLines(): string[];
  /** Throws if the power switch has turned off the last running node since that time. */
  neverBothOff(since: number): void;
  close(): Promise<void>;
}

export async function raisePairLab(kind: PairKind, lab: Lab, pdu: Rack | null): Promise<PairLab> {
  const modem = kind.endsWith("serial") ? await plugNullModem() : null;
  if (modem !== null) lab.adopt(modem);
  const there = <T>(thing: T | null): T => {
    if (thing === null) throw new Error(`a pair of the kind "${kind}" does not have that`);
    return thing;
  };
  return {
    get switch() {
      return there(pdu);
    },
    throws: pdu?.throws ?? [],
    hasSwitch: pdu !== null,
    get modem() {
      return there(modem);
    },
    nodeLines(node) {
      if (modem === null) return [];
      const port = modem.ports[node === PAIR_NAMES[0] ? 0 : 1];
      const peer = PAIR_NAMES.find((name) => name !== node);
      return [`serial: {device: ${port}, baud: 115200, peer: ${peer}}`];
    },
    power: (node) => pdu?.power(node) ?? "",
    documentLines: () => [
      "arbitration:",
      `  targets: [${lab.plan.targets.join(", ")}]`,
      ...(kind === "calm" ? [] : ["  period: 1s"]),
      `  timeout: ${PING_TIMEOUT_MS}ms`,
      "  returnAfter: 3s",
      `  acceptNonTransitiveRisk: ${kind.startsWith("risk")}`,
      ...(pdu?.documentLines() ?? []),
    ],
    neverBothOff(since) {
      for (const { at, node, to, on } of pdu?.throws ?? []) {
        if (at >= since && to === "off" && on.length === 0)
          throw new Error(`both are off: ${node} was switched off while the other had no power`);
      }
    },
    async close() {
      await modem?.close();
    },
  };
}
