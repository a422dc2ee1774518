/**
 * A team is a standby with the primaries that it serves, or a primary that has no standby. It decides which
 * interface carries each primary's addresses. Pure.
 */
import type { Millis } from "../../consensus/core/types.ts";
import type { NetworkInterface, PolledLink } from "../port.ts";
import { Health } from "./health.ts";
import { Poller } from "./poller.ts";
import { type Host, isPolled, type LinkCondition, type PollMessage, ROUNDS, type Sending } from "./types.ts";

export interface TeamOptions {
  readonly node: string;
  readonly primaries: readonly NetworkInterface[];
  readonly downAfter: Millis;
  readonly linkOf: (name: string) => LinkCondition;
  /** Whether the primary's addresses are on the standby already. */
  readonly isSwitched: (primary: NetworkInterface) => boolean;
  /** A random whole number for each interface. */
  readonly firstStamp: () => number;
}

export interface LocalSwitch {
  readonly primary: NetworkInterface;
  readonly from: string;
  readonly to: string;
  readonly why: string;
}

interface Seat {
  readonly primary: NetworkInterface;
  readonly health: Health;
  switched: boolean;
  /** The last switch was made because the primary was cut off from the routers (L8). */
  wasCutOff: boolean;
  /** Rounds in which primary and standby both worked, since they last heard each other. */
  apart: number;
  /** The round in which they last heard each other. */
  metIn: number;
  /** From a switch or a loss of the link until a later round trip: the round, and whether frames may be lost. */
  unconfirmed: { readonly round: number; isLossy: boolean } | null;
}

/** A standby and its primary hear each other at least this often. */
const MEETING_ROUNDS = 2;

/** Groups the primaries by their standby. */
export function teamsOf(primaries: readonly NetworkInterface[]): NetworkInterface[][] {
  const keyOf = ({ name, standby }: NetworkInterface): string => standby?.name ?? name;
  return [...new Set(primaries.map(keyOf))].map((key) => primaries.filter((each) => keyOf(each) === key));
}

export class Team {
  readonly members = new Map<string, Health>();
  readonly #node: string;
  readonly #seats: readonly Seat[];
  readonly #standby: Health | null;
  #hosts: readonly Host[] = [];

