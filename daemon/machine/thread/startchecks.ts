/**
 * Each start of a listed unit refuses what `apply` would refuse (G8). A finding comes too late for that: a restart in
 * place asks for no fitness, and a start may follow a reload of systemd at once.
 */
import { impliesHardProofs } from "../../../consensus/ledger/fencepolicy.ts";
import type { GroupSpec } from "../../../consensus/ledger/types.ts";
import { shellStepsIn } from "../../../services/agents/delegation/texts.ts";
import { describeLaterUnleased } from "../../../services/agents/delegation/unleased.ts";
import { groupOf } from "../../../services/agents/files.ts";
import { isSelfContained } from "../../../services/agents/reach.ts";
import { unitStatesWithMounts } from "../../../services/agents/storage/unitmounts.ts";
import { lastReload } from "../../../services/agents/systemctl.ts";
import type { UnitState } from "../../../services/agents/unit.ts";
import { sharedPoll } from "../../../services/agents/unitpoll.ts";
import { wrongHere } from "../../../services/resources.ts";
import { faultOfGuarded } from "../../outliving/guardedmembers.ts";
import { mountFault } from "../../outliving/mounts.ts";
import { unleasedWorkOf } from "../../outliving/unleased.ts";

/** systemd lists dependencies in any order. */
const definitionOf = (state: UnitState): string =>
  JSON.stringify(
    [state, ...new Map([...state.parts].toSorted(([a], [b]) => a.localeCompare(b))).values()].map((each) => [
      [
        each.names,
        each.type,
        each.remainsAfterExit,
        each.user,
        each.starts,
        each.stops,
        each.cleanups,
        each.cleanup !== undefined,
      ],
      Object.values(each.brings ?? {}).map((units) => units.toSorted()),
    ]),
  );

/** What its commands and their scripts say now. */
const textOf = async (state: UnitState): Promise<string> =>
  (
    await shellStepsIn(
      [state, ...state.parts.values()].flatMap(({ starts = [], stops = [] }) => [...starts, ...stops]),
    )
  ).join("\n");

interface Answer {
  readonly state: UnitState;
  /** The reload before its question. */
  readonly reload: number;
  readonly text: string;
}

/** `--force` allows work by its name, and cannot read a script on the disk of a group that is down. */
function withoutTexts(state: UnitState): UnitState {
  const named = [state, ...state.parts.values()].flatMap(({ brings }) => Object.values(brings ?? {}).flat());
  return {
    ...state,
    unleasedCalls: [],
    leftUnits: state.leftUnits?.filter((unit) => named.includes(unit)) ?? [],
  };
}

export class StartChecks {
  #groups: ReadonlyMap<string, GroupSpec> = new Map();
  /** By unit: the last answer. A takeover then asks systemd nothing more. */
  readonly #seen = new Map<string, Answer>();
  readonly #ask = sharedPoll((units) => this.unitStates(units), 0);

  follow(groups: readonly GroupSpec[]): void {
    this.#groups = new Map(groups.map((group) => [group.name, group]));
  }

  async unitStates(units: readonly string[]): Promise<Map<string, UnitState>> {
    const reload = lastReload();
    const states = await unitStatesWithMounts(units);
    for (const [unit, state] of states) this.#seen.set(unit, { state, reload, text: await textOf(state) });
    return states;
  }

  /** Throws a ResourceError that moves the group. */
  async require(service: string, unit: string, now: UnitState): Promise<void> {
    const group = this.#groups.get(groupOf(service));
    const member = group?.members.find(({ name }) => `${group.name}.${name}` === service);
    if (group === undefined || member === undefined || !group.guarded?.includes(member.name)) return;
    const { check: _, ...unchecked } = member;
    const faultIn = async (state: UnitState): Promise<string | null> => {
      const states = new Map([[unit, state]]);
      const allowable = group.members.some(impliesHardProofs) ? withoutTexts(state) : state;
      const [work] = await unleasedWorkOf(group, unchecked, [new Map([[unit, allowable]])]);
      const mount = group.proofs === "hard" ? mountFault(group, unit, state) : null;
      return (
        mount ?? faultOfGuarded([group], group, unit, states) ?? (work ? describeLaterUnleased(work) : null)
      );
    };
    const seen = this.#seen.get(unit);
    // systemd reads an idle unit anew at each question, without a reload.
    const isSame =
      seen?.reload === lastReload() &&
      isSelfContained(now) &&
      definitionOf(seen.state) === definitionOf(now) &&
      seen.text === (await textOf(now));
    // Another unit's script is mended without a reload, so only a new answer refuses.
    if (isSame && (await faultIn(seen.state)) === null) return;
    const state = (await this.#ask([unit])).get(unit);
    const fault = state === undefined ? null : await faultIn(state);
    if (fault !== null) throw wrongHere(fault);
  }
}
