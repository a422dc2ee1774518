/**
 * Plays this node's part of a planned move on a scratch holder, and discards its actions. The code of a move
 * runs so rarely that V8 would otherwise compile it while the address is silent. Pure.
 */
import type { NodeId } from "../../consensus/core/types.ts";
import { groupSpecOf, tokenOf } from "../../consensus/ledger/query.ts";
import type { Handoff, Lease, Ledger, SessionId } from "../../consensus/ledger/types.ts";
import { decodeEnvelopes, encodeEnvelopes } from "../../proto/codec.ts";
import { advance, createHolder } from "../../services/holder.ts";
import type { HolderAction, HolderEvent } from "../../services/types.ts";

/** More members run no other code. */
const MEMBERS_MAX = 3;
const EVENTS_MAX = 30;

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

function successOf(action: HolderAction): HolderEvent[] {
  if (action.type === "gate")
    return [{ type: "gate-answer", operation: action.operation, answer: { ok: true } }];
  if (action.type === "propose" || !("id" in action)) return [];
  return [{ type: "done", action: action.id, ok: true, detail: "" }];
}
