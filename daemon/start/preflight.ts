/** Collects all problems that can be found before a start, for `leaseholdd --check`. */

import { isLinkLocal } from "../../configuration/addresses.ts";
import type { NodeFile, NodeSettings } from "../../configuration/node.ts";
import { DOWN_AFTER_MS_MIN } from "../../configuration/standbys.ts";
import { zoneOf } from "../../configuration/zones.ts";
import { LeaseholdError, messageOf } from "../../errors.ts";
import { type Identity, loadIdentity } from "../../identity/identity.ts";
import { createGate } from "../../network/gate.ts";
import { listLinkFacts } from "../../network/kernel/linkfacts.ts";
import { openRoute } from "../../network/kernel/rtnetlink.ts";
import { describeFault, faultsOf, readLinks } from "../../network/links.ts";
import { checkTakeovers } from "../../network/mac/setaside.ts";
import { allInterfaceNames } from "../../network/port.ts";
import { usualDownAfter } from "../../network/standby/types.ts";
import { judgeVrfs } from "../../network/vrf.ts";
import { openClockWatch } from "../machine/condition.ts";
import { missingPerl } from "../machine/programs.ts";

export interface Preflight {
  /** These prevent the start, or prevent this node from holding groups. */
  readonly problems: readonly string[];
  /** The daemon starts despite these. */
  readonly warnings: readonly string[];
}

/** Null if this process runs as root. */
export const rootProblem = (): string | null =>
  process.getuid?.() === 0
    ? null
    : "leaseholdd must run as root: it moves addresses and guards them in the kernel; " +
      "start it with sudo or as a service";

/** Throws LeaseholdError where the keys cannot be used, or are another machine's. */
export function ownIdentity({ node, secrets }: NodeSettings): Identity {
  const identity = loadIdentity(secrets);
  const { role } = identity;
  if (role.type === "node" && role.name === node) return identity;
  throw new LeaseholdError(
    "certificate",
    `${secrets} belongs to ${role.type} ${role.name}; this node is ${node}`,
  );
}

/** `cluster` is absent if the document is invalid. The machine is checked anyway. */
export async function preflight(file: NodeSettings & Partial<NodeFile>): Promise<Preflight> {
  const document = file.cluster?.document ?? null;
  const problems: string[] = [];
  const warnings: string[] = [];
  let identity: Identity | null = null;
  try {
    identity = ownIdentity(file);
  } catch (error) {
    problems.push(messageOf(error));
  }
  const root = rootProblem();
  if (root !== null) return { problems: [...problems, root], warnings };
  warnings.push(...faultsOf(file.cards, readLinks()).map(describeFault));
  problems.push(...checkTakeovers(file.macTakeover ?? []));
  const own = document?.nodes.find(({ name }) => name === file.node);
  for (const found of [
    await checkStandbys(file),
    judgeVrfs(file.cards, listEnslaved(), own?.addresses ?? []),
  ]) {
    problems.push(...found.problems);
    warnings.push(...found.warnings);
  }
  const clock =
    identity === null || document === null
      ? null
      : openClockWatch(identity.tls.cert, () => document.timing.rho);
  await clock?.inquire();
  if (own?.role !== "witness" || file.cards.length > 0) {
    const gate = createGate({ node: file.node, cards: allInterfaceNames(file.cards), guard: file.guard });
    // A daemon may be starting now. If this check disturbed its own, it would run without a guard.
    const guard = await gate.checkGuard("preflight");
    gate.close();
    if (!guard.ok) problems.push(guard.detail);
    const perl = missingPerl();
    if (perl !== null) problems.push(perl);
  }
  // The clock comes last, because measuring its rate takes time.
  warnings.push(...(clock?.warnings() ?? []));
  return { problems, warnings };
}

/** The interfaces that are in a VRF. */
function listEnslaved(): string[] {
  const socket = openRoute();
  try {
    return listLinkFacts(socket).flatMap(({ name, inVrf }) => (inVrf ? [name] : []));
  } finally {
    socket.close();
  }
}

async function checkStandbys({ cards, node, cluster }: NodeSettings & Partial<NodeFile>): Promise<Preflight> {
  if (cards.every(({ standby }) => standby === undefined)) return { problems: [], warnings: [] };
  const { survey } = await import("../../network/standby/edges/survey.ts");
  const { judgeStandbys, miswiring } = await import("../../network/standby/wiring.ts");
  const links = await survey({ only: allInterfaceNames(cards) });
  const { problems, warnings } = judgeStandbys(cards, links);
  warnings.push(...miswiring(cards, links));
  if (cluster === undefined || cluster.document.nodes.length === 1) return { problems, warnings };
  const { nodes, timing } = cluster.document;
  const paths = nodes.find(({ name }) => name === node)?.addresses ?? [];
  for (const path of paths.filter(isLinkLocal)) {
    const card = cards.find(({ name }) => name === zoneOf(path, cards));
    if (card?.standby !== undefined && !card.addresses.some(({ ip }) => ip === path))
      warnings.push(
        `the path ${path} will not move to ${card.standby.name}; add it to the addresses of ${card.name}`,
      );
  }
  const only = cards.find(({ addresses }) => paths.every((path) => addresses.some(({ ip }) => ip === path)));
  const enough = timing.suspectAfter - 2 * timing.heartbeat;
  if (only?.standby !== undefined && (only.downAfter ?? usualDownAfter(timing.ttl)) > enough) {
    const shorter = enough < DOWN_AFTER_MS_MIN ? "" : `, or set downAfter: ${enough}ms`;
    warnings.push(
      `all heartbeats use ${only.name}, so if it fails silently the groups move before ${only.standby.name} ` +
        `takes over; add a second heartbeat path${shorter}`,
    );
  }
  return { problems, warnings };
}