  constructor({ node, primaries, downAfter, linkOf, isSwitched, firstStamp }: TeamOptions) {
    const enrol = (name: string, of: NetworkInterface): Health => {
      const station = { node, name, isStandby: name !== of.name, address: of.stationary };
      const health = new Health(new Poller(station, firstStamp()), linkOf(name), downAfter, !isPolled(of));
      this.members.set(name, health);
      return health;
    };
    this.#node = node;
    this.#seats = primaries.map((primary) => ({
      primary,
      health: enrol(primary.name, primary),
      switched: isSwitched(primary),
      wasCutOff: false,
      apart: 0,
      metIn: Number.NEGATIVE_INFINITY,
      unconfirmed: null,
    }));
    const [first] = primaries;
    this.#standby = first?.standby === undefined ? null : enrol(first.standby.name, first);
  }

  /** The packet counters matter only while this holds. */
  get inDoubt(): boolean {
    return [...this.members.values()].some(({ hasLink, poller }) => hasLink && poller.inDoubt);
  }

  /** Judges the last round and returns the frames of the next. `packets`: received so far, by interface. */
  round(hosts: readonly Host[], packets: ReadonlyMap<string, number> | null, now: Millis): Sending[] {
    this.#hosts = hosts;
    const all = [...this.members.values()];
    for (const [name, { poller }] of this.members) poller.advance(packets?.get(name) ?? null);
    for (const health of all) {
      const siblings = all.filter((other) => other !== health);
      health.judge(siblings, hosts, now);
    }
    for (const seat of this.#seats) {
      if (this.#standby?.poller.inDoubt === false && !seat.health.poller.inDoubt) seat.apart += 1;
    }
    this.#judgeSplit(now);
    const isSplit = this.#seats.some((seat) => this.#asksRouters(seat));
    const calling = this.inDoubt || this.#seats.some(({ apart }) => apart > MEETING_ROUNDS);
    return all.flatMap(({ hasLink, poller }) => (hasLink ? poller.frames(hosts, calling, isSplit) : []));
  }

  heard(on: string, from: string, message: PollMessage): Sending[] {
    const receiver = this.members.get(on);
    const sender = message.sender.node === this.#node ? this.members.get(message.sender.name) : undefined;
    // A switch may reflect a frame to its sender.
    if (receiver === undefined || sender === receiver) return [];
    const sentIn = sender?.poller.roundOf(message.stamp) ?? Number.NEGATIVE_INFINITY;
    if (sender !== undefined && sender.poller.round - sentIn < ROUNDS) {
      sender.poller.sentIn = Math.max(sender.poller.sentIn, sentIn);
      const other = sender === this.#standby ? receiver : receiver === this.#standby ? sender : null;
      const seat = this.#seats.find(({ health }) => health === other);
      if (seat !== undefined) [seat.apart, seat.metIn] = [0, sender.poller.round];
    }
    return receiver.poller.heard(from, message);
  }

  /** The local switches that are due. Call it after each round and each change of a link. */
  decide(now: Millis): LocalSwitch[] {
    return this.#seats.flatMap((seat) => {
      const why = this.#whySwitch(seat, now);
      if (why === null) return [];
      const from = this.#carrier(seat).poller.station.name;
      seat.switched = !seat.switched;
      seat.wasCutOff = seat.health.fault === "cut-off";
      seat.unconfirmed = { round: seat.health.poller.round, isLossy: false };
      return [{ primary: seat.primary, from, to: this.#carrier(seat).poller.station.name, why }];
    });
  }

  /**
   * The primaries whose announcements may have been lost, and would arrive now. A switch port may block for
   * seconds after its link comes up. Call it after `decide`.
   */
  takeUnannounced(): NetworkInterface[] {
    return this.#seats.flatMap((seat) => {
      const { hasLink, isProven, poller } = this.#carrier(seat);
      if (!hasLink) seat.unconfirmed = { round: poller.round, isLossy: true };
      const { unconfirmed } = seat;
      if (unconfirmed === null) return [];
      unconfirmed.isLossy ||= !isProven;
      if (!isProven || poller.provenIn <= unconfirmed.round) return [];
      seat.unconfirmed = null;
      return unconfirmed.isLossy ? [seat.primary] : [];
    });
  }

  /** Each primary as the holder sees it: up while a working interface carries its addresses (L5). */
  links(now: Millis): PolledLink[] {
    return this.#seats.map((seat) => {
      const { name, standby } = seat.primary;
      const isApart = seat.apart > ROUNDS && seat.health.fault !== "cut-off";
      const apart = isApart ? `${standby?.name} is on another net than ${name}` : null;
      const lost = this.#standby?.trouble(now) ?? apart;
      const carrier = this.#carrier(seat);
      return {
        card: name,
        up: carrier.usable(now),
        gone: carrier.fault === "gone",
        polled:
          standby === undefined && (!carrier.hasLink || carrier.usable(now))
            ? null
            : {
                fault: seat.health.trouble(now) ?? "",
                standby: standby?.name ?? "",
                standbyFault: lost ?? "",
                switched: seat.switched,
              },
      };
    });
  }

  /** The stationary addresses of running nodes that do not answer this team's poller. */
  unanswered(): string[] {
    const pollers = [...this.members.values()].map(({ poller }) => poller);
    return this.#hosts.flatMap(({ ip, expected }) =>
      expected && pollers.some((p) => p.misses(ip)) ? [ip] : [],
    );
  }

  #carrier({ switched, health }: Seat): Health {
    return switched ? (this.#standby ?? health) : health;
  }

  /** The rounds since primary and standby heard each other. 0 if either may have been replugged since. */
  #splitFor({ health, metIn }: Seat): number {
    const isAsWired = health.hasHadLinkSince(metIn) && this.#standby?.hasHadLinkSince(metIn) === true;
    return isAsWired ? health.poller.round - metIn : 0;
  }

  /** A dead interface also stops the meetings, and may stay dead for weeks. The routers are then asked rarely. */
  #asksRouters(seat: Seat): boolean {
    const rounds = this.#splitFor(seat);
    return rounds > MEETING_ROUNDS && (rounds <= 2 * ROUNDS || !this.inDoubt || rounds % ROUNDS === 0);
  }

  /** The side of a split net that has no router has failed (L8). An idle standby is only on another net. */
  #judgeSplit(now: Millis): void {
    const standby = this.#standby;
    if (standby === null) return;
    const loses = (seat: Seat, { poller }: Health, { poller: partner }: Health): boolean =>
      this.#splitFor(seat) >= ROUNDS &&
      (poller.routedIn <= seat.metIn + MEETING_ROUNDS || poller.round - poller.routedIn > 2 * ROUNDS) &&
      partner.hearsRouter;
    for (const seat of this.#seats) seat.health.setCutOff(loses(seat, seat.health, standby), now);
    const isStranded = this.#seats.some((seat) => seat.switched && loses(seat, standby, seat.health));
    standby.setCutOff(isStranded, now);
  }

  #whySwitch(seat: Seat, now: Millis): string | null {
    const { primary, health, switched } = seat;
    if (this.#standby === null) return null;
    const [carrier, other] = switched ? [this.#standby, health] : [health, this.#standby];
    // The addresses never go to an interface that was last seen on another net (L5).
    const isRoutedAgain = seat.wasCutOff && this.#splitFor(seat) > 0 && health.poller.hearsRouter;
    const isApart = seat.apart > ROUNDS && carrier.fault !== "cut-off" && !isRoutedAgain;
    if (other.fault !== null || isApart) return null;
    // A flapping interface is better than a failed one: the machine stays reachable.
    if (!other.usable(now) && carrier.fault === null) return null;
    if (!carrier.usable(now)) {
      const isNoBetter = carrier.hasLink && other.poller.inDoubt && !other.receives;
      return isNoBetter ? null : carrier.trouble(now);
    }
    const after = primary.standby?.backAfter ?? null;
    if (!switched || after === null || health.steadySince === null) return null;
    const isProven = !health.poller.inDoubt && (this.#heardLately(seat) || isRoutedAgain);
    return isProven && now - health.steadySince >= after ? `${primary.name} works again` : null;
  }

  /** A cable may come back on the wrong switch, so a switch back needs fresh contact with the standby. */
  #heardLately({ metIn, health }: Seat): boolean {
    return health.poller.round - metIn <= MEETING_ROUNDS;
  }
}
