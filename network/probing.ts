/**
 * Probes whether an address is in use. The probes of an interface share a socket: closing one blocks the
 * process for milliseconds, and separate sockets would each receive every answer.
 */
import type { Millis } from "../consensus/core/types.ts";
import type { Frame, PacketSocket } from "./kernel/packet.ts";
import { tolerating } from "./kernel/routefields.ts";
import type { Watch } from "./kernel/syscalls.ts";

export interface Probing {
  /**
   * Sends `frame`. Resolves with the MAC address of the first other machine that claims `key`, or with null
   * after `window`. Ignores claims from the MAC address `known`.
   */
  ask(frame: Buffer, key: string, window: Millis, known?: string): Promise<string | null>;
  /** No probe is waiting for an answer. */
  readonly idle: boolean;
  readonly socket: PacketSocket;
  close(): void;
}

/** A takeover asks thousands of questions. Those of one turn and one window share a timer. */
interface Round {
  readonly open: Set<Question>;
  timer?: NodeJS.Timeout;
}

interface Question {
  readonly round: Round;
  readonly key: string;
  readonly known: string | undefined;
  readonly resolve: (mac: string | null) => void;
}

/** A socket holds 50 to 280 frames, depending on the driver, and drops further answers. */
const PROBES_PER_READ = 16;

/** `claim` extracts the address that a frame claims. `isOwn` recognises this machine's MAC addresses. */
export function startProbing(
  socket: PacketSocket,
  claim: (bytes: Buffer) => { readonly key: string; readonly mac: string } | null,
  isOwn: (mac: string) => boolean,
): Probing {
  const asking = new Map<string, readonly Question[]>();
  const ofThisTurn = new Map<Millis, Round>();
  const end = (question: Question, mac: string | null): void => {
    const others = asking.get(question.key)?.filter((other) => other !== question) ?? [];
    if (others.length === 0) asking.delete(question.key);
    else asking.set(question.key, others);
    const { open, timer } = question.round;
    open.delete(question);
    if (open.size === 0) clearTimeout(timer);
    question.resolve(mac);
  };
  const hear = ({ bytes }: Frame): void => {
    const found = asking.size === 0 ? null : claim(bytes);
    const waiting = found === null ? undefined : asking.get(found.key);
    if (found === null || waiting === undefined || found.mac === socket.mac) return;
    // Another interface of this machine in the same network answers for all its addresses.
    if (isOwn(found.mac)) return;
    for (const question of waiting) if (found.mac !== question.known) end(question, found.mac);
  };
  /** Handles all queued frames. */
  const drain = (): void => {
    for (let frame = socket.receive(); frame !== null; frame = socket.receive()) hear(frame);
  };
  const expire = ({ open }: Round): void => {
    // A late event loop must not overlook an answer that is waiting already.
    try {
      drain();
    } catch {
      // The interface has gone down: it says nothing more.
    }
    for (const question of open) end(question, null);
  };
  const startTimers = (): void => {
    for (const [window, round] of ofThisTurn)
      if (round.open.size > 0) round.timer = setTimeout(expire, window, round);
    ofThisTurn.clear();
  };
  let watch: Watch | null = null;
  let asked = 0;
  // Between probes, the announcements of a holder with thousands of addresses would keep this thread busy.
  const hearOrRest = (frame: Frame): void => {
    hear(frame);
    if (asking.size > 0) return;
    watch?.close();
    watch = null;
  };
  return {
    socket,
    get idle() {
      return asking.size === 0;
    },
    ask: (frame, key, window, known) =>
      new Promise((resolve) => {
        if (ofThisTurn.size === 0) {
          // Frames received before the probes are not answers to them. An earlier outage is reported once.
          if (!tolerating(["ENETDOWN"], drain)) drain();
          watch ??= socket.listen(hearOrRest);
          queueMicrotask(startTimers);
        } else if (++asked % PROBES_PER_READ === 0) drain();
        socket.send(frame);
        const round = ofThisTurn.get(window) ?? { open: new Set() };
        const question = { round, key, known, resolve };
        asking.set(key, asking.get(key)?.concat(question) ?? [question]);
        ofThisTurn.set(window, round);
        round.open.add(question);
      }),
    close: () => socket.close(),
  };
}
