/**
 * One interface's side of the polling. It gathers evidence, and `health.ts` judges it. An interface polls
 * unless a better one polls it, so each bridged net ends up with one poller and needs no election. Pure.
 */
import { DOUBT_ROUNDS, type Host, type PollMessage, ROUNDS, type Sending, type Station } from "./types.ts";

const NEVER = Number.NEGATIVE_INFINITY;
/** An interface that has been silent this long is no longer polled. Its hello or poll brings it back. */
const FORGOTTEN_ROUNDS = 4 * ROUNDS;

interface Partner {
  readonly station: Station;
  readonly stamp: number;
  readonly heardIn: number;
}

interface Question {
  /** At the last question. A neighbour becomes a router when a route names it. */
  type: Host["type"];
  /** Where the next question goes. Null after one that got no answer, because the address may have moved. */
  mac: string | null;
  open: "unicast" | "broadcast" | null;
  everAnswered: boolean;
  unanswered: number;
}

/** A standby polls before a primary, because it has no other work. */
const rankOf = ({ isStandby, node, name }: Station): string => `${isStandby ? 0 : 1} ${node} ${name}`;

export class Poller {
  readonly station: Station;
  round = 0;
  /** The last round in which a unicast frame left and a unicast reply to it came back. */
  provenIn = NEVER;
  /** The last rounds in which any frame came in, and in which one was seen to arrive elsewhere. */
  receivedIn = NEVER;
  sentIn = NEVER;
  /** The last round in which a router answered. */
  routedIn = NEVER;
  readonly #firstStamp: number;
  #polledIn = NEVER;
  #packets: number | null = null;
  readonly #partners = new Map<string, Partner>();
  readonly #known = new Set<string>();
  readonly #questions = new Map<string, Question>();

  /** `firstStamp` is random, so that the frames of an earlier run prove nothing. */
  constructor(station: Station, firstStamp: number) {
    this.station = station;
    this.#firstStamp = firstStamp;
  }

  get polls(): boolean {
    return this.round - this.#polledIn >= DOUBT_ROUNDS;
  }

  get inDoubt(): boolean {
    return this.round - this.provenIn >= DOUBT_ROUNDS;
  }

  get hearsRouter(): boolean {
    return this.round - this.routedIn <= ROUNDS / 2;
  }

  /** Whether this MAC address has ever sent a signed frame here. */
  knows(mac: string): boolean {
    return this.#known.has(mac);
  }

  everAnswered(ip: string): boolean {
    return this.#questions.get(ip)?.everAnswered === true;
  }

  /** Whether this poller has asked for the address in vain for twice `downAfter`. */
  misses(ip: string): boolean {
    return this.polls && !this.inDoubt && (this.#questions.get(ip)?.unanswered ?? 0) > 2 * ROUNDS;
  }

  /** Begins a round. `packets` is the kernel's count of received packets, or null if it was not read. */
  advance(packets: number | null): void {
    if (packets !== null && this.#packets !== null && packets !== this.#packets) this.receivedIn = this.round;
    this.#packets = packets;
    this.round += 1;
  }

  /**
   * The frames of this round. `calling`: another interface of this node needs a broadcast to listen for.
   * `isSplit`: the net may have come apart, so each side asks the routers (L8).
   */
  frames(hosts: readonly Host[], calling: boolean, isSplit = false): Sending[] {
    const { polls, round, station } = this;
    const frames: Sending[] = [];
    if (calling || this.inDoubt || (polls && round % ROUNDS === 0))
      frames.push(this.#frame("hello", null, 0));
    for (const [mac, partner] of this.#partners) {
      // A standby makes sure by itself that it shares a net with its primaries.
      const isOwn = station.isStandby && partner.station.node === station.node && round % 2 === 0;
      if (round - partner.heardIn > FORGOTTEN_ROUNDS) this.#partners.delete(mac);
      else if (polls || isOwn) frames.push(this.#frame("poll", mac, partner.stamp));
    }
    for (const ip of this.#questions.keys()) {
      if (!hosts.some((host) => host.ip === ip)) this.#questions.delete(ip);
    }
    const isAlone = round - this.provenIn > 1;
    for (const { ip, type } of hosts) {
      const isDue = type === "node" || (type === "router" && round % ROUNDS === 0);
      if ((polls && (isDue || isAlone)) || (isSplit && type === "router")) frames.push(this.#ask(ip, type));
    }
    return frames;
  }

  /** Takes a message whose signature is right, and returns the reply. */
  heard(from: string, { type, sender, stamp, returned }: PollMessage): Sending[] {
    this.receivedIn = this.round;
    this.#known.add(from);
    if (type === "hello") return [this.#frame("welcome", from, stamp)];
    this.#partners.set(from, { station: sender, stamp, heardIn: this.round });
    // The evidence counts for the round of the returned stamp, so a replayed frame adds nothing.
    const round = this.roundOf(returned);
    this.sentIn = Math.max(this.sentIn, round);
    if (type !== "welcome") this.provenIn = Math.max(this.provenIn, round);
    if (type !== "poll") return [];
    if (rankOf(sender) < rankOf(this.station)) this.#polledIn = Math.max(this.#polledIn, round);
    return [this.#frame("answer", from, stamp)];
  }

  /** Takes a host's unicast answer. */
  answered(ip: string, mac: string): void {
    const question = this.#questions.get(ip);
    if (question === undefined || question.open === null) return;
    this.receivedIn = this.round;
    this.sentIn = this.round;
    if (question.open === "unicast") this.provenIn = this.round;
    if (question.type === "router") this.routedIn = this.round;
    this.#questions.set(ip, { type: question.type, mac, open: null, everAnswered: true, unanswered: 0 });
  }

  /** The round in which this interface used the stamp; -Infinity if it has not. */
  roundOf(stamp: number): number {
    const round = stamp - this.#firstStamp;
    return round >= 0 && round <= this.round ? round : NEVER;
  }

  #frame(type: PollMessage["type"], to: string | null, returned: number): Sending {
    const message = { type, sender: this.station, stamp: this.#firstStamp + this.round, returned };
    return { type: "send", on: this.station.name, to, message };
  }

  #ask(ip: string, type: Host["type"]): Sending {
    const question = this.#questions.get(ip) ?? {
      type,
      mac: null,
      open: null,
      everAnswered: false,
      unanswered: 0,
    };
    const to = question.mac;
    question.type = type;
    question.mac = null;
    question.open = to === null ? "broadcast" : "unicast";
    question.unanswered += 1;
    this.#questions.set(ip, question);
    // Only a node is sure to answer the other form of the question.
    const isSpared = type === "node" || (type === "neighbour" && !this.inDoubt);
    return { type: "ask", on: this.station.name, to, ip, mayStart: to === null && isSpared };
  }
}
