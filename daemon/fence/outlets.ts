/** Reads a node's outlets without switching them, and holds the answers against its heartbeats. */

import { setTimeout as sleep } from "node:timers/promises";
import type { NodeId } from "../../consensus/core/types.ts";
import { ONLY_OUTLET } from "../../consensus/ledger/devices.ts";
import { isDoubt, placed } from "../../consensus/ledger/outlets.ts";
import type { Outlet } from "../../consensus/ledger/types.ts";
import { heardOf, newestOf } from "../../consensus/sessions/liveness.ts";
import { messageOf } from "../../errors.ts";
import { QUICK_OUTAGES } from "../../fencing/devices/agent/outages.ts";
import { whyMisnamed } from "../../fencing/devices/driver.ts";
import { openDeviceOf } from "../../fencing/devices/open.ts";
import type { DeviceFacts } from "../../fencing/failoverreadiness.ts";
import type { Inspection } from "../../fencing/port.ts";
import type { NodeParts } from "../parts.ts";
import { adviceAboutOff } from "./findings.ts";
import { exposeLiar } from "./liars.ts";

export const INSPECT = "fence-inspect";
const RELAY_MS = 2000;
const REVISION_PAUSE_MS = 20;

export const describeOutlet = ({ device, outlet }: Outlet): string =>
  outlet === ONLY_OUTLET ? device : `${device} (${outlet})`;

export function isHeard({ self, replica, now }: NodeParts, node: NodeId): boolean {
  const heard = heardOf(replica.liveness, node);
  return node === self || (heard !== null && now() - heard.receivedAt < replica.timing.suspectAfter);
}

export const namesOf = ({ replica }: NodeParts): NodeId[] =>
  (replica.ledger.document?.nodes ?? []).map(({ name }) => name);

/** Whether the incarnation that is heard now is still heard when a dead one would have fallen silent. */
export async function keepsRunning(parts: NodeParts, node: NodeId): Promise<boolean> {
  const { replica } = parts;
  if (!isHeard(parts, node)) return false;
  const incarnation = newestOf(replica.liveness, node);
  await sleep(2 * replica.timing.suspectAfter);
  return isHeard(parts, node) && newestOf(replica.liveness, node) === incarnation;
}

const failed = (trouble: string): Inspection => ({ status: null, trouble, gaveWay: false });
const specOf = ({ replica }: NodeParts, { device }: Outlet) =>
  replica.ledger.document?.devices?.find(({ name }) => name === device);

export async function inspectHere(parts: NodeParts, outlet: Outlet, isGlance = false): Promise<Inspection> {
  const spec = specOf(parts, outlet);
  // An outlet comes from a valid document, so this node has not applied that one yet, as at the founding.
  if (spec === undefined)
    return { status: null, trouble: "this node's document does not name the device yet", gaveWay: true };
  return openDeviceOf(parts.replica.ledger.document!, spec).inspect(outlet.outlet, spec.timeout, isGlance);
}

/** An answer by other settings than the asker's would count for those. An earlier release sends none. */
export async function inspectForPeer(
  parts: NodeParts,
  asked: Outlet & { place?: string },
): Promise<Inspection> {
  for (const end = parts.now() + RELAY_MS / 2; parts.now() < end; await sleep(REVISION_PAUSE_MS)) {
    const { place } = placed(parts.replica.ledger.document, parts.self, asked);
    if (place === (asked.place ?? place)) return inspectHere(parts, asked);
  }
  return { status: null, trouble: "it has applied another revision", gaveWay: true };
}

/** The peers that may have to switch `node` off. */
export const shootersAt = (parts: NodeParts, node: NodeId): NodeId[] =>
  (parts.replica.ledger.document?.nodes ?? [])
    .filter(
      ({ name, role }) => name !== parts.self && name !== node && role !== "witness" && isHeard(parts, name),
    )
    .map(({ name }) => name);

/** A peer reads this node's own outlets. It is the peer that must reach them, and many hosts cannot reach their BMC. */
function inspectOwn(parts: NodeParts, outlet: Outlet, turn: number): Promise<Inspection> {
  const peers = shootersAt(parts, parts.self);
  return inspectFrom(parts, peers[turn % peers.length], outlet);
}

export async function inspectFrom(
  parts: NodeParts,
  peer: NodeId | undefined,
  outlet: Outlet,
): Promise<Inspection> {
  const { calls } = parts;
  if (peer === undefined || calls?.isAllowed !== true) return inspectHere(parts, outlet);
  try {
    const read = (await calls.ask(
      peer,
      INSPECT,
      placed(parts.replica.ledger.document, parts.self, outlet),
      (specOf(parts, outlet)?.timeout ?? 0) + RELAY_MS,
    )) as Inspection;
    return read.status === null ? { ...read, trouble: `from ${peer}: ${read.trouble}` } : read;
  } catch (error) {
    return { status: null, trouble: messageOf(error), gaveWay: true };
  }
}

