/** Commands of operators, nodes and applications, other than for group leases: wire <-> core types. */

import { logIndex, nodeId, term } from "../consensus/core/types.ts";
import {
  type Command,
  groupName,
  type InterfaceFact,
  incarnation,
  token,
} from "../consensus/ledger/types.ts";
import { cidrFromWire, cidrToWire } from "./document.ts";
import { watchdogCommandFromWire, watchdogCommandToWire } from "./fencepolicy.ts";
import type { leasehold } from "./generated/leasehold.js";
import { keyCommandFromWire, keyCommandToWire } from "./keys.ts";
import { mountsCommandFromWire, mountsToWire } from "./mounts.ts";
import { sessionFromWire, sessionToWire } from "./session.ts";
import {
  daemonsFromWire,
  daemonsToWire,
  outletFromWire,
  outletToWire,
  readingFromWire,
  readingToWire,
  shotFromWire,
  shotToWire,
} from "./shots.ts";
import {
  duration,
  enumeration,
  fromToken,
  fromUint64,
  level,
  name,
  refuse,
  required,
  toToken,
  toUint32,
  toUint64,
} from "./wire.ts";

const KINDS = [
  "standby",
  "want",
  "maintain",
  "restart",
  "cards",
  "acquire",
  "yield",
  "lapse",
  "certify",
  "readmit",
  "watchdog",
  "shot",
  "shot-outlived",
  "may-switch-on",
  "outlet",
  "reading",
  "free-disks",
  "mounts",
  "recover",
  "raise-level",
  "key",
] as const;
export type RequestCommand = Extract<Command, { readonly type: (typeof KINDS)[number] }>;
export const isRequest = (c: Command): c is RequestCommand => (KINDS as readonly string[]).includes(c.type);

const interfaceRole = enumeration<InterfaceFact["role"]>("card role", { primary: 1 });

/** Requires the field that a oneof selects. */
const body = <T>(part: T | null): T => required(part, "a command's body");

export function requestToWire(c: RequestCommand): leasehold.v1.LedgerCommand.$Properties {
  switch (c.type) {
    case "standby":
      return { standby: { node: name(c.node, "a node on standby"), on: c.on, by: c.by } };
    case "want":
      return { want: { group: name(c.group, "a group's name"), running: c.running, by: c.by } };
    case "maintain": {
      const group = c.group === null ? null : name(c.group, "a group's name");
      return { maintain: { group, on: c.on, by: c.by } };
    }
    case "restart":
      return { restart: { node: name(c.node, "a node's name"), requestId: c.requestId, by: c.by } };
    case "certify": {
      const start = toUint64(c.incarnation, "an incarnation");
      const generation = name(c.generation, "a generation");
      return { certify: { node: name(c.node, "a node's name"), generation, incarnation: start } };
    }
    case "recover":
      return { recover: { survivor: name(c.survivor, "a survivor"), lost: [...c.lost], by: c.by } };
    case "key":
      return { key: keyCommandToWire(c) };
    case "raise-level":
      return { raiseLevel: { to: toUint32(c.to, "a level"), by: c.by } };
    case "watchdog":
      return { watchdog: watchdogCommandToWire(c) };
    case "shot":
      return {
        shot: { ...shotToWire(c.node, { ...c, exposed: c.heard ?? [] }), forced: c.forced === true },
      };
    case "shot-outlived":
      return {
        shotOutlived: {
          node: c.node,
          index: toUint64(c.index, "a log index"),
          ...(c.bystander && { bystander: c.bystander }),
          heard: daemonsToWire(c.heard ?? []),
        },
      };
    case "may-switch-on":
      return { maySwitchOn: name(c.node, "a node's name") };
    case "mounts":
      return { mounts: mountsToWire(c) };
    case "free-disks":
      return { freeDisks: { group: name(c.group, "a group's name"), session: sessionToWire(c.session) } };
    case "outlet":
      return { outlet: outletToWire(c) };
    case "reading":
      return { reading: readingToWire(c) };
    case "readmit":
      return { readmit: { node: name(c.node, "a node's name"), generation: c.generation, by: c.by } };
    case "cards":
      return { cards: { session: sessionToWire(c.session), cards: c.cards.map(interfaceToWire) } };
    case "acquire": {
      const ttl = duration(c.ttl, "a lease's ttl");
      return {
        acquire: {
          name: c.name,
          owner: c.owner,
          ttl,
          note: c.note,
          ...(c.by && { by: c.by }),
          ...(c.key && { key: c.key }),
        },
      };
    }
    case "yield":
      return { yield: { name: c.name, owner: c.owner, token: toToken(c.token, "a token") } };
    case "lapse": {
      const proposed = toUint64(c.term, "a Lapse's term");
      return { lapse: { name: c.name, token: toToken(c.token, "a token"), term: proposed } };
    }
    default:
      return refuse(`a command of type "${(c as { type?: unknown }).type}" is unknown`);
  }
}

