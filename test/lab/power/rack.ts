/** The fence devices of a lab of any size. BMCs and the WTI are on a network that the lab's faults spare. */
import type { ChildProcess } from "node:child_process";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "../lab.ts";
import type { NodeName } from "../plan.ts";
import { ip, ipForce } from "../shell.ts";
import { type Mains, type PowerSwitch, startSwitch } from "../switching.ts";
import { BMC_USER, startBmc, startWtiFront } from "./fronts.ts";

const DEVICE_KINDS = ["lab", "ipmi", "wti"] as const;
export type DeviceKind = (typeof DEVICE_KINDS)[number];

/** Reads the option --device. */
export function deviceKindOf(text = "lab"): DeviceKind {
  const kind = DEVICE_KINDS.find((each) => each === text);
  if (kind === undefined) throw new Error(`--device ${text}: expected ${DEVICE_KINDS.join(" or ")}`);
  return kind;
}

/** What the document says that a shot takes at most, and what the relays take, milliseconds. */
export const BOUND_MS = 1000;
const TIMEOUT_MS = { lab: 2000, wti: 2000, ipmi: 6000 } as const;
/** A real device's bound is at least its timeout (R11). */
export const boundOf = (kind: DeviceKind): number => (kind === "lab" ? BOUND_MS : TIMEOUT_MS[kind]);
export const DEVICE_MS = 100;

export interface Rack extends PowerSwitch {
  readonly kind: DeviceKind;
  readonly password: string;
  /** Of a node's entry in the cluster document: what follows its addresses. */
  power(node: NodeName): string;
  documentLines(): string[];
}

const BRIDGE = "br-power";
const HOST = "10.79.0.254";
const FIRST_BMC_PORT = 6230;

export async function raiseRack(kind: DeviceKind, lab: Lab, mains: Mains): Promise<Rack> {
  const names = lab.plan.nodes.map(({ name }) => name);
  const namespace = lab.plan.switchNamespace;
  const socket = join(lab.folder, "pdu");
  const relays = await startSwitch(socket, Object.fromEntries(names.map((node, i) => [i + 1, node])), mains);
  const password = randomBytes(7).toString("hex");
  const passwordFile = join(lab.folder, "device-password");
  writeFileSync(passwordFile, `${password}\n`, { mode: 0o600 });
  const front = { socket, host: HOST, passwordFile, namespace };
  const processes: ChildProcess[] = [relays.process];
  if (kind !== "lab") await layPowerNetwork(lab);
  if (kind === "wti") processes.push(await startWtiFront({ ...front, port: 23 }, names));
  if (kind === "ipmi")
    for (const i of names.keys())
      processes.push(await startBmc({ ...front, port: FIRST_BMC_PORT + i }, i + 1));
  for (const each of processes) lab.adopt(each);
  const login = `address: ${HOST}, password-file: ${passwordFile}`;
  const devices = {
    lab: [`name: pdu, type: lab, socket: ${socket}`],
    wti: [`name: pdu, type: wti, ${login}`],
    ipmi: names.map(
      (node, i) => `name: bmc-${node}, type: ipmi, ${login}, port: ${FIRST_BMC_PORT + i}, user: ${BMC_USER}`,
    ),
  }[kind];
  return {
    ...relays,
    kind,
    password,
    async behave(behaviour) {
      // A device without power answers no packet at all.
      if (kind !== "lab")
        await ip([`link set ${BRIDGE} ${behaviour.type === "dead" ? "down" : "up"}`], namespace);
      await relays.behave(behaviour);
    },
    power(node) {
      const outlet = kind === "wti" ? node : names.indexOf(node) + 1;
      return `, power: [{device: ${kind === "ipmi" ? `bmc-${node}` : `pdu, outlet: ${outlet}`}}]`;
    },
    documentLines: () => [
      "fencing:",
      "  devices:",
      ...devices.map((each) => `    - {${each}, timeout: ${TIMEOUT_MS[kind]}ms, bound: ${boundOf(kind)}ms}`),
    ],
  };
}

async function layPowerNetwork(lab: Lab): Promise<void> {
  const { switchNamespace, nodes } = lab.plan;
  await ip(
    [
      `link add ${BRIDGE} address 02:4c:48:00:09:79 type bridge stp_state 0 forward_delay 0`,
      `addr add ${HOST}/24 dev ${BRIDGE}`,
      `link set ${BRIDGE} up`,
    ],
    switchNamespace,
  );
  await lab.atEveryBoot(async (node) => {
    const host = nodes.indexOf(node) + 1;
    const port = `${node.name}-pw`;
    await ipForce([`link del ${port}`], switchNamespace); // The kernel may still keep the last boot's namespace.
    await ip(
      [
        `link add ${port} type veth peer name power0 address 02:4c:48:00:79:${host} netns ${node.namespace}`,
        `link set ${port} master ${BRIDGE} up`,
      ],
      switchNamespace,
    );
    await ip([`addr add 10.79.0.${host}/24 dev power0`, "link set power0 up"], node.namespace);
  });
}