/** An outlet that cannot be this node's counts as one that fails: its proof would be false (R8). */
export async function inspectOutlet(
  parts: NodeParts,
  node: NodeId,
  outlet: Outlet,
  turn = 0,
): Promise<Inspection> {
  const running = (): unknown => isHeard(parts, node) && newestOf(parts.replica.liveness, node);
  const before = running();
  const { document } = parts.replica.ledger;
  const answer = parts.fencing.readings.expect(node, outlet);
  const read = await (node === parts.self ? inspectOwn(parts, outlet, turn) : inspectHere(parts, outlet));
  if (read.status === null && !read.mayBeOff) return read;
  if (read.status !== null && namesOf(parts).some((name) => name !== node && name === read.label))
    return failed(`the device calls this outlet ${read.label}; correct the power of ${node}, or that name`);
  const misnamed = read.status && whyMisnamed(read, [], parts.fencing.findings.testedPlug(node, outlet));
  if (misnamed) return failed(misnamed);
  answer(read.status ?? "off", before !== false && before === running());
  const { findings } = parts.fencing;
  const isOn = async (): Promise<boolean> => (await inspectHere(parts, outlet)).status === "on";
  // A node that cannot ask says so in `--really`, and the warning about the agent stands until then.
  if (read.status === "on" && node !== parts.self)
    await exposeLiar(parts, node, outlet, { outages: QUICK_OUTAGES, isOn }).catch(() => null);
  if (findings.of(node, outlet) === "wrong") {
    void findings.note(node, [], "wrong");
    return { status: null, trouble: findings.describe(node, outlet, "wrong"), gaveWay: false, isWrong: true };
  }
  if (findings.of(node, outlet) === "unheeded") return failed(findings.describe(node, outlet, "unheeded"));
  if (read.status === "on") {
    void findings.note(node, [outlet], "on", document);
    if (before !== false && node !== parts.self) parts.replica.outletsWork([outlet]);
  } else if (before === running() && (await keepsRunning(parts, node))) {
    await findings.note(node, [outlet], "off", document);
    // One of two supplies may be back, and another node may have recorded that meanwhile.
    if (findings.of(node, outlet) === "off" && (await isOn()))
      void findings.note(node, [outlet], "on", document);
    const said = read.status === null ? ` (${read.trouble})` : "";
    return failed(`the outlet reads as off while ${node} runs${said}; ${adviceAboutOff(node)}`);
  } else if (findings.of(node, outlet) === "off") return failed(findings.describe(node, outlet, "off"));
  return read;
}

const describeFailure = (node: NodeId): string =>
  `did not switch ${node} off when it was told to, or did not get the order, or another node fell silent ` +
  "meanwhile. It is still tried, and may work. Correct what `leasehold fence history` names or the cabling, " +
  `or raise its timeout if it was only late, and prove that: leasehold fence test ${node} --really`;

/** The newest answers, with what is known of each outlet now. A finding does not wait for the next query (F10). */
export const outletsNow = ({ devices, fencing }: NodeParts): DeviceFacts[] =>
  (devices?.() ?? []).map((facts) => {
    const { name, node, outlet, level, answeredAt } = facts;
    const answer = { name, node, outlet, level, answeredAt };
    const found = fencing.findings.of(node, { device: name, outlet });
    if (isDoubt(found))
      return {
        ...answer,
        trouble: fencing.findings.describe(node, { device: name, outlet }, found),
        isDoubted: true,
      };
    const isSame = (each: Outlet): boolean => each.device === name && each.outlet === outlet;
    if (
      facts.trouble === undefined &&
      fencing.findings.failed().some((each) => each.node === node && isSame(each.outlet))
    )
      return { ...answer, trouble: `it ${describeFailure(node)}`, isDoubted: true, isStillTried: true };
    const known = facts.isDoubted ? answer : facts;
    // An answer from before the node's boot allows no proof (F11).
    return fencing.readings.lacks(node, { device: name, outlet }) ? { ...known, answeredAt: null } : known;
  });

/** For `status` and `doctor`. An agent that is not in the table may read a running machine as off. */
export const untriedWarnings = ({ fencing: { findings } }: NodeParts): string[] => [
  ...findings.failed().map(({ node, outlet }) => `${describeOutlet(outlet)} ${describeFailure(node)}`),
  ...findings
    .untried()
    .map(
      ({ node, outlet, agent, hasChanged }) =>
        (hasChanged
          ? `On this node, ${agent} is not the file that was tested; all nodes need the same. `
          : `Leasehold does not know when ${agent} reads a machine as off. `) +
        `If ${node} goes off by itself, a takeover may need a confirmation. ` +
        `Prove that ${describeOutlet(outlet)} switches ${node} off: leasehold fence test ${node} --really`,
    ),
];

/** For `doctor`: no query can tell an outlet that is on from another machine's. */
export function cablingAdvice({ fencing: { findings } }: NodeParts): string[] {
  const nodes = findings.unproven().filter((name) => !findings.untried().some(({ node }) => node === name));
  if (nodes.length === 0) return [];
  return [
    `no test has shown that the outlets of ${nodes.join(", ")} are the right ones from each node, and act in time. ` +
      "A wrong one can give a false proof, and a late one can leave two machines off. " +
      "Once for each, on standby: leasehold fence test NODE --really",
  ];
}
