/** The state of each group on this node, for `status`. Pure. */

import type { Millis } from "../consensus/core/types.ts";
import { describeResource } from "../consensus/ledger/resources.ts";
import { type GroupName, NO_TOKEN, type SessionId, type Token } from "../consensus/ledger/types.ts";
import { describeCheckState } from "./checks.ts";
import { isLive } from "./gating.ts";
import { describeInterface, inEffect } from "./interfaces.ts";
import type { GroupPhase } from "./localgroup.ts";
import { type LocalMember, type MemberState, stateOf } from "./member.ts";
import type { Holder } from "./state.ts";

export interface MemberStatus {
  readonly name: string;
  readonly type: "address" | "command" | "unit" | "resource" | "unknown";
  /** The address with its prefix length, the program, the unit. */
  readonly what: string;
  readonly state: MemberState;
  /** A short description of the check's state; empty if there is no check. */
  readonly check: string;
}

export interface HolderStatus {
  readonly session: SessionId | null;
  readonly validUntil: Millis;
  readonly gate: "open" | "shut";
  readonly groups: readonly {
    readonly group: GroupName;
    readonly phase: GroupPhase;
    /** When the phase began, on the clock of `now`. */
    readonly since: Millis;
    readonly why: string;
    readonly token: Token;
    /** In the order of the document; empty where nothing of the group has been here. */
    readonly members: readonly MemberStatus[];
  }[];
  /** `up` is null until the kernel has reported the interface. */
  readonly cards: readonly {
    readonly name: string;
    readonly up: boolean | null;
    readonly description: string;
  }[];
  /** What the daemon found wrong with the machine (R15). */
  readonly foreign: readonly string[];
  /** How often another program changed the managed addresses or the gate. */
  readonly externalChanges: number;
}

/** `names` are the groups to describe. */
export function holderStatus(
  holder: Holder,
  now: Millis,
  names: Iterable<GroupName> = new Set([...holder.basis.view.groups.keys(), ...holder.localGroups.keys()]),
): HolderStatus {
  const { basis } = holder;
  return {
    session: basis.session,
    validUntil: basis.validUntil,
    gate: isLive(holder.gating, now) ? "open" : "shut",
    groups: [...names].flatMap((group) => localStatus(holder, group, now) ?? []),
    cards: basis.cards.map(inEffect).map((local) => ({
      name: local.card.name,
      up: local.up,
      description: local.up === null ? `${local.card.name} has no known state yet` : describeInterface(local),
    })),
    foreign: holder.foreign.map(({ text }) => text),
    externalChanges: holder.externalChanges.count,
  };
}

/** Undefined if the holder does not know the group. */
export function localStatus(
  holder: Holder,
  group: GroupName,
  now: Millis,
): HolderStatus["groups"][number] | undefined {
  const local = holder.localGroups.get(group);
  if (local === undefined) {
    if (!holder.basis.view.groups.has(group)) return undefined;
    return { group, phase: "idle", since: now, why: "", token: NO_TOKEN, members: [] };
  }
  const { phase, since, why, token } = local;
  return { group, phase, since, why, token, members: local.members.map(memberStatus) };
}

function memberStatus(member: LocalMember): MemberStatus {
  const { name, spec } = member;
  const state = stateOf(member);
  const check = describeCheckState(member);
  switch (spec?.type) {
    case undefined:
      return { name, type: "unknown", what: "processes of an earlier daemon", state, check };
    case "address":
      return { name, type: "address", what: `${spec.ip}/${spec.prefix}`, state, check };
    case "command":
      return { name, type: "command", what: spec.command.join(" "), state, check };
    case "resource":
      return { name, type: "resource", what: describeResource(spec), state, check };
    case "unit":
      return { name, type: "unit", what: spec.unit, state, check };
  }
}
