/** Asks the other nodes about a document's units, because a unit of one name may differ between machines (G8, X5). */
import type { NodeId } from "../../consensus/core/types.ts";
import type { PeerCalls } from "../../consensus/transport/calls.ts";
import type { UnitState } from "../../services/agents/unit.ts";
import type { PeerUnits, UnitStates } from "../outliving/units.ts";

const TOPIC = "unit-states";

/** Leaves out a node that does not answer. Its own patrol reports the unit later. */
export type AskUnits = (nodes: readonly NodeId[], units: readonly string[]) => Promise<PeerUnits>;

type Listed = [string, Omit<UnitState, "parts"> & { readonly parts: Listed }][];

const listed = (states: UnitStates): Listed =>
  [...states].map(([unit, state]) => [unit, { ...state, parts: listed(state.parts) }]);
const mapped = (list: Listed): UnitStates =>
  new Map(list.map(([unit, state]) => [unit, { ...state, parts: mapped(state.parts) }]));

export function exchangeUnits(
  calls: PeerCalls,
  unitStates: (units: readonly string[]) => Promise<UnitStates>,
): AskUnits {
  calls.serve(TOPIC, async (_, units) => listed(await unitStates(units as string[])));
  return async (nodes, units) => {
    const answers = await Promise.all(nodes.map((node) => calls.ask(node, TOPIC, units).catch(() => [])));
    return new Map(nodes.map((node, i) => [node, mapped(answers[i] as Listed)]));
  };
}
