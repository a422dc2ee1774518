/**
 * Plays this node's part of a planned move on a scratch holder, and discards its actions. The code of a move
 * runs so rarely that V8 would otherwise compile it while the address is silent. Pure.
 */
import type { NodeId } from "../../consensus/core/types.ts";
import { copyLedger } from "../../consensus/ledger/copy.ts";
import { groupSpecOf, tokenOf } from "../../consensus/ledger/query.ts";
import type { GroupName, Handoff, Lease, Ledger, SessionId } from "../../consensus/ledger/types.ts";
import type { NetworkInterface } from "../../network/port.ts";
import { decodeEnvelopes, encodeEnvelopes } from "../../proto/codec.ts";
import { advance, createHolder } from "../../services/holder.ts";
import type { HolderAction, HolderEvent } from "../../services/types.ts";

/** More members run no other code. */
const MEMBERS_MAX = 3;
const EVENTS_MAX = 30;
const MANY_MEMBERS_MAX = 3000;
const GRANTS_AT_ONCE = 10;

/** `self` is the holder or the planned successor of `lease`. Returns the types of the discarded actions. */
export function rehearse(ledger: Ledger, lease: Lease, self: NodeId): HolderAction["type"][] {
  const { group, holder, heir, token } = lease;
  const spec = groupSpecOf(ledger, group);
  if (ledger.document === null || spec === null || holder === null) return [];
  const document = { ...ledger.document, groups: [{ ...spec, members: spec.members.slice(0, MEMBERS_MAX) }] };
  const { ttl } = document.timing;
  const scratch = createHolder({ self, ttl, cards: [] });
  const played: HolderAction["type"][] = [];
  const play = (first: HolderEvent): void => {
    const events = [first];
    for (let at = 0; at < Math.min(events.length, EVENTS_MAX); at++) {
      const actions = advance(scratch, events[at]!, 0);
      played.push(...actions.map(({ type }) => type));
      events.push(...actions.flatMap(successOf));
    }
  };
  const show = (as: Lease): void =>
    play({ type: "ledger", ledger: { ...ledger, document, leases: new Map([[group, as]]) } });
  const holds = holder.node === self;
  play({ type: "leftovers", addresses: [], services: [], guard: { ok: true, detail: "" } });
  play({ type: "session", session: holds || heir === null ? holder : heir.session, validUntil: ttl });
  if (holds) show({ ...lease, heir: null, move: null, promised: false });
  if (heir === null) return played;
  show(lease);
  const release = { type: "release", group, session: holder, token, failed: false, evidence: "" } as const;
  const word: Handoff = { release, successor: heir.session, token: heir.token };
  decodeEnvelopes(encodeEnvelopes([{ type: "let-go", ...word }]));
  if (!holds) play({ type: "let-go", from: holder.node, word });
  return played;
}

/** Plays the grant of the first group to this session. */
export function rehearseTakeover(ledger: Ledger, session: SessionId): HolderAction["type"][] {
  const [first] = ledger.leases.values();
  if (first === undefined) return [];
  const token = tokenOf(ledger.epoch, ledger.applied);
  return rehearse(ledger, { ...first, state: "held", holder: session, token, heir: null }, session.node);
}

/**
 * Plays the grant of many groups, often enough for V8 to optimize the code. Otherwise the compiler takes a third
 * of the CPU during the takeover. Yields the discarded actions of each event, and nothing for a small document.
 */
export function* rehearseMany(
  ledger: Ledger,
  session: SessionId,
  cards: readonly NetworkInterface[],
): Generator<readonly HolderAction[]> {
  if (ledger.document === null) return;
  let members = 0;
  const groups = ledger.document.groups.filter((spec) => {
    members += spec.members.length;
    return members <= MANY_MEMBERS_MAX;
  });
  const document = { ...ledger.document, groups };
  const copy = { ...copyLedger(ledger, []), document };
  const token = tokenOf(ledger.epoch, ledger.applied);
  const grant = { state: "held", holder: session, token, heir: null, move: null, report: null } as const;
  for (let played = 0; played < MANY_MEMBERS_MAX; played += members) {
    const scratch = createHolder({ self: session.node, ttl: document.timing.ttl, cards });
    if (members < scratch.bulk.provisionalFrom) return;
    // Real times have fractions, and V8 discards code that has seen only integers.
    const now = 0.5;
    const leases = new Map<GroupName, Lease>();
    const events: HolderEvent[] = [
      { type: "leftovers", addresses: [], services: [], guard: { ok: true, detail: "" } },
      { type: "session", session, validUntil: now + document.timing.ttl },
    ];
    const play = (event: HolderEvent): HolderAction[] => {
      const actions = advance(scratch, event, now);
      events.push(...actions.flatMap(successOf));
      return actions;
    };
    for (
      let turn = 0;
      turn < MANY_MEMBERS_MAX && (events.length > 0 || leases.size < groups.length);
      turn++
    ) {
      yield play({ type: "several", events: events.splice(0, EVENTS_MAX) });
      const next = groups.slice(leases.size, leases.size + GRANTS_AT_ONCE);
      for (const { name } of next) leases.set(name, { ...copy.leases.get(name)!, ...grant });
      yield play(next.length === 0 ? { type: "tick" } : { type: "ledger", ledger: { ...copy, leases } });
    }
  }
}

function successOf(action: HolderAction): HolderEvent[] {
  if (action.type === "gate")
    return [{ type: "gate-answer", operation: action.operation, answer: { ok: true } }];
  if (action.type === "propose" || !("id" in action)) return [];
  return [{ type: "done", action: action.id, ok: true, detail: "" }];
}
