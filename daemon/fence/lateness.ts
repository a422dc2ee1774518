/** Holds a shot that was late outside a test against its outlets (F10, R11). */
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { lastShotBy } from "../../consensus/ledger/outlets.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import { reachOf } from "../../consensus/ledger/shots.ts";
import type { Incarnation, Ledger, Outlet } from "../../consensus/ledger/types.ts";
import type { Findings } from "./findings.ts";

interface Shot {
  readonly outlets: readonly Outlet[];
  /** Until the query that has read them as off. */
  readonly took: Millis;
  readonly incarnation: Incarnation | undefined;
}

function isLate(ledger: Ledger, node: NodeId, { outlets, took }: Shot): boolean {
  const isReal = ({ device }: Outlet) =>
    ledger.document?.devices?.some(({ name, type }) => name === device && type !== "lab");
  return outlets.some(isReal) && took > reachOf(ledger, node);
}

export class Lateness {
  readonly #ledger: (() => Ledger) | undefined;
  readonly #findings: Findings;
  readonly #shots = new Map<NodeId, Shot>();

  constructor(ledger: (() => Ledger) | undefined, findings: Findings) {
    this.#ledger = ledger;
    this.#findings = findings;
  }

  note(node: NodeId, shot: Shot): void {
    if (this.#ledger === undefined || !isLate(this.#ledger(), node, shot)) return;
    this.#shots.set(node, shot);
    void this.#findings.note(node, shot.outlets.map(lastShotBy), "failed");
  }

  /** A pair stops using those outlets only when their node is back, because it needs their "off" until then. */
  follow(ledger: Ledger): void {
    for (const [node, shot] of this.#shots) {
      const session = currentSession(ledger, node);
      if (session === null || session.id.incarnation === shot.incarnation) continue;
      this.#shots.delete(node);
      const isPair = ledger.document?.nodes.filter(({ voter }) => voter).length === 2;
      if (isPair && isLate(ledger, node, shot)) void this.#findings.note(node, shot.outlets, "wrong");
    }
  }
}