/** Returns null for any other kind of command. */
export function requestFromWire(wire: leasehold.v1.LedgerCommand): RequestCommand | null {
  switch (wire.body) {
    case "standby": {
      const { node, on, by } = body(wire.standby);
      return { type: "standby", node: nodeId(name(node, "a node on standby")), on, by };
    }
    case "want": {
      const { group, running, by } = body(wire.want);
      return { type: "want", group: groupName(name(group, "a group's name")), running, by };
    }
    case "maintain": {
      const { on, by } = body(wire.maintain);
      const group = body(wire.maintain).group ?? null;
      const named = group === null ? null : groupName(name(group, "a group's name"));
      return { type: "maintain", group: named, on, by };
    }
    case "restart": {
      const { node, requestId, by } = body(wire.restart);
      return { type: "restart", node: nodeId(name(node, "a node's name")), requestId, by };
    }
    case "cards": {
      const { session, cards } = body(wire.cards);
      return { type: "cards", session: sessionFromWire(session), cards: cards.map(interfaceFromWire) };
    }
    case "certify": {
      const { node, generation } = body(wire.certify);
      const start = incarnation(fromUint64(body(wire.certify).incarnation, "an incarnation"));
      const named = nodeId(name(node, "a node's name"));
      return {
        type: "certify",
        node: named,
        generation: name(generation, "a generation"),
        incarnation: start,
      };
    }
    case "recover": {
      const { survivor, lost, by } = body(wire.recover);
      const gone = lost.map((each) => nodeId(name(each, "a lost node")));
      return { type: "recover", survivor: nodeId(name(survivor, "a survivor")), lost: gone, by };
    }
    case "key":
      return keyCommandFromWire(body(wire.key));
    case "raiseLevel": {
      const { to, by } = body(wire.raiseLevel);
      return { type: "raise-level", to: level(to), by };
    }
    case "watchdog":
      return watchdogCommandFromWire(body(wire.watchdog));
    case "shot": {
      const [node, { index: _, bystanders: __, wasUp: ___, exposed: heard, ...shot }] = shotFromWire(
        body(wire.shot),
      );
      return {
        type: "shot",
        node,
        ...shot,
        ...(heard && { heard }),
        ...(body(wire.shot).forced && { forced: true }),
      };
    }
    case "shotOutlived": {
      const { node, index, bystander, heard } = body(wire.shotOutlived);
      const at = logIndex(fromUint64(index, "a log index"));
      return {
        type: "shot-outlived",
        node: nodeId(name(node, "a node's name")),
        index: at,
        ...(heard.length > 0 && { heard: daemonsFromWire(heard) }),
        ...(bystander !== "" && { bystander: nodeId(name(bystander, "a node's name")) }),
      };
    }
    case "maySwitchOn":
      return { type: "may-switch-on", node: nodeId(name(body(wire.maySwitchOn), "a node's name")) };
    case "mounts":
      return mountsCommandFromWire(body(wire.mounts));
    case "freeDisks": {
      const { group, session } = body(wire.freeDisks);
      return {
        type: "free-disks",
        group: groupName(name(group, "a group's name")),
        session: sessionFromWire(session),
      };
    }
    case "outlet":
      return { type: "outlet", ...outletFromWire(body(wire.outlet)) };
    case "reading":
      return { type: "reading", ...readingFromWire(body(wire.reading)) };
    case "readmit": {
      const { node, generation, by } = body(wire.readmit);
      return { type: "readmit", node: nodeId(name(node, "a node's name")), generation, by };
    }
    default:
      return appFromWire(wire);
  }
}

function appFromWire(wire: leasehold.v1.LedgerCommand): RequestCommand | null {
  switch (wire.body) {
    case "acquire": {
      const { name: lease, owner, ttl, note, by, key } = body(wire.acquire);
      return {
        type: "acquire",
        name: lease,
        owner,
        ttl: duration(ttl, "a lease's ttl"),
        note,
        ...(by && { by }),
        ...(key && { key }),
      };
    }
    case "yield": {
      const { name: lease, owner } = body(wire.yield);
      return {
        type: "yield",
        name: lease,
        owner,
        token: token(fromToken(body(wire.yield).token, "a token")),
      };
    }
    case "lapse": {
      const { name: lease } = body(wire.lapse);
      const named = token(fromToken(body(wire.lapse).token, "a token"));
      const proposed = term(fromUint64(body(wire.lapse).term, "a Lapse's term"));
      return { type: "lapse", name: lease, token: named, term: proposed };
    }
    default:
      return null;
  }
}

export const interfaceToWire = (iface: InterfaceFact): leasehold.v1.LedgerCard.$Properties => ({
  name: name(iface.name, "a card's name"),
  role: interfaceRole.toWire(iface.role),
  addresses: iface.addresses.map(cidrToWire),
  up: iface.up,
  ...(iface.polled && { polled: iface.polled }),
});
export const interfaceFromWire = (wire: leasehold.v1.LedgerCard): InterfaceFact => ({
  name: name(wire.name, "a card's name"),
  role: interfaceRole.fromWire(wire.role),
  addresses: wire.addresses.map(cidrFromWire),
  up: wire.up,
  ...(wire.polled && {
    polled: {
      fault: wire.polled.fault ?? "",
      standby: wire.polled.standby ?? "",
      standbyFault: wire.polled.standbyFault ?? "",
      switched: wire.polled.switched ?? false,
    },
  }),
});
