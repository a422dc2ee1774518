/** A second holder that gets the same events and evaluates every group at each of them. */
import { inspect, isDeepStrictEqual } from "node:util";
import { advance } from "../../services/holder.ts";
import type { HolderAction, HolderEvent } from "../../services/types.ts";
import { newHolder } from "./specs.ts";

/** The twin has more groups to evaluate, so a ration would make the two differ. */
export const UNRATIONED = { provisionalFrom: 20, membersPerEvent: Number.MAX_SAFE_INTEGER };

export class Twin {
  readonly #holding = newHolder(0, UNRATIONED);

  constructor() {
    this.#holding.dirty.always = true;
  }

  /** Describes how the twin's actions differ from `actions`; null if they are equal. */
  difference(event: HolderEvent, actions: readonly HolderAction[], now: number): string | null {
    const wanted = advance(this.#holding, event, now);
    if (isDeepStrictEqual(actions, wanted)) return null;
    const show = (list: readonly HolderAction[]): string =>
      list.map((action) => inspect(action, false, 6)).join("\n  ");
    return `at ${now.toFixed(1)}, ${event.type}: done\n  ${show(actions)}\nfull evaluation\n  ${show(wanted)}`;
  }
}
