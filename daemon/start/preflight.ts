/** Collects all problems that can be found before a start, for `leaseholdd --check`. */

import type { NodeFile, NodeSettings } from "../../configuration/node.ts";
import { LeaseholdError, messageOf } from "../../errors.ts";
import { type Identity, loadIdentity } from "../../identity/identity.ts";
import { createGate } from "../../network/gate.ts";
import { describeFault, faultsOf, readLinks } from "../../network/links.ts";
import { checkTakeovers } from "../../network/mac/setaside.ts";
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
  const clock =
    identity === null || document === null
      ? null
      : openClockWatch(identity.tls.cert, () => document.timing.rho);
  await clock?.inquire();
  const own = document?.nodes.find(({ name }) => name === file.node);
  if (own?.role !== "witness" || file.cards.length > 0) {
    const gate = createGate({ node: file.node, cards: file.cards.map((c) => c.name), guard: file.guard });
    const guard = await gate.checkGuard();
    gate.close();
    if (!guard.ok) problems.push(guard.detail);
    const perl = missingPerl();
    if (perl !== null) problems.push(perl);
  }
  // The clock comes last, because measuring its rate takes time.
  warnings.push(...(clock?.warnings() ?? []));
  return { problems, warnings };
}
