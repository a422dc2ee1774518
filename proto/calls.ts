/** Calls between daemons: wire <-> core types. */
import type { Envelope } from "../consensus/types.ts";
import type { leasehold } from "./generated/leasehold.js";
import { enumeration, fromUint64, name, refuse, toUint64 } from "./wire.ts";

type Call = Extract<Envelope, { type: "call" }>;

const BODY_LENGTH_MAX = 256 * 1024;
const callKind = enumeration<Call["kind"]>("call kind", { question: 1, answer: 2, failure: 3 });

const bounded = (body: string): string =>
  body.length <= BODY_LENGTH_MAX
    ? body
    : refuse(`a call has ${body.length} characters; expected at most ${BODY_LENGTH_MAX}`);

export const callToWire = ({ kind, id, topic, body }: Call): leasehold.v1.PeerCall.$Properties => ({
  kind: callKind.toWire(kind),
  id: toUint64(id, "a call's id"),
  topic: name(topic, "a call's topic"),
  body: bounded(body),
});

export const callFromWire = ({ kind, id, topic, body }: leasehold.v1.PeerCall): Call => ({
  type: "call",
  kind: callKind.fromWire(kind),
  id: fromUint64(id, "a call's id"),
  topic: name(topic, "a call's topic"),
  body: bounded(body),
});
