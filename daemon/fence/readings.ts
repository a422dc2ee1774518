/** The readings since each node's boot: the ledger's, and this node's that are not in it yet (F11). */
import type { NodeId } from "../../consensus/core/types.ts";
import { isSameOutlet, placed } from "../../consensus/ledger/outlets.ts";
import { isCurrent, needsReading, newestIncarnation, type Reading } from "../../consensus/ledger/readings.ts";
import { SHOTS_FROM } from "../../consensus/ledger/shots.ts";
import type { Incarnation, Outlet } from "../../consensus/ledger/types.ts";
import type { FindingsDeps } from "./findings.ts";

type Status = "on" | "off" | null;

interface ReadingsDeps extends FindingsDeps {
  /** Whether this node's journal has an "off" of that incarnation. A split pair commits none. */
  readonly recallsOff?: (node: NodeId, incarnation: Incarnation) => boolean;
}

export class Readings {
  readonly #deps: ReadingsDeps;
  #unrecorded: readonly Reading[] = [];

  constructor(deps: ReadingsDeps) {
    this.#deps = deps;
  }

  /** "on" if it has read so since the node's boot, and null if no query has been answered. */
  of(node: NodeId, outlet: Outlet, document = this.#deps.document()): Status {
    const ledger = this.#deps.ledger?.();
    if (ledger === undefined) return null;
    const asked = placed(document, node, outlet);
    const own = this.#unrecorded.filter((each) => isCurrent(ledger, each));
    const known = [...ledger.readings, ...own].filter((each) => isSameOutlet(each, asked));
    if (known.length === 0) return null;
    return known.some(({ isOn }) => isOn) ? "on" : "off";
  }

  /** Whether the outlet's "off" would prove nothing. */
  lacks(node: NodeId, outlet: Outlet, document = this.#deps.document()): boolean {
    const ledger = this.#deps.ledger?.();
    return ledger !== undefined && this.of(node, outlet, document) !== "on" && needsReading(ledger, node);
  }

  /** Call it before a query, and its result with the answer. That counts on this node at once. */
  expect(
    node: NodeId,
    outlet: Outlet,
    document = this.#deps.document(),
  ): (status: Status, isRunning?: boolean) => void {
    const ledger = this.#deps.ledger?.();
    const incarnation = ledger && newestIncarnation(ledger, node);
    if (ledger === undefined || incarnation === undefined || ledger.level < SHOTS_FROM) return () => {};
    const asked = { ...placed(document, node, outlet), incarnation };
    return (status, isRunning = false) => {
      const known = this.of(node, outlet, document);
      // Whoever wants a silent machine back switches its outlet on, also one that does not feed it.
      const counts = status === "on" ? isRunning || !this.#wasOff(node, incarnation) : known === null;
      if (status === null || known === "on" || !counts) return;
      this.#unrecorded = [...this.#unrecorded, { ...asked, isOn: status === "on" }];
      void this.record();
    };
  }

  /** Of any outlet, because a revision may give the same one another name. */
  #wasOff(node: NodeId, incarnation: Incarnation): boolean {
    const own = this.#unrecorded.filter((each) => each.incarnation === incarnation);
    return (
      [...(this.#deps.ledger?.().readings ?? []), ...own].some((each) => each.node === node && !each.isOn) ||
      this.#deps.recallsOff?.(node, incarnation) === true
    );
  }

  /** Whether a node that may fire would take the outlet's "on" for its first answer. In a pair, only the peer fires. */
  isOffUnknown(node: NodeId, outlet: Outlet, self: NodeId | undefined): boolean {
    const ledger = this.#deps.ledger?.();
    const voters = (ledger?.document?.nodes ?? []).flatMap(({ name, voter }) => (voter ? name : []));
    if (voters.length === 2 && voters.includes(node) && voters.includes(self ?? node)) return false;
    return this.lacks(node, outlet) && !ledger?.readings.some((each) => each.node === node && !each.isOn);
  }

  /** Proposes the readings that the ledger lacks, such as those of a split. */
  async record(): Promise<void> {
    const sent = this.#unrecorded;
    if (sent.length > 0 && (await this.#deps.commit?.(sent.map((each) => ({ type: "reading", ...each })))))
      this.#unrecorded = this.#unrecorded.filter((each) => !sent.includes(each));
  }
}

export const describeUnread = (node: NodeId): string =>
  `no query with these settings has shown since ${node} booted that the outlet may feed it. ` +
  `If you have seen that ${node} is off: leasehold fence confirm ${node}`;

export const describeUnrecorded = (node: NodeId): string =>
  `it has not read as on since ${node} booted, and no majority can record that, so a spare outlet could become ` +
  `a proof. If you have seen that ${node} is off: leasehold fence ${node} --on --force`;
