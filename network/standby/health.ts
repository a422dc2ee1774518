/** Judges one interface from its link and its poller's evidence, and damps flapping. Pure. */
import type { Millis } from "../../consensus/core/types.ts";
import type { Poller } from "./poller.ts";
import { DOUBT_ROUNDS, type Fault, type Host, type LinkCondition, ROUNDS } from "./types.ts";

const DESCRIPTIONS: Readonly<Record<Fault, string>> = {
  gone: "is gone",
  disabled: "is switched off",
  "no-carrier": "has no carrier",
  unheard: "has carrier but has not been heard yet",
  deaf: "sends but receives nothing",
  mute: "receives but nothing that it sends is answered",
  "no-unicast": "passes broadcasts but no unicast",
  still: "has carrier but no traffic passes",
  "cut-off": "is cut off from the routers",
};

/** An interface flaps from this many failures on. */
const FLAPS = 3;
/** In units of `downAfter`: how long a failure is remembered, and the longest wait of a flapping interface. */
const REMEMBERED = 100;
const WAIT_MAX = 32;
/** Frames that were under way at the failure say nothing about its kind. */
const RECENT_ROUNDS = ROUNDS / 2;

export class Health {
  readonly poller: Poller;
  readonly #downAfter: Millis;
  #link: LinkCondition;
  #silence: Fault | null = null;
  #isCutOff = false;
  /** The round in which the link came up. */
  #upIn: number;
  readonly #isSuspect: boolean;
  /** Rounds in a row in which the silence was this interface's own. */
  #blamed = 0;
  #failures: Millis[] = [];
  #dampedUntil: Millis = Number.NEGATIVE_INFINITY;
  /** Since when round trips have succeeded, or null. */
  steadySince: Millis | null = null;

  /** `isSuspect`: heartbeats have been missing on the interface for `DOUBT_ROUNDS` already. */
  constructor(poller: Poller, link: LinkCondition, downAfter: Millis, isSuspect: boolean) {
    this.#isSuspect = isSuspect;
    this.#upIn = isSuspect ? -DOUBT_ROUNDS : 0;
    this.poller = poller;
    this.#link = link;
    this.#downAfter = downAfter;
  }

  get hasLink(): boolean {
    return this.#link === "up";
  }

  get fault(): Fault | null {
    if (this.#link !== "up") return this.#link;
    return this.#silence ?? (this.#isCutOff ? "cut-off" : null);
  }

  hasHadLinkSince(round: number): boolean {
    return this.hasLink && this.#upIn <= round;
  }

  /** Whether a round trip has succeeded lately, and since the link came up. */
  get isProven(): boolean {
    return this.hasLink && !this.poller.inDoubt && this.poller.provenIn > this.#upIn;
  }

  get receives(): boolean {
    return this.poller.round - this.poller.receivedIn <= RECENT_ROUNDS;
  }

  get #sends(): boolean {
    return this.poller.round - this.poller.sentIn <= RECENT_ROUNDS;
  }

  /** The network may filter the questions while it passes all other traffic. */
  get #mayBeFiltered(): boolean {
    return this.poller.provenIn < 0 && this.receives && !this.#isSuspect;
  }

  usable(now: Millis): boolean {
    return this.fault === null && now >= this.#dampedUntil;
  }

  /** Why the interface is not usable, or null. */
  trouble(now: Millis): string | null {
    const { name } = this.poller.station;
    if (this.fault !== null) return `${name} ${DESCRIPTIONS[this.fault]}`;
    if (this.usable(now)) return null;
    const wait = `${Math.round(this.#wait() / 100) / 10} s`;
    return `${name} is flapping: it failed ${this.#failures.length} times, and must work for ${wait} before it is used`;
  }

  linkChanged(link: LinkCondition, now: Millis): void {
    if (link === this.#link) return;
    const before = this.fault;
    this.#link = link;
    // A switch port may block for half a minute after its link comes up (L7).
    this.#silence = "unheard";
    this.#upIn = this.poller.round;
    this.#count(before, now);
  }

  /** Call once a round. `siblings` are this node's other interfaces on the same net. */
  judge(siblings: readonly Health[], hosts: readonly Host[], now: Millis): void {
    if (!this.hasLink) return;
    const { round, provenIn, inDoubt } = this.poller;
    const before = this.fault;
    const linked = siblings.filter(({ hasLink }) => hasLink);
    const isOverdue = round - Math.max(provenIn, this.#upIn) >= ROUNDS;
    this.#blamed = inDoubt && this.#isToBlame(linked, hosts) ? this.#blamed + 1 : 0;
    if (this.#silence === "unheard" && !this.isProven) {
      if (isOverdue && !this.#shouldBeHeard(linked, hosts)) this.#silence = null;
    } else if (!inDoubt) {
      this.#silence = null;
      this.steadySince ??= now;
    } else if (isOverdue) {
      this.steadySince = null;
      // With nobody left to answer, the interface could never prove itself again.
      const isLast = linked.length === 0 && !hosts.some(({ type }) => type === "node");
      if (this.#blamed >= DOUBT_ROUNDS) this.#silence ??= this.#kindOfSilence();
      else if (isLast) this.#silence = null;
    }
    this.#count(before, now);
  }

  /** Takes the verdict of L8. Call once a round. */
  setCutOff(isCutOff: boolean, now: Millis): void {
    const before = this.fault;
    // An interface that hears no host at all gets a more exact fault by L4.
    this.#isCutOff = isCutOff && (this.#isCutOff || !this.poller.inDoubt);
    if (this.#isCutOff) this.steadySince = null;
    this.#count(before, now);
  }

  /** One witness is enough here: an interface that stays down takes no group from its node (L7). */
  #shouldBeHeard(siblings: readonly Health[], hosts: readonly Host[]): boolean {
    return (
      (hosts.some(({ expected }) => expected) && !this.#mayBeFiltered) || this.#isToBlame(siblings, hosts)
    );
  }

  /** Silence alone is no failure, because every other host may be off (L4). */
  #isToBlame(siblings: readonly Health[], hosts: readonly Host[]): boolean {
    const { poller } = this;
    if (siblings.some((sibling) => !sibling.poller.inDoubt)) return true;
    // A sibling counts packets that are not this interface's, and this one counts none.
    if (!this.receives && !this.#sends && siblings.some(({ receives }) => receives)) return true;
    if (this.#mayBeFiltered) return false;
    const nodes = hosts.filter(({ expected }) => expected).length;
    const hasAnswered = ({ ip, isResolved }: Host): boolean =>
      poller.everAnswered(ip) || (this.#isSuspect && isResolved === true);
    const routers = hosts.filter((host) => host.type === "router" && hasAnswered(host)).length;
    return nodes > 0 && nodes + routers > 1;
  }

  #kindOfSilence(): Fault {
    if (this.receives) return this.#sends ? "no-unicast" : "mute";
    return this.#sends ? "deaf" : "still";
  }

  #count(before: Fault | null, now: Millis): void {
    if (before === null && this.fault !== null) {
      this.steadySince = null;
      this.#failures = [...this.#failures.filter((at) => now - at < REMEMBERED * this.#downAfter), now];
    } else if (before !== null && this.fault === null) this.#dampedUntil = now + this.#wait();
  }

  #wait(): Millis {
    const { length } = this.#failures;
    return length < FLAPS ? 0 : this.#downAfter * Math.min(WAIT_MAX, 2 ** length);
  }
}
